/**
 * Asks the repair of a check for its plan, and turns the action of any check into what the pipeline
 * shows, audits and starts.
 * @module
 */
import { REASON_MAX_BYTES } from "../base/limits.ts";
import { utf8Length } from "../base/utf8.ts";
import type { CheckType } from "../checks/check_type.ts";
import { plannedAction, refusedAction, withShortReason } from "../checks/outcomes.ts";
import type { Probe, Prober } from "../checks/probe.ts";
import { describeCall, describePlan } from "../checks/repairs/plan_text.ts";
import { actionText, findRepair, followingAction } from "../checks/repairs/registry.ts";
import { type RepairPlan, RepairRefusal } from "../checks/repairs/repair.ts";
import type { Revealed } from "../checks/secrets/secrets.ts";
import type { ActionResult, CheckResult } from "../model/check.ts";

/** The plan, which an action without a repair lacks; or the result of a check that cannot be repaired. */
export type Planned =
  | { readonly plan?: RepairPlan; readonly result?: undefined }
  | { readonly plan?: undefined; readonly result: CheckResult };

/** Options of `makePlan`. */
export interface PlanOptions {
  readonly prober: Pick<Prober, "outcome">;
  /** What the check has just found. */
  readonly found: CheckResult;
  /** Whether its action is owed, and so runs also without a step. */
  readonly isOwed: boolean;
  readonly hasNewLists?: boolean;
}

/** Plans the repair of a check that has failed, with the check's timeout and view. Never rejects. */
export async function makePlan(probe: Probe, options: PlanOptions): Promise<Planned> {
  const { prober, found, isOwed, hasNewLists = false } = options;
  const repair = findRepair(probe.check);
  if (repair === undefined) return {};
  let plan: RepairPlan | undefined;
  const look: CheckType["probe"] = async (fields, context) => {
    try {
      plan = await repair.plan(fields, { ...context, hasNewLists });
      if (plan.steps.length > 0 || isOwed) return { status: "pass" };
      return { status: "fail", reason: "the repair has no step for this" };
    } catch (error) {
      if (error instanceof RepairRefusal) return { status: "fail", reason: error.message };
      throw error;
    }
  };
  const { status, reason } = await prober.outcome({
    ...probe,
    type: { ...probe.type, probe: look },
  });
  if (status === "pass") return { plan: plan! };
  if (status !== "error") return { result: { ...found, action: refusedAction(reason) } };
  const whole = `${found.outcome.reason}; cannot repair it: ${reason}`;
  return { result: { ...found, outcome: withShortReason({ status, reason: whole }) } };
}

/** What a dry run reports of an action. Words that are too long for a reason are also its output. */
export function previewAction(revealed: Revealed, plan: RepairPlan | undefined): ActionResult {
  const { check } = revealed;
  const command = revealed.reason(actionText(check) ?? "");
  if (plan === undefined) return plannedAction(command);
  const words = describePlan(plan, followingAction(check));
  const action = plannedAction(command, revealed.reason(words));
  if (plan.details) return revealed.action({ ...action, output: plan.details });
  if (utf8Length(words) <= REASON_MAX_BYTES) return action;
  return revealed.action({ ...action, output: plan.steps.map(({ words }) => words).join("\n") });
}

/** The command of an action for the audit log. Steps that its line does not name follow, one a line. */
export function auditedCommand(revealed: Revealed, plan: RepairPlan | undefined): string {
  const { check } = revealed;
  const steps = findRepair(check)?.lines ? [] : plan?.steps ?? [];
  const calls = steps.map((step) => revealed.output(describeCall(step)));
  return [actionText(check), ...calls].join("\n");
}
