/**
 * The claim of this node: the id of the cluster that its state belongs to, stored with its label and
 * keys. The setting `cluster-id` gives the id. A node without that setting starts with a random one,
 * which `cluster_identity.ts` then compares with those of its peers.
 * @module
 */
import { formatAddress, type NodeReference } from "../../base/address.ts";
import { LABEL_MAX_BYTES, NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  count,
  decodeMessage,
  encodeMessage,
  list,
  oneOf,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import type { WithheldMembers } from "../swim/local_node.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Log, Random } from "../../base/platform/runtime.ts";
import {
  CLAIM_STATES,
  type ClusterClaim,
  fixedClaim,
  formatClaim,
  isForeign,
  isSettled,
  isUnverified,
  parseClaim,
  type PeerClaim,
} from "./cluster_claim.ts";

/** The collection of records that stores the identity. */
export const CLUSTER_RECORDS = "cluster";

/** The keys and the label of a node, which keep other clusters out. */
export interface KeysAndLabel {
  readonly label: string;
  /**
   * The fingerprints of the keys that the node can decrypt with, its sending key first. Plaintext is `""`.
   */
  readonly keys: readonly string[];
}

/** Another member, as the identity sees it. */
export interface ClusterMember extends NodeReference {
  readonly state: string;
  readonly runsGossipcheck: boolean;
  /** Its claim, as it publishes it. */
  readonly cluster?: string;
}

/** The members before a change of the key or the label. */
export interface FormerMembers {
  readonly members: readonly NodeReference[];
  /** How many of them were up. */
  readonly upCount: number;
}

export interface OwnClaimOptions {
  /** The setting `cluster-id`. The caller has set the state of any other cluster aside. */
  readonly configuredId: string | undefined;
  readonly keysAndLabel: KeysAndLabel;
  /** The members before this start; absent if the node has no earlier state. */
  readonly former: FormerMembers | undefined;
  /** Whether peers are configured. */
  readonly hasPeers: boolean;
  /** The claim to start with, whatever is stored. */
  readonly claim?: ClusterClaim | undefined;
  /** Whether the state of another cluster was set aside just before this start. */
  readonly wasMoved: boolean;
  readonly records: Records;
  readonly random: Pick<Random, "bytes">;
  readonly log: Log;
}

/** The identity of a cluster, as a node stores it. */
export interface StoredIdentity extends ClusterClaim, KeysAndLabel {
  /**
   * The names and addresses of the members before the claim became unverified, as long as a rule needs them.
   */
  readonly former: readonly { readonly name: string; readonly address: string }[];
  readonly formerSize: number;
  readonly wasMoved: boolean;
}

const WORD = text({ max: NAME_MAX_BYTES });
const STORED = row<StoredIdentity>({
  id: WORD,
  state: oneOf(CLAIM_STATES),
  label: text({ max: LABEL_MAX_BYTES }),
  keys: list(WORD),
  former: list(row({ name: WORD, address: WORD })),
  formerSize: count(),
  wasMoved: boolean,
});
const NO_FORMER = { former: [], formerSize: 0 } as const;

/** The claim of one node, and which members it excludes. */
export class OwnClaim {
  readonly #options: OwnClaimOptions;
  #stored: StoredIdentity;
  #formerAddresses = new Map<string, string>();
  /**
   * The claims of the members that were up when a reload changed the key. They predate it, and prove nothing.
   */
  #stale = new Map<string, string | undefined>();
  #isMoved = false;
  #isClosed = false;

  /** Reads the stored identity, or makes one. Raises `StoreError` and `WireError`. */
  constructor(options: OwnClaimOptions) {
    const { configuredId, keysAndLabel, former, records } = options;
    this.#options = options;
    const stored = readIdentity(records);
    const claim = configuredId === undefined ? options.claim : fixedClaim(configuredId);
    const wasMoved = options.wasMoved ||
      (stored !== undefined && stored.id === claim?.id && stored.wasMoved);
    this.#stored = claim
      ? { ...claim, ...keysAndLabel, ...NO_FORMER, wasMoved }
      : stored
      ? this.#afterKeyChange(stored, keysAndLabel, former)
      : this.#firstIdentity();
    this.#store(stored);
  }

  /** The claim, with the history that the rules need. */
  get stored(): StoredIdentity {
    return this.#stored;
  }

  /** Whether the setting `cluster-id` gives the id, so that the claim never changes. */
  get isConfigured(): boolean {
    return this.#options.configuredId !== undefined;
  }

  /** The claim of this node, as it publishes it. */
  get publishedClaim(): string {
    return formatClaim(this.#stored, this.#stored);
  }

  /**
   * Whether this node must not exchange batches or calls with a member. `member` is undefined if it is
   * unknown.
   */
  excludes(member: ClusterMember | undefined): boolean {
    if (this.#isMoved) return true;
    if (member === undefined) return isUnverified(this.#stored);
    return member.cluster !== this.publishedClaim &&
      isForeign(this.#stored, this.readPeerClaim(member));
  }

  /**
   * Which members must not be gossiped while the claim is unverified, since they may belong to the former
   * cluster. After a reload, those members are still listed as up.
   */
  get withheldMembers(): WithheldMembers {
    if (this.#stale.size > 0) return "all";
    return isUnverified(this.#stored) ? "inactive" : "none";
  }

  /** Whether this node has another key or label than its state, and no member has confirmed that yet. */
  get isRekeyed(): boolean {
    return this.#stored.state === "rekeyed";
  }

  /**
   * Whether the claim of a member counts as evidence: the member is up, and its claim is not from before a
   * reload.
   */
  hasCurrentClaim(member: ClusterMember): boolean {
    return isUpMember(member) && !this.#stale.has(member.name);
  }

  /** Takes note of a change of a member; `member` is undefined if it is no longer listed. */
  memberChanged(name: string, member: ClusterMember | undefined): void {
    if (!member || !isUpMember(member) || this.#stale.get(name) !== member.cluster) {
      this.#stale.delete(name);
    }
  }

  /** Applies new keys or a new label. `members` are the members that the node lists now. */
  changeKeys(keysAndLabel: KeysAndLabel, members: readonly ClusterMember[]): void {
    const up = members.filter(isUpMember);
    const next = this.#afterKeyChange(this.#stored, keysAndLabel, { members, upCount: up.length });
    if (next.state !== this.#stored.state) {
      this.#stale = new Map(up.map(({ name, cluster }) => [name, cluster]));
    }
    this.#change(next);
  }

  /** Replaces the claim. */
  adopt(claim: ClusterClaim): void {
    const keepsFormer = isUnverified(claim) ||
      (claim.state === "carried" && this.#stored.state !== "rekeyed");
    this.#change({ ...this.#stored, ...claim, ...(!keepsFormer && NO_FORMER) });
  }

  /** Excludes all members from now on, because this node's state belongs to another cluster. */
  markMoved(): void {
    this.#isMoved = true;
  }

  /** Stops logging failures of the store, which is about to close. */
  close(): void {
    this.#isClosed = true;
  }

  /** The claim of a member, and whether this node knew that member before. */
  readPeerClaim({ name, address, cluster }: ClusterMember): PeerClaim {
    const known = this.#formerAddresses.get(name);
    return {
      ...parseClaim(cluster),
      hasKnownName: known !== undefined,
      hasKnownAddress: known !== undefined && known === formatAddress(address),
    };
  }

  #firstIdentity(): StoredIdentity {
    const { keysAndLabel, former, hasPeers, wasMoved, random } = this.#options;
    const first = { id: random.bytes(8).toHex(), ...keysAndLabel, ...NO_FORMER, wasMoved };
    if (former === undefined) return { ...first, state: hasPeers ? "new" : "empty" };
    return { ...first, state: "upgraded", ...encodeFormer(former) };
  }

  /**
   * Returns the identity under the current keys and label. It is unverified if they may belong to another
   * cluster.
   */
  #afterKeyChange(
    stored: StoredIdentity,
    keysAndLabel: KeysAndLabel,
    former: FormerMembers | undefined,
  ): StoredIdentity {
    const isSure = this.#options.configuredId !== undefined ||
      hasSameKeyAndLabel(stored, keysAndLabel);
    const next = { ...stored, ...keysAndLabel };
    const hasNeverJoined = stored.state === "new" && !former?.members.length;
    if (isSure || hasNeverJoined || isUnverified(stored)) return next;
    const message =
      "this node has another key or label than its state: it shares that state only " +
      "with members that have the same state";
    this.#options.log.write("warn", "cluster_in_doubt", message, { cluster: stored.id });
    return { ...next, state: "rekeyed", ...(former && encodeFormer(former)) };
  }

  #change(next: StoredIdentity): void {
    const before = this.#stored;
    this.#stored = next;
    this.#store(before);
    if (isUnverified(before) && !isUnverified(next)) this.#stale.clear();
  }

  #store(before: StoredIdentity | undefined): void {
    const { records, log } = this.#options;
    const { former } = this.#stored;
    this.#formerAddresses = new Map(former.map(({ name, address }) => [name, address]));
    const bytes = encodeMessage(STORED, this.#stored);
    if (before && bytes.toHex() === encodeMessage(STORED, before).toHex()) return;
    void records.put("identity", bytes).then((error) => {
      if (error && !this.#isClosed) log.write("error", "store_failed", error.message);
    });
  }
}

/**
 * Decides what a node with a configured id does with the state that it finds at its start.
 *
 * - `keep`: the state belongs to that cluster, or contains nothing that operators wrote.
 * - `set_aside`: the state belongs to another cluster, or to an unknown one.
 * - `refuse`: only the id has changed. That is more likely a wrong setting than a move, and on all nodes at
 *   once it would end all schedules.
 *
 * `stored` is undefined for the state of a release without ids.
 */
export function judgeState(
  stored: (ClusterClaim & KeysAndLabel) | undefined,
  configured: { readonly id: string } & KeysAndLabel,
): "keep" | "set_aside" | "refuse" {
  if (stored?.id === configured.id) return "keep";
  if (stored === undefined || isUnverified(stored) || !hasSameKeyAndLabel(stored, configured)) {
    return "set_aside";
  }
  return isSettled(stored) ? "refuse" : "keep";
}

/**
 * A regular key rotation counts as the same key, because a node can decrypt with a key before it sends with
 * it.
 */
function hasSameKeyAndLabel(before: KeysAndLabel, now: KeysAndLabel): boolean {
  return before.label === now.label && before.keys.includes(now.keys[0]!);
}

/** Reads the stored identity of a node. Raises `StoreError` and `WireError`. */
export function readIdentity(records: Records): StoredIdentity | undefined {
  const [record] = records.list();
  return record && decodeMessage(record[1], { codec: STORED, what: "the id of a cluster" });
}

/** Whether a member runs gossipcheck, and is alive or suspect. */
export function isUpMember({ state, runsGossipcheck }: ClusterMember): boolean {
  return runsGossipcheck && (state === "alive" || state === "suspect");
}

function encodeFormer(
  { members, upCount }: FormerMembers,
): Pick<StoredIdentity, "former" | "formerSize"> {
  const former = members.map(({ name, address }) => ({ name, address: formatAddress(address) }));
  return { former, formerSize: upCount };
}
