/**
 * Numbers, times and actions as text, and the order of names and groups.
 * @module
 */
import { listSome } from "../../../../base/lists.ts";
import { failureLine, lastLine } from "../../../../model/action_line.ts";
import { withoutHeldPrefix } from "../../../../model/reason_patterns.ts";
import { formatDuration } from "../../../../base/duration.ts";
import { printable } from "../../../../base/printable.ts";
import {
  describeCopy,
  describeRollback,
  shortReasonText,
  withPlainShellName,
  type Worded,
} from "../../../../model/views/cause.ts";
import type {
  ActionRecord,
  OutcomeRecord,
  PerformanceRecord,
} from "../../../../model/views/records/json_types.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import type { SilenceRecord } from "../../../../model/views/silence_model.ts";
import { findFileReport, findReasonPath } from "../../../../model/views/display_patterns.ts";
import {
  describeAcceptedParts,
  describeAcknowledged,
} from "../../../../model/views/text/silence_scopes.ts";
import { splitDuration } from "../../../../model/views/text/times.ts";

const NUMBER_FORMAT = new Intl.NumberFormat("en", { maximumFractionDigits: 3 });
const SMALL_FORMAT = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

/** The blocks of Unicode with scripts that run from right to left. */
const RIGHT_TO_LEFT =
  /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

/** Escapes control and format characters, except newlines, tabs and zero-width joiners. */
export function escaped(text: string): string {
  return text.replace(/[^ -~\n\t\u200c\u200d]+/g, printable);
}

/**
 * Escapes a string for display. Right-to-left lines are isolated, so that they cannot reorder the text around
 * them.
 */
export function shownText(text: string): string {
  if (!RIGHT_TO_LEFT.test(text)) return escaped(text);
  return escaped(text).replace(/.+/g, "\u2068$&\u2069");
}

/** For sorting in natural order: `web-2` comes before `web-10`. */
export const compareNaturally: (a: string, b: string) => number =
  new Intl.Collator("en", { numeric: true }).compare;

/** The items that have the same key, the largest group first. */
export function groupsOf<T>(items: readonly T[], keyOf: (item: T) => unknown[]): [T, ...T[]][] {
  const groups = Map.groupBy(items, (item) => JSON.stringify(keyOf(item)));
  return ([...groups.values()] as [T, ...T[]][]).sort((a, b) => b.length - a.length);
}

/** About the width of the longest name, in pixels. */
export function widestPx(names: readonly string[]): number {
  return 7.5 * names.reduce((most, { length }) => Math.max(most, length), 0);
}

/** `5,000`. */
export function numberText(value: number): string {
  return NUMBER_FORMAT.format(value);
}

/** A share from 0 to 1: `99.95 %`. Only 1 is `100 %`, and only 0 is `0 %`. */
export function percentText(share: number): string {
  if (share > 0 && share < 1e-4) return "< 0.01 %";
  return `${Math.floor(share * 1e4 + 1e-7) / 100} %`;
}

export { counted } from "../../../../model/views/text/counts.ts";

/**
 * Formats a duration in its largest unit, and from one hour on also in the next unit: `40 s`, `2 h 5 min`.
 */
export function spanText(durationMs: number): string {
  return splitDuration(Math.round(durationMs / 1_000)).map(({ count, unit }) =>
    `${count} ${unit === "m" ? "min" : unit}`
  ).join(" ");
}

/** A time in the local zone: `14:02:11`, with its date if that is not today. */
export function clockText(timeMs: number, nowMs: number): string {
  const time = new Date(timeMs);
  const clock = time.toTimeString().slice(0, 8);
  if (time.toDateString() === new Date(nowMs).toDateString()) return clock;
  return `${time.toDateString().slice(4, 10)}, ${clock.slice(0, 5)}`;
}

/** A message of a daemon, with its times in ISO 8601 written as by `clockText`. */
export function withLocalTimes(text: string, nowMs: number): string {
  const iso = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;
  return text.replaceAll(iso, (at) => clockText(Date.parse(at), nowMs));
}

/** The short name of the local zone at a time: `EST`, `GMT+1`. */
export function zoneText(timeMs: number, timeZone?: string): string {
  return new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "short" }).formatToParts(timeMs)
    .find(({ type }) => type === "timeZoneName")!.value;
}

/** The start of a step of a bar in the local zone: `14:02`, `Mon 14:00` or `Jan 31`. */
export function stepText(timeMs: number, period: string): string {
  const time = new Date(timeMs);
  const date = time.toDateString();
  const clock = time.toTimeString().slice(0, 5);
  if (period === "month") return date.slice(4, 10);
  return period === "hour" ? clock : `${date.slice(0, 3)} ${clock}`;
}

/** Whether a number is too large or too small to be written without an exponent. */
export function needsExponent(value: number): boolean {
  return Math.abs(value) >= 1e15 || (value !== 0 && Math.abs(value) < 1e-6);
}

/** `1.5e+308`, with at most `digits` significant digits. */
export function formatExponent(value: number, digits: number): string {
  return value.toExponential(digits - 1).replace(/\.?0*e/, "e");
}

/** A measured number, rounded. Only 0 is `0`. */
function formatRounded(value: number): string {
  if (needsExponent(value)) return formatExponent(value, 4);
  return Math.abs(value) < 0.001 ? SMALL_FORMAT.format(value) : numberText(value);
}

/** A measured value with its unit; bytes in the largest binary unit that fits, with `decimals`. */
export function valueText({ value, unit = "" }: PerformanceRecord, decimals = 1): string {
  if (value === undefined) return "unknown";
  // JSON has `null` for a number such as 1e999.
  if (!Number.isFinite(value)) return "out of range";
  if (!isScaled(value, unit)) return `${formatRounded(value)} ${unit}`.trim();
  if (unit === "s") return spanText(1_000 * value);
  const power = Math.min(4, Math.floor(Math.log2(value) / 10));
  const amount = Number((value / 1_024 ** power).toFixed(decimals));
  return `${numberText(amount)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** Whether `valueText` shows a size or a time in a larger unit. */
export function isScaled(value: number, unit: string): boolean {
  if (unit === "B") return value >= 1_024 && value <= 2 ** 64;
  return unit === "s" && value >= 3_600 && !needsExponent(value);
}

/** The name of a measured value in words: `/ inodes_free_percent` is `inodes free on /`. */
export function valueName({ label, unit }: PerformanceRecord): string {
  const [, path, name] = /^(?:(\/.*) )?([a-z][a-z\d_]*)$/.exec(label) ?? [];
  if (name === undefined) return label;
  const words = (unit === "%" ? name.replace(/_percent$/, "") : name).replaceAll("_", " ")
    .replace(/^load(\d+)$/, "load over $1 min");
  return path === undefined ? words : `${words} on ${path}`;
}

/** How an action has ended: `exit 1`, `timed out`. */
export function describeActionEnd(
  { end, code, signal, reason, blocked, command, survivors }: ActionRecord,
): string {
  if (end === "exited") return `exit ${code}`;
  if (end === "signaled") return `signal ${signal}`;
  if (blocked) return `blocked: ${withoutHeldPrefix(reason ?? "")}`;
  const detail = reason ?? command ?? (survivors && `still running: ${survivors}`);
  return end.replace("_", " ") + (detail ? `: ${detail}` : "");
}

/** How an action has ended, and if it has failed, the line with its error: `exit 1: no such unit`. */
export function describeAction(action: ActionRecord): string {
  const line = action.code === 0 ? "" : failureLine(action.output ?? "");
  return describeActionEnd(action) + (line && `: ${withPlainShellName(line)}`);
}

/** Describes an action whose change was rolled back; see `describeRollback`. */
export function describeRolledBack({ output }: ActionRecord): string {
  return describeRollback(withPlainShellName(failureLine(output ?? "")));
}

/** What the action of an outcome has done or would do: `would install nginx`, or else how it has ended. */
export function describeWork(
  outcome: Worded & { readonly undone?: boolean },
  action: ActionRecord,
): string {
  if (outcome.undone && action.end === "exited") return `action: ${describeRolledBack(action)}`;
  const { words, code, output } = action;
  if (outcome.status === "repaired" && code === 0) return describeDone(outcome, output);
  const done = code === 0 ? lastLine(output) : "";
  return describeCopy(outcome, words ?? done) ??
    (words ? `would ${words}` : `action: ${done || describeAction(action)}`);
}

function describeDone(outcome: Worded, output: string): string {
  const last = lastLine(output);
  const file = findFileReport(output);
  const path = findReasonPath(outcome.reason ?? "");
  if (!file || !path) return describeCopy(outcome, last) ?? (last || "ran the action");
  return `${file.verb} ${path} (${file.changes})${last === file.line ? "" : `; then: ${last}`}`;
}

/**
 * Describes a repair in one line, such as `created /etc/motd (mode 0644)`. Returns the reason instead if the
 * repair is running, has failed, or has no recorded action.
 */
export function describeRepair(repair: Partial<OutcomeRecord>): string {
  const { status, action, reason } = repair;
  if (status !== "repaired" || action?.code !== 0) return shortReasonText(repair);
  const done = describeDone(repair, action.output);
  // If the action printed nothing, add the problem that it fixed.
  return lastLine(action.output) || !reason ? done : `${done} to fix: ${shortReasonText(repair)}`;
}

/** Whether the output of an action has more than the line that `describeWork` shows. */
export function hasFurtherLines({ code, output }: ActionRecord): boolean {
  return output.trim() !== (code === 0 ? lastLine(output) : "");
}

/** When a schedule runs. */
export function timingText({ every_ms, cron, time_zone }: ScheduleRecord): string {
  return every_ms === undefined ? `${cron} (${time_zone})` : `every ${formatDuration(every_ms)}`;
}

/** The members that a schedule or a batch is for. */
export function describeTarget(
  { where, nodes = [] }: { readonly where?: string; readonly nodes?: readonly string[] },
): string {
  return [where, listText(nodes)].filter((part) => part).join(" and ") || "all members";
}

/** What a silence covers. An acknowledgement covers only its problems, and an acceptance only its parts. */
export function scopeText(silence: SilenceRecord): string {
  const { nodes, target, schedule, check, problems, parts } = silence;
  if (problems) return describeAcknowledged(silence);
  const members = describeTarget({ where: target, nodes });
  const only = parts ? ` (only ${describeAcceptedParts(silence)})` : "";
  return schedule || check ? `${schedule ?? "*"}/${check ?? "*"} on ${members}${only}` : members;
}

/** Up to five names, and the number of the others. */
export function listText(names: readonly string[]): string {
  return listSome(names, 5, { formatCount: numberText });
}
