/**
 * The fleet as clients see it: the failures that stay below the `-fail-when` of their schedule are
 * accepted findings there. Members, their health routes and roll-outs keep the outcomes as they are.
 * @module
 */
import { failuresNeeded, tallyFailures } from "../status/fail_when.ts";
import type { FleetStatus, FleetView, MemberStatus, RunState } from "../status/fleet_model.ts";
import { withRepairs } from "../status/fleet_report.ts";
import { acceptFailures, acceptResult } from "../status/outcomes.ts";
import {
  isStagedVersion,
  type ScheduleInfo,
  scheduleOn,
  type ScheduleView,
} from "../status/schedule_model.ts";
import { amountText } from "../status/schedule_settings.ts";
import { judgeStanding, withDrain } from "./standing.ts";

/** The checks of a schedule whose failures are accepted now, each with the reason for that. */
interface Tolerated {
  readonly info: ScheduleInfo;
  readonly reasons: ReadonlyMap<string, string>;
}

/** By the name of the schedule. */
type Tolerance = ReadonlyMap<string, Tolerated>;

/** A view that applies `-fail-when`. It counts all members, whichever of them a client asks for. */
export function tolerantView(fleet: FleetView, schedules: ScheduleView): FleetView {
  const tolerate = async (whole?: Promise<FleetStatus>): Promise<Tolerance> =>
    schedules.list().some(({ failWhen }) => failWhen)
      ? findTolerance(await (whole ?? fleet.status()))
      : new Map();
  return {
    own: () => fleet.own(),
    detailed: (status) => fleet.detailed(status),
    history: (query, signal) => fleet.history(query, signal),
    availability: (query) => fleet.availability(query),
    async status(target) {
      const selected = fleet.status(target);
      const whole = (target?.nodes ?? target?.where) === undefined ? selected : undefined;
      const [status, tolerance] = await Promise.all([selected, tolerate(whole)]);
      if (tolerance.size === 0) return status;
      const members = status.members.map((each) => showMember(each, status.schedules, tolerance));
      return { ...status, members };
    },
    async member(name) {
      const [runs, tolerance] = await Promise.all([fleet.member(name), tolerate()]);
      return runs?.map((run) => showRun(run, tolerance));
    },
  };
}

function findTolerance({ schedules, members }: FleetStatus): Tolerance {
  const present = members.map(withRepairs);
  return new Map(schedules.flatMap((info) => {
    if (info.failWhen === undefined) return [];
    const flag = `-fail-when ${amountText(info.failWhen)}`;
    const reasons = new Map<string, string>();
    for (const [check, tally] of tallyFailures(info, present)) {
      if (tally.failing === 0 || tally.failing >= failuresNeeded(info, tally)) continue;
      reasons.set(check, `fails on ${tally.failing} of ${tally.total}, below ${flag}`);
    }
    return reasons.size === 0 ? [] : [[info.name, { info, reasons }] as const];
  }));
}

/** A roll-out judges the runs of its stages itself, by the `-fail-when` of their version. */
function showRun(run: RunState, tolerance: Tolerance): RunState {
  const tolerated = tolerance.get(run.schedule);
  if (tolerated === undefined || isStagedVersion(run.version)) return run;
  return acceptFailures(run, tolerated.info, (check) => tolerated.reasons.get(check));
}

function showMember(
  member: MemberStatus,
  schedules: readonly ScheduleInfo[],
  tolerance: Tolerance,
): MemberStatus {
  const runs = member.runs.map((run) => showRun(run, tolerance));
  const repairing = member.repairing.map((repair) => {
    const why = tolerance.get(repair.schedule)?.reasons.get(repair.result.check);
    return why === undefined ? repair : { ...repair, result: acceptResult(repair.result, why) };
  });
  const shown = { ...member, runs, repairing };
  if (member.standing !== "failing") return shown;
  const applied = schedules.filter(({ name }) => member.schedules.includes(name))
    .map((info) => scheduleOn(info, member.name));
  return withDrain({ ...shown, ...judgeStanding(shown, applied) }, member.drain);
}
