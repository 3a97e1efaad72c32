/**
 * The values of `-since`, `-until` and `-from`: a duration or a time.
 * @module
 */
import { parseDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";

const DAY_MS = 86_400_000;
const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?)?$/;
const TIME_OF_DAY = /^(?:[01]?\d|2[0-3]):[0-5]\d(?:Z|[+-](?:0\d|1[0-4]):[0-5]\d)?$/;

/** A time in the past: an age, Unix milliseconds, or the local midnight of today or an earlier day. */
export type Since =
  | { readonly ageMs: number }
  | { readonly timeMs: number }
  | { readonly daysAgo: number };

/**
 * Parses an age such as `90m` or `7d`, `today`, `yesterday`, or a date with an optional time, which is local without an
 * offset. Raises `UsageError`.
 */
export function parseSince(text: string): Since {
  if (text === "today" || text === "yesterday") return { daysAgo: text === "today" ? 0 : 1 };
  const since = ageOf(text) ?? timeOf(text);
  if (since !== undefined) return since;
  throw new UsageError(
    `bad value ${JSON.stringify(text)}: expected an age such as 90m or 7d, or a time such as ` +
      "2025-01-31 or 2025-01-31T14:00",
  );
}

/** The Unix time of a `Since`, in whole milliseconds and not before 1970. */
export function sinceTimeMs(since: Since, nowMs: number): number {
  if ("daysAgo" in since) {
    const now = new Date(nowMs);
    return Math.max(0, +new Date(now.getFullYear(), now.getMonth(), now.getDate() - since.daysAgo));
  }
  return Math.max(0, Math.floor("ageMs" in since ? nowMs - since.ageMs : since.timeMs));
}

/**
 * The period of a history. Without `since` it is the day before its end. Raises `UsageError` if it ends
 * before it begins.
 */
export function periodOf(
  nowMs: number,
  since?: Since,
  until?: Since,
): { readonly sinceMs: number; readonly untilMs?: number } {
  const untilMs = until && sinceTimeMs(until, nowMs);
  const sinceMs = since
    ? sinceTimeMs(since, nowMs)
    : sinceTimeMs({ ageMs: DAY_MS }, untilMs ?? nowMs);
  if (untilMs === undefined) return { sinceMs };
  if (sinceMs <= untilMs) return { sinceMs, untilMs };
  const [from, to] = [sinceMs, untilMs].map((ms) => new Date(ms).toJSON());
  throw new UsageError(
    `until is ${to}, before since (${from}); expected a later time or a smaller age`,
  );
}

/**
 * A start time: a delay, Unix milliseconds, or the next occurrence of `HH:MM`, optionally with a UTC offset.
 */
export type From =
  | { readonly delayMs: number }
  | { readonly timeMs: number }
  | { readonly timeOfDay: string };

/**
 * Parses a delay such as `2h`, a time of day such as `22:00`, or a time as `parseSince` does. Raises
 * `UsageError`.
 */
export function parseFrom(text: string): From {
  if (TIME_OF_DAY.test(text)) return { timeOfDay: text.replace(/^\d:/, "0$&") };
  const delayMs = parseDuration(text);
  const from = delayMs === undefined ? timeOf(text) : { delayMs };
  if (from !== undefined) return from;
  throw new UsageError(
    `bad value ${JSON.stringify(text)}: expected a delay such as 2h, or a time such as ` +
      "22:00, 2025-01-31T14:00 or 2025-01-31T14:00Z",
  );
}

/** The Unix time of a `From`. If the time of day is the current minute, the result is the current time. */
export function fromTimeMs(from: From, nowMs: number): number {
  if ("delayMs" in from) return nowMs + from.delayMs;
  if ("timeMs" in from) return from.timeMs;
  // Start a day early, because the local date may be one day behind UTC.
  for (let dayMs = nowMs - DAY_MS;; dayMs += DAY_MS) {
    const timeMs = Date.parse(`${new Date(dayMs).toJSON().slice(0, 10)}T${from.timeOfDay}`);
    if (timeMs + 60_000 > nowMs) return Math.max(timeMs, nowMs);
  }
}

function ageOf(text: string): Since | undefined {
  const [, days, rest = text] = /^(\d+(?:\.\d+)?)d(.*)$/.exec(text) ?? [];
  const restMs = days !== undefined && rest === "" ? 0 : parseDuration(rest);
  return restMs === undefined ? undefined : { ageMs: Number(days ?? 0) * DAY_MS + restMs };
}

function timeOf(text: string): { readonly timeMs: number } | undefined {
  const [, date, time = "00:00", offset = ""] = TIME.exec(text) ?? [];
  const timeMs = Date.parse(`${date}T${time}${offset}`);
  // `Date` would read February 30 as a day in March.
  if (date === undefined || !new Date(date).toJSON()?.startsWith(date)) return undefined;
  return Number.isNaN(timeMs) ? undefined : { timeMs };
}
