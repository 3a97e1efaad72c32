/**
 * Finds the changes of a dry run that a `validate` may still refuse, since a dry run starts none.
 * @module
 */
import { findChangeGroups } from "../../../model/change_groups.ts";
import type { Check } from "../../../model/check.ts";
import type { BatchReport } from "../../../status/batch_report.ts";
import { findEffect, toEffectSource } from "../../../status/changes.ts";

/**
 * Whether a check would change that has a `validate`, or whose service has one. `isValidatedCopy` is
 * true for `copy -validate`.
 */
export function skipsValidate(
  { nodes, state }: BatchReport,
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
      findEffect(toEffectSource(result), state?.command) === "planned"
    )
  );
}
