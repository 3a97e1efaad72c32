/**
 * Judges a deployment by a plan that was made after it. That plan must be empty.
 * @module
 */
import { runsAtOnce } from "../../operations/schedules/timing.ts";
import { EXIT_CODE } from "../../base/errors.ts";
import { isIgnored } from "../../operations/deployments/record.ts";
import type {
  DeployedScheduleRecord,
  DeployRecord,
} from "../../model/views/records/plan_records.ts";
import { isAtMostWarning } from "../../model/check.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { isPurging } from "../../checks/repairs/traits.ts";
import { printFailures } from "./deploy_output.ts";
import type { CommandContext } from "../commands/context.ts";
import { type FileComparison, previewAgain } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";
import type { StepMembers } from "./step_members.ts";
import { isChange } from "./steps.ts";
import { listRollbackLeftovers } from "./rollback_leftovers.ts";
import { isIncompleteWithout } from "../../model/views/long_down.ts";

/**
 * Plans those schedules again for which a deployment can have changed the result. The others keep their
 * earlier plans: they had nothing to do, and either repair nothing, or share no member with a change.
 */
export async function makeFinalPlan(
  context: CommandContext,
  compared: FileComparison,
  steps: readonly { readonly preview: SchedulePreview }[],
): Promise<SchedulePreview[]> {
  const before = steps.map(({ preview }) => preview);
  const isOpen = ({ plan, steps, unreached, silenced, state }: SchedulePreview) =>
    plan.change.change !== "unchanged" || compared.secrets?.isUnchanged === false ||
    state !== undefined || [steps, unreached, silenced].some(({ length }) => length > 0);
  const touched = new Set(
    before.filter(isOpen).flatMap((it) => [...it.targeted, ...it.targetedBefore]),
  );
  const mayDiffer = (preview: SchedulePreview) =>
    isOpen(preview) || (preview.targeted.some((node) => touched.has(node)) &&
      preview.draft?.checks.some(({ action }) => action !== undefined));
  // A job or a cron schedule may rightly have a repair due.
  const edits = compared.edits.filter((_, index) => mayDiffer(before[index]!))
    .map((edit) => ({ ...edit, hasStages: runsAtOnce(edit.draft) }));
  const fresh = await previewAgain(context, { ...compared, edits }, { hasSecrets: true });
  return before.map((old) => fresh.find(({ plan }) => plan.name === old.plan.name) ?? old);
}

/** Whether a schedule would purge a file. */
export function hasFilesToPurge({ draft, steps, state }: SchedulePreview): boolean {
  const names = draft?.checks.filter(isPurging).map(({ name }) => name);
  return !state && steps.some((step) => isChange(step) && names?.includes(step.check));
}

/**
 * The record of a deployed schedule, with what the final plan has found. Prints what still differs, except for the
 * `exempt` steps and the clean-ups, whose checks are listed as not passing.
 */
export function withFinalPlan(
  { record, preview: before, members, cleanUps }: {
    readonly record: DeployedScheduleRecord;
    readonly preview: SchedulePreview;
    readonly members?: Pick<StepMembers, "isDismissed">;
    readonly cleanUps?: ReadonlySet<string> | undefined;
  },
  after: SchedulePreview,
  exempt: SchedulePreview["steps"] = [],
): DeployedScheduleRecord {
  const { plan: { context, name }, draft, steps, unreached, silenced, state } = after;
  const leftovers = listRollbackLeftovers(after);
  // If a service's file still differs, its member has rolled back the change, which -ignore cannot exempt.
  const subscribed = new Set(draft?.checks.filter((it) => it.isFollowed).map((it) => it.name));
  const due = steps.filter((step) => isChange(step) && cleanUps?.has(`${name}/${step.check}`));
  const old = new Set([...exempt, ...due].map(nameStep));
  const open = steps.filter((step) =>
    !state && (isChange(step) || step.kind === "impossible") && !old.has(nameStep(step)) &&
    (!isIgnored(context.settings, name, step.check) || subscribed.has(step.check))
  );
  // A member that was left out, or has joined meanwhile, gets the version by itself.
  const isLate = (node: string) =>
    record.left_out.includes(node) || !before.targeted.includes(node);
  const late = open.map(({ node }) => node).filter(isLate);
  const unfixed = new Set(record.failures.map(({ node }) => node));
  const differences = open.filter(({ node }) => !isLate(node) && !unfixed.has(node)).map((
    { node, check, kind, description, isUnplanned },
  ) => {
    const isPlanned = isChange({ kind }) && !isUnplanned;
    return { node, check, reason: isPlanned ? `it would still ${description}` : description };
  });
  printFailures(context, `schedule ${name} still differs`, differences);
  const failures = [...record.failures, ...differences];
  // A member that has returned since the commit is not missing if it passes all the checks.
  const hasCaughtUp = (node: string) =>
    after !== before && after.results.has(node) && !members?.isDismissed(node) &&
    !steps.some((step) => step.node === node);
  const missing = record.left_out.filter((node) => !hasCaughtUp(node));
  const leftOut = new Set([...missing, ...unreached, ...silenced, ...late]);
  const isDeployed = record.result === "deployed" && failures.length === 0 && !state;
  const notPassing = isDeployed
    ? listNotPassing(after).filter(({ node }) => !leftOut.has(node))
    : [];
  return {
    ...record,
    left_out: [...leftOut],
    ...notPassing.length > 0 && { not_passing: notPassing },
    failures,
    ...state && { state },
    ...leftovers.length > 0 && { not_rolled_back: leftovers },
    ...failures.length > 0 && { result: "failed" },
  };
}

function nameStep({ node, check }: SchedulePreview["steps"][number]): string {
  return `${node}/${check}`;
}

/** The checks that the judge has exempted, and those that could not run because of them. */
function listNotPassing({ results, draft }: SchedulePreview): StageFailureRecord[] {
  const own = new Set(draft?.checks.map(({ name }) => name));
  const found: StageFailureRecord[] = [];
  for (const [node, byCheck] of results) {
    for (const [check, { outcome }] of byCheck) {
      if (own.has(check) && !isAtMostWarning(outcome)) {
        found.push({ node, check, reason: outcome.reason ?? "" });
      }
    }
  }
  return found;
}

/** The result of a deployment whose schedules have these final records. */
export function findResult(
  records: readonly DeployedScheduleRecord[],
  { secrets, facts }: FileComparison,
): DeployRecord["result"] {
  // Beside a change, the halt of an unchanged schedule is an old failure.
  const hasChange = records.some(({ version }) => version !== undefined);
  const isInEffect = ({ state, version }: DeployedScheduleRecord) =>
    state === undefined || (state === "halted" && hasChange && version === undefined);
  const statuses = secrets?.listStatuses(records.flatMap((it) => it.left_out)) ?? [];
  const hasFailed = records.some(({ result }) => result === "failed");
  if (hasFailed || statuses.includes(EXIT_CODE.failed)) return "failed";
  const isWhole = records.every((each) =>
    !isIncompleteWithout(each.left_out, facts.members) && isInEffect(each)
  );
  return isWhole && !statuses.includes(EXIT_CODE.unanswered) ? "deployed" : "incomplete";
}
