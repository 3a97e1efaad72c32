/**
 * `gcheck status` on a terminal: the headline, the most urgent problems, and audits in one line each.
 * @module
 */
import { printable } from "../../base/printable.ts";
import { isAccepted, isSuccess } from "../../model/check.ts";
import type { BatchReport } from "../batch_report.ts";
import type { FleetStatus } from "../fleet_model.ts";
import { type MemberStatusRecord, memberStatusRecord } from "../fleet_records.ts";
import { fleetReport } from "../fleet_report.ts";
import { nameOrCount, onlyWaits, statusHeadline } from "../headline.ts";
import { type ScheduleRecord, scheduleRecord } from "../schedule_records.ts";
import { labelledText, type ScreenOptions, wrappedText } from "./blocks.ts";
import { countIfAny } from "./counts.ts";
import { groupOutcomes, type OutcomeGroup } from "./outcome_rows.ts";
import { outcomesOnScreen } from "./screen_rows.ts";
import { summaryText, verdictCell } from "./summary.ts";
import { ageText } from "./times.ts";

/** A schedule with more checks to show is an audit, as on the page. */
const LISTED_MAX = 8;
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

/** The groups of one check. */
type Check = readonly OutcomeGroup[];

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
function compareUrgency(a: Check, b: Check): number {
  const newestMs = (check: Check) =>
    check.reduce((most, { sinceMs }) => sinceMs === Infinity ? most : Math.max(most, sinceMs), 0);
  return rankOf(a) - rankOf(b) || newestMs(b) - newestMs(a);
}

function rankOf(check: Check): number {
  const rank = WORST_FIRST.findIndex((status) =>
    check.some(({ result: { outcome } }) => outcome.status === status && !isSuccess(outcome))
  );
  return rank === -1 ? WORST_FIRST.length : rank;
}

/** A schedule with many findings. */
interface Audit {
  readonly schedule: string;
  /** Its checks that are only counted. */
  readonly folded: readonly Check[];
  /** Whether some of its checks are listed. */
  readonly isPartial: boolean;
}

/** `checks` are in the order of urgency. A few failures among many warnings are not folded. */
function findAudits(checks: readonly Check[]): Audit[] {
  const bySchedule = Map.groupBy(checks, ([first]) => first!.result.check.split("/", 1)[0]!);
  return [...bySchedule].filter(([, all]) => all.length > LISTED_MAX).map(([schedule, all]) => {
    const failures = all.filter((check) => rankOf(check) < WORST_FIRST.indexOf("warning")).length;
    const listed = failures > LISTED_MAX ? NEWEST_MAX : failures;
    return { schedule, folded: all.slice(listed), isPartial: listed > 0 };
  });
}

/** `audit: 300 warnings on web-1; "gcheck status audit" lists them`. */
function auditLine({ schedule, folded, isPartial }: Audit): string {
  const groups = folded.flat();
  const counts = [...Map.groupBy(groups, nounOf)].flatMap(([noun, same]) => {
    const count = same.reduce((sum, { nodes }) => sum + nodes.length, 0);
    return countIfAny(count, count === 1 ? noun : `${noun}s`);
  });
  const where = nameOrCount([...new Set(groups.flatMap(({ nodes }) => nodes))]);
  return printable(
    `${schedule}: ${isPartial ? "also " : ""}${counts.join(", ")} on ${where}; ` +
      `"gcheck status ${schedule}" lists them`,
  );
}

function nounOf({ result: { outcome } }: OutcomeGroup): string {
  if (isAccepted(outcome)) return "accepted finding";
  const { status } = outcome;
  if (status === "warning" || status === "error") return status;
  return status === "fail" ? "failure" : `${status} check`;
}
