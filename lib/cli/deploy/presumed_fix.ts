/**
 * Tests a _presumed fix_: a version that has ended a failure after an action. Its members need it only if the effect
 * of that action outlasts a rollback, as a migration does and an installation does not. A _witness_ shows which it
 * is: a member that has had the same actions, and that rolls back anyway.
 * @module
 */
import { needsUnfinishedVersion } from "../../operations/deployments/failed_tries.ts";
import type { DeployFailure, FixedMembers } from "../../operations/deployments/judge/situation.ts";
import {
  mayOutlastRollback,
  type OpenFailure,
  selectOpen,
  spansStep,
} from "../../operations/deployments/open_failure.ts";
import type { RunningDeployment, ScheduleStep } from "./schedule_step.ts";

/** The test of one fix. */
export interface FixTrial {
  /** If one of them has lost this deployment's versions, and all checks pass, no member needs the fix. */
  readonly witnesses: readonly string[];
  /** The steps before the fix that may have caused its failures. */
  readonly causes: readonly ScheduleStep[];
  /** The witnesses that fail without the fix, and so lose nothing by a rollback of the causes too. Their recovery then shows the same. */
  listStranded(unrecovered: readonly DeployFailure[]): string[];
}

/** To be called before any member rolls back. Undefined if a member is known to need the fix. */
export function planFixTrial(
  running: RunningDeployment,
  fixed: FixedMembers,
): FixTrial | undefined {
  const { session: { deployment }, judge, steps } = running;
  const fix = steps[fixed.step]!;
  const keepers = [...fixed.nodes, ...fix.holders.fixed];
  const open = (deployment.open ?? [])
    .filter((it) => mayOutlastRollback(it) && spansStep(it, fixed.step));
  const isOld = (it: OpenFailure) =>
    keepers.some((node) => judge.hasFailedAtStart({ ...it, node }));
  if (!fixed.isPresumed || open.some(isOld) || hasProvenKeepers(running)) return undefined;

  const first = Math.min(fixed.step, ...open.map(({ since }) => since));
  const hit = open.flatMap(({ nodes }) => nodes);
  const isCause = ({ holders: { tried, inherited } }: ScheduleStep) =>
    keepers.some((node) => tried.includes(node) || inherited.includes(node));
  const causes = steps.slice(first, fixed.step).filter(isCause);
  // A version of an unfinished deployment is only known to be the cause where the failure was seen.
  const hasHad = (node: string, { holders: { tried, inherited } }: ScheduleStep) =>
    tried.includes(node) ||
    (hit.includes(node) && inherited.includes(node) && !keepers.some((it) => tried.includes(it)));
  const witnesses = causes.slice(0, 1).flatMap((
    { holders: { tried, inherited } },
  ) => [...tried, ...inherited])
    .filter((node) => !keepers.includes(node) && causes.every((step) => hasHad(node, step)));
  // The other members depend on a server that has the new value of a secret.
  const hasSecret = deployment.steps.slice(first, fixed.step).some((it) => it.secrets.length > 0);
  const isStranded = (node: string, unrecovered: readonly DeployFailure[]) =>
    !hasSecret && fix.preview.targeted.includes(node) &&
    unrecovered.some((it) => it.node === node && selectOpen({ open }, it).length > 0);
  return {
    // A member that only returns to a kept fix shows nothing.
    witnesses: steps.some(({ holders: { fixed } }) => fixed.length > 0) ? [] : witnesses,
    causes,
    listStranded: (unrecovered) =>
      [...new Set(witnesses)].filter((node) => isStranded(node, unrecovered)),
  };
}

/** Whether members keep the version of an unfinished deployment for more than a presumption. */
function hasProvenKeepers({ session, judge, steps, history }: RunningDeployment): boolean {
  return steps.some(({ holders: { fixed }, plan: { name } }) =>
    fixed.length > 0 &&
    (judge.listFixed(name, fixed).length > 0 ||
      !needsUnfinishedVersion(history, session.deployment, name))
  );
}
