/**
 * Ends a failed deployment that has mended members. An abort would return them to a version that fails, so only
 * the other members roll back. The deployment stays unfinished, and a repeated command continues it.
 * @module
 */
import { isReversibleHarm } from "../../../deployments/judge/mended.ts";
import type { MendedMembers } from "../../../deployments/judge/situation.ts";
import type { Recovery } from "../../../deployments/recovery.ts";
import { warn } from "../../safety_checks.ts";
import type { AbortOrder } from "./abort.ts";
import { printFailures } from "./deploy_output.ts";
import { awaitRollback } from "./ending.ts";
import { listNames } from "./plan_output.ts";
import type { RunningDeployment } from "./schedule_step.ts";
import { findUnrecovered, withUnrecovered } from "./verified_rollback.ts";

/** Resolves with false if the harm has outlasted that rollback, so that the deployment must be aborted after all. */
export async function stopTransaction(
  running: RunningDeployment,
  { cause }: AbortOrder,
  mended: MendedMembers,
): Promise<boolean> {
  const { session, session: { context }, steps } = running;
  const fix = steps[mended.step]!;
  const recoveries = new Map<string, Recovery>();
  const withdrawn: string[] = [];
  for (const step of steps.slice(mended.step).toReversed()) {
    const stage = await step.withdraw(running, { except: step === fix ? mended.nodes : [] });
    if (stage === undefined) continue;
    const { name, versions } = step.plan;
    withdrawn.push(...stage.nodes);
    recoveries.set(name, await awaitRollback(session, { name, versions: { ...versions, stage } }));
  }
  const reach = { step: mended.step, changed: withdrawn };
  const unrecovered = await findUnrecovered(running, recoveries, reach);
  const elsewhere = unrecovered.filter(({ node }) => !withdrawn.includes(node));
  if (elsewhere.some((failure) => isReversibleHarm(failure, session.deployment))) return false;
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
  warn(
    context,
    `this version of ${fix.plan.name} stays on ${listNames(mended.nodes, context)}, where the ` +
      "one before it fails: remove the cause and repeat the command, or go on without a member " +
      'after "gcheck maintenance start"',
  );
  return true;
}
