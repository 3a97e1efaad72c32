/**
 * The dissemination state machine, which spreads batches and collects their reports. Its inputs are received
 * messages and local commands. It sends messages through the transport, and requests timers, records and
 * events through `GossipEffects`.
 *
 * A node that receives a new batch (`intake.ts`) pushes it on (`push_tree.ts`). Nodes that the push has
 * missed fetch it (`announcements.ts`, `anti_entropy.ts`). Both ways use `copies.ts`, and a large batch
 * `downloads.ts`. `cancellations.ts` has the cancelled ids. `outbox.ts` delivers reports to the origin's
 * `results.ts`. A batch with stages or `-limit` is _held_: a member runs it only when the origin sends
 * `start` (`rollouts.ts`).
 *
 * Invariants:
 * - The machine does no I/O, and treats the bodies and reports of batches as opaque bytes.
 * - A batch is accepted at most once for each remembered id (`history.ts`). A refused id is not remembered.
 * - An origin sends a batch only after it is durable there.
 * - A node that knows of a cancellation sends no copy of the batch without it.
 * - An origin confirms a final report only after it is durable there. The member retries until then.
 * - The machine expires a batch by its age, never by comparing the wall clocks of two nodes.
 * - Each part calls only parts that were created before it.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { compareRanks } from "../../model/precedence.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { BusyError, RefusedError, UsageError } from "../../base/errors.ts";
import { REPORT_BODY_MAX_BYTES } from "../../base/limits.ts";
import type { OnAnswer } from "../transport/requests.ts";
import { Announcements } from "./second_phase/announcements.ts";
import { AntiEntropy } from "./second_phase/anti_entropy.ts";
import { Cancellations } from "./cancellations.ts";
import { Copies } from "./copies/copies.ts";
import { Downloads } from "./copies/downloads.ts";
import { Confirmations } from "./confirmations.ts";
import {
  type DisseminationOptions,
  dropUnexpected,
  findRequester,
  type GossipContext,
  hashSeed,
  receiveGossip,
  selfReference,
} from "./context.ts";
import { BatchHistory } from "./history.ts";
import { Intake } from "./intake.ts";
import { issueBatch } from "./issue.ts";
import { LocalRuns } from "./local_runs.ts";
import type { BundleMessage, RelayedMessage, WantMessage, WantPartMessage } from "./messages.ts";
import { Outbox } from "./outbox.ts";
import { BatchRefusals } from "./refusals.ts";
import { Relays } from "./relays.ts";
import { Results } from "./results.ts";
import { Rollouts } from "./rollouts.ts";
import { choosePeers } from "./sample.ts";
import type {
  LocalReport,
  RestoredCollection,
  RestoredState,
  StageDue,
  StageVerdict,
  Submission,
} from "./types.ts";
import { NarrowBatches } from "./burst/narrow_batches.ts";

/** The sizes of the machine's state, for metrics and for tests of its limits. */
export interface DisseminationStatus {
  /** Ids that are remembered. */
  readonly ids: number;
  /** Batches that are remembered whole. */
  readonly batches: number;
  /** The bytes that those batches take. */
  readonly batchBytes: number;
  /** Batches whose results this node keeps as their origin. */
  readonly collections: number;
  /** Batches whose results were evicted since the start. */
  readonly forgottenCollections: number;
  /** Reports that the origin has not confirmed. */
  readonly reports: number;
  /** Messages that are in flight or wait to be sent. */
  readonly sends: number;
}

/** The dissemination machine of one node. */
export class Dissemination {
  readonly #context: GossipContext;
  readonly #history: BatchHistory;
  readonly #runs: LocalRuns;
  readonly #relays: Relays;
  readonly #results: Results;
  readonly #cancellations: Cancellations;
  readonly #copies: Copies;
  readonly #downloads: Downloads;
  readonly #antiEntropy: AntiEntropy;
  readonly #announcements: Announcements;
  readonly #narrow: NarrowBatches;
  readonly #rollouts: Rollouts;
  readonly #confirmations: Confirmations;
  readonly #refusals: BatchRefusals;
  readonly #outbox: Outbox;
  readonly #intake: Intake;
  /** The session of each alive member that runs gossipcheck, to notice one that has restarted. */
  readonly #alive = new Map<string, string | undefined>();
  #giveUps: { readonly atMs: number; readonly batches: "new" | "all" }[] = [];

  /** Restores its state; nothing else happens before `start`. */
  constructor(options: DisseminationOptions) {
    const { settings, peers, transport, effects, clock, random } = options;
    const { ages = { nowMs: () => clock.nowMs(), waitedMs: () => 0 } } = options;
    const { admit = () => undefined } = options;
    const madeAtMs = clock.nowMs();
    const context = { settings, peers, transport, effects, clock, random, ages, admit, madeAtMs };
    this.#context = context;
    const history = new BatchHistory({
      maxIds: settings.maxIds,
      maxBatches: settings.maxBatches,
      maxBytes: settings.maxBatchBytes,
      clock: ages,
      seed: hashSeed(random),
    });
    this.#history = history;
    const runs = new LocalRuns(context, history);
    this.#runs = runs;
    const relays = new Relays(context);
    this.#relays = relays;
    const results = new Results(context);
    this.#results = results;
    const cancellations = new Cancellations(context, results);
    this.#cancellations = cancellations;
    this.#copies = new Copies(context, { history, cancellations });
    const downloads = new Downloads(context);
    this.#downloads = downloads;
    this.#antiEntropy = new AntiEntropy(context, { history, downloads, runs });
    this.#announcements = new Announcements(context, history, results);
    this.#narrow = new NarrowBatches(context, {
      history,
      results,
      announcements: this.#announcements,
    });
    this.#rollouts = new Rollouts(context, { results, relays, runs });
    this.#confirmations = new Confirmations(context, { results, relays, runs });
    this.#refusals = new BatchRefusals(context, history, results);
    this.#outbox = new Outbox(context, { history, relays, results });
    this.#intake = new Intake(context, {
      history,
      runs,
      results,
      cancellations,
      copies: this.#copies,
      downloads,
      antiEntropy: this.#antiEntropy,
      announcements: this.#announcements,
      narrow: this.#narrow,
      rollouts: this.#rollouts,
      refusals: this.#refusals,
      outbox: this.#outbox,
    });
    if (options.restored !== undefined) this.#restore(options.restored);
  }

  /** Starts the timers and sends the reports that were restored. To be called once. */
  start(): void {
    const { settings, random, clock } = this.#context;
    this.#giveUps = [
      { atMs: clock.nowMs() + settings.unheardMemberMs, batches: "new" },
      { atMs: clock.nowMs() + settings.unknownMemberMs, batches: "all" },
    ];
    // A random delay, so that nodes that start together do not advertise together.
    this.#advertiseAfter(random.next() * settings.advertiseIntervalMs);
    this.#expireLater();
    this.#outbox.start();
    for (const collected of this.#results.unsettled()) this.#rollouts.advance(collected);
  }

  /**
   * Issues a batch with this node as its origin. The batch is stored first: `batch_accepted` follows on
   * success, and `batch_not_stored` on failure. Raises `UsageError`, `RefusedError` if the batch is refused
   * or was sent before, and `BusyError` if too much is under way. Nothing was sent if it raises.
   */
  submit(submission: Submission): Batch {
    if (this.#context.transport.busy || this.#results.busy || this.#intake.busy) {
      throw new BusyError("too many batches are under way; send this one again in a moment");
    }
    const issued = issueBatch(this.#context, submission);
    this.#mustBeAdmitted(issued.batch);
    this.#intake.acceptOwn(issued);
    return issued.batch;
  }

  /**
   * Handles one message, sent by the member `from` if that is known. A bad one is dropped. With `distrust`,
   * its batches are refused for that reason.
   */
  receive(payload: Uint8Array, from?: string, distrust?: string): void {
    const message = receiveGossip(this.#context, payload, from);
    if (message === undefined) return;
    switch (message.type) {
      case "batch":
        return this.#intake.takeBatches(message, payload.length, distrust);
      case "sums":
        return this.#antiEntropy.takeSums(message);
      case "digest":
        return this.#intake.takeDigest(message);
      case "offer":
        return this.#intake.takeOffer(message);
      case "part":
        return this.#intake.takePart(message, distrust);
      case "want":
      case "want_part":
        return this.#takeRequest(message);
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
   * Returns a notice of recent batches to piggyback on a packet, at most `maxBytes` long; `undefined` if
   * there are no recent batches.
   */
  notice(maxBytes: number): Uint8Array | undefined {
    return this.#announcements.notice(maxBytes);
  }

  /** Handles a notice of the member `from`. A bad one is dropped. */
  receiveNotice(notice: Uint8Array, from: string): void {
    const digest = this.#announcements.readNotice(notice, from);
    if (digest !== undefined) this.#intake.takeDigest(digest);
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
    this.#narrow.memberAlive(name);
    const member = { name, address: peer.address };
    this.#cancellations.memberAlive(member);
    this.#antiEntropy.greet(member, this.#alive.size);
  }

  /**
   * Takes the local runner's report. Raises `RangeError` if the report is over
   * `REPORT_BODY_MAX_BYTES`.
   */
  report(batchId: BatchId, report: LocalReport): void {
    if ("report" in report && report.report.length > REPORT_BODY_MAX_BYTES) {
      throw new RangeError(`the report on batch ${batchId} is over ${REPORT_BODY_MAX_BYTES} bytes`);
    }
    const origin = this.#runs.originOf(batchId);
    if (origin === undefined) {
      const from = this.#context.peers.self.name;
      const detail = `a report on batch ${batchId}, which is not known here`;
      return dropUnexpected(this.#context, from, detail);
    }
    this.#outbox.add(batchId, origin, report);
    if (report.state === "done") this.#runs.reported(batchId);
  }

  /**
   * Asks the origin of a batch that runs here for its wall clock, in milliseconds since 1970. Calls
   * `done` with `undefined` if it does not answer within `timeoutMs`.
   */
  askClock(batch: Batch, timeoutMs: number, done: OnAnswer<number>): void {
    this.#outbox.askClock(batch, timeoutMs, done);
  }

  /**
   * Cancels a batch on all nodes. Returns false if it is not known here, or if it was cancelled already; the
   * cancellation is then sent again.
   */
  cancel(batchId: BatchId): boolean {
    if (this.isCancelled(batchId)) {
      this.#cancellations.repeat(batchId);
      return false;
    }
    if (!this.#history.hasSeen(batchId)) return false;
    this.#intake.takeCancel({ batchId, from: selfReference(this.#context.peers), heads: [] });
    return true;
  }

  /**
   * Lets a batch run here that targets this node only since a change of its tags. `batch_released` follows at
   * once. Returns false if the batch has run already; for one that has expired, the caller must know that.
   */
  release(batch: Batch): boolean {
    const entry = this.#history.whole(batch.id);
    if (entry?.released) return false;
    if (entry === undefined) this.#runs.run(batch, this.isCancelled(batch.id));
    else this.#runs.release(batch.id);
    return true;
  }

  /** Makes the provisional report of a member final. Call this if the member has lost it. */
  finalizeReport(batchId: BatchId, node: string): void {
    const progress = this.progress(batchId)?.get(node);
    if (progress?.state !== "done") return;
    const { state, passed, report } = progress;
    this.#results.report({ batchId, node, state, passed, report }, () => {});
  }

  /** Call this for each batch that changes tags. It brings no member into the target of an earlier batch. */
  fixTargets(batchId: BatchId): void {
    const change = this.batch(batchId);
    for (const collected of change ? this.#results.unsettled() : []) {
      const batch = this.batch(collected.batchId);
      const isEarlier = batch?.precedence !== undefined && compareRanks(batch, change!) < 0;
      if (isEarlier && batch.target.where !== undefined) collected.isTargetFixed = true;
    }
  }

  /** Pauses or resumes a roll-out of which this node is the origin. Raises `UsageError`. */
  steer(batchId: BatchId, step: "pause" | "resume"): void {
    const collected = this.#results.get(batchId);
    const batch = this.batch(batchId);
    const refuse = (why: string) => new UsageError(`cannot ${step} batch ${batchId}: ${why}`);
    if (this.isCancelled(batchId)) throw refuse("it was cancelled");
    if (batch === undefined) throw refuse("it has expired; send it again");
    if (collected?.rollout === undefined) throw refuse("it has no stages (-batch-size)");
    this.#rollouts[step](collected, collected.rollout);
  }

  /** Answers `stage_due`: starts the stage, changes its members, or stops the roll-out before it. */
  clearStage({ batchId, nodes }: StageDue, verdict: StageVerdict): void {
    const collected = this.#results.get(batchId);
    if (collected !== undefined) this.#rollouts.clear(collected, nodes, verdict);
  }

  /** The batches that are remembered whole, newest first. */
  batches(): Batch[] {
    return this.#history.newestFirst().map((entry) => entry.batch);
  }

  /** A batch that is remembered whole. */
  batch(batchId: BatchId): Batch | undefined {
    return this.#history.whole(batchId)?.batch;
  }

  /** The time since the issue of a batch that is remembered whole. */
  ageMs(batchId: BatchId): number | undefined {
    const entry = this.#history.whole(batchId);
    return entry && this.#history.ageMs(entry);
  }

  /** Asks the named member for batches if it is alive, or else a random one. */
  fetch(ids: readonly BatchId[], from?: string): void {
    const { peers } = this.#context;
    const named = from === undefined || from === peers.self.name ? undefined : peers.peer(from);
    const [member] = named?.state === "alive" ? [named] : choosePeers(this.#context, 1);
    if (member !== undefined) this.#antiEntropy.ask(member, ids);
  }

  /** The time since the download of a batch has last made progress; `undefined` if there is none. */
  findDownloadIdleMs(batchId: BatchId): number | undefined {
    return this.#downloads.findIdleMs(batchId);
  }

  /** Whether this node has ever accepted a batch, as far as is remembered. */
  hasSeen(batchId: BatchId): boolean {
    return this.#history.hasSeen(batchId);
  }

  /** Whether a batch was cancelled, as far as is remembered. */
  isCancelled(batchId: BatchId): boolean {
    return this.#cancellations.has(batchId);
  }

  /**
   * The results that this node has collected as an origin, newest first, including those of expired batches.
   */
  collections(): RestoredCollection[] {
    return this.#results.newestFirst();
  }

  /** Whether a roll-out that this node issued has members that run it or wait for their stage. */
  isRollingOut(): boolean {
    return this.#results.unsettled().some(({ rollout, expired }) =>
      rollout !== undefined && !expired
    );
  }

  /** Whether the stage of a member in a roll-out of this node is still to come. */
  awaitsStage(batchId: BatchId, member: string): boolean {
    const collected = this.#results.get(batchId);
    return collected !== undefined && this.#rollouts.awaitsStart(collected, member);
  }

  /** The results of one batch that this node issued. */
  collection(batchId: BatchId): RestoredCollection | undefined {
    return this.#results.get(batchId);
  }

  /** Every member's progress with a batch that this node issued; `undefined` for other batches. */
  progress(batchId: BatchId): ReadonlyMap<string, MemberProgress> | undefined {
    return this.#results.get(batchId)?.members;
  }

  /** The sizes of the machine's state. */
  status(): DisseminationStatus {
    return {
      ids: this.#history.idCount,
      batches: this.#history.batchCount,
      batchBytes: this.#history.batchBytes,
      collections: this.#results.size,
      forgottenCollections: this.#results.forgotten,
      reports: this.#outbox.size,
      sends: this.#context.transport.pending,
    };
  }

  /** Applies the same refusals to this node's own batch as to any other. Raises `RefusedError`. */
  #mustBeAdmitted(batch: Batch): void {
    const { reason, kind } = this.#intake.knows(batch.id)
      ? { reason: `${batch.id} was sent before; sign the checks again` }
      : this.#context.admit(batch) ?? {};
    if (reason === undefined) return;
    const { effects, peers } = this.#context;
    const origin = batch.origin.name;
    const from = peers.self.name;
    effects.emit({ type: "batch_refused", batchId: batch.id, origin, from, reason });
    throw new RefusedError(`this node refuses the batch: ${reason}`, { kind });
  }

  #restore(restored: RestoredState): void {
    for (const id of restored.seen) this.#history.markSeen(id);
    this.#intake.restore(restored);
    for (const each of restored.collections) {
      this.#results.open(each).expired = this.#history.whole(each.batchId) === undefined;
    }
    this.#cancellations.restore(restored.cancelled);
    this.#outbox.restore(restored.reports);
  }

  #advertiseAfter(delayMs: number): void {
    const { effects, settings, random } = this.#context;
    effects.setTimer("advertise", delayMs, () => {
      this.#advertiseAfter(settings.advertiseIntervalMs * (0.9 + random.next() / 5));
      this.#antiEntropy.advertise();
    });
  }

  #expireLater(): void {
    const { effects, settings } = this.#context;
    effects.setTimer("expire", settings.expireIntervalMs, () => {
      this.#expireLater();
      this.#expire();
    });
  }

  #expire(): void {
    const { clock, effects } = this.#context;
    for (const batchId of this.#history.expire()) {
      effects.persist({ type: "expired", batchId });
      effects.emit({ type: "batch_expired", batchId });
      this.#results.expire(batchId);
    }
    this.#outbox.expire();
    this.#results.giveUpAway();
    while (this.#giveUps[0] !== undefined && this.#giveUps[0].atMs <= clock.nowMs()) {
      this.#results.giveUpAbsent(this.#giveUps.shift()!);
    }
  }

  #takeRequest(request: WantMessage | WantPartMessage): void {
    const member = findRequester(this.#context, request.from);
    if (member === undefined) return;
    if (request.type === "want") this.#copies.answer(member, request.ids);
    else this.#copies.sendPart(member, request);
  }

  #takeCarried(outer: RelayedMessage | BundleMessage, payload: Uint8Array): void {
    const relayed = outer.type === "relayed" ? outer : undefined;
    const from = relayed === undefined ? outer.from.name : undefined;
    const carried = receiveGossip(this.#context, payload, from);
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
        dropUnexpected(
          this.#context,
          outer.from.name,
          `a carried message of the type "${carried?.type}"`,
        );
    }
  }
}
