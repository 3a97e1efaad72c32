/**
 * Finds what stays on the members after a `rollback` that has succeeded.
 * @module
 */
import { listLastingEdits } from "../../checks/repairs/restoring_checks.ts";
import {
  findManagedPath,
  findRepair,
  isPurging,
  isUpgradeStep,
  keepsAbsent,
  listSubjects,
  restoresOriginal,
} from "../../checks/repairs/traits.ts";
import type { Check } from "../../model/check.ts";
import { withoutMemberValues } from "../../model/member_values.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import { listLeftBehind } from "../left_behind.ts";
import type { ResultsByCheck } from "./ask_members.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import type { SchedulePreview } from "./preview.ts";
import { findServiceTraits } from "../../checks/repairs/restarts.ts";

/** What stays, according to the plan that was made afterwards. Empty for any other deployment. */
export function listRollbackLeftovers(preview: SchedulePreview): StageFailureRecord[] {
  const { plan, draft, targeted, targetedBefore, results } = preview;
  if (draft?.takenBack === undefined || !hasNewDefinition(plan)) return [];
  const restoring = draft.restoration?.checks.filter(restoresOriginal) ?? [];
  const managing = [...draft.checks, ...plan.otherChecks ?? [], ...restoring];
  const everywhere = [
    ...listLeftBehind(draft.takenBack, managing).map(({ check, subject }) => (
      { check, reason: `${subject} stays as it is` }
    )),
    ...listRemoved(draft.takenBack, managing),
    ...listAltered(draft.takenBack, managing),
    ...listPurged(draft.takenBack, managing),
    ...listLastingEdits(draft.checks, draft.takenBack).map((check) => ({
      check: check.name,
      reason: `${nameSubject(check)} keeps the lines that the old version does not manage`,
    })),
  ];
  return targeted.filter((node) => targetedBefore.has(node)).flatMap((node) => {
    const unrestored = restoring.flatMap((check) => {
      const reason = explainUnrestored(check, results.get(node));
      return reason === undefined ? [] : { check: check.name, reason };
    });
    return [...unrestored, ...everywhere].map((each) => ({ node, ...each }));
  });
}

function listRemoved(
  newer: readonly Check[],
  managing: readonly Check[],
): Omit<StageFailureRecord, "node">[] {
  const known = new Set(managing.flatMap(listSubjects));
  const removed: Omit<StageFailureRecord, "node">[] = [];
  for (const check of newer.filter(keepsAbsent)) {
    for (const subject of listSubjects(check).filter((each) => !known.has(each))) {
      known.add(subject);
      removed.push({ check: check.name, reason: `${withoutMemberValues(subject)} stays absent` });
    }
  }
  return removed;
}

/** The packages, accounts and the like that both versions manage, but the old one less strictly. */
function listAltered(
  newer: readonly Check[],
  managing: readonly Check[],
): Omit<StageFailureRecord, "node">[] {
  const altered = new Map<string, string>();
  for (const check of newer) {
    if (check.skip || findManagedPath(check) || findServiceTraits(check) || keepsAbsent(check)) {
      continue;
    }
    if (
      isUpgradeStep(check) && !managing.some((old) => isUpgradeStep(old) && old.type === check.type)
    ) {
      altered.set("what it has upgraded or restarted stays as it is", check.name);
    }
    for (const subject of listSubjects(check)) {
      const old = managing.filter((each) => listSubjects(each).includes(subject));
      const fields = listLastingFields(check, old).join(", ");
      if (fields === "") continue;
      const reason = `${
        withoutMemberValues(subject)
      } stays as it is: the old version does not revert ${fields}`;
      altered.set(reason, check.name);
    }
  }
  return Array.from(altered, ([reason, check]) => ({ check, reason }));
}

/** The fields of a check whose effect the `old` checks of the same subject accept. */
function listLastingFields(check: Check, old: readonly Check[]): string[] {
  const { isExact } = findRepair(check)!;
  if (old.length === 0 || old.some((each) => keepsAbsent(each) || isExact?.(each.fields))) {
    return [];
  }
  return Object.entries(check.fields).filter(([field, value]) => {
    const before = old.map(({ fields }) => fields[field]).filter((each) => each !== undefined);
    const isSame = before.some((each) => JSON.stringify(each) === JSON.stringify(value));
    if (field === "name" || isSame) return false;
    // A range of versions still includes the newer one.
    return before.length === 0 || isExact !== undefined;
  }).map(([field]) => field);
}

function listPurged(
  newer: readonly Check[],
  managing: readonly Check[],
): Omit<StageFailureRecord, "node">[] {
  const known = new Set(managing.filter(isPurging).map(nameSubject));
  const byFolder = new Map(
    newer.filter(isPurging).map((check) => [nameSubject(check), check.name]),
  );
  return [...byFolder].filter(([folder]) => !known.has(folder))
    .map(([folder, check]) => ({
      check,
      reason: `any file that it has purged from ${folder} stays absent`,
    }));
}

function explainUnrestored(check: Check, results: ResultsByCheck | undefined): string | undefined {
  const head = `${nameSubject(check)} is not restored`;
  const { outcome } = results?.get(check.name) ?? {};
  if (outcome === undefined) return `${head} yet: the member does not answer`;
  if (outcome.status === "pass") return undefined;
  return outcome.status === "fail" ? `${head} yet` : outcome.reason;
}

function nameSubject(check: Check): string {
  return withoutMemberValues(listSubjects(check).join(", "));
}
