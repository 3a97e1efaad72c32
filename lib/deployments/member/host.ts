/**
 * What a member's part in deployments needs of its node.
 * @module
 */
import type { Replication } from "../../cluster/replication/replication.ts";
import type { PeerCalls } from "../../cluster/transport/peer_calls.ts";
import type { Check } from "../../model/check.ts";
import type { Runner } from "../../run/runner.ts";
import type { OpenRecords } from "../../runtime/records.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import type { Catalog } from "../../schedules/catalog.ts";
import type { SchedulerMembership, Schedules } from "../../schedules/schedules.ts";
import type { DeploymentStore } from "../store.ts";
import type { ReplicatedMap } from "../../cluster/replication/replicated_map.ts";

/** The dependencies of `Deployments` and its parts. */
export interface DeploymentHost extends Pick<Runtime, "clock" | "timers" | "random" | "log"> {
  readonly store: DeploymentStore;
  readonly catalog: Catalog;
  readonly versions: Pick<ReplicatedMap, "get">;
  readonly origins: Pick<ReplicatedMap, "get">;
  readonly schedules: Pick<
    Schedules,
    | "findActive"
    | "isRepairing"
    | "createRunContext"
    | "probe"
    | "runSoon"
    | "findDrain"
    | "isNew"
    | "attach"
    | "isStopping"
  >;
  readonly runner: Pick<Runner, "run" | "readUnit" | "retained">;
  readonly members: Pick<SchedulerMembership, "self" | "isUp" | "asTarget" | "scheduling">;
  readonly replication: Pick<Replication, "refresh" | "pull">;
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
  /** Fills the values of this node into checks. */
  readonly fill: (checks: readonly Check[]) => readonly Check[];
  /** As `fillPlainFields`. */
  readonly fillPlain: (checks: readonly Check[]) => readonly Check[];
  /** Whether an operator has accepted the failure of a check on this node. */
  readonly isAccepted: (schedule: string, check: string) => boolean;
}

/** Resolves after a delay, or never if the daemon stops first. */
export function sleep({ timers }: Pick<DeploymentHost, "timers">, delayMs: number): Promise<void> {
  return new Promise((resolve) => timers.after(delayMs, resolve));
}
