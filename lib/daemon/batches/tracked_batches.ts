/**
 * Follows each batch of this node from acceptance to report: admits it (`earlier_batches.ts`), lets it wait for
 * its turn, passes it to `batch_runs.ts`, and stores its report.
 *
 * A batch whose origin is still being asked already has its place in the queue, and can expire or be cancelled.
 * @module
 */
import { type Batch, hasChosenExpiry, lifetimeMs } from "../../model/batch.ts";
import { nameSubject } from "../../model/description.ts";
import { type ReadBody, readBody } from "../../model/body.ts";
import { type CheckResult, isSettled } from "../../model/check.ts";
import { isDetached } from "../../checks/repairs/traits.ts";
import type { BatchId } from "../../model/id.ts";
import { changesHost } from "../../checks/effects.ts";
import { compareRanks } from "../../model/precedence.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { encodeReport, type Report, reportPassed } from "../../model/report.ts";
import type { ResumableRun } from "../journal/interrupted.ts";
import { STATE_GRACE_MS } from "../../base/limits.ts";
import type { BatchQueue, QueueEntry, Turn } from "../order/batch_queue.ts";
import { Gate, type WaitLimit } from "../../checks/runner/gate.ts";
import { detachedId } from "../../checks/runner/actions/detached.ts";
import { rebootOptions } from "../../checks/runner/actions/reboots.ts";
import type { RunName } from "../../checks/runner/waits.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { EarlierBatches, RerunRefusal } from "./earlier_batches.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import { withSilenceNotes } from "../../monitoring/silences/report_notes.ts";
import type { OrphanedRollouts } from "./orphaned_rollouts.ts";
import type { OriginAges } from "./origin_ages.ts";
import { type RunStart, RunStarts } from "./run_starts.ts";
import { UnstoredReports } from "./unstored_reports.ts";
import { within } from "../../base/platform/on_abort.ts";
import type { BatchRuns, BatchRunsOptions } from "./batch_runs.ts";
import { uniformReport } from "./uniform_report.ts";

const EXPIRED = "the batch expired before this node could start it";
const STOPPING = "this node is stopping";
const RAN_EARLY = "ran while changes were still waiting in the queue of this node";

/** Why a run is ended early: the reason in its results. */
type StopReason = "the batch was cancelled" | typeof STOPPING | typeof EXPIRED;

export interface TrackedBatchesOptions extends
  Pick<
    BatchRunsOptions,
    "events" | "ageMs" | "detached" | "store" | "report" | "clock" | "timers"
  > {
  readonly runs: BatchRuns;
  /** Orders the batches that change this host. */
  readonly queue: Pick<BatchQueue, "enter" | "resume" | "isClosed" | "status">;
  /** The clock of `ageMs`, which includes suspends. */
  readonly ageClock: Clock;
  /** Corrects those ages. */
  readonly ages: Pick<OriginAges, "findErrorMs">;
  /** Decides whether a batch from before this session may run. */
  readonly earlier: Pick<EarlierBatches, "findRefusal">;
  /** Cancels the stages of origins that are forgotten. */
  readonly orphans: Pick<OrphanedRollouts, "cancelIfOrphaned">;
  /** The silences that block repairs on this node now, for the notes of reports. */
  readonly silences: () => readonly SilenceInfo[];
}

/** Makes the report on a batch; `undefined` if it is left to the next session of the daemon. */
type Work = (signal: AbortSignal) => Promise<Report | undefined>;

/** A batch that waits or runs here. */
interface TrackedRun {
  readonly abort: AbortController;
  readonly ended: Promise<void>;
  /** What it is, for the batches that wait for it. */
  readonly nameSubject: () => string | undefined;
}

/** The batches that dissemination has accepted for this node or released, until they have their reports. */
export class TrackedBatches {
  readonly #options: TrackedBatchesOptions;
  readonly #runs = new Map<BatchId, TrackedRun>();
  /** Batches whose reports the origin has not acknowledged. */
  readonly #unsettled = new Set<BatchId>();
  readonly #unstored: UnstoredReports;
  readonly #starts: RunStarts;
  #allSettled: (() => void) | undefined;

  constructor(options: TrackedBatchesOptions) {
    this.#options = options;
    this.#unstored = new UnstoredReports(options);
    this.#starts = new RunStarts(options.store);
    const { events } = options;
    events.on("batch_released", ({ batch, cancelled }) => {
      const isCancelled = cancelled || options.orphans.cancelIfOrphaned(batch);
      this.begin(batch, readBody(batch.body), isCancelled);
    });
    events.on("batch_cancelled", ({ batchId }) => this.#stop(batchId, "the batch was cancelled"));
    events.on("report_confirmed", ({ batchId }) => this.#settled(batchId));
    events.on("report_abandoned", ({ batchId }) => this.#settled(batchId));
  }

  /** Number of batches that are running. */
  get running(): number {
    return this.#runs.size;
  }

  /** Runs a batch that targets this node. If it was cancelled already, its checks are reported as skipped. */
  begin(batch: Batch, body: ReadBody, cancelled: boolean): void {
    this.#track(batch, body, cancelled, (signal) => this.#admit(batch, body, signal));
  }

  /**
   * Waits for the detached actions that an earlier session started, and reports on their batches. It starts
   * no action again. Removes the records of all other detached actions, except `otherIds`.
   */
  resume(
    runs: readonly ResumableRun[],
    isCancelled: (batchId: BatchId) => boolean,
    otherIds: readonly string[] = [],
  ): void {
    const { events, detached } = this.#options;
    const ids = runs.flatMap((run) =>
      run.detached.map(({ index }) => detachedId(run.batch.id, index))
    );
    void detached?.keepOnly(new Set([...ids, ...otherIds]));
    for (const run of runs) {
      const { batch } = run;
      events.publish({ type: "batch_resumed", batchId: batch.id, actions: run.detached.length });
      const body = readBody(batch.body);
      const work: Work = async (signal) => {
        using _entry = this.#options.queue.resume(batch);
        return await this.#options.runs.resume(run, body, signal);
      };
      this.#track(batch, body, isCancelled(batch.id), work);
    }
  }

  /** Queues the batches that waited in an earlier session. To be called after `resume`. */
  requeue(
    queued: readonly Batch[],
    batches: { isCancelled(id: BatchId): boolean; batch(id: BatchId): Batch | undefined },
  ): void {
    for (const batch of queued.toSorted(compareRanks)) {
      const body = readBody(batch.body);
      const work: Work = (signal) =>
        batches.batch(batch.id) === undefined
          ? Promise.resolve(uniformReport(body, { status: "skipped", reason: EXPIRED }))
          : this.#admit(batch, body, signal, { wasQueued: true });
      this.#options.report(batch.id, { state: "running" });
      this.#track(batch, body, batches.isCancelled(batch.id), work);
    }
  }

  /** The progress of a batch that runs here, or whose report the journal could not store yet. */
  progressInMemory(batchId: BatchId): MemberProgress | undefined {
    if (!this.#runs.has(batchId)) return this.#unstored.get(batchId);
    return { state: "running", ...this.#options.runs.findWait(batchId) };
  }

  /**
   * Waits until all runs have ended. Stops the runs after `graceMs`, and waits at most `STATE_GRACE_MS` more
   * for the journal to record them.
   */
  async drain(graceMs: number): Promise<void> {
    const { timers } = this.#options;
    const cancelStop = timers.after(graceMs, () => {
      for (const batchId of this.#runs.keys()) this.#stop(batchId, STOPPING);
    });
    const allEnded = async () => {
      while (this.#runs.size > 0) await Promise.all(this.#runs.values().map((run) => run.ended));
    };
    await within(allEnded(), graceMs + STATE_GRACE_MS, timers);
    cancelStop();
    this.#unstored.close();
  }

  /** Waits until all reports are settled, at most `timeoutMs`. */
  async reportsSettled(timeoutMs: number): Promise<void> {
    if (this.#unsettled.size === 0) return;
    const settled = new Promise<void>((resolve) => {
      this.#allSettled = resolve;
    });
    await within(settled, timeoutMs, this.#options.timers);
  }

  #track(batch: Batch, body: ReadBody, cancelled: boolean, work: Work): void {
    const abort = new AbortController();
    if (cancelled) abort.abort("the batch was cancelled" satisfies StopReason);
    this.#runs.set(batch.id, {
      abort,
      nameSubject: () => nameSubject(batch, body),
      ended: this.#complete(batch, body, () => work(abort.signal)),
    });
  }

  /** Kills the running actions of a batch, and starts no more of its checks. */
  #stop(batchId: BatchId, reason: StopReason): void {
    this.#runs.get(batchId)?.abort.abort(reason);
  }

  #settled(batchId: BatchId): void {
    this.#unsettled.delete(batchId);
    if (this.#unsettled.size === 0) this.#allSettled?.();
  }

  /** Does the work of a batch, then stores its report and sends it. */
  async #complete(batch: Batch, body: ReadBody, work: () => ReturnType<Work>): Promise<void> {
    const { clock, events, report, runs } = this.#options;
    const { id: batchId } = batch;
    const startedMs = clock.nowMs();
    const worked = await work();
    const found = worked && withSilenceNotes(worked, body, this.#options.silences());
    const durationMs = Math.round(clock.nowMs() - startedMs);
    if (found === undefined) {
      await runs.handOver(batchId, body);
      runs.end(batchId);
      this.#runs.delete(batchId);
      return events.publish({ type: "batch_handed_over", batchId });
    }
    runs.end(batchId);
    const passed = reportPassed(found);
    const ended = { batch, passed, report: encodeReport(found), isChange: changesHost(body) };
    const stored = async () => {
      await this.#removeDetached(batchId, body);
      report(batchId, { state: "done", passed, report: ended.report });
    };
    this.#unsettled.add(batchId);
    const failure = await runs.record({ type: "finished", ...ended });
    if (failure === undefined) await stored();
    else {
      // After a restart now, the node would report the batch as interrupted, or get it again
      // (`earlier_batches.ts`).
      report(batchId, { state: "provisional", passed, report: ended.report });
      this.#unstored.add(ended, () => void stored());
    }
    this.#runs.delete(batchId);
    events.publish({ type: "batch_done", batchId, report: found, durationMs });
  }

  /** Asks the origin about a batch if that is needed, and runs it unless it is refused. */
  async #admit(
    batch: Batch,
    body: ReadBody,
    signal: AbortSignal,
    { wasQueued = false } = {},
  ): Promise<Report | undefined> {
    const { earlier, events, queue, report } = this.#options;
    const refusal = earlier.findRefusal(batch, body, { wasQueued });
    // Before it has answered, the origin would mistake a report for one of an earlier session.
    const afterAnswer = (send: () => void) => refusal ? void refusal.then(send) : send();
    if (!wasQueued) afterAnswer(() => report(batch.id, { state: "running" }));
    const start = changesHost(body) ? this.#starts.open(batch.id, { wasQueued }) : undefined;
    using gate = this.#makeGate(batch, body, { signal, afterAnswer, start });
    using entry = start && queue.enter(batch, signal, { refusal, wasQueued });
    if (entry?.waits) events.publish({ type: "batch_waiting", batchId: batch.id });
    const turn = entry && await awaitTurn(entry, gate);
    if (turn?.type === "closed") return undefined;
    const refused = refusal && await refusal;
    if (refused !== undefined) return refusalReport(body, refused);
    if (turn?.type === "skip") {
      return withNotes(uniformReport(body, turn.outcome), turn.notes ?? []);
    }
    if (turn === undefined) return await this.#observe(batch, body, { signal, gate });
    if (turn.type !== "start") {
      return uniformReport(body, { status: "skipped", reason: String(signal.reason) });
    }
    const changed = await this.#change(batch, body, { signal, gate, start: start!, entry: entry! });
    return withNotes(changed, turn.notes);
  }

  async #observe(
    batch: Batch,
    body: ReadBody,
    run: { signal: AbortSignal; gate: Gate },
  ): ReturnType<Work> {
    const { queue, runs } = this.#options;
    const isEarly = body.type === "checks" && queue.status().waiting > 0;
    const report = await runs.run(batch, body, run);
    return withNotes(report, isEarly && report && !reportPassed(report) ? [RAN_EARLY] : []);
  }

  async #change(
    batch: Batch,
    body: ReadBody,
    { entry, ...run }: { signal: AbortSignal; gate: Gate; start: RunStart; entry: QueueEntry },
  ): ReturnType<Work> {
    const { signal, start } = run;
    const expired = () => uniformReport(body, { status: "skipped", reason: EXPIRED });
    if (signal.reason === EXPIRED) return expired();
    const failure = await (mayRestart(body) ? start.endWaiting() : start.begin());
    if (failure !== undefined) return uniformReport(body, { status: "error", reason: failure });
    const report = await entry.launch(() => this.#options.runs.run(batch, body, run));
    if (!start.hasBegun && this.#isLeftToNextSession(batch, report, signal)) {
      start.markWaiting();
      return undefined;
    }
    // A check that only warns would hide that its action has not run.
    if (signal.reason === EXPIRED && report && reportPassed(report)) return expired();
    return report;
  }

  /** Whether the stop of this node has cut a batch short that the next session can still run. */
  #isLeftToNextSession(batch: Batch, report: Report | undefined, signal: AbortSignal): boolean {
    const { ageMs, detached, queue } = this.#options;
    if (!queue.isClosed || report?.type !== "checks") return false;
    const hasStateDirectory = detached !== undefined;
    const isOver = ageMs(batch.id) === undefined ||
      (signal.aborted && signal.reason !== STOPPING);
    return hasStateDirectory && !isOver && report.results.some(isLeftUnfinished);
  }

  #makeGate(
    batch: Batch,
    body: ReadBody,
    { signal, afterAnswer, start }: {
      signal: AbortSignal;
      afterAnswer: (send: () => void) => void;
      start?: RunStart;
    },
  ): Gate {
    const { ageMs, ages, ageClock, timers } = this.#options;
    const checks = body.type === "checks" ? body.checks : [];
    const report = (what: string | undefined, behind?: RunName) => {
      const blocker = behind?.id === undefined ? undefined : this.#runs.get(behind.id);
      this.#options.runs.reportWait(batch.id, checks, what, blocker?.nameSubject());
    };
    const limit = changesHost(body) ? limitWaits(batch, ageMs(batch.id) ?? 0) : undefined;
    return new Gate({
      clock: ageClock,
      timers,
      limit,
      signal,
      expire: () => this.#stop(batch.id, EXPIRED),
      onBlocked: start?.markWaiting,
      findAgeErrorMs: hasChosenExpiry(batch) ? () => ages.findErrorMs(batch) : undefined,
      onWait: (...wait) => afterAnswer(() => report(...wait)),
    });
  }

  async #removeDetached(batchId: BatchId, body: ReadBody): Promise<void> {
    if (body.type !== "checks") return;
    for (const [index, check] of body.checks.entries()) {
      if (isDetached(check)) await this.#options.detached?.remove(detachedId(batchId, index));
    }
  }
}

/** How long a batch that changes hosts may wait from now on. */
function limitWaits(batch: Batch, ageMs: number): WaitLimit {
  const lifeMs = lifetimeMs(batch);
  return { leftMs: lifeMs - ageMs, renewalMs: hasChosenExpiry(batch) ? undefined : lifeMs };
}

/** Waits for the turn of a batch, and registers that wait at its gate. */
async function awaitTurn(entry: QueueEntry, gate: Gate): Promise<Turn> {
  using _wait = entry.waits ? gate.enter(entry.findWait) : undefined;
  return await entry.turn;
}

/**
 * Whether a batch that has left the queue may start again after a restart, as long as it has changed nothing. A
 * guard may drain the member before any check runs. A reboot may be what the restart has just done.
 */
function mayRestart(body: ReadBody): boolean {
  if (body.type !== "checks" || body.guard !== undefined) return false;
  return body.checks.every((check) => rebootOptions(check) === undefined);
}

function withNotes(report: Report | undefined, notes: readonly string[]): Report | undefined {
  return report?.type === "checks" && notes.length > 0 ? { ...report, notes } : report;
}

/** Whether a check, or the action that it needs, has not run. */
function isLeftUnfinished({ outcome, action }: CheckResult): boolean {
  return action?.end.type === "refused" || (outcome.status === "skipped" && !isSettled(outcome));
}

function refusalReport(body: ReadBody, { report, ...outcome }: RerunRefusal): Report {
  return report ?? uniformReport(body, outcome);
}
