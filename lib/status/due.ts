/**
 * The checks of jobs that are due, and the members that stay drained, for the status and for alerts.
 * @module
 */
import type { CheckResult } from "../model/check.ts";
import type { FleetStatus, MemberStatus } from "./fleet_model.ts";
import { describeNames } from "./name_list.ts";

/** A failure as planned work: a planned skip, which readers of all releases count as a success. */
export function dueResult(result: CheckResult): CheckResult {
  const { reason = "" } = result.outcome;
  return { ...result, outcome: { status: "skipped", reason, planned: true, due: true } };
}

/** What follows the failure of a member that stays drained: who waits behind it, and how to retry. */
export function describeRetry(
  { name, drain }: MemberStatus,
  { members, schedules }: Pick<FleetStatus, "members" | "schedules">,
): string {
  const info = schedules.find((each) => each.name === drain?.schedule);
  if (info === undefined) {
    return `repeat the roll-out, or end the drain with "gcheck maintenance end -nodes ${name}"`;
  }
  const waiting = members.filter((member) =>
    member.drain === undefined &&
    member.runs.some(({ schedule, awaitsTurn }) => schedule === info.name && awaitsTurn)
  ).map((member) => member.name);
  const resume = info.haltedBy ? `"gcheck schedule resume ${info.name}" and ` : "";
  const behind = waiting.length > 0
    ? `waiting behind it: ${describeNames(waiting, { maxColumns: 60 })}; `
    : "";
  return `${behind}retry with ${resume}"gcheck schedule run ${info.name} -retry"`;
}
