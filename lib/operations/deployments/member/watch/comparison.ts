/**
 * Compares the workloads of a host before and after a change, and selects those to watch.
 * @module
 */
import { isSameWorkload, type Workload } from "../../../../checks/probes/workloads/workload.ts";
import type { WatchedChange, WatchedWorkload } from "./record.ts";
import { judgeChange, type WorkloadRole } from "./verdict.ts";

/** The workloads to compare. */
export interface ComparedWorkloads extends Pick<WatchedChange, "before" | "isShared"> {
  readonly now: readonly Workload[];
  /** Those that are watched since an earlier repair. */
  readonly watched: readonly WatchedWorkload[];
}

/** What a change has started. */
export interface WorkloadComparison {
  /** All that are watched from now on. */
  readonly started: readonly WatchedWorkload[];
  /** As in `WorkloadEffect`. */
  readonly neverRan: readonly WatchedWorkload[];
  /** Whether the last repair has left any workload running, watched or not. */
  readonly hasLeftWorkload: boolean;
}

/** Compares the workloads after the repair of the check `repaired`. */
export function compareWorkloads(
  { before, isShared, now, watched }: ComparedWorkloads,
  repaired: string,
  findRole: (workload: Workload) => WorkloadRole,
): WorkloadComparison {
  const judged = now.map((workload) => {
    const { kind, name, state, start, restarts } = workload;
    const old = before.find((it) => isSameWorkload(it, workload));
    const known = watched.find((it) => isSameWorkload(it, workload));
    const role = findRole(workload);
    const effect = judgeChange(old, workload, role, isShared);
    // The check of a service in a crash loop has an old failure, which would exempt a new crash.
    const named = old?.isLooping && !role.isChanged ? undefined : role.check;
    const entry: WatchedWorkload = {
      ...{ kind, name, start, restarts },
      // The first reading after the change then finds its end.
      state: effect === "down" ? "running" : state,
      check: named ?? (known?.start === start ? known.check : repaired),
      restartsBefore: known?.restartsBefore ?? old?.restarts ?? 0,
      isOldLoop: effect === "looping" && known?.isOldLoop !== false,
      mayEnd: state === "stopping",
    };
    return { entry, effect: effect === "untouched" && known ? "kept" : effect };
  });
  const select = (...effects: (typeof judged)[number]["effect"][]) =>
    judged.filter(({ effect }) => effects.includes(effect)).map(({ entry }) => entry);
  return {
    started: select("started", "down", "looping", "kept"),
    neverRan: select("never ran"),
    hasLeftWorkload: select("started", "noise")
      .some(({ check, state }) => check === repaired && state === "running"),
  };
}
