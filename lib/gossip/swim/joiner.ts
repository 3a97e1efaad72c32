/**
 * Joins and rejoins the cluster: join attempts with back-off, reconnecting to failed members (Serf's
 * `reconnect`), and rejoining once all other members have failed or left.
 * @module
 */
import type { Address } from "../../base/platform/runtime.ts";
import { formatAddress, sameAddress } from "../../base/address.ts";
import { backoffMs } from "../../base/platform/backoff.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import { KNOWN_MEMBERS_KEEP_MS } from "../../base/limits.ts";
import type { LocalNode } from "./local_node.ts";
import { below } from "./members.ts";
import type { ExchangePurpose } from "./types.ts";

export interface JoinerOptions {
  readonly node: LocalNode;
  /** Opens a push/pull. */
  readonly exchange: (purpose: ExchangePurpose, to: Address) => void;
}

/** Maximum number of addresses that are kept to rejoin through; the oldest is evicted. */
const PEERS_MAX = 1_024;
/** Up to this many addresses are all contacted; of more a few at random, as a name may resolve to hundreds. */
const JOIN_ALL_MAX = 8;
/** Number of addresses that are contacted at once if there are more than `JOIN_ALL_MAX`. */
const JOIN_AT_ONCE = 4;

/** Maximum number of addresses of forgotten members that are kept; the oldest is evicted. */
const FORGOTTEN_MAX = 256;
/** The expected number of nodes that contact a forgotten member in each reconnect interval. */
const FORGOTTEN_ATTEMPTS = 4;

/** Back-off after the first join attempt. */
const JOIN_RETRY_MS = 1_000;

/** An address to join through. */
interface Peer {
  readonly address: Address;
  /** Whether `join` was asked to reach it and has not yet. */
  wanted: boolean;
  /** Whether it is more likely than others to be a member's. */
  isLikely: boolean;
}

/** Joins the cluster and keeps this node in it. */
export class Joiner {
  readonly #node: LocalNode;
  readonly #options: JoinerOptions;
  readonly #peers = new BoundedMap<string, Peer>({ max: PEERS_MAX });
  readonly #forgotten = new BoundedMap<string, { address: Address; sinceMs: number }>({
    max: FORGOTTEN_MAX,
  });
  #generation = 0;
  #attempt = 0;
  #waiting = false;

  constructor(options: JoinerOptions) {
    this.#node = options.node;
    this.#options = options;
  }

  /** Contacts these addresses now, and again with back-off until each was reached once. */
  join(addresses: readonly Address[]): void {
    const peers = new Set(addresses.flatMap((address) => this.#remember(address) ?? []));
    const chosen = this.#choose([...peers]);
    for (const peer of chosen) {
      peer.wanted = true;
      this.#options.exchange("join", peer.address);
    }
    this.#attempt = 0;
    if (chosen.length > 0) this.#arm();
  }

  /**
   * Contacts a few of these addresses at random now, and again with back-off until there is another
   * member. Not each of them has to be reached. Half of the few are from `likely`: of the machines
   * that a cluster ever had, most may be gone.
   */
  rejoin(addresses: readonly Address[], likely: readonly Address[]): void {
    const peers = addresses.flatMap((address) => this.#remember(address) ?? []);
    for (const address of likely) {
      const peer = this.#remember(address);
      if (peer !== undefined) peer.isLikely = true;
    }
    for (const peer of this.#choose(peers)) this.#options.exchange("join", peer.address);
    this.allMembersLost();
  }

  /** Contacts these addresses no more, unless they are those of members. */
  forget(addresses: readonly Address[]): void {
    for (const address of addresses) this.#peers.delete(formatAddress(address));
  }

  /** Notes the address of a failed member that was removed: it may only be cut off. */
  forgotten(address: Address): void {
    this.#forgotten.delete(formatAddress(address));
    this.#forgotten.set(formatAddress(address), { address, sinceMs: this.#node.nowMs() });
  }

  /** Whether there is no other member, or one of these addresses has not been reached yet. */
  seeks(addresses: readonly Address[]): boolean {
    if (this.#node.table.activeCount === 0) return true;
    const candidates = new Set(this.#candidates());
    return addresses.some((address) => {
      const peer = this.#peers.get(formatAddress(address));
      return peer !== undefined && candidates.has(peer);
    });
  }

  /** Whether `join` has not reached one of these addresses yet. */
  awaits(addresses: readonly Address[]): boolean {
    return addresses.some((address) => this.#peers.get(formatAddress(address))?.wanted === true);
  }

  /** Notes that a push/pull with `address` succeeded. */
  reached(address: Address): void {
    const peer = this.#peers.get(formatAddress(address));
    if (peer !== undefined) peer.wanted = false;
    this.#attempt = 0;
  }

  /** Begins to rejoin: no other member is alive or suspect. */
  allMembersLost(): void {
    this.#attempt = 0;
    if (!this.#waiting) this.#arm();
  }

  /** Contacts addresses again, if needed: the back-off timer fired. */
  retry(generation: number): void {
    if (generation !== this.#generation || this.#node.leaving) return;
    this.#waiting = false;
    this.#attempt++;
    const peers = this.#candidates();
    for (const peer of this.#choose(peers)) this.#options.exchange("join", peer.address);
    if (peers.length > 0) this.#arm();
  }

  /**
   * Contacts one failed member, or one address that is not a member's, with a probability of their
   * number divided by the cluster size: each side of a partition makes about one attempt per
   * interval, whatever its size (Serf's `reconnect`). Contacting known addresses also joins clusters
   * that have never heard of each other.
   */
  reconnect(): void {
    const { table, clusterSize, options } = this.#node;
    this.#reconnectForgotten();
    const others = [...this.#peers.values()].filter((peer) => this.#isOutside(peer));
    const lost = table.failedCount + others.length;
    if (lost === 0 || options.random.next() >= lost / clusterSize) return;
    const pick = below(options.random, lost);
    const address = others[pick]?.address ?? table.selectFailed()?.member.address;
    if (address !== undefined) this.#options.exchange("reconnect", address);
  }

  /** Two sides of a partition that have forgotten each other would else stay two clusters. */
  #reconnectForgotten(): void {
    const { table, clusterSize, authenticates, options: { random } } = this.#node;
    // Without a key, the next owner of an address could be of another cluster.
    const horizonMs = authenticates ? -Infinity : this.#node.nowMs() - KNOWN_MEMBERS_KEEP_MS;
    for (const [key, { address, sinceMs }] of this.#forgotten) {
      if (sinceMs < horizonMs || table.at(address) !== undefined) this.#forgotten.delete(key);
    }
    const oldestFirst = [...this.#forgotten.values()];
    if (oldestFirst.length === 0 || random.next() * clusterSize >= FORGOTTEN_ATTEMPTS) return;
    // Mostly a recent one: those that were forgotten before a partition are gone for good.
    const fromLast = Math.floor((oldestFirst.length + 1) ** random.next());
    this.#options.exchange("reconnect", oldestFirst.at(-fromLast)!.address);
  }

  /** Whether the address is not that of a member (alive, suspect or failed) and no join is pending. */
  #isOutside({ address, wanted }: Peer): boolean {
    if (wanted) return false;
    const state = this.#node.table.at(address)?.member.state;
    return state === undefined || state === "left";
  }

  #candidates(): Peer[] {
    const { table } = this.#node;
    const lost = table.activeCount === 0;
    const candidates: Peer[] = [];
    for (const peer of this.#peers.values()) {
      const record = table.at(peer.address);
      if (record !== undefined && record.index >= 0) peer.wanted = false;
      if (lost || peer.wanted) candidates.push(peer);
    }
    return candidates;
  }

  #choose(peers: readonly Peer[]): Peer[] {
    if (peers.length <= JOIN_ALL_MAX) return [...peers];
    const likely = peers.filter(({ isLikely }) => isLikely);
    const chosen = this.#draw(likely, JOIN_AT_ONCE / 2);
    const others = peers.filter((peer) => !chosen.includes(peer));
    return [...chosen, ...this.#draw(others, JOIN_AT_ONCE - chosen.length)];
  }

  /** Draws up to `count` of the peers at random. */
  #draw(peers: Peer[], count: number): Peer[] {
    const drawn: Peer[] = [];
    while (drawn.length < count && peers.length > 0) {
      drawn.push(...peers.splice(below(this.#node.options.random, peers.length), 1));
    }
    return drawn;
  }

  #remember(address: Address): Peer | undefined {
    if (sameAddress(address, this.#node.self.member.address)) return undefined;
    const key = formatAddress(address);
    const known = this.#peers.get(key);
    if (known !== undefined) return known;
    const peer = { address, wanted: false, isLikely: false };
    this.#peers.set(key, peer);
    return peer;
  }

  #arm(): void {
    this.#waiting = true;
    const { options, settings } = this.#node;
    const delayMs = backoffMs({
      attempt: this.#attempt,
      firstMs: JOIN_RETRY_MS,
      maxMs: settings.joinRetryMaxMs,
      random: options.random,
    });
    options.effects.setTimer(delayMs, { type: "rejoin", generation: ++this.#generation });
  }
}
