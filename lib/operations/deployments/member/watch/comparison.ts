/**
 * Compares the workloads of a host before and after a change, and selects those to watch.
 * @module
 */
import { isSameWorkload, type Workload } from "../../../../checks/probes/workloads/workload.ts";
import type { EarlierWorkload, WatchedChange, WatchedWorkload } from "./record.ts";
import { judgeChange, type WorkloadEffect, type WorkloadRole } from "./verdict.ts";

/** The unit of Docker itself. Its restart restarts the containers too. */
const DOCKER_UNIT = "docker.service";

/** The workloads to compare. */
export interface ComparedWorkloads extends Pick<WatchedChange, "before" | "isShared"> {
  readonly now: readonly Workload[];
  /** Those that are watched since an earlier repair. */
  readonly watched: readonly WatchedWorkload[];
  /** Whether an action has run. It may change a program without a trace in its supervisor. */
  readonly hasRunAction: boolean;
}

/** What a change has started. */
export interface WorkloadComparison {
  /** All that are watched from now on. */
  readonly watched: readonly WatchedWorkload[];
  /** As in `WorkloadEffect`. */
  readonly neverRan: readonly WatchedWorkload[];
  /** Whether the last repair has left any workload running, watched or not. */
  readonly hasLeftWorkload: boolean;
}

/** Compares the workloads after the repair of the check `repaired`. */
export function compareWorkloads(
  { before, isShared, now, watched, hasRunAction }: ComparedWorkloads,
  repaired: string,
  findRole: (workload: Workload) => WorkloadRole,
): WorkloadComparison {
  const findDocker = (some: readonly (EarlierWorkload | Workload)[]) =>
    some.find((it) => isSameWorkload(it, { kind: "service", name: DOCKER_UNIT }))?.start;
  const hasNewDocker = findDocker(now) !== findDocker(before);
  // An ended workload may be missing, and its last start is then unknown.
  const gone = before.filter((old) => old.isLasting && !now.some((it) => isSameWorkload(it, old)))
    .map(({ kind, name }): Workload => ({ kind, name, state: "ended", start: "", restarts: 0 }));
  const judged = [...now, ...gone].map((workload) => {
    const { kind, name, state, start, restarts } = workload;
    const old = before.find((it) => isSameWorkload(it, workload));
    const known = watched.find((it) => isSameWorkload(it, workload));
    const role = findRole(workload);
    const hasNewSupervisor = kind === "container" && hasNewDocker;
    const effect = judgeChange(old, workload, role, { isShared, hasNewSupervisor });
    const wasLasting = known?.wasLasting ?? old?.isLasting ?? false;
    const isStillLooping = effect === "untouched" && old?.isLooping;
    const reason = findReason(effect, known, hasRunAction && wasLasting && !isStillLooping);
    // The check of a service in a crash loop has an old failure, which would exempt a new crash.
    const named = old?.isLooping && !role.isChanged ? undefined : role.check;
    const isKept = known?.start === start &&
      (known.reason !== "bystander" || reason === "bystander");
    // The first reading after the change then finds its end.
    const hasEnded = effect === "down" || (state === "ended" && old?.isLasting);
    const entry: WatchedWorkload = {
      ...{ kind, name, start, restarts, wasLasting },
      state: hasEnded ? "running" : state,
      check: named ?? (isKept ? known.check : repaired),
      restartsBefore: known?.restartsBefore ?? old?.restarts ?? 0,
      reason: reason ?? "started",
      wasUnhealthy: known?.wasUnhealthy ?? old?.isUnhealthy ?? false,
      mayEnd: state === "stopping",
    };
    const isLeft = ["started", "noise"].includes(effect) && start !== old?.start &&
      state === "running";
    return { entry, effect, isLeft, isWatched: reason !== undefined };
  });
  return {
    watched: judged.filter(({ isWatched }) => isWatched).map(({ entry }) => entry),
    neverRan: judged.filter(({ effect }) => effect === "never ran").map(({ entry }) => entry),
    hasLeftWorkload: judged.some(({ entry, isLeft }) => isLeft && entry.check === repaired),
  };
}

/** Why a workload is watched from now on; `undefined` if it is not. */
function findReason(
  effect: WorkloadEffect,
  known: WatchedWorkload | undefined,
  mayBeAffected: boolean,
): WatchedWorkload["reason"] | undefined {
  switch (effect) {
    case "started":
    case "down":
      return "started";
    case "looping":
      return known?.reason === "started" ? "started" : "looping";
    case "untouched":
      return known?.reason ?? (mayBeAffected ? "bystander" : undefined);
    case "finished":
      return mayBeAffected ? "bystander" : undefined;
    default:
      return undefined;
  }
}
