/**
 * Decides when a node that has started holds every entry that was written while it was down. A peer
 * that was down just as long cannot tell it. So a node is current once it has fetched from a current
 * member. If the whole cluster was down, there is none: then all members that were up when they went
 * down must be back, and one node fetches from each (Skeen, "Determining the last process to fail", 1985).
 * @module
 */
import type { Random, Timers } from "../../base/platform/runtime.ts";
import type { PeerCalls } from "../transport/peer_calls.ts";
import { CURRENCY, type Currency } from "./methods.ts";

/** After this time a node stops waiting, and counts as current with what it has. */
export const CATCH_UP_MAX_MS: number = 10 * 60_000;
/** The expected number of nodes that fetch from all members in one round. */
const SWEEPERS = 8;
/** Members that one of them fetches from at once. */
const PARALLEL = 16;

/** What a node knew of the members when it went down. */
export interface Absence {
  /** The number of members that were up then, and are neither back nor forgotten. */
  countAwaited(): number;
  /** Whether a member was down before this node, and so knows nothing newer. */
  hasOutlived(name: string): boolean;
  /** Whether a member has joined since, and so may not know all members that this node has awaited. */
  isNewcomer(name: string): boolean;
  /** Called when this node has become current. */
  end(): void;
}

export interface CatchUpOptions {
  /** Default: the node has known no member. */
  readonly absence?: Absence | undefined;
  /** The members to fetch from. */
  readonly peers: () => string[];
  /**
   * Fetches all that a member holds; resolves with false if it does not answer. `isCurrent`: whether this node
   * has every entry afterwards.
   */
  readonly fetch: (peer: string, isCurrent: boolean) => Promise<boolean>;
  readonly calls: PeerCalls;
  readonly timers: Timers;
  readonly random: Pick<Random, "next">;
}

/** Whether one node is current. */
export class CatchUp {
  readonly #options: CatchUpOptions;
  readonly #cancelTimeout: () => void;
  readonly #ended = Promise.withResolvers<void>();
  #isCurrent = false;
  #hasMajority = false;
  #isSweeping = false;

  constructor(options: CatchUpOptions) {
    this.#options = options;
    options.calls.serve(CURRENCY, (_, from) => this.#answer(from));
    this.#cancelTimeout = options.timers.after(CATCH_UP_MAX_MS, () => this.#end());
  }

  /** Whether this node has caught up since its start, or has given that up. */
  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /** Whether this node has fetched from a member while more members were up than awaited. */
  get hasMajority(): boolean {
    return this.#hasMajority;
  }

  /** Resolves when `isCurrent` becomes true. */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  /** Fetches from a member, and notes what that proves. Resolves with false if it does not answer. */
  async fetch(peer: string): Promise<boolean> {
    if (this.#isCurrent) return await this.#options.fetch(peer, true);
    // An exchange that makes this node ready may have begun before the peer had all.
    const wasReady = this.#currency() === "ready";
    const isMostUp = this.#options.peers().length + 1 > this.#countAwaited();
    const theirs = await this.#fetchFrom(peer);
    if (theirs !== undefined && isMostUp) this.#hasMajority = true;
    if (theirs === "ready" && wasReady && this.#currency() === "ready") void this.#sweep(peer);
    return theirs !== undefined;
  }

  /** A newcomer must not fetch "from all": it may not have heard yet that an awaited member is back. */
  #answer(from: string): Currency {
    const currency = this.#currency();
    return currency === "ready" && this.#options.absence?.isNewcomer(from) ? "waiting" : currency;
  }

  #currency(): Currency {
    if (this.#isCurrent) return "current";
    return this.#countAwaited() > 0 ? "waiting" : "ready";
  }

  #countAwaited(): number {
    return this.#options.absence?.countAwaited() ?? 0;
  }

  /** Asks first: what a member learns after the fetch proves nothing here. */
  async #fetchFrom(peer: string): Promise<Currency | undefined> {
    const { calls, absence, fetch } = this.#options;
    const asked = await calls.call(peer, CURRENCY, true);
    if (!asked.ok) return undefined;
    const theirs = asked.response;
    if (!await fetch(peer, theirs === "current")) return undefined;
    if (theirs === "current") this.#end();
    return theirs === "waiting" && absence?.hasOutlived(peer) ? "ready" : theirs;
  }

  async #sweep(fetched: string): Promise<void> {
    const { peers, random } = this.#options;
    const queue = peers().filter((name) => name !== fetched);
    if (this.#isSweeping || random.next() * queue.length >= SWEEPERS) return;
    this.#isSweeping = true;
    let isWhole = true;
    await Promise.all(Array.from({ length: PARALLEL }, async () => {
      while (isWhole && !this.#isCurrent && queue.length > 0) {
        const peer = queue.pop()!;
        if (await this.#fetchFrom(peer) !== "ready") isWhole = false;
      }
    }));
    this.#isSweeping = false;
    if (isWhole) this.#end();
  }

  #end(): void {
    if (this.#isCurrent) return;
    this.#isCurrent = true;
    this.#cancelTimeout();
    this.#options.absence?.end();
    this.#ended.resolve();
  }
}
