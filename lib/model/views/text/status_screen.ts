/**
 * `gcheck status` on a terminal: the headline, the most urgent problems, and audits in one line each.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import type { FleetStatus } from "../fleet_model.ts";
import { onlyWaits, statusHeadline } from "../fleet/headline.ts";
import { validateOutputs } from "./action_output.ts";
import { compareUrgency, describeAudit, findAudits } from "./audits.ts";
import { labelledText, type ScreenOptions, wrappedText } from "./blocks.ts";
import { groupOutcomes } from "./outcome_rows.ts";
import { describeRow, downLine, membersOnScreen, outcomesOnScreen } from "./screen_rows.ts";
import { buildStatusContent, type StatusContent } from "./status_content.ts";
import { screenVerdict, summaryText, verdictCell } from "./summary.ts";
import { ageText } from "./times.ts";
import { isWatched } from "../fleet/watched.ts";

/** If members went down at more different times than this, they share one line. */
const DOWN_LINES_MAX = 5;
/** The label of a status that is complete but has no results, such as a job before its first run. */
const WAITING = { text: "WAITING", style: "cyan" } as const;

export interface StatusScreenOptions extends ScreenOptions {
  /** The present Unix time. */
  readonly nowMs: number;
  /** Whether the user has named the schedule, so that all its findings are listed. */
  readonly isNamed?: boolean;
  /** The height of the terminal. If the headline would scroll out of view, it is repeated at the end. */
  readonly rows?: number | undefined;
}

/** The status of one cluster on a terminal. */
export function statusOnScreen(status: FleetStatus, options: StatusScreenOptions): string {
  const content = buildStatusContent(status, options.nowMs);
  const summary = { ...content, exit_status: content.report.exitCode };
  return layOutStatus(
    content,
    statusHeadline(summary, status.passing?.members).text,
    options,
  );
}

/** Lays out the content of one or several clusters: the headline, members that are down, findings and notes. */
export function layOutStatus(
  { report, nodes, down }: Omit<StatusContent, "schedules">,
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
    ...audits.map(describeAudit),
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
function downText(down: StatusContent["down"], options: StatusScreenOptions): string {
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
