/**
 * Takes a group through the pipeline. A group is a service and the checks that it subscribes to. Its checks
 * run, fetch their artifacts, take their locks and ask the repair limits together, and `steps.ts` then
 * repairs them as one change.
 *
 * In the journal, the repair limits and the drain, the first failing check represents the whole group.
 * @module
 */
import { createHash } from "node:crypto";
import { ACTION_TIMEOUT_DEFAULT_MS, ACTION_TIMEOUT_MAX_MS } from "../../../base/limits.ts";
import { quote } from "../../../base/quote.ts";
import { deriveReason } from "../../../model/private_span.ts";
import { messageOf, refusedAction, withShortReason } from "../../outcomes.ts";
import { PRESENT, type Projection } from "../../repairs/projection.ts";
import { findManagedPath, followingAction } from "../../repairs/traits.ts";
import { type ChangeGroup, findChangeGroups, findWaiting } from "../../../model/change_groups.ts";
import {
  type ActionObstacle,
  type Check,
  type CheckResult,
  isSettled,
  listReferencedNames,
} from "../../../model/check.ts";
import { dependencyOrder } from "../../../model/dependencies.ts";
import { within } from "../../../base/platform/on_abort.ts";
import { endAction } from "../actions/acting.ts";
import { examine, findRefusal, type SharedByRun } from "../deciding.ts";
import { hashSubject } from "../actions/owed.ts";
import { awaitReplacements } from "../purge_wait.ts";
import { hasFailed, hashFingerprint, type Task } from "../task.ts";
import type { ChangeBlock, ChangeSubject } from "../types.ts";
import type { Change } from "./changes.ts";
import { makeEditReview } from "./edit_review.ts";
import { planAhead } from "./preparing.ts";
import { describeEnd, describeFailure, nameChange, withCause } from "./results.ts";
import { isRetryDue } from "./retry.ts";
import {
  type ChangedService,
  chooseVerb,
  hasCrashedLately,
  readService,
  wasStable,
} from "./services.ts";
import { isWorking, listUnits } from "./states.ts";
import { type ChangeResult, ChangeSteps } from "./steps.ts";
import {
  describeUnended,
  findUnfinished,
  isPartOf,
  withFailure,
  withUnfinished,
} from "./unfinished.ts";
import { type RunChecks, Verification } from "./verification.ts";

/** How long a run waits for a pending rollback before it reports that the rollback is not complete. */
const ROLLBACK_WAIT_MS = 15_000;
/** Extra time, beyond `recheck`, for the verifying checks and the connections from other members. */
const VERIFY_MARGIN_MS = 60_000;

/** The changes of the groups of one run. */
export class GroupChanges {
  readonly #changes: readonly GroupChange[];

  constructor(run: RunChecks & SharedByRun) {
    const groups = run.mode === "repair" ? findChangeGroups(run.checks) : [];
    this.#changes = groups.map((group) => new GroupChange(group, run));
  }

  /**
   * Resolves with the result of a check that belongs to a group; with `undefined` if the check takes the pipeline
   * by itself.
   */
  findResult({ check: { name } }: Task): Promise<CheckResult | undefined> | undefined {
    return this.#changes.find(({ group }) => group.members.has(name))?.findResult(name);
  }

  /** As `Task.findAwaited`. */
  findAwaited(task: Task): string | undefined {
    return this.#changes.values().map((it) => it.findAwaited(task)).find(Boolean);
  }

  /** Whether a check depends on the files of a group while their change or its rollback is unfinished. */
  isUnendedFor(task: Task): boolean {
    return this.#changes.some((it) => it.isUnendedFor(task));
  }
}

/** The change of one group in one run. */
class GroupChange {
  readonly group: ChangeGroup;
  readonly #dependents: readonly string[];
  readonly #run: RunChecks & SharedByRun;
  readonly #results = new Map<string, CheckResult>();
  /** The tasks of the group, in the order of their dependencies. */
  #members: readonly Task[] = [];
  /** `#files`: the members of the group that are not services. `#parts`: those that may be repaired now. */
  #files: readonly Task[] = [];
  #parts: readonly Task[] = [];
  /** Set if a first installation has failed in this run. Its service must not start with the old files. */
  #hasFailedFirst = false;
  #decided: Promise<unknown> | undefined;

  constructor(group: ChangeGroup, run: RunChecks & SharedByRun) {
    this.group = group;
    this.#dependents = [...findWaiting(run.checks, group.members, { inGroups: false }).keys()];
    this.#run = run;
  }

  /** Resolves with the result of a check in the group; with `undefined` for a service that runs as usual. */
  async findResult(name: string): Promise<CheckResult | undefined> {
    this.#decided ??= this.#decide();
    await this.#decided;
    return this.#results.get(name);
  }

  /**
   * Returns the name of a file's check that must be repaired before the given check can pass, if any. This
   * applies to a service that has never run here, and to a new dependent check, such as a check of a new port
   * or password.
   */
  findAwaited({ check: { name }, run }: Task): string | undefined {
    const isEarly = this.group.services.has(name)
      ? run.limits?.hasPassed(name) === false
      : this.#dependents.includes(name) && run.limits?.isNew(name);
    if (!isEarly) return undefined;
    return this.#listDiffering(this.#files).find(({ check }) => !run.isAccepted?.(check.name))
      ?.check.name;
  }

  /** Whether a check depends on this group's files while their change or its rollback is unfinished. */
  isUnendedFor({ check: { name } }: Task): boolean {
    return this.#files.length > 0 && this.#dependents.includes(name) &&
      this.#listUnended().length > 0;
  }

  async #decide(): Promise<void> {
    const { checks, taskOf } = this.#run;
    const { members, services } = this.group;
    const ordered = dependencyOrder(checks).order.map((index) => checks[index]!.name);
    this.#members = await Promise.all(ordered.filter((name) => members.has(name)).map(taskOf));
    const files = this.#members.filter(({ check }) => !services.has(check.name));
    this.#files = files;
    const { run: { limits }, pipeline: { owed } } = this.#members[0]!;
    await this.#resumeRollbacks();
    await Promise.all(files.map(async (task) => {
      this.#results.set(task.check.name, withUnfinished(task, await this.#examine(task)));
    }));
    this.#parts = files.filter((task) => {
      const { outcome } = this.#found(task);
      if (outcome.status === "skipped" && isSettled(outcome)) return false;
      const silence = limits?.findSilence(task.check.name);
      if (silence !== undefined && !isSettled(outcome)) this.#refuse([task], silence);
      return silence === undefined;
    });
    const differing = this.#listDiffering(this.#parts);
    const subject = await this.#describe(differing);
    const late = limits?.review(subject);
    if (differing.length > 0) await this.#repair(differing, subject);
    else if (late !== undefined) this.#showLateFailure(late);
    else this.#showSilencedBlock(subject);
    // If the files of a service are not known to be valid, only a change or its rollback may start it. So the
    // service's check only reports, and does not run its own repair.
    const isUnsafe = this.#hasFailedFirst ||
      files.some(({ check }) => owed.findRestart(check, ["unstarted"])) ||
      this.#listUnended().some(({ record }) => record.state !== "restarting");
    for (const task of isUnsafe ? this.#members : []) {
      if (this.#results.has(task.check.name)) continue;
      this.#results.set(task.check.name, await this.#examine(task));
    }
  }

  /** Lets pending rollbacks of these files use the checks of this run, and waits for their next attempt. */
  async #resumeRollbacks(): Promise<void> {
    const { changes, timers } = this.#members[0]!.pipeline;
    const unended = this.#listUnended();
    if (unended.length === 0) return;
    const review = makeEditReview(this.group, this.#members, this.#newVerification());
    const attempts = unended.map((change) => changes.resume(change, review));
    await within(Promise.all(attempts), ROLLBACK_WAIT_MS, timers);
  }

  async #repair(differing: readonly Task[], subject: ChangeSubject): Promise<void> {
    const { limits } = differing[0]!.run;
    const block = limits?.findBlock(subject);
    const isRetry = block?.retry !== undefined &&
      await isRetryDue(block.retry, this.#members, this.#newVerification());
    if (block && !isRetry) return this.#block(differing, block);
    limits?.attempting(subject, block);
    const undecided = this.#findUndecided(differing);
    if (undecided) return this.#skipFor(this.#found(undecided), differing);
    const services = await this.#findServices(differing);
    if (typeof services === "string" || "blockedBy" in services) {
      return this.#refuse(differing, services);
    }
    if ("check" in services) return this.#skipFor(services, differing);
    if (this.#waitForRollback(differing, services, subject)) return;
    for (const task of differing) task.run.onRepair?.(this.#found(task));
    for (const task of differing) {
      const missing = await awaitReplacements(task, this.#found(task), this.#run);
      if (missing !== undefined) return this.#refuse(differing, missing);
    }
    if (!await this.#fetch(differing)) {
      if (block) limits?.noteHostFault(subject);
      return;
    }
    const hasHostRecovered = limits?.clearHostFault(subject);
    if (block && hasHostRecovered) {
      // The fault may be why the service has failed with the old files, so they get another try first.
      for (const { task } of services) limits?.endBackOff(task.check.name);
      return this.#block(differing, block);
    }
    try {
      await this.#change(differing, services, { subject, retried: block });
    } catch (error) {
      for (const task of differing) {
        const action = refusedAction(task.revealed.reason(messageOf(error)));
        this.#results.set(task.check.name, endAction(task, this.#found(task), action));
      }
    }
  }

  /** Runs a check of the group without its repair, after the checks outside the group that it waits for. */
  async #examine(task: Task): Promise<CheckResult> {
    const after = task.check.after?.filter((name) => !this.group.members.has(name));
    return (await examine(task, this.#run, { ...task.check, after })).found!;
  }

  /**
   * Finds a check whose state is unknown, so that the group cannot change. An error does not count if an
   * earlier repair may fix it, for example the missing home directory of a user who is yet to be created.
   */
  #findUndecided(differing: readonly Task[]): Task | undefined {
    const names = differing.map(({ check }) => check.name);
    return differing.find((task) =>
      this.#found(task).outcome.status === "error"
        ? !task.check.after?.some((on) => names.includes(on))
        : !hasFailed(this.#found(task))
    );
  }

  /**
   * Resolves with the services that apply on this member. If the change cannot start, resolves instead with
   * the result of a service whose state is unknown, or with the reason for a refusal.
   */
  async #findServices(
    differing: readonly Task[],
  ): Promise<readonly ChangedService[] | CheckResult | ActionObstacle> {
    const names = differing.map(({ check }) => check.name);
    const services: ChangedService[] = [];
    const refusals: (ActionObstacle | undefined)[] = this.#parts.map((task) => findObstacle(task));
    for (const task of this.#members) {
      const verbs = this.group.services.get(task.check.name);
      if (verbs === undefined) continue;
      const found = await this.#examine(task);
      if (found.outcome.status === "skipped" && isSettled(found.outcome)) continue;
      if (!isSettled(found.outcome) && !hasFailed(found)) return found;
      if (chooseVerb({ verbs }, names)) {
        refusals.push(task.run.limits?.findSilence(task.check.name));
      }
      refusals.push(findObstacle(task));
      try {
        services.push(await readService(task, verbs, { waitsForStart: true }));
      } catch (error) {
        return withOther(task.check.name, `cannot take part: ${messageOf(error)}`);
      }
    }
    return refusals.find((refusal) => refusal !== undefined) ?? services;
  }

  /**
   * Plans the repairs as a dry run does, and fetches their artifacts. Resolves with whether all can proceed.
   */
  async #fetch(differing: readonly Task[]): Promise<boolean> {
    let projection: Projection = PRESENT;
    for (const task of differing) {
      const found = this.#found(task);
      if (!hasFailed(found) || findUnfinished(task)) continue;
      task.projection = projection;
      const { plan, result } = await planAhead(task, found);
      projection = {
        ...task.projection,
        isOpen: task.projection.isOpen || !plan || !!followingAction(task.check),
      };
      task.projection = undefined;
      if (result === undefined) continue;
      this.#skipFor(result, differing);
      this.#results.set(task.check.name, result);
      return false;
    }
    return true;
  }

  async #change(
    differing: readonly Task[],
    planned: readonly ChangedService[],
    { subject, retried }: { subject: ChangeSubject; retried: ChangeBlock | undefined },
  ): Promise<void> {
    const first = differing[0]!;
    const parts = this.#parts;
    const { pipeline: { clock }, run, locks } = first;
    const timeoutMs = chooseTimeoutMs(parts, planned.map(({ task }) => task));
    const recheckMs = Math.max(0, ...planned.map(({ task }) => task.check.recheckMs ?? 0));
    const whole = asWholeChange(first.check, { timeoutMs, recheckMs });
    const found = this.#found(first);
    const others = parts.filter((task) => task !== first).map((task) => task.locks);
    const refusal = await locks.takeTogether(others, found);
    if (refusal !== undefined) return this.#refuse(differing, refusal);
    if (locks.hasWaited && await this.#isRepaired(differing)) return;
    const held = await locks.begin(() => run.beforeAction?.(whole));
    if (held === undefined) await run.limits?.refresh(subject);
    // While this member was waiting, the same change may have failed on another member, or an earlier change
    // may have failed here.
    const isStopped = () => {
      const block = run.limits?.findBlock(subject);
      if (!block || (retried && block.retry)) {
        return this.#waitForRollback(differing, planned, subject);
      }
      this.#block(differing, block);
      return true;
    };
    if (isStopped()) return;
    if (held !== undefined) return this.#refuse(differing, held);
    const verification = this.#newVerification();
    await verification.before([
      ...this.#listExpected(differing, planned),
      ...[retried?.retry?.check ?? []].flat(),
    ], subject.digest());
    const services = await Promise.all(planned.map((each) => this.#readAgain(each)));
    if (isStopped()) return;
    await run.journal?.actionStarting(whole, first.redactor.result(first, found));
    const startMs = clock.nowMs();
    const hasWorked = this.#hasWorked(services, subject);
    const result = await new ChangeSteps({
      ...{ parts, services, verification, timeoutMs, digest: subject.digest() },
      review: makeEditReview(this.group, this.#members, verification),
      subjects: differing.map(({ check }) => hashSubject(check)),
      supersedes: this.#listUnended().map(({ record }) => record.id),
      hasWorked,
      onRollback: (failure) => {
        const cause = describeFailure({ ...failure, state: "rolled_back" }, subject.differing);
        return run.limits?.failing(subject, { cause, check: subject.service });
      },
    }).run();
    this.#hasFailedFirst = !hasWorked && result.failure !== undefined;
    const inform = (cause?: string) => {
      if (first.stopping.aborted) return undefined;
      if (cause === undefined) return this.#informLimits(subject, result, retried);
      return run.limits?.failed(subject, { cause, fault: { of: "validate" } });
    };
    // systemd or apt may still reject the files.
    const reviewed = result.failure ? undefined : parts.find(({ reviewAs }) => reviewAs);
    if (reviewed) reviewed.onReviewed = inform;
    else await inform();
    const before = new Map(differing.map((task) => [task.check.name, this.#found(task)]));
    const durationMs = Math.round(clock.nowMs() - startMs);
    for (const each of describeEnd(result, { before, durationMs })) {
      const isOpen = result.failure && this.group.services.has(each.check);
      if (!isOpen) this.#results.set(each.check, each);
    }
  }

  /**
   * Reads the state of a service again. Adds the dependent units that a superseded rollback has not started
   * yet, so that this change starts them.
   */
  async #readAgain(planned: ChangedService): Promise<ChangedService> {
    // The baseline of the verification is already recorded. If the service is starting, its checks have
    // failed in that baseline, and so could not detect a bad change. A crashing service has no better one.
    const waitsForStart = hasCrashedLately(planned);
    const service = await readService(planned.task, planned.verbs, { waitsForStart });
    const owed = this.#listUnended().flatMap(({ record }) => record.restarts)
      .flatMap(({ unit, dependents = [] }) => unit === service.unit ? dependents : []);
    return { ...service, dependents: [...new Set([...service.dependents, ...owed])] };
  }

  /** Whether there is a working state to roll back to. A service that runs, or whose socket listens, has one. */
  #hasWorked(services: readonly ChangedService[], { differing }: ChangeSubject): boolean {
    const { run: { limits }, pipeline: { owed } } = this.#members[0]!;
    const affected = services.filter((each) => chooseVerb(each, differing));
    const isUnstarted = this.#parts.some(({ check }) => owed.findRestart(check, ["unstarted"]));
    // A first installation that has failed may leave some containers of a project running.
    const serves = (each: ChangedService) =>
      (isWorking(each, each) && !(isUnstarted && each.isPartial)) || each.sockets.length > 0;
    if (affected.length === 0 || affected.some(serves)) return true;
    return this.#listUnended().length > 0 ||
      (!isUnstarted && affected.some(({ task }) => limits?.hasPassed(task.check.name)));
  }

  async #informLimits(
    subject: ChangeSubject,
    { failure, affected, repaired }: ChangeResult,
    retried: ChangeBlock | undefined,
  ): Promise<void> {
    const { limits } = this.#members[0]!.run;
    if (failure === undefined) {
      const stable = affected.filter(wasStable).map(({ unit }) => unit);
      const name = nameChange(subject.differing);
      const isRetry = retried !== undefined;
      return await limits?.succeeded(subject, { name, stable, repaired, isRetry });
    }
    // The block lasts longer than the problems of the rollback, so its cause does not mention them.
    const state = failure.state === "broken" ? "rolled_back" : failure.state;
    const cause = describeFailure({ ...failure, state }, subject.differing);
    await limits?.failed(subject, { cause, fault: failure.fault });
  }

  /**
   * Refuses the change, and returns true, if a rollback must finish first. That is the case for:
   * - a rollback of other files of these services, because a restart would load those files;
   * - the rollback of this very change in a schedule.
   *
   * A batch, a schedule with different content, or a version that gets its own attempt does not wait for a
   * rollback of the same files. It supersedes that rollback.
   */
  #waitForRollback(
    differing: readonly Task[],
    services: readonly ChangedService[],
    subject: ChangeSubject,
  ): boolean {
    const { pipeline: { changes }, run: { limits } } = differing[0]!;
    const own = this.#listUnended();
    const rollback = changes.listUnended().find((change) => {
      const { state, digest = subject.digest(), version } = change.record;
      if (state === "open" || change.isStuck) return false;
      if (own.includes(change)) {
        return limits !== undefined && digest === subject.digest() &&
          !limits.mayTryAgain(subject, version);
      }
      const units = listUnits(change.record);
      return state === "restoring" && services.some(({ unit }) => units.includes(unit));
    });
    if (rollback === undefined) return false;
    limits?.noteBlocked(differing.map(({ check }) => check.name));
    const reason = "it waits for the rollback of an earlier change of its service";
    for (const task of differing) {
      const found = this.#found(task);
      const shown = own.includes(rollback)
        ? withCause(found, describeUnended(rollback, task))
        : found;
      this.#results.set(task.check.name, {
        ...shown,
        action: refusedAction({ blockedBy: reason }),
      });
    }
    return true;
  }

  /**
   * Lists the new dependent checks that must pass after the change, such as the check of a new port. They
   * take over from the checks that they replace, which no longer exist.
   *
   * The list is empty if the service has never run here, or if a silence blocks the repair of a new file. It
   * leaves out checks that may need a repair of their own. A batch has no memory of earlier checks, so in a
   * batch a check counts as new if it uses a secret that a changed file uses too.
   */
  #listExpected(differing: readonly Task[], services: readonly ChangedService[]): string[] {
    const { limits, isAccepted } = differing[0]!.run;
    const { members } = this.group;
    const hasRun = limits
      ? this.group.services.keys().some((name) => limits.hasPassed(name))
      : services.some(({ state }) => state === "running");
    if (!hasRun || this.#listLeftOut().some((name) => limits?.isNew(name))) return [];
    const listSecrets = (check: Check) =>
      listReferencedNames(check.source?.check ?? check, "secrets");
    const written = differing.flatMap(({ check }) => listSecrets(check));
    const isNew = (check: Check) =>
      limits?.isNew(check.name) ?? listSecrets(check).some((name) => written.includes(name));
    return this.#run.checks.filter((check) => {
      const { name, action, dependsOn = [] } = check;
      return this.#dependents.includes(name) && isNew(check) && action === undefined &&
        !isAccepted?.(name) && dependsOn.every((on) => members.has(on));
    }).map(({ name }) => name);
  }

  #listLeftOut(): string[] {
    const silenced = this.#files.filter((task) => !this.#parts.includes(task));
    return this.#listDiffering(silenced).map(({ check }) => check.name);
  }

  /** Runs the failing checks again, because another change may have repaired them in the meantime. */
  async #isRepaired(differing: readonly Task[]): Promise<boolean> {
    for (const task of differing) {
      const found = withUnfinished(task, await this.#examine(task));
      if (!isSettled(found.outcome)) return false;
      this.#results.set(task.check.name, found);
    }
    return true;
  }

  /** Describes the change. Its digest includes the dependent checks, because they verify the change. */
  async #describe(differing: readonly Task[]): Promise<ChangeSubject> {
    const tasks = [...this.#members, ...await Promise.all(this.#dependents.map(this.#run.taskOf))];
    const { changes } = tasks[0]!.pipeline;
    let digest: string | undefined;
    return {
      service: this.group.services.keys().next().value!,
      checks: tasks.map(({ check }) => check.name),
      differing: differing.map(({ check }) => check.name),
      leftOut: this.#listLeftOut(),
      digest: () => {
        digest ??= createHash("sha256")
          .update(JSON.stringify(tasks.map(({ revealed }) => revealed.fingerprint))).digest("hex");
        return digest;
      },
      isVerified: () =>
        this.#parts.every((it) => changes.isVerified(hashSubject(it.check), hashFingerprint(it))),
    };
  }

  /**
   * Reports the failing checks as blocked. While a rollback on this member is incomplete, the reason
   * describes that rollback instead of the block.
   */
  #block(differing: readonly Task[], { cause, reason, isLate }: ChangeBlock): void {
    differing[0]!.run.limits?.noteBlocked(differing.map(({ check }) => check.name));
    const rollback = this.#listUnended().find(({ record }) => record.state !== "open");
    for (const task of differing) {
      this.#results.set(task.check.name, {
        ...withCause(this.#found(task), rollback ? describeUnended(rollback, task) : cause),
        action: refusedAction({ blockedBy: reason }),
        ...!isLate && !rollback && { isUndone: true },
      });
    }
  }

  /**
   * Keeps the cause of a blocked change on its files while a silence holds their repairs. With reasons of their
   * own, they would each raise an alert.
   */
  #showSilencedBlock(subject: ChangeSubject): void {
    const { leftOut } = subject;
    if (leftOut.length === 0 || this.#listUnended().length > 0) return;
    const { limits } = this.#members[0]!.run;
    const block = limits?.findBlock({ ...subject, differing: leftOut, leftOut: [] });
    if (block === undefined || block.isLate) return;
    for (const name of leftOut) {
      const found = this.#results.get(name)!;
      if (hasFailed(found)) this.#results.set(name, withCause(found, block.cause));
    }
  }

  /**
   * Reports a late failure on the check of a file. The check of the service cannot show it reliably, because
   * a service that keeps crashing may be running at this moment.
   */
  #showLateFailure(reason: string): void {
    const task = this.#parts.find(({ check }) => check.severity !== "warning") ?? this.#parts[0];
    if (task) this.#results.set(task.check.name, withFailure(task, this.#found(task), { reason }));
  }

  /** Skips the other failing checks, so that one cause shows as one failure, as with `depends_on`. */
  #skipFor({ check: name, outcome: why }: CheckResult, differing: readonly Task[]): void {
    // A deploy does not show the other check if that has failed before, so its reason is repeated.
    const reason = withOther(name, `cannot change now${why.reason ? `: ${why.reason}` : ""}`);
    const outcome = withShortReason({ status: "skipped", ...deriveReason(why, reason) });
    const others = differing.filter(({ check }) => check.name !== name);
    for (const task of others.filter((each) => hasFailed(this.#found(each)))) {
      this.#results.set(task.check.name, { ...this.#found(task), outcome });
    }
  }

  #refuse(tasks: readonly Task[], reason: ActionObstacle): void {
    for (const task of tasks.filter(({ check }) => check.action !== undefined)) {
      const found = this.#found(task);
      if (hasFailed(found)) {
        this.#results.set(task.check.name, { ...found, action: refusedAction(reason) });
      }
    }
  }

  #listDiffering(tasks: readonly Task[]): Task[] {
    return tasks.filter((task) => !isSettled(this.#found(task).outcome));
  }

  /** Lists the changes of this group's files that are in progress or are being rolled back. */
  #listUnended(): Change[] {
    return this.#members[0]!.pipeline.changes.listUnended()
      .filter((change) => this.#files.some((task) => isPartOf(change, task)));
  }

  #newVerification(): Verification {
    return new Verification(this.group, this.#run, this.#members[0]!);
  }

  #found({ check }: Task): CheckResult {
    return this.#results.get(check.name)!;
  }
}

/** Returns why a check prevents the change of its group, whatever its outcome; undefined if it does not. */
function findObstacle(task: Task): string | undefined {
  if (task.check.action === undefined) return withOther(task.check.name, "belongs to another run");
  const refusal = findRefusal(task);
  return refusal && `the change needs ${quote(task.check.name)}, which is refused: ${refusal}`;
}

/**
 * The longest `action_timeout` of the checks of a change. The default of a check that only writes a file does not
 * count, or a shorter timeout of the service would have no effect.
 */
function chooseTimeoutMs(parts: readonly Task[], services: readonly Task[]): number {
  const isDefaultOfFile = ({ check }: Task) =>
    check.actionTimeoutMs === ACTION_TIMEOUT_DEFAULT_MS && !followingAction(check) &&
    findManagedPath(check) !== undefined;
  const counted = parts.filter((task) => services.length === 0 || !isDefaultOfFile(task));
  return Math.max(...[...counted, ...services].map(({ check }) => check.actionTimeoutMs));
}

function withOther(name: string, what: string): string {
  return `it changes together with ${quote(name)}, which ${what}`;
}

/**
 * Returns a copy of a check whose timeout covers the whole change and its rollback. A lease must last that
 * long.
 */
function asWholeChange(check: Check, times: { timeoutMs: number; recheckMs: number }): Check {
  const wholeMs = 2 * (times.timeoutMs + times.recheckMs + VERIFY_MARGIN_MS);
  return { ...check, actionTimeoutMs: Math.min(wholeMs, ACTION_TIMEOUT_MAX_MS) };
}
