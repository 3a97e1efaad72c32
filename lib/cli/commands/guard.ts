/**
 * The flags `-healthy` and `-drain` of the commands that send a batch, and of schedules.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { type Feature, firstReleaseWith, supports } from "../../base/features.ts";
import { CHECKS_MAX } from "../../base/limits.ts";
import { printable } from "../../base/printable.ts";
import type { Check } from "../../model/check.ts";
import { type Guard, HEALTHY_TIMEOUT_MS } from "../../model/guard.ts";
import type { Target } from "../../model/target.ts";
import { isTargeted } from "../../status/member_selection.ts";
import { foldNames } from "../../status/name_list.ts";
import type { MemberInfo } from "../../status/read_model.ts";
import type { ScheduleInfo, ScheduleSettings } from "../../status/schedule_model.ts";
import type { CommandContext } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";

/** A member adds up to two results of its own to its report. */
const GUARDED_CHECKS_MAX = CHECKS_MAX - 2;

/** A schedule that `-healthy` may name: one of the cluster, or of the same file. */
type HealthSchedule = Pick<ScheduleInfo, "name" | "target"> & { readonly paused?: boolean };

/** The guard that the flags ask for. Raises `UsageError` if a member could never pass it. */
export async function guardFor(
  context: CommandContext,
  checks: readonly Check[],
  target: Target,
): Promise<Guard> {
  const { healthy: schedule = "", healthyTimeoutMs, drainMs } = context.settings;
  if (checks.length > GUARDED_CHECKS_MAX) {
    throw refuse(`${checks.length} checks; maximum ${GUARDED_CHECKS_MAX}: split the file`);
  }
  const api = apiOf(context);
  requireWatched(schedule, target, await api.schedules(), await api.members());
  const timeoutMs = healthyTimeoutMs ?? HEALTHY_TIMEOUT_MS;
  return { schedule, timeoutMs, ...(drainMs !== undefined && { drainMs }) };
}

/** Raises `UsageError` if a member could never drain for a schedule, or is too old for its flags. */
export function checkScheduleGuard(
  { name, target, guard, failWhen }: ScheduleSettings & Pick<ScheduleInfo, "name">,
  schedules: readonly HealthSchedule[],
  members: readonly MemberInfo[],
): void {
  if (failWhen !== undefined) requireOfAll(members, "fail_when", "-fail-when");
  if (guard === undefined) return;
  if (guard.schedule !== name) requireWatched(guard.schedule, target, schedules, members);
  requireOfAll(members, "drained_repairs", "-drain");
}

/** Any member may become an arbiter or a sender, and one that refuses a version keeps the one before. */
function requireOfAll(members: readonly MemberInfo[], feature: Feature, flag: string): void {
  const tooOld = members.filter((member) =>
    member.runsGossipcheck && member.state !== "left" && supports(member, "calls") &&
    !supports(member, feature)
  );
  if (tooOld.length === 0) return;
  const names = printable(foldNames(tooOld.map(({ name }) => name)).join(", "));
  const needed = firstReleaseWith(feature);
  throw new UsageError(
    `flag ${flag}: a schedule needs gossipcheckd ${needed} or later for it: upgrade ${names}`,
  );
}

/** Raises `UsageError` unless a schedule runs on all members of a target. */
function requireWatched(
  schedule: string,
  target: Target,
  schedules: readonly HealthSchedule[],
  members: readonly MemberInfo[],
): void {
  const info = schedules.find(({ name }) => name === schedule);
  if (info === undefined) {
    throw refuse(
      `there is no schedule ${JSON.stringify(schedule)}: "gcheck schedule list" shows all`,
    );
  }
  if (info.paused) {
    throw refuse(`schedule ${schedule} is paused: run "gcheck schedule resume ${schedule}"`);
  }
  const unwatched = members.filter((member) =>
    member.runsGossipcheck && member.state !== "left" && isTargeted(member, target) &&
    !isTargeted(member, info.target)
  );
  if (unwatched.length > 0) {
    const names = foldNames(unwatched.map(({ name }) => name)).join(", ");
    throw refuse(`schedule ${schedule} does not run on ${names}: leave them out with -target`);
  }
}

function refuse(why: string): UsageError {
  return new UsageError(`flag -healthy: ${printable(why)}`);
}
