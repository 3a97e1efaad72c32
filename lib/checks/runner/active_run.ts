/**
 * One run in progress: queues its checks for their locks, takes each through the pipeline, and collects the results.
 * @module
 */
import { withChangeOrder } from "../../model/change_groups.ts";
import { type Check, type CheckResult, isSuccess } from "../../model/check.ts";
import { dependencyOrder } from "../../model/dependencies.ts";
import { isChangingCommand } from "../effects.ts";
import {
  followsUpgrade,
  isUpgradeStep,
  leavesRestarts,
  precedesRestart,
} from "../repairs/traits.ts";
import { hasFileTemplate } from "../templates/packed.ts";
import { ServiceForecast } from "./change/forecast.ts";
import { GroupChanges } from "./change/group.ts";
import { ReviewedWrites } from "./change/reviewed_writes.ts";
import { isWhollySecret } from "./confidential.ts";
import type { SharedByRun } from "./deciding.ts";
import { withIdOrder } from "./id_order.ts";
import { report, reportProvisional } from "./judging.ts";
import { TaskLocks } from "./locks.ts";
import { runPipeline } from "./pipeline.ts";
import { Dependencies } from "./preconditions.ts";
import { quotesPrograms, RunRedactor } from "./redaction.ts";
import { SharedCalls } from "./shared_calls.ts";
import { isBulkRun, Shortcut } from "./shortcut.ts";
import { isClosed, type Task } from "./task.ts";
import { listManagedPaths, type TaskFactory } from "./task_factory.ts";
import type { Run } from "./types.ts";

/** A run from its start to its results. Its checks are known by their index in `#checks`. */
export class ActiveRun implements Disposable {
  readonly #factory: TaskFactory;
  readonly #run: Run;
  readonly #stopping: AbortSignal;
  readonly #checks: readonly Check[];
  /** The indexes of the checks, each after those that it depends on. */
  readonly #order: readonly number[];
  readonly #indexes: ReadonlyMap<string, number>;
  /** By check: the result that an earlier session of the daemon has left. */
  readonly #earlier: ReadonlyMap<string, CheckResult>;
  readonly #upgradeSteps: readonly Check[];
  readonly #isBulk: boolean;
  readonly #shared: SharedByRun;
  readonly #redactor: RunRedactor;
  readonly #forecast: ServiceForecast;
  readonly #reviews: ReviewedWrites;
  readonly #shortcut: Shortcut;
  readonly #groups: GroupChanges;
  /** A check that passes by the shortcut gets no task. */
  readonly #tasks: Promise<Task>[] = [];
  /** The tasks with a confidential template. Its lines can be redacted only after it is rendered. */
  readonly #secretTemplates: readonly Promise<Task>[];
  readonly #results: CheckResult[] = [];

  /** The checks join the queues of their locks at once, so runs get the locks in the order of their starts. */
  constructor(factory: TaskFactory, run: Run, stopping: AbortSignal) {
    const { pipeline } = factory;
    const { mode } = run;
    const checks = withChangeOrder(mode === "repair" ? withIdOrder(run.checks) : run.checks);
    this.#factory = factory;
    this.#run = run;
    this.#stopping = stopping;
    this.#checks = checks;
    this.#order = dependencyOrder(checks).order;
    this.#indexes = new Map(checks.map(({ name }, index) => [name, index]));
    this.#earlier = new Map(run.decided?.map((result) => [result.check, result]));
    this.#upgradeSteps = checks.filter(isUpgradeStep);
    this.#isBulk = isBulkRun(run);

    const dependencies = new Dependencies(checks, run.isAccepted);
    const calls = new SharedCalls(pipeline.timers, { isDryRun: mode === "dry_run" });
    this.#shared = { mode, checks, dependencies, calls };
    this.#redactor = new RunRedactor(this.#listAllChecks);
    const taskOf = (name: string) => this.#getTask(this.#indexes.get(name)!);
    this.#forecast = new ServiceForecast({ checks, taskOf }, pipeline.units);
    this.#reviews = new ReviewedWrites(checks);
    const ordered = this.#order.map((index) => checks[index]!);
    const undecided = ordered.filter(({ name }) => !this.#earlier.has(name));
    this.#shortcut = new Shortcut(pipeline, run, undecided, stopping);

    // In the order of the dependencies, no check depends on one that is queued behind it.
    for (const index of this.#order) {
      if (!this.#shortcut.applies(checks[index]!)) this.#tasks[index] = this.#makeTask(index);
    }
    this.#groups = new GroupChanges({ ...this.#shared, taskOf });
    this.#secretTemplates = checks.filter(hasSecretTemplate).map(({ name }) => taskOf(name));
  }

  /** Runs all checks, and resolves with their results in the order of the checks. */
  async finish(): Promise<readonly CheckResult[]> {
    await Promise.all(
      this.#order.map((index) =>
        index in this.#tasks ? this.#runCheck(index) : this.#tryShortcut(index)
      ),
    );
    return this.#results.filter((result) => result !== undefined);
  }

  [Symbol.dispose](): void {
    this.#shortcut[Symbol.dispose]();
  }

  /** Passes a simple check without a task, or else runs it like any other. */
  async #tryShortcut(index: number): Promise<void> {
    const passed = await this.#shortcut.pass(this.#checks[index]!);
    if (passed === undefined) return await this.#runCheck(index);
    this.#shared.dependencies.decided(passed.check, passed.outcome);
    this.#results[index] = passed;
    await this.#reviews.finish(passed.check, passed);
  }

  /** Waits until a check may start, decides it, releases its locks, and reports its result. */
  async #runCheck(index: number): Promise<void> {
    const task = await this.#getTask(index);
    const { check } = task;
    // The output of a program may quote a confidential template, which the redactor must know by then.
    if (this.#secretTemplates.length > 0 && quotesPrograms(check)) {
      await Promise.all(this.#secretTemplates);
    }
    const shortcutProbes = this.#shortcut.findWait(check);
    if (shortcutProbes !== undefined) await shortcutProbes;

    const earlier = this.#earlier.get(check.name);
    const result = earlier ?? await this.#decide(task);
    const hasActed = result?.action !== undefined && result.action.end.type !== "refused";
    if (this.#run.mode === "repair" && (hasActed || isChangingCommand(check))) {
      task.pipeline.failures.forget();
    }
    // Tools such as systemd review written files together. The last writer runs the review, while it has its locks.
    const dueReviews = this.#reviews.finish(check.name, result);
    if (dueReviews !== undefined) await dueReviews;
    const laterReview = this.#reviews.findWait(check.name);
    this.#release(task, result && this.#reviews.amend(result));
    if (result === undefined) return;

    // A review of several written files may still roll this one back.
    if (laterReview !== undefined) {
      reportProvisional(task, result);
      await laterReview;
    }
    this.#results[index] = earlier ?? report(task, this.#reviews.amend(result));
  }

  /** Resolves with the result of a check; with `undefined` if the next session must decide it. */
  async #decide(task: Task): Promise<CheckResult | undefined> {
    const groups = this.#groups;
    task.findAwaited = () => groups.findAwaited(task);
    const result = await groups.findResult(task) ?? await runPipeline(task, this.#shared);
    if (groups.isUnendedFor(task)) task.run.limits?.noteTentative(task.check.name);
    return isPostponed(task, this.#checks, result) ? undefined : result;
  }

  /** Lets the checks go on that wait for this one, or for its locks. */
  #release({ check, locks, share }: Task, result: CheckResult | undefined): void {
    if (result !== undefined) locks.decided(result);
    share?.[Symbol.dispose]();
    locks[Symbol.dispose]();
    this.#shared.dependencies.decided(check.name, result?.outcome);
  }

  #getTask(index: number): Promise<Task> {
    this.#tasks[index] ??= this.#makeTask(index);
    return this.#tasks[index];
  }

  #makeTask(index: number): Promise<Task> {
    const run = this.#run;
    const stopping = this.#stopping;
    const check = this.#checks[index]!;
    const mayChange = run.mode === "repair" && !this.#earlier.has(check.name);
    return this.#factory.make(check, {
      run,
      index,
      stopping,
      locks: new TaskLocks(this.#factory.locks, { run, check, stopping, mayChange }),
      redactor: this.#redactor,
      reviews: this.#reviews,
      isBulk: this.#isBulk,
      allChecks: this.#listAllChecks,
      managedPaths: () => listManagedPaths(this.#listAllChecks()),
      precedesRestart: run.mode === "repair" && precedesRestart(check, this.#upgradeSteps),
      leavesRestarts: leavesRestarts(check, this.#checks),
      describeServiceSteps: (plan) => this.#forecast.describe(check, plan),
    });
  }

  readonly #listAllChecks = (): readonly Check[] => this.#run.allChecks?.() ?? this.#checks;
}

function hasSecretTemplate(check: Check): boolean {
  return isWhollySecret({ check }) && hasFileTemplate(check);
}

/** Whether a check that waited for a package upgrade is left to the next session, which runs it again. */
function isPostponed(
  task: Task,
  checks: readonly Check[],
  result: CheckResult | undefined,
): boolean {
  if (result === undefined || !isClosed(task) || isSuccess(result.outcome)) return false;
  const hasActed = result.action !== undefined && result.action.end.type !== "refused";
  return !hasActed && !!task.run.journal?.actionEnded && followsUpgrade(task.check, checks);
}
