/**
 * Accepts or refuses batches, remembers them, pushes them on, and emits the event by which the
 * application runs each once. Also handles `cancel` and `start`.
 * @module
 */
import type { NodeReference } from "../../base/address.ts";
import { type Batch, type BatchCopy, lifetimeMs } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { matchesTarget } from "../../model/target.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import type { Announcements } from "./second_phase/announcements.ts";
import type { AntiEntropy } from "./second_phase/anti_entropy.ts";
import type { Cancellations } from "./cancellations.ts";
import { encodeGossip } from "./codec.ts";
import type { Copies } from "./copies/copies.ts";
import type { Downloads } from "./copies/downloads.ts";
import { currentReference, dropUnexpected, type GossipContext, selfReference } from "./context.ts";
import type { BatchHistory } from "./history.ts";
import { type IssuedBatch, openCollection } from "./issue.ts";
import type { LocalRuns } from "./local_runs.ts";
import type {
  BatchMessage,
  CancelMessage,
  DigestMessage,
  OfferMessage,
  PartMessage,
  StartMessage,
} from "./messages.ts";
import { OriginRates } from "./origin_rates.ts";
import type { Outbox } from "./outbox.ts";
import { push, type PushSource } from "./burst/push_tree.ts";
import type { BatchRefusals } from "./refusals.ts";
import type { CollectedBatch, Results } from "./results.ts";
import type { Rollouts } from "./rollouts.ts";
import { countsAsFailure } from "./stages.ts";
import type { RestoredState } from "./types.ts";
import { beginsNarrow, type NarrowBatches } from "./burst/narrow_batches.ts";

/** A batch is remembered for this many rounds of anti-entropy before a new one may evict it. */
const REMEMBERED_PERIODS = 5;
/** Maximum `start` messages to remember that arrived before their batch. The oldest is evicted. */
const MAX_EARLY_STARTS = 1_000;

/** The parts of the machine that an `Intake` uses; none of them uses the intake. */
export interface IntakeParts {
  readonly history: BatchHistory;
  readonly runs: LocalRuns;
  readonly announcements: Announcements;
  readonly antiEntropy: AntiEntropy;
  readonly cancellations: Cancellations;
  readonly copies: Copies;
  readonly downloads: Downloads;
  readonly narrow: NarrowBatches;
  readonly outbox: Outbox;
  readonly refusals: BatchRefusals;
  readonly results: Results;
  readonly rollouts: Rollouts;
}

/** The batches that one node receives or issues. */
export class Intake {
  readonly #context: GossipContext;
  readonly #parts: IntakeParts;
  readonly #history: BatchHistory;
  readonly #cancellations: Cancellations;
  readonly #rates: OriginRates;
  /** For each batch that has not arrived, by id: the node that has sent `start` for it. */
  readonly #earlyStarts = new BoundedMap<BatchId, string>({ max: MAX_EARLY_STARTS });
  /** This node's own batches that are not durable yet. */
  readonly #unstored = new Set<BatchId>();

  constructor(context: GossipContext, parts: IntakeParts) {
    this.#context = context;
    this.#parts = parts;
    this.#history = parts.history;
    this.#rates = new OriginRates(context);
    this.#cancellations = parts.cancellations;
  }

  /** Restores the batches that the journal remembers. */
  restore({ batches, resumed }: Pick<RestoredState, "batches" | "resumed">): void {
    for (const { batchId, origin } of resumed) this.#parts.runs.started(batchId, origin);
    for (const { batch, ageMs, cancelled, released } of batches) {
      if (ageMs >= lifetimeMs(batch)) continue;
      if (cancelled) this.#cancellations.restore([batch.id]);
      this.#history.keep({ batch, ageMs }, { cancelled, released });
    }
  }

  /** Whether this node must not issue a batch now, because too many were issued here or elsewhere. */
  get busy(): boolean {
    const { advertiseIntervalMs } = this.#context.settings;
    return this.#rates.busy || this.#history.isCrowded(REMEMBERED_PERIODS * advertiseIntervalMs);
  }

  /**
   * Issues this node's own batch once it is durable. Nothing is sent before that, so if the journal fails,
   * the batch was never issued.
   */
  acceptOwn({ batch, collection }: IssuedBatch): void {
    const { effects } = this.#context;
    this.#rates.issued();
    this.#unstored.add(batch.id);
    const targeted = this.#isTargeted(batch) && !batch.held;
    const cancelled = this.#cancellations.has(batch.id);
    const copy = { batch, ageMs: 0 };
    effects.persist({ type: "accepted", ...copy, targeted, cancelled, collection }, (reason) => {
      this.#unstored.delete(batch.id);
      if (reason !== undefined) {
        // If the disk failed late, the journal may contain the batch. A restart must not issue it.
        effects.persist({ type: "expired", batchId: batch.id });
        effects.persist({ type: "results_forgotten", batchId: batch.id });
        return effects.emit({ type: "batch_not_stored", batchId: batch.id, reason });
      }
      this.#remember(copy, { targeted, asked: false });
      const { results, rollouts } = this.#parts;
      const collected = results.open(openCollection(this.#context, { batch, collection }));
      if (batch.held) this.#storeFailures(collected);
      this.#push(batch.id, { from: batch.origin.name, heads: [] });
      if (beginsNarrow(batch)) this.#parts.narrow.watch(batch.id);
      this.#emitAccepted(batch, targeted);
      rollouts.advance(collected);
    });
  }

  /**
   * Stores which members of a new roll-out are down or cannot run it. The journal begins with them as pending,
   * so a restart would start them even after the end of the roll-out.
   */
  #storeFailures({ batchId, members }: CollectedBatch): void {
    for (const [node, progress] of members) {
      if (!countsAsFailure(progress)) continue;
      this.#context.effects.persist({ type: "progress", batchId, node, progress });
    }
  }

  /** Whether the batch was accepted here before, or waits for the journal, as far as is remembered. */
  knows(batchId: BatchId): boolean {
    return this.#unstored.has(batchId) || this.#history.hasSeen(batchId);
  }

  /**
   * Accepts new batches of other nodes, and pushes them on unless they were asked for. `bytes`: the
   * size of the message. With `distrust`, they are refused for that reason.
   */
  takeBatches(message: BatchMessage, bytes: number, distrust?: string): void {
    const copyBytes = Math.floor(bytes / message.copies.length);
    const pauseMs = this.#context.ages.waitedMs();
    const mayHaveExpired: BatchId[] = [];
    for (const sent of message.copies) {
      const { batch, cancelled } = sent;
      if (cancelled) this.#learnOfCancellation(batch.id);
      const copy = this.#correctAge(sent, message.asked, pauseMs);
      // Only the correction makes it expired, and the correction may be too large.
      const mayBeFresh = !message.asked && !isExpired(sent) && !this.knows(batch.id);
      if (mayBeFresh && isExpired(copy)) mayHaveExpired.push(batch.id);
      else if (this.#isAcceptable(copy, message.from, copyBytes, distrust)) {
        this.#takeNew(copy, message);
      } else this.#passOn(batch.id, message);
    }
    if (mayHaveExpired.length === 0) return;
    // The sender answers with the present age, or not at all if the batch has expired.
    this.#parts.antiEntropy.ask(
      currentReference(this.#context.peers, message.from),
      mayHaveExpired,
    );
  }

  /** Handles `offer`: downloads the batch, or else pushes it on as if it had come whole. */
  takeOffer(offer: OfferMessage): void {
    const { batchId, from, asked, heads } = offer;
    if (!this.knows(batchId)) this.#parts.downloads.takeOffer(offer);
    else if (!asked) this.#push(batchId, { from: from.name, heads });
  }

  /** Handles `part`, and accepts the batch after its last part. */
  takePart(part: PartMessage, distrust?: string): void {
    const { downloads } = this.#parts;
    const whole = downloads.takePart(part, distrust);
    if (whole === undefined) return;
    this.takeBatches(whole, part.offset, downloads.findDistrust(part.batchId));
    // The download is still open if the batch was refused, or has expired.
    downloads.end(part.batchId);
  }

  /** Handles a digest. The cancelled ids come first, so that none of those batches runs when it arrives. */
  takeDigest(message: DigestMessage): void {
    for (const id of message.cancelled) this.#learnOfCancellation(id);
    for (const id of message.ids) this.#parts.narrow.widen(id);
    this.#parts.antiEntropy.takeDigest(message);
  }

  /** Handles `cancel`: cancels the batch, and pushes that on along the tree. */
  takeCancel({ batchId, from: { name }, heads }: Omit<CancelMessage, "type">): void {
    const pushes = this.#history.whole(batchId)?.pushes;
    // Without the batch, there is no record of earlier pushes, so only the first copy is pushed on.
    if (!this.#cancel(batchId) && pushes === undefined) return;
    const { peers, transport } = this.#context;
    const covered = push(this.#context, {
      batchId,
      from: name,
      heads,
      covered: pushes?.cancel,
      prepare(heads) {
        const message = encodeGossip({
          type: "cancel",
          from: selfReference(peers),
          heads,
          batchId,
        });
        return (outgoing) => transport.send({ ...outgoing, message, hasPriority: true });
      },
    });
    if (pushes !== undefined) pushes.cancel = covered;
  }

  /** Handles `start`, which the origin sends again until this node reports. */
  takeStart(message: StartMessage): void {
    const { batchId, from } = message;
    if (from.name === this.#context.peers.self.name) {
      // This node starts its own batches without a message; a sender with its name is forging.
      const detail = `a start of batch ${batchId} in this node's own name`;
      return dropUnexpected(this.#context, from.name, detail);
    }
    const { outbox, antiEntropy, runs } = this.#parts;
    const entry = this.#history.whole(batchId);
    if (entry === undefined) {
      if (outbox.resend(batchId) || this.#history.hasSeen(batchId)) return;
      this.#earlyStarts.set(batchId, from.name);
      return antiEntropy.ask(currentReference(this.#context.peers, from), [batchId]);
    }
    if (!this.#mayStart(entry.batch, from.name)) {
      const detail = `a start of batch ${batchId}, which the sender may not start on this node`;
      return dropUnexpected(this.#context, from.name, detail);
    }
    if (entry.released) outbox.resend(batchId);
    else runs.release(batchId);
  }

  /** After a pause of this process, a copy may have waited in its socket. An answer is newer than its request. */
  #correctAge({ batch, ageMs }: BatchCopy, asked: boolean, pauseMs: number): BatchCopy {
    const longestDelayMs = asked ? this.#parts.antiEntropy.findLongestDelayMs(batch.id) : Infinity;
    return { batch, ageMs: ageMs + Math.round(Math.min(pauseMs, longestDelayMs)) };
  }

  /** Accepts a batch of another node, passes it on, and then hands it to the application. */
  #takeNew(copy: BatchCopy, message: BatchMessage): void {
    const { batch } = copy;
    const targeted = this.#accept(copy, message.asked);
    this.#passOn(batch.id, message);
    for (const offer of this.#parts.downloads.end(batch.id)) this.takeOffer(offer);
    if (message.asked) this.#missed(batch.id);
    this.#emitAccepted(batch, targeted);
    this.#startIfEarly(batch);
  }

  /** Ends the request for a batch, and pushes it on unless it was asked for. */
  #passOn(batchId: BatchId, { from, asked, heads }: BatchMessage): void {
    // A refused batch stays marked as requested. Otherwise every member that announces it would be asked at
    // once.
    if (this.knows(batchId)) this.#parts.antiEntropy.came(batchId);
    // Push even a batch that was already fetched, because this node's part of the tree is waiting for it.
    if (!asked) this.#push(batchId, { from: from.name, heads });
  }

  /** Handles a cancellation that has not come by its push. */
  #learnOfCancellation(batchId: BatchId): void {
    if (this.#cancel(batchId)) this.#missed(batchId);
  }

  /** Cancels a batch on this node, even if it has not arrived; false if it was cancelled already. */
  #cancel(batchId: BatchId): boolean {
    if (!this.#cancellations.add(batchId)) return false;
    const { effects, transport } = this.#context;
    const entry = this.#history.whole(batchId);
    if (entry !== undefined) {
      entry.cancelled = true;
      entry.isNarrow = false;
      this.#parts.announcements.add(entry);
    }
    effects.persist({ type: "cancelled", batchId });
    if (this.#history.hasSeen(batchId)) {
      transport.withdrawAbandoned();
      effects.emit({ type: "batch_cancelled", batchId });
    }
    this.#parts.rollouts.cancel(batchId);
    return true;
  }

  #missed(batchId: BatchId): void {
    const entry = this.#history.whole(batchId);
    if (entry !== undefined) this.#parts.announcements.missed(entry);
  }

  /** Whether a copy is new, has not expired and is not refused. */
  #isAcceptable(
    copy: BatchCopy,
    from: NodeReference,
    copyBytes: number,
    distrust?: string,
  ): boolean {
    const { batch } = copy;
    if (this.knows(batch.id)) return false;
    if (isExpired(copy)) {
      this.#context.effects.emit({
        type: "dropped",
        reason: "timed_out",
        from: from.name,
        detail: `batch ${batch.id} had expired when it came`,
      });
      return false;
    }
    // Check the refusal before the rate. Otherwise forged batches could use up an origin's rate.
    const refusal = distrust === undefined
      ? this.#context.admit(batch)
      : { reason: distrust, toOrigin: distrust };
    if (refusal !== undefined) this.#parts.antiEntropy.refused(batch.id, from);
    // A batch beyond its origin's rate gets no refusal message. It is fetched later, and the origin waits for
    // its report.
    const reason = refusal?.reason ?? this.#tooMany(batch, from);
    if (reason === undefined) return true;
    // The id is not remembered: a forged copy must not keep the genuine one out.
    this.#context.effects.emit({
      type: "batch_refused",
      batchId: batch.id,
      origin: batch.origin.name,
      from: from.name,
      reason,
    });
    if (refusal?.toOrigin !== undefined) {
      this.#parts.refusals.send(batch, refusal.toOrigin, copyBytes);
    }
    return false;
  }

  #tooMany(batch: Batch, from: NodeReference): string | undefined {
    const detail = this.#rates.refusal(batch.origin.name);
    if (detail === undefined) return undefined;
    this.#context.effects.emit({ type: "dropped", reason: "too_many", from: from.name, detail });
    return detail;
  }

  /**
   * Remembers a batch, and returns whether it runs here. This does not wait for the journal: a node that
   * crashes before the record is durable has run no action, and receives the batch again.
   */
  #accept(copy: BatchCopy, asked: boolean): boolean {
    const { batch } = copy;
    const targeted = this.#isTargeted(batch) && !this.#isOwn(batch) && !batch.held;
    const cancelled = this.#cancellations.has(batch.id);
    this.#remember(copy, { targeted, asked });
    this.#context.effects.persist({ type: "accepted", ...copy, targeted, cancelled });
    return targeted;
  }

  #remember(copy: BatchCopy, { targeted, asked }: { targeted: boolean; asked: boolean }): void {
    const { batch } = copy;
    const cancelled = this.#cancellations.has(batch.id);
    const isNarrow = !asked && !cancelled && beginsNarrow(batch);
    const entry = this.#history.keep(copy, { cancelled, released: targeted, isNarrow });
    if (!isNarrow) this.#parts.announcements.add(entry);
    if (targeted) this.#parts.runs.started(batch.id, batch.origin);
  }

  #emitAccepted(batch: Batch, targeted: boolean): void {
    const cancelled = this.#cancellations.has(batch.id);
    this.#context.effects.emit({ type: "batch_accepted", batch, cancelled, targeted });
  }

  /** Pushes a remembered batch further along the tree. A cancelled batch is left to the members that ask for it. */
  #push(batchId: BatchId, source: PushSource): void {
    const entry = this.#history.whole(batchId);
    if (entry === undefined || entry.cancelled) return;
    const { batch, pushes } = entry;
    pushes.batch = push(this.#context, {
      ...source,
      batchId,
      origin: batch.origin.name,
      among: entry.isNarrow ? batch.target : undefined,
      covered: pushes.batch,
      prepare: (heads) => this.#parts.copies.preparePush(entry, heads),
    });
  }

  #startIfEarly(batch: Batch): void {
    const starter = this.#earlyStarts.get(batch.id);
    if (starter === undefined) return;
    this.#earlyStarts.delete(batch.id);
    if (this.#mayStart(batch, starter)) this.#parts.runs.release(batch.id);
  }

  #mayStart(batch: Batch, sender: string): boolean {
    return batch.held && sender === batch.origin.name && this.#isTargeted(batch);
  }

  #isTargeted(batch: Batch): boolean {
    return matchesTarget(batch.target, this.#context.peers.self);
  }

  /**
   * Whether this node issued a batch. If it does not know such a batch, it has lost its state since it ran
   * the batch. Peers send the batch back, but it must not run again.
   */
  #isOwn(batch: Batch): boolean {
    return batch.origin.name === this.#context.peers.self.name;
  }
}

function isExpired({ batch, ageMs }: BatchCopy): boolean {
  return ageMs >= lifetimeMs(batch);
}
