/**
 * Notices: for a while after its announcement, the id of a batch is in the pings and acks of SWIM. Each
 * node pings a member in every probe interval: its ack names the batches that the node has missed,
 * however it has missed them. A node sends and receives twenty notices for one batch, nearly all with
 * the same bytes: it encodes its own once, and does not decode one that equals it.
 * @module
 */
import { equals } from "@std/bytes";
import type { BatchId } from "../batch/id.ts";
import { BoundedMap } from "../bounded_map.ts";
import { decodeNotice, encodeNotice } from "./codec.ts";
import { decodeOrDrop, type GossipContext } from "./context.ts";
import { idsOf } from "./digests.ts";
import type { History, RememberedBatch } from "./history.ts";
import type { DigestMessage } from "./messages.ts";

/**
 * How long an id is in the packets of SWIM: about as long as a member may be silent before it is
 * declared failed. Those that come back later are greeted with all ids (`AntiEntropy.greet`).
 */
const NOTICE_MS = 10_000;
/** Ids in one packet, the newest. */
const NOTICE_MAX_IDS = 64;

/** The notices of one node. */
export class Notices {
  readonly #context: GossipContext;
  readonly #history: History;
  /** By id, the oldest first: until when it is named. */
  readonly #untilMs = new BoundedMap<BatchId, number>({ max: NOTICE_MAX_IDS });
  /** The notice with all ids; `undefined` if there are none. */
  #encoded: Uint8Array | undefined;
  /** When it has to be encoded again. */
  #staleAtMs = Infinity;

  /** Names no batch yet. */
  constructor(options: { readonly context: GossipContext; readonly history: History }) {
    this.#context = options.context;
    this.#history = options.history;
  }

  /** Names a batch from now on, but not after it has expired. */
  add({ batch: { id }, expiresAtLocalMs }: RememberedBatch): void {
    this.#untilMs.set(id, Math.min(expiresAtLocalMs, this.#context.clock.nowMs() + NOTICE_MS));
    this.changed(id);
  }

  /** To be called when a batch was cancelled: a member that fetches it must not run it. */
  changed(id: BatchId): void {
    if (this.#untilMs.has(id)) this.#staleAtMs = -Infinity;
  }

  /** The newest ids that fit in `maxBytes` bytes; `undefined` if there are none. */
  encode(maxBytes: number): Uint8Array | undefined {
    if (this.#untilMs.size === 0) return undefined;
    const nowMs = this.#context.clock.nowMs();
    if (nowMs >= this.#staleAtMs) this.#renew(nowMs);
    let notice = this.#encoded;
    for (let count = this.#untilMs.size; notice !== undefined && notice.length > maxBytes;) {
      notice = this.#encodeNewest(count >>= 1);
    }
    return notice;
  }

  /** A member's notice as a digest; `undefined` if it equals this node's own, or is dropped. */
  decode(notice: Uint8Array, name: string): DigestMessage | undefined {
    if (this.#encoded !== undefined && equals(notice, this.#encoded)) return undefined;
    const from = this.#context.peers.peer(name);
    const ids = decodeOrDrop(this.#context, { from: name, decode: () => decodeNotice(notice) });
    return from && ids && { type: "digest", from, compare: 0, ...ids };
  }

  #renew(nowMs: number): void {
    this.#staleAtMs = Infinity;
    for (const [id, untilMs] of this.#untilMs) {
      if (nowMs >= untilMs) this.#untilMs.delete(id);
      else this.#staleAtMs = Math.min(this.#staleAtMs, untilMs);
    }
    this.#encoded = this.#encodeNewest(NOTICE_MAX_IDS);
  }

  #encodeNewest(count: number): Uint8Array | undefined {
    const batches = this.#history.wholeOf([...this.#untilMs.keys()].reverse().slice(0, count));
    return batches.length === 0 ? undefined : encodeNotice(idsOf(batches));
  }
}
