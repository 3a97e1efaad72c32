/**
 * The rule of `-fail-when`, which the status and the alerts share: a check fails only if it fails on
 * enough members.
 * @module
 */
import { supports } from "../base/features.ts";
import { resolveAmount } from "../model/amount.ts";
import { isSuccess } from "../model/check.ts";
import type { MemberStatus } from "./fleet_model.ts";
import { findingsOf } from "./outcomes.ts";
import { allChecks, type ScheduleInfo } from "./schedule_model.ts";

/** One check across the members of its schedule. */
export interface FailureTally {
  /** The members that count for it. */
  total: number;
  /** Those on which it does not succeed. */
  failing: number;
  /** Those on which it has not succeeded in `-alert-after` runs. */
  lasting: number;
}

/**
 * The tallies of the checks of a schedule, by their names. Only a member that may pass a check speaks
 * for it: one that skips it, has left or cannot run the schedule does not count, and one that is down
 * counts only where it failed.
 */
export function tallyFailures(
  info: ScheduleInfo,
  members: readonly MemberStatus[],
): Map<string, FailureTally> {
  const counting = members.filter((member) =>
    member.state !== "left" && member.schedules.includes(info.name) && !cannotRun(member, info)
  );
  const total = counting.filter(({ state }) => state !== "failed").length;
  const tallies = new Map(
    allChecks(info).map(({ name }) => [name, { total, failing: 0, lasting: 0 }]),
  );
  for (const { state, runs } of counting) {
    const run = runs.find(({ schedule }) => schedule === info.name);
    for (const { check, outcome, isLasting } of run ? findingsOf(run, info).findings : []) {
      const tally = tallies.get(check);
      if (tally === undefined) continue;
      if (!isSuccess(outcome)) {
        tally.failing++;
        if (isLasting) tally.lasting++;
        if (state === "failed") tally.total++;
      } else if (outcome.status === "skipped" && state !== "failed") tally.total--;
    }
  }
  return tallies;
}

/** On how many members a check must fail; never more than count, so it fails if it passes nowhere. */
export function failuresNeeded(
  { failWhen }: ScheduleInfo,
  { total }: Pick<FailureTally, "total">,
): number {
  return failWhen === undefined ? 1 : resolveAmount(failWhen, total);
}

/** Whether a member's release refuses a schedule with `-fail-when`, and it runs no earlier version. */
function cannotRun({ standing, version, runs }: MemberStatus, { name }: ScheduleInfo): boolean {
  if (runs.some(({ schedule }) => schedule === name)) return false;
  return standing === "too_old" || version !== undefined && !supports({ version }, "fail_when");
}
