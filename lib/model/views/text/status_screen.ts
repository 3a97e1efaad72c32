/**
 * `gcheck status` on a terminal: the headline, the most urgent problems, and audits in one line each.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { type CheckResult, isSuccess } from "../../check.ts";
import type { BatchReport } from "../batch_report.ts";
import { type FleetStatus, isWatched, type MemberStatus, type Repair } from "../fleet_model.ts";
import { type MemberStatusRecord, memberStatusRecord } from "../records/fleet_records.ts";
import { fleetReport } from "../fleet/fleet_report.ts";
import { onlyWaits, statusHeadline } from "../fleet/headline.ts";
import { type ScheduleRecord, scheduleRecord } from "../records/schedule_records.ts";
import { validateOutputs } from "./action_output.ts";
import { type CheckGroups, countFindings, LISTED_MAX } from "./audits.ts";
import { labelledText, type ScreenOptions, wrappedText } from "./blocks.ts";
import { groupOutcomes } from "./outcome_rows.ts";
import {
  describeRow,
  downLine,
  explainAction,
  membersOnScreen,
  outcomesOnScreen,
} from "./screen_rows.ts";
import { silenceNoteOnScreen } from "./silences.ts";
import { screenVerdict, summaryText, verdictCell } from "./summary.ts";
import { ageText, plannedText } from "./times.ts";
import { describeMissingReceiver } from "../receiver_model.ts";

/** If a schedule has more than `LISTED_MAX` failures, only this many of the newest are shown. */
const NEWEST_MAX = 2;
/** Maximum number of drained members that are named in the suggested command. */
const DRAINED_MAX = 5;
/** If members went down at more different times than this, they share one line. */
const DOWN_LINES_MAX = 5;
/** The label of a status that is complete but has no results, such as a job before its first run. */
const WAITING = { text: "WAITING", style: "cyan" } as const;
const WORST_FIRST = ["fail", "error", "warning", "skipped"];

export interface StatusScreenOptions extends ScreenOptions {
  /** The present Unix time. */
  readonly nowMs: number;
  /** Whether the user has named the schedule, so that all its findings are listed. */
  readonly isNamed?: boolean;
  /** The height of the terminal. If the headline would scroll out of view, it is repeated at the end. */
  readonly rows?: number | undefined;
}

/** What the text of a status is made from. */
export interface ScreenContent {
  readonly report: BatchReport;
  readonly nodes: readonly MemberStatusRecord[];
  readonly schedules: readonly ScheduleRecord[];
  /** The failed members that have a schedule, with the time of the failure if the daemon reports it. */
  readonly down: readonly { readonly node: string; readonly sinceMs: number | undefined }[];
}

/** The text of a status. */
export function statusOnScreen(status: FleetStatus, options: StatusScreenOptions): string {
  const content = screenContent(status, options.nowMs);
  const summary = { ...content, exit_status: content.report.exitCode };
  return screenText(
    content,
    statusHeadline(summary, status.passing?.members).text,
    options,
  );
}

/** The content of a status at a Unix time. */
export function screenContent(status: FleetStatus, nowMs: number): ScreenContent {
  const plain = fleetReport({ ...status, members: status.members.map(withFailedRepairs) }, {
    // A member sends no summary while its results are unchanged, so this age is not the time since it failed.
    lastKnown: (counts, timeMs) => `last known: ${counts} (summary ${ageText(nowMs - timeMs)} old)`,
    future: (timeMs) => plannedText(timeMs, nowMs),
    silence: (silence) => silenceNoteOnScreen(silence, nowMs),
    omitsFailed: true,
  });
  const notes = [
    ...plain.fleet!.notes,
    ...suggestDrainEnd(status.members),
    ...describeMissingReceiver(status.schedules),
  ];
  const report = { ...plain, fleet: { ...plain.fleet!, notes } };
  const nodes = status.members.map((each) =>
    memberStatusRecord(each, status.schedules, { passing: false })
  );
  const down = status.members.filter((each) => each.standing === "failed" && isWatched(each))
    .map(({ name, failedAtMs }) => ({ node: name, sinceMs: failedAtMs }));
  return { report, nodes, down, schedules: status.schedules.map(scheduleRecord) };
}

/** The text of some content under a headline. */
export function screenText(
  { report, nodes, down }: Omit<ScreenContent, "schedules">,
  headline: string,
  options: StatusScreenOptions,
): string {
  const { shown, since, notes } = report.fleet!;
  const checks = groupOutcomes(shown, { showPassing: false, since, describe: describeRow }).sort(
    compareUrgency,
  );
  const audits = options.isNamed ? [] : findAudits(checks);
  const folded = new Set(audits.flatMap(({ folded }) => folded));
  const awaited = new Set(nodes.filter(onlyWaits).flatMap(({ waiting }) => waiting!));
  const lines = [
    ...audits.map(auditLine),
    ...notes,
    ...Array.from(awaited, (name) => `"gcheck schedule run ${name}" runs ${name} now`),
    summaryText(report, "member"),
  ];
  const verdict = screenVerdict(report);
  const waits = verdict === "pass" && nodes.some(isWatched) &&
    nodes.every(({ runs }) => runs.length === 0);
  const head = labelledText(
    waits ? WAITING : verdictCell({ verdict }),
    printable(headline),
    options,
  );
  const text = head + downText(down, options) +
    outcomesOnScreen(checks.filter((check) => !folded.has(check)), options) +
    validateOutputs(shown, true) +
    lines.map((line) => wrappedText(options.completeHints?.(line) ?? line, options)).join("");
  return text.split("\n").length > (options.rows ?? Infinity) ? text + head : text;
}

/** A line for the members that have been down equally long: `down  web-3, for 31s`. */
function downText(down: ScreenContent["down"], options: StatusScreenOptions): string {
  const newest = down.toSorted((a, b) => (b.sinceMs ?? 0) - (a.sinceMs ?? 0));
  const byAge = Map.groupBy(
    newest,
    ({ sinceMs }) => sinceMs === undefined ? "" : `, for ${ageText(options.nowMs - sinceMs)}`,
  );
  const lines = byAge.size > DOWN_LINES_MAX ? [["", newest] as const] : [...byAge];
  return lines.map(([age, same]) =>
    downLine(membersOnScreen(same.map(({ node }) => node)) + age, options)
  ).join("");
}

/** Adds the error of the last failed repair to each of a member's blocked repairs. */
function withFailedRepairs(member: MemberStatus): MemberStatus {
  if (member.repairs.length === 0) return member;
  const runs = member.runs.map((run) => {
    const repairs = member.repairs.filter(({ schedule }) => schedule === run.schedule);
    const checks = run.checks.map((state) => (
      { ...state, result: withFailedRepair(state.result, repairs) }
    ));
    return { ...run, checks };
  });
  return { ...member, runs };
}

function withFailedRepair(result: CheckResult, repairs: readonly Repair[]): CheckResult {
  const end = result.action?.end;
  if (end?.type !== "refused" || !end.blocked) return result;
  const last = repairs.findLast((repair) => repair.result.check === result.check)?.result;
  if (last?.action === undefined || isSuccess(last.outcome)) return result;
  const reason = `${end.reason}; last repair: ${explainAction(last)}`;
  return { ...result, action: { ...result.action!, end: { ...end, reason } } };
}

/** The next step for the members that stay drained. */
function suggestDrainEnd(members: readonly MemberStatus[]): string[] {
  const names = members.filter(({ drain }) => drain?.failure).map(({ name }) => printable(name));
  if (names.length === 0) return [];
  const nodes = names.length > DRAINED_MAX ? "NAME" : names.join(",");
  return [`"gcheck maintenance end -nodes ${nodes}" ends the drain`];
}

/** Failures come before warnings, and then the newest first. */
function compareUrgency(a: CheckGroups, b: CheckGroups): number {
  const newestMs = (check: CheckGroups) =>
    check.reduce((most, { sinceMs }) => sinceMs === Infinity ? most : Math.max(most, sinceMs), 0);
  return rankOf(a) - rankOf(b) || newestMs(b) - newestMs(a);
}

function rankOf(check: CheckGroups): number {
  const rank = WORST_FIRST.findIndex((status) =>
    check.some(({ result: { outcome } }) => outcome.status === status && !isSuccess(outcome))
  );
  return rank === -1 ? WORST_FIRST.length : rank;
}

/** A schedule with many findings. */
interface Audit {
  readonly schedule: string;
  /** Its checks that are only counted. */
  readonly folded: readonly CheckGroups[];
  /** Whether some of its checks are listed. */
  readonly isPartial: boolean;
}

/**
 * Finds the schedules whose findings are collapsed. `checks` must be sorted by urgency. A few failures among
 * many warnings stay visible.
 */
function findAudits(checks: readonly CheckGroups[]): Audit[] {
  const bySchedule = Map.groupBy(checks, ([first]) => first!.result.check.split("/", 1)[0]!);
  return [...bySchedule].filter(([, all]) => all.length > LISTED_MAX).map(([schedule, all]) => {
    const failures = all.filter((check) => rankOf(check) < WORST_FIRST.indexOf("warning")).length;
    const listed = failures > LISTED_MAX ? NEWEST_MAX : failures;
    return { schedule, folded: all.slice(listed), isPartial: listed > 0 };
  });
}

/** `audit: 300 warnings on web-1; "gcheck status audit" lists them`. */
function auditLine({ schedule, folded, isPartial }: Audit): string {
  return printable(
    `${schedule}: ${isPartial ? "also " : ""}${countFindings(folded)}; ` +
      `"gcheck status ${schedule}" lists them`,
  );
}
