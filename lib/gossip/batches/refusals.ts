/**
 * When a node refuses a batch, it sends the reason to the origin, so that the origin does not wait for a
 * report.
 *
 * Anybody who can send to a node can make it refuse a forged batch in the name of any origin. To prevent
 * amplification, a refusal is sent only in answer to a copy of the batch, and is never longer than that copy.
 * It is retried only if it was not delivered, only a few times, and only a few refusals at once. A refusal
 * includes the signature of the refused copy, so that the origin can see whether that was its own batch.
 * @module
 */
import { equals } from "@std/bytes";
import type { Batch } from "../../model/batch.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import { REFUSAL_REASON_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { Delivery } from "../transport/delivery.ts";
import { encodeGossip } from "./codec.ts";
import {
  deliveryRuntime,
  dropUnexpected,
  type GossipContext,
  isGone,
  selfReference,
} from "./context.ts";
import type { BatchHistory } from "./history.ts";
import type { RefusalMessage } from "./messages.ts";
import type { Results } from "./results.ts";
import { matchesTarget } from "../../model/target.ts";

/** How long an origin is not sent the same refusal again. */
const AGAIN_AFTER_MS = 60_000;
/** Refusals that are remembered as sent; an evicted one may be sent again for another copy. */
const MAX_REMEMBERED = 1_000;
/** Maximum undelivered refusals in total. Further refusals are not sent. */
const MAX_UNDELIVERED = 256;
/** Maximum undelivered refusals to one origin. */
const MAX_UNDELIVERED_PER_ORIGIN = 64;
/** Maximum refusals that are retried at once. */
const MAX_RETRYING = 8;
/** Attempts to deliver a refusal. */
const MAX_ATTEMPTS = 6;
/** The MessagePack header of a string of up to 64 KiB is at most two bytes longer than the header of "". */
const TEXT_HEADER_BYTES = 2;

/** A refusal that is not delivered yet. */
interface Undelivered {
  /** The name of the origin. */
  readonly origin: string;
  /** Whether an attempt has failed. */
  retrying: boolean;
}

/** The refusals that a node sends, and those that it receives as an origin. */
export class BatchRefusals {
  readonly #context: GossipContext;
  readonly #history: BatchHistory;
  readonly #results: Results;
  /** By batch and origin: until when the refusal is not sent again. */
  readonly #sentUntilMs = new BoundedMap<string, number>({ max: MAX_REMEMBERED });
  /** By batch and origin. */
  readonly #undelivered = new Map<string, Undelivered>();

  constructor(context: GossipContext, history: BatchHistory, results: Results) {
    this.#context = context;
    this.#history = history;
    this.#results = results;
  }

  /**
   * Sends the origin why this node refuses its batch, if the batch is for this node. `copyBytes`: the
   * size of the copy that is refused.
   */
  send(batch: Batch, reason: string, copyBytes: number): void {
    const { peers, clock } = this.#context;
    const origin = batch.origin.name;
    if (!peers.peer(origin)?.runsGossipcheck || origin === peers.self.name) return;
    if (!this.#hasRoom(origin) || !matchesTarget(batch.target, peers.self)) return;
    const key = `${batch.id} ${origin}`;
    const nowMs = clock.nowMs();
    if (this.#undelivered.has(key) || nowMs < (this.#sentUntilMs.get(key) ?? -Infinity)) return;
    const message = this.#encode(batch, reason, copyBytes);
    if (message === undefined) return;
    this.#sentUntilMs.set(key, nowMs + AGAIN_AFTER_MS);
    this.#deliver(key, origin, message);
  }

  /**
   * At the origin: sets a member that has not answered to `refused`. A member that runs the batch or
   * has reported on it is not changed; its report replaces a refusal.
   */
  take({ from, batchId, signature, reason }: RefusalMessage): void {
    const results = this.#results;
    const batch = this.#history.whole(batchId)?.batch;
    const collected = results.get(batchId);
    const before = collected?.members.get(from.name);
    const isOwn = batch !== undefined && equals(batch.signature, signature);
    if (collected === undefined || before === undefined || !isOwn) {
      const detail = `a refusal of batch ${batchId}, which this node did not send to the member`;
      return dropUnexpected(this.#context, from.name, detail);
    }
    if (before.state !== "pending" && before.state !== "unreached") return;
    results.set(collected, { node: from.name, progress: { state: "refused", reason } });
  }

  /** The message; undefined if even without a reason it is longer than the copy. */
  #encode(
    { id, signature }: Batch,
    reason: string,
    copyBytes: number,
  ): Uint8Array | undefined {
    const from = selfReference(this.#context.peers);
    const refusal = { type: "refusal", from, batchId: id, signature } as const;
    const leftBytes = copyBytes - encodeGossip({ ...refusal, reason: "" }).length;
    const maxBytes = Math.min(leftBytes - TEXT_HEADER_BYTES, REFUSAL_REASON_MAX_BYTES);
    if (maxBytes < 0) return undefined;
    return encodeGossip({ ...refusal, reason: truncateUtf8(reason, maxBytes).text });
  }

  #deliver(key: string, origin: string, message: Uint8Array): void {
    const { peers, transport, settings } = this.#context;
    const entry = { origin, retrying: false };
    this.#undelivered.set(key, entry);
    const send = (attempt: number, failed: () => void): void => {
      const done = (ok: boolean): void => {
        if (!ok && attempt + 1 < MAX_ATTEMPTS && this.#mayRetry(entry)) return failed();
        this.#undelivered.delete(key);
        // If the delivery has failed, answer the next copy of the batch again.
        if (!ok) this.#sentUntilMs.delete(key);
      };
      const to = peers.peer(origin);
      if (to === undefined || isGone(to) || !transport.send({ to, message, done })) done(false);
    };
    const plan = {
      send,
      failedDelayMs: settings.confirmTimeoutMs,
      maxDelayMs: settings.retryMaxMs,
    };
    new Delivery(plan, deliveryRuntime(this.#context, "refusal_retry")).send();
  }

  #mayRetry(entry: Undelivered): boolean {
    const retrying = [...this.#undelivered.values()].filter((each) => each.retrying);
    entry.retrying ||= retrying.length < MAX_RETRYING;
    return entry.retrying;
  }

  #hasRoom(origin: string): boolean {
    if (this.#undelivered.size >= MAX_UNDELIVERED) return false;
    const toOrigin = [...this.#undelivered.values()].filter((entry) => entry.origin === origin);
    return toOrigin.length < MAX_UNDELIVERED_PER_ORIGIN;
  }
}
