/**
 * Selects one schedule or check of a status by its name.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { nearWord } from "../../base/near_word.ts";
import { judgeStanding } from "./standing.ts";
import { matchesPattern } from "../../model/node_patterns.ts";
import type { FleetStatus, MemberStatus, Repair } from "../../model/views/fleet_model.ts";
import { runOfCheck } from "../../model/views/outcomes.ts";
import { allChecks, type ScheduleInfo, scheduleOn } from "../../model/views/schedule_model.ts";
import { isWatched } from "../../model/views/fleet/watched.ts";

/** The error for a name that none of the schedules has. */
export function unknownSchedule(name: string, schedules: readonly ScheduleInfo[]): UsageError {
  const nearest = nearWord(name, schedules.map((each) => each.name));
  const hint = nearest ? `the nearest known one is ${nearest}` : '"gcheck schedule list" shows all';
  return new UsageError(`there is no schedule ${JSON.stringify(name)}: ${hint}`);
}

/** The status of `SCHEDULE` or `SCHEDULE/CHECK`. Raises `UsageError`. */
export function statusOfName(status: FleetStatus, name: string): FleetStatus {
  const [schedule = "", ...rest] = name.split("/");
  const ofSchedule = statusOfSchedule(status, schedule);
  if (rest.length === 0) return ofSchedule;
  const check = rest.join("/");
  const names = allChecks(ofSchedule.schedules[0]!).map(({ name }) => name);
  if (names.includes(check)) return statusOfCheck(ofSchedule, check);
  const nearest = nearWord(check, names);
  const hint = nearest
    ? `the nearest known one is ${nearest}`
    : `"gcheck schedule show ${schedule}" shows all`;
  throw new UsageError(`the schedule ${schedule} has no check ${JSON.stringify(check)}: ${hint}`);
}

/** The status of a schedule and its members, as if there were no other. Raises `UsageError`. */
export function statusOfSchedule(status: FleetStatus, name: string): FleetStatus {
  const schedule = status.schedules.find((each) => each.name === name);
  if (schedule === undefined) throw unknownSchedule(name, status.schedules);
  return {
    ...status,
    schedules: [schedule],
    secretGaps: undefined,
    expired: undefined,
    notices: status.notices?.filter((it) =>
      it.name === name && (it.kind === "schedule" || it.kind === "pause")
    ),
    members: status.members.map((member) => narrowed(member, schedule)).filter(isWatched),
    silences: status.silences?.filter((silence) => matchesPattern(silence.schedule ?? "*", name)),
  };
}

/** Narrows the status of a schedule to one of its checks. */
export function statusOfCheck(status: FleetStatus, check: string): FleetStatus {
  const whole = status.schedules[0]!;
  const only = <T extends Pick<ScheduleInfo, "checks">>(all: T): T => ({
    ...all,
    checks: all.checks.filter(({ name }) => name === check),
  });
  const stage = whole.stage && { ...only(whole.stage), kept: whole.stage.kept?.map(only) };
  const info = { ...only(whole), ...(stage && { stage }) };
  const isOfIt = ({ result }: Repair) => result.check === check;
  const members = status.members.map((member) =>
    narrowed({
      ...member,
      runs: member.runs.filter(({ schedule }) => schedule === info.name).map((run) =>
        runOfCheck(run, whole, check)
      ),
      repairing: member.repairing.filter(isOfIt),
      repairs: member.repairs.filter(isOfIt),
    }, info)
  );
  const silences = status.silences?.filter((each) => matchesPattern(each.check ?? "*", check));
  return { ...status, schedules: [info], members, silences };
}

function narrowed(member: MemberStatus, info: ScheduleInfo): MemberStatus {
  const isIt = (name: string) => name === info.name;
  const isOfIt = ({ schedule }: { readonly schedule: string }) => isIt(schedule);
  const own = {
    ...member,
    schedules: member.schedules.filter(isIt),
    overdue: member.overdue.filter(isIt),
    waiting: member.waiting.filter(isIt),
    runs: member.runs.filter(isOfIt),
    repairing: member.repairing.filter(isOfIt),
    repairs: member.repairs.filter(isOfIt),
  };
  // A member without a current summary has the same status for every schedule.
  if (member.stale) return own;
  const { standing, why } = judgeStanding(
    own,
    own.schedules.length > 0 ? [scheduleOn(info, member.name)] : [],
  );
  return { ...own, standing, why };
}
