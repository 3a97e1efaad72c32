/**
 * Carries out a change that has its locks and its lease: repair, validate, restart and verify. If a step
 * fails, `changes.ts` rolls the change back, and `blame.ts` decides whether the change or the host was at
 * fault.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import { messageOf } from "../../outcomes.ts";
import type { ProjectStep } from "../../repairs/compose/programs.ts";
import { planCall } from "../../repairs/calls.ts";
import { describeCall, programShell } from "../../repairs/plan_text.ts";
import { needsNoRestart, type Operation, type ProgramOperation } from "../../repairs/repair.ts";
import { actionText, findRepair, followingAction } from "../../repairs/traits.ts";
import {
  changesUnits,
  forFiles,
  listReloadedFiles,
  LOAD_UNITS,
  RELOAD_UNITS,
} from "../../repairs/unit_reload.ts";
import { unitProgram, type UnitState } from "../../repairs/units.ts";
import { failureLine } from "../../../model/action_line.ts";
import { type Check, endText, isSettled } from "../../../model/check.ts";
import { embedReason } from "../../../model/private_span.ts";
import { abortReason, pause } from "../../../base/platform/on_abort.ts";
import { auditStart, makeCall } from "../actions/acting.ts";
import type { Audience } from "../confidential.ts";
import { probeUntilRepaired } from "../judging.ts";
import { hashSubject } from "../actions/owed.ts";
import { ServiceOutput } from "../service_output.ts";
import { type FailedResult, hashFingerprint, makeProbe, type Task } from "../task.ts";
import type { ChangeFault } from "../types.ts";
import { findFault } from "./blame.ts";
import type { Change } from "./changes.ts";
import {
  type ChangeCommand,
  type ChangeStep,
  runCommand,
  StepError,
  validateService,
} from "./commands.ts";
import { planAgain } from "./preparing.ts";
import type { EditReview } from "./rollback.ts";
import { readProjectLog, readServiceLog, type ServiceLog } from "./service_log.ts";
import { type ChangedService, chooseVerb, isRunOnce, recordService } from "./services.ts";
import {
  findIgnoredAddress,
  isSshUnit,
  mayChangeSshSocket,
  readSshAddresses,
  type SshAddresses,
} from "../../repairs/ssh_socket.ts";
import {
  type ChangeRecord,
  findCrashedPart,
  findFaultyPart,
  hasCrashedSince,
  hasNewHealthyPart,
  type RecordedService,
} from "./states.ts";
import { type RunUnitCommand, SETTLE_MS, sortForRestart } from "./units.ts";
import type { Verification } from "./verification.ts";
import { announceAction, announceRepair, isLasting } from "./retained.ts";
import { findServiceTraits } from "../../repairs/restarts.ts";

/** Maximum attempts of the verification, which starts over if somebody else restarts a service. */
const VERIFICATIONS_MAX = 3;

/** What to change. */
export interface ChangeOrder extends Pick<ChangeRecord, "subjects" | "digest" | "supersedes"> {
  /** The checks that may be repaired, in order. */
  readonly parts: readonly Task[];
  readonly services: readonly ChangedService[];
  readonly verification: Verification;
  readonly review: EditReview;
  /** Whether there is a working state to roll back to. If not, only a harmful change is rolled back. */
  readonly hasWorked: boolean;
  /** The timeout for all steps before the verification together. Each step of a rollback gets it again. */
  readonly timeoutMs: number;
  /** Called when a rollback begins, if the change itself may be at fault. Must not reject. */
  onRollback(
    failure: Pick<ChangeFailure, "cause" | "lasting" | "isStaged">,
  ): Promise<void> | undefined;
}

/** What a change has done for one check. */
export interface Changed {
  readonly found: FailedResult;
  /** The output of its commands. */
  output: string;
}

/** Why a change has failed, and whether it was rolled back. */
export interface ChangeFailure {
  readonly cause: string;
  /**
   * - `rolled_back`: the old state is restored.
   * - `left`: the new files stay, because the service did not run before.
   * - `edited`: the files stay, because somebody has edited one of them.
   * - `broken`: the rollback is incomplete, and `problem` says why.
   */
  readonly state: "rolled_back" | "left" | "edited" | "broken";
  /** Why the rollback has not restored the old state yet. */
  readonly problem?: string | undefined;
  /** The steps that cannot be rolled back, such as the installation of a package. */
  readonly lasting: readonly string[];
  /** Whether it belongs to a deployment, whose rollback may still cover those steps, and names what stays. */
  readonly isStaged?: boolean;
  readonly fault: ChangeFault;
  /** The output of the `validate` command that refused the files. */
  readonly validateOutput?: string | undefined;
  /** The output of a failed restart, or the last log lines of a service that crashed. */
  readonly serviceLog?: string | undefined;
  /** As in `CheckResult`. */
  readonly errorLine?: string | undefined;
  /** As in `CheckResult`. */
  readonly isStillServing?: boolean;
}

/** How a change has ended. */
export interface ChangeResult {
  /**
   * The checks that the change has repaired or tried to repair, and the services that it has started, by
   * name.
   */
  readonly changed: ReadonlyMap<string, Changed>;
  /** As in `ChangeSuccess`. */
  readonly repaired: readonly string[];
  /** The completed steps in order, such as `wrote /etc/a` and `reloaded nginx`. */
  readonly done: readonly string[];
  /** The services that subscribe to a repaired check. */
  readonly affected: readonly ChangedService[];
  readonly failure?: ChangeFailure;
}

type StepCommand = Pick<
  ChangeCommand,
  "call" | "name" | "line" | "source" | "statesReason" | "keepsFiles"
>;
type Explanation =
  & Pick<ChangeFailure, "validateOutput" | "serviceLog" | "errorLine">
  & Partial<Pick<ServiceLog, "exit">>;

/** The driver of one change. */
export class ChangeSteps {
  readonly #order: ChangeOrder;
  readonly #first: Task;
  readonly #id = crypto.randomUUID();
  readonly #untilMs: number;
  readonly #changed = new Map<string, Changed>();
  readonly #repaired: string[] = [];
  /** The changed checks for which no service restarts, as after the hold of a package. */
  readonly #sparing = new Set<string>();
  /** The unit files of the repairs so far. */
  readonly #unitFiles = { written: [] as string[], restored: [] as string[] };
  readonly #done: string[] = [];
  readonly #lasting: string[] = [];
  /** The services that must be running after the change. */
  readonly #running = new Set<ChangedService>();
  #change!: Change;
  #step: ChangeStep = "repair";
  /** The Unix time at which the restarts began. */
  #restartedAtMs = 0;
  /** The part of a grouping unit whose crash has failed the change. */
  #crashedPart: string | undefined;
  /** On a first installation: whether the change has overwritten an existing file. */
  #hasReplaced = false;

  constructor(order: ChangeOrder) {
    this.#order = order;
    this.#first = order.parts[0]!;
    this.#untilMs = this.#first.pipeline.clock.nowMs() + order.timeoutMs;
  }

  /** Rejects with `HostError` if the change cannot be recorded, and so has not begun. */
  async run(): Promise<ChangeResult> {
    const { changes, boot, owed } = this.#first.pipeline;
    const { parts, services, review, subjects, digest, supersedes, timeoutMs } = this.#order;
    this.#change = await changes.begin({
      ...{ id: this.#id, state: "open", subjects, digest, supersedes, timeoutMs, boot: boot?.id },
      services: services.map((it) => recordService(it, chooseVerb(it, it.verbs.keys())!)),
      restarts: [],
      changesUnits: false,
      version: this.#first.run.limits?.version(),
    }, review);
    let failure: ChangeFailure | undefined;
    try {
      const sshBefore = await this.#readSshAddresses();
      await this.#repair();
      await this.#validate();
      await this.#restart();
      await this.#verify();
      if (sshBefore) await this.#verifySshAddresses(sshBefore);
      const fingerprints = parts.map((it) => [hashSubject(it.check), hashFingerprint(it)] as const);
      await changes.commit(this.#change, new Map(fingerprints));
      await owed.settleRestarts(this.#listChangedSubjects());
    } catch (error) {
      failure = await this.#fail(error);
    }
    const affected = this.#listAffected();
    const result = { changed: this.#changed, repaired: this.#repaired, done: this.#done, affected };
    return { ...result, ...failure && { failure } };
  }

  /**
   * Repairs the checks in order. Each is planned just before its repair, because an earlier repair can change
   * the host: a package may create the directory of the next file.
   */
  async #repair(): Promise<void> {
    const { changes, owed } = this.#first.pipeline;
    const withAction: Task[] = [];
    for (const task of this.#order.parts) {
      const { check } = task;
      const subject = hashSubject(check);
      const operations = await this.#plan(task);
      if (operations === undefined) {
        // This reason is shown only once the check is repaired, so it is in the past tense.
        const outcome = { status: "fail", reason: "its service had not started with it" } as const;
        const found = { check: check.name, outcome, durationMs: 0 };
        if (this.#owesRestart(task)) this.#changed.set(check.name, { found, output: "" });
        continue;
      }
      await changes.record(this.#change, {
        type: "repairing",
        subject,
        changesUnits: changesUnits(operations) ||
          this.#listAffected().some(({ hasOutsideSource }) => hasOutsideSource),
      });
      const staysAfterRollback = operations.some(isLasting) || !findRepair(check);
      if (staysAfterRollback && !this.#sparing.has(check.name)) {
        const reason = "it was repaired, but its service has not restarted since";
        await owed.oweRestart("unread", [subject], reason);
      }
      await owed.starting(check);
      if (!this.#order.hasWorked) this.#hasReplaced ||= await replacesFile(task, operations);
      await this.#carryOut(task, operations);
      if (followingAction(check)) withAction.push(task);
    }
    if (this.#change.record.changesUnits && withAction.length > 0) {
      await this.#reloadUnits(LOAD_UNITS);
    }
    for (const task of withAction) await this.#runAction(task);
    for (const task of this.#listChanged()) await this.#recheck(task);
  }

  async #validate(): Promise<void> {
    this.#step = "validate";
    for (const { task } of this.#listAffected()) await validateService(task, this.#limits());
  }

  /**
   * Reloads or restarts the affected services. A service that is down gets its own repair instead, which
   * knows whether the service should run.
   */
  async #restart(): Promise<void> {
    const { changes, clock, units } = this.#first.pipeline;
    const affected = sortForRestart(this.#listAffected());
    // The repairs may have changed a unit, and a package may have started one.
    const readStates = () => Promise.all(affected.map((each) => units.readService(each)));
    let states = await readStates();
    if (states.some(({ needsUnitReload }) => needsUnitReload)) {
      const subject = this.#listChangedSubjects()[0]!;
      await changes.record(this.#change, { type: "repairing", subject, changesUnits: true });
    }
    if (this.#change.record.changesUnits) {
      const subscribers = affected.map((service) => (
        { unit: service.unit, verb: chooseVerb(service, this.#listCauses())! }
      ));
      await this.#reloadUnits(forFiles(RELOAD_UNITS, { ...this.#unitFiles, subscribers }));
      states = await readStates();
    }
    if (affected.length === 0) return;
    this.#step = "restart";
    this.#restartedAtMs = clock.wallMs();
    const restarted: RecordedService[] = [];
    for (const [index, service] of affected.entries()) {
      const recorded = {
        ...recordService(service, chooseVerb(service, this.#listCauses())!, this.#listCauses()),
        // The change may have installed the unit, or changed its type.
        runsOnce: isRunOnce(service.task, states[index]!),
      };
      restarted.push(recorded);
      // A service in a crash loop counts as up: a start would not reset systemd's restart counter.
      const { state, isAwaitingRestart } = states[index]!;
      const isUp = state === "running" || state === "starting" || isAwaitingRestart;
      await this.#restartOne(service, recorded, isUp).catch((error) => {
        if (error instanceof StepError) error.check = service.task.check.name;
        throw error;
      });
    }
    await units.startDependents(restarted, this.#runFor(affected[0]!));
  }

  async #restartOne(
    service: ChangedService,
    recorded: RecordedService,
    isUp: boolean,
  ): Promise<void> {
    const { task, task: { check, pipeline: { changes, units } } } = service;
    const { name, mayRun } = findServiceTraits(check)!;
    const announce = (project = recorded.project) =>
      changes.record(this.#change, { type: "restarting", service: { ...recorded, project } });
    if (recorded.project) {
      const run = (step: ProjectStep) => this.#runProjectStep(service, step);
      const runner = { run, announce, timeoutMs: this.#order.timeoutMs };
      const isRollback = this.#listCauses().every((name) => task.run.isRollback?.(name));
      const cause = isRollback ? "rollback" : "change";
      const note = await units.projects.bringUp(recorded.project, runner, cause);
      if (note) this.#done.push(note);
      return;
    }
    if (isUp || !recorded.wasDown || recorded.runsOnce) {
      await announce();
      if (!recorded.wasDown && !recorded.runsOnce) this.#running.add(service);
      await units.restart(recorded, this.#runFor(service));
      this.#done.push(`${recorded.verb}ed ${name}`);
    }
    const operations = recorded.wasDown ? await this.#plan(task) : undefined;
    if (operations === undefined) return;
    if (mayRun) await announce();
    await this.#carryOut(task, operations);
    if (followingAction(check)) await this.#runAction(task);
  }

  async #runProjectStep({ task, unit }: ChangedService, step: ProjectStep): Promise<void> {
    const name = step.words ? `the step "${step.words}" of ${unit}` : `the update of ${unit}`;
    const line = task.revealed.output(describeCall(step));
    const call = { shell: programShell(step) };
    // A one-shot service may write an env file.
    const keepsFiles = !step.runsOneShots;
    await this.#runAudited(task, {
      call,
      name,
      line,
      source: unit,
      statesReason: true,
      keepsFiles,
    });
    if (step.done) this.#done.push(step.done);
  }

  /**
   * Verifies the change. If somebody else restarts a service meanwhile, the verification starts over, because
   * that restart can hide a crash or make a check fail.
   */
  async #verify(): Promise<void> {
    const { pipeline: { timers }, stopping } = this.#first;
    const started = this.#order.services.map(({ task }) => task.check.name)
      .filter((name) => this.#changed.has(name));
    this.#step = "verify";
    let before = await this.#readRestarted();
    for (let round = 1;; round++) {
      this.#requireRunning();
      if (this.#listAffected().length > 0) await pause(SETTLE_MS, timers, stopping);
      const restarted = [...await this.#readRestarted()];
      const areReady = restarted.length > 0 &&
        restarted.every(([old, now]) => hasNewHealthyPart(old, now));
      const regression = await this.#order.verification.afterChange(started, { areReady });
      this.#requireRunning();
      const after = await this.#readRestarted();
      const isDisturbed = after.entries().some(([service, { state, invocation, restarts }]) =>
        state !== "crashed" && restarts === 0 && invocation !== undefined &&
        invocation !== before.get(service)!.invocation
      );
      before = after;
      if (isDisturbed && round < VERIFICATIONS_MAX) continue;
      if (regression) {
        const { reason, check, isLockout = false, isServerError } = regression;
        const advice = isLockout || isServerError ? "" : this.#adviseSlowStart(after);
        throw StepError.with(`afterwards ${reason}${advice}`, { check, isLockout });
      }
      // The service's check is not required to pass if it failed before for another reason, such as
      // `enabled`. The service must still be running.
      for (const [service, now] of after) {
        const { state, isAwaitingRestart } = now;
        const { unit, task: { check } } = service;
        const part = findFaultyPart(service, now);
        if (part) {
          const message = `afterwards ${part.name} of ${unit} ${part.fault}`;
          throw StepError.with(message, { check: check.name });
        }
        const isDown = state === "stopped" || (state === "crashed" && !isAwaitingRestart);
        if (!isDown || !this.#running.has(service)) continue;
        throw StepError.with(`afterwards ${unit} did not run`, { check: check.name });
      }
      return await this.#verifyDependents([...after.keys()]);
    }
  }

  /** Undefined unless this is a change of sshd, a socket listens for it, and no other change may still move that. */
  async #readSshAddresses(): Promise<SshAddresses | undefined> {
    const { parts, services } = this.#order;
    if (!services.some(({ unit }) => isSshUnit(unit))) return undefined;
    const isOther = ({ name }: Check) => !parts.some(({ check }) => check.name === name);
    if (this.#first.allChecks?.().filter(isOther).some(mayChangeSshSocket)) return undefined;
    return await this.#first.pipeline.units.ask(readSshAddresses).catch(() => undefined);
  }

  /** Rejects with `StepError` if the socket of sshd ignores its new addresses. A rollback is never refused for that. */
  async #verifySshAddresses(before: SshAddresses): Promise<void> {
    if (this.#listCauses().every((name) => this.#first.run.isRollback?.(name))) return;
    const now = await this.#readSshAddresses();
    const problem = now && findIgnoredAddress(before, now);
    const check = this.#order.services.find(({ unit }) => isSshUnit(unit))!.task.check.name;
    if (problem) throw StepError.with(`afterwards ${problem}`, { check, isRefusal: true });
  }

  /** In a deployment: the advice for a failed check, if the restarted services have not crashed. */
  #adviseSlowStart(restarted: ReadonlyMap<ChangedService, UnitState>): string {
    const [first] = restarted.keys();
    const areUp = restarted.values()
      .every(({ state, restarts }) => ["running", "starting"].includes(state) && restarts === 0);
    if (first === undefined || !areUp || this.#first.run.retain === undefined) return "";
    return `; if it is only slow to start, raise "recheck" of ${quote(first.task.check.name)}`;
  }

  /** Rejects with `StepError` if a unit that ran with one of these services, as by `PartOf=`, has failed. */
  async #verifyDependents(services: readonly ChangedService[]): Promise<void> {
    for (const { dependents, task: { check, pipeline: { units } } } of services) {
      for (const unit of dependents) {
        // A worker may exit and be restarted by design.
        const { state, isAwaitingRestart } = await units.read(unit);
        if (state !== "crashed" || isAwaitingRestart) continue;
        throw StepError.with(`afterwards ${unit} failed`, { check: check.name });
      }
    }
  }

  /** Reads the restarted services. Rejects with `StepError` if one has crashed since. */
  async #readRestarted(): Promise<Map<ChangedService, UnitState>> {
    const states = new Map<ChangedService, UnitState>();
    for (const service of this.#listAffected()) {
      const { unit, task: { check, pipeline: { units } } } = service;
      if (!this.#change.record.restarts.some((each) => each.unit === unit)) continue;
      const now = await units.readService(service);
      if (hasCrashedSince(service, now) && !findServiceTraits(check)!.allowsRestarts) {
        const part = findCrashedPart(service, now);
        const message = part
          ? `afterwards ${part.name} of ${unit} crashed`
          : `afterwards ${now.worstPart ?? unit} crashed, and systemd had to restart it`;
        this.#crashedPart = now.worstPart;
        throw StepError.with(message, { check: check.name });
      }
      states.set(service, now);
    }
    return states;
  }

  async #fail(thrown: unknown): Promise<ChangeFailure> {
    const { pipeline: { changes, clock, owed }, run, check, stopping, redactor } = this.#first;
    const period = { sinceMs: this.#restartedAtMs, untilMs: clock.wallMs() };
    const error = thrown instanceof StepError && !stopping.aborted ? thrown : undefined;
    const cause = redactor.text(
      stopping.aborted ? `interrupted: ${abortReason(stopping)}` : messageOf(thrown),
    );
    const change = this.#change;
    const step = this.#step;
    const affected = this.#listAffected();
    // A dependent check may have failed because of a project, too.
    const project = affected.find(({ task }) => task.check.name === error?.check) ??
      affected.find(({ project }) => project);
    const projectLog = error && project?.project && change.record.restarts.length > 0
      ? await readProjectLog(project, period.sinceMs)
      : undefined;
    const failed = {
      cause,
      lasting: this.#lasting,
      isStaged: this.#first.run.retain !== undefined,
    };
    let end: Pick<ChangeFailure, "state" | "problem" | "fault" | "isStillServing">;
    const { hasWorked, verification } = this.#order;
    // A failed check or command may hide a lockout.
    const stopsServices = !hasWorked && error !== undefined && change.record.restarts.length > 0 &&
      (error.isLockout || await verification.isCutOff());
    const isRefused = step !== "repair" && error?.isRefusal && this.#hasReplaced;
    if (hasWorked || stopsServices || isRefused) {
      await Promise.all([
        error && step !== "repair" && this.#order.onRollback(failed),
        changes.fail(change, { type: "failed", cause, stopsServices }),
      ]);
      const outcome = change.problem ?? "exit 0";
      run.audit?.after({ event: "action_ended", check: check.name, command: "undo", outcome });
      const { fault, problem } = await findFault({ error, step, change, affected, verification });
      const state = change.record.skipsRollback ? "edited" : problem ? "broken" : "rolled_back";
      const isStillServing = state === "rolled_back" && step === "restart" &&
        change.record.restarts.length === 0 && affected.every((it) => it.project && !it.isPartial);
      end = { state, fault, problem: problem && redactor.text(problem), isStillServing };
    } else {
      const reason = `it is in place, but its service has not started with it: ${cause}`;
      await owed.oweRestart("unstarted", this.#listChangedSubjects(), reason);
      await changes.fail(change, { type: "kept" });
      end = { state: "left", fault: { of: "host" } };
    }
    const { exit, ...texts } = error ? await this.#explain(error, step, period, projectLog) : {};
    const causes = [cause, exit ?? [], change.notes ?? []].flat();
    return { ...failed, ...end, ...texts, cause: causes.join("; ") };
  }

  /** Collects the output of `validate` or of the service that explains a failure. */
  async #explain(
    { isRefusal, output, quoted, check }: StepError,
    step: ChangeStep,
    period: Parameters<typeof readServiceLog>[1],
    projectLog: ServiceLog | undefined,
  ): Promise<Explanation> {
    const service = this.#listAffected().find(({ task }) => task.check.name === check);
    const task = service?.task ?? this.#first;
    const sort = (written: ServiceOutput) =>
      task.redactor.serviceOutput(task, this.#findAudience(), written);
    if (isRefusal && quoted) {
      const { text, errorLine } = sort(quoted);
      return { validateOutput: text, errorLine };
    }
    const log = service && !service.project
      ? await readServiceLog({ task, unit: this.#crashedPart ?? service.unit }, period)
      : projectLog;
    const written = step === "verify" ? log?.output : quoted;
    if (written) {
      const { text, errorLine } = sort(written);
      return { serviceLog: text, errorLine, exit: log?.exit };
    }
    if (step === "repair") return {};
    // The cause already quotes the error of an action, so no `errorLine` is needed.
    return { serviceLog: sort(new ServiceOutput(`the ${step}`, output)).text };
  }

  #findAudience(): Audience {
    const { parts, services } = this.#order;
    return this.#first.redactor.audience([...parts, ...services.map(({ task }) => task)]);
  }

  /** Runs a check, and resolves with the operations of its repair; with `undefined` if it passes. */
  async #plan(task: Task): Promise<readonly Operation[] | undefined> {
    const { found, plan, result } = await planAgain(task);
    this.#requireRunning();
    if (result === undefined) {
      this.#changed.set(task.check.name, { found, output: "" });
      this.#repaired.push(task.check.name);
      await task.pipeline.replaced?.keep(task, plan, this.#id);
      auditStart(task, plan);
      const { written, restored } = listReloadedFiles(plan ?? { operations: [] });
      this.#unitFiles.written.push(...written);
      this.#unitFiles.restored.push(...restored);
      const isSparing = needsNoRestart(plan?.operations ?? []) && !this.#owesRestart(task);
      if (isSparing) this.#sparing.add(task.check.name);
      const subscribers = this.#order.services
        .filter(({ verbs }) => !isSparing && verbs.has(task.check.name))
        .map((service) => recordService(service, service.verbs.get(task.check.name)!));
      await announceRepair(task, plan?.operations ?? [], subscribers);
      return plan?.operations ?? [];
    }
    if (isSettled(result.outcome)) return undefined;
    const why = result.action ? endText(result.action.end) : embedReason(result.outcome);
    throw new StepError(`${quote(task.check.name)} cannot be repaired: ${why}`);
  }

  async #carryOut(task: Task, operations: readonly Operation[]): Promise<void> {
    if (operations.length === 0) return;
    const { run: { sentAtMs }, check, revealed, retainAs, reviewAs } = task;
    const call = planCall(
      { operations },
      { after: undefined, sentAtMs, change: this.#id, retainAs, reviewAs },
    );
    const words = (operation: Operation) => revealed.reason(operation.words ?? "") || [];
    this.#lasting.push(...operations.filter(isLasting).flatMap(words));
    await this.#run(task, {
      call,
      name: `the repair of ${quote(check.name)}`,
      line: actionText(check) ?? "",
      source: findServiceTraits(check)?.name,
    });
    const done = operations.flatMap((each) =>
      each.done ?? ("path" in each ? `wrote ${each.path}` : [])
    );
    this.#done.push(...done.map((line) => revealed.reason(line)));
  }

  async #runAction(task: Task): Promise<void> {
    const name = `the action of ${quote(task.check.name)}`;
    await announceAction(task);
    this.#lasting.push(name);
    await this.#run(task, { call: makeCall(task, undefined), name, line: task.check.action! });
    await task.pipeline.owed.settle(task.check);
    this.#done.push(`ran ${name}`);
  }

  async #recheck(task: Task): Promise<void> {
    const { check, pipeline: { checkSlots } } = task;
    if ((findRepair(check)?.provesItself && !followingAction(check)) || !check.recheckMs) return;
    using slot = checkSlots.slot(task.run);
    await slot.take(task.stopping);
    const { found } = this.#changed.get(check.name)!;
    const { outcome } = await probeUntilRepaired(task, makeProbe(task, slot), found);
    if (!isSettled(outcome)) throw new StepError(`${quote(check.name)} is ${embedReason(outcome)}`);
  }

  /** Whether an earlier repair of a check still lacks the restart of its services. */
  #owesRestart({ check, pipeline: { owed } }: Task): boolean {
    const { subjects = [], supersedes = [] } = this.#order;
    const isTakenOver = supersedes.length > 0 && subjects.includes(hashSubject(check));
    return isTakenOver || owed.findRestart(check) !== undefined;
  }

  #reloadUnits(program: ProgramOperation): Promise<void> {
    const call = { shell: programShell(program) };
    const line = "systemctl daemon-reload";
    return this.#runAudited(this.#first, { call, name: line, line });
  }

  #runFor({ task, unit: own }: ChangedService): RunUnitCommand {
    return (command, unit) => {
      const call = { shell: programShell(unitProgram(command, unit)) };
      const name = unit === own ? `the ${command}` : `the ${command} of ${unit}`;
      const line = `systemctl ${command} ${unit}`;
      return this.#runAudited(task, { call, name, line, source: unit });
    };
  }

  async #runAudited(task: Task, command: StepCommand): Promise<void> {
    const { run, check } = task;
    run.audit?.before({ event: "action_started", check: check.name, command: command.line });
    await this.#run(task, command);
  }

  /** Runs a command of the change. Rejects with a `StepError` whose message begins with its name. */
  async #run(task: Task, command: StepCommand): Promise<void> {
    const changed = this.#changed.get(task.check.name);
    const message = changed?.found.outcome.reason;
    try {
      const output = await runCommand(task, { ...this.#limits(), ...command, message });
      if (changed) changed.output += output;
    } catch (error) {
      if (!(error instanceof StepError) || error.quoted) throw error;
      if (changed && this.#step === "repair") changed.output += error.output;
      // An action may quote the files of the service, so add its error only if none of them is confidential.
      const words = this.#findAudience() === "alerts" ? failureLine(error.output) : "";
      error.message += words && ` (${words})`;
      throw error;
    }
  }

  /** The limits of the next command. Raises `StepError` if the run was stopped. */
  #limits(): { readonly id: string; readonly timeoutMs: number } {
    this.#requireRunning();
    return { id: this.#id, timeoutMs: this.#untilMs - this.#first.pipeline.clock.nowMs() };
  }

  #requireRunning(): void {
    if (this.#first.stopping.aborted) throw new StepError("interrupted");
  }

  #listChanged(): Task[] {
    return this.#order.parts.filter(({ check }) => this.#changed.has(check.name));
  }

  #listChangedSubjects(): string[] {
    return this.#listChanged().map(({ check }) => hashSubject(check));
  }

  /** The names of the changed checks whose subscribers are reloaded or restarted. */
  #listCauses(): string[] {
    return [...this.#changed.keys()].filter((name) => !this.#sparing.has(name));
  }

  #listAffected(): ChangedService[] {
    const causes = this.#listCauses();
    return this.#order.services.filter((each) => chooseVerb(each, causes));
  }
}

/** Whether operations write to a path that exists, or may exist. */
async function replacesFile(task: Task, operations: readonly Operation[]): Promise<boolean> {
  for (const operation of operations) {
    if (operation.kind !== "write") continue;
    const status = task.pipeline.units.ask((it) => it.host.fileStatus(operation.path, it));
    if (await status.catch(() => true)) return true;
  }
  return false;
}
