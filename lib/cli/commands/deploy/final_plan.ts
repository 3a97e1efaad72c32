/**
 * Judges a deployment by a plan that was made after it. That plan must be empty.
 * @module
 */
import { EXIT_STATUS } from "../../../base/errors.ts";
import { isIgnored } from "../../../deployments/record.ts";
import type { DeployedScheduleRecord, DeployRecord } from "../../../status/records/plan_records.ts";
import { isPurging } from "../../../checks/repairs/traits.ts";
import { printFailures } from "./deploy_output.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";
import { isChange } from "./steps.ts";

/** Whether a schedule would purge a file. */
export function hasFilesToPurge({ draft, steps, state }: SchedulePreview): boolean {
  const names = draft?.checks.filter(isPurging).map(({ name }) => name);
  return !state && steps.some((step) => isChange(step) && names?.includes(step.check));
}

/** The record of a deployed schedule, with what the final plan has found. Prints what still differs. */
export function withFinalPlan(
  { record, preview: before }: {
    readonly record: DeployedScheduleRecord;
    readonly preview: SchedulePreview;
  },
  { plan: { context, name }, steps, unreached, silenced, state }: SchedulePreview,
): DeployedScheduleRecord {
  const open = steps.filter((step) =>
    !state && (isChange(step) || step.kind === "impossible") &&
    !isIgnored(context.settings, name, step.check)
  );
  // A member that was left out, or has joined meanwhile, gets the version by itself.
  const isLate = (node: string) =>
    record.left_out.includes(node) || !before.targeted.includes(node);
  const late = open.map(({ node }) => node).filter(isLate);
  const failures = open.filter(({ node }) => !isLate(node)).map((
    { node, check, kind, description },
  ) => (
    { node, check, reason: isChange({ kind }) ? `it would still ${description}` : description }
  ));
  printFailures(context, `schedule ${name} still differs`, failures);
  return {
    ...record,
    left_out: [...new Set([...record.left_out, ...unreached, ...silenced, ...late])],
    failures,
    ...state && { state },
    ...failures.length > 0 && { result: "failed" },
  };
}

/** The result of a deployment whose schedules have these final records. */
export function findResult(
  records: readonly DeployedScheduleRecord[],
  { secrets }: FileComparison,
): DeployRecord["result"] {
  const statuses = secrets?.listStatuses(records.flatMap((it) => it.left_out)) ?? [];
  const hasFailed = records.some(({ result }) => result === "failed");
  if (hasFailed || statuses.includes(EXIT_STATUS.failed)) return "failed";
  const isWhole = records.every(({ left_out: leftOut, state }) => leftOut.length === 0 && !state);
  return isWhole && !statuses.includes(EXIT_STATUS.unanswered) ? "deployed" : "incomplete";
}
