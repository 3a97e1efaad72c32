/**
 * The dissemination machine: received messages, timers and local commands in; messages, timers and
 * events out through `GossipEffects`.
 *
 * A node that receives a new batch pushes it on (`push_tree.ts`); nodes that the push missed fetch it
 * (`announcements.ts`, `anti_entropy.ts`). `history.ts` remembers ids so that no batch runs twice.
 * `outbox.ts` brings reports to the origin's `results.ts`; `rollouts.ts` starts held batches.
 * @module
 */
import type { BundleMessage, RelayedMessage } from "./messages.ts";
import type { Batch } from "../batch/batch.ts";
import type { BatchId } from "../batch/id.ts";
import type { MemberProgress } from "../batch/progress.ts";
import { BusyError, RefusedError } from "../errors.ts";
import { REPORT_BODY_MAX_BYTES } from "../limits.ts";
import type {
  GossipTimer,
  LocalReport,
  Refusal,
  RestoredCollection,
  RestoredState,
  Submission,
} from "./types.ts";
import { AntiEntropy } from "./anti_entropy.ts";
import { Confirmations } from "./confirmations.ts";
import {
  type DisseminationOptions,
  type DisseminationStatus,
  dropUnexpected,
  type GossipContext,
  receiveGossip,
} from "./context.ts";
import { DurableRecords } from "./durable_records.ts";
import { History } from "./history.ts";
import { hashSeed, Intake } from "./intake.ts";
import { issueBatch, openCollection } from "./issue.ts";
import { Outbox } from "./outbox.ts";
import { Refusals } from "./refusals.ts";
import { Relays } from "./relays.ts";
import { Results } from "./results.ts";
import { Rollouts } from "./rollouts.ts";
import { Sends } from "./sends.ts";

/** The dissemination machine of one node. */
export class Dissemination {
  readonly #context: GossipContext;
  readonly #admit: (batch: Batch) => Refusal | undefined;
  readonly #history: History;
  readonly #antiEntropy: AntiEntropy;
  readonly #intake: Intake;
  readonly #outbox: Outbox;
  readonly #results: Results;
  readonly #rollouts: Rollouts;
  readonly #refusals: Refusals;
  readonly #confirmations: Confirmations;
  readonly #relays: Relays;
  /** The session of each alive member that runs gossipcheck, to notice one that has restarted. */
  readonly #alive = new Map<string, string | undefined>();
  #generation = 0;
  #giveUps: { readonly atMs: number; readonly batches: "new" | "all" }[] = [];

  /** Restores its state; nothing else happens before `start`. */
  constructor(options: DisseminationOptions) {
    const { settings, peers, effects, clock, random } = options;
    const ages = options.ages ?? { nowMs: () => clock.nowMs(), waitedMs: () => 0 };
    const sends = new Sends({ settings, effects, clock: ages });
    const records = new DurableRecords({ effects });
    const madeAtMs = clock.nowMs();
    const context = { settings, peers, effects, clock, random, sends, records, madeAtMs };
    this.#context = context;
    this.#relays = new Relays(context);
    this.#admit = options.admit ?? (() => undefined);
    const history = new History({
      maxIds: settings.maxIds,
      maxBatches: settings.maxBatches,
      maxBytes: settings.maxBatchBytes,
      clock: ages,
      seed: hashSeed(random),
    });
    this.#history = history;
    this.#antiEntropy = new AntiEntropy({ context, history });
    this.#outbox = new Outbox({
      ...{ context, history },
      takeOwn: (report, saved) => this.#results.report(report, saved),
    });
    this.#results = new Results({
      context,
      changed: (collected, node) => collected.held && this.#rollouts.advance(collected, node),
    });
    this.#rollouts = new Rollouts({
      context,
      results: this.#results,
      startHere: (batchId) => this.#intake.startHere(batchId),
    });
    this.#refusals = new Refusals({ context, history, results: this.#results });
    this.#intake = new Intake({
      context,
      history,
      antiEntropy: this.#antiEntropy,
      admit: this.#admit,
      waitedMs: () => ages.waitedMs(),
      tellRefused: (batch, details) => this.#refusals.send(batch, details),
      issued: (issued) => this.#results.open(openCollection(context, issued)),
      rollOut: (batchId) => {
        const collected = this.#results.get(batchId);
        if (collected !== undefined) this.#rollouts.advance(collected);
      },
      cancelled: (batchId) => this.#rollouts.cancel(batchId),
      resend: (batchId) => this.#outbox.resend(batchId),
    });
    this.#confirmations = new Confirmations({
      context,
      intake: this.#intake,
      results: this.#results,
      relays: this.#relays,
    });
    if (options.restored !== undefined) this.#restore(options.restored);
  }

  /** Starts the timers and sends the reports that were restored. */
  start(): void {
    const { settings, random, effects, clock } = this.#context;
    const generation = ++this.#generation;
    this.#giveUps = [
      { atMs: clock.nowMs() + settings.unheardMemberMs, batches: "new" },
      { atMs: clock.nowMs() + settings.unknownMemberMs, batches: "all" },
    ];
    // A random delay, so that nodes that start together do not advertise together.
    effects.setTimer(random.next() * settings.advertiseIntervalMs, {
      type: "advertise",
      generation,
    });
    effects.setTimer(settings.expireIntervalMs, { type: "expire", generation });
    this.#outbox.start();
    for (const collected of this.#results.unsettled()) {
      if (collected.held) this.#rollouts.advance(collected);
    }
  }

  /**
   * Issues a batch with this node as origin, once it is durable: `batch_accepted` tells that it was
   * issued, `batch_not_stored` that it was not. Raises `UsageError`, `RefusedError` if it is refused
   * or was sent before, and `BusyError` if too much is under way; then nothing was sent.
   */
  submit(submission: Submission): Batch {
    if (this.#context.sends.busy || this.#results.busy || this.#intake.busy) {
      throw new BusyError("too many batches are under way; send this one again in a moment");
    }
    const issued = issueBatch(this.#context, submission);
    this.#mustBeAdmitted(issued.batch);
    this.#intake.acceptOwn(issued);
    return issued.batch;
  }

  /**
   * Handles one message, sent by the member `from` if that is known. A bad one is dropped.
   */
  receive(payload: Uint8Array, from?: string): void {
    const message = receiveGossip(this.#context, { payload, from });
    if (message === undefined) return;
    switch (message.type) {
      case "batch":
        return this.#intake.takeBatches(message, payload.length);
      case "sums":
        return this.#antiEntropy.takeSums(message);
      case "digest":
        return this.#intake.takeDigest(message);
      case "want":
        return this.#antiEntropy.takeWant(message);
      case "cancel":
        return this.#intake.takeCancel(message);
      case "relay":
        return this.#relays.passOn(message);
      case "relayed":
      case "bundle":
        return message.messages.forEach((each) => this.#takeCarried(message, each));
      case "report":
        return this.#confirmations.take(message);
      case "confirm":
        return this.#outbox.confirm(message);
      case "start":
        return this.#intake.takeStart(message);
      case "refusal":
        return this.#refusals.take(message);
      default:
        return message satisfies never;
    }
  }

  /**
   * A message that names recent batches, for a packet that goes to a member anyway, at most `maxBytes`
   * long; `undefined` if there is nothing to say.
   */
  notice(maxBytes: number): Uint8Array | undefined {
    return this.#antiEntropy.announcements.notices.encode(maxBytes);
  }

  /** Handles a notice of the member `from`. A bad one is dropped. */
  receiveNotice(notice: Uint8Array, from: string): void {
    const digest = this.#antiEntropy.announcements.notices.decode(notice, from);
    if (digest !== undefined) this.#intake.takeDigest(digest);
  }

  /** Takes the result of a send. */
  sent(sendId: number, ok: boolean): void {
    this.#context.sends.sent(sendId, ok);
  }

  /** Takes the journal's answer to a record: why it is not durable, or `undefined` if it is. */
  persisted(token: number, failure: string | undefined): void {
    this.#context.records.persisted(token, failure);
  }

  /** Handles a timer. */
  fire(timer: GossipTimer): void {
    const { settings, random, effects } = this.#context;
    switch (timer.type) {
      case "advertise":
        if (timer.generation !== this.#generation) return;
        effects.setTimer(settings.advertiseIntervalMs * (0.9 + random.next() / 5), timer);
        return this.#antiEntropy.advertise();
      case "expire":
        if (timer.generation !== this.#generation) return;
        effects.setTimer(settings.expireIntervalMs, timer);
        return this.#expire();
      case "announce":
        return this.#antiEntropy.announcements.fire(timer);
      case "pool":
        return this.#relays.fire(timer);
      case "report_retry":
        return this.#outbox.fire(timer);
      case "start_retry":
        return this.#rollouts.fire(timer);
      case "refusal_retry":
        return this.#refusals.fire(timer);
      default:
        return timer satisfies never;
    }
  }

  /** To be called after any change of the member of that name, this node included. */
  memberChanged(name: string): void {
    const { peers } = this.#context;
    const peer = peers.peer(name);
    this.#results.memberChanged(name);
    if (name === peers.self.name) return;
    if (peer === undefined || peer.state !== "alive" || !peer.runsGossipcheck) {
      this.#alive.delete(name);
      return;
    }
    if (this.#alive.has(name) && this.#alive.get(name) === peer.session) return;
    this.#alive.set(name, peer.session);
    this.#outbox.memberAlive(name);
    const member = { name, address: peer.address };
    this.#antiEntropy.greet(member, { aliveMembers: this.#alive.size });
  }

  /**
   * Takes the local runner's report. Raises `RangeError` if the report is over
   * `REPORT_BODY_MAX_BYTES`.
   */
  report(batchId: BatchId, report: LocalReport): void {
    if ("report" in report && report.report.length > REPORT_BODY_MAX_BYTES) {
      throw new RangeError(`the report on batch ${batchId} is over ${REPORT_BODY_MAX_BYTES} bytes`);
    }
    const origin = this.#intake.originOf(batchId);
    if (origin === undefined) {
      const from = this.#context.peers.self.name;
      const detail = `a report on batch ${batchId}, which is not known here`;
      return dropUnexpected(this.#context, { from, detail });
    }
    this.#outbox.add({ batchId, origin, report });
    if (report.state === "done") this.#intake.reported(batchId);
  }

  /** Cancels a batch on all nodes; false if it is not known here or was cancelled already. */
  cancel(batchId: BatchId): boolean {
    return this.#history.hasSeen(batchId) &&
      this.#intake.cancel(batchId, { from: this.#context.peers.self.name, heads: [] });
  }

  /** The batches that are remembered whole, newest first. */
  batches(): Batch[] {
    return this.#history.newestFirst().map((entry) => entry.batch);
  }

  /** A batch that is remembered whole. */
  batch(batchId: BatchId): Batch | undefined {
    return this.#history.whole(batchId)?.batch;
  }

  /** Whether this node has ever accepted a batch, as far as is remembered. */
  hasSeen(batchId: BatchId): boolean {
    return this.#history.hasSeen(batchId);
  }

  /** Whether a batch was cancelled, as far as is remembered. */
  isCancelled(batchId: BatchId): boolean {
    return this.#intake.isCancelled(batchId);
  }

  /** The results that this node collected as an origin, newest first, also of expired batches. */
  collections(): RestoredCollection[] {
    return this.#results.newestFirst();
  }

  /** The results of one batch that this node issued. */
  collection(batchId: BatchId): RestoredCollection | undefined {
    return this.#results.get(batchId);
  }

  /** Every member's progress with a batch that this node issued; `undefined` for other batches. */
  progress(batchId: BatchId): ReadonlyMap<string, MemberProgress> | undefined {
    return this.#results.get(batchId)?.members;
  }

  /** How much the machine holds. */
  status(): DisseminationStatus {
    return {
      ids: this.#history.idCount,
      batches: this.#history.batchCount,
      batchBytes: this.#history.batchBytes,
      collections: this.#results.size,
      forgottenCollections: this.#results.forgotten,
      reports: this.#outbox.size,
      sends: this.#context.sends.pending,
    };
  }

  /** Refuses a batch of this node's own as any other. Raises `RefusedError`. */
  #mustBeAdmitted(batch: Batch): void {
    const reason = this.#intake.knows(batch.id)
      ? `${batch.id} was sent before; sign the checks again`
      : this.#admit(batch)?.reason;
    if (reason === undefined) return;
    const { effects, peers } = this.#context;
    const origin = batch.origin.name;
    const from = peers.self.name;
    effects.emit({ type: "batch_refused", batchId: batch.id, origin, from, reason });
    throw new RefusedError(`this node refuses the batch: ${reason}`);
  }

  #restore(restored: RestoredState): void {
    for (const id of restored.seen) this.#history.markSeen(id);
    this.#intake.restore(restored);
    for (const each of restored.collections) {
      this.#results.open(each).expired = this.#history.whole(each.batchId) === undefined;
    }
    this.#outbox.restore(restored.reports);
  }

  #expire(): void {
    const { clock, effects, records } = this.#context;
    for (const batchId of this.#history.expire()) {
      records.keep({ type: "expired", batchId });
      effects.emit({ type: "batch_expired", batchId });
      this.#results.expire(batchId);
    }
    this.#outbox.expire();
    this.#results.giveUpAway();
    while (this.#giveUps[0] !== undefined && this.#giveUps[0].atMs <= clock.nowMs()) {
      this.#results.giveUpAbsent(this.#giveUps.shift()!);
    }
  }

  #takeCarried(outer: RelayedMessage | BundleMessage, payload: Uint8Array): void {
    const relayed = outer.type === "relayed" ? outer : undefined;
    const from = relayed === undefined ? outer.from.name : undefined;
    const carried = receiveGossip(this.#context, { payload, from });
    switch (carried?.type) {
      case undefined:
        return;
      case "report":
        return this.#confirmations.take(carried, relayed);
      case "confirm":
        return this.#outbox.confirm(carried);
      case "start":
        return this.#intake.takeStart(carried);
      default:
        dropUnexpected(this.#context, {
          from: outer.from.name,
          detail: `a carried message of the type "${carried?.type}"`,
        });
    }
  }
}
