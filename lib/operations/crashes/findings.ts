/**
 * Which ends of a workload are new crashes, and how they join the events of the history. All functions are pure.
 * @module
 */
import { judgeEnds } from "../../checks/probes/workloads/verdict.ts";
import {
  countEnds,
  type Workload,
  type WorkloadEnd,
  type WorkloadRun,
} from "../../checks/probes/workloads/workload.ts";
import type { CrashNote } from "../../model/views/crash.ts";

/** A crash continues a loop if the workload has ended in the same way within this time before. */
export const LOOP_GAP_MS: number = 5 * 60_000;

/** What is known of a workload at its last reading. */
export interface WorkloadCursor extends WorkloadRun {
  /** Its ends up to this Unix time are judged. */
  readonly judgedMs: number;
  /** The number of judged ends that came just after the reading, so that its state does not show them yet. */
  readonly ahead: number;
}

/** An end that stands for `count` crashes, because the supervisor has forgotten the others. */
export interface CountedEnd extends WorkloadEnd {
  readonly count: number;
}

/** A crash event without its check. */
export type CrashSeries = Omit<CrashNote, "schedule" | "check" | "notedAtMs">;

/** Whether a workload has neither ended nor started between two readings. */
export function isUnchanged(last: WorkloadRun, now: WorkloadRun): boolean {
  return last.start === now.start && last.state === now.state && last.restarts === now.restarts;
}

/** Whether the state of a workload shows an end that its history lacks, perhaps only for a moment. */
export function lacksEnd(
  last: WorkloadCursor,
  now: Workload,
  ends: readonly WorkloadEnd[],
): boolean {
  return countEnds(last, now) > last.ahead && !ends.some(({ atMs }) => atMs > last.judgedMs);
}

/**
 * The crashes since the `last` reading, the oldest first, and the cursor for the next one. The history (`ends`) says
 * how a workload has ended. It is short, so the supervisor's counter of restarts adds the crashes that it lacks.
 */
export function findCrashes(
  last: WorkloadCursor,
  now: Workload,
  { ends, nowMs }: { readonly ends: readonly WorkloadEnd[]; readonly nowMs: number },
): { crashes: CountedEnd[]; cursor: WorkloadCursor } {
  const recent = ends.filter(({ atMs }) => atMs > last.judgedMs);
  const crashes = recent.filter((end) => isCrash(end, now)).map((end) => ({ ...end, count: 1 }));
  const logged = recent.filter(({ how, hasNotStarted }) => how !== "requested" && !hasNotStarted);
  // Only the history tells a failure from a stop of Docker, or from a start that systemd has refused.
  const isUnexplained = now.state === "failed" &&
    !(last.state === "failed" && last.start === now.start) &&
    (recent.length > 0 ? recent.at(-1)!.hasNotStarted : now.mayBeStopped);
  const shown = countEnds(last, now) - last.ahead - Number(!!isUnexplained);
  const missing = shown - logged.length;
  const isGuessed = missing > 0 && recent.length === 0;
  if (isGuessed) crashes.push({ atMs: nowMs, how: "error", ...now.lastExit, count: missing });
  else if (missing > 0 && crashes.length > 0 && crashes.length === logged.length) {
    crashes[0]!.count += missing;
  }
  const { state, start, restarts } = now;
  // A requested start resets the counter.
  const wasReset = recent.some(({ how }) => how === "requested");
  const judgedMs = isGuessed ? nowMs : recent.at(-1)?.atMs ?? last.judgedMs;
  const ahead = wasReset ? 0 : Math.min(1, Math.max(0, -missing));
  return { crashes, cursor: { state, start, restarts, judgedMs, ahead } };
}

/** The watch's verdict on a workload that runs steadily, and that a check names. */
function isCrash(end: WorkloadEnd, now: Workload): boolean {
  const watched = {
    ...{ ...now, check: "", restartsBefore: 0, reason: "bystander" as const },
    ...{ wasLasting: true, wasUnhealthy: false, mayEnd: false },
  };
  const facts = { ends: [end], beganAtMs: 0, role: { check: "" } };
  return !end.hasNotStarted && judgeEnds(watched, now, facts) === "crash";
}

/**
 * Adds crashes to the `known` events of their workload. Returns the events that are new or have changed, each with its
 * last end, in the order of those ends.
 */
export function joinCrashes<Known extends CrashSeries>(
  workload: string,
  crashes: readonly CountedEnd[],
  known: readonly Known[],
): [CrashSeries & Partial<Known>, CountedEnd][] {
  const all: CrashSeries[] = known.filter((it) => it.workload === workload);
  const changed = new Map<number, [CrashSeries, CountedEnd]>();
  for (const end of crashes) {
    const atMs = Math.floor(end.atMs);
    const { exitCode, signal, isOutOfMemory } = end;
    const exit = isKnown(end) && { exitCode, signal, isOutOfMemory };
    const index = all.findLastIndex((it) =>
      Math.abs(atMs - it.lastAtMs) <= LOOP_GAP_MS && hasSameExit(it, end)
    );
    const [loop = { workload, atMs, count: 0 }] = index < 0 ? [] : all.splice(index, 1);
    const next = { ...loop, ...exit, count: loop.count + end.count, lastAtMs: atMs };
    all.push(next);
    changed.delete(next.atMs);
    changed.set(next.atMs, [next, end]);
  }
  return [...changed.values()] as [CrashSeries & Partial<Known>, CountedEnd][];
}

type Exit = Pick<WorkloadEnd, "exitCode" | "signal" | "isOutOfMemory">;

function isKnown({ exitCode, signal }: Exit): boolean {
  return exitCode !== undefined || signal !== undefined;
}

function hasSameExit(one: Exit, other: Exit): boolean {
  return !isKnown(one) || !isKnown(other) ||
    (one.exitCode === other.exitCode && one.signal === other.signal &&
      !one.isOutOfMemory === !other.isOutOfMemory);
}
