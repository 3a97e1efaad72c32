/**
 * The flags `-healthy` and `-drain` of the commands that send a batch, and of schedules.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import { CHECKS_MAX } from "../../base/limits.ts";
import { printable } from "../../base/printable.ts";
import type { Check } from "../../model/check.ts";
import {
  type Guard,
  healthSchedules,
  HEALTHY_MAX_BYTES,
  HEALTHY_TIMEOUT_MS,
} from "../../model/guard.ts";
import type { Target } from "../../model/target.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import { foldNames } from "../../model/views/name_list.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type { ScheduleInfo } from "../../model/views/schedule_model.ts";
import type { ScheduleSettings } from "../../model/schedule_settings.ts";
import type { ContextWith } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import { SAME_CHECKS_MAX, sameOf } from "../../model/same.ts";

/** A member adds up to two results of its own to its report. */
const GUARDED_CHECKS_MAX = CHECKS_MAX - 2;

/** A schedule that `-healthy` may name. It is in the cluster already, or in the same fleet file. */
type HealthSchedule = Pick<ScheduleInfo, "name" | "target"> & { readonly paused?: boolean };

/** The guard that the flags ask for. Raises `UsageError` if a member could never pass it. */
export async function guardFor(
  context: ContextWith<"drainMs" | "healthy" | "healthyTimeoutMs">,
  checks: readonly Check[],
  target: Target,
): Promise<Guard> {
  const { healthy: schedule = "", healthyTimeoutMs, drainMs } = context.settings;
  if (checks.length > GUARDED_CHECKS_MAX) {
    throw refuse(`${checks.length} checks; maximum ${GUARDED_CHECKS_MAX}: split the file`);
  }
  const api = apiOf(context);
  const schedules = await api.schedules();
  const members = await api.members();
  requireWatched(schedule, target, schedules, members);
  const timeoutMs = healthyTimeoutMs ?? HEALTHY_TIMEOUT_MS;
  return { schedule, timeoutMs, ...(drainMs !== undefined && { drainMs }) };
}

/** Raises `UsageError` if a member could never drain for a schedule, or it compares too many checks.
 * `isKept`: its `-healthy` is that of the stored version, and need not have been given.
 */
export function checkScheduleGuard(
  draft: ScheduleSettings & Pick<ScheduleInfo, "name"> & { readonly checks: readonly Check[] },
  schedules: readonly HealthSchedule[],
  members: readonly MemberInfo[],
  { isKept = false } = {},
): void {
  const { name, target, guard } = draft;
  if (guard !== undefined && guard.schedule !== name) {
    if (healthSchedules(guard.schedule).includes(name)) {
      throw refuse(
        `schedule ${name} cannot name itself together with other schedules: leave it out`,
      );
    }
    const gone = healthSchedules(guard.schedule).find((it) =>
      !schedules.some((each) => each.name === it)
    );
    if (isKept && gone !== undefined) {
      throw new UsageError(
        `its drain uses the health check of schedule ${gone}, which no longer exists: give ` +
          `-drain ${formatDuration(guard.drainMs ?? 0)} -healthy ${name} to use its own checks, ` +
          "or name another schedule",
      );
    }
    requireWatched(guard.schedule, target, schedules, members);
  }
  const compared = draft.checks.filter(sameOf).length;
  if (compared <= SAME_CHECKS_MAX) return;
  throw new UsageError(
    `${compared} checks have the field same; maximum ${SAME_CHECKS_MAX}: split the schedule, or ` +
      "compare the output of one command such as sha256sum",
  );
}

/** Raises `UsageError` if a member of the target runs none of the schedules in `-healthy`. */
function requireWatched(
  healthy: string,
  target: Target,
  schedules: readonly HealthSchedule[],
  members: readonly MemberInfo[],
): void {
  if (healthy.length > HEALTHY_MAX_BYTES) {
    throw refuse(
      `${healthy.length} characters; maximum ${HEALTHY_MAX_BYTES}: name fewer schedules`,
    );
  }
  const named = healthSchedules(healthy).map((schedule) => {
    const info = schedules.find(({ name }) => name === schedule);
    if (info === undefined) {
      throw refuse(
        `there is no schedule ${JSON.stringify(schedule)}: "gcheck schedule list" shows all`,
      );
    }
    if (info.paused) {
      throw refuse(`schedule ${schedule} is paused: run "gcheck schedule resume ${schedule}"`);
    }
    return info;
  });
  const unwatched = members.filter((member) =>
    member.runsGossipcheck && member.state !== "left" && isTargeted(member, target) &&
    !named.some((info) => isTargeted(member, info.target))
  );
  if (unwatched.length === 0) return;
  const names = foldNames(unwatched.map(({ name }) => name)).join(", ");
  const subject = named.length > 1 ? `none of ${healthy} runs` : `schedule ${healthy} does not run`;
  throw refuse(`${subject} on ${names}: leave them out with -target`);
}

function refuse(why: string): UsageError {
  return new UsageError(`flag -healthy: ${printable(why)}`);
}
