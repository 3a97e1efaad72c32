/**
 * Finds the changes in a dry run that a `validate` command may still reject. A dry run does not run
 * `validate`.
 * @module
 */
import { findChangeGroups } from "../../../model/change_groups.ts";
import type { Check } from "../../../model/check.ts";
import type { BatchReport } from "../../../model/views/batch_report.ts";
import { findEffect, toEffectSource } from "../../../model/views/changes.ts";

/**
 * Whether the dry run plans a change that `validate` would check, either in the check itself or in its
 * service. `isValidatedCopy` is true for `copy -validate`.
 */
export function skipsValidate(
  { nodes }: BatchReport,
  checks: readonly Check[],
  isValidatedCopy: boolean,
): boolean {
  const validated = new Set(
    checks.filter(({ fields }) => isValidatedCopy || "validate" in fields).map(({ name }) => name),
  );
  if (validated.size === 0) return false;
  const files = findChangeGroups(checks).flatMap(({ services }) => [...services])
    .flatMap(([service, verbs]) => validated.has(service) ? [...verbs.keys()] : []);
  for (const file of files) validated.add(file);
  return nodes.some((node) =>
    node.state === "done" &&
    node.results.some((result) =>
      validated.has(result.check) &&
      findEffect(toEffectSource(result)) === "planned"
    )
  );
}
