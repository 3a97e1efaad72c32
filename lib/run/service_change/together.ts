/**
 * Takes the checks that a service follows through the pipeline together: they look, fetch, claim and ask
 * the brakes once, and then `steps.ts` changes them as one. For the journal, the brakes and the drain, the
 * first check that differs stands for all.
 * @module
 */
import { createHash } from "node:crypto";
import { ACTION_TIMEOUT_MAX_MS } from "../../base/limits.ts";
import { quote } from "../../base/quote.ts";
import { messageOf, refusedAction } from "../../checks/outcomes.ts";
import { type Outlook, PRESENT } from "../../checks/repairs/outlook.ts";
import { followingAction } from "../../checks/repairs/traits.ts";
import { type ChangeGroup, findChangeGroups, findWaiting } from "../../model/change_groups.ts";
import { type Check, type CheckResult, isSettled } from "../../model/check.ts";
import { dependencyOrder } from "../../model/dependencies.ts";
import { heldReason } from "../../model/reason_patterns.ts";
import { endAction } from "../acting.ts";
import { planAhead } from "../changing.ts";
import { decide, examine, findRefusal, type SharedByRun, withDebt } from "../deciding.ts";
import { hasFailed, type Task } from "../task.ts";
import type { ChangeSubject } from "../types.ts";
import { describeEnd, describeFailure, withCause } from "./results.ts";
import { ChangeSteps, chooseVerb, type Follower, lookAtFollower } from "./steps.ts";
import { type RunChecks, Witnesses } from "./witnesses.ts";

/** What the looks and the connections from other members may take beyond `recheck`. */
const VERIFY_MARGIN_MS = 60_000;

/** The changes of the groups of one run. */
export class GroupChanges {
  readonly #run: RunChecks & SharedByRun;
  readonly #changes: readonly GroupChange[];

  constructor(run: RunChecks & SharedByRun) {
    this.#run = run;
    const groups = run.mode === "repair" ? findChangeGroups(run.checks) : [];
    this.#changes = groups.map((group) => new GroupChange(group, run));
  }

  /** As `decide`, for any check of the run. */
  async decide(task: Task): Promise<CheckResult | undefined> {
    const { name } = task.check;
    task.findAwaited = () => this.#changes.values().map((it) => it.findAwaited(task)).find(Boolean);
    const own = this.#changes.find(({ group }) => group.members.has(name));
    return await own?.findResult(name) ?? await decide(task, this.#run);
  }
}

/** The change of one group in one run. */
class GroupChange {
  readonly group: ChangeGroup;
  readonly #dependents: readonly string[];
  readonly #run: RunChecks & SharedByRun;
  readonly #results = new Map<string, CheckResult>();
  #followed: readonly Task[] = [];
  #decided: Promise<unknown> | undefined;

  constructor(group: ChangeGroup, run: RunChecks & SharedByRun) {
    this.group = group;
    this.#dependents = [...findWaiting(run.checks, group.members, { inGroups: false }).keys()];
    this.#run = run;
  }

  /** Resolves with the result of a member; with `undefined` for a service that is to run as usual. */
  async findResult(name: string): Promise<CheckResult | undefined> {
    await (this.#decided ??= this.#decide());
    return this.#results.get(name);
  }

  /**
   * A followed check that still differs, if a service or a dependent check cannot be expected to pass
   * before it: the service has never run here, or the check is new, such as one of a new port.
   */
  findAwaited({ check: { name }, run: { brakes } }: Task): string | undefined {
    const isEarly = this.group.services.has(name)
      ? brakes?.hasPassed(name) === false
      : this.#dependents.includes(name) && brakes?.isNew(name);
    return this.#followed.find((task) => isEarly && !isSettled(this.#found(task).outcome))?.check
      .name;
  }

  async #decide(): Promise<void> {
    const { checks, taskOf } = this.#run;
    const { members, services } = this.group;
    const ordered = dependencyOrder(checks).order.map((index) => checks[index]!.name);
    const tasks = await Promise.all(ordered.filter((name) => members.has(name)).map(taskOf));
    const all = tasks.filter(({ check }) => !services.has(check.name));
    await Promise.all(all.map(async (task) => {
      this.#results.set(task.check.name, withDebt(task, await this.#examine(task)));
    }));
    const { brakes } = tasks[0]!.run;
    this.#followed = all.filter((task) => {
      const { outcome } = this.#found(task);
      if (outcome.status === "skipped" && isSettled(outcome)) return false;
      const silence = brakes?.findSilence(task.check.name);
      if (silence !== undefined && !isSettled(outcome)) this.#refuse([task], silence);
      return silence === undefined;
    });
    const differing = this.#followed.filter((task) => !isSettled(this.#found(task).outcome));
    const subject = await this.#describe(tasks, differing);
    const undone = brakes?.findUndone(subject);
    if (differing.length === 0) return;
    if (undone) return this.#holdUndone(differing, undone);
    const undecided = this.#findUndecided(differing);
    if (undecided) return this.#skipFor(undecided, differing);
    const followers = await this.#findFollowers(tasks, differing);
    if (typeof followers === "string") return this.#refuse(differing, followers);
    if ("check" in followers) return this.#skipFor(followers, differing);
    for (const task of differing) task.run.onRepair?.(this.#found(task));
    if (await this.#fetch(differing)) await this.#change(differing, followers, subject);
    // Only a change may start a service whose files are not known to be valid.
    if (!all.some(({ check, pipeline }) => pipeline.changes.findDebt(check, ["unstarted"]))) return;
    for (const { task } of followers) this.#results.set(task.check.name, await this.#examine(task));
  }

  /** Looks after the checks outside the group that it waits for. */
  async #examine(task: Task): Promise<CheckResult> {
    const after = task.check.after?.filter((name) => !this.group.members.has(name));
    return (await examine(task, this.#run, { ...task.check, after })).found!;
  }

  /** An error may end with the repair before it, such as that of the home of a user who is yet to be made. */
  #findUndecided(differing: readonly Task[]): Task | undefined {
    const names = differing.map(({ check }) => check.name);
    return differing.find((task) =>
      this.#found(task).outcome.status === "error"
        ? !task.check.after?.some((on) => names.includes(on))
        : !hasFailed(this.#found(task))
    );
  }

  /** Resolves with the services that apply here, with one that is not decided, or with a refusal. */
  async #findFollowers(
    tasks: readonly Task[],
    differing: readonly Task[],
  ): Promise<readonly Follower[] | Task | string> {
    const names = differing.map(({ check }) => check.name);
    const followers: Follower[] = [];
    const refusals = this.#followed.map((task) => findObstacle(task));
    for (const task of tasks) {
      const verbs = this.group.services.get(task.check.name);
      if (verbs === undefined) continue;
      const found = await this.#examine(task);
      if (found.outcome.status === "skipped" && isSettled(found.outcome)) continue;
      if (!isSettled(found.outcome) && !hasFailed(found)) return task;
      if (chooseVerb({ verbs }, names)) {
        refusals.push(task.run.brakes?.findSilence(task.check.name));
      }
      refusals.push(findObstacle(task));
      try {
        followers.push(await lookAtFollower(task, verbs));
      } catch (error) {
        return withOther(task, `cannot take part: ${messageOf(error)}`);
      }
    }
    return refusals.find((refusal) => refusal !== undefined) ?? followers;
  }

  /** Plans as a dry run does, and fetches the contents. Resolves with whether all can be repaired. */
  async #fetch(differing: readonly Task[]): Promise<boolean> {
    let outlook: Outlook = PRESENT;
    for (const task of differing) {
      const found = this.#found(task);
      if (!hasFailed(found) || task.pipeline.changes.findDebt(task.check)) continue;
      task.outlook = outlook;
      const { plan, result } = await planAhead(task, found);
      outlook = {
        ...task.outlook,
        isOpen: task.outlook.isOpen || !plan || !!followingAction(task.check),
      };
      task.outlook = undefined;
      if (result === undefined) continue;
      this.#skipFor(task, differing);
      this.#results.set(task.check.name, result);
      return false;
    }
    return true;
  }

  async #change(
    differing: readonly Task[],
    followers: readonly Follower[],
    subject: ChangeSubject,
  ): Promise<void> {
    const [first, followed] = [differing[0]!, this.#followed];
    const { pipeline: { changes, clock }, run, claims } = first;
    const checks = [...followed, ...followers.map(({ task }) => task)].map(({ check }) => check);
    const timeoutMs = Math.max(...checks.map(({ actionTimeoutMs }) => actionTimeoutMs));
    const recheckMs = Math.max(0, ...followers.map(({ task }) => task.check.recheckMs ?? 0));
    const whole = asWholeChange(first.check, { timeoutMs, recheckMs });
    const found = this.#found(first);
    try {
      const others = followed.filter((task) => task !== first).map((task) => task.claims);
      const blocked = await claims.takeTogether(others, found);
      if (blocked !== undefined) return this.#refuse(differing, blocked);
      if (claims.hasWaited && await this.#isRepaired(differing)) return;
      const held = await claims.begin(() => run.hold?.(whole));
      // Another member may have undone this change while this one waited.
      const undone = run.brakes?.findUndone(subject);
      if (undone) return this.#holdUndone(differing, undone);
      if (held !== undefined) return this.#refuse(differing, held);
      const witnesses = new Witnesses(this.group, this.#run, first);
      await witnesses.askBefore(this.#listExpected(first));
      const services = await Promise.all(
        followers.map(({ task, verbs }) => lookAtFollower(task, verbs)),
      );
      const names = differing.map(({ check }) => check.name);
      const affected = services.filter((each) => chooseVerb(each, names));
      const hasRun = ({ task, wasActive }: Follower) =>
        wasActive || run.brakes?.hasPassed(task.check.name);
      const canGoBack = !followed.some(({ check }) => changes.findDebt(check, ["unstarted"])) &&
        (affected.length === 0 || affected.some(hasRun));
      await run.journal?.actionStarting(whole, found);
      const startMs = clock.nowMs();
      const steps = new ChangeSteps({
        followed,
        services,
        witnesses,
        canGoBack,
        timeoutMs,
        recheckMs,
      });
      const end = await steps.run();
      const cause = end.failure && describeFailure(end, names);
      if (!first.stopping.aborted && end.failure?.state !== "left") {
        await run.brakes?.ended(
          subject,
          end.failure && { cause: cause!, kind: end.failure.kind },
        );
      }
      const before = new Map(differing.map((task) => [task.check.name, this.#found(task)]));
      const durationMs = Math.round(clock.nowMs() - startMs);
      for (const result of describeEnd(end, { before, cause, durationMs })) {
        const isOpen = end.failure && this.group.services.has(result.check);
        if (!isOpen) this.#results.set(result.check, result);
      }
    } catch (error) {
      for (const task of differing) {
        const action = refusedAction(task.revealed.reason(messageOf(error)));
        this.#results.set(task.check.name, endAction(task, this.#found(task), action));
      }
    }
  }

  /**
   * The new checks that have to pass after the change of a service that has run here, such as one of a new
   * port. What they replace can no longer be asked. One that may need a repair of its own is left out.
   */
  #listExpected({ run: { brakes } }: Task): string[] {
    const { members, services } = this.group;
    if (!services.keys().some((name) => brakes?.hasPassed(name))) return [];
    return this.#run.checks.filter(({ name, action, dependsOn = [] }) =>
      this.#dependents.includes(name) && brakes!.isNew(name) && action === undefined &&
      dependsOn.every((on) => members.has(on))
    ).map(({ name }) => name);
  }

  /** Looks again, since another change may have done the work meanwhile. */
  async #isRepaired(differing: readonly Task[]): Promise<boolean> {
    for (const task of differing) {
      const found = withDebt(task, await this.#examine(task));
      if (!isSettled(found.outcome)) return false;
      this.#results.set(task.check.name, found);
    }
    return true;
  }

  /** The checks that decide about a change are part of its content. */
  async #describe(members: readonly Task[], differing: readonly Task[]): Promise<ChangeSubject> {
    const tasks = [...members, ...await Promise.all(this.#dependents.map(this.#run.taskOf))];
    let digest: string | undefined;
    return {
      service: this.group.services.keys().next().value!,
      checks: tasks.map(({ check }) => check.name),
      differing: differing.map(({ check }) => check.name),
      digest: () =>
        digest ??= createHash("sha256")
          .update(JSON.stringify(tasks.map(({ revealed }) => revealed.fingerprint))).digest("hex"),
    };
  }

  #holdUndone(differing: readonly Task[], { cause, hold }: { cause: string; hold: string }): void {
    for (const task of differing) {
      const action = refusedAction(heldReason(hold));
      this.#results.set(task.check.name, {
        ...withCause(this.#found(task), cause),
        action,
        isUndone: true,
      });
    }
  }

  /** One cause is one failure, as with `depends_on`. */
  #skipFor(cause: Task, differing: readonly Task[]): void {
    const outcome = { status: "skipped", reason: withOther(cause, "cannot change now") } as const;
    for (const task of differing.filter((each) => each !== cause && hasFailed(this.#found(each)))) {
      this.#results.set(task.check.name, { ...this.#found(task), outcome });
    }
  }

  #refuse(tasks: readonly Task[], reason: string): void {
    for (const task of tasks.filter(({ check }) => check.action !== undefined)) {
      const found = this.#found(task);
      if (hasFailed(found)) {
        this.#results.set(task.check.name, { ...found, action: refusedAction(reason) });
      }
    }
  }

  #found({ check }: Task): CheckResult {
    return this.#results.get(check.name)!;
  }
}

/** Why a member keeps its group from changing, whatever it has found. */
function findObstacle(task: Task): string | undefined {
  if (task.check.action === undefined) return withOther(task, "belongs to another run");
  const refusal = findRefusal(task);
  return refusal && `the change needs ${quote(task.check.name)}, which is refused: ${refusal}`;
}

function withOther({ check }: Task, what: string): string {
  return `it changes as one with ${quote(check.name)}, which ${what}`;
}

/** A check with the time of the whole change and of its undo, for which a lease must last. */
function asWholeChange(check: Check, times: { timeoutMs: number; recheckMs: number }): Check {
  const wholeMs = 2 * (times.timeoutMs + times.recheckMs + VERIFY_MARGIN_MS);
  return { ...check, actionTimeoutMs: Math.min(wholeMs, ACTION_TIMEOUT_MAX_MS) };
}
