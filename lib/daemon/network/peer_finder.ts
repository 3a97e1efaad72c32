/**
 * Resolves the peers that the operator named to addresses to join through.
 * @module
 */
import { formatAddress, type HostPort, isIp, sameAddress } from "../../base/address.ts";
import { backoffMs } from "../../base/platform/backoff.ts";
import { AddressError, errorText } from "../../base/errors.ts";
import { formatPeer, type PeerEntry, type PeerList } from "../../base/peers.ts";
import type { Address, Log, Network, Random, Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";

/** The pause after the first lookup; it doubles from there. */
const FIRST_PAUSE_MS = 1_000;
/** The longest pause. */
const LONGEST_PAUSE_MS = 60_000;
/** The pause between two readings of a list. */
const LIST_INTERVAL_MS = { file: 5_000, srv: 30_000 } as const;

export interface PeerFinderOptions {
  /** Resolves names. */
  readonly network: Pick<Network, "resolve">;
  /** Reads a list; rejects with the reason if it cannot. Default: lists are empty. */
  readonly listPeers?: ((list: PeerList) => Promise<readonly HostPort[]>) | undefined;
  /** For retries. */
  readonly timers: Timers;
  /** For jitter. */
  readonly random: Random;
  /** Logs names that cannot be resolved, and peers that are only this node. */
  readonly log: Log;
  /** Whether this node itself listens at an address. */
  readonly isSelf: (address: Address) => boolean;
  /** Called with all addresses of a peer, and again if they have changed. */
  readonly join: (addresses: readonly Address[]) => void;
  /** Called with addresses that a peer has no longer. */
  readonly forget: (addresses: readonly Address[]) => void;
  /** Whether this node has no other member, or has not reached each of these addresses. */
  readonly seeks: (addresses: readonly Address[]) => boolean;
  /** Whether this node has not reached one of these addresses yet. */
  readonly awaits: (addresses: readonly Address[]) => boolean;
}

/** A peer and what is known of it. */
interface Sought {
  readonly peer: HostPort;
  addresses: readonly Address[];
  /** Whether a lookup is under way or a timer waits for the next one. */
  busy: boolean;
}

/** A list and what is known of it. */
interface Watched {
  readonly list: PeerList;
  /** Its peers at the last successful read; absent if there was none. */
  peers?: readonly HostPort[];
  /** Why the last reading failed: the same reason is logged once. */
  failure?: string;
}

/**
 * Resolves peers in the background. A name is looked up repeatedly, with back-off and jitter, until the peer
 * is reached. It is looked up again when all members are lost, since the peer may have moved. Lists are
 * reread at an interval, and a list that cannot be read keeps its previous peers.
 */
export class PeerFinder {
  readonly #options: PeerFinderOptions;
  readonly #timers: TimerSet;
  #named: readonly HostPort[] = [];
  #watched: readonly Watched[] = [];
  #sought: readonly Sought[] = [];

  constructor(options: PeerFinderOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
  }

  /** Begins to resolve these peers, in place of the earlier ones. */
  find(...peers: readonly PeerEntry[]): void {
    const before = this.#watched;
    this.#named = peers.filter((peer) => "hostname" in peer);
    this.#watched = peers.filter((peer) => "list" in peer).map((list) =>
      before.find((watched) => formatPeer(watched.list) === formatPeer(list)) ?? { list }
    );
    this.#update();
    for (const watched of this.#watched) {
      if (!before.includes(watched)) void this.#watch(watched);
    }
  }

  /** Looks up all names again: this node has no other member. */
  allMembersLost(): void {
    for (const sought of this.#sought) {
      if (!sought.busy && !isIp(sought.peer.hostname)) void this.#find(sought, 0);
    }
  }

  /** The peers that have no address, or that this node has not reached yet. */
  unreached(): PeerEntry[] {
    const unread = this.#watched.filter(({ peers }) => peers === undefined).map(({ list }) => list);
    const unreached = this.#sought
      .filter(({ addresses }) => addresses.length === 0 || this.#options.awaits(addresses))
      .map(({ peer }) => peer);
    return [...unread, ...unreached];
  }

  /** Which of the peers this node has reached; `all` if there are none. */
  reached(): "all" | "some" | "none" {
    if (this.unreached().length === 0) return "all";
    const isReached = ({ addresses }: Sought) =>
      addresses.some((address) => !this.#options.awaits([address]));
    return this.#sought.some(isReached) ? "some" : "none";
  }

  /** Stops resolving. */
  close(): void {
    this.#timers.close();
  }

  /** Begins to resolve the peers that are new, and forgets those that are no longer wanted. */
  #update(): void {
    const peers = [...this.#named, ...this.#watched.flatMap(({ peers = [] }) => peers)];
    const wanted = new Map(peers.map((peer) => [formatAddress(peer), peer]));
    const before = new Map(this.#sought.map((sought) => [formatAddress(sought.peer), sought]));
    this.#sought = Array.from(
      wanted,
      ([key, peer]) => before.get(key) ?? { peer, addresses: [], busy: false },
    );
    const kept = new Set(this.#sought.flatMap(({ addresses }) => addresses.map(formatAddress)));
    const lost = [...before.values()].flatMap(({ addresses }) => addresses)
      .filter((address) => !kept.has(formatAddress(address)));
    if (lost.length > 0) this.#options.forget(lost);
    for (const sought of this.#sought) {
      if (!before.has(formatAddress(sought.peer))) void this.#find(sought, 0);
    }
  }

  async #watch(watched: Watched): Promise<void> {
    const { listPeers, log } = this.#options;
    const { list } = watched;
    try {
      watched.peers = await listPeers?.(list) ?? [];
      delete watched.failure;
    } catch (error) {
      const failure = `peers of ${formatPeer(list)}: ${errorText(error)}`;
      if (failure !== watched.failure) log.write("warn", "peer_list_unread", failure);
      watched.failure = failure;
    }
    if (this.#timers.closed) return;
    this.#update();
    this.#timers.after(LIST_INTERVAL_MS[list.list], () => {
      if (this.#watched.includes(watched)) void this.#watch(watched);
    });
  }

  async #find(sought: Sought, attempt: number): Promise<void> {
    const { random, log } = this.#options;
    const { peer } = sought;
    sought.busy = true;
    const addresses = await this.#resolve(peer);
    if (this.#timers.closed || !this.#sought.includes(sought)) return;
    const isFailure = typeof addresses === "string";
    if (!isFailure) this.#found(sought, addresses);
    sought.busy = isFailure || !isIp(peer.hostname);
    if (!sought.busy) return;
    const delayMs = backoffMs({
      attempt,
      firstMs: FIRST_PAUSE_MS,
      maxMs: LONGEST_PAUSE_MS,
      random,
    });
    if (isFailure) {
      log.write("warn", "peer_unresolved", `peer ${formatAddress(peer)}: ${addresses}`, {
        retryMs: Math.round(delayMs),
      });
    }
    this.#timers.after(delayMs, () => {
      if (!this.#sought.includes(sought)) return;
      const isSought = sought.addresses.length === 0 || this.#options.seeks(sought.addresses);
      if (isSought) void this.#find(sought, attempt + 1);
      else sought.busy = false;
    });
  }

  #found(sought: Sought, addresses: readonly Address[]): void {
    const before = sought.addresses;
    const isIn = (list: readonly Address[]) => (one: Address) =>
      list.some((other) => sameAddress(one, other));
    const lost = before.filter((one) => !isIn(addresses)(one));
    sought.addresses = addresses;
    if (lost.length > 0) this.#options.forget(lost);
    // Join only if there is a new address. The membership itself retries the addresses that it knows.
    if (addresses.every(isIn(before))) return;
    this.#options.join(addresses);
    this.#warnIfOnlySelf();
  }

  /** A list is expected to name this node, and may get others later. */
  #warnIfOnlySelf(): void {
    const { isSelf, log } = this.#options;
    const isThisNode = ({ addresses }: Sought) => addresses.length > 0 && addresses.every(isSelf);
    if (this.#watched.length > 0 || !this.#sought.every(isThisNode)) return;
    const peers = this.#sought.map(({ peer }) => formatAddress(peer)).join(", ");
    const message = `-peers names only this daemon (${peers}), so no other peer is left; ` +
      "to join a cluster, name another member as HOST:PORT (the default port is that of -bind)";
    log.write("warn", "no_other_peer", message);
  }

  async #resolve({ hostname, port }: HostPort): Promise<Address[] | string> {
    try {
      const hosts = await this.#options.network.resolve(hostname);
      if (hosts.length === 0) return "the name has no address";
      return hosts.map((host) => ({ host, port }));
    } catch (error) {
      if (error instanceof AddressError) return error.message;
      throw error;
    }
  }
}
