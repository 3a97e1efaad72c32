/**
 * Tells the judge which failures a step could end.
 * @module
 */
import type { LaterStep } from "../../operations/deployments/judge/situation.ts";
import { isIrreversible } from "../../operations/deployments/rollback/scope.ts";
import type { Check } from "../../model/check.ts";
import { hashCheck } from "../../operations/schedules/repair_log.ts";
import { listDefinitions } from "../../operations/schedules/versions.ts";
import type { SchedulePreview } from "./preview.ts";
import { isChange } from "./steps.ts";

const DESCRIBED = new WeakMap<SchedulePreview, LaterStep>();

/** Describes a step with a new version. */
export function describeLaterStep(index: number, preview: SchedulePreview): LaterStep {
  const step = DESCRIBED.get(preview) ?? describe(index, preview);
  DESCRIBED.set(preview, step);
  return step;
}

function describe(
  index: number,
  { plan: { versions, next, leaving = [] }, steps, targeted }: SchedulePreview,
): LaterStep {
  const old = listDefinitions(versions).flatMap(({ checks }) => checks);
  const wanted = new Map(next.present?.checks.map((check) => [check.name, check]));
  const repairs = steps.filter((step) => isChange(step) || step.kind === "unknown");
  const repairing = [...new Set(repairs.flatMap(({ check }) => wanted.get(check) ?? []))];
  const handled = old.filter((check) => isHandled(check, wanted.get(check.name)));
  return {
    index,
    members: new Set(targeted),
    repaired: new Set([...repairs.map(({ node }) => node), ...leaving.map(({ name }) => name)]),
    handled: new Set(handled.map(({ name }) => name)),
    isIrreversible: repairing.some((check) => isIrreversible(check, old)),
  };
}

/** Another title, timeout or number of attempts does not change what a check expects. */
function isHandled(old: Check, wanted: Check | undefined): boolean {
  const hash = ({ type, fields, skip, onlyIf, severity }: Check) =>
    hashCheck({ ...old, type, fields, skip, onlyIf, severity });
  return wanted === undefined || hash(wanted) !== hash(old);
}
