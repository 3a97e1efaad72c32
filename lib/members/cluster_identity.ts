/**
 * The identity of the cluster that a node's state belongs to: an id, stored with the node's label and
 * keys. The setting `cluster-id` gives the id. A node without that setting starts with a random one, and
 * agrees with its peers by the rules of `cluster_claim.ts`.
 * @module
 */
import { formatAddress, type NodeReference } from "../base/address.ts";
import { LABEL_MAX_BYTES, NAME_MAX_BYTES } from "../base/limits.ts";
import {
  boolean,
  count,
  decodeMessage,
  encodeMessage,
  list,
  oneOf,
  row,
  text,
} from "../base/msgpack_codec.ts";
import type { WithheldMembers } from "../cluster/swim/local_node.ts";
import type { Records } from "../runtime/records.ts";
import type { Address, Log, Random, Timers } from "../runtime/runtime.ts";
import { TimerSet } from "../runtime/timer_set.ts";
import {
  CLAIM_STATES,
  type ClusterClaim,
  decideClaim,
  fixedClaim,
  formatClaim,
  isForeign,
  isSettled,
  isUnverified,
  type NodeSituation,
  parseClaim,
  type PeerClaim,
} from "./cluster_claim.ts";

/** The collection of records that holds the identity. */
export const CLUSTER_RECORDS = "cluster";
/** After this running time an unverified claim is settled, and a cluster is no longer young. */
export const SETTLE_MS: number = 60 * 60_000;
/** Time between two looks at the configured peers, as long as the claim depends on them. */
const POLL_MS = 5_000;
/** A foreign member is logged after this time: ids that merge have done so by then. */
const FOREIGN_LOG_MS = 15_000;
const SHORT_ID_DIGITS = 8;

/** The keys and the label of a node, which keep other clusters out. */
export interface KeysAndLabel {
  readonly label: string;
  /** The fingerprints of the keys that the node reads, first the one that it sends with. Plaintext is `""`. */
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

/** A node has found itself in another cluster than that of its state. */
export interface ClusterMove {
  /** The id of the cluster of its state. */
  readonly from: string;
  /** Absent if no member of the other cluster publishes one. */
  readonly to: ClusterClaim | undefined;
  /** Members of the other cluster. */
  readonly addresses: readonly Address[];
}

/** The running node, as the identity needs it. */
export interface IdentityNode {
  readonly peers: {
    peers(): readonly ClusterMember[];
    peer(name: string): ClusterMember | undefined;
  };
  /** Which of its configured peers the node has reached. */
  reachedPeers(): NodeSituation["reached"];
  /** Publishes a claim. */
  updateCluster(word: string): void;
}

/** Options of `ClusterIdentity`. */
export interface IdentityOptions {
  /** The setting `cluster-name`. */
  readonly name: string | undefined;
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
  /** Not called before `start`. */
  readonly node: () => IdentityNode;
  /** Whether the node holds an entry of an operator. Not called before `start`. */
  readonly hasEntries: () => boolean;
  /** Whether the node has left its cluster by `gcheck leave`. Not called before `start`. */
  readonly hasRetired: () => boolean;
  readonly records: Records;
  readonly timers: Timers;
  readonly random: Pick<Random, "bytes">;
  readonly log: Log;
}

/** The identity of a cluster, as a node stores it. */
export interface StoredIdentity extends ClusterClaim, KeysAndLabel {
  /** The names and addresses of the members before the claim became unverified, as long as a rule needs them. */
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

/** The cluster of one node. */
export class ClusterIdentity {
  readonly #options: IdentityOptions;
  readonly #timers: TimerSet;
  readonly #moved = Promise.withResolvers<ClusterMove>();
  #stored: StoredIdentity;
  #formerAddresses = new Map<string, string>();
  /** The claims of the members that were up when a reload changed the key: they prove nothing. */
  #stale = new Map<string, string | undefined>();
  /** The ids of the other clusters that were logged. */
  readonly #logged = new Set<string | undefined>();
  #cancelWait = () => {};
  #hasWaited = false;
  #isMoved = false;
  #isDue = false;
  #isPolling = false;

  /** Resolves if the state turns out to be of another cluster. All members are excluded from then on. */
  readonly moved: Promise<ClusterMove> = this.#moved.promise;

  /** Reads the stored identity, or makes one. Raises `StoreError` and `WireError`. */
  constructor(options: IdentityOptions) {
    const { configuredId, keysAndLabel, former, records } = options;
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    const stored = readIdentity(records);
    const claim = configuredId === undefined ? options.claim : fixedClaim(configuredId);
    const wasMoved = options.wasMoved ||
      stored !== undefined && stored.id === claim?.id && stored.wasMoved;
    this.#stored = claim
      ? { ...claim, ...keysAndLabel, ...NO_FORMER, wasMoved }
      : stored
      ? this.#afterKeyChange(stored, keysAndLabel, former)
      : this.#firstIdentity();
    this.#store(stored);
  }

  /** The same on all members, and different between two clusters: 16 hexadecimal digits. */
  get id(): string {
    return this.#stored.id;
  }

  /** What people call the cluster: the setting `cluster-name`, else the start of the id. */
  get name(): string {
    return this.#options.name ?? this.id.slice(0, SHORT_ID_DIGITS);
  }

  /** The claim of this node, as it publishes it. */
  get publishedClaim(): string {
    return formatClaim(this.#stored, this.#stored);
  }

  /** Whether this node must exchange no batch and no call with a member. */
  excludes(name: string): boolean {
    if (this.#isMoved) return true;
    const member = this.#options.node().peers.peer(name);
    if (member === undefined) return isUnverified(this.#stored);
    return member.cluster !== this.publishedClaim &&
      isForeign(this.#stored, this.#readPeerClaim(member));
  }

  /** Members from before an unverified claim must not spread. After a reload they are still listed as up. */
  get withheldMembers(): WithheldMembers {
    if (this.#stale.size > 0) return "all";
    return isUnverified(this.#stored) ? "inactive" : "none";
  }

  /** Whether this node has another key or label than its state, and has found nobody under it. */
  get mayBeMoved(): boolean {
    if (this.#stored.state !== "rekeyed") return false;
    const node = this.#options.node();
    return node.reachedPeers() === "none" && !node.peers.peers().some(isUp);
  }

  /** Begins to compare the claims of the members. */
  start(): void {
    if (isSettled(this.#stored)) this.#logId();
    this.#restartSettleTimer();
    this.#scheduleDecision();
  }

  /** To be called when a member has changed in any way. */
  memberChanged(name: string): void {
    const member = this.#options.node().peers.peer(name);
    if (!member || !isUp(member) || this.#stale.get(name) !== member.cluster) {
      this.#stale.delete(name);
    }
    // A decision reads all members, and most changes concern none of its rules.
    const { claim = this.#stored } = parseClaim(member?.cluster);
    const differs = formatClaim(claim) !== formatClaim(this.#stored);
    const matters = differs && (claim.state !== "new" || this.#stored.state === "new");
    if (matters || this.#hasWaited || isUnverified(this.#stored)) this.#scheduleDecision();
  }

  /** To be called when this node has got an entry of an operator. */
  entryAdded(): void {
    if (!isSettled(this.#stored)) this.#scheduleDecision();
  }

  /** To be called when the keys of this node have changed. */
  keysChanged(keysAndLabel: KeysAndLabel): void {
    const members = this.#options.node().peers.peers();
    const up = members.filter(isUp);
    const next = this.#afterKeyChange(this.#stored, keysAndLabel, { members, upCount: up.length });
    if (next.state !== this.#stored.state) {
      this.#stale = new Map(up.map(({ name, cluster }) => [name, cluster]));
    }
    this.#change(next);
    this.#scheduleDecision();
  }

  /** Changes nothing any more. */
  close(): void {
    this.#timers.close();
  }

  /** Decides the claim after this turn: one push/pull changes many members. */
  #scheduleDecision(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(() => {
      this.#isDue = false;
      if (!this.#timers.closed) this.#decide();
    });
  }

  #firstIdentity(): StoredIdentity {
    const { keysAndLabel, former, hasPeers, wasMoved, random } = this.#options;
    const first = { id: random.bytes(8).toHex(), ...keysAndLabel, ...NO_FORMER, wasMoved };
    if (former === undefined) return { ...first, state: hasPeers ? "new" : "empty" };
    return { ...first, state: "upgraded", ...encodeFormer(former) };
  }

  /** The identity under the present keys and label: unverified if they may be another cluster's. */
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
      "with members that have it too";
    this.#options.log.write("warn", "cluster_in_doubt", message, { cluster: stored.id });
    return { ...next, state: "rekeyed", ...(former && encodeFormer(former)) };
  }

  #readPeerClaim({ name, address, cluster }: ClusterMember): PeerClaim {
    const known = this.#formerAddresses.get(name);
    return {
      ...parseClaim(cluster),
      hasKnownName: known !== undefined,
      hasKnownAddress: known !== undefined && known === formatAddress(address),
    };
  }

  #decide(): void {
    const { configuredId, node, hasEntries, hasRetired } = this.#options;
    const members = node().peers.peers().filter((each) =>
      isUp(each) && !this.#stale.has(each.name)
    );
    if (configuredId !== undefined) return this.#logForeign(members);
    const { isMoved, claim } = decideClaim(
      this.#stored,
      members.map((each) => this.#readPeerClaim(each)),
      {
        hasEntries: hasEntries(),
        hasRetired: hasRetired(),
        reached: node().reachedPeers(),
        hasWaited: this.#hasWaited,
        wasAlone: this.#stored.former.length === 0,
        formerSize: this.#stored.formerSize,
      },
    );
    if (isMoved) {
      const foreign = members.filter(({ name }) => this.excludes(name));
      this.#isMoved = true;
      this.close();
      const addresses = foreign.map(({ address }) => address);
      return this.#moved.resolve({ from: this.id, to: claim, addresses });
    }
    if (formatClaim(claim) !== formatClaim(this.#stored)) {
      const keepsFormer = isUnverified(claim) ||
        claim.state === "carried" && this.#stored.state !== "rekeyed";
      this.#change({ ...this.#stored, ...claim, ...(!keepsFormer && NO_FORMER) });
      return this.#scheduleDecision();
    }
    if (claim.state === "new" || isUnverified(claim)) this.#poll();
    this.#logForeign(members);
  }

  #change(next: StoredIdentity): void {
    const before = this.#stored;
    this.#stored = next;
    this.#store(before);
    if (formatClaim(before) === formatClaim(next)) return;
    this.#options.node().updateCluster(this.publishedClaim);
    this.#restartSettleTimer();
    const hasSettled = isUnverified(before) && !isUnverified(next);
    if (hasSettled) this.#stale.clear();
    if (!hasSettled && (before.id === next.id || before.state === "new")) return;
    this.#logId();
  }

  #logId(): void {
    const fields = { cluster: this.id };
    this.#options.log.write("info", "cluster_identified", "this node knows its cluster", fields);
  }

  #store(before: StoredIdentity | undefined): void {
    const { records, log } = this.#options;
    const { former } = this.#stored;
    this.#formerAddresses = new Map(former.map(({ name, address }) => [name, address]));
    const bytes = encodeMessage(STORED, this.#stored);
    if (before && bytes.toHex() === encodeMessage(STORED, before).toHex()) return;
    void records.put("identity", bytes).then((error) => {
      if (error && !this.#timers.closed) log.write("error", "store_failed", error.message);
    });
  }

  #restartSettleTimer(): void {
    this.#cancelWait();
    this.#hasWaited = false;
    if (isSettled(this.#stored)) return;
    this.#cancelWait = this.#timers.after(SETTLE_MS, () => {
      this.#hasWaited = true;
      this.#scheduleDecision();
    });
  }

  #poll(): void {
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#timers.after(POLL_MS, () => {
      this.#isPolling = false;
      this.#scheduleDecision();
    });
  }

  #logForeign(members: readonly ClusterMember[]): void {
    for (const member of members) if (this.excludes(member.name)) this.#logIfStillForeign(member);
  }

  #logIfStillForeign({ name, cluster }: ClusterMember): void {
    const theirs = parseClaim(cluster).claim?.id;
    if (this.#logged.has(theirs)) return;
    this.#logged.add(theirs);
    this.#timers.after(FOREIGN_LOG_MS, () => {
      const member = this.#options.node().peers.peer(name);
      if (!member || !isUp(member) || !this.excludes(name)) return void this.#logged.delete(theirs);
      const message = "a member has the state of another cluster, so this node exchanges nothing " +
        "with it: on the nodes that were moved here, correct cluster-id if they have one; else " +
        "stop them, and move their state directories away";
      const fields = { member: name, theirs, cluster: this.id };
      this.#options.log.write("error", "cluster_foreign", message, fields);
    });
  }
}

/**
 * What a node with a configured id does with the state that it finds at its start.
 *
 * - `keep`: the state is of that cluster, or has nothing that operators wrote.
 * - `set_aside`: the state is of another cluster, or of an unknown one.
 * - `refuse`: only the id has changed. That is a wrong setting rather than a move, and on all nodes at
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

/** A regular change of keys does not count: in it, a node has read a key before it sends with it. */
function hasSameKeyAndLabel(before: KeysAndLabel, now: KeysAndLabel): boolean {
  return before.label === now.label && before.keys.includes(now.keys[0]!);
}

/** Reads the identity that a node's records hold. Raises `StoreError` and `WireError`. */
export function readIdentity(records: Records): StoredIdentity | undefined {
  const [record] = records.list();
  return record && decodeMessage(record[1], { codec: STORED, what: "the id of a cluster" });
}

function isUp({ state, runsGossipcheck }: ClusterMember): boolean {
  return runsGossipcheck && (state === "alive" || state === "suspect");
}

function encodeFormer(
  { members, upCount }: FormerMembers,
): Pick<StoredIdentity, "former" | "formerSize"> {
  const former = members.map(({ name, address }) => ({ name, address: formatAddress(address) }));
  return { former, formerSize: upCount };
}
