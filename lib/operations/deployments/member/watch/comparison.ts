/**
 * Compares the workloads of a host before and after a change, and selects those to watch.
 * @module
 */
import {
  hasProcess,
  isSameWorkload,
  type Workload,
  type WorkloadEnd,
} from "../../../../checks/probes/workloads/workload.ts";
import type { WatchedWorkload } from "../../../../checks/probes/workloads/watched.ts";
import type { WatchedChange } from "./record.ts";
import {
  judgeChange,
  type WorkloadEffect,
  type WorkloadRole,
} from "../../../../checks/probes/workloads/verdict.ts";

/** If none of this many units has kept its start, the host has rebooted. */
const BOOT_UNITS_MIN = 5;

/** The workloads to compare, after the repair of the check `repaired`. */
export interface ComparedWorkloads extends Pick<WatchedChange, "before" | "isShared"> {
  readonly repaired: string;
  readonly beganAtMs: number;
  readonly now: readonly Workload[];
  /** The Unix time just before they were read. */
  readonly sinceMs: number;
  /** Those that are watched since an earlier repair. */
  readonly watched: readonly WatchedWorkload[];
  /** Whether an action has run. It may change a program without a trace in its supervisor. */
  readonly hasRunAction: boolean;
  findRole(workload: Workload): WorkloadRole;
  listEnds(workload: Workload): Promise<readonly WorkloadEnd[] | undefined>;
}

/** Finds all workloads that are watched from now on, and whether the last repair has left any workload running. */
export async function compareWorkloads(
  compared: ComparedWorkloads,
): Promise<{ watched: WatchedWorkload[]; hasLeftWorkload: boolean }> {
  const { before, now, watched, repaired, sinceMs, hasRunAction } = compared;
  const units = before.filter(({ kind }) => kind === "service");
  const hasRebooted = units.length >= BOOT_UNITS_MIN &&
    !units.some((old) => now.some(({ start }) => start === old.start));
  const judged = await Promise.all(now.map(async (workload) => {
    const { kind, name, state, start, restarts } = workload;
    const old = before.find((it) => isSameWorkload(it, workload));
    const known = watched.find((it) => isSameWorkload(it, workload));
    const role = compared.findRole(workload);
    const hasChanged = start !== old?.start || state !== old.state;
    const ends = old && hasChanged ? await compared.listEnds(workload) ?? [] : [];
    const effect = judgeChange(old, workload, { ...compared, role, hasRebooted, ends });
    const wasLasting = known?.wasLasting ?? old?.isLasting ?? false;
    const isDown = !hasProcess(workload) && hasChanged;
    const reason = findReason(effect, known, wasLasting && (hasRunAction || isDown));
    // The check of a service in a crash loop has an old failure, which would exempt a new crash.
    const named = old?.isLooping && !role.isChanged ? undefined : role.check;
    const isKept = known?.start === start &&
      (known.reason !== "bystander" || reason === "bystander");
    const entry: WatchedWorkload = {
      ...{ kind, name, start, restarts, wasLasting, sinceMs },
      // The first reading after the change then finds its end.
      state: isDown ? "running" : state,
      check: named ?? (isKept ? known.check : repaired),
      restartsBefore: known?.restartsBefore ?? old?.restarts ?? 0,
      reason: reason ?? "started",
      wasUnhealthy: known?.wasUnhealthy ?? old?.isUnhealthy ?? false,
      mayEnd: hasRunAction && old !== undefined && hasProcess(old),
      isOld: start === old?.start && !role.allowsRestarts,
    };
    const isLeft = effect !== "looping" && start !== old?.start && state === "running";
    return { entry, isLeft, isWatched: reason !== undefined };
  }));
  return {
    watched: judged.filter(({ isWatched }) => isWatched).map(({ entry }) => entry),
    hasLeftWorkload: judged.some(({ entry, isLeft }) => isLeft && entry.check === repaired),
  };
}

/** Why a workload is watched from now on; `undefined` if it is not. */
function findReason(
  effect: WorkloadEffect,
  known: WatchedWorkload | undefined,
  mayBeAffected: boolean,
): WatchedWorkload["reason"] | undefined {
  if (effect === "started") return effect;
  if (effect === "looping") return known?.reason === "started" ? "started" : effect;
  if (effect === "untouched" && known) return known.reason;
  return effect === "neighbour" || mayBeAffected ? "bystander" : undefined;
}
