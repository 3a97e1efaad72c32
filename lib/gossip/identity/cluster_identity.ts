/**
 * Tracks which cluster a running node belongs to. A node without the setting `cluster-id` compares its claim
 * (`own_claim.ts`) with the claims of its peers, and agrees with them by the rules of `claim.ts`.
 *
 * Invariants:
 * - A node exchanges no batches and no calls with a member of another cluster.
 * - A configured `cluster-id` never changes at run time, and merges with no other id.
 * @module
 */
import type { Log, Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import { formatClaim, isYoung, nextClaim, type NodeSituation, parseClaim } from "./claim.ts";
import type { OwnClaim } from "./own_claim.ts";

/** After this running time a cluster is no longer young. */
export const SETTLE_MS: number = 60 * 60_000;
/** The interval at which the configured peers are polled, as long as the claim depends on them. */
const POLL_MS = 5_000;
/** A foreign member is logged only after this time, by which ids that are going to merge have merged. */
const FOREIGN_LOG_MS = 15_000;
const SHORT_ID_DIGITS = 8;

/** Another member, as the identity sees it. */
export interface ClusterMember {
  readonly name: string;
  readonly state: string;
  readonly runsGossipcheck: boolean;
  /** Its claim, as it publishes it. */
  readonly cluster?: string;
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
  /** Called after the claim has changed. */
  readonly onChange: () => void;
  readonly timers: Timers;
  readonly log: Log;
}

/** The cluster of one node. */
export class ClusterIdentity {
  readonly #options: IdentityOptions;
  readonly #own: OwnClaim;
  readonly #timers: TimerSet;
  /** The ids of the other clusters that were logged. */
  readonly #logged = new Set<string | undefined>();
  #cancelWait = () => {};
  #hasWaited = false;
  #isDue = false;
  #isPolling = false;

  /** The setting `cluster-name`, which a reload replaces. */
  givenName: string | undefined;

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
    if (!isYoung(this.#own.stored)) this.#logId();
    this.#restartSettleTimer();
    this.#scheduleDecision();
  }

  /** To be called when a member has changed in any way. */
  memberChanged(name: string): void {
    // A decision reads all members, so skip it for the many changes that cannot affect it.
    const claim = parseClaim(this.#options.node.peers.peer(name)?.cluster) ?? this.#own.stored;
    const differs = formatClaim(claim) !== this.#own.publishedClaim;
    const matters = differs && (claim.state !== "new" || this.#own.stored.state === "new");
    if (matters || this.#hasWaited) this.#scheduleDecision();
  }

  /** Call this when this node has received an entry that an operator wrote. */
  entryAdded(): void {
    if (isYoung(this.#own.stored)) this.#scheduleDecision();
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
    const { node, replication, onChange } = this.#options;
    const members = node.peers.peers().filter(isUpMember);
    if (this.#own.configuredId !== undefined) return this.#logForeign(members);
    const before = this.#own.stored;
    const claim = nextClaim(before, members.flatMap(({ cluster }) => parseClaim(cluster) ?? []), {
      hasEntries: replication.hasOperatorEntries,
      reached: node.reachedPeers(),
      // A node without other members does not settle by time alone, because it may still be given peers.
      isOld: this.#hasWaited && members.length > 0,
    });
    if (formatClaim(claim) === formatClaim(before)) {
      if (claim.state === "new") this.#poll();
      return this.#logForeign(members);
    }
    this.#own.change(claim);
    node.updateCluster(this.#own.publishedClaim);
    onChange();
    this.#restartSettleTimer();
    if (before.id !== claim.id && before.state !== "new") this.#logId();
    this.#scheduleDecision();
  }

  #logId(): void {
    const fields = { cluster: this.id };
    this.#options.log.write("info", "cluster_identified", "this node knows its cluster", fields);
  }

  #restartSettleTimer(): void {
    this.#cancelWait();
    this.#hasWaited = false;
    if (!isYoung(this.#own.stored)) return;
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
    const theirs = parseClaim(cluster)?.id;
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

function isUpMember({ state, runsGossipcheck }: ClusterMember): boolean {
  return runsGossipcheck && (state === "alive" || state === "suspect");
}
