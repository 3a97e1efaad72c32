/**
 * The keys and label of a daemon, and the choice of the state that belongs to its cluster.
 *
 * A running daemon locks its database. So that `-check-config` can judge new settings meanwhile, the daemon
 * copies its cluster's id, label and key fingerprints to a file. A start decides only by the database.
 * @module
 */
import { errorText, StoreError, UsageError } from "../base/errors.ts";
import type { Envelope } from "../gossip/wire/envelope.ts";
import { type LocalState, openState, type StateChoice } from "./journal/node_state.ts";
import { hasRetiredIn } from "../gossip/identity/forgotten.ts";
import {
  CLUSTER_RECORDS,
  type KeysAndLabel,
  readIdentity,
  type StoredIdentity,
} from "../gossip/identity/own_claim.ts";
import {
  type ClusterSettings,
  judgeState,
  type StateVerdict,
} from "../gossip/identity/state_verdict.ts";
import { fingerprintOf } from "../model/encryption_key.ts";
import { defaultName } from "./config/daemon_settings.ts";
import type { Bound } from "./network/bind.ts";
import { clusterEnvelope } from "./network/keyring_source.ts";
import type { Log } from "../base/platform/runtime.ts";
import type { DaemonOptions, DaemonRuntime } from "./settings.ts";

/** The cluster id under which state without an id is set aside. */
const NO_ID = "0".repeat(16);

interface NodeOptions {
  readonly name: string;
  readonly settings: DaemonOptions;
  readonly runtime: DaemonRuntime;
}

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

/**
 * Opens the state of a starting daemon. `wasMoved` says that the state of another cluster was set aside
 * first. Raises `StoreError`, and `UsageError` if the settings do not fit the state.
 */
export function openClusterState(
  options: NodeOptions & { readonly bound: Bound },
): { readonly state: LocalState; readonly wasMoved: boolean } {
  const { settings, runtime, name, bound } = options;
  const place = {
    listen: bound.sockets.datagrams.local,
    address: bound.address,
    stateMoved: settings.stateMoved ?? false,
  };
  let wasMoved = false;
  const state = openState({
    name,
    place,
    runtime,
    failedKeptMs: settings.forgetAfterMs ?? Infinity,
    choose: (choice) => {
      wasMoved = chooseState(choice, options);
    },
  });
  return { state, wasMoved };
}

/** Raises the `UsageError` with which a start would refuse the state, as far as the cluster file shows. */
export function checkClusterState(settings: DaemonOptions, runtime: DaemonRuntime): void {
  if (settings.restoreCluster !== undefined) return;
  const { port } = settings.advertise?.port ? settings.advertise : settings.bind;
  const name = settings.name ?? defaultName(runtime.hostname, port);
  const text = runtime.clusterFile?.(name).read();
  if (!text) return;
  let stored: StoredIdentity, verdict: StateVerdict;
  const wanted = readClusterSettings(settings, runtime);
  try {
    stored = JSON.parse(text);
    verdict = judgeState(stored, wanted);
  } catch {
    // The next start replaces a damaged copy.
    return;
  }
  raiseRefusal(verdict, stored, wanted);
}

/** Raises `UsageError` if a reload would give a running node the keys of what may be another cluster. */
export function checkReloadedKeys(
  stored: StoredIdentity,
  { settings, runtime }: Omit<NodeOptions, "name">,
): void {
  const wanted = readClusterSettings(settings, runtime);
  const verdict = judgeState(stored, wanted);
  raiseRefusal(verdict, stored, wanted);
  if (verdict === "set_aside") {
    throw new UsageError("the keyring shares no key with the previous one, which needs a restart");
  }
}

/** Copies the identity to the cluster file. Without one, the file is emptied. Logs a failure. */
export function writeClusterFile(
  identity: StoredIdentity | undefined,
  { name, runtime }: Omit<NodeOptions, "settings">,
): void {
  const file = runtime.clusterFile?.(name);
  const text = identity ? `${JSON.stringify(identity, ["id", "state", "label", "keys"])}\n` : "";
  try {
    if (file?.read() !== text) file?.write(text);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    runtime.log.write("warn", "cluster_file_not_written", errorText(error));
  }
}

function readClusterSettings(settings: DaemonOptions, runtime: DaemonRuntime): ClusterSettings {
  return { id: settings.clusterId, ...readKeysAndLabel(clusterEnvelope(settings, runtime)) };
}

/**
 * Sets the state aside if it belongs to another cluster, and returns whether it did. Or restores the state
 * that `-restore-cluster` names.
 */
function chooseState(choice: StateChoice, { name, settings, runtime }: NodeOptions): boolean {
  const { restoreCluster } = settings;
  const stored = readIdentity(choice.records(CLUSTER_RECORDS));
  if (restoreCluster !== undefined && restoreCluster !== stored?.id) {
    restore(choice, { present: stored?.id, wanted: restoreCluster }, runtime.log);
    return false;
  }
  if (!choice.isInUse) return false;
  const wanted = readClusterSettings(settings, runtime);
  const verdict = judgeState(stored, wanted, { hasLeft: hasRetiredIn(choice.records, name) });
  if (stored) raiseRefusal(verdict, stored, wanted);
  if (verdict === "keep") return false;
  const from = stored?.id ?? NO_ID;
  choice.exchange({ present: from });
  const message = "this node was moved to another cluster, and has set the schedules, tokens, " +
    "silences, batches, tags and members of the former cluster aside; if that is wrong, start it " +
    `once with -restore-cluster ${from}, and without another cluster-id`;
  runtime.log.write("warn", "state_set_aside", message, { from, to: wanted.id });
  return true;
}

function raiseRefusal(
  verdict: StateVerdict,
  stored: StoredIdentity,
  wanted: ClusterSettings,
): void {
  if (typeof verdict === "string") return;
  if (verdict.refused === "id") {
    throw new UsageError(
      `cluster-id is ${wanted.id}, but with this key and label the state of this node belongs to ` +
        `cluster ${stored.id}: if the new id is right, move the state directory away to start without it; ` +
        "if it is mistyped, set cluster-id to the id of that cluster",
    );
  }
  if (verdict.refused !== "label" && wanted.keys.join() === "") {
    throw new UsageError(
      "the state was written with encryption, but no keyring is set: give -keyring-file; to run " +
        `without encryption, add 'cluster-id: "${stored.id}"' to the configuration and restart`,
    );
  }
  const change = verdict.refused === "label"
    ? `the label has changed from ${JSON.stringify(stored.label)} to ${
      JSON.stringify(wanted.label)
    }`
    : "the keyring shares no key with the one that the state was written with";
  throw new UsageError(
    `${change}, and no cluster-id is set: if this member stays in its cluster, add ` +
      `'cluster-id: "${stored.id}"' to its configuration and restart it; if it moves to another ` +
      "cluster, set cluster-id to the id of that cluster, or move the state directory away",
  );
}

function restore(
  choice: StateChoice,
  ids: { readonly present: string | undefined; readonly wanted: string },
  log: Log,
): void {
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
}
