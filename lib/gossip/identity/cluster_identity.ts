/**
 * Tracks which cluster a running node belongs to. A node without the setting `cluster-id` compares its claim
 * (`own_claim.ts`) with the claims of its peers, and agrees with them by the rules of `cluster_claim.ts`.
 *
 * Invariants:
 * - A node exchanges no batches and no calls with a member whose state may belong to another cluster.
 * - A configured `cluster-id` never changes at run time, and merges with no other id.
 * - A node that finds that it was moved excludes all members, until a new daemon starts without the old
 *   state.
 * - The state of a former cluster is set aside, so that `-restore-cluster` can restore it.
 * @module
 */
import type { Address, Log, Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import {
  type ClusterClaim,
  decideClaim,
  formatClaim,
  isSettled,
  isUnverified,
  type NodeSituation,
  parseClaim,
} from "./cluster_claim.ts";
import { type ClusterMember, isUpMember, type KeysAndLabel, type OwnClaim } from "./own_claim.ts";

/** After this running time an unverified claim is settled, and a cluster is no longer young. */
export const SETTLE_MS: number = 60 * 60_000;
/** The interval at which the configured peers are polled, as long as the claim depends on them. */
const POLL_MS = 5_000;
/** A foreign member is logged only after this time, by which ids that are going to merge have merged. */
const FOREIGN_LOG_MS = 15_000;
const SHORT_ID_DIGITS = 8;

/** Describes that a node has found itself in a different cluster from the one that its state belongs to. */
export interface ClusterMove {
  /** The id of the cluster that the state belongs to. */
  readonly from: string;
  /** The claim of the other cluster. Absent if none of its members publishes one. */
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

export interface IdentityOptions {
  /** The setting `cluster-name`. */
  readonly name: string | undefined;
  readonly own: OwnClaim;
  readonly node: IdentityNode;
  readonly replication: { readonly hasOperatorEntries: boolean };
  /** Whether the node has left its cluster by `gcheck leave`. */
  readonly hasRetired: () => boolean;
  readonly timers: Timers;
  readonly log: Log;
}

/** The cluster of one node. */
export class ClusterIdentity {
  readonly #options: IdentityOptions;
  readonly #own: OwnClaim;
  readonly #timers: TimerSet;
  readonly #moved = Promise.withResolvers<ClusterMove>();
  /** The ids of the other clusters that were logged. */
  readonly #logged = new Set<string | undefined>();
  #cancelWait = () => {};
  #hasWaited = false;
  #isDue = false;
  #isPolling = false;

  /** The setting `cluster-name`, which a reload replaces. */
  givenName: string | undefined;
  /** Resolves if the state turns out to belong to another cluster. All members are excluded from then on. */
  readonly moved: Promise<ClusterMove> = this.#moved.promise;

  constructor(options: IdentityOptions) {
    this.#options = options;
    this.givenName = options.name;
    this.#own = options.own;
    this.#timers = new TimerSet(options.timers);
  }

  /** The same on all members, and different between two clusters: 16 hexadecimal digits. */
  get id(): string {
    return this.#own.stored.id;
  }

  /** What people call the cluster: the setting `cluster-name`, else the start of the id. */
  get name(): string {
    return this.givenName ?? this.id.slice(0, SHORT_ID_DIGITS);
  }

  /** Begins to compare the claims of the members. */
  start(): void {
    if (isSettled(this.#own.stored)) this.#logId();
    this.#restartSettleTimer();
    this.#scheduleDecision();
  }

  /** To be called when a member has changed in any way. */
  memberChanged(name: string): void {
    const member = this.#options.node.peers.peer(name);
    this.#own.memberChanged(name, member);
    // A decision reads all members, so skip it for the many changes that cannot affect it.
    const { claim = this.#own.stored } = parseClaim(member?.cluster);
    const differs = formatClaim(claim) !== formatClaim(this.#own.stored);
    const matters = differs && (claim.state !== "new" || this.#own.stored.state === "new");
    if (matters || this.#hasWaited || isUnverified(this.#own.stored)) this.#scheduleDecision();
  }

  /** Call this when this node has received an entry that an operator wrote. */
  entryAdded(): void {
    if (!isSettled(this.#own.stored)) this.#scheduleDecision();
  }

  /** To be called when the keys of this node have changed. */
  keysChanged(keysAndLabel: KeysAndLabel): void {
    const before = this.#own.stored;
    this.#own.changeKeys(keysAndLabel, this.#options.node.peers.peers());
    this.#publishChange(before);
    this.#scheduleDecision();
  }

  /** Stops all further changes of the claim. */
  close(): void {
    this.#timers.close();
    this.#own.close();
  }

  /** Decides the claim in a microtask, because one push/pull changes many members at once. */
  #scheduleDecision(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(() => {
      this.#isDue = false;
      if (!this.#timers.closed) this.#decide();
    });
  }

  #decide(): void {
    const { node, replication, hasRetired } = this.#options;
    const members = node.peers.peers().filter((each) => this.#own.hasCurrentClaim(each));
    if (this.#own.isConfigured) return this.#logForeign(members);
    const before = this.#own.stored;
    const { isMoved, claim } = decideClaim(
      before,
      members.map((each) => this.#own.readPeerClaim(each)),
      {
        hasEntries: replication.hasOperatorEntries,
        hasRetired: hasRetired(),
        reached: node.reachedPeers(),
        hasWaited: this.#hasWaited,
        wasAlone: before.former.length === 0,
        formerSize: before.formerSize,
      },
    );
    if (isMoved) {
      const foreign = members.filter((each) => this.#own.excludes(each));
      this.#own.markMoved();
      this.close();
      const addresses = foreign.map(({ address }) => address);
      return this.#moved.resolve({ from: this.id, to: claim, addresses });
    }
    if (formatClaim(claim) !== formatClaim(before)) {
      this.#own.adopt(claim);
      this.#publishChange(before);
      return this.#scheduleDecision();
    }
    if (claim.state === "new" || isUnverified(claim)) this.#poll();
    this.#logForeign(members);
  }

  #publishChange(before: ClusterClaim): void {
    const next = this.#own.stored;
    if (formatClaim(before) === formatClaim(next)) return;
    this.#options.node.updateCluster(this.#own.publishedClaim);
    this.#restartSettleTimer();
    const hasSettled = isUnverified(before) && !isUnverified(next);
    if (!hasSettled && (before.id === next.id || before.state === "new")) return;
    this.#logId();
  }

  #logId(): void {
    const fields = { cluster: this.id };
    this.#options.log.write("info", "cluster_identified", "this node knows its cluster", fields);
  }

  #restartSettleTimer(): void {
    this.#cancelWait();
    this.#hasWaited = false;
    if (isSettled(this.#own.stored)) return;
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
    for (const member of members) if (this.#own.excludes(member)) this.#logIfStillForeign(member);
  }

  #logIfStillForeign({ name, cluster }: ClusterMember): void {
    const theirs = parseClaim(cluster).claim?.id;
    if (this.#logged.has(theirs)) return;
    this.#logged.add(theirs);
    this.#timers.after(FOREIGN_LOG_MS, () => {
      const member = this.#options.node.peers.peer(name);
      if (!member || !isUpMember(member) || !this.#own.excludes(member)) {
        return void this.#logged.delete(theirs);
      }
      const message = "a member has the state of another cluster, so this node exchanges nothing " +
        "with it: on the nodes that were moved here, correct cluster-id if it is set; otherwise " +
        "stop them, and move their state directories away";
      const fields = { member: name, theirs, cluster: this.id };
      this.#options.log.write("error", "cluster_foreign", message, fields);
    });
  }
}
