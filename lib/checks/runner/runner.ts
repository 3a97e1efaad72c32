/**
 * The entry to the checks of a node: starts a run (`active_run.ts`), or resumes an action that an earlier session
 * of the daemon has started. `pipeline.ts` has the five steps of each check, and their invariants.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { LinkedAbort, untilAborted } from "../../base/platform/on_abort.ts";
import { withChangeOrder } from "../../model/change_groups.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import { type Probe, Prober } from "../probe.ts";
import { DockerSession } from "../probes/docker/session.ts";
import { precedesRestart } from "../repairs/traits.ts";
import { Secrets } from "../secrets/secrets.ts";
import { Slots } from "../slots.ts";
import { Witnesses } from "../witnesses/witnesses.ts";
import { endAction, INTERRUPTED, sweep } from "./actions/acting.ts";
import { DetachedRunner, type ResumedCheck } from "./actions/detached.ts";
import { commandResult } from "./actions/detached_command.ts";
import { watchForeground } from "./actions/foreground.ts";
import { Owed } from "./actions/owed.ts";
import { ActiveRun } from "./active_run.ts";
import { KnownFailures } from "./known_failures.ts";
import { checkProblem } from "./authorize.ts";
import { UnendedChanges } from "./change/changes.ts";
import { decideInterrupted } from "./change/interrupted.ts";
import { RetainedFiles } from "./change/retained.ts";
import { resumeAlone } from "./change/single.ts";
import { Units } from "./change/units.ts";
import type { HostChanges } from "./host_changes.ts";
import { judge, report } from "./judging.ts";
import { TaskLocks } from "./locks.ts";
import { RunRedactor } from "./redaction.ts";
import { HostServiceReader } from "./service_reader.ts";
import { isClosed, makeProbe, type RunnerOptions, type RunnerParts, type Task } from "./task.ts";
import { listManagedPaths, TaskFactory } from "./task_factory.ts";
import type { Run, RunContext } from "./types.ts";

/** How many changes that have cut this member off are remembered. */
const LOCKOUTS_MAX = 100;

/** Executes all runs of one node. */
export class Runner {
  readonly #pipeline: RunnerParts;
  readonly #tasks: TaskFactory;
  readonly #closing = new AbortController();

  /** What the runs with `retain` have replaced. */
  readonly retained: RetainedFiles;
  readonly services: HostServiceReader;

  constructor(options: RunnerOptions) {
    const owed = new Owed(options.owedActions, options.serviceChanges);
    const docker = new DockerSession(options);
    const units = new Units({ ...options, docker });
    const shared = { ...options, owed, units, docker, closing: this.#closing.signal };
    const prober = new Prober({ ...options, docker });
    this.#pipeline = {
      ...shared,
      lostPeers: new BoundedMap({ max: LOCKOUTS_MAX }),
      prober,
      failures: new KnownFailures(prober, options.clock),
      witnesses: new Witnesses(options.clock),
      secrets: new Secrets(options.readSecrets),
      checkSlots: new Slots({ count: options.maxParallel }),
      changes: new UnendedChanges(shared),
      detached: new DetachedRunner(options.detached, this.#closing.signal),
    };
    this.#tasks = new TaskFactory(options, this.#pipeline);
    this.retained = new RetainedFiles(this.#pipeline);
    this.services = new HostServiceReader(this.#tasks);
  }

  /**
   * Resolves with the results in the order of the checks. A check that cannot run has the outcome
   * `error`. A check whose action has started may have no result if the runner is closed
   * before it is decided: the next session of the daemon must `resume` it. Rejects only if `onResult` throws.
   */
  async run(run: Run): Promise<readonly CheckResult[]> {
    using stop = new LinkedAbort([this.#closing.signal, run.signal]);
    using active = new ActiveRun(this.#tasks, run, stop.signal);
    return await active.finish();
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
    const { check: sent, index, found, hasRebooted = false } = resumed;
    using stop = new LinkedAbort([this.#closing.signal, run.signal]);
    const stopping = stop.signal;
    using locks = new TaskLocks(this.#tasks.locks, { run, check: sent, stopping, mayChange: true });
    locks.resume(found);
    const allChecks = () => run.allChecks?.() ?? checks;
    const task = await this.#tasks.make(sent, {
      ...{ run, redactor: new RunRedactor(allChecks), index, locks, stopping, hasRebooted },
      managedPaths: () => listManagedPaths(allChecks()),
      precedesRestart: precedesRestart(sent, checks),
    });
    // A check that a service subscribes to was interrupted as a part of that service's change.
    if (task.check.isFollowed) {
      const all = withChangeOrder(allChecks());
      const taskOf = (name: string) =>
        this.#tasks.makeIdle(task, all.find((it) => it.name === name)!);
      const result = await decideInterrupted(task, found, { checks: all, taskOf });
      locks.decided(result);
      return report(task, result);
    }
    using slot = this.#pipeline.checkSlots.slot(run);
    const findProbe = () =>
      checkProblem(task.revealed, this.#pipeline.policy) ? undefined : makeProbe(task, slot);
    return await this.#resumeAction(task, resumed, findProbe);
  }

  /** Finds out how the action of a single check has ended, and judges the check. The result is as in `resume`. */
  async #resumeAction(
    task: Task,
    resumed: ResumedCheck,
    findProbe: () => Probe | undefined,
  ): Promise<CheckResult | undefined> {
    const { detached, boot } = this.#pipeline;
    const { run, check, revealed, locks, stopping } = task;
    const { found } = resumed;

    // The end of the action is recorded already, or it is detached and may still run, or it was interrupted.
    const mayStillRun = found.action === undefined && detached.runs(check);
    const action = mayStillRun
      ? await watchForeground(
        task,
        findProbe,
        (beforeTimeout) => detached.wait(run.id ?? "", resumed, run.signal, beforeTimeout),
      )
      : found.action ?? INTERRUPTED;
    locks.endAction();
    locks.releaseHost();
    if (action === undefined) return undefined;
    const isDetachedCommand = check.action === undefined;
    if (isDetachedCommand) return report(task, commandResult(revealed, action));
    if (mayStillRun) await resumeAlone(task, action);
    const acted = found.action ? found : endAction(task, found, action);

    // The action may have rebooted the host, so probe again only after the boot.
    if (boot && !stopping.aborted) await untilAborted(boot.finished(), stopping);
    if (isClosed(task)) return undefined;
    const probe = findProbe();
    const result = probe ? await judge(task, probe, acted) : acted;
    if (result !== undefined) locks.decided(result);
    return result && report(task, result);
  }

  /** Whether a check is valid, and the node's policy allows its probe. */
  async allows(check: Check): Promise<boolean> {
    const revealed = await this.#tasks.reveal(check, {}, this.#closing.signal);
    return checkProblem(revealed, this.#pipeline.policy) === undefined;
  }

  /** The patches and reboots of this host. */
  get upkeep(): Pick<HostChanges, "listUpkeep" | "onUpkeep"> {
    return this.#tasks.locks.host;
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
    this.#pipeline.docker.forget();
  }
}
