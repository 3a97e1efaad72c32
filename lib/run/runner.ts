/**
 * The pipeline of a run. Each check passes these steps:
 *
 * 1. authorize: the check is valid, and the node's policy and the run allow its commands;
 * 2. check: after its dependencies and its `only_if`; one that installs updates, with new lists;
 * 3. audit and record: the start of its action is in the audit log and durable in the journal;
 * 4. act: the action starts, at most once, after those before it with the same `serial`, and never
 *    while the same repair runs, or another one in its folder (`path_locks.ts`); a reboot and another
 *    change wait for each other (`host_changes.ts`).
 *    With `repair: true`, the steps of the type's plan come first (`repair_steps.ts`);
 * 5. recheck: the check runs again to see whether the action helped;
 * 6. report: the result goes to the journal and to the caller.
 *
 * An action may take its host down. So if the daemon stops before step 5 has found the check repaired,
 * or the machine is shutting down, the next session does that step, after the boot.
 *
 * Checks and actions have separate limits, so that actions that hang delay no checks.
 * @module
 */
import {
  actionId,
  type ActionResult,
  type Check,
  type CheckResult,
  endText,
  type Failure,
  followsUpgrade,
  hasSecretCommand,
  installsUpdates,
  isFailure,
  isRechecked,
  isSettled,
  isSuccess,
  type Outcome,
  resultOf,
} from "../model/check.ts";
import { dependencyOrder } from "../model/dependencies.ts";
import { heldReason } from "../model/held_reason.ts";
import type { TargetedMember } from "../model/target.ts";
import { validateExpressions } from "../checks/comparison.ts";
import { readCopy, UNCHANGED, withDryRun } from "../checks/copy_script.ts";
import { environmentOf } from "../checks/environment.ts";
import { writesFile } from "../checks/file_repair.ts";
import { hasFileTemplate } from "../checks/file_templates/packed.ts";
import { errorOutcome, messageOf, refusedAction, withShortReason } from "../checks/outcomes.ts";
import { type Probe, Prober } from "../checks/probe.ts";
import { planShell } from "../checks/repairs/plan_text.ts";
import {
  actionText,
  findRepair,
  followingAction,
  precedesRestart,
} from "../checks/repairs/registry.ts";
import { findPlace } from "../checks/repairs/places.ts";
import { type RepairPlan, RepairRefusal } from "../checks/repairs/repair.ts";
import { type Revealed, Secrets } from "../checks/secrets/secrets.ts";
import { Slots } from "../checks/slots.ts";
import { HostError } from "../base/errors.ts";
import type { DetachedActions, Host, ReadSecrets, ShellResult } from "../runtime/host.ts";
import { ACTION_OUTPUT_MAX_BYTES, CHECK_TIMEOUT_MS } from "../base/limits.ts";
import { abortReason, LinkedAbort, onAbort, pause } from "../runtime/on_abort.ts";
import type { Records } from "../runtime/records.ts";
import type { Clock, Timers } from "../runtime/runtime.ts";
import { type ActionPolicy, actionRefusal, checkProblem } from "./authorize.ts";
import type { CheckMemories } from "./check_memories.ts";
import { DetachedRunner, type ResumedCheck } from "./detached.ts";
import { commandResult, prepareCommand } from "./detached_command.ts";
import { type EndedAction, resultOfAction } from "./ended_action.ts";
import { FileTemplates, type ListMembers } from "./file_templates.ts";
import { type HostChange, HostChanges, type HostTurn } from "./host_changes.ts";
import { OwedActions } from "./owed_actions.ts";
import { renewLists } from "./package_lists.ts";
import { type PathClaim, PathLocks } from "./path_locks.ts";
import { Dependencies, unmetCondition } from "./preconditions.ts";
import {
  type BootView,
  goesDownWithin,
  rebootOptions,
  typeOf,
  withForcedReboot,
} from "./reboots.ts";
import { recheck } from "./recheck.ts";
import { type RepairClaim, RepairLocks } from "./repair_locks.ts";
import { auditedCommand, makePlan, type Planned, previewAction } from "./repair_steps.ts";
import { type SerialPlace, SerialQueues } from "./serial.ts";
import { type CallShare, SharedCalls } from "./shared_calls.ts";
import type { Run, RunContext } from "./types.ts";
import { type ContentAccess, requireContents } from "../checks/content_access.ts";
import { readContentName } from "../model/content.ts";

/** Options of a `Runner`. */
export interface RunnerOptions {
  readonly host: Host;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Maximum number of checks that run at once over all runs, and of actions; at least 1. */
  readonly maxParallel: number;
  /** Runs detached actions; without it they are refused. */
  readonly detached?: DetachedActions | undefined;
  /** Keeps which actions are owed after repairs; absent without a daemon. */
  readonly owedActions?: Records;
  /** Absent without a daemon. */
  readonly memories?: CheckMemories;
  /** Absent without a daemon. */
  readonly boot?: BootView;
  /** Reads the files of `{{secrets.NAME}}`, and never rejects. Default: there are none. */
  readonly readSecrets?: ReadSecrets | undefined;
  /** Absent without a daemon. */
  readonly listMembers?: ListMembers;
  /** Default: all check types and actions are allowed. */
  readonly policy?: ActionPolicy;
  /** This node as targets see it; absent without a daemon. */
  readonly self?: () => TargetedMember;
  readonly contents?: ContentAccess | undefined;
  /** As in `ProberOptions`. */
  readonly ownPaths?: (() => readonly string[]) | undefined;
}

/** A check on its way through the pipeline. */
interface Task {
  readonly run: RunContext & Pick<Run, "hold" | "onRepair">;
  /** With the placeholders of its secrets. */
  readonly check: Check;
  readonly revealed: Revealed;
  /** The position of the check in its run, from 0. */
  readonly index: number;
  /** Its place in the queue of its `serial`, if its action may run. */
  readonly place: SerialPlace | undefined;
  /** Aborts if the run is cancelled or the runner is closed. */
  readonly stopping: AbortSignal;
  /** As in `ProbeContext`. */
  readonly precedesRestart?: boolean;
  /** Whether its action was started in an earlier boot. */
  readonly hasRebooted?: boolean;
  /** Its part in the calls that the repairs of its run share. */
  share?: CallShare | undefined;
  /** Its claim on the file or folder that it may write. */
  path?: PathClaim | undefined;
  /** Whether the check has started a command. */
  hasRunCommand?: boolean;
  /** Whether the check has found a service in the middle of its start. */
  isStarting?: boolean;
  /** What the check has passed to the environment of its action. */
  variables?: Readonly<Record<string, string>>;
}

type FailedResult = CheckResult & { readonly outcome: Failure };

/** The output of a detached action goes to the state directory, where no daemon can redact it. */
const WITHOUT_OUTPUT =
  "echo 'the output of a detached action with a secret is not kept'; exec >/dev/null 2>&1; ";

/** The signal of a run that nothing cancels. */
const NEVER: AbortSignal = new AbortController().signal;

/** The pause between two looks at a service that is starting. */
const START_POLL_MS = 1_000;

/** An action that ran when its node went down. */
const INTERRUPTED: ActionResult = {
  end: { type: "interrupted" },
  output: "",
  droppedBytes: 0,
  durationMs: 0,
};

/** Executes all runs of one node. */
export class Runner {
  readonly #options: RunnerOptions;
  readonly #checkSlots: Slots;
  readonly #actionSlots: Slots;
  readonly #serial = new SerialQueues();
  /** By the `queue` of a repair. */
  readonly #repairQueues = new Map<string, Slots>();
  readonly #repairs = new RepairLocks();
  readonly #paths: PathLocks;
  readonly #changes: HostChanges;
  readonly #owed: OwedActions;
  readonly #prober: Prober;
  readonly #secrets: Secrets;
  readonly #templates: FileTemplates;
  readonly #detached: DetachedRunner;
  readonly #closing = new AbortController();

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#paths = new PathLocks(options);
    this.#changes = new HostChanges(options);
    this.#owed = new OwedActions(options.owedActions);
    this.#prober = new Prober(options);
    this.#secrets = new Secrets(options.readSecrets);
    this.#templates = new FileTemplates(options);
    this.#checkSlots = new Slots({ count: options.maxParallel });
    this.#actionSlots = new Slots({ count: options.maxParallel });
    this.#detached = new DetachedRunner(options.detached, this.#closing.signal);
  }

  /**
   * Resolves with the results in the order of the checks. A check that cannot run has the outcome
   * `error`. A check whose action has started may have no result if the runner is closed
   * before it is decided: the next session of the daemon must `resume` it. Rejects only if `onResult` throws.
   */
  async run(run: Run): Promise<readonly CheckResult[]> {
    using stopping = new LinkedAbort([this.#closing.signal, run.signal]);
    const dependencies = new Dependencies(run.checks);
    const decided = new Map(run.decided?.map((result) => [result.check, result]));
    // All places are taken now and in the order of the dependencies: runs have their turns in the
    // order in which they begin, and no check depends on one behind it in its queue.
    const places = dependencyOrder(run.checks).order.map((index) => {
      const check = run.checks[index]!;
      const acts = run.mode === "repair" && check.action !== undefined && !decided.has(check.name);
      return { index, acts, place: acts ? this.#enterQueue(check) : undefined };
    });
    const results: CheckResult[] = [];
    const calls = new SharedCalls(this.#options.timers);
    await Promise.all(places.map(async ({ index, acts, place }) => {
      const revealed = await this.#reveal(run.checks[index]!, acts, stopping.signal);
      const task = {
        run,
        check: revealed.check,
        revealed,
        index,
        place,
        stopping: stopping.signal,
        precedesRestart: run.mode === "repair" && precedesRestart(revealed.check, run.checks),
      };
      const earlier = decided.get(task.check.name);
      const found = earlier ?? await this.#decide(task, run.mode, dependencies, calls);
      const result = earlier ?? (this.#isPostponed(task, run.checks, found) ? undefined : found);
      task.place?.leave();
      const wouldRepair = result?.action?.end.type === "would_run" && !!findRepair(task.check);
      dependencies.decided(task.check.name, result?.outcome, { wouldRepair });
      if (result !== undefined) results[task.index] = earlier ?? this.#report(task, result);
    }));
    return results.filter((result) => result !== undefined);
  }

  /**
   * Waits for an action of an earlier session and for the end of the boot, and resolves with the
   * result of its check; with `undefined` if the runner is closed before the check is decided. `checks`
   * are those of its run, if that goes on afterwards.
   */
  async resume(
    resumed: ResumedCheck,
    run: RunContext,
    checks: readonly Check[] = [],
  ): Promise<CheckResult | undefined> {
    const { index, found, hasRebooted = false } = resumed;
    using stopping = new LinkedAbort([this.#closing.signal, run.signal]);
    // The action is running, so it is the first in its queue.
    const place = this.#enterQueue(resumed.check);
    const endChange = this.#changes.resume(
      changeOf({ run, check: resumed.check, stopping: stopping.signal }, found),
    );
    const revealed = await this.#reveal(resumed.check, true, stopping.signal);
    const { check } = revealed;
    const task = {
      run,
      check,
      revealed,
      index,
      place,
      stopping: stopping.signal,
      hasRebooted,
      precedesRestart: precedesRestart(check, checks),
    };
    const claim = this.#repairs.claim(check, run);
    // The minifier would drop a `using claim` whose only use is in the next statement.
    using _claimed = claim;
    void claim.acquire(stopping.signal);
    const runnable = () => checkProblem(revealed, this.#options.policy) === undefined;
    const path = runnable() ? this.#paths.claim(revealed.real) : undefined;
    using _pathClaimed = path;
    void path?.acquire(stopping.signal);
    const waits = found.action === undefined && this.#detached.runs(check);
    const action = waits
      ? await this.#detached.wait(run.id ?? "", resumed, run.signal)
      : found.action ?? INTERRUPTED;
    place?.leave();
    endChange();
    if (action === undefined) return undefined;
    if (check.action === undefined) return this.#report(task, commandResult(revealed, action));
    if (waits && hasSucceeded(action)) await this.#owed.settle(check);
    const acted = found.action ? found : this.#actionEnded(task, found, action);
    await this.#booted(stopping.signal);
    if (this.#isClosedFor(task)) return undefined;
    using slot = this.#checkSlots.slot();
    const result = runnable() ? await this.#judge(task, this.#probeOf(task, slot), acted) : acted;
    return result && this.#report(task, result);
  }

  /** Whether a check is valid, and the node's policy allows it to look. */
  async allows(check: Check): Promise<boolean> {
    const revealed = await this.#reveal(check, false, this.#closing.signal);
    return checkProblem(revealed, this.#options.policy) === undefined;
  }

  /**
   * Brings the large file of a `gcheck copy` to this node, if the policy allows its command. Resolves with
   * why that has failed; with `undefined` also for any other check.
   */
  async pullInput(check: Check, signal: AbortSignal): Promise<string | undefined> {
    const { stdin, command } = check.fields;
    const content = readContentName(stdin);
    if (content === undefined || !await this.allows(check)) return undefined;
    const [name, to] = Array.isArray(command) ? command.slice(-2) : [];
    try {
      const similar = typeof to === "string" && to.startsWith("/") ? [to, `${to}/${name}`] : [];
      await requireContents(this.#options).pullFile(content, similar, signal);
      return undefined;
    } catch (error) {
      return messageOf(error);
    }
  }

  /**
   * Starts nothing from now on: further checks are `skipped` and further actions `refused`, with
   * `reason`. Running actions continue; detached ones are no longer waited for.
   */
  close(reason: string): void {
    this.#closing.abort(reason);
  }

  /** Fills in the template of a check, and then its secrets. Never rejects. */
  #reveal(check: Check, acts: boolean, signal: AbortSignal): Promise<Revealed> {
    const reveal = (filled: Check) => this.#secrets.reveal(filled, { acts });
    return hasFileTemplate(check)
      ? this.#templates.fill(check, signal).then(reveal)
      : reveal(check);
  }

  /** Whether the runner was closed, and the run was not cancelled before that. */
  #isClosedFor({ stopping }: Task): boolean {
    return this.#closing.signal.aborted && stopping.reason === this.#closing.signal.reason;
  }

  /** Whether a check that follows an upgrade is left to the next session, which runs it anew. */
  #isPostponed(task: Task, checks: readonly Check[], result: CheckResult | undefined): boolean {
    if (result === undefined || !this.#isClosedFor(task) || isSuccess(result.outcome)) return false;
    const hasActed = result.action !== undefined && result.action.end.type !== "refused";
    return !hasActed && !!task.run.journal?.actionEnded && followsUpgrade(task.check, checks);
  }

  /** Waits until the machine has finished booting, or the signal aborts. */
  async #booted(stopping: AbortSignal): Promise<void> {
    if (stopping.aborted) return;
    const stopped = Promise.withResolvers<void>();
    const forget = onAbort(stopping, stopped.resolve);
    await Promise.race([this.#options.boot?.finished(), stopped.promise]);
    forget();
  }

  #enterQueue({ serial }: Check): SerialPlace | undefined {
    return serial === undefined ? undefined : this.#serial.enter(serial);
  }

  /** Steps 1 to 5. Never rejects. */
  async #decide(
    task: Task,
    mode: Run["mode"],
    dependencies: Dependencies,
    calls: SharedCalls,
  ): Promise<CheckResult | undefined> {
    const { check, revealed, stopping } = task;
    const notRun = (outcome: Outcome) => resultOf(check, { outcome, durationMs: 0 });
    const { host, policy } = this.#options;
    try {
      await validateExpressions(revealed.real, host, stopping);
      const problem = await host.pace(() => checkProblem(revealed, policy));
      if (problem !== undefined) {
        return notRun(revealed.outcome({ status: "error", reason: problem }));
      }
    } catch (error) {
      // Every node has the checks of a schedule: one that breaks a parser must not end them all.
      return notRun(revealed.outcome(errorOutcome(error)));
    }
    const unmet = await dependencies.unmet(check);
    if (unmet !== undefined) return notRun(unmet);
    const shares = mode === "repair" && findRepair(check)?.usesPackageManager && !check.detach &&
      check.serial === undefined;
    using share = shares ? calls.enter() : undefined;
    task.share = share;
    const stopped = () => notRun({ status: "skipped", reason: abortReason(stopping) });
    const pulls = "stdin" in check.fields && !check.skip && task.run.refusal === undefined;
    const notPulled = pulls ? await this.pullInput(check, stopping) : undefined;
    if (notPulled !== undefined) {
      const outcome = withShortReason({ status: "error", reason: `not started: ${notPulled}` });
      return stopping.aborted ? stopped() : notRun(outcome);
    }
    using path = mode === "repair" ? this.#paths.claim(revealed.real) : undefined;
    task.path = path;
    if (path && readCopy(check)) {
      if (!await path.acquire(stopping)) return stopped();
      const unsafe = await this.#refuseCopy(task);
      if (unsafe !== undefined) return notRun(unsafe);
      const notCopied = await this.#holdCopy(task);
      if (notCopied !== undefined) return notCopied;
    }
    using turn = mode === "repair" && isRunCommand(check) ? this.#turnOf(task) : undefined;
    const blocked = turn && await turn.take();
    if (blocked !== undefined) return notRun({ status: "skipped", reason: blocked });
    using slot = this.#checkSlots.slot();
    if (!await slot.take(stopping)) return stopped();
    const probe = this.#probeOf(task, slot);
    const excluded = await unmetCondition(probe, this.#prober, this.#options.self);
    if (excluded !== undefined) return notRun(excluded);
    if (turn && check.detach && check.action === undefined) {
      return await this.#runDetached(task, probe);
    }
    const command = actionText(check);
    const mayAct = command !== undefined && mode === "repair";
    using claim = mayAct ? this.#repairs.claim(check, task.run) : undefined;
    const refusal = () =>
      actionRefusal(check, policy) ?? task.run.refusal ?? this.#detached.refusal(check);
    if (command !== undefined && mode !== "look" && installsUpdates(check)) {
      const failure = await this.#renewLists(task, probe, refusal());
      if (failure !== undefined) return notRun(failure);
      if (!await slot.take(stopping)) return stopped();
    }
    task.hasRunCommand = false;
    const found = await this.#prober.look(probe);
    slot.release();
    turn?.release();
    if (found.outcome.status === "skipped" && task.hasRunCommand) {
      const reason = `interrupted after its command had started: ${found.outcome.reason}`;
      return { ...found, outcome: { status: "error", reason } };
    }

    if (command === undefined || mode === "look") return found;
    const refused = refusal();
    if (claim === undefined) { // A dry run.
      if (refused !== undefined) return { ...found, action: refusedAction(refused) };
      if (!hasFailed(found)) return found;
      const { plan, result } = await this.#plan(probe, found);
      return result ?? { ...found, action: previewAction(revealed, plan) };
    }
    if (!hasFailed(found)) return found;
    if (refused !== undefined) return this.#actionEnded(task, found, refusedAction(refused));
    task.run.onRepair?.(found);
    return await this.#repair(task, claim, found);
  }

  /** The outcome of the copy of a file whose destination lies behind a link of another user. */
  async #refuseCopy({ check, stopping: signal }: Task): Promise<Outcome | undefined> {
    const { destination } = readCopy(check)!;
    const context = { host: this.#options.host, signal };
    try {
      await findPlace(destination, context, { follow: true });
      return undefined;
    } catch (error) {
      return error instanceof RepairRefusal ? { status: "fail", reason: error.message } : undefined;
    }
  }

  /**
   * Asks `hold` for the copy of a file, unless a dry run finds it unchanged: so an equal file drains no
   * member. Resolves with the result if the copy is not to run.
   */
  async #holdCopy(task: Task): Promise<CheckResult | undefined> {
    const { run, check, stopping } = task;
    if (run.hold === undefined || run.refusal !== undefined) return undefined;
    using slot = this.#checkSlots.slot();
    if (!await slot.take(stopping)) return undefined;
    const { type, ...probe } = this.#probeOf(task, slot);
    const found = await this.#prober.look({
      ...probe,
      type: {
        ...type,
        commandOf: (fields) => type.commandOf!(withDryRun(fields)),
        probe: (fields, context) => type.probe(withDryRun(fields), context),
      },
    });
    slot.release();
    const isUnchanged = found.outcome.status === "pass" && found.output?.text.trim() === UNCHANGED;
    if (isUnchanged || stopping.aborted || found.outcome.status === "error") return found;
    const held = await run.hold(check);
    if (held === undefined) return undefined;
    const outcome = withShortReason({ status: "error", reason: `not changed: ${held}` });
    return resultOf(check, { outcome, durationMs: 0 });
  }

  #turnOf(task: Task, found?: CheckResult): HostTurn {
    return this.#changes.turn(changeOf(task, found));
  }

  /** Resolves with the outcome of a check that has no new lists: by the old ones, it must not pass. */
  async #renewLists(
    task: Task,
    probe: Probe,
    refusal: string | undefined,
  ): Promise<Outcome | undefined> {
    probe.slot.release();
    using turn = this.#turnOf(task);
    const reason = refusal === undefined
      ? await turn.wait()
      : `cannot renew the lists of packages: ${refusal}`;
    if (reason === undefined) return await renewLists(this.#options.host, probe);
    return withShortReason({ status: task.stopping.aborted ? "skipped" : "error", reason });
  }

  /** The check of a task, which must have no `checkProblem`, for the prober. */
  #probeOf(task: Task, slot: Probe["slot"]): Probe {
    const { run, check, revealed, stopping } = task;
    const beforeCommand = (command: string) => {
      if (run.refusal !== undefined) throw new HostError(run.refusal);
      run.audit?.before({ event: "command_started", check: check.name, command });
      task.hasRunCommand = true;
    };
    const onStarting = () => void (task.isStarting = true);
    const node = this.#options.self?.().name ?? "";
    const options = {
      node,
      batchId: run.id ?? "",
      origin: run.origin,
      memory: this.#options.memories?.forCheck(run.schedule, check.name),
      revealed,
      beforeCommand,
      onStarting,
      precedesRestart: task.precedesRestart,
      passToAction: (variables: Task["variables"]) => void (task.variables = variables),
    };
    const type = this.#owed.guard(check, typeOf(check, { ...task, boot: this.#options.boot })!);
    return { check, type, stopping, slot, options };
  }

  /**
   * Waits for the action's turn, for the host, for the end of the same repair and for a slot, then acts
   * and rechecks. After a wait the check runs again first, since another action may have repaired what it found.
   */
  async #repair(
    task: Task,
    claim: RepairClaim,
    first: FailedResult,
  ): Promise<CheckResult | undefined> {
    const { run, check, place, stopping } = task;
    const queued = place !== undefined && !place.first;
    const notStarted = (why: string) => {
      const turn = `it was waiting for its turn (serial ${JSON.stringify(check.serial)})`;
      return refusedAction(queued ? `not started: ${why}; ${turn}` : why);
    };
    const stopped = () => this.#actionEnded(task, first, notStarted(abortReason(stopping)));
    if (queued) {
      run.journal?.keep({ ...first, action: notStarted("the node went down") });
      if (!await place.turn(stopping)) return stopped();
    }
    using turn = this.#turnOf(task, first);
    const blocked = await turn.wait();
    if (blocked !== undefined) return this.#actionEnded(task, first, refusedAction(blocked));
    const reboot = rebootOptions(check);
    // An earlier reboot holds the claim for as long as it waits for the shutdown.
    if (!reboot?.force && !await claim.acquire(stopping)) return stopped();
    if (task.path && !await task.path.acquire(stopping)) return stopped();
    const queue = this.#repairQueue(check);
    using inQueue = queue?.slot();
    if (await inQueue?.take(stopping) === false) return stopped();
    using slot = this.#actionSlots.slot();
    const isStale = claim.isStale || task.path?.isStale;
    const waits = queued || turn.hasWaited || isStale || !this.#actionSlots.free || !!queue;
    if (!await slot.take(stopping)) return stopped();
    const probe = this.#probeOf(task, slot);
    const found = waits || task.isStarting ? await this.#lookAfterStart(task, probe) : first;
    if (found.outcome.status === "skipped") return stopped();
    if (!hasFailed(found)) return found;
    if (task.isStarting) {
      return { ...found, action: refusedAction("not started: the service is still starting") };
    }
    let planned = await this.#plan(probe, found);
    if (planned.result) return this.#notRepaired(task, planned.result);
    if (planned.plan?.prepare) {
      slot.release();
      const why = await planned.plan.prepare(stopping).then(() => undefined, messageOf);
      if (stopping.aborted) return stopped();
      const reason = task.revealed.reason(`cannot repair it: ${why}; ${found.outcome.reason}`);
      if (why) return { ...found, outcome: withShortReason({ status: "error", reason }) };
    }
    // A check releases its slot while a file system does not answer.
    await slot.take(stopping);
    const held = await turn.take(() => run.hold?.(check));
    if (held !== undefined) return { ...found, action: refusedAction(held) };
    if (planned.plan?.needsNewLists) {
      planned = await this.#planWithNewLists(task, probe, found);
      if (planned.result) return this.#notRepaired(task, planned.result);
      // The lease must last from now on.
      const heldNow = await run.hold?.(check);
      if (heldNow !== undefined) return { ...found, action: refusedAction(heldNow) };
    }
    const action = await this.#act(task, probe, planned.plan, found);
    task.share?.[Symbol.dispose]();
    inQueue?.release();
    place?.leave();
    const { host } = this.#options;
    if (reboot && !await goesDownWithin(host, check.actionTimeoutMs)) turn.release();
    return action && await this.#judge(task, probe, this.#actionEnded(task, found, action));
  }

  #repairQueue(check: Check): Slots | undefined {
    const name = findRepair(check)?.queue;
    if (name === undefined) return undefined;
    const queue = this.#repairQueues.get(name) ?? new Slots({ count: 1 });
    this.#repairQueues.set(name, queue);
    return queue;
  }

  #plan(probe: Probe, found: CheckResult, hasNewLists = false): Promise<Planned> {
    const isOwed = this.#owed.has(probe.check);
    return makePlan(probe, { prober: this.#prober, found, isOwed, hasNewLists });
  }

  /** A repository that does not answer need not be that of the package, so its failure only explains. */
  async #planWithNewLists(task: Task, probe: Probe, found: FailedResult): Promise<Planned> {
    const renew = () => renewLists(this.#options.host, probe);
    probe.slot.release();
    const failure = await (task.share?.renewOnce(renew) ?? renew());
    await probe.slot.take(task.stopping);
    const reason = task.revealed.reason(`${found.outcome.reason}; ${failure?.reason}`);
    const explained = failure ? { ...found, outcome: { ...found.outcome, reason } } : found;
    return await this.#plan(probe, explained, true);
  }

  #notRepaired(task: Task, result: CheckResult): CheckResult {
    return result.action ? this.#actionEnded(task, result, result.action) : result;
  }

  /** Runs a check; again and again, up to its timeout, while it finds a service starting. */
  async #lookAfterStart(task: Task, probe: Probe): Promise<CheckResult> {
    const { clock, timers } = this.#options;
    const untilMs = clock.nowMs() + (task.check.timeoutMs ?? CHECK_TIMEOUT_MS);
    for (;;) {
      task.isStarting = false;
      const found = await this.#prober.look(probe);
      if (!task.isStarting || !hasFailed(found) || clock.nowMs() >= untilMs) return found;
      probe.slot.release();
      await pause(START_POLL_MS, timers, task.stopping);
      await probe.slot.take(task.stopping);
    }
  }

  /** Steps 3 and 4; `undefined` if a detached action outlives the runner. Never rejects. */
  async #act(
    task: Task,
    probe: Probe,
    plan: RepairPlan | undefined,
    found: FailedResult,
  ): Promise<EndedAction | undefined> {
    const { run, check, revealed, index, stopping, variables, share } = task;
    const { options } = probe;
    const { host, clock } = this.#options;
    const { signal } = run;
    if (stopping.aborted) return refusedAction(abortReason(stopping));
    try {
      const command = auditedCommand(revealed, plan);
      run.audit?.before({ event: "action_started", check: check.name, command });
      await run.journal?.actionStarting(check, found);
      await this.#owed.starting(check);
      if (stopping.aborted) return refusedAction(abortReason(stopping));
      const message = found.outcome.reason;
      const environment = { ...environmentOf({ check, message, options }), ...variables };
      const after = followingAction(revealed.real);
      const shell = plan ? planShell(plan, after) : withForcedReboot(check, revealed.real.action!);
      if (this.#detached.runs(check)) {
        const detached = { check, index, found };
        // A kept file is on the disk with its secrets anyway.
        const hasSecret = writesFile(check)
          ? hasSecretCommand(check)
          : actionText(revealed.real) !== actionText(check);
        const command = hasSecret ? WITHOUT_OUTPUT + shell : shell;
        const start = { command, environment, ...(plan?.inputs && { inputs: plan.inputs }) };
        await this.#detached.start(options.batchId, detached, start);
        const action = await this.#detached.wait(options.batchId, detached, signal);
        if (action && hasSucceeded(action)) await this.#owed.settle(check);
        return action;
      }
      const startMs = clock.nowMs();
      const runShell = (shell: string) =>
        host.runShell(shell, {
          ...(plan?.inputs && { inputs: plan.inputs }),
          id: actionId({ node: options.node, batchId: options.batchId, check: check.name }),
          environment,
          timeoutMs: Math.max(1, check.actionTimeoutMs - Math.round(clock.nowMs() - startMs)),
          outputLimitBytes: ACTION_OUTPUT_MAX_BYTES,
          keepsLastOutput: true,
          signal,
        });
      const [step, second] = plan?.steps ?? [];
      let shared: ShellResult | undefined;
      if (share && step?.operands && !second) {
        probe.slot.release();
        shared = await share.run(step, runShell);
      }
      share?.[Symbol.dispose]();
      const hasRun = shared !== undefined;
      const result = shared && !hasSucceeded(shared)
        ? shared
        : await runShell(hasRun ? planShell(plan!, after, { hasRun }) : shell);
      const durationMs = Math.round(clock.nowMs() - startMs);
      const output = (result === shared ? "" : shared?.output ?? "") + result.output;
      if (hasSucceeded(result)) await this.#owed.settle(check);
      return { ...result, output, durationMs };
    } catch (error) {
      return refusedAction(revealed.reason(messageOf(error)));
    }
  }

  /** Runs the command of `gcheck run -detach`; `undefined` if it outlives the runner. Never rejects. */
  async #runDetached(task: Task, probe: Probe): Promise<CheckResult | undefined> {
    const { run, check, revealed, index, stopping } = task;
    const notRun = (outcome: Outcome) => resultOf(check, { outcome, durationMs: 0 });
    const refusal = this.#detached.refusal(check);
    if (refusal !== undefined) return notRun({ status: "error", reason: refusal });
    const start = await prepareCommand(probe, this.#prober);
    probe.slot.release();
    if ("status" in start) return notRun(start);
    const detached = { check, index, found: commandResult(revealed, INTERRUPTED) };
    try {
      await run.journal?.actionStarting(check, detached.found);
      if (stopping.aborted) return notRun({ status: "skipped", reason: abortReason(stopping) });
      await this.#detached.start(probe.options.batchId, detached, start);
    } catch (error) {
      return notRun(revealed.outcome({ status: "error", reason: messageOf(error) }));
    }
    const ended = await this.#detached.wait(probe.options.batchId, detached, run.signal);
    return ended && commandResult(revealed, ended);
  }

  /** Audits how an action ended, and returns the result with it. */
  #actionEnded(
    { run, check, revealed }: Task,
    found: CheckResult,
    ended: EndedAction,
  ): CheckResult {
    const action = resultOfAction(ended, revealed);
    const { end } = action;
    run.audit?.after({
      event: end.type === "refused" ? "action_refused" : "action_ended",
      check: check.name,
      command: actionText(check) ?? "",
      outcome: end.type === "refused" ? end.reason : endText(end),
    });
    const result = { ...found, action };
    const output = ended.lastOutput ? action.output : revealed.output(ended.output);
    return findRepair(check)?.explain?.(result, output) ?? result;
  }

  /** Step 5; `undefined` if it is left to the next session. */
  async #judge(task: Task, probe: Probe, acted: CheckResult): Promise<CheckResult | undefined> {
    const { run: { journal }, check, stopping, hasRebooted } = task;
    const { boot, host, timers } = this.#options;
    if (!check.recheckMs || acted.action?.end.type === "refused") return acted;
    const isDetached = this.#detached.runs(check);
    if (!isDetached) journal?.actionEnded?.(check, acted);
    const mayHaveHelped = isRechecked(check, acted.action, hasRebooted);
    const result = mayHaveHelped ? await this.#recheck(task, probe, acted) : acted;
    probe.slot.release();
    if (!isDetached && !journal?.actionEnded) return result;
    // A reboot command returns before the daemon is stopped, and the check may pass meanwhile.
    const goesDown = boot && !hasRebooted && !installsUpdates(check) &&
      await goesDownWithin(host, check.actionTimeoutMs);
    if (goesDown && !stopping.aborted) await pause(check.actionTimeoutMs, timers, stopping);
    const isOpen = result.outcome.status !== "repaired" && (mayHaveHelped || journal?.resumesAll);
    return (goesDown || isOpen) && this.#isClosedFor(task) ? undefined : result;
  }

  /** Runs the check at once, and then, without the slot of `probe`, until it passes or its time is over. */
  async #recheck(task: Task, probe: Probe, acted: CheckResult): Promise<CheckResult> {
    const { run, check, stopping } = task;
    const { outcome: failure } = acted;
    if (!isFailure(failure)) return acted;
    // A node that stops waits for running actions, so only a cancellation ends these checks.
    const cancelled = run.signal ?? NEVER;
    let measured: Pick<CheckResult, "performance"> = {};
    let notes: string | undefined;
    const lookOnce = async (slot: Probe["slot"], followsAction = false) => {
      const { outcome, performance, output } = await this.#prober.find({
        ...probe,
        options: { ...probe.options, followsAction },
        slot,
        stopping: cancelled,
      });
      if (performance !== undefined) measured = { performance };
      if (findRepair(check)?.addsNotes && isSettled(outcome)) notes = output?.text;
      return outcome.status === "skipped" ? undefined : outcome;
    };
    const { clock, timers } = this.#options;
    const sinceMs = clock.nowMs();
    const found = await lookOnce(probe.slot, true);
    probe.slot.release();
    const look = async () => {
      using slot = this.#checkSlots.slot();
      return await slot.take(cancelled) ? await lookOnce(slot) : undefined;
    };
    const periodMs = check.recheckMs ?? 0;
    const outcome = await recheck({
      clock,
      timers,
      periodMs,
      sinceMs,
      failure,
      found,
      look,
      stopping,
    });
    const text = [acted.output?.text, notes].filter(Boolean).join("\n");
    const noted = notes && { output: { droppedBytes: 0, ...acted.output, text } };
    return { ...acted, ...measured, ...noted, outcome: withShortReason(outcome) };
  }

  /** Step 6. Returns the result. */
  #report({ run, check, hasRebooted }: Task, result: CheckResult): CheckResult {
    if (isRechecked(check, result.action, hasRebooted)) {
      const { status, reason } = result.outcome;
      run.audit?.after({
        event: "recheck_ended",
        check: check.name,
        command: actionText(check) ?? "",
        outcome: status === "pass" || status === "repaired" ? status : `${status}: ${reason}`,
      });
    }
    run.journal?.keep(result);
    run.onResult?.(result);
    return result;
  }
}

/** A task as the lock of the host sees it. `found` is absent if its check has not run yet. */
function changeOf(
  { run, check, stopping }: Pick<Task, "run" | "check" | "stopping">,
  found: CheckResult | undefined,
): HostChange {
  const of = run.schedule === undefined ? `batch ${run.id}` : `schedule ${run.schedule}`;
  const onWait = (what: string | undefined) => {
    const reason = `waiting for ${what}`;
    const result = found === undefined
      ? resultOf(check, { outcome: withShortReason({ status: "skipped", reason }), durationMs: 0 })
      : { ...found, action: refusedAction(heldReason(reason)) };
    run.onWait?.(check, what, result);
  };
  return { check, name: `${JSON.stringify(check.name)} of ${of}`, stopping, onWait };
}

/** Whether a check is the command of `gcheck run` or `copy`. */
function isRunCommand({ type, fields, isOutputUnasked }: Check): boolean {
  return type === "command" && fields.output === true && !isOutputUnasked;
}

function hasSucceeded({ end }: Pick<ActionResult, "end">): boolean {
  return end.type === "exited" && end.code === 0;
}

function hasFailed(result: CheckResult): result is FailedResult {
  return isFailure(result.outcome) && !isSettled(result.outcome);
}
