/**
 * Keeps the copies of other members, and hands those of members that are down to their new keepers.
 *
 * Invariants:
 * - A chunk changes only the copy of the member that has sent it. A copy that is handed over is accepted only for
 *   a member that is down, and never replaces another.
 * - A copy stays while its member is down, until the member is forgotten or `COPIES_MAX` is reached.
 * @module
 */
import { StoreError } from "../../../base/errors.ts";
import type { Clock, Timers } from "../../../base/platform/runtime.ts";
import type { PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import { isUp } from "../../../model/views/read_model.ts";
import type { FleetPeers } from "../members.ts";
import type { CopyStore } from "./copy_store.ts";
import { HAND_OVER, KEEP, KEPT, type KeptCopy, type SentChunk } from "./methods.ts";
import type { KeeperRing } from "./ring.ts";

/** Maximum number of copies on one node. */
export const COPIES_MAX = 32;
/** Changes of the membership are gathered for this long. */
const REVIEW_MS = 10_000;
/** The pause before a handover is tried again. */
const RETRY_MS = 60_000;
/** A former keeper of a living member keeps its copy for this long, while the new one gets its own. */
const FORMER_KEPT_MS = 5 * 60_000;

export interface CopyKeeperOptions {
  readonly peers: FleetPeers;
  readonly ring: KeeperRing;
  readonly store: CopyStore;
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** This node as a keeper. */
export class CopyKeeper {
  readonly #options: CopyKeeperOptions;
  /** By member that is down: the sessions of its keepers that have a copy. */
  readonly #handed = new Map<string, Set<string | undefined>>();
  #planned: { readonly atMs: number; readonly cancel: () => void } | undefined;

  constructor(options: CopyKeeperOptions) {
    const { calls } = options;
    this.#options = options;
    calls.serve(KEEP, (sent, from) => this.#keep(from, sent));
    calls.serve(KEPT, ({ member, withChunks }) => ({ copy: this.#read(member, withChunks) }));
    calls.serve(HAND_OVER, ({ member, copy }) => this.#takeOver(member, copy));
    this.#plan(RETRY_MS);
  }

  /** To be called when a member has changed in any way. */
  memberChanged(name: string): void {
    this.#handed.delete(name);
    if (this.#options.peers.peer(name) === undefined) this.#options.store.drop(name);
    this.#plan(REVIEW_MS);
  }

  #keep(member: string, { session, sequence, previous, chunk }: SentChunk): boolean {
    const { store, clock } = this.#options;
    const { last } = store.entries.get(member) ?? {};
    const known = last?.session === session ? last.sequence : undefined;
    if (known !== undefined && sequence <= known) return true;
    if (previous === undefined ? !this.#makeRoom(member) : previous !== known) return false;
    if (previous === undefined) store.drop(member);
    const receivedAtMs = Math.floor(clock.wallMs());
    const isKept = store.append(member, chunk, { receivedAtMs, last: { session, sequence } });
    if (previous === undefined && !this.#isKeeper(member)) this.#plan(FORMER_KEPT_MS);
    return isKept;
  }

  /** Raises `StoreError`. */
  #read(member: string, withChunks: boolean): KeptCopy | undefined {
    const { store, clock } = this.#options;
    const entry = store.entries.get(member);
    if (entry === undefined) return undefined;
    const ageMs = Math.max(0, Math.floor(clock.wallMs() - entry.receivedAtMs));
    return { ageMs, chunks: withChunks ? store.read(member) : [] };
  }

  #takeOver(member: string, { ageMs, chunks }: KeptCopy): boolean {
    const { peers, store, clock } = this.#options;
    if (store.entries.has(member)) return true;
    if (isUp(peers.peer(member)) || !this.#isKeeper(member) || !this.#makeRoom(member)) {
      return false;
    }
    const receivedAtMs = Math.max(0, Math.floor(clock.wallMs() - ageMs));
    for (const chunk of chunks) store.append(member, chunk, { receivedAtMs });
    return true;
  }

  #isKeeper(member: string): boolean {
    const { peers, ring } = this.#options;
    return ring.listFollowers(member).includes(peers.self.name);
  }

  /** Evicts the oldest copy that has other keepers by now. Only a living member may evict any other. */
  #makeRoom(member: string): boolean {
    const { peers, store } = this.#options;
    if (peers.peer(member) === undefined) return false;
    if (store.entries.has(member) || store.entries.size < COPIES_MAX) return true;
    if (!this.#isKeeper(member)) return false;
    const byAge = [...store.entries].sort(([, a], [, b]) => a.receivedAtMs - b.receivedAtMs)
      .map(([name]) => name);
    const evicted = byAge.find((name) => !this.#isKeeper(name)) ??
      (isUp(peers.peer(member)) ? byAge[0] : undefined);
    if (evicted !== undefined) store.drop(evicted);
    return evicted !== undefined;
  }

  #plan(delayMs: number): void {
    const { store, clock, timers } = this.#options;
    const atMs = clock.nowMs() + delayMs;
    if (store.entries.size === 0 || (this.#planned?.atMs ?? Infinity) <= atMs) return;
    this.#planned?.cancel();
    this.#planned = { atMs, cancel: timers.after(delayMs, () => this.#review()) };
  }

  #review(): void {
    const { peers, ring, store, clock } = this.#options;
    this.#planned = undefined;
    for (const [member, { receivedAtMs }] of store.entries) {
      const peer = peers.peer(member);
      if (peer === undefined) store.drop(member);
      else if (!isUp(peer)) {
        for (const keeper of ring.listFollowers(member)) void this.#handOver(member, keeper);
      } else if (!this.#isKeeper(member)) {
        if (Math.abs(clock.wallMs() - receivedAtMs) >= FORMER_KEPT_MS) store.drop(member);
        else this.#plan(FORMER_KEPT_MS);
      }
    }
  }

  async #handOver(member: string, keeper: string): Promise<void> {
    const { peers, calls } = this.#options;
    const session = peers.peer(keeper)?.session;
    const handed = this.#handed.get(member) ?? new Set();
    if (keeper === peers.self.name || handed.has(session)) return;
    this.#handed.set(member, handed);
    const kept = await calls.call(keeper, KEPT, { member, withChunks: false });
    if (kept.ok && (kept.response.copy !== undefined || await this.#give(member, keeper))) {
      handed.add(session);
    } else this.#plan(RETRY_MS);
  }

  async #give(member: string, keeper: string): Promise<boolean> {
    let copy: KeptCopy | undefined;
    try {
      copy = this.#read(member, true);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
    const result = copy && await this.#options.calls.call(keeper, HAND_OVER, { member, copy });
    return result?.ok === true && result.response;
  }
}
