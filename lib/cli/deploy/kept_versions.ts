/**
 * Watches the versions that members keep from an unfinished deployment. Their own members do not judge them while
 * this client holds the lease, and a failing version must not stay until the last stage.
 * @module
 */
import { describeCause } from "../../operations/deployments/cause.ts";
import type { DeployFailure, Participant } from "../../operations/deployments/judge/situation.ts";
import { selectOpen } from "../../operations/deployments/open_failure.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { findProgress } from "../../operations/deployments/report.ts";
import { warn } from "../safety_checks.ts";
import { printFailures } from "./deploy_output.ts";
import type { KeptVersions } from "./judge.ts";
import { listNames } from "./plan_output.ts";
import type { RunningDeployment, ScheduleStep } from "./schedule_step.ts";
import { findUnrecovered, toFailureRecords } from "./verified_rollback.ts";

/** The kept versions of one deployment. */
export class KeptVersionWatch implements KeptVersions {
  readonly #running: RunningDeployment;
  /** Whether only some members have a new secret, so that the checks of a good version may fail. */
  readonly #isInRotation: boolean;

  constructor(running: RunningDeployment) {
    this.#running = running;
    this.#isInRotation = !running.judge.mayReturn && running.session.deployment.secrets.length > 0;
  }

  isKept(node: string, schedule: string): boolean {
    return !!this.#findStep(schedule)?.holders.isKeeping(node);
  }

  isAdopted(node: string, schedule: string): boolean {
    return !!this.#findStep(schedule)?.holders.isAdopted(node);
  }

  /** Inspects the members before anything changes. If a check fails, they have no state to return to. */
  async begin(): Promise<void> {
    const { judge, steps } = this.#running;
    // A fix stays whatever an inspection finds, and its correction must not wait.
    const nodes = steps.flatMap(({ holders: { inherited, fixed } }) =>
      inherited.filter((it) => !fixed.includes(it))
    );
    // A repeated command has changed members already, and its first try has made this inspection.
    const isRepeat = steps.some(({ holders: { changed } }) => changed.length > 0);
    if (nodes.length === 0 || isRepeat || this.#isInRotation) return;
    const members = await judge.survey([...new Set(nodes)]);
    const hasFailed = members.some(({ report }) => report?.regressions.some((it) => !it.isNew));
    if (hasFailed) await judge.forbidReturn();
    for (const step of steps) await this.#judge(step, members);
  }

  async review(): Promise<void> {
    const { judge, steps, session } = this.#running;
    if (session.deployment.state !== "running" || this.#isInRotation) return;
    for (const step of steps.filter(({ holders: { waiting } }) => waiting.length > 0)) {
      // Otherwise a failure may be the work of this deployment, and is judged as such.
      const isAlone = steps.every((other) => other === step || other.holders.changed.length === 0);
      if (isAlone) {
        await this.#judge(step, await judge.survey(step.holders.waiting, step.plan.name));
      }
    }
  }

  #findStep(schedule: string): ScheduleStep | undefined {
    return this.#running.steps.find(({ plan }) => plan.name === schedule);
  }

  async #judge(step: ScheduleStep, members: readonly Participant[]): Promise<void> {
    const waiting = members.filter(({ node }) => step.holders.isWaiting(node));
    const failures = waiting.flatMap((member) => this.#listFailures(step, member));
    if (failures.length > 0) await this.#rollBack(this.#running.steps.indexOf(step), failures);
  }

  /** The checks that the kept version of a step has broken on a member. */
  #listFailures(step: ScheduleStep, member: Participant): DeployFailure[] {
    const { judge, session: { deployment } } = this.#running;
    const [{ name }, { node, report }] = [step.plan, member];
    // Any other check may reach a member with the new version.
    const own = (report?.regressions ?? []).filter(({ schedule, isOfOwnService, hasRepair }) =>
      schedule === name && (isOfOwnService || hasRepair || step.holders.changed.length === 0)
    );
    return [...findProgress(member, name)?.failures ?? [], ...own]
      .filter((it) => !it.isNew && selectOpen(deployment, it).length === 0)
      .filter(({ check }) => !judge.inherited.get(name)?.get(node)?.has(check))
      .map((failure) => ({ ...failure, node }));
  }

  /** As an abort of the unfinished deployment would, it also rolls back the later schedules. */
  async #rollBack(from: number, failures: readonly DeployFailure[]): Promise<void> {
    const running = this.#running;
    const { session: { context }, judge } = running;
    const holding = running.steps.slice(from).filter(({ holders: { waiting } }) =>
      waiting.length > 0
    );
    const nodes = [...new Set(holding.flatMap(({ holders: { waiting } }) => waiting))];
    const [names, cause] = [listNames(nodes, context), describeCause(failures)];
    warn(context, `the unfinished deployment is rolled back on ${names} first, because ${cause}`);
    await judge.forbidReturn();
    const recoveries = new Map<string, Recovery>();
    for (const step of holding) {
      recoveries.set(step.plan.name, (await step.holders.drop(running, step.holders.waiting))!);
    }
    // Gives a load balancer time to notice.
    const inspect = () => findUnrecovered(running, recoveries, { step: from, changed: [] });
    let unrecovered = await inspect();
    // A later version that has only followed the dropped one, such as a proxy with its port, is no fix any more.
    for (const step of running.steps.slice(from + 1)) {
      const { name } = step.plan;
      const failing = unrecovered.filter(({ schedule }) => schedule === name).map(({ node }) =>
        node
      );
      const stale = step.holders.fixed.filter((node) =>
        nodes.includes(node) && failing.includes(node)
      );
      const recovery = await step.holders.drop(running, stale);
      if (recovery === undefined) continue;
      recoveries.set(name, recovery);
      unrecovered = await inspect();
    }
    printFailures(context, "not recovered", [
      ...recoveries.values().flatMap((recovery) => recovery.failures),
      ...toFailureRecords(unrecovered, ""),
    ]);
  }
}
