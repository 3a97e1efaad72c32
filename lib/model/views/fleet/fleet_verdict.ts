/**
 * Decides which failures count, across all members. The status, the web UI, `ack`, staged roll-outs of
 * schedules and alerts all call `judgeFleet`. The health endpoints and `-healthy` do not, because they judge
 * one member locally.
 *
 * Invariants:
 * - `judgeFleet` is a pure function of the status and the silences, so all its callers agree.
 * - Differences from `same` and tolerance from `-fail-when` exist only in the verdict. They never change a
 *   member's own results, so they start no repair.
 * - A member that is down counts toward `-fail-when` only for the checks that failed on it. In maintenance,
 *   it counts with its last results.
 * - A member that has been down for over a day counts toward neither `-fail-when`, `-alert-when` nor `same`.
 * - Shutting down one failing member does not end the incident of another member.
 * @module
 */
import { isTooOld } from "../../../base/features.ts";
import { type Amount, resolveAmount } from "../../amount.ts";
import { isFailure, isSuccess, type Severity } from "../../check.ts";
import { findDifferences, withDifferences } from "./differences.ts";
import type { FleetStatus, MemberStatus, RunState } from "../fleet_model.ts";
import { awaitsSecondPass } from "./first_passes.ts";
import { withRepairs } from "./fleet_report.ts";
import { type Finding, findingsOf, isGrave } from "../outcomes.ts";
import { isUp } from "../read_model.ts";
import { allChecks, type ScheduleInfo } from "../schedule_model.ts";
import { amountText } from "../../schedule_settings.ts";
import { coversMember, type SilenceInfo, withEffect } from "../silence_model.ts";

/** One check that flaps or does not succeed on one member. */
export interface MemberFinding {
  readonly check: string;
  readonly member: MemberStatus;
  readonly finding: Finding;
}

/** One check across the members of its schedule. */
export interface CheckVerdict {
  /** The members on which the check flaps or does not succeed, except members that have left. */
  readonly found: readonly MemberFinding[];
  /** Present if the failures stay below `-fail-when`. It is the reason that the status shows. */
  readonly tolerated?: string;
  /**
   * Present if the check reaches `-fail-when` only when warnings are counted. Its failures are then shown as
   * warnings, with this reason.
   */
  readonly lowered?: string;
  /** The threshold when warnings and failures both count. Below it, the check has no incident. */
  readonly warning: Threshold;
  /** The threshold when only failures count. Below it, the check's incidents are warnings. */
  readonly critical: Threshold;
}

/** How the number of affected members compares with `-fail-when` and `-alert-when`. */
export interface Threshold {
  /**
   * Whether enough members are affected to keep an alert open. A member without results must not end an
   * alert. This applies to a member that waits for its first run, or that joined or booted while the schedule
   * was paused.
   */
  readonly staysOpen: boolean;
  /**
   * Whether too few members are affected, even counting the last results of members that were shut down, and
   * the members that wait for their first run or their second pass. So the shutdown, the reboot or the lucky
   * pass of one failing member does not end the incident of another.
   */
  readonly isBelow: boolean;
  /** Whether an alert may start, given the members whose failure has lasted and is not suppressed. */
  mayBegin(due: readonly { readonly node: string }[]): boolean;
}

/** The verdict on a status. */
export interface FleetVerdict {
  /** The status in which the checks that differ from the majority fail. A tolerated failure keeps its outcome. */
  readonly status: FleetStatus;
  /** Applies the failures of `same` to any run of a member. */
  withDifferences(node: string, run: RunState): RunState;
  /** The checks of a schedule that flap or do not succeed on some member, by their names. */
  checks(schedule: string): ReadonlyMap<string, CheckVerdict>;
}

/** The member counts of one check, for `-fail-when`. */
interface Tally {
  /** The number of members that count for the check. */
  total: number;
  /** By severity: the number of members on which the check is at least that bad. */
  readonly failing: Record<Severity, number>;
  /** As `failing`, for the members on which that has lasted for `-alert-after` runs. */
  readonly lasting: Record<Severity, number>;
}

/** Whether a member is in maintenance, or drained for a change. */
export type IsInMaintenance = (member: Pick<MemberStatus, "name" | "drain">) => boolean;

/** Says which members are in maintenance under some silences, or drained for a change. */
export function findMaintenance(silences: readonly SilenceInfo[]): IsInMaintenance {
  const maintenance = withEffect(silences, "drain");
  return ({ name, drain }) =>
    drain?.isChanging === true || maintenance.some((each) => coversMember(each, name));
}

/** Judges the status of all members. A pure function; each schedule is counted when it is asked for. */
export function judgeFleet(
  collected: FleetStatus,
  silences: readonly (SilenceInfo & { readonly hasEnded?: true })[],
): FleetVerdict {
  const isInMaintenance = findMaintenance(silences.filter(({ hasEnded }) => !hasEnded));
  const differences = findDifferences(collected, isInMaintenance);
  const differing = (node: string, run: RunState) =>
    withDifferences(run, node, differences, silences);
  const members = differences.size === 0
    ? collected.members
    : collected.members.map((member) =>
      differences.has(member.name)
        ? { ...member, runs: member.runs.map((run) => differing(member.name, run)) }
        : member
    );
  const status = { ...collected, members };
  const judged = new Map<string, ReadonlyMap<string, CheckVerdict>>();
  return {
    status,
    withDifferences: differing,
    checks(schedule) {
      const info = status.schedules.find(({ name }) => name === schedule);
      const checks = judged.get(schedule) ??
        (info ? judgeSchedule(info, status.members, isInMaintenance) : new Map());
      judged.set(schedule, checks);
      return checks;
    },
  };
}

/** Whether a member's status for this schedule depends on the results of other members. */
export function isJudgedAcross(info: ScheduleInfo): boolean {
  return info.failWhen !== undefined || allChecks(info).some(({ same }) => same);
}

/** Whether a member is up, and has not run a schedule yet. */
export function awaitsFirstRun({ stale, waiting, runs }: MemberStatus, schedule: string): boolean {
  return !stale && waiting.includes(schedule) && !runs.some((run) => run.schedule === schedule);
}

function judgeSchedule(
  info: ScheduleInfo,
  all: readonly MemberStatus[],
  isInMaintenance: IsInMaintenance,
): Map<string, CheckVerdict> {
  const { name: schedule, alertWhen, failWhen } = info;
  const targeted = all.filter(({ schedules }) => schedules.includes(schedule));
  // Without a threshold nothing is counted, and the last known failure of any member keeps its alert open.
  const longDown = alertWhen || failWhen ? targeted.filter(({ isLongDown }) => isLongDown) : [];
  const uncounted = new Set(longDown.map(({ name }) => name));
  const counted = targeted.filter(({ name }) => !uncounted.has(name));
  const members = counted.filter(({ state }) => state !== "left");
  const awaited = members.filter((member) => awaitsFirstRun(member, schedule)).length;
  const hasUnknown = Boolean(info.paused) &&
    members.some((each) => isUp(each) && !each.runs.some((run) => run.schedule === schedule));
  const tallies = failWhen && tallyFailures(info, counted, isInMaintenance);
  const found = findFailures(info, targeted.filter(({ state }) => state !== "left"));
  const left = counted.filter(({ state }) => state === "left");
  const foundOnLeft = findFailures(info, left);
  const passedOnce = members.flatMap(({ stale, runs }) =>
    stale ? [] : runs.find((run) => run.schedule === schedule && run.firstPasses) ?? []
  );
  const verdicts = new Map<string, CheckVerdict>();
  for (const { name: check } of allChecks(info)) {
    const [ofCheck = [], tally] = [found.get(check), tallies?.get(check)];
    if (ofCheck.length + (tally?.failing.warning ?? 0) === 0) continue;
    const fails = (count: number, further = 0) =>
      tally === undefined || reaches(count, failWhen, tally.total + further);
    const recovering = passedOnce.filter((run) => awaitsSecondPass(run, check)).length;
    const judge = (severity: Severity): Threshold => {
      const counts = ({ member, finding }: MemberFinding) =>
        !uncounted.has(member.name) && (severity === "warning" || isGrave(finding));
      // Without `-alert-when`, one affected member is enough, so there is no need to count.
      const count = alertWhen ? ofCheck.filter(counts).length : Number(ofCheck.some(counts));
      const holdsWith = (gone: readonly MemberFinding[], presumedFailing = 0, lucky = 0) => {
        const added = gone.length + presumedFailing;
        const untallied = added - gone.filter(({ member }) => isInMaintenance(member)).length;
        if (hasUnknown) return true;
        const reachesAlertWhen = reaches(
          count + added + lucky,
          alertWhen,
          members.length + added - awaited,
        );
        return reachesAlertWhen &&
          fails((tally?.failing[severity] ?? 0) + untallied + lucky, untallied - awaited);
      };
      const staysOpen = holdsWith([]);
      const gone = foundOnLeft.get(check)!.filter(counts);
      return {
        staysOpen,
        isBelow: !staysOpen && !holdsWith(gone, awaited, recovering),
        mayBegin: (due) =>
          reaches(
            due.filter(({ node }) => !uncounted.has(node)).length,
            alertWhen,
            members.length,
          ) && fails(tally?.lasting[severity] ?? 0),
      };
    };
    const explain = (severity: Severity) => {
      const count = tally?.failing[severity] ?? 0;
      if (count === 0 || fails(count)) return undefined;
      return `fails on ${count} of ${tally!.total}, below -fail-when ${amountText(failWhen!)}`;
    };
    const tolerated = explain("warning");
    const lowered = tolerated ? undefined : explain("critical");
    verdicts.set(check, {
      found: ofCheck,
      ...(tolerated && { tolerated }),
      ...(lowered && { lowered }),
      warning: judge("warning"),
      critical: judge("critical"),
    });
  }
  return verdicts;
}

/**
 * Whether `count` out of `total` members reaches `amount`, which is 1 by default. All members always reach
 * it.
 */
function reaches(count: number, amount: Amount | undefined, total: number): boolean {
  return count >= (amount === undefined ? 1 : Math.max(1, resolveAmount(amount, total)));
}

/** By check: the members on which it flaps or does not succeed. */
function findFailures(
  info: ScheduleInfo,
  members: readonly MemberStatus[],
): Map<string, MemberFinding[]> {
  const found = new Map(allChecks(info).map(({ name }) => [name, [] as MemberFinding[]]));
  const key = `${info.name} ${info.version.hash}`;
  for (const member of members) {
    for (const each of listFailures(member, info, key)) found.get(each.check)?.push(each);
  }
  return found;
}

/**
 * Caches failures by member, and then by schedule version. A member's object stays the same until its summary
 * changes.
 */
const FAILURES = new WeakMap<MemberStatus, Map<string, readonly MemberFinding[]>>();

function listFailures(
  member: MemberStatus,
  info: ScheduleInfo,
  key: string,
): readonly MemberFinding[] {
  const run = member.runs.find(({ schedule }) => schedule === info.name);
  if (run === undefined || (run.checks.length === 0 && !run.omitted)) return [];
  const known = FAILURES.get(member) ?? new Map<string, readonly MemberFinding[]>();
  const failures = known.get(key) ?? findingsOf(run, info).findings
    .filter(({ flapping, outcome }) => flapping || !isSuccess(outcome))
    .map((finding) => ({ check: finding.check, member, finding }));
  FAILURES.set(member, known.set(key, failures));
  return failures;
}

function findingsOn({ runs }: MemberStatus, info: ScheduleInfo): readonly Finding[] {
  const run = runs.find(({ schedule }) => schedule === info.name);
  return run ? findingsOf(run, info).findings : [];
}

/**
 * The tallies of a schedule's checks, by check name. Only members that could pass a check count:
 * - A member that skips the check, has left, or cannot run the schedule does not count.
 * - A member that is down counts only for the checks that failed on it.
 * - A member in maintenance counts with its last result, whether or not it is up.
 */
function tallyFailures(
  info: ScheduleInfo,
  targeted: readonly MemberStatus[],
  isInMaintenance: IsInMaintenance,
): Map<string, Tally> {
  const hasRun = ({ runs }: MemberStatus) => runs.some(({ schedule }) => schedule === info.name);
  const speaks = (member: MemberStatus) =>
    hasRun(member) ? isUp(member) || isInMaintenance(member) : isUp(member) && canRun(member);
  const speaking = new Set(targeted.filter(speaks));
  const none = () => ({ warning: 0, critical: 0 });
  const tallies = new Map(
    allChecks(info).map((
      { name },
    ) => [name, { total: speaking.size, failing: none(), lasting: none() }]),
  );
  for (const member of targeted) {
    const isSpeaking = speaking.has(member);
    if (!isSpeaking && member.state === "left") continue;
    const ran = findingsOn(member, info);
    const present = member.repairing.length > 0 ? findingsOn(withRepairs(member), info) : ran;
    for (const finding of present) {
      const { check, outcome } = finding;
      const tally = tallies.get(check);
      if (tally === undefined) continue;
      if (!isSuccess(outcome)) {
        tally.failing.warning++;
        if (isGrave(finding)) tally.failing.critical++;
        if (!isSpeaking) tally.total++;
      } else if (outcome.status === "skipped" && isSpeaking) tally.total--;
    }
    // A failure that only a running repair shows has not lasted, and so starts no alert on another member.
    for (const { check, outcome, isLasting, isCriticalLasting, state } of ran) {
      const lasting = tallies.get(check)?.lasting;
      const isPending = isFailure(outcome) && state?.runs === 0;
      if (lasting === undefined || isSuccess(outcome) || isPending) continue;
      if (isLasting) lasting.warning++;
      if (outcome.status === "skipped" ? isLasting : isCriticalLasting) lasting.critical++;
    }
  }
  return tallies;
}

/** Whether a member's release is sure to accept a schedule. */
function canRun({ standing, version }: MemberStatus): boolean {
  return standing !== "too_old" && !isTooOld({ version });
}
