/**
 * Sends copies of batches. Each copy that leaves a node passes through here, in the burst or as an answer.
 *
 * A small batch is sent whole. A large one is only offered, and the member downloads it (`downloads.ts`).
 * A member below `COPY_PROTOCOL` would run a cancelled batch, so it gets none.
 *
 * Invariants:
 * - No copy of a cancelled batch leaves without its flag. A copy that was encoded before the cancellation is
 *   abandoned, so that the transport withdraws it.
 * - A member has at most one large answer on its way, and it repeats no large copy that is on its way.
 * @module
 */
import type { NodeReference } from "../../../base/address.ts";
import { WHOLE_COPY_MAX_BYTES } from "../../../base/limits.ts";
import type { BatchId } from "../../../model/id.ts";
import { PACKETS_FIRST_MAX_BYTES } from "../../transport/link.ts";
import type { OutgoingMessage } from "../../transport/send_queue.ts";
import { reads } from "../../transport/types.ts";
import type { PushSender } from "../burst/push_tree.ts";
import type { Cancellations } from "../cancellations.ts";
import { COPY_PROTOCOL, encodeGossip } from "../codec.ts";
import { agesValidUntilMs, type GossipContext, selfReference } from "../context.ts";
import type { BatchHistory, RememberedBatch } from "../history.ts";
import type { BatchMessage, SentCopy, WantPartMessage } from "../messages.ts";

/** Maximum batches in one answer. */
const ANSWER_COPIES = 500;

/** How a batch travels: in the burst, or as an answer. */
type Route = Pick<BatchMessage, "asked" | "heads">;

const ANSWER: Route = { asked: true, heads: [] };

/** The parts of the machine that `Copies` uses. */
export interface CopiesParts {
  readonly history: BatchHistory;
  readonly cancellations: Cancellations;
}

/** The copies that one node sends. */
export class Copies {
  readonly #context: GossipContext;
  readonly #history: BatchHistory;
  readonly #cancellations: Cancellations;
  /** By `copyKey`: the batches in large messages that are on their way. */
  readonly #underWay = new Set<string>();
  /** For each member with a large answer on its way: the batches that are to follow. */
  readonly #backlogs = new Map<string, Set<BatchId>>();
  /** By batch, member and offset: the latest request whose part is on its way. */
  readonly #partRequests = new Map<string, WantPartMessage>();

  constructor(context: GossipContext, { history, cancellations }: CopiesParts) {
    this.#context = context;
    this.#history = history;
    this.#cancellations = cancellations;
  }

  /** Prepares the push of a batch that is not cancelled. Each form of its message is encoded once. */
  preparePush(entry: RememberedBatch, heads: readonly number[]): PushSender {
    const route = { asked: false, heads };
    const untilMs = agesValidUntilMs(this.#context);
    const { transport } = this.#context;
    const hasExpired = this.#watchExpiry([entry]);
    const isAbandoned = () => this.#isCancelled(entry) || hasExpired();
    let whole: Uint8Array | undefined;
    let offer: Uint8Array | undefined;
    return (outgoing) => {
      if (isOffered(entry)) {
        offer ??= this.#encodeOffer(entry, route);
        transport.send({ ...outgoing, message: offer, isAbandoned });
        return;
      }
      whole ??= this.#encodeWhole([entry], route);
      this.#sendWhole([entry], { ...outgoing, message: whole, untilMs, isAbandoned });
    };
  }

  /** Answers `want`: sends or offers the batches that are stored whole, in the order of their issue. */
  answer(to: NodeReference, ids: readonly BatchId[]): void {
    const wanted = [...new Set(ids)].sort();
    const withheld = wanted.filter((id) => this.#findSendable(id, to) === undefined);
    this.#cancellations.withhold(to, withheld);
    const isSending = this.#backlogs.has(to.name);
    const backlog = this.#backlogs.get(to.name) ?? new Set();
    for (const id of wanted) {
      const entry = this.#findSendable(id, to);
      if (entry === undefined || this.#underWay.has(copyKey(id, to))) continue;
      if (!isOffered(entry)) backlog.add(id);
      else {
        const message = this.#encodeOffer(entry, ANSWER);
        this.#context.transport.send({ to, message, key: `offer ${copyKey(id, to)}` });
      }
    }
    if (!isSending) this.#sendAnswers(to, backlog);
  }

  /** Answers `want_part`. A repeated request replaces the part that is on its way. */
  sendPart(to: NodeReference, request: WantPartMessage): void {
    const { batchId, offset, length } = request;
    const entry = this.#history.whole(batchId);
    if (entry === undefined) return;
    const { peers, transport } = this.#context;
    const key = `${copyKey(batchId, to)} ${offset}`;
    const isRepeated = this.#partRequests.has(key);
    this.#partRequests.set(key, request);
    if (isRepeated) transport.withdrawAbandoned();

    const isLatest = () => this.#partRequests.get(key) === request;
    const ended = () => {
      if (isLatest()) this.#partRequests.delete(key);
    };
    const { batch, ageMs, cancelled = false } = this.#makeCopy(entry);
    const bytes = batch.content.subarray(offset, offset + length);
    const part = { batchId, offset, bytes, ageMs, cancelled };
    // Only the last, empty part makes the member accept the batch. The others are harmless without it.
    const isLast = bytes.length === 0;
    const lacksFlag = () => isLast && !cancelled && this.#isCancelled(entry);
    const hasExpired = this.#watchExpiry(isLast ? [entry] : []);
    transport.send({
      to,
      message: encodeGossip({ type: "part", from: selfReference(peers), ...part }),
      untilMs: agesValidUntilMs(this.#context),
      isAbandoned: () => !isLatest() || lacksFlag() || hasExpired(),
      done: ended,
      dropped: ended,
    });
  }

  /** Sends a backlog. A large message must arrive before the next leaves, so that none shares a slow link. */
  #sendAnswers(to: NodeReference, backlog: Set<BatchId>): void {
    this.#backlogs.delete(to.name);
    while (backlog.size > 0) {
      const entries = this.#takeAnswer(to, backlog);
      if (entries.length === 0) return;
      const message = this.#encodeWhole(entries, ANSWER);
      const isLarge = message.length > PACKETS_FIRST_MAX_BYTES;
      const unflagged = entries.filter(({ cancelled }) => !cancelled);
      const hasExpired = this.#watchExpiry(entries);
      const isAbandoned = () => hasExpired() || unflagged.some((entry) => this.#isCancelled(entry));
      // After a failure the member asks again, or asks another member.
      const goOn = (ok: boolean) => {
        if (isLarge) this.#sendAnswers(to, ok ? backlog : new Set());
      };
      const dropped = () => {
        if (isAbandoned()) this.answer(to, entries.map(({ batch }) => batch.id));
        goOn(isAbandoned());
      };
      if (isLarge) this.#backlogs.set(to.name, backlog);
      const untilMs = agesValidUntilMs(this.#context);
      this.#sendWhole(entries, { to, message, untilMs, isAbandoned, done: goOn, dropped });
      if (isLarge) return;
    }
  }

  /** Removes the batches of the next answer from a backlog. */
  #takeAnswer(to: NodeReference, backlog: Set<BatchId>): RememberedBatch[] {
    const entries: RememberedBatch[] = [];
    let bytes = 0;
    for (const id of backlog) {
      const entry = this.#findSendable(id, to);
      bytes += entry?.batch.content.length ?? 0;
      const isFull = bytes > WHOLE_COPY_MAX_BYTES || entries.length === ANSWER_COPIES;
      if (isFull && entries.length > 0) break;
      backlog.delete(id);
      if (entry !== undefined) entries.push(entry);
    }
    return entries;
  }

  #sendWhole(entries: readonly RememberedBatch[], outgoing: OutgoingMessage): void {
    const { transport } = this.#context;
    // A second small copy costs less than waiting for a first one that is stuck.
    if (outgoing.message.length <= PACKETS_FIRST_MAX_BYTES) {
      transport.send(outgoing);
      return;
    }
    const keys = entries.map(({ batch }) => copyKey(batch.id, outgoing.to));
    const release = () => keys.forEach((key) => this.#underWay.delete(key));
    for (const key of keys) this.#underWay.add(key);
    transport.send({
      ...outgoing,
      done(ok) {
        release();
        outgoing.done?.(ok);
      },
      dropped() {
        release();
        outgoing.dropped?.();
      },
    });
  }

  /**
   * A copy states its age when it is encoded, so one that a broken link delays must not arrive after the expiry.
   * Returns a test of whether one of these batches has expired, and withdraws abandoned messages at that time.
   */
  #watchExpiry(entries: readonly RememberedBatch[]): () => boolean {
    const { ages, effects, settings, transport } = this.#context;
    const expiresAtMs = Math.min(...entries.map(({ expiresAtLocalMs }) => expiresAtLocalMs));
    if (expiresAtMs < agesValidUntilMs(this.#context) + settings.sendTimeoutMs) {
      const leftMs = Math.ceil(expiresAtMs - ages.nowMs());
      effects.setTimer("expire", leftMs + 1, () => transport.withdrawAbandoned());
    }
    return () => ages.nowMs() >= expiresAtMs;
  }

  /** Returns a batch if it is stored whole, and the member may get a copy of it. */
  #findSendable(batchId: BatchId, to: NodeReference): RememberedBatch | undefined {
    const entry = this.#history.whole(batchId);
    if (entry?.cancelled && !reads(this.#context.peers.peer(to.name), COPY_PROTOCOL)) {
      return undefined;
    }
    return entry;
  }

  /** Unlike the flag of the entry, this is also true if the batch was cancelled after it had expired. */
  #isCancelled({ batch }: RememberedBatch): boolean {
    return this.#cancellations.has(batch.id);
  }

  #makeCopy(entry: RememberedBatch): SentCopy {
    const copy = { batch: entry.batch, ageMs: this.#history.ageMs(entry) };
    return entry.cancelled ? { ...copy, cancelled: true } : copy;
  }

  #encodeWhole(entries: readonly RememberedBatch[], route: Route): Uint8Array {
    const from = selfReference(this.#context.peers);
    const copies = entries.map((entry) => this.#makeCopy(entry));
    return encodeGossip({ type: "batch", from, ...route, copies });
  }

  #encodeOffer({ batch }: RememberedBatch, route: Route): Uint8Array {
    return encodeGossip({
      type: "offer",
      from: selfReference(this.#context.peers),
      ...route,
      batchId: batch.id,
      contentBytes: batch.content.length,
      address: batch.origin.address,
      signature: batch.signature,
    });
  }
}

function isOffered({ batch }: RememberedBatch): boolean {
  return batch.content.length > WHOLE_COPY_MAX_BYTES;
}

function copyKey(batchId: BatchId, { name }: NodeReference): string {
  return `${batchId} ${name}`;
}
