/**
 * Runs the batches of this node, from acceptance to report.
 * @module
 */
import { errorOutcome } from "../../checks/outcomes.ts";
import { type Batch, COPY_DELAY_MAX_MS, hasChosenExpiry, lifetimeMs } from "../../model/batch.ts";
import { isFolderCopy, nameSubject } from "../../model/description.ts";
import { guardOf, type ReadBody, readBody } from "../../model/body.ts";
import {
  type Check,
  type CheckResult,
  isSettled,
  type Outcome,
  resultOf,
} from "../../model/check.ts";
import { isDetached } from "../../checks/repairs/traits.ts";
import type { BatchId } from "../../model/id.ts";
import type { KeyOperation } from "../../model/key_operation.ts";
import { changesHost } from "../../checks/effects.ts";
import { compareRanks, rankOf } from "../../model/precedence.ts";
import type { MemberProgress, Phase } from "../../model/progress.ts";
import { encodeReport, type Report, reportPassed } from "../../model/report.ts";
import { type TagChange, tagsReport } from "../../model/tag_change.ts";
import type { OriginView } from "../../checks/check_type.ts";
import { fillChecks, type NodeValues } from "../../checks/variables/node.ts";
import { HostError, StoreError } from "../../base/errors.ts";
import type { LocalReport } from "../../gossip/batches/types.ts";
import type { DetachedActions } from "../../base/platform/host.ts";
import type { BatchStore, JournalRecord } from "../journal/batch_store.ts";
import type { ResumableRun } from "../journal/interrupted.ts";
import { ANNOUNCE_TIMEOUT_MS, STATE_GRACE_MS } from "../../base/limits.ts";
import type { BatchQueue, QueueEntry, Turn } from "../order/batch_queue.ts";
import { Gate, type WaitLimit } from "../../checks/runner/gate.ts";
import { detachedId } from "../../checks/runner/actions/detached.ts";
import { isPlainReboot, rebootOptions } from "../../checks/runner/actions/reboots.ts";
import type { Runner } from "../../checks/runner/runner.ts";
import type { Run, RunContext } from "../../checks/runner/types.ts";
import type { RunName } from "../../checks/runner/waits.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import type { Trust } from "../../operations/security/trust.ts";
import { AwayReports } from "./away_reports.ts";
import type { DaemonEvents } from "../events.ts";
import type { EarlierBatches, RerunRefusal } from "./earlier_batches.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import { withSilenceNotes } from "../../monitoring/silences/report_notes.ts";
import type { GuardedRun, GuardedRuns } from "./guarded_runs.ts";
import type { OrphanedRollouts } from "./orphaned_rollouts.ts";
import type { OriginAges } from "./origin_ages.ts";
import { describeUnrecorded, type RunStart, RunStarts } from "./run_starts.ts";
import { UnstoredReports } from "./unstored_reports.ts";
import { within } from "../../base/platform/on_abort.ts";

const EXPIRED = "the batch expired before this node could start it";
const STOPPING = "this node is stopping";
const RAN_EARLY = "ran while changes were still waiting in the queue of this node";

/** Why a run is ended early: the reason in its results. */
type StopReason = "the batch was cancelled" | typeof STOPPING | typeof EXPIRED;

export interface BatchRunsOptions {
  readonly events: DaemonEvents;
  /** The nodes that sent the batches, as checks see them. */
  readonly origins: { of(batch: Batch): OriginView };
  readonly runner: Pick<Runner, "run" | "resume">;
  /** Orders the batches that change this host. */
  readonly queue: Pick<BatchQueue, "enter" | "resume" | "isClosed" | "status">;
  /** Time since the issue of a batch; `undefined` if it has expired. */
  readonly ageMs: (batchId: BatchId) => number | undefined;
  /** The clock of those ages, which includes suspends. */
  readonly ageClock: Clock;
  /** Corrects those ages. */
  readonly ages: Pick<OriginAges, "findErrorMs">;
  /** Decides whether a batch from before this session may run. */
  readonly earlier: Pick<EarlierBatches, "findRefusal">;
  /** Cancels the stages of origins that are forgotten. */
  readonly orphans: Pick<OrphanedRollouts, "cancelIfOrphaned">;
  /** Runs the batches that have a guard. */
  readonly guarded: Pick<GuardedRuns, "run" | "resume">;
  /** The silences that block repairs on this node now, for the notes of reports. */
  readonly silences: () => readonly SilenceInfo[];
  /** The values of this node that are filled into checks. */
  readonly values: () => NodeValues;
  /** The records of detached actions; absent without a state directory. */
  readonly detached?: Pick<DetachedActions, "remove" | "keepOnly"> | undefined;
  /** Runs key operations on this node's keyring. */
  readonly keys: { run(operation: KeyOperation, batchId: BatchId): Promise<Report> };
  /** Changes the tags of this node. */
  readonly changeTags: (batch: Batch, changes: readonly TagChange[]) => Promise<Outcome>;
  readonly trust: Pick<Trust, "authorize" | "contextOf">;
  /** Whether this node's own client sent a batch. */
  readonly isOwn: (batchId: BatchId) => boolean;
  readonly store: Pick<BatchStore, "keep">;
  /** Passes a report of this node to dissemination. */
  readonly report: (batchId: BatchId, report: LocalReport) => void;
  /** Reports this node's current phase to the origin of a roll-out. */
  readonly enterPhase: (batch: Batch, phase: Phase) => void;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Resolves with the outcome of a batch that must not run. Undefined if it is known that it may run. */
type PendingRefusal = ReturnType<EarlierBatches["findRefusal"]>;

/** Makes the report on a batch; `undefined` if it is left to the next session of the daemon. */
type Work = (signal: AbortSignal) => Promise<Report | undefined>;

/** A batch that waits or runs here. */
interface TrackedRun {
  readonly abort: AbortController;
  readonly ended: Promise<void>;
  /** What it is, for the batches that wait for it. */
  readonly nameSubject: () => string | undefined;
}

/**
 * Runs each batch that dissemination accepts for this node or releases, and reports on it. The queue
 * orders those that change the host; the runner limits how many checks run at once.
 */
export class BatchRuns {
  readonly #options: BatchRunsOptions;
  readonly #runs = new Map<BatchId, TrackedRun>();
  /** Batches whose reports the origin has not acknowledged. */
  readonly #unsettled = new Set<BatchId>();
  /** By batch: the last check that is being rechecked after an attached action. */
  readonly #rechecked = new Map<BatchId, Check>();
  readonly #away = new Map<BatchId, AwayReports>();
  readonly #unstored: UnstoredReports;
  readonly #starts: RunStarts;
  #allSettled: (() => void) | undefined;

  constructor(options: BatchRunsOptions) {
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
    const refusal = this.#options.earlier.findRefusal(batch, body);
    const reportStart = () => this.#options.report(batch.id, { state: "running" });
    // Report the start only after the origin has answered, or it would mistake this report for an earlier
    // session's.
    if (refusal === undefined) reportStart();
    else void refusal.then(reportStart);
    const work: Work = (signal) => this.#executeInOrder(batch, body, signal, { refusal });
    this.#track(batch, body, cancelled, work);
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
      this.#awayReports(batch.id).announce(run.detached.map(({ check }) => check));
      const body = readBody(batch.body);
      const work: Work = (signal) => this.#resumeInOrder(run, body, signal);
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
          : this.#executeInOrder(batch, body, signal, {
            wasQueued: true,
            refusal: this.#options.earlier.findRefusal(batch, body, { wasQueued: true }),
          });
      this.#options.report(batch.id, { state: "running" });
      this.#track(batch, body, batches.isCancelled(batch.id), work);
    }
  }

  /** The progress of a batch that runs here, or whose report the journal could not store yet. */
  progressInMemory(batchId: BatchId): MemberProgress | undefined {
    if (!this.#runs.has(batchId)) return this.#unstored.get(batchId);
    return { state: "running", ...this.#away.get(batchId)?.findWait() };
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
    const { clock, events, report } = this.#options;
    const { id: batchId } = batch;
    const startedMs = clock.nowMs();
    const worked = await work();
    const found = worked && withSilenceNotes(worked, body, this.#options.silences());
    const durationMs = Math.round(clock.nowMs() - startedMs);
    if (found === undefined) {
      // An action that is not detached may take the host down, too.
      const check = this.#rechecked.get(batchId);
      const detached = "checks" in body ? body.checks.filter(isDetached) : [];
      if (check) await this.#announceAbsence(batchId, [check, ...detached]);
      this.#endAwayReports(batchId);
      this.#runs.delete(batchId);
      return events.publish({ type: "batch_handed_over", batchId });
    }
    this.#endAwayReports(batchId);
    this.#rechecked.delete(batchId);
    const passed = reportPassed(found);
    const ended = { batch, passed, report: encodeReport(found), isChange: changesHost(body) };
    const stored = async () => {
      await this.#removeDetached(batchId, body);
      report(batchId, { state: "done", passed, report: ended.report });
    };
    this.#unsettled.add(batchId);
    const failure = await this.#record({ type: "finished", ...ended });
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

  /** Executes a batch; one that changes the host first waits for its turn. */
  async #executeInOrder(
    batch: Batch,
    body: ReadBody,
    signal: AbortSignal,
    { wasQueued = false, refusal }: { wasQueued?: boolean; refusal: PendingRefusal },
  ): Promise<Report | undefined> {
    const { events, queue } = this.#options;
    if (!changesHost(body)) {
      using gate = this.#makeGate(batch, body, { signal, refusal });
      const outcome = refusal && await refusal;
      if (outcome !== undefined) return refusalReport(body, outcome);
      const isEarly = body.type === "checks" && queue.status().waiting > 0;
      const report = await this.#execute(batch, body, { signal, gate });
      return withNotes(report, isEarly && report && !reportPassed(report) ? [RAN_EARLY] : []);
    }
    const expired = () => uniformReport(body, { status: "skipped", reason: EXPIRED });
    const start = this.#starts.open(batch.id, { wasQueued });
    using gate = this.#makeGate(batch, body, { signal, refusal, start });
    using entry = queue.enter(batch, signal, { refusal, wasQueued });
    if (entry.waits) events.publish({ type: "batch_waiting", batchId: batch.id });
    const turn = await awaitTurn(entry, gate);
    if (turn.type === "closed") return undefined;
    if (turn.type !== "start") {
      // As in `begin`, nothing is reported before the origin has answered.
      const refused = await refusal;
      if (refused !== undefined) return refusalReport(body, refused);
      if (turn.type === "skip") {
        return withNotes(uniformReport(body, turn.outcome), turn.notes ?? []);
      }
      return uniformReport(body, { status: "skipped", reason: String(signal.reason) });
    }
    if (signal.reason === EXPIRED) return expired();
    const failure = await (mayRestart(body) ? start.endWaiting() : start.begin());
    if (failure !== undefined) return uniformReport(body, { status: "error", reason: failure });
    const report = await entry.launch(() => this.#execute(batch, body, { signal, gate, start }));
    if (!start.hasBegun && this.#isLeftToNextSession(batch, report, signal)) {
      start.markWaiting();
      return undefined;
    }
    // A check that only warns would hide that its action has not run.
    if (signal.reason === EXPIRED && report && reportPassed(report)) return expired();
    return withNotes(report, turn.notes);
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
    { signal, refusal, start }: { signal: AbortSignal; refusal: PendingRefusal; start?: RunStart },
  ): Gate {
    const { ageMs, ages, ageClock, timers } = this.#options;
    const checks = body.type === "checks" ? body.checks : [];
    const report = (what: string | undefined, behind?: RunName) => {
      const blocker = behind?.id === undefined ? undefined : this.#runs.get(behind.id);
      this.#awayReports(batch.id).batchWaits(checks, what, blocker?.nameSubject());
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
      // As in `begin`, nothing is reported before the origin has answered.
      onWait: (...wait) => refusal ? void refusal.then(() => report(...wait)) : report(...wait),
    });
  }

  async #execute(
    batch: Batch,
    body: ReadBody,
    { signal, gate, start }: { signal: AbortSignal; gate: Gate; start?: RunStart },
  ): Promise<Report | undefined> {
    const { keys, runner, trust } = this.#options;
    try {
      trust.authorize(batch);
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      return uniformReport(body, errorOutcome(error));
    }
    switch (body.type) {
      case "unreadable":
        return uniformReport(body, {
          status: "error",
          reason: `unsupported: this node cannot read the batch: ${body.reason}`,
        });
      case "stored_dry_run":
        return uniformReport(body, {
          status: "error",
          reason: `this node lacks that version of schedule ${body.schedule}`,
        });
      case "keys":
        if (!signal.aborted) return await keys.run(body.operation, batch.id);
        return uniformReport(body, { status: "skipped", reason: String(signal.reason) });
      case "tags":
        if (signal.aborted) {
          return uniformReport(body, { status: "skipped", reason: String(signal.reason) });
        }
        return uniformReport(body, await this.#options.changeTags(batch, body.changes));
      case "checks":
      case "dry_run": {
        const checks = this.#filled(body.checks);
        const mode = body.type === "checks" ? "repair" : "dry_run";
        const showsFiles = body.type === "dry_run" && body.showsFiles;
        const context = { ...this.#contextOf(batch, signal), gate, allChecks: () => checks };
        const isPlan = mode === "dry_run" && batch.sender?.plan === true;
        // Nobody waits for the rest of a plan that a crash has interrupted, so only its report is stored.
        const journal = isPlan ? undefined : context.journal;
        const run = {
          ...context,
          journal,
          begin: start?.begin,
          checks,
          mode,
          showsFiles,
          isRollback: () => body.type === "dry_run" && body.isRollback === true,
          usesWitnesses: isPlan || isFolderCopy(body.checks, batch.sender),
        } as const;
        const work = async (hooks?: Pick<Run, "beforeAction">): Promise<Report | undefined> => {
          const results = await runner.run({ ...run, ...hooks });
          return results.length === checks.length ? { type: "checks", results } : undefined;
        };
        const guard = guardOf(body);
        if (guard === undefined) return await work();
        // The guard has its own time limits, and may drain this member before any check runs.
        gate.pass();
        const guarded = { ...run, ...this.#guardedPart(batch), guard, signal };
        return await this.#options.guarded.run(guarded, (beforeAction) => work({ beforeAction }));
      }
      default:
        return body satisfies never;
    }
  }

  async #resumeInOrder(run: ResumableRun, body: ReadBody, signal: AbortSignal): ReturnType<Work> {
    using _entry = this.#options.queue.resume(run.batch);
    const work = () => this.#resumeChecks(run, signal);
    if (body.type !== "checks" || body.guard === undefined) return await work();
    const { checks, guard } = body;
    const guarded = { ...this.#guardedPart(run.batch), checks, guard, signal };
    return await this.#options.guarded.resume(guarded, work);
  }

  #guardedPart(batch: Batch): Pick<GuardedRun, "id" | "target" | "enter"> {
    const { id, target } = batch;
    return { id, target, enter: (phase) => this.#options.enterPhase(batch, phase) };
  }

  async #resumeChecks(run: ResumableRun, signal: AbortSignal): Promise<Report | undefined> {
    const context = this.#contextOf(run.batch, signal);
    const { following } = run;
    const body = readBody(run.batch.body);
    const checks = following !== undefined && body.type === "checks" ? body.checks : [];
    const allChecks = () => this.#filled(body.type === "checks" ? body.checks : []);
    const ended = await Promise.all(run.detached.map((detached) => {
      const [check = detached.check] = this.#filled([detached.check]);
      return this.#options.runner.resume({ ...detached, check }, { ...context, allChecks }, checks);
    }));
    if (ended.includes(undefined)) return undefined;
    const final = (result: CheckResult) =>
      ended.find((one) => one?.check === result.check) ?? result;
    const results = run.results.map(final);
    if (following === undefined || body.type !== "checks") return { type: "checks", results };
    const all = await this.#options.runner.run({
      ...context,
      allChecks,
      checks: this.#filled(body.checks),
      mode: "repair",
      decided: results.filter(({ check }) => !following.includes(check)),
    });
    return all.length === results.length ? { type: "checks", results: all } : undefined;
  }

  #filled(checks: readonly Check[]): readonly Check[] {
    return fillChecks(checks, this.#options.values());
  }

  #contextOf(batch: Batch, signal: AbortSignal): RunContext {
    const { ageMs, clock, enterPhase, isOwn, origins, store, trust } = this.#options;
    const actionStarting = async (check: Check, found: CheckResult) => {
      if (batch.held) enterPhase(batch, isPlainReboot(check) ? "rebooting" : "changing");
      const outlives = isDetached(check) && this.#options.detached !== undefined;
      if (outlives) await this.#announceAbsence(batch.id, [check]);
      const detached = (outlives || !!check.recheckMs) && { detached: found };
      const why = await this.#record({
        type: "action_starting",
        batch,
        check: check.name,
        ...detached,
      });
      if (why === undefined) return;
      throw new StoreError(describeUnrecorded(why));
    };
    const commandStarting = async (check: Check) => {
      const why = await this.#record({ type: "command_starting", batch, check: check.name });
      return why && describeUnrecorded(why);
    };
    // No batch waits for a roll-out that it lacks, so one that a link has delayed must not look new.
    const delayMs = batch.held ? COPY_DELAY_MAX_MS : 0;
    const keep = (result: CheckResult) =>
      store.keep({ type: "check_ended", batchId: batch.id, result });
    const actionEnded = (check: Check, result: CheckResult) => {
      this.#rechecked.set(batch.id, check);
      store.keep({ type: "action_ended", batchId: batch.id, result });
    };
    const journal = {
      actionStarting,
      commandStarting,
      keep,
      ...(this.#options.detached && { actionEnded }),
    };
    return {
      ...trust.contextOf(batch, isOwn(batch.id)),
      id: batch.id,
      origin: origins.of(batch),
      sentAtMs: batch.issuedAtMs,
      rank: rankOf(batch),
      sentAtLocalMs: clock.nowMs() - (ageMs(batch.id) ?? Infinity) - delayMs,
      journal,
      onWait: (check, what) => this.#awayReports(batch.id).waits(check, what),
      signal,
    };
  }

  /** Reports that this node may be away; resolves when the origin acknowledges that, or at a timeout. */
  async #announceAbsence(batchId: BatchId, checks: readonly Check[]): Promise<void> {
    const { events, timers } = this.#options;
    const known = Promise.withResolvers<void>();
    const unsubscribe = events.on("detached_confirmed", (event) => {
      if (event.batchId === batchId) known.resolve();
    });
    this.#awayReports(batchId).announce(checks);
    await within(known.promise, ANNOUNCE_TIMEOUT_MS, timers);
    unsubscribe();
  }

  #awayReports(batchId: BatchId): AwayReports {
    const { report, timers } = this.#options;
    const reports = this.#away.get(batchId) ??
      new AwayReports((each) => report(batchId, each), timers);
    this.#away.set(batchId, reports);
    return reports;
  }

  #endAwayReports(batchId: BatchId): void {
    this.#away.get(batchId)?.close();
    this.#away.delete(batchId);
  }

  /** Writes a record; resolves with the reason if it could not be written. */
  #record(record: JournalRecord): Promise<string | undefined> {
    const answer = Promise.withResolvers<string | undefined>();
    this.#options.store.keep(record, (error) => answer.resolve(error?.message));
    return answer.promise;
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

/** A report with the same outcome for all checks of a batch. */
function uniformReport(body: ReadBody, outcome: Outcome): Report {
  switch (body.type) {
    case "unreadable":
    case "stored_dry_run":
      return { type: "batch", outcome };
    case "keys":
      return { type: "keys", outcome };
    case "tags":
      return tagsReport(body.changes, outcome);
    case "checks":
    case "dry_run":
      return {
        type: "checks",
        results: body.checks.map((check) => resultOf(check, { outcome, durationMs: 0 })),
      };
    default:
      return body satisfies never;
  }
}
