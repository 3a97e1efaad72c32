/**
 * Ends a failed deployment that has fixed members. An abort would return them to a version that fails, so only
 * the other members roll back. The deployment stays unfinished, and a repeated command continues it.
 * @module
 */
import { isReversibleHarm } from "../../operations/deployments/judge/fixed_members.ts";
import type { FixedMembers } from "../../operations/deployments/judge/situation.ts";
import { listRolledBack } from "../../operations/deployments/record.ts";
import { sortNames } from "../../model/views/name_list.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { warn } from "../safety_checks.ts";
import type { AbortOrder } from "./abort.ts";
import { printFailures } from "./deploy_output.ts";
import { awaitRollback } from "./ending.ts";
import { listNames } from "./plan_output.ts";
import type { RunningDeployment } from "./schedule_step.ts";
import { findUnrecovered, withUnrecovered } from "./verified_rollback.ts";

/**
 * Resolves with false if the deployment must be aborted: no member has a fix to keep, or the harm has outlasted the
 * rollback of the others. `turn` is the index of the step in progress.
 */
export async function stopTransaction(
  running: RunningDeployment & { readonly turn: number },
  { cause, from }: AbortOrder,
  found: FixedMembers | undefined,
): Promise<boolean> {
  const { session, session: { context }, steps, turn } = running;
  const fixed = found ?? findEarlierFix(running, from);
  if (fixed === undefined) return false;
  const fix = steps[fixed.step]!;
  const recoveries = new Map<string, Recovery>();
  const withdrawn: string[] = [];
  for (const step of steps.slice(Math.min(turn, fixed.step)).toReversed()) {
    const except = steps.indexOf(step) <= fixed.step ? fixed.nodes : [];
    const stage = await step.withdraw(running, { except });
    if (stage === undefined) continue;
    const { name, versions } = step.plan;
    withdrawn.push(...stage.nodes);
    const returning = { nodes: step.keepers, entry: running.judge.entries.get(name) };
    const stored = { name, versions: { ...versions, stage } };
    recoveries.set(name, await awaitRollback(session, stored, returning));
  }
  const reach = { step: fixed.step, changed: withdrawn };
  const unrecovered = await findUnrecovered(running, recoveries, reach);
  const elsewhere = unrecovered.filter(({ node }) => !withdrawn.includes(node));
  // An abort restores the state at the start, so it cannot end a failure of that state.
  const harms = elsewhere.filter((failure) => !running.judge.hasFailedAtStart(failure));
  if (harms.some((failure) => isReversibleHarm(failure, session.deployment))) return false;
  await session.write({ cause, endedAtMs: Math.floor(context.clock.wallMs()) });
  const ends = withUnrecovered(recoveries, unrecovered);
  for (const step of steps.filter((each) => each === fix || ends.has(each.plan.name))) {
    const { failures = [], lasting = [] } = ends.get(step.plan.name) ?? {};
    printFailures(context, "not recovered", failures);
    step.outcome = {
      ...step.outcome,
      result: "failed",
      rollback_failures: failures,
      not_rolled_back: lasting,
    };
  }
  const keepers = sortNames(new Set([...fixed.nodes, ...fix.keepers]));
  const version = fix.keepers.length > 0 ? "a fixed version" : "this version";
  warn(
    context,
    `${version} of ${fix.plan.name} stays on ${listNames(keepers, context)}, where the ` +
      "one before it fails: remove the cause and repeat the command, or go on without a member " +
      'after "gcheck maintenance start"',
  );
  return true;
}

/** The last step whose abort would take the fix of an earlier deployment from its members. */
function findEarlierFix(
  { session, steps }: RunningDeployment,
  from: number,
): FixedMembers | undefined {
  const undone = listRolledBack(session.deployment, from);
  const step = steps.findLastIndex((it) => it.keepers.length > 0 && undone.includes(it.plan.name));
  return step < 0 ? undefined : { step, nodes: [] };
}
