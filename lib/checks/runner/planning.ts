/**
 * The step "plan" of the pipeline: asks the repair of a check what it would do, and describes that for a dry
 * run.
 * @module
 */
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import { utf8Length } from "../../base/utf8.ts";
import type { CheckType, ProbeContext } from "../check_type.ts";
import { plannedAction, refusedAction, withShortReason } from "../outcomes.ts";
import type { Probe } from "../probe.ts";
import { planMovedSockets } from "../repairs/moved_sockets.ts";
import { PRESENT, projectPlan, reduceToRevocation } from "../repairs/projection.ts";
import { describePlan } from "../repairs/plan_text.ts";
import { needsNoRestart, type RepairPlan, RepairRefusal } from "../repairs/repair.ts";
import { actionText, findManagedPath, findRepair, shownAction } from "../repairs/traits.ts";
import { changesUnits, planReload } from "../repairs/unit_reload.ts";
import { refuseUnreachablePath } from "../repairs/unreachable_path.ts";
import type { ActionResult, CheckResult } from "../../model/check.ts";
import { deriveReason, embedReason } from "../../model/private_span.ts";
import type { Task } from "./task.ts";
import { listOtherPackages } from "./other_packages.ts";

/** Either a plan, or the final result of a check that cannot be repaired. A plain action has neither. */
export type Planned =
  | { readonly plan?: RepairPlan; readonly result?: undefined }
  | { readonly plan?: undefined; readonly result: CheckResult };

/**
 * Plans the repair of a check that has just failed with `found`. Planning has the same timeout and the same
 * view of the host as the probe. Never rejects.
 */
export async function makePlan(
  task: Task,
  probe: Probe,
  { found, hasNewLists = false }: { readonly found: CheckResult; readonly hasNewLists?: boolean },
): Promise<Planned> {
  const { pipeline: { prober, owed }, check, seen, projection } = task;
  const repair = findRepair(check);
  if (repair === undefined) return {};
  // Do not probe a command again, which would audit it twice. If it has an output, it has already run.
  if (repair.endCommand) {
    return found.output ? { result: found } : { plan: repair.plan(check.fields, seen) };
  }
  let plan: RepairPlan | undefined;
  const probeAndPlan: CheckType["probe"] = async (fields, context) => {
    try {
      const before = projection ?? PRESENT;
      const probed = await repair.probe(fields, {
        ...context,
        seen,
        hasNewLists,
        listOtherPackages: (isSelected) => listOtherPackages(task, probe, isSelected),
      });
      plan = reduceToRevocation(repair.plan(fields, probed), before);
      const managed = repair.manages(fields);
      if (managed) await refuseUnreachablePath(managed.path, context);
      plan = await withReload(plan, task, context);
      const after = await projectPlan(plan, context, { before, isDryRun: !!projection });
      if (projection) task.projection = after;
      if (plan.operations.length > 0 || owed.has(check)) return { status: "pass" };
      // A service in a crash loop needs no start, and its new files may end the loop.
      if (task.followsChange) {
        return {
          status: "skipped",
          reason: `it may pass after the changes before it: ${embedReason(found.outcome)}`,
        };
      }
      return { status: "fail", reason: plan.whyIdle ?? "the repair has no step for this" };
    } catch (error) {
      if (error instanceof RepairRefusal) return { status: "fail", reason: error.message };
      throw error;
    }
  };
  const { status, reason } = await prober.outcome({
    ...probe,
    type: { ...probe.type, probe: probeAndPlan },
  });
  if (status === "pass") return { plan: plan! };
  if (status === "skipped") {
    return { result: { ...found, outcome: withShortReason({ status, reason }) } };
  }
  if (status !== "error") return { result: { ...found, action: refusedAction(reason) } };
  const whole = `${found.outcome.reason}; cannot repair it: ${reason}`;
  return {
    result: {
      ...found,
      outcome: withShortReason({ status, ...deriveReason(found.outcome, whole) }),
    },
  };
}

/** Adds what the reload of systemd restarts after a plan, or the reload that an earlier repair has not finished. */
async function withReload(
  plan: RepairPlan,
  task: Task,
  context: ProbeContext,
): Promise<RepairPlan> {
  const { pipeline: { owed }, run, check } = task;
  const { operations } = plan;
  const isRollback = run.isRollback?.(check.name) ?? false;
  if (changesUnits(operations)) {
    const repair = { check, operations, checks: task.allChecks?.() ?? [], isRollback };
    return { ...plan, movedSockets: await planMovedSockets(repair, context) };
  }
  if (!owed.hasReload(check)) return plan;
  const written = [findManagedPath(check)?.path ?? []].flat();
  const reload = planReload({ written, restored: isRollback ? written : [] });
  return { ...plan, operations: [...operations, reload] };
}

/**
 * Builds the action of a result in a dry run. `assumed` names the earlier checks whose shell actions are
 * assumed to succeed. A description that is too long for a reason also becomes the output.
 */
export async function previewAction(
  { check, revealed, describeServiceSteps }: Task,
  plan: RepairPlan | undefined,
  assumed: readonly string[],
): Promise<ActionResult> {
  const sparesServices = needsNoRestart(plan?.operations ?? []);
  let serviceSteps: string;
  try {
    serviceSteps = sparesServices ? "" : await describeServiceSteps?.(plan) ?? "";
  } catch (error) {
    if (error instanceof RepairRefusal) return refusedAction(revealed.reason(error.message));
    throw error;
  }
  const command = revealed.reason(actionText(check) ?? "");
  if (plan === undefined && assumed.length === 0 && !serviceSteps) return plannedAction(command);
  const names = assumed.map((name) => JSON.stringify(name)).join(" and ");
  const words =
    describePlan(plan ?? { operations: [] }, plan ? shownAction(check) : actionText(check)) +
    revealed.reason(serviceSteps) +
    (names &&
      ` (if the ${
        assumed.length === 1 ? `action of ${names} helps` : `actions of ${names} help`
      })`);
  const planned = plannedAction(command, revealed.reason(words));
  const marked = { ...planned, end: { ...planned.end, needsNoRestart: true } };
  const action = sparesServices && check.isFollowed ? marked : planned;
  if (plan?.difference) {
    const { output: text } = revealed.action({ ...action, output: plan.difference });
    return { ...action, excerpts: [{ kind: "difference", text }] };
  }
  if (plan?.details) return revealed.action({ ...action, output: plan.details });
  if (plan === undefined || utf8Length(words) <= REASON_MAX_BYTES) return action;
  const output = plan.operations.flatMap(({ words }) => words ?? []).join("\n");
  return revealed.action({ ...action, output });
}
