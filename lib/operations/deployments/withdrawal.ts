/**
 * Decides what a failed deployment rolls back next. Its _withdrawal_ is a set of (schedule, member) pairs, each of
 * which returns to the version that it had at the start. The client and the members call `widen` after each
 * inspection. The set only grows, so any number of them may act on the answer.
 *
 * For example, a migration renames a column on web-1, whose page fails until it gets the release. Then the migration
 * fails on web-2. Web-1 is a _keeper_, so only web-2 rolls back, and the deployment stays unfinished.
 * @module
 */
import { isReversibleHarm } from "./judge/fixed_members.ts";
import type { DeployFailure, FixedMembers } from "./judge/situation.ts";
import { mayOutlastRollback, selectOpen } from "./open_failure.ts";
import {
  type Deployment,
  findStepIndex,
  isWithdrawnFrom,
  joinAborts,
  listRolledBack,
  type PartialAbort,
} from "./record.ts";

/** The members with a staged version of one step, including those from which it is withdrawn. */
export interface StageHolders {
  /** The members that have got this deployment's version. */
  readonly changed: readonly string[];
  /** The members that had the version of an unfinished deployment at its start. */
  readonly inherited: readonly string[];
  /** Those of them that were seen to fail without it. */
  readonly fixed: readonly string[];
  /** Whether a member has recovered with this deployment's version. */
  readonly hasFixed: boolean;
}

/** What is known after an inspection. */
export interface WithdrawalFacts {
  /** By step. */
  readonly stages: readonly StageHolders[];
  /** The index of the first step that is suspected. */
  readonly from: number;
  /** The failures that have ended the deployment. */
  readonly causes: readonly DeployFailure[];
  /** The failures now. `isOld`: the check also failed at the start, so no rollback can end that. */
  readonly failures: readonly (DeployFailure & { readonly isOld?: boolean })[];
  /** As the judge has found them with the `causes`. */
  readonly keepers: FixedMembers | undefined;
  /** The members that have rolled back, and were seen to pass all their checks. */
  readonly passing: readonly string[];
}

/**
 * The rows of `widen`. The first four withdraw the version from some members:
 * - `later steps`: a keeper needs no later version that fails only there.
 * - `all but keepers`: the other members that have the keepers' version, or fail.
 * - `return`: all that this deployment has changed in the suspected steps, to the versions from its start.
 * - `earlier return`: the same in the earlier steps, since the failure has outlasted that.
 * - `all`: nothing is worth keeping, so all members return to the committed versions.
 * - `earlier steps`: the failure has outlasted a whole rollback.
 */
export type WithdrawalRow = PartialRow | "all" | "earlier steps";
type PartialRow = "later steps" | "all but keepers" | "return" | "earlier return";

/** `some`: the whole new `partialAbort`. `all`: from this step on, all members return to the committed versions. */
export type Withdrawal =
  | { readonly type: "some" } & PartialAbort
  | { readonly type: "all"; readonly from: number };

/** The first row that withdraws something more; undefined if the deployment ends as it is. */
export function widen(
  deployment: Deployment,
  facts: WithdrawalFacts,
): Withdrawal & { readonly row: WithdrawalRow } | undefined {
  const { stages, from, failures } = facts;
  const keepers = listKeepers(deployment, facts);
  const keptStep = keepers.length > 0 ? facts.keepers!.step : -1;
  const suspects = listSteps(deployment, from);
  const earlier = findEarlierSuspect(deployment, facts);
  if (deployment.state !== "running") {
    const isWider = (steps: readonly number[]) =>
      !steps.includes(keptStep) &&
      steps.some((at) => hasStage(stages[at]!) && !isRolledBack(deployment, at));
    const first = [from, earlier].find((first) => isWider(listSteps(deployment, first)));
    if (first === undefined) return undefined;
    return { row: first === from ? "all" : "earlier steps", type: "all", from: first };
  }

  const failing = failures.map(({ node }) => node);
  const listChanged = (first: number) => stages.slice(first).flatMap(({ changed }) => changed);
  const spare = (nodes: readonly string[]) => nodes.filter((node) => !keepers.includes(node));
  const later = suspects.filter((at) => at > keptStep);
  const failsLater = failures.some(({ node, schedule = "" }) =>
    keepers.includes(node) && later.includes(findStepIndex(deployment, schedule)) &&
    stages[findStepIndex(deployment, schedule)]!.changed.includes(node)
  );
  const hasFix = keepers.length > 0 || suspects.some((at) => stages[at]!.fixed.length > 0);
  const mayReturn = !!deployment.mayReturn &&
    suspects.some((at) => stages[at]!.inherited.length > 0);
  const isRefuted = failures.some((it) =>
    hasFix ? refutesFix(deployment, stages, it) : refutesReturn(deployment, stages, it)
  );
  const returns = keepers.length > 0 ? isRefuted : hasFix || mayReturn;
  const others = spare(listChanged(0));
  const rows: Record<PartialRow, false | { steps: number[]; nodes: string[] }> = {
    "later steps": failsLater && !others.some((it) => failing.includes(it)) &&
      { steps: later, nodes: listChanged(0) },
    "all but keepers": keepers.length > 0 &&
      { steps: suspects, nodes: spare([...listChanged(keptStep), ...failing]) },
    "return": returns && { steps: suspects, nodes: [...others, ...spare(failing)] },
    "earlier return": returns && { steps: listSteps(deployment, earlier), nodes: others },
  };
  for (const row of Object.keys(rows) as PartialRow[]) {
    const wider = rows[row] ? addPairs(deployment, facts, rows[row]) : undefined;
    const hitsKeeper = wider?.nodes.some((node) => keepers.includes(node)) &&
      wider.schedules.some((name) => findStepIndex(deployment, name) <= keptStep);
    if (wider && !hitsKeeper) return { row, type: "some", ...wider };
  }
  return (hasFix || mayReturn) && !isRefuted ? undefined : { row: "all", type: "all", from };
}

/** By step: the members that keep a version because they fail without it, unless a whole rollback follows. */
export function listFixHolders(deployment: Deployment, facts: WithdrawalFacts): string[][] {
  const suspects = listSteps(deployment, facts.from);
  return facts.stages.map(({ fixed }, at) => [
    ...new Set([
      ...at === facts.keepers?.step ? listKeepers(deployment, facts) : [],
      ...suspects.includes(at) ? fixed : [],
    ]),
  ]);
}

/**
 * The members that work with this deployment's version, and were seen to fail without it. One stops being a keeper
 * if its own service fails. All do if another member had their failure and their version, and passes without it.
 */
function listKeepers(
  deployment: Deployment,
  { keepers, stages, failures, passing }: WithdrawalFacts,
): string[] {
  if (keepers === undefined) return [];
  const { step, nodes, hasEndedOldFailure } = keepers;
  const seen = (deployment.open ?? [])
    .filter((it) => mayOutlastRollback(it) && it.nodes.some((node) => nodes.includes(node)));
  const isDisproof = (node: string) =>
    stages[step]!.changed.includes(node) && seen.every((it) => it.nodes.includes(node));
  if (!hasEndedOldFailure && seen.length > 0 && passing.some(isDisproof)) return [];
  return nodes.filter((node) =>
    !isWithdrawnFrom(deployment, deployment.steps[step]!.schedule, node) &&
    !failures.some((it) => it.node === node && isLocal(it) && isHarm(deployment, it))
  );
}

/** The step after the last fix, if a cause lasts in a schedule that the suspected steps have not changed; else `from`. */
function findEarlierSuspect(
  deployment: Deployment,
  { stages, from, causes, failures, keepers }: WithdrawalFacts,
): number {
  const changed = listSteps(deployment, from).filter((at) => hasStage(stages[at]!));
  const lasts = failures.some(({ schedule }) =>
    schedule !== undefined && !changed.includes(findStepIndex(deployment, schedule)) &&
    causes.some((it) => it.schedule === schedule)
  );
  const lastFix = stages.findLastIndex(({ hasFixed, fixed }, at) =>
    hasFixed || at === keepers?.step || (fixed.length > 0 && at < from)
  );
  return lasts ? Math.min(from, lastFix + 1) : from;
}

/** The record's withdrawal with those of these pairs that have a version to lose; undefined if none is new. */
function addPairs(
  deployment: Deployment,
  { stages, failures }: WithdrawalFacts,
  { steps, nodes }: { readonly steps: readonly number[]; readonly nodes: readonly string[] },
): PartialAbort | undefined {
  const [wanted, failing] = [new Set(nodes), new Set(failures.map(({ node }) => node))];
  const pairs = steps.flatMap((at) => {
    const { changed, inherited, fixed } = stages[at]!;
    const { schedule } = deployment.steps[at]!;
    // Without a state to return to, a withdrawal also takes an unfinished version that is no fix.
    const unfinished = inherited.filter((it) => failing.has(it) && !fixed.includes(it));
    return [...changed, ...deployment.mayReturn ? [] : unfinished]
      .filter((node) => wanted.has(node) && !isWithdrawnFrom(deployment, schedule, node))
      .map((node) => ({ schedule, node }));
  });
  if (pairs.length === 0) return undefined;
  return joinAborts(deployment.partialAbort, {
    schedules: pairs.map(({ schedule }) => schedule),
    nodes: pairs.map(({ node }) => node),
  });
}

type Failure = WithdrawalFacts["failures"][number];

/** Whether a failure shows that a fix does harm: to a member that has not rolled back, or to its own service. */
function refutesFix(deployment: Deployment, stages: readonly StageHolders[], it: Failure): boolean {
  const isOfFix = isLocal(it) && stages.some(({ fixed }) => fixed.includes(it.node));
  return isHarm(deployment, it) && (isOfFix || !deployment.partialAbort?.nodes.includes(it.node));
}

/** Whether a failure shows that the versions of an unfinished deployment do not work either. */
function refutesReturn(
  deployment: Deployment,
  stages: readonly StageHolders[],
  it: Failure,
): boolean {
  const { partialAbort } = deployment;
  const hasVersion = stages.some(({ inherited }) => inherited.includes(it.node));
  if (it.check === undefined && !hasVersion) return false;
  if (partialAbort === undefined) return true;
  const mayEnd = !it.isOld && !selectOpen(deployment, it).some((open) => open.isIrreversible);
  return mayEnd && (hasVersion || !partialAbort.nodes.includes(it.node));
}

function isHarm(deployment: Deployment, failure: Failure): boolean {
  return failure.check !== undefined && !failure.isOld && isReversibleHarm(failure, deployment);
}

/** Whether no other member can have caused a failure. */
function isLocal({ isOfOwnService, hasRepair }: Failure): boolean {
  return !!(isOfOwnService || hasRepair);
}

function hasStage({ changed, inherited }: StageHolders): boolean {
  return changed.length + inherited.length > 0;
}

function isRolledBack({ steps, rolledBack }: Deployment, step: number): boolean {
  return rolledBack.includes(steps[step]!.schedule);
}

function listSteps(deployment: Deployment, from: number): number[] {
  return listRolledBack(deployment, from).map((name) => findStepIndex(deployment, name));
}
