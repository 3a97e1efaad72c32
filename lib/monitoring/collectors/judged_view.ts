/**
 * The fleet as clients see it, with the verdict across members written into each member's runs. The members
 * themselves and their health endpoints use the unchanged outcomes.
 * @module
 */
import type {
  FleetStatus,
  FleetView,
  MemberStatus,
  RunState,
} from "../../model/views/fleet_model.ts";
import {
  type FleetVerdict,
  isJudgedAcross,
  judgeFleet,
} from "../../model/views/fleet/fleet_verdict.ts";
import {
  exemptFailures,
  exemptResult,
  isCritical,
  lowerFailures,
  lowerResult,
} from "../../model/views/outcomes.ts";
import {
  isStagedVersion,
  scheduleOn,
  type ScheduleView,
} from "../../model/views/schedule_model.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import { judgeStanding, withDrain } from "./standing.ts";

/** A view that applies `judgeFleet`. It counts all members, whichever of them a client asks for. */
export function judgedView(
  fleet: FleetView,
  schedules: Pick<ScheduleView, "list">,
  silences: { list(): readonly SilenceInfo[] },
): FleetView {
  const judge = async (whole?: Promise<FleetStatus>) =>
    schedules.list().some(isJudgedAcross)
      ? judgeFleet(await (whole ?? fleet.status()), silences.list())
      : undefined;
  return {
    own: () => fleet.own(),
    detailed: (status) => fleet.detailed(status),
    history: (query, signal) => fleet.history(query, signal),
    availability: (query) => fleet.availability(query),
    async status(target) {
      const selected = fleet.status(target);
      const whole = (target?.nodes ?? target?.where) === undefined ? selected : undefined;
      const [status, verdict] = await Promise.all([selected, judge(whole)]);
      if (verdict === undefined) return status;
      return { ...status, members: status.members.map((each) => showMember(each, verdict)) };
    },
    async member(name) {
      const [runs, verdict] = await Promise.all([fleet.member(name), judge()]);
      return verdict ? runs?.map((run) => withoutCompared(showRun(name, run, verdict))) : runs;
    },
  };
}

/**
 * The runs of a staged version stay unchanged. The client of the roll-out judges them, because only it knows
 * their `-fail-when`.
 */
function showRun(node: string, own: RunState, verdict: FleetVerdict): RunState {
  if (isStagedVersion(own.version)) return own;
  const run = verdict.withDifferences(node, own);
  const info = verdict.status.schedules.find(({ name }) => name === run.schedule);
  if (info?.failWhen === undefined) return run;
  const checks = verdict.checks(run.schedule);
  const graded = lowerFailures(run, info, (check) => checks.get(check)?.lowered);
  return exemptFailures(graded, { info, as: "tolerated" }, (check) => checks.get(check)?.tolerated);
}

function showMember(member: MemberStatus, verdict: FleetVerdict): MemberStatus {
  const runs = member.runs.map((run) => showRun(member.name, run, verdict));
  const repairing = member.repairing.map((repair) => {
    const { schedule, result } = repair;
    const { tolerated, lowered } = verdict.checks(schedule).get(result.check) ?? {};
    if (tolerated) return { ...repair, result: exemptResult(result, "tolerated", tolerated) };
    if (!lowered || !isCritical(result.outcome)) return repair;
    return { ...repair, result: lowerResult(result, lowered) };
  });
  const shown = { ...member, runs: runs.map(withoutCompared), repairing };
  if (member.stale || runs.every((run, index) => run === member.runs[index])) return shown;
  const applied = verdict.status.schedules.filter(({ name }) => member.schedules.includes(name))
    .map((info) => scheduleOn(info, member.name));
  return withDrain({ ...shown, ...judgeStanding(shown, applied) }, member.drain);
}

/** A digest would let a client guess the content of a file. */
function withoutCompared(run: RunState): RunState {
  if (run.compared === undefined) return run;
  const { compared: _compared, jobSinceS: _job, ...rest } = run;
  return rest;
}
