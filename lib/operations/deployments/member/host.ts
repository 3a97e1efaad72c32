/**
 * What a member's part in deployments needs of its node.
 * @module
 */
import type { Replication } from "../../../gossip/replication/replication.ts";
import type { PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import type { Check } from "../../../model/check.ts";
import type { Runner } from "../../../checks/runner/runner.ts";
import type { OpenRecords } from "../../../base/platform/records.ts";
import type { Runtime } from "../../../base/platform/runtime.ts";
import type { Catalog } from "../../schedules/catalog.ts";
import type { SchedulerMembership, Schedules } from "../../schedules/schedules.ts";
import type { DeploymentStore } from "../store.ts";
import type { ReplicatedMap } from "../../../gossip/replication/replicated_map.ts";
import type { Drains } from "../../drains/drains.ts";
import type { Boot } from "../../schedules/boot.ts";
import type { RepairEvent, ScheduleProbed } from "../../../model/views/schedule_model.ts";
import type { TargetedMember } from "../../../model/target.ts";
import type { NamedVersion } from "../../../model/secret_versions.ts";

/** The dependencies of `Deployments` and its parts. */
export interface DeploymentHost extends Pick<Runtime, "clock" | "timers" | "random" | "log"> {
  readonly store: DeploymentStore;
  readonly catalog: Catalog;
  readonly versions: Pick<ReplicatedMap, "get">;
  readonly origins: Pick<ReplicatedMap, "get">;
  /** Reads the encoded list of an artifact's files. Absent without a state directory. */
  readonly artifacts:
    | { list(artifact: { list: string }, signal: AbortSignal): Promise<Uint8Array> }
    | undefined;
  readonly schedules: Pick<
    Schedules,
    | "findActive"
    | "isRepairing"
    | "createRunContext"
    | "probe"
    | "runSoon"
    | "findDrain"
    | "isNew"
    | "isLastServer"
    | "listLeaseHolders"
    | "attach"
    | "isStopping"
  >;
  readonly runner: Pick<
    Runner,
    "run" | "services" | "retained" | "upkeep"
  >;
  readonly members: Pick<SchedulerMembership, "self" | "isUp" | "asTarget" | "scheduling"> & {
    /** A member in any state. */
    member(
      name: string,
    ): TargetedMember & { state: string; version?: string; ephemeral?: true } | undefined;
    /** All members in any state. */
    all(): readonly TargetedMember[];
  };
  /** As in `StateRuntime`. */
  readonly isActionAlive: (id: string) => Promise<boolean>;
  readonly drains: Pick<Drains, "of" | "status">;
  readonly boot: Pick<Boot, "isBooting">;
  /** Whether a staged value is neither promoted nor dropped. */
  readonly isSecretStaged: (secret: NamedVersion) => boolean;
  readonly isInMaintenance: (node: string) => boolean;
  /** Gives the results of an inspection to the status of this node. */
  readonly showResults: (probed: ScheduleProbed) => void;
  /** Adds a file that a rollback has restored to the history of this node. */
  readonly recordRestore: (event: RepairEvent) => void;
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
