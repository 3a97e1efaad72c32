/**
 * Resolves the peers that the operator named to addresses to join through.
 * @module
 */
import { formatAddress, type HostPort, isIp, sameAddress } from "../address.ts";
import { backoffMs } from "../backoff.ts";
import { AddressError } from "../errors.ts";
import type { Address, Log, Network, Random, Timers } from "../runtime.ts";
import { TimerSet } from "../timer_set.ts";

/** The pause after the first lookup; it doubles from there. */
const FIRST_PAUSE_MS = 1_000;
/** The longest pause. */
const LONGEST_PAUSE_MS = 60_000;

/** Options of `PeerFinder`. */
export interface PeerFinderOptions {
  /** Resolves names. */
  readonly network: Pick<Network, "resolve">;
  /** For retries. */
  readonly timers: Timers;
  /** For jitter. */
  readonly random: Random;
  /** Logs names that cannot be resolved. */
  readonly log: Log;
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

/**
 * Resolves peers in the background. A name is looked up again, with back-off and jitter, until it was
 * reached, and again when all members are lost: the peer may have moved.
 */
export class PeerFinder {
  readonly #options: PeerFinderOptions;
  readonly #timers: TimerSet;
  readonly #sought: Sought[] = [];

  constructor(options: PeerFinderOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
  }

  /** Begins to resolve one peer. */
  find(peer: HostPort): void {
    const sought: Sought = { peer, addresses: [], busy: false };
    this.#sought.push(sought);
    void this.#find(sought, 0);
  }

  /** Looks up all names again: this node has no other member. */
  allMembersLost(): void {
    for (const sought of this.#sought) {
      if (!sought.busy && !isIp(sought.peer.hostname)) void this.#find(sought, 0);
    }
  }

  /** The peers that have no address, or that this node has not reached yet. */
  unreached(): HostPort[] {
    return this.#sought
      .filter(({ addresses }) => addresses.length === 0 || this.#options.awaits(addresses))
      .map(({ peer }) => peer);
  }

  /** Stops resolving. */
  close(): void {
    this.#timers.close();
  }

  async #find(sought: Sought, attempt: number): Promise<void> {
    const { random, log } = this.#options;
    const { peer } = sought;
    sought.busy = true;
    const addresses = await this.#resolve(peer);
    if (this.#timers.closed) return;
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
    // The membership itself contacts the addresses again that it knows.
    if (!addresses.every(isIn(before))) this.#options.join(addresses);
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
