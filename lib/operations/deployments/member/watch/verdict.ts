/**
 * The rules of the watch: which workloads a change has started, and which of their ends are crashes. All functions
 * are pure.
 * @module
 */
import type {
  Workload,
  WorkloadEnd,
  WorkloadRun,
} from "../../../../checks/probes/workloads/workload.ts";
import { STABLE_MS } from "../../../../checks/runner/change/services.ts";
import type { EarlierWorkload, WatchedWorkload } from "./record.ts";

/** What the checks of a member say of a workload. */
export interface WorkloadRole {
  /** A check of the changed schedule that names it. */
  readonly check?: string | undefined;
  /** Whether that check has started, restarted or reloaded it. */
  readonly isChanged?: boolean | undefined;
  /** Whether a check of any schedule has `allow_restarts` for it. */
  readonly allowsRestarts?: boolean | undefined;
  /** Whether only other schedules have a check of it, and one of them has had to repair it as drift. */
  readonly wasRepairedElsewhere?: boolean | undefined;
}

/**
 * What a change has done to a workload. It is watched in the last three cases:
 * - `noise`: it has started for a reason of its own.
 * - `finished`: it has done its work, and ended well.
 * - `never ran`: it has failed before the change has ended, and did not run before. That only warns.
 * - `looping`: it was broken or is restarted all the time, and the change has not touched it. It starts no watch.
 * - `down`: it ran before, and its new start has failed.
 */
export type WorkloadEffect =
  | "untouched"
  | "noise"
  | "finished"
  | "never ran"
  | "looping"
  | "down"
  | "started";

/** Only `crash` counts against a release. `suspect` is a crash that nothing ties to the change, and only warns. */
export type EndVerdict =
  | "crash"
  | "suspect"
  | "allowed"
  | "requested"
  | "routine"
  | "old crash loop";

/** What the watch keeps of a workload from before a change. */
export function rememberWorkload(workload: Workload, role: WorkloadRole = {}): EarlierWorkload {
  const { kind, name, instance, state, start, restarts, uptimeMs = Infinity } = workload;
  // Each repair of a service that keeps crashing resets its counter.
  const hasCrashed = restarts >= 2 || !!role.wasRepairedElsewhere;
  const isLooping = state === "restarting" ? restarts >= 1 : hasCrashed && uptimeMs < STABLE_MS;
  return {
    ...{ kind, name, instance, state, start, restarts, isLooping, load: workload.load },
    isLasting: isUp(workload) && workload.trigger === undefined,
    isUnhealthy: workload.failedProbes !== undefined,
  };
}

/**
 * Compares a workload before and after a change. `before` is absent if it had ended, or did not exist. `isShared` is
 * as in `WatchedChange`.
 * `hasNewSupervisor` says that its supervisor has restarted, which resets the counter as a requested start does.
 */
export function judgeChange(
  before: EarlierWorkload | undefined,
  now: Workload,
  role: WorkloadRole,
  { isShared = false, hasNewSupervisor = false } = {},
): WorkloadEffect {
  const wasUp = before !== undefined && isUp(before);
  // An action may end a service, and leave its start to the supervisor.
  const isAboutToStart = before?.state === "running" && isUp(now) && now.state !== "running";
  const hasStarted = now.start !== before?.start || isAboutToStart;
  const hasReloaded = !hasStarted && !!before?.load && !!now.load && now.load !== before.load;
  const isChanged = role.isChanged || hasReloaded;
  if (!hasStarted && !isChanged) return "untouched";
  const isIncidental = now.trigger === "task" || (now.trigger === "on demand" && !wasUp);
  if (isIncidental && role.check === undefined) return "noise";
  if (now.state === "ended") return "finished";
  if (before?.isLooping && !isChanged && now.instance === before.instance) {
    const isCounterReset = now.start !== before.start && now.restarts <= before.restarts;
    if (!isCounterReset || hasNewSupervisor) return "looping";
  }
  // The schedule that keeps a broken service running tries to start it again and again.
  const wasBroken = before?.isLooping || before?.state === "failed";
  if (wasBroken && isShared && role.check === undefined) return "looping";
  if (now.state === "failed") return wasUp ? "down" : "never ran";
  return "started";
}

/**
 * The number of times that a workload has ended between two readings without a visible request. An end counts at the
 * reading that first shows it, and not again when the supervisor starts the workload.
 */
export function countEnds(before: WorkloadRun, now: WorkloadRun): number {
  const isDown = ({ state }: WorkloadRun) => state === "restarting" || state === "failed";
  if (now.start === before.start) return Number(isDown(now) && !isDown(before));
  // A requested start resets the counter.
  const starts = now.restarts >= before.restarts ? now.restarts - before.restarts : now.restarts;
  const known = Number(before.state === "restarting" && now.restarts > before.restarts);
  return starts - known + Number(isDown(now));
}

/** Judges the newest end of a watched workload. The `ends` are those that its supervisor remembers. */
export function judgeEnd(
  watched: WatchedWorkload,
  { ends, beganAtMs, role }: {
    readonly ends: readonly WorkloadEnd[];
    /** The Unix time at which the change began. */
    readonly beganAtMs: number;
    readonly role: WorkloadRole;
  },
): EndVerdict {
  if (role.allowsRestarts) return "allowed";
  const recent = ends.filter(({ atMs }) => atMs >= beganAtMs);
  // Many programs answer a stop with an error code.
  if (watched.state === "failed" && recent.at(-1)?.how === "requested") return "requested";
  const isOwn = ({ how }: WorkloadEnd) => how !== "requested";
  const isClean = ({ how }: WorkloadEnd) => how === "clean";
  const earlier = ends.filter(({ atMs }) => atMs < beganAtMs).filter(isOwn).slice(-2);
  const wasWorker = Math.max(earlier.length, watched.restartsBefore) >= 2 && earlier.every(isClean);
  const own = recent.filter(isOwn);
  const isBystander = watched.reason === "bystander";
  if ((wasWorker || isBystander) && own.length > 0 && own.every(isClean)) return "routine";
  if (isBystander && role.check === undefined) return "suspect";
  // A worker that has always ended cleanly was in no crash loop.
  const wasHealthy = earlier.length > 0 && earlier.every(isClean);
  return watched.reason === "looping" && !wasHealthy ? "old crash loop" : "crash";
}

/** Whether a workload that has `ended` was restarted since a Unix time, and has then ended by itself. */
export function hasQuit(ends: readonly WorkloadEnd[], sinceMs: number): boolean {
  const recent = ends.filter(({ atMs }) => atMs >= sinceMs);
  return recent.at(-1)?.how === "clean" && recent.some(({ how }) => how === "requested");
}

/**
 * Whether the change has made a container unhealthy. Its health check must have failed once more since the last
 * reading, because Docker may be late to notice the end of a slow start.
 */
export function hasBecomeUnhealthy(last: WatchedWorkload, now: Workload): boolean {
  return last.reason === "started" && !last.wasUnhealthy && last.start === now.start &&
    (now.failedProbes ?? 0) > (last.failedProbes ?? Infinity);
}

function isUp({ state }: WorkloadRun): boolean {
  return state !== "ended" && state !== "failed";
}
