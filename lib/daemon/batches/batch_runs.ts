/**
 * Runs the batches that `tracked_batches.ts` has admitted and whose turn has come.
 * @module
 */
import { errorOutcome } from "../../checks/outcomes.ts";
import { type Batch, COPY_DELAY_MAX_MS } from "../../model/batch.ts";
import { isFolderCopy } from "../../model/description.ts";
import { guardOf, type ReadBody, readBody } from "../../model/body.ts";
import type { Check, CheckResult, Outcome } from "../../model/check.ts";
import { isDetached } from "../../checks/repairs/traits.ts";
import type { BatchId } from "../../model/id.ts";
import type { KeyOperation } from "../../model/key_operation.ts";
import { rankOf } from "../../model/precedence.ts";
import type { Phase } from "../../model/progress.ts";
import type { Report } from "../../model/report.ts";
import type { TagChange } from "../../model/tag_change.ts";
import type { OriginView } from "../../checks/check_type.ts";
import { fillChecks, type NodeValues } from "../../checks/variables/node.ts";
import { HostError, StoreError } from "../../base/errors.ts";
import type { LocalReport } from "../../gossip/batches/types.ts";
import type { DetachedActions } from "../../base/platform/host.ts";
import type { BatchStore, JournalRecord } from "../journal/batch_store.ts";
import type { ResumableRun } from "../journal/interrupted.ts";
import { ANNOUNCE_TIMEOUT_MS } from "../../base/limits.ts";
import { Gate } from "../../checks/runner/gate.ts";
import { isPlainReboot } from "../../checks/runner/actions/reboots.ts";
import { BASELINE } from "../../checks/runner/known_failures.ts";
import type { Runner } from "../../checks/runner/runner.ts";
import type { Run, RunContext } from "../../checks/runner/types.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import type { Trust } from "../../operations/security/trust.ts";
import { AwayReports } from "./away_reports.ts";
import type { DaemonEvents } from "../events.ts";
import type { GuardedRun, GuardedRuns } from "./guarded_runs.ts";
import { describeUnrecorded, type RunStart } from "./run_starts.ts";
import { uniformReport } from "./uniform_report.ts";
import { within } from "../../base/platform/on_abort.ts";

export interface BatchRunsOptions {
  readonly events: DaemonEvents;
  /** The nodes that sent the batches, as checks see them. */
  readonly origins: { of(batch: Batch): OriginView };
  readonly runner: Pick<Runner, "run" | "resume">;
  /** Time since the issue of a batch; `undefined` if it has expired. */
  readonly ageMs: (batchId: BatchId) => number | undefined;
  /** Runs the batches that have a guard. */
  readonly guarded: Pick<GuardedRuns, "run" | "resume">;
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

/** Runs the checks of a batch, or its other operation. The runner limits how many checks run at once. */
export class BatchRuns {
  readonly #options: BatchRunsOptions;
  /** By batch: the last check that is being rechecked after an attached action. */
  readonly #rechecked = new Map<BatchId, Check>();
  readonly #away = new Map<BatchId, AwayReports>();

  constructor(options: BatchRunsOptions) {
    this.#options = options;
  }

  /** Makes the report on a batch; `undefined` if it is left to the next session of the daemon. */
  async run(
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
          haste: isPlan ? BASELINE : undefined,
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

  /** Waits for the detached actions that an earlier session started, and starts none again. Resolves as `run`. */
  async resume(
    run: ResumableRun,
    body: ReadBody,
    signal: AbortSignal,
  ): Promise<Report | undefined> {
    this.#awayReports(run.batch.id).announce(run.detached.map(({ check }) => check));
    const work = () => this.#resumeChecks(run, signal);
    if (body.type !== "checks" || body.guard === undefined) return await work();
    const { checks, guard } = body;
    const guarded = { ...this.#guardedPart(run.batch), checks, guard, signal };
    return await this.#options.guarded.resume(guarded, work);
  }

  /** Tells the origin what a batch waits for, or with `undefined` that the wait is over. */
  reportWait(batchId: BatchId, ...wait: Parameters<AwayReports["batchWaits"]>): void {
    this.#awayReports(batchId).batchWaits(...wait);
  }

  /** What a batch waits for, if its origin was told. */
  findWait(batchId: BatchId): ReturnType<AwayReports["findWait"]> | undefined {
    return this.#away.get(batchId)?.findWait();
  }

  /** Call this before `end` if a batch is left to the next session. */
  async handOver(batchId: BatchId, body: ReadBody): Promise<void> {
    // An action that is not detached may take the host down, too.
    const check = this.#rechecked.get(batchId);
    const detached = "checks" in body ? body.checks.filter(isDetached) : [];
    if (check) await this.#announceAbsence(batchId, [check, ...detached]);
  }

  /** Call this when a batch has ended in this session. */
  end(batchId: BatchId): void {
    this.#away.get(batchId)?.close();
    this.#away.delete(batchId);
    this.#rechecked.delete(batchId);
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
      const why = await this.record({
        type: "action_starting",
        batch,
        check: check.name,
        ...detached,
      });
      if (why === undefined) return;
      throw new StoreError(describeUnrecorded(why));
    };
    const commandStarting = async (check: Check) => {
      const why = await this.record({ type: "command_starting", batch, check: check.name });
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

  /** Writes a record; resolves with the reason if it could not be written. */
  record(record: JournalRecord): Promise<string | undefined> {
    const answer = Promise.withResolvers<string | undefined>();
    this.#options.store.keep(record, (error) => answer.resolve(error?.message));
    return answer.promise;
  }
}
