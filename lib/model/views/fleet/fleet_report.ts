/**
 * Converts the status of the fleet to a report, so that it has the same formats and exit codes as a batch.
 * @module
 */
import { isTooOld, TOO_OLD } from "../../../base/features.ts";
import { type CheckResult, isAccepted, isFailure, isSuccess, isTolerated } from "../../check.ts";
import { printable } from "../../../base/printable.ts";
import { type BatchReport, ReportBuilder } from "../batch_report.ts";
import type {
  CheckState,
  FleetStatus,
  MemberStatus,
  PassingMembers,
  Repair,
  RunState,
} from "../fleet_model.ts";
import { labelMemberState } from "../view/labels.ts";
import { describeJobs, dueCount } from "./due.ts";
import { describeExpired } from "../view/expired.ts";
import { describeLongDown } from "../long_down.ts";
import { describeGauges, lastKnownRecord } from "../records/last_known_records.ts";
import { foldNames } from "../name_list.ts";
import type { AnsweredNode } from "../node_results.ts";
import { type Finding, findingsOf } from "../outcomes.ts";
import { checkOf, lacksMajority, type ScheduleInfo, scheduleOfVersion } from "../schedule_model.ts";
import { blockedText, stageNotes } from "../records/schedule_records.ts";
import { describeUnmatched, receiverProblems } from "../receiver_model.ts";
import type { SilenceInfo } from "../silence_model.ts";
import { unjoinedLines } from "../text/batch_status.ts";
import { countIfAny } from "../text/counts.ts";
import { silenceText } from "../text/silences.ts";
import { timeText } from "../text/times.ts";
import { type BatchCounts, EXIT_CODE_BY_VERDICT } from "../verdict.ts";
import { describeDegradations } from "../degradation.ts";
import { describeNotice } from "../view/notices.ts";
import { isWatched } from "./watched.ts";

/** Shown in place of a check's name for the checks that did not fit into a member's summary. */
const MORE_LABEL = "(more)";
const PASS = { status: "pass" } as const;

/** How the notes of a report state Unix times, and the members that are down. */
export interface NoteStyle {
  /** The counts of a last known state, with the time of its summary. */
  readonly lastKnown: (counts: string, timeMs: number) => string;
  /** The time of a job's next run. */
  readonly future: (timeMs: number) => string;
  /** The note of a silence: its id, what it does, when and why. */
  readonly silence: (silence: SilenceInfo) => string;
  /** Set by the screen, which has its own line and label for the members that are down. */
  readonly omitsFailed?: true;
  /** Whether a member is called `down`, and not `failed` as in piped text and JSON. */
  readonly usesLabels?: true;
}

const DATES: NoteStyle = {
  lastKnown: (counts, timeMs) => `last known at ${timeText(timeMs)}: ${counts}`,
  future: timeText,
  silence: (silence) => `silence ${silence.id} ${silenceText(silence)}`,
};

/** The style of the notes for an output format. Only text on a terminal uses the labels of the screen. */
export function chooseNoteStyle(output: string, terminal: boolean): NoteStyle {
  return output === "text" && terminal ? { ...DATES, usesLabels: true } : DATES;
}

/** One check of a member. */
export interface StatusResult {
  readonly schedule: string;
  readonly result: CheckResult;
  /** Absent if the summary has no details of the check. */
  readonly state?: CheckState;
  /** The short form that the summary has if it lacks `state`. Absent if the check passes. */
  readonly finding?: Finding;
}

/**
 * The report on a status. Checks are named `SCHEDULE/CHECK`. A member whose results are missing or
 * old makes it incomplete, unless no schedule applies to it. `style` words its notes.
 */
export function fleetReport(status: FleetStatus, style: NoteStyle = DATES): BatchReport {
  const builder = new ReportBuilder();
  const watched = status.members.filter(isWatched).map(withRepairs);
  const since = new Map<CheckResult, number>();
  const shown = watched.map((member): AnsweredNode => {
    const { name: node, stale, state } = member;
    const results = resultsOf(member, status.schedules).map((each) => {
      const result = shownResult(each, stale, status.schedules);
      if (each.state !== undefined) since.set(result, each.state.sinceMs);
      return result;
    });
    const answered = { node, state: "done", about: "checks", results } as const;
    const memberState = state === "failed" ? "dead" : state;
    builder.update(stale ? { node, state: "unreached", memberState } : answered);
    return answered;
  });
  const gaps = new Map(
    watched.flatMap(({ name, standing, why }) =>
      why === undefined ? [] : [[name, { standing, why }] as const]
    ),
  );
  const problems = problemsOf(status);
  const report = builder.report();
  const verdict = gaps.size + problems.length > 0 ? "incomplete" : report.verdict;
  const notes = [
    ...notesOf(status, style),
    ...describeExpired(status.expired),
    ...(status.notices ?? []).map(describeNotice),
    ...describeJobs(status, style.future),
    ...problems.map((each) => each === NO_SCHEDULE.problem ? NO_SCHEDULE.note : each),
  ].map(
    printable,
  );
  return {
    ...report,
    counts: withPassing(
      {
        ...report.counts,
        ...outcomeCounts(watched),
        ...acceptedCount(status),
        ...dueCount({ ...status, members: watched }),
      },
      status.passing,
    ),
    verdict,
    exitCode: EXIT_CODE_BY_VERDICT[verdict],
    fleet: { shown, since, gaps, problems, notes },
  };
}

/**
 * Returns the member with each check that is being repaired shown as the current run found it. A check that
 * was already failing keeps its state, which has the start of the failure, but is no longer marked as
 * blocked.
 */
export function withRepairs(member: MemberStatus): MemberStatus {
  const runs = member.runs.map((run) => {
    const wasFailing = ({ result: { check } }: Repair) =>
      run.checks.some(({ result }) => result.check === check && !isSuccess(result.outcome));
    const isRepaired = ({ result: { check } }: CheckState) =>
      member.repairing.some(({ schedule, result }) =>
        schedule === run.schedule && result.check === check
      );
    const checks = run.checks.map((state) => {
      if (state.held === undefined || !isRepaired(state)) return state;
      const { held: _held, result: { action: _action, ...result }, ...rest } = state;
      return { ...rest, result };
    });
    return withRepairResults(member.repairing.filter((repair) => !wasFailing(repair)), {
      ...run,
      checks,
    });
  });
  return { ...member, runs };
}

/** Returns the run with the results of its checks replaced by the results of later repairs. */
export function withRepairResults(repairs: readonly Repair[], run: RunState): RunState {
  return repairs.filter(({ schedule }) => schedule === run.schedule).reduce(withResult, run);
}

function withResult(run: RunState, { result, atMs }: Repair): RunState {
  const before = run.checks.find((state) => state.result.check === result.check);
  const counts = { ...run.counts };
  const status = before?.result.outcome.status ?? "pass";
  counts[status] = Math.max(0, counts[status] - 1);
  counts[result.outcome.status]++;
  const earlier = before ?? { recent: 0, flapping: false, repairs: 0, failedRepairs: 0 };
  const state = { ...earlier, result, sinceMs: atMs, runs: 1 };
  return { ...run, counts, checks: [...run.checks.filter((each) => each !== before), state] };
}

/**
 * The checks of a member. A check that the summary does not list has passed. Failing checks include their
 * descriptions. With `passing: false`, passing checks and descriptions are omitted.
 */
export function resultsOf(
  member: MemberStatus,
  schedules: readonly ScheduleInfo[],
  { passing = true }: { passing?: boolean } = {},
): StatusResult[] {
  return withLastValues(plainResults(member, schedules, passing), member).map((each) => {
    const { schedule, result } = each;
    if (!passing || isSuccess(result.outcome)) return each;
    const description = checkOf(schedules, schedule, result.check)?.description;
    return description === undefined ? each : { ...each, result: { ...result, description } };
  });
}

/** A summary has no measured values, but the copy of a member that is down has. */
function withLastValues(results: StatusResult[], { lastKnown }: MemberStatus): StatusResult[] {
  if (!lastKnown?.values.length) return results;
  const values = new Map(
    lastKnown.values.map((it) => [`${it.schedule}/${it.check}`, it.performance]),
  );
  return results.map((each) => {
    const performance = values.get(`${each.schedule}/${each.result.check}`);
    return performance ? { ...each, result: { ...each.result, performance } } : each;
  });
}

function plainResults(
  { runs }: MemberStatus,
  schedules: readonly ScheduleInfo[],
  passing: boolean,
): StatusResult[] {
  return runs.flatMap((run): StatusResult[] => {
    const { schedule, version, checks } = run;
    const info = schedules.find(({ name }) => name === schedule);
    const { findings, isComplete } = findingsOf(run, info);
    const listed = new Map(
      checks.map((state) => [state.result.check, { schedule, result: state.result, state }]),
    );
    if (!isComplete) return [...listed.values(), { schedule, result: omittedResult(run) }];
    const ofRun = scheduleOfVersion(info, version);
    if (ofRun === undefined || (!passing && !run.omitted)) {
      return [...listed.values()];
    }
    const found = new Map(findings.map((finding) => [finding.check, finding]));
    const all = new Map<string, StatusResult>();
    for (const { name: check, title } of ofRun.checks) {
      const finding = found.get(check);
      if (finding === undefined && !passing) continue;
      const result = { check, outcome: finding?.outcome ?? PASS, durationMs: 0, title };
      all.set(check, { schedule, result, finding });
    }
    for (const [check, each] of listed) all.set(check, each);
    return [...all.values()];
  });
}

/** One result that represents the omitted checks of a run, with the worst of their outcomes. */
function omittedResult({ counts, checks, omitted }: RunState): CheckResult {
  const status =
    (["fail", "error", "warning"] as const).find((status) =>
      counts[status] > checks.filter(({ result }) => result.outcome.status === status).length
    ) ?? "pass";
  const reason = `${omitted} more checks are not listed: -nodes with this member shows all`;
  return { check: MORE_LABEL, outcome: { status, reason }, durationMs: 0 };
}

function shownResult(
  { schedule, result, state, finding }: StatusResult,
  stale: boolean,
  schedules: readonly ScheduleInfo[],
): CheckResult {
  const { outcome } = result;
  const path = isFailure(outcome) && checkOf(schedules, schedule, result.check)?.same?.path;
  const marks = [
    ...(stale ? ["last known"] : []),
    ...((state ?? finding)?.flapping ? ["flapping"] : []),
  ];
  const reason = [...marks, ...(outcome.reason === undefined ? [] : [outcome.reason])].join(": ");
  return {
    ...result,
    check: `${schedule}/${result.check}`,
    ...(path && { comparedPath: path }),
    ...(marks.length > 0 && { outcome: { ...outcome, reason } }),
  };
}

/** Adds the passing members that a brief status has omitted to the counts. */
function withPassing(counts: BatchCounts, passing: PassingMembers | undefined): BatchCounts {
  if (passing === undefined) return counts;
  return {
    ...counts,
    nodes: counts.nodes + passing.members,
    answered: counts.answered + passing.members,
    passed: counts.passed + passing.passed,
    skipped: counts.skipped + passing.skipped,
  };
}

/** The outcomes of the current runs. */
function outcomeCounts(members: readonly MemberStatus[]): Partial<BatchReport["counts"]> {
  const runs = members.flatMap(({ stale, runs }) => stale ? [] : runs);
  return {
    passed: sum(runs, "pass"),
    repaired: sum(runs, "repaired"),
    warnings: sum(runs, "warning"),
    failed: sum(runs, "fail"),
    errors: sum(runs, "error"),
    skipped: sum(runs, "skipped"),
  };
}

/**
 * The number of accepted failures in the current runs, and how many of them are tolerated. Zero counts are
 * omitted.
 */
export function acceptedCount(
  { members, schedules }: FleetStatus,
): Pick<BatchCounts, "accepted" | "tolerated"> {
  const found = members.flatMap(({ stale, runs }) => stale ? [] : runs)
    .filter(({ counts }) => counts.skipped > 0)
    .flatMap((run) => findingsOf(run, schedules.find(({ name }) => name === run.schedule)).findings)
    .filter(({ outcome }) => isAccepted(outcome));
  const tolerated = found.filter(({ outcome }) => isTolerated(outcome)).length;
  return {
    ...(found.length > 0 && { accepted: found.length }),
    ...(tolerated > 0 && { tolerated }),
  };
}

function sum(runs: readonly RunState[], status: keyof RunState["counts"]): number {
  return runs.reduce((total, { counts }) => total + counts[status], 0);
}

/** Scripts may compare the `problem` in JSON, so it keeps its words. People read the `note`. */
const NO_SCHEDULE = {
  problem: 'there is no schedule: "gcheck schedule add" makes one',
  note:
    'there is no schedule: "gcheck deploy FILE" makes one; for checks that fail now, use "gcheck schedule add"',
};

/** Why the status as a whole is incomplete. */
function problemsOf(status: FleetStatus): string[] {
  const { members, schedules, unjoinedPeers, secretGaps = [] } = status;
  const nothing = schedules.length === 0
    ? NO_SCHEDULE.problem
    : members.length === 0
    ? "no member is selected"
    : "no schedule applies to these members";
  const drained = members.flatMap(({ name, drain }) =>
    drain?.failure ? [`${name} stays drained: ${drain.failure}`] : []
  );
  return [
    ...unjoinedLines(unjoinedPeers),
    ...drained,
    ...secretGaps,
    ...(members.some(isWatched) ? [] : [nothing]),
  ];
}

/** The lines under the table. */
function notesOf({ members, schedules, silences = [] }: FleetStatus, style: NoteStyle): string[] {
  const lines = (head: (member: MemberStatus) => readonly string[]) => {
    const heads = members.flatMap((member) => head(member).map((text) => ({ text, member })));
    return Array.from(Map.groupBy(heads, ({ text }) => text), ([text, same]) => {
      const group = same.map(({ member }) => member);
      const names = foldNames(group.map(({ name }) => name)).join(", ");
      return { group, line: `${text} (${group.length}): ${names}` };
    });
  };
  const label = (member: MemberStatus) =>
    style.omitsFailed || style.usesLabels
      ? labelMemberState(member.standing)
      : standingText(member);
  const gaps = lines((member) =>
    member.why !== undefined && isWatched(member) &&
      !(style.omitsFailed && member.standing === "failed")
      ? [gapText(member, label(member))]
      : []
  ).map(({ group, line }) => line + lastKnownText(group, style));
  const others = [
    lines(({ drain }) =>
      drain?.isChanging
        ? [
          `drained for ${
            drain.schedule === undefined ? "a roll-out" : `schedule ${drain.schedule}`
          }`,
        ]
        : []
    ),
    lines(({ repairing }) => repairing.map((r) => `repairing ${r.schedule}/${r.result.check}`)),
    lines(({ runs, stale }) =>
      stale ? [] : runs.flatMap(({ schedule, checks }) =>
        checks.filter(({ flapping }) => flapping)
          .map(({ result }) => `flapping ${schedule}/${result.check}`)
      )
    ),
    lines(describeDegradations),
    lines((member) => isTooOld(member) ? [TOO_OLD] : []),
    lines(({ receivers, stale }) => stale ? [] : receivers.flatMap(receiverProblems)),
    lines((member) =>
      schedules.length === 0 || isWatched(member)
        ? []
        : [member.standing === "ok" ? "no schedule" : `no schedule, ${label(member)}`]
    ),
  ].flat().map(({ line }) => line);
  // Accepted failures are already shown in the table.
  const held = silences.filter(({ kind }) => kind !== "accept").map(style.silence);
  return [
    ...gaps,
    ...members.flatMap(({ name, lastKnown }) => {
      const gauges = lastKnown && describeGauges(lastKnownRecord(lastKnown));
      if (!gauges) return [];
      const at = timeText(lastKnown.copiedAtMs ?? lastKnown.heardAtMs);
      return `last known of ${name}, as of ${at}: ${gauges}`;
    }),
    ...describeLongDown(members.filter(({ isLongDown }) => isLongDown).map(({ name }) => name)),
    ...others,
    ...schedules.flatMap(stageNotes),
    ...schedules.flatMap(scheduleNotes),
    ...schedules.flatMap(describeUnmatched),
    ...held,
  ];
}

function standingText({ standing }: MemberStatus): string {
  return standing.replace("_", " ");
}

function gapText(member: MemberStatus, label: string): string {
  return `${member.standing === "failing" ? "incomplete" : label}, ${member.why}`;
}

/** The counts of the members' last runs, and the latest time at which one of them was heard. */
function lastKnownText(group: readonly MemberStatus[], style: NoteStyle): string {
  const known = group.filter(({ stale, runs }) => stale && runs.length > 0);
  if (known.length === 0) return "";
  const runs = known.flatMap(({ runs }) => runs);
  const heardAtMs = known.reduce((most, { heardAtMs = 0 }) => Math.max(most, heardAtMs), 0);
  const counts = [
    `${sum(runs, "pass") + sum(runs, "repaired")} passed`,
    ...countIfAny(sum(runs, "fail") + sum(runs, "warning") + sum(runs, "error"), "did not"),
  ];
  return `; ${style.lastKnown(counts.join(", "), heardAtMs)}`;
}

function scheduleNotes(schedule: ScheduleInfo): string[] {
  const { name, paused, haltedBy } = schedule;
  const resume = `"gcheck schedule resume ${name}"`;
  if (paused) return [`schedule ${name} is paused until ${resume}: its results may be old`];
  const blocked = lacksMajority(schedule) ? [blockedText(schedule)] : [];
  if (haltedBy === undefined) return blocked;
  const names = foldNames(haltedBy).join(", ");
  return [`repairs of ${name} are halted until ${resume}: they failed on ${names}`, ...blocked];
}
