/**
 * `gcheck status` on a terminal: the headline, the most urgent problems, and audits in one line each.
 * @module
 */
import { printable } from "../../base/printable.ts";
import { isSuccess } from "../../model/check.ts";
import type { BatchReport } from "../batch_report.ts";
import type { FleetStatus } from "../fleet_model.ts";
import { type MemberStatusRecord, memberStatusRecord } from "../fleet_records.ts";
import { fleetReport } from "../fleet_report.ts";
import { onlyWaits, statusHeadline } from "../headline.ts";
import { type ScheduleRecord, scheduleRecord } from "../schedule_records.ts";
import { type CheckGroups, countFindings, LISTED_MAX } from "./audits.ts";
import { labelledText, type ScreenOptions, wrappedText } from "./blocks.ts";
import { groupOutcomes } from "./outcome_rows.ts";
import { outcomesOnScreen } from "./screen_rows.ts";
import { summaryText, verdictCell } from "./summary.ts";
import { ageText } from "./times.ts";

/** Of an audit with more than `LISTED_MAX` failures, the newest ones that are shown. */
const NEWEST_MAX = 2;
const WORST_FIRST = ["fail", "error", "warning", "skipped"];

/** Options of `statusOnScreen`. */
export interface StatusScreenOptions extends ScreenOptions {
  /** The present Unix time. */
  readonly nowMs: number;
  /** Whether the user has named the schedule, so that all its findings are listed. */
  readonly isNamed?: boolean;
}

/** What the text of a status is made from. */
export interface ScreenContent {
  readonly report: BatchReport;
  readonly nodes: readonly MemberStatusRecord[];
  readonly schedules: readonly ScheduleRecord[];
}

/** The text of a status. */
export function statusOnScreen(status: FleetStatus, options: StatusScreenOptions): string {
  const content = screenContent(status, options.nowMs);
  const summary = { ...content, exit_status: content.report.exitStatus };
  return screenText(content, statusHeadline(summary, status.passing?.members).text, options);
}

/** The content of a status at a Unix time. */
export function screenContent(status: FleetStatus, nowMs: number): ScreenContent {
  const report = fleetReport(status, {
    past: (timeMs) => `${ageText(nowMs - timeMs)} ago`,
    future: (timeMs) => `${ageText(timeMs - nowMs)} from now`,
  });
  const nodes = status.members.map((each) =>
    memberStatusRecord(each, status.schedules, { passing: false })
  );
  return { report, nodes, schedules: status.schedules.map(scheduleRecord) };
}

/** The text of some content under a headline. */
export function screenText(
  { report, nodes }: Omit<ScreenContent, "schedules">,
  headline: string,
  options: StatusScreenOptions,
): string {
  const { shown, since, notes } = report.fleet!;
  const checks = groupOutcomes(shown, { showPassing: false, since }).sort(compareUrgency);
  const audits = options.isNamed ? [] : findAudits(checks);
  const folded = new Set(audits.flatMap(({ folded }) => folded));
  const awaited = new Set(nodes.filter(onlyWaits).flatMap(({ waiting }) => waiting!));
  const lines = [
    ...audits.map(auditLine),
    ...notes,
    ...Array.from(awaited, (name) => `"gcheck schedule run ${name}" runs ${name} now`),
    summaryText(report, "member"),
  ];
  return labelledText(verdictCell(report), printable(headline), options) +
    outcomesOnScreen(checks.filter((check) => !folded.has(check)), options) +
    lines.map((line) => wrappedText(line, options)).join("");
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

/** `checks` are in the order of urgency. A few failures among many warnings are not folded. */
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
