/**
 * The brief form of a status, for text output: the members that the text would not mention are only counted.
 * The daemon builds it, so that a large cluster sends only its problems and a few kilobytes more.
 * @module
 */
import { isTooOld } from "../../base/features.ts";
import { UsageError } from "../../base/errors.ts";
import { isAccepted, isDue, isSuccess } from "../../model/check.ts";
import type { FleetStatus, MemberStatus, RunState } from "../../model/views/fleet_model.ts";
import { receiverProblems } from "../../model/views/receiver_model.ts";
import { statusOfName } from "./selection.ts";
import { passesOnOtherHost } from "./summary.ts";

/**
 * Reduces a status without changing its text, for all schedules or for `SCHEDULE[/CHECK]`. Among passing
 * members with the same schedules, the first is kept, because it determines the order of the rows. If the
 * name does not exist, no member is kept, and `statusOfName` raises the error later.
 */
export function briefStatus(status: FleetStatus, name?: string): FleetStatus {
  const shown = new Map(selectMembers(status, name).map((member) => [member.name, member]));
  const passing = { members: 0, passed: 0, skipped: 0, ...status.passing };
  const kinds = new Set<string>();
  const members = status.members.filter(({ name }) => {
    const member = shown.get(name);
    if (member === undefined || !isPassing(member)) return member !== undefined;
    const kind = member.runs.map(({ schedule, version, checks }) =>
      [schedule, version.counter, version.hash, ...checks.map(({ result }) => result.check)].join()
    ).concat(member.schedules).join(";");
    if (!kinds.has(kind)) return Boolean(kinds.add(kind));
    passing.members++;
    for (const { counts } of member.runs) {
      passing.passed += counts.pass;
      passing.skipped += counts.skipped;
    }
    return false;
  });
  return { ...status, members, passing };
}

function selectMembers(status: FleetStatus, name: string | undefined): readonly MemberStatus[] {
  try {
    return (name === undefined ? status : statusOfName(status, name)).members;
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}

/** Whether the text has neither a row nor a note about a member. */
function isPassing(member: MemberStatus): boolean {
  const { standing, why, stale, drain, runs, repairing, waiting, overdue, receivers } = member;
  return standing === "ok" && why === undefined && !stale && drain === undefined &&
    !isTooOld(member) && !member.degraded && !member.isSlow &&
    repairing.length + waiting.length + overdue.length === 0 && runs.length > 0 &&
    runs.every(hasNoFinding) && receivers.every((each) => receiverProblems(each).length === 0);
}

function hasNoFinding({ counts, checks, omitted }: RunState): boolean {
  if (checks.some(passesOnOtherHost)) return false;
  return !omitted && counts.fail + counts.error + counts.warning + counts.repaired === 0 &&
    checks.every(({ flapping, result: { outcome, action, output } }) =>
      !flapping && !action && !output && isSuccess(outcome) && !isAccepted(outcome) &&
      !isDue(outcome)
    );
}
