/**
 * What a rollback cannot revert: packages, accounts, actions, and files of which there is no backup.
 * @module
 */
import {
  findManagedPath,
  followingAction,
  isPurging,
  keepsAbsent,
  listSubjects,
} from "../../../../checks/repairs/traits.ts";
import { findChangeGroups } from "../../../../model/change_groups.ts";
import { type Check, type CheckResult, isSuccess } from "../../../../model/check.ts";
import { withoutMemberValues } from "../../../../model/member_values.ts";
import { isTargeted } from "../../../../status/member_selection.ts";
import type { StageFailureRecord } from "../../../../status/records/schedule_records.ts";
import { purges } from "../../../left_behind.ts";
import type { Signer } from "../../../signed_submission.ts";
import { apiOf } from "../../daemon_replies.ts";
import { makeAbsence } from "./added_files.ts";
import { dryRunOn } from "../ask_members.ts";
import type { Backup } from "./backups.ts";
import type { SchedulePreview } from "../preview.ts";
import { listManagers, reverts } from "./reverting_checks.ts";
import { listMissedRestarts, type RollbackStage } from "./rollback_stage.ts";
import type { PlanStep } from "../steps.ts";

/** How far the clock of a member may be behind, when its repairs are read from its history. */
const CLOCK_MARGIN_MS = 60_000;

/** A roll-out that was rolled back. */
export interface RolledBack {
  /** The members that it has reached. */
  readonly nodes: readonly string[];
  /** Its start, as a Unix time. */
  readonly sinceMs: number;
  /** By member: the first stage of its rollback. */
  readonly stages: ReadonlyMap<string, RollbackStage>;
  readonly backups: readonly Backup[];
  readonly signer: Signer | undefined;
}

/**
 * The steps of the plan that were carried out and not reverted. If a member does not answer, all its steps
 * are assumed to have run.
 */
export async function listLastingChanges(
  preview: SchedulePreview,
  rolledBack: RolledBack,
): Promise<StageFailureRecord[]> {
  const { plan: { context, name, versions, next }, steps, targetedBefore } = preview;
  const { nodes, sinceMs, stages, backups } = rolledBack;
  if (nodes.length === 0) return [];
  const { checks } = next.present!;
  const query = { sinceMs: Math.max(0, Math.floor(sinceMs - CLOCK_MARGIN_MS)), nodes, check: name };
  const [{ events, unanswered }, members, isPurged] = await Promise.all([
    apiOf(context).history(query),
    apiOf(context).members(),
    findPurged(preview, rolledBack),
  ]);
  const runsOn = (node: string, { skip, onlyIf }: Check) =>
    targetedBefore.has(node) && !skip &&
    (onlyIf?.type !== "target" ||
      members.some((member) => member.name === node && isTargeted(member, onlyIf.target)));
  const repairs = events.flatMap((event) => event.type === "repair" ? [event] : [])
    .sort((a, b) => a.atMs - b.atMs);
  const hasRun = (check: Check, node: string) => {
    // A service and its files change as one group, so a repair of any check in the group counts.
    const group = findChangeGroups(checks).find(({ members }) => members.has(check.name));
    const isUndoable = findManagedPath(check) !== undefined && followingAction(check) === undefined;
    return repairs.some(({ node: own, result }) =>
      own === node && (result.check === check.name || group?.members.has(result.check)) &&
      !(result.isUndone && isUndoable)
    );
  };
  const old = versions.present?.checks ?? [];
  const describe = (step: PlanStep, check: Check): string | undefined => {
    const { node, description } = step;
    const stage = stages.get(node);
    const problem = backups.find(({ owners, problems }) =>
      owners.includes(check) && problems.has(node)
    )?.problems.get(node);
    if (problem !== undefined) {
      return `${description}; it has no backup: ${problem}${locateCopy(step, check)}`;
    }
    if (stage?.removed.some(({ owner, lacking }) => owner === check && lacking.has(node))) return;
    const restorers = [
      ...listManagers(old, check).filter((each) => reverts(each, check) && runsOn(node, each)),
      // A backup does not have the owners of the files below a directory.
      ...check.fields.recursive
        ? []
        : stage?.restored.filter(({ owners, holders }) =>
          owners.includes(check) && holders.has(node)
        ).map(({ restoring }) => restoring) ?? [],
    ];
    if (restorers.length === 0 && !isPurged(check, node)) {
      const results = repairs.filter((each) => each.node === node).map(({ result }) => result);
      return description + (describeReversal(check, old, results) ?? locateCopy(step, check));
    }
    const [missed] = listMissedRestarts(check, {
      failed: checks,
      old: stage?.definition.checks ?? old,
    });
    if (missed !== undefined) {
      const service = withoutMemberValues(String(missed.service.fields.name));
      return `the file is restored, but ${service} may still use the failed version: ${missed.verb} it`;
    }
    return followingAction(check) === undefined || restorers.some(followingAction)
      ? undefined
      : `the file is restored, but not the effect of its action: ${description}`;
  };
  return steps.flatMap((step) => {
    const { node, kind } = step;
    const check = checks.find((each) => each.name === step.check);
    if (kind !== "change" || check === undefined || !nodes.includes(node)) return [];
    const reason = (unanswered.includes(node) || hasRun(check, node)) && describe(step, check);
    return reason ? [{ node, check: check.name, reason }] : [];
  });
}

/**
 * The remark that the old version has repaired the same user, package or other subject after `check` did:
 * it creates a removed user again, for example. `repairs` are those of one member, oldest first.
 */
function describeReversal(
  check: Check,
  old: readonly Check[],
  repairs: readonly CheckResult[],
): string | undefined {
  const first = repairs.findIndex((each) => each.check === check.name);
  if (first === -1 || findManagedPath(check) !== undefined) return undefined;
  const later = repairs.slice(first + 1).filter(({ outcome }) => isSuccess(outcome));
  const subjects = new Set(listSubjects(check));
  for (const other of old.filter(({ name }) => later.some((each) => each.check === name))) {
    const subject = listSubjects(other).find((each) => subjects.has(each));
    if (subject === undefined) continue;
    const verb = keepsAbsent(other) ? "removed" : keepsAbsent(check) ? "added back" : "changed";
    return `; but then check ${JSON.stringify(other.name)} of the old version ${verb} ` +
      withoutMemberValues(subject);
  }
  return undefined;
}

/** Asks the members which files of the failed version a `purge` of the old one has removed. */
async function findPurged(
  { plan: { context, versions: { present }, next } }: SchedulePreview,
  { nodes, signer }: RolledBack,
): Promise<(check: Check, node: string) => boolean> {
  const absences = new Map<Check, Check>();
  for (const check of next.present!.checks) {
    const path = String(check.fields.path);
    const managed = findManagedPath(check);
    if (
      managed && managed.extent !== "absence" && present?.checks.some((old) => purges(old, path))
    ) {
      absences.set(check, makeAbsence(check, path, absences.size));
    }
  }
  const answers = await dryRunOn(context, { checks: [...absences.values()], nodes, signer });
  return (check, node) =>
    absences.has(check) &&
    answers.get(node)?.get(absences.get(check)!.name)?.outcome.status === "pass";
}

/** A hint on where to find the content that a step removed or overwrote; empty if that is not known. */
function locateCopy({ node, details = "" }: PlanStep, check: Check): string {
  if (isPurging(check)) {
    return "; the member keeps purged files in purged/ of its state directory";
  }
  return findManagedPath(check)?.extent === "file" && /^-/m.test(details)
    ? `; see "gcheck history -diff -nodes ${node}" for the old lines`
    : "";
}
