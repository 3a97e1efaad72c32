/**
 * Ends a failed deployment that has fixed members. An abort would return them to a version that fails, so only
 * the other members roll back. The deployment stays unfinished, and a repeated command continues it.
 * @module
 */
import { isReversibleHarm } from "../../operations/deployments/judge/fixed_members.ts";
import type { FixedMembers } from "../../operations/deployments/judge/situation.ts";
import {
  CAUSE_MAX_BYTES,
  type Deployment,
  listRolledBack,
} from "../../operations/deployments/record.ts";
import { sortNames } from "../../model/views/name_list.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { warn } from "../safety_checks.ts";
import type { AbortOrder } from "./abort.ts";
import { printFailures, printProgress } from "./deploy_output.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { listFailing, quoteCulprit } from "../../operations/deployments/cause.ts";
import { listNames } from "./plan_output.ts";
import { planFixTrial } from "./presumed_fix.ts";
import type { RunningDeployment, ScheduleStep } from "./schedule_step.ts";
import { findUnrecovered, withUnrecovered } from "./verified_rollback.ts";

/**
 * Resolves with false if the deployment must be aborted: no member has a fix to keep, the harm has outlasted the
 * rollback of the others, or that rollback shows that the fix is not needed. `turn` is the index of the step in progress.
 */
export async function stopTransaction(
  running: RunningDeployment & { readonly turn: number },
  order: AbortOrder,
  found: FixedMembers | undefined,
): Promise<boolean> {
  const { session, session: { context }, steps, turn } = running;
  const fixed = found ?? findEarlierFix(running, order.from);
  if (fixed === undefined) return false;
  const fix = steps[fixed.step]!;
  const trial = planFixTrial(running, fixed);
  const hasOwnFix = steps.some(({ holders: { changed } }) =>
    fixed.nodes.some((node) => changed.includes(node))
  );
  // A return leaves the members with what they had, and so with any fix of an unfinished deployment.
  if (trial !== undefined && running.judge.mayReturn && !hasOwnFix) return false;
  const recoveries = new Map<string, Recovery>();
  const withdrawn: string[] = [];
  const withdraw = async (
    step: ScheduleStep,
    nodes: readonly string[],
    how: "withdraw" | "drop" = "withdraw",
  ) => {
    const recovery = await step.holders[how](running, nodes);
    if (recovery === undefined) return;
    withdrawn.push(...nodes);
    recoveries.set(step.plan.name, recovery);
  };
  let first = Math.min(turn, fixed.step);
  for (const step of steps.slice(first).toReversed()) {
    const except = steps.indexOf(step) <= fixed.step ? fixed.nodes : [];
    const holders = running.judge.mayReturn ? step.holders.changed : step.holders.tried;
    await withdraw(step, holders.filter((node) => !except.includes(node)));
  }
  const reach = { step: fixed.step, changed: withdrawn };
  let unrecovered = await findUnrecovered(running, recoveries, reach);
  // An earlier fix has worked without the earlier steps, so they are to blame if it fails now.
  const suspects = steps.slice(order.from, first).filter(({ holders: { changed } }) =>
    changed.length > 0
  );
  const hasBrokenFix = unrecovered.some(({ node }) => fix.holders.fixed.includes(node));
  if (fixed.nodes.length === 0 && hasBrokenFix && suspects.length > 0) {
    first = order.from;
    for (const step of suspects.toReversed()) await withdraw(step, step.holders.changed);
    unrecovered = await findUnrecovered(running, recoveries, reach);
  }
  const stranded = trial?.listStranded(unrecovered) ?? [];
  if (trial !== undefined && stranded.length > 0) {
    first = Math.min(first, steps.indexOf(trial.causes[0]!));
    for (const step of steps.slice(first)) await withdraw(step, stranded, "drop");
    unrecovered = await findUnrecovered(running, recoveries, reach);
  }
  const elsewhere = unrecovered.filter(({ node }) => !withdrawn.includes(node));
  // An abort restores the state at the start, so it cannot end a failure of that state.
  const harms = elsewhere.filter((failure) => !running.judge.hasFailedAtStart(failure));
  if (harms.some((failure) => isReversibleHarm(failure, session.deployment))) return false;
  const ends = withUnrecovered(recoveries, unrecovered);
  const hasRecovered = ends.values().every(({ failures }) => failures.length === 0);
  const witnesses = [...trial?.witnesses ?? [], ...stranded];
  if (hasRecovered && witnesses.some((node) => withdrawn.includes(node))) return false;
  await recordStop(running, order);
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
  noteUnfinished(steps.slice(first));
  const keepers = sortNames(new Set([...fixed.nodes, ...fix.holders.fixed]));
  const version = fix.holders.fixed.length > 0 ? "a fixed version" : "this version";
  warn(
    context,
    `${version} of ${fix.plan.name} stays on ${listNames(keepers, context)}, where the ` +
      "one before it fails: remove the cause and repeat the command, or go on without a member " +
      'after "gcheck maintenance start"',
  );
  return true;
}

/** Adds to the outcomes of these steps which members have the version of an unfinished deployment. */
export function noteUnfinished(steps: readonly ScheduleStep[]): void {
  for (const step of steps.filter(({ holders: { unfinishedOn } }) => unfinishedOn.length > 0)) {
    step.outcome = { ...step.outcome, unfinished_on: step.holders.unfinishedOn };
  }
}

/** Writes into the record that the deployment has failed, and stays unfinished. */
export async function recordStop(
  { session, session: { context } }: RunningDeployment,
  { cause, failures = [] }: AbortOrder,
  { turn = Infinity, hasReturned }: Partial<Pick<Deployment, "turn" | "hasReturned">> = {},
): Promise<void> {
  const { log, errorLine } = quoteCulprit(failures);
  for (const line of log ?? []) printProgress(context, `  | ${line}`);
  await session.write({
    cause: truncateUtf8(cause, CAUSE_MAX_BYTES).text,
    endedAtMs: Math.floor(context.clock.wallMs()),
    failing: listFailing(failures),
    turn: Math.min(turn, session.deployment.turn),
    ...{ log, errorLine, hasReturned },
  });
}

/** The last step whose abort would take the fix of an earlier deployment from its members. */
function findEarlierFix(
  { session, judge, steps }: RunningDeployment,
  from: number,
): FixedMembers | undefined {
  const toRollBack = listRolledBack(session.deployment, from);
  const step = steps.findLastIndex((it) =>
    it.holders.fixed.length > 0 && toRollBack.includes(it.plan.name)
  );
  return step < 0 ? undefined : { step, nodes: [], isPresumed: judge.helped.size === 0 };
}
