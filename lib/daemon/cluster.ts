/**
 * The keys and label of a daemon, and the choice of the state that belongs to its cluster.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import type { Envelope } from "../gossip/wire/envelope.ts";
import type { StateChoice } from "./journal/node_state.ts";
import { type ClusterClaim, fixedClaim } from "../gossip/identity/cluster_claim.ts";
import type { ClusterMove } from "../gossip/identity/cluster_identity.ts";
import {
  CLUSTER_RECORDS,
  judgeState,
  type KeysAndLabel,
  readIdentity,
} from "../gossip/identity/own_claim.ts";
import { fingerprintOf } from "../model/encryption_key.ts";
import { clusterEnvelope } from "./network/keyring_source.ts";
import type { Log } from "../base/platform/runtime.ts";
import type { DaemonOptions, DaemonRuntime } from "./settings.ts";

/** The label and the present keys of a node. */
export function readKeysAndLabel({ options }: Envelope): KeysAndLabel {
  const { label, keyring, acceptPlaintext, sendPlaintext } = options;
  if (keyring === undefined) return { label, keys: [""] };
  const keys = [
    ...sendPlaintext ? [""] : [],
    ...[keyring.primary(), ...keyring.keys()].map(fingerprintOf),
    ...acceptPlaintext ? [""] : [],
  ];
  return { label, keys: [...new Set(keys)] };
}

/** The cluster id under which state without an id is set aside. */
const NO_ID = "0".repeat(16);

/** How the state of a node was chosen at its start. */
export interface ChosenState {
  /** The claim to start with; absent if the stored state already has one. */
  readonly claim?: ClusterClaim | undefined;
  /** Set if the state of another cluster was set aside. */
  readonly wasMoved?: true;
}

export interface ChooseStateOptions {
  readonly settings: DaemonOptions;
  readonly runtime: DaemonRuntime;
  /** Set if the previous daemon of this process has found that the node was moved. */
  readonly move?: ClusterMove | undefined;
}

/**
 * Sets the state aside if it belongs to another cluster, or restores the state that `-restore-cluster` names.
 * Raises `StoreError`, and `UsageError` if there is nothing to restore or `cluster-id` must be wrong.
 */
export function chooseState(
  choice: StateChoice,
  { settings, runtime, move }: ChooseStateOptions,
): ChosenState {
  const { clusterId, restoreCluster } = settings;
  const { log } = runtime;
  if (move !== undefined) return setAside(choice, move, log);
  const stored = readIdentity(choice.records(CLUSTER_RECORDS));
  if (restoreCluster !== undefined && restoreCluster !== stored?.id) {
    return restore(choice, { present: stored?.id, wanted: restoreCluster }, log);
  }
  if (clusterId === undefined || !choice.isInUse) return {};
  const keysAndLabel = readKeysAndLabel(clusterEnvelope(settings, runtime));
  const from = stored?.id ?? NO_ID;
  switch (judgeState(stored, { id: clusterId, ...keysAndLabel })) {
    case "keep":
      return {};
    case "set_aside":
      return setAside(choice, { from, to: fixedClaim(clusterId) }, log);
    case "refuse":
      throw new UsageError(
        `cluster-id is ${clusterId}, but with this key and label the state of this node belongs to ` +
          `cluster ${from}: if the new id is right, move the state directory away to start without it; ` +
          "if it is mistyped, set cluster-id to the id of that cluster",
      );
  }
}

function setAside(
  choice: StateChoice,
  { from, to }: Omit<ClusterMove, "addresses">,
  log: Log,
): ChosenState {
  choice.exchange({ present: from });
  const message = "this node was moved to another cluster, and has set the schedules, tokens, " +
    "silences, batches, tags and members of the former cluster aside; if that is wrong, start it " +
    `once with -restore-cluster ${from}, and without another cluster-id`;
  log.write("warn", "state_set_aside", message, { from, to: to?.id });
  return { claim: to, wasMoved: true };
}

function restore(
  choice: StateChoice,
  ids: { readonly present: string | undefined; readonly wanted: string },
  log: Log,
): ChosenState {
  const { present, wanted } = ids;
  if (!choice.aside.includes(wanted)) {
    const known = [...new Set(choice.aside)].join(", ") || "none";
    throw new UsageError(
      `-restore-cluster: this node has set no state of cluster ${wanted} aside; expected one of ` +
        `the ids that it has (${known}), or remove the setting`,
    );
  }
  choice.exchange(ids);
  const message = "restored the state of a former cluster, and set the current state aside";
  log.write("warn", "state_restored", message, { from: present, to: wanted });
  return wanted === NO_ID ? {} : { claim: fixedClaim(wanted) };
}
