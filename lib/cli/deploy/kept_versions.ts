/**
 * Inspects the versions that members keep from an unfinished deployment, once, before the next one changes anything.
 * A version that fails then is rolled back. One that fails later stays until the turn of its member.
 * @module
 */
import { describeCause } from "../../operations/deployments/cause.ts";
import type { DeployFailure, Participant } from "../../operations/deployments/judge/situation.ts";
import { selectOpen } from "../../operations/deployments/open_failure.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { findProgress } from "../../operations/deployments/report.ts";
import { warn } from "../safety_checks.ts";
import { printFailures } from "./deploy_output.ts";
import { listNames } from "./member_names.ts";
import type { RunningDeployment } from "./schedule_step.ts";
import { findUnrecovered, toFailureRecords } from "./verified_rollback.ts";

/** Lets the members of the adopted stages keep their versions, unless those fail. */
export async function keepVersions(running: RunningDeployment): Promise<void> {
  const { judge, steps, session: { deployment } } = running;
  // While only some members have a new secret, the checks of a good version may fail.
  const isInRotation = !deployment.mayReturn && deployment.secrets.length > 0;
  for (const { plan, holders } of steps) {
    await holders.keepVersions(running);
    if (holders.inherited.length > 0) judge.kept.set(plan.name, holders);
  }
  // A fix stays whatever an inspection finds, and its correction must not wait.
  const nodes = steps.flatMap(({ holders: { inherited, fixed } }) =>
    inherited.filter((it) => !fixed.includes(it))
  );
  // A repeated command has changed members already, and its first try has made this inspection.
  const isRepeat = steps.some(({ holders }) => holders.changed.length > 0);
  if (nodes.length === 0 || isRepeat || isInRotation) return;
  const members = await judge.survey([...new Set(nodes)]);
  const hasFailed = members.some(({ report }) => report?.regressions.some((it) => !it.isNew));
  if (hasFailed) await judge.forbidReturn();
  for (const [index, { plan, holders }] of steps.entries()) {
    const failures = members.filter(({ node }) => holders.isWaiting(node))
      .flatMap((member) => listFailures(running, plan.name, member));
    if (failures.length > 0) await rollBack(running, index, failures);
  }
}

/** The checks that the kept version of a schedule has broken on a member. */
function listFailures(
  { judge, session: { deployment } }: RunningDeployment,
  name: string,
  member: Participant,
): DeployFailure[] {
  const { node, report } = member;
  const own = (report?.regressions ?? []).filter(({ schedule }) => schedule === name);
  return [...findProgress(member, name)?.failures ?? [], ...own]
    .filter((it) => !it.isNew && selectOpen(deployment, it).length === 0)
    .filter(({ check }) => !judge.inherited.get(name)?.get(node)?.has(check))
    .map((failure) => ({ ...failure, node }));
}

/** As an abort of the unfinished deployment would, it also rolls back the later schedules. */
async function rollBack(
  running: RunningDeployment,
  from: number,
  failures: readonly DeployFailure[],
): Promise<void> {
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
  const inspect = () =>
    findUnrecovered(running, recoveries, { step: from, changed: [], wait: "recovery" });
  let unrecovered = await inspect();
  // A later version that has only followed the dropped one, such as a proxy with its port, is no fix any more.
  for (const step of running.steps.slice(from + 1)) {
    const { name } = step.plan;
    const failing = unrecovered.filter(({ schedule }) => schedule === name).map(({ node }) => node);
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
