/**
 * Decides whether a stored state belongs to the cluster that a node's settings describe. A new key or label
 * can mean that the whole cluster has changed it, or that the node was moved to another cluster. Only
 * `cluster-id` says which, so without it a used state is refused.
 * @module
 */
import { isYoung, withoutDoubt } from "./claim.ts";
import type { KeysAndLabel, StoredIdentity } from "./own_claim.ts";

/** What a node does with its state. A refusal names what has changed. */
export type StateVerdict = "keep" | "set_aside" | { readonly refused: "id" | "label" | "key" };

/** The settings that choose a cluster. */
export interface ClusterSettings extends KeysAndLabel {
  /** The setting `cluster-id`. */
  readonly id: string | undefined;
}

/**
 * Judges a state that is in use. `stored` is undefined for the state of a release without ids. `hasLeft` says
 * whether the node has left that state's cluster by `gcheck leave`.
 */
export function judgeState(
  stored: StoredIdentity | undefined,
  settings: ClusterSettings,
  { hasLeft = false }: { readonly hasLeft?: boolean } = {},
): StateVerdict {
  if (stored === undefined) return settings.id === undefined ? "keep" : "set_aside";
  if (settings.id !== undefined) return judgeConfigured(stored, settings);
  const change = findChange(stored, settings);
  if (change === undefined || stored.state === "new") return "keep";
  // A young cluster has nothing to lose, but its batches must not run in another cluster.
  return hasLeft || isYoung(stored) ? "set_aside" : { refused: change };
}

function judgeConfigured(
  stored: StoredIdentity,
  { id, label, keys }: ClusterSettings,
): StateVerdict {
  if (stored.id === id) return "keep";
  // In a key rotation, a node can decrypt with a key before it sends with it.
  const isSameCluster = stored.label === label && stored.keys.includes(keys[0]!);
  if (!isSameCluster || withoutDoubt(stored).state !== stored.state) return "set_aside";
  // Only the id has changed. That is more likely a wrong setting than a move, and on all nodes at once it
  // would end all schedules.
  return isYoung(stored) ? "keep" : { refused: "id" };
}

/** What has changed so much that the node may be in another cluster. A first key is no such change. */
function findChange(stored: StoredIdentity, now: KeysAndLabel): "label" | "key" | undefined {
  if (stored.label !== now.label) return "label";
  // An earlier release has stored the new key already, and has not found out which cluster it belongs to.
  if (stored.state === "rekeyed") return "key";
  const [before, after] = [listKeys(stored), listKeys(now)];
  if (before.length === 0) return undefined;
  const isShared = after.length === 0
    ? stored.keys.includes("")
    : after.some((key) => before.includes(key));
  return isShared ? undefined : "key";
}

function listKeys({ keys }: KeysAndLabel): string[] {
  return keys.filter((key) => key !== "");
}
