/**
 * Announces the ids of new batches to members that the push has missed, which then ask for the batch (lazy
 * push: Leitão, Pereira and Rodrigues, "Epidemic broadcast trees", 2007). Announcements are not acknowledged.
 * They need their own packets only if there is a sign of a miss:
 *
 * - For ten seconds, an id is in a _notice_, which is piggybacked on the acks and the gossip of SWIM. Each
 *   node pings a member in every probe interval, so it learns of a batch within that time.
 * - If reports stop coming, the origin announces the batch to the members that have not answered.
 * - A node that the push has missed announces the batch to random members, because a whole part of the tree
 *   or of the network may lack it.
 * @module
 */
import { equals } from "@std/bytes";
import type { BatchId } from "../../../model/id.ts";
import { BoundedMap } from "../../../base/bounded_map.ts";
import { decodeNotice, encodeGossip, encodeNotice } from "../codec.ts";
import { decodeOrDrop, type GossipContext, selfReference } from "../context.ts";
import { idsOf } from "./digests.ts";
import type { BatchHistory, RememberedBatch } from "../history.ts";
import type { DigestMessage } from "../messages.ts";
import { choosePeers } from "../sample.ts";
import type { CollectedBatch, Results } from "../results.ts";

/** Bounds of the time allowed for a push, during which no member should fetch a batch that is on its way. */
const PUSH_MIN_MS = 100;
const PUSH_MAX_MS = 2_000;
/** A push takes at most this many round trips, or transfers of the batch at 32 Mbit/s. */
const PUSH_HOPS = 8;
const BYTES_PER_MS = 4_000;

/**
 * How long an id stays in the notices: about as long as a member may be silent before it is declared failed.
 * A member that comes back later gets all ids (`AntiEntropy.greet`).
 */
const NOTICE_MS = 10_000;
/** Maximum ids in one notice. The newest are kept. */
const NOTICE_MAX_IDS = 64;
/** Maximum ids in one announcement, so that it fits in a datagram even with the longest names. */
const ANNOUNCED_MAX_IDS = 32;
/** The number of random members to which a node announces a batch that the push has missed. */
const MISSED_FAN_OUT = 2;
/**
 * The origin announces a batch to this many members at once, so that their requests fit its receive buffer.
 */
const STRAGGLERS_AT_ONCE = 64;
/** The delay before the origin announces the batch to the next group of members. */
const STRAGGLERS_INTERVAL_MS = 20;

/** The announcements of one node. */
export class Announcements {
  readonly #context: GossipContext;
  readonly #history: BatchHistory;
  /** By id, oldest first: the period in which the notices include it. */
  readonly #noticed = new BoundedMap<BatchId, { fromMs: number; untilMs: number }>({
    max: NOTICE_MAX_IDS,
  });
  /** The ids that the notices name, the newest first. */
  #current: readonly BatchId[] = [];
  /** The notice with these ids. Nearly all notices of a cluster have the same bytes. */
  #encoded: Uint8Array | undefined;
  /** When `#current` and `#encoded` must be computed again. */
  #staleAtMs = Infinity;
  /** Ids that did not arrive by a push, and wait for the timer that announces them. */
  readonly #missed = new Set<BatchId>();
  /** The batches for which the search for stragglers (members that have not answered) has started. */
  readonly #watched = new WeakSet<CollectedBatch>();

  constructor(context: GossipContext, history: BatchHistory, results: Results) {
    this.#context = context;
    this.#history = history;
    results.onChange((collected, node) => this.#answered(collected, node));
  }

  /** Adds a batch that was just accepted or cancelled to the notices. */
  add(entry: RememberedBatch): void {
    // A cancellation is announced at once, so that a member that fetches the batch does not run it.
    const fromMs = this.#context.clock.nowMs() + (entry.cancelled ? 0 : this.#pushMs(entry));
    const untilMs = Math.min(fromMs + NOTICE_MS, entry.expiresAtLocalMs);
    this.#noticed.set(entry.batch.id, { fromMs, untilMs });
    this.#staleAtMs = Math.min(this.#staleAtMs, fromMs);
  }

  /**
   * Announces a batch or a cancellation that this node had to fetch, unless the push still brings it soon.
   */
  missed(entry: RememberedBatch): void {
    if (this.#missed.size === 0) {
      this.#context.effects.setTimer("announce", this.#pushMs(entry), () => this.#announceMissed());
    }
    this.#missed.add(entry.batch.id);
  }

  /** A notice with the newest ids that fit in `maxBytes` bytes; `undefined` if there are none. */
  notice(maxBytes: number): Uint8Array | undefined {
    if (this.#noticed.size === 0) return undefined;
    const nowMs = this.#context.clock.nowMs();
    if (nowMs >= this.#staleAtMs) this.#renewNotice(nowMs);
    let notice = this.#encoded;
    let count = this.#current.length;
    while (notice !== undefined && notice.length > maxBytes) {
      count = Math.floor(count / 2);
      notice = this.#encodeNotice(this.#current.slice(0, count));
    }
    return notice;
  }

  /** A member's notice as a digest; `undefined` if it equals this node's own, or is dropped. */
  readNotice(notice: Uint8Array, name: string): DigestMessage | undefined {
    const own = this.notice(Infinity);
    if (own !== undefined && equals(notice, own)) return undefined;
    const from = this.#context.peers.peer(name);
    const ids = decodeOrDrop(this.#context, name, () => decodeNotice(notice));
    return from && ids && { type: "digest", from, compare: 0, ...ids };
  }

  /** How long the push of a batch may take. */
  #pushMs({ batch }: RememberedBatch): number {
    const hopMs = Math.max(
      this.#context.transport.roundTripMs,
      batch.content.length / BYTES_PER_MS,
    );
    return Math.min(PUSH_MAX_MS, Math.max(PUSH_MIN_MS, PUSH_HOPS * hopMs));
  }

  #renewNotice(nowMs: number): void {
    const current: BatchId[] = [];
    this.#staleAtMs = Infinity;
    for (const [id, { fromMs, untilMs }] of this.#noticed) {
      if (nowMs >= untilMs) {
        this.#noticed.delete(id);
        continue;
      }
      if (nowMs >= fromMs) current.unshift(id);
      this.#staleAtMs = Math.min(this.#staleAtMs, nowMs >= fromMs ? untilMs : fromMs);
    }
    this.#current = current;
    this.#encoded = this.#encodeNotice(current);
  }

  #encodeNotice(ids: readonly BatchId[]): Uint8Array | undefined {
    const batches = this.#history.wholeOf(ids);
    return batches.length === 0 ? undefined : encodeNotice(idsOf(batches));
  }

  #announceMissed(): void {
    const batches = this.#history.wholeOf([...this.#missed].reverse())
      .filter(({ cancelled, pushes }) => pushes[cancelled ? "cancel" : "batch"] === undefined);
    this.#missed.clear();
    if (batches.length === 0) return;
    const names = choosePeers(this.#context, MISSED_FAN_OUT).map(({ name }) => name);
    this.#announce(batches.slice(0, ANNOUNCED_MAX_IDS), names);
  }

  /** At the origin: starts to look for stragglers when the first other member has answered. */
  #answered(collected: CollectedBatch, node: string | undefined): void {
    if (this.#watched.has(collected) || collected.held || collected.unsettled === 0) return;
    if (node === undefined || node === this.#context.peers.self.name) return;
    if (collected.members.get(node)?.state === "pending") return;
    if (this.#history.whole(collected.batchId)?.isNarrow) return;
    this.#watched.add(collected);
    this.#watch(collected);
  }

  #watch(collected: CollectedBatch): void {
    const entry = this.#history.whole(collected.batchId);
    if (entry === undefined || collected.unsettled === 0) return;
    const { changes, members } = collected;
    this.#context.effects.setTimer("stragglers", 2 * this.#pushMs(entry), () => {
      if (collected.changes !== changes) return this.#watch(collected);
      const self = this.#context.peers.self.name;
      const pending = members.keys()
        .filter((name) => name !== self && members.get(name)?.state === "pending");
      this.#announceInTurn(entry, pending);
    });
  }

  #announceInTurn(entry: RememberedBatch, pending: Iterator<string, unknown>): void {
    const names: string[] = [];
    while (names.length < STRAGGLERS_AT_ONCE) {
      const next = pending.next();
      if (next.done) break;
      names.push(next.value);
    }
    if (names.length > 0) this.#announce([entry], names);
    if (names.length < STRAGGLERS_AT_ONCE) return;
    const announceNext = () => this.#announceInTurn(entry, pending);
    this.#context.effects.setTimer("stragglers", STRAGGLERS_INTERVAL_MS, announceNext);
  }

  #announce(batches: readonly RememberedBatch[], names: Iterable<string>): void {
    const { peers, transport } = this.#context;
    const from = selfReference(peers);
    const message = encodeGossip({ type: "digest", from, compare: 0, ...idsOf(batches) });
    for (const name of names) transport.sendDatagram(name, message);
  }
}
