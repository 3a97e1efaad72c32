/**
 * What a deployment inherits from an interrupted command that had no record: `apply -batch-size`.
 * The members of such a stage have no baseline, and have saved no files.
 * @module
 */
import { findServiceTraits } from "../../checks/repairs/restarts.ts";
import { findManagedPath } from "../../checks/repairs/traits.ts";
import { isIrreversible } from "../../operations/deployments/rollback/scope.ts";
import { hashCheck } from "../../operations/schedules/repair_log.ts";
import type { DefinitionVersions } from "../../operations/schedules/versions.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";

/** What such a stage may have changed, and the old version does not change back. */
export function listUnrestorable({ present, stage }: DefinitionVersions): StageFailureRecord[] {
  if (stage === undefined || stage.deployment !== undefined) return [];
  const old = present?.checks ?? [];
  const hashes = new Set(old.map(hashCheck));
  const paths = new Set(old.map((check) => findManagedPath(check)?.path));
  return stage.definition.checks.flatMap((check) => {
    const isIdle = check.action === undefined || check.skip || hashes.has(hashCheck(check));
    if (isIdle || findServiceTraits(check)) return [];
    const path = findManagedPath(check)?.path;
    const isUnsaved = path !== undefined && !paths.has(path);
    if (!isUnsaved && !isIrreversible(check, old)) return [];
    const reason = isUnsaved
      ? `the interrupted roll-out has saved no earlier state of ${path}`
      : "the interrupted roll-out may have run its repair";
    return stage.nodes.map((node) => ({ node, check: check.name, reason }));
  });
}
