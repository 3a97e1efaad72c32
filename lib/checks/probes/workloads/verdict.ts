/**
 * The rules of the watch: which workloads a change has started, and which of their ends are crashes. An end is a
 * crash unless the supervisor's history shows that somebody has asked for it. All functions are pure.
 * @module
 */
import { hasProcess, type Workload, type WorkloadEnd } from "./workload.ts";
import type { EarlierWorkload, WatchedWorkload } from "./watched.ts";

/** A crash during a change is no restart by that change if the workload has also crashed within this time before. */
const RELAPSE_MS = 5 * 60_000;

/** What the checks of a member say of a workload. */
export interface WorkloadRole {
  /** A check of the changed schedule that names it. */
  readonly check?: string | undefined;
  /** Whether that check has started, restarted or reloaded it. */
  readonly isChanged?: boolean | undefined;
  /** Whether a check of any schedule has `allow_restarts` for it. */
  readonly allowsRestarts?: boolean | undefined;
  /** Whether a check of any schedule has `running: false` for it. */
  readonly mustStop?: boolean | undefined;
}

/**
 * What a change has done to a workload. It is watched in the last three cases:
 * - `noise`: it has started for a reason of its own.
 * - `finished`: it has ended well, or was stopped.
 * - `neighbour`: it does one piece of work, and anybody may have started it.
 * - `looping`: it was broken or is restarted all the time, and the change has not touched it. It starts no watch.
 */
export type WorkloadEffect =
  | "untouched"
  | "noise"
  | "finished"
  | "neighbour"
  | "looping"
  | "started";

/**
 * - `suspect`: a crash that nothing ties to the change. It only warns.
 * - `left stopped`: the change has stopped what is meant to stay.
 */
export type EndVerdict = "crash" | "suspect" | "left stopped" | "harmless";

/** What the watch keeps of a workload from before a change. */
export function rememberWorkload(workload: Workload, isLooping: boolean): EarlierWorkload {
  const { kind, name, instance, state, start, restarts, load } = workload;
  return {
    ...{ kind, name, instance, state, start, restarts, isLooping, load },
    isLasting: hasProcess(workload) && !isLooping && workload.trigger === undefined,
    isUnhealthy: workload.failedProbes !== undefined,
  };
}

/**
 * Compares a workload before and after a change. `before` is absent if it had ended, or did not exist. `isShared` says
 * that another schedule has repaired meanwhile. The `ends` are those that its supervisor remembers.
 */
export function judgeChange(
  before: EarlierWorkload | undefined,
  now: Workload,
  { role, isShared, hasRebooted, ends, beganAtMs }: {
    readonly role: WorkloadRole;
    readonly isShared: boolean;
    readonly hasRebooted: boolean;
    readonly ends: readonly WorkloadEnd[];
    readonly beganAtMs: number;
  },
): WorkloadEffect {
  // An action may end a service, and leave its start to the supervisor.
  const isAboutToStart = before?.state === "running" &&
    (now.state === "stopping" || now.state === "restarting");
  const hasStarted = now.start !== before?.start || isAboutToStart;
  const hasReloaded = !hasStarted && !!before?.load && !!now.load && now.load !== before.load;
  const isChanged = role.isChanged || hasReloaded;
  if (!hasStarted && !isChanged) return "untouched";
  if (now.state === "ended" && (before?.isLasting || mayEndWell(now))) return "finished";
  if (role.check === undefined && !before?.isLasting) {
    const isWoken = now.trigger === "on demand" && !(before && hasProcess(before));
    if (now.trigger === "task" || isWoken || hasRebooted) return "noise";
    if (before?.isLooping && now.kind === "container" && !now.isEnabled) return "looping";
    if (now.trigger === "one-shot" || (now.kind === "container" && !now.isEnabled)) {
      return "neighbour";
    }
  }
  if (isChanged || now.instance !== before?.instance) return "started";
  // The schedule that keeps a broken service running tries to start it again and again.
  const wasBroken = before?.isLooping || before?.state === "failed";
  if (wasBroken && isShared && role.check === undefined) return "looping";
  const recent = ends.filter(({ atMs }) => atMs >= beganAtMs);
  if (before?.state === "failed" || !recent.every(isOwn)) return "started";
  const previous = ends.findLast((it) => it.atMs < beganAtMs && isOwn(it));
  const hasRelapsed = previous?.how === "error" && recent[0]?.how === "error" &&
    recent[0].atMs - previous.atMs < RELAPSE_MS;
  return before?.isLooping || hasRelapsed ? "looping" : "started";
}

/** Judges a watched workload that has ended or started again. The `ends` are those that its supervisor remembers. */
export function judgeEnds(
  watched: WatchedWorkload,
  now: Workload,
  { ends, beganAtMs, role }: {
    readonly ends: readonly WorkloadEnd[];
    /** The Unix time at which the change began. */
    readonly beganAtMs: number;
    readonly role: WorkloadRole;
  },
): EndVerdict {
  const { reason, mayEnd, wasLasting, sinceMs = beganAtMs } = watched;
  const recent = ends.filter(({ atMs }) => atMs >= beganAtMs);
  const [first, last] = [recent[0], recent.at(-1)];
  if (last === undefined || role.mustStop) return "harmless";
  const staysDown = now.state === "ended" || now.state === "failed";
  const hasReplacedOld = first!.atMs < sinceMs
    ? mayEnd || wasLasting
    : mayEnd && isGraceful(first!);
  const old = hasReplacedOld && !(staysDown && last === first && last.how === "error") && first;
  if (staysDown && (last === old || (last.how === "requested" && last.atMs < sinceMs))) {
    const mustRun = now.isEnabled || (reason === "started" && isOwn(last));
    return wasLasting && mustRun ? "left stopped" : "harmless";
  }
  // An end during the change counts only if the workload is still down.
  const own = recent.filter((it) => it !== old && isOwn(it))
    .filter((it) => it.atMs >= sinceMs || (it === last && !hasProcess(now)));
  if (own.length === 0 || role.allowsRestarts) return "harmless";
  const earlier = ends.filter((it) => it.atMs < beganAtMs && isOwn(it)).slice(-2);
  const isTied = reason !== "bystander" || (wasLasting && !!old);
  if (own.every(({ how }) => how === "clean")) {
    const wasWorker = Math.max(earlier.length, watched.restartsBefore) >= 2 &&
      earlier.every(isGraceful);
    const isRoutine = staysDown
      ? !isTied || (mayEndWell(now) && !wasLasting)
      : wasWorker || reason === "bystander" || now.trigger !== undefined;
    if (isRoutine) return "harmless";
  }
  if (!isTied && role.check === undefined) return "suspect";
  // A worker that has always ended well was in no crash loop.
  const wasHealthy = earlier.length > 0 && earlier.every(isGraceful);
  if (reason !== "looping" || wasHealthy) return "crash";
  return wasLasting ? "suspect" : "harmless";
}

/**
 * Whether the change has made a container unhealthy. Its health check must have failed once more since the last
 * reading, because Docker may be late to notice the end of a slow start.
 */
export function hasBecomeUnhealthy(last: WatchedWorkload, now: Workload): boolean {
  return last.reason === "started" && !last.wasUnhealthy && last.start === now.start &&
    (now.failedProbes ?? 0) > (last.failedProbes ?? Infinity);
}

function mayEndWell({ trigger, mayFinish }: Workload): boolean {
  return trigger !== undefined || !!mayFinish;
}

function isOwn({ how }: WorkloadEnd): boolean {
  return how !== "requested";
}

function isGraceful({ how }: WorkloadEnd): boolean {
  return how === "clean" || how === "signal";
}
