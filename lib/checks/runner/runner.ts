/**
 * The pipeline that runs checks. Each check passes these steps, of which only the first two know its type:
 *
 * 1. Authorize and probe (`deciding.ts`), after its dependencies and its `only_if`.
 * 2. Plan (`planning.ts`): derive the operations of its repair from what the probe saw.
 * 3. Prepare (`change/`): wait for its locks, its artifacts, the repair limits and the drain.
 * 4. Act (`acting.ts`): record the start, and then run the plan and the action.
 * 5. Judge and report (`judging.ts`): probe again, and pass the result to the journal and the caller.
 *
 * Steps 3 to 5 are a _change_. A service and the checks that it subscribes to form one change together
 * (`change/group.ts`). Any other check is a change by itself (`change/single.ts`). A simple check that
 * passes may skip all steps (`shortcut.ts`).
 *
 * Invariants:
 * - An action starts only after its start is in the audit log and durable in the journal, if the run has
 *   them.
 * - An action runs at most once in a run. After a crash it is awaited or reported as interrupted, and that
 *   run never restarts it. A later run may run it again.
 * - Only the mode `repair` runs actions and built-in repairs. A dry run may refresh the package index.
 * - Locks are taken in one fixed order (`locks.ts`).
 * - Every result and audit entry passes the run's redactor before it is stored or leaves the member.
 * - An invalid check, or one whose probe the policy forbids, gets the outcome `error`, and does not abort the
 *   run. If only the action is forbidden, the probe runs and the action is `refused`.
 * @module
 */
import { join } from "@std/path";
import { BoundedMap } from "../../base/bounded_map.ts";
import { hasFileTemplate } from "../templates/packed.ts";
import { Prober } from "../probe.ts";
import {
  findManagedPath,
  followsUpgrade,
  isUpgradeStep,
  leavesRestarts,
  precedesRestart,
} from "../repairs/traits.ts";
import type { UnitState } from "../repairs/units.ts";
import { type Revealed, Secrets } from "../secrets/secrets.ts";
import { Slots } from "../slots.ts";
import { Witnesses } from "../witnesses/witnesses.ts";
import { withChangeOrder } from "../../model/change_groups.ts";
import { type Check, type CheckResult, isSuccess } from "../../model/check.ts";
import { dependencyOrder } from "../../model/dependencies.ts";
import { LinkedAbort, untilAborted } from "../../base/platform/on_abort.ts";
import { endAction, INTERRUPTED, sweep } from "./actions/acting.ts";
import { checkProblem } from "./authorize.ts";
import { UnendedChanges } from "./change/changes.ts";
import { GroupChanges } from "./change/group.ts";
import { decideInterrupted } from "./change/interrupted.ts";
import { ReviewedWrites } from "./change/reviewed_writes.ts";
import { resumeAlone } from "./change/single.ts";
import { listUnits } from "./change/states.ts";
import { Units } from "./change/units.ts";
import { withIdOrder } from "./id_order.ts";
import { NodeLocks, TaskLocks } from "./locks.ts";
import { DetachedRunner, type ResumedCheck } from "./actions/detached.ts";
import { commandResult } from "./actions/detached_command.ts";
import { FileTemplates } from "./file_templates.ts";
import { judge, report, reportProvisional } from "./judging.ts";
import { watchForeground } from "./actions/foreground.ts";
import { Owed } from "./actions/owed.ts";
import { Dependencies } from "./preconditions.ts";
import { isWhollySecret } from "./confidential.ts";
import { quotesPrograms, RunRedactor } from "./redaction.ts";
import { SharedCalls } from "./shared_calls.ts";
import { isBulkRun, Shortcut } from "./shortcut.ts";
import {
  hashFingerprint,
  isClosed,
  makeProbe,
  type RunnerOptions,
  type RunnerParts,
  type Task,
} from "./task.ts";
import type { Run, RunContext } from "./types.ts";
import { RetainedFiles } from "./change/retained.ts";
import { ServiceForecast } from "./change/forecast.ts";
import type { HostChanges } from "./host_changes.ts";
import { listServiceStarts, type ServiceStarts } from "../probes/service_starts.ts";
import { readUnitPorts, type UnitPorts } from "../probes/sockets.ts";
import { type CrashLog, readServiceLog } from "./change/service_log.ts";

/** How many changes that have cut this member off are remembered. */
const LOCKOUTS_MAX = 100;

/** Executes all runs of one node. */
export class Runner {
  readonly #pipeline: RunnerParts;
  readonly #locks: NodeLocks;
  readonly #templates: FileTemplates;
  readonly #closing = new AbortController();

  /** What the runs with `retain` have replaced. */
  readonly retained: RetainedFiles;

  constructor(options: RunnerOptions) {
    this.#locks = new NodeLocks(options);
    this.#templates = new FileTemplates(options);
    const owed = new Owed(options.owedActions, options.serviceChanges);
    const shared = { ...options, owed, units: new Units(options), closing: this.#closing.signal };
    this.#pipeline = {
      ...shared,
      lostPeers: new BoundedMap({ max: LOCKOUTS_MAX }),
      prober: new Prober(options),
      witnesses: new Witnesses(options.clock),
      secrets: new Secrets(options.readSecrets),
      checkSlots: new Slots({ count: options.maxParallel }),
      changes: new UnendedChanges(shared),
      detached: new DetachedRunner(options.detached, this.#closing.signal),
    };
    this.retained = new RetainedFiles(this.#pipeline);
  }

  /**
   * Resolves with the results in the order of the checks. A check that cannot run has the outcome
   * `error`. A check whose action has started may have no result if the runner is closed
   * before it is decided: the next session of the daemon must `resume` it. Rejects only if `onResult` throws.
   */
  async run(run: Run): Promise<readonly CheckResult[]> {
    using stop = new LinkedAbort([this.#closing.signal, run.signal]);
    const checks = withChangeOrder(run.mode === "repair" ? withIdOrder(run.checks) : run.checks);
    const { mode } = run;
    const dependencies = new Dependencies(checks, run.isAccepted);
    const calls = new SharedCalls(this.#pipeline.timers, { isDryRun: mode === "dry_run" });
    const parts = { mode, dependencies, calls };
    const allChecks = () => run.allChecks?.() ?? checks;
    const managedPaths = () => listManagedPaths(allChecks());
    const decided = new Map(run.decided?.map((result) => [result.check, result]));
    const upgradeSteps = checks.filter(isUpgradeStep);
    const results: CheckResult[] = [];
    const redactor = new RunRedactor(allChecks);
    const forecast = new ServiceForecast(checks, this.#pipeline.units);
    const reviews = new ReviewedWrites(checks);
    const stopping = stop.signal;
    const isBulk = isBulkRun(run);
    const tasks: Promise<Task>[] = [];
    const makeTask = (index: number) => {
      const sent = checks[index]!;
      const mayChange = mode === "repair" && !decided.has(sent.name);
      const locks = new TaskLocks(this.#locks, { run, check: sent, stopping, mayChange });
      return this.#makeTask(sent, mayChange, {
        ...{ run, redactor, index, locks, stopping, managedPaths, allChecks, isBulk, reviews },
        precedesRestart: mode === "repair" && precedesRestart(sent, upgradeSteps),
        leavesRestarts: leavesRestarts(sent, checks),
        describeServiceSteps: () => forecast.describe(sent),
      });
    };
    const taskAt = (index: number) => {
      tasks[index] ??= makeTask(index);
      return tasks[index];
    };
    const indexes = new Map(checks.map(({ name }, index) => [name, index]));
    const taskOf = (name: string) => taskAt(indexes.get(name)!);
    const { order } = dependencyOrder(checks);
    const undecided = order.map((index) => checks[index]!).filter(({ name }) => !decided.has(name));
    using shortcut = new Shortcut(this.#pipeline, run, undecided, stopping);
    // Checks join the lock queues now, in dependency order, so that none depends on a check queued behind it.
    for (const index of order) {
      if (!shortcut.applies(checks[index]!)) tasks[index] = makeTask(index);
    }
    const changes = new GroupChanges({ ...parts, checks, taskOf });
    // The lines of a confidential template can be redacted only after it is rendered.
    const templates = checks.filter((check) => isWhollySecret({ check }) && hasFileTemplate(check))
      .map(({ name }) => taskOf(name));
    const runTask = async (index: number) => {
      const task = await taskAt(index);
      const { check: sent, locks } = task;
      if (templates.length > 0 && quotesPrograms(sent)) await Promise.all(templates);
      const probing = shortcut.findWait(sent);
      if (probing !== undefined) await probing;
      const earlier = decided.get(sent.name);
      const found = earlier ?? await changes.decide(task);
      const result = earlier ?? (isPostponed(task, checks, found) ? undefined : found);
      const reviewing = reviews.finish(sent.name, result);
      if (reviewing !== undefined) await reviewing;
      const known = result && reviews.amend(result);
      const review = reviews.findWait(sent.name);
      if (known !== undefined) locks.decided(known);
      task.share?.[Symbol.dispose]();
      locks[Symbol.dispose]();
      dependencies.decided(sent.name, known?.outcome);
      if (result === undefined) return;
      if (review !== undefined) {
        reportProvisional(task, result);
        await review;
      }
      results[index] = earlier ?? report(task, reviews.amend(result));
    };
    const tryShortcut = async (index: number) => {
      const passed = await shortcut.pass(checks[index]!);
      if (passed === undefined) return await runTask(index);
      dependencies.decided(passed.check, passed.outcome);
      results[index] = passed;
      await reviews.finish(passed.check, passed);
    };
    await Promise.all(order.map((index) => index in tasks ? runTask(index) : tryShortcut(index)));
    return results.filter((result) => result !== undefined);
  }

  /**
   * Resumes a check whose action an earlier session started. Waits for the action and for the end of the
   * boot, and resolves with the result; with `undefined` if the runner is closed first. `checks` are the
   * checks of its run, if that run continues afterwards.
   */
  async resume(
    resumed: ResumedCheck,
    run: RunContext,
    checks: readonly Check[] = [],
  ): Promise<CheckResult | undefined> {
    const { detached, policy, checkSlots } = this.#pipeline;
    const { check: sent, index, found, hasRebooted = false } = resumed;
    using stop = new LinkedAbort([this.#closing.signal, run.signal]);
    const stopping = stop.signal;
    using locks = new TaskLocks(this.#locks, { run, check: sent, stopping, mayChange: true });
    locks.resume(found);
    const allChecks = () => run.allChecks?.() ?? checks;
    const task = await this.#makeTask(sent, true, {
      ...{ run, redactor: new RunRedactor(allChecks), index, locks, stopping, hasRebooted },
      managedPaths: () => listManagedPaths(allChecks()),
      precedesRestart: precedesRestart(sent, checks),
    });
    const { check, revealed } = task;
    if (check.isFollowed) {
      const all = withChangeOrder(allChecks());
      const taskOf = (name: string) =>
        this.#makeIdleTask(task, all.find((it) => it.name === name)!);
      const result = await decideInterrupted(task, found, { checks: all, taskOf });
      locks.decided(result);
      return report(task, result);
    }
    const waits = found.action === undefined && detached.runs(check);
    using slot = checkSlots.slot(run);
    const findProbe = () => checkProblem(revealed, policy) ? undefined : makeProbe(task, slot);
    const action = waits
      ? await watchForeground(
        task,
        findProbe,
        (beforeTimeout) => detached.wait(run.id ?? "", resumed, run.signal, beforeTimeout),
      )
      : found.action ?? INTERRUPTED;
    locks.endAction();
    locks.releaseHost();
    if (action === undefined) return undefined;
    if (check.action === undefined) return report(task, commandResult(revealed, action));
    if (waits) await resumeAlone(task, action);
    const acted = found.action ? found : endAction(task, found, action);
    const { boot } = this.#pipeline;
    if (boot && !stopping.aborted) await untilAborted(boot.finished(), stopping);
    if (isClosed(task)) return undefined;
    const probe = findProbe();
    const result = probe ? await judge(task, probe, acted) : acted;
    if (result !== undefined) locks.decided(result);
    return result && report(task, result);
  }

  /** Whether a check is valid, and the node's policy allows its probe. */
  async allows(check: Check): Promise<boolean> {
    const revealed = await this.#reveal(check, { acts: false }, this.#closing.signal);
    return checkProblem(revealed, this.#pipeline.policy) === undefined;
  }

  /** The patches and reboots of this host. */
  get upkeep(): Pick<HostChanges, "listUpkeep" | "onUpkeep"> {
    return this.#locks.host;
  }

  /** As `readUnitPorts`. */
  readPorts(unit: string): Promise<UnitPorts> {
    return this.#pipeline.units.ask((context) => readUnitPorts(unit, context));
  }

  /** As `listServiceStarts`; by default for all services. */
  listServiceStarts(units: readonly string[] = ["*.service"]): Promise<ServiceStarts> {
    return this.#pipeline.units.ask((context) => listServiceStarts(units, context));
  }

  /** The state of a unit; `undefined` during its change or rollback. Rejects with `HostError`. */
  async readUnit(unit: string): Promise<UnitState | undefined> {
    const { changes, units } = this.#pipeline;
    const isChanging = () =>
      changes.listUnended().some((it) => listUnits(it.record).includes(unit));
    const state = isChanging() ? undefined : await units.read(unit);
    return isChanging() ? undefined : state;
  }

  /** The journal of the service of one of a run's checks since a Unix time, redacted as in its change. */
  async readCrashLog(
    run: Omit<Run, "mode">,
    { check, unit, sinceMs }: { check: string; unit: string; sinceMs: number },
  ): Promise<CrashLog> {
    const checks = withChangeOrder(run.checks);
    const redactor = new RunRedactor(() => checks);
    const parts = { run, redactor, stopping: this.#closing.signal };
    // The redactor learns the secrets and the confidential files from the tasks.
    const tasks = await Promise.all(checks.map((each) => this.#makeIdleTask(parts, each)));
    const task = tasks.find((each) => each.check.name === check)!;
    const untilMs = this.#pipeline.clock.wallMs();
    const { output, exit } = await readServiceLog({ task, unit }, { sinceMs, untilMs });
    return { ...redactor.serviceOutput(task, redactor.audience([task]), output), unit, exit };
  }

  /** Removes the temporary files that the writers of an earlier session have left. Never rejects. */
  sweep(): Promise<void> {
    return sweep(this.#pipeline);
  }

  /**
   * Starts nothing from now on: further checks are `skipped` and further actions `refused`, with
   * `reason`. Running actions continue; detached ones are no longer waited for.
   */
  close(reason: string): void {
    this.#closing.abort(reason);
    this.#pipeline.replaced?.close();
  }

  async #makeTask(
    sent: Check,
    mayChange: boolean,
    parts: Omit<Task, "pipeline" | "check" | "revealed">,
  ): Promise<Task> {
    const revealed = await this.#reveal(
      sent,
      { acts: mayChange && sent.action !== undefined, versions: parts.run.secretVersions },
      parts.stopping,
      parts.run.schedule,
    );
    const { redactor, run: given } = parts;
    redactor.add(revealed);
    given.limits?.noteFingerprint(sent.name, () => hashFingerprint({ revealed }));
    const run = { ...given, ...given.audit && { audit: redactor.audit(given.audit) } };
    const task = { ...parts, run, pipeline: this.#pipeline, check: revealed.check, revealed };
    parts.locks.fill(revealed, (result) => redactor.result(task, result));
    return task;
  }

  /** Creates a task in the same run as another task, for a check that is only probed and takes no locks. */
  #makeIdleTask(
    { run, redactor, stopping }: Pick<Task, "run" | "redactor" | "stopping">,
    check: Check,
  ): Promise<Task> {
    const locks = new TaskLocks(this.#locks, { run, check, stopping, mayChange: false });
    return this.#makeTask(check, false, { run, redactor, index: 0, locks, stopping });
  }

  /** Renders the template of a check, and then fills in its secrets. Never rejects. */
  #reveal(
    check: Check,
    options: Parameters<Secrets["reveal"]>[1],
    signal: AbortSignal,
    schedule?: string,
  ): Promise<Revealed> {
    const reveal = (filled: Check) => this.#pipeline.secrets.reveal(filled, options);
    const withSecrets = async (filled: Check) => (await reveal(filled)).real;
    if (!hasFileTemplate(check)) return reveal(check);
    const memory = this.#pipeline.memories?.forCheck(schedule, check.name);
    return this.#templates.fill(check, signal, { memory, withSecrets }).then(reveal);
  }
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

function listManagedPaths(checks: readonly Check[]): string[] {
  return checks.flatMap((check) => {
    const managed = check.skip ? undefined : findManagedPath(check);
    if (managed === undefined || managed.extent === "absence") return [];
    const simplified = join(managed.path, ".");
    // After a link, `..` leads elsewhere.
    return managed.path.includes("/../") ? [simplified, managed.path] : simplified;
  });
}
