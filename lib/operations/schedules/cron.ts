/**
 * The times of a cron expression, as Debian's cron reads it (crontab(5), cron(8)). The library Croner parses
 * the fields and knows the calendar. Two rules of cron depend on whether a field begins with `*`:
 *
 * - If the day or the weekday begins with `*`, both must match. Otherwise one match is enough.
 * - If neither the minute nor the hour begins with `*`, the expression names fixed times. If daylight saving
 *   time skips such a time, the run is at the moment of the change. If the time occurs twice, the run is at
 *   the first occurrence.
 * @module
 */
import { errorText, UsageError } from "../../base/errors.ts";
import { Cron } from "../../base/npm/croner.ts";

/** No time zone changes its offset twice within a day, or by more than a day. */
const DAY_MS = 86_400_000;
/** Cron treats a larger change of the offset as a correction of the clock. */
const SHIFT_MAX_MS = 3 * 3_600_000;

/** The times of an expression, in Unix milliseconds; `undefined` if there is none. */
export interface CronTimes {
  /** Whether the expression has a field for seconds. */
  readonly hasSeconds: boolean;
  /** Returns the first time after `wallMs`. */
  after(wallMs: number): number | undefined;
  /** Returns the last time before `wallMs`. */
  before(wallMs: number): number | undefined;
}

/** Parses an expression. Raises `UsageError` if it or the time zone is invalid. */
export function cronTimes(expression: string, zone: string): CronTimes {
  const offsetAt = zoneOffsets(zone);
  const fields = expression.trim().split(/\s+/);
  const hasSeconds = fields.length > 5;
  const [minute, hour, day, , weekday] = fields.slice(hasSeconds ? 1 : 0)
    .map((field) => /^[*?]/.test(field));
  // Croner has cron's rules for an expression such as @daily.
  const isFixed = fields.length > 1 && !minute && !hour;
  const cron = parse(expression, {
    domAndDow: Boolean(day || weekday),
    ...(isFixed ? { utcOffset: 0 } : { timezone: zone }),
  });
  const times = {
    hasSeconds,
    after: (ms: number) => cron.nextRun(new Date(ms))?.getTime(),
    before: (ms: number) => cron.previousRuns(1, new Date(ms))[0]?.getTime(),
  };
  return isFixed ? inZone(times, offsetAt) : times;
}

/** The offset of a zone from UTC at a time, in milliseconds. */
export type ZoneOffsets = (wallMs: number) => number;

/** Writes a day such as `5L` as `5,L`. Stored schedules may have that spelling, which Croner refuses. */
function separateLastDay(expression: string): string {
  const fields = expression.trim().split(/\s+/);
  const day = fields.length > 5 ? 3 : 2;
  return fields.map((field, at) => at === day ? field.replace(/(?<=\d)L\b/gi, ",L") : field).join(
    " ",
  );
}

/**
 * Converts fixed local times to Unix times: each is the first moment at which the zone's clock reaches it.
 */
function inZone(local: CronTimes, offsetAt: ZoneOffsets): CronTimes {
  return {
    ...local,
    after(wallMs) {
      let localMs = local.after(wallMs + offsetAt(wallMs));
      for (; localMs !== undefined; localMs = local.after(localMs)) {
        const dueMs = firstReached(localMs, offsetAt);
        if (dueMs > wallMs) return dueMs;
      }
      return undefined;
    },
    before(wallMs) {
      const offsetMs = Math.max(offsetAt(wallMs), offsetAt(wallMs - SHIFT_MAX_MS));
      let localMs = local.before(wallMs + offsetMs);
      for (; localMs !== undefined; localMs = local.before(localMs)) {
        const dueMs = firstReached(localMs, offsetAt);
        if (dueMs < wallMs) return dueMs;
      }
      return undefined;
    },
  };
}

function firstReached(localMs: number, offsetAt: ZoneOffsets): number {
  const oldMs = offsetAt(localMs - DAY_MS);
  const newMs = offsetAt(localMs + DAY_MS);
  if (oldMs === newMs || offsetAt(localMs - oldMs) === oldMs) return localMs - oldMs;
  let earlyMs = localMs - newMs;
  let lateMs = localMs - oldMs;
  if (offsetAt(earlyMs) === newMs) return earlyMs;
  // The time is skipped: find the change by bisection.
  while (lateMs - earlyMs > 1) {
    const middleMs = Math.floor((earlyMs + lateMs) / 2);
    if (offsetAt(middleMs) === oldMs) earlyMs = middleMs;
    else lateMs = middleMs;
  }
  return lateMs;
}

/** Returns the function that gives the UTC offsets of a zone. Raises `UsageError` if it is unknown. */
export function zoneOffsets(timeZone: string): ZoneOffsets {
  let format: Intl.DateTimeFormat;
  try {
    format = new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" });
  } catch {
    const expected = "expected a name such as UTC or Europe/Berlin";
    throw new UsageError(`unknown time zone ${JSON.stringify(timeZone)}; ${expected}`);
  }
  return (wallMs) => {
    const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(format.format(wallMs)) ??
      [];
    return (sign === "-" ? -60_000 : 60_000) * (60 * Number(hours) + Number(minutes));
  };
}

function parse(
  expression: string,
  options: { readonly domAndDow: boolean; readonly utcOffset?: number; readonly timezone?: string },
): Cron {
  try {
    // Croner would parse it as a date.
    if (expression.includes(":")) throw new Error("it has a colon");
    if (/\s#/.test(expression)) throw new Error("it has a comment");
    // Croner would treat the range from Sunday to Sunday as the whole week.
    return new Cron(separateLastDay(expression).replace(/\b(sun|0)-sun\b/gi, "0-0"), options);
  } catch (error) {
    const why = describeSyntaxError(expression) ?? errorText(error);
    throw new UsageError(
      `${JSON.stringify(expression)} is not a cron expression (${why}); expected ` +
        'minute, hour, day, month and weekday, as in "30 4 * * 1-5"',
    );
  }
}

/** Explains why Croner refuses an expression, if Croner's own message would mislead. */
function describeSyntaxError(expression: string): string | undefined {
  const fields = expression.match(/\S+/g) ?? [];
  if (fields.length === 0) return "it is empty";
  if (/^\s*@|:|\s#/.test(expression)) return undefined;
  const list = fields.find((field) => /^,|,,|,$/.test(field));
  if (list) return `the list ${JSON.stringify(list)} has an empty item: write lists without spaces`;
  if (fields.length >= 5 && fields.length <= 7) return undefined;
  return `it has ${fields.length} field${fields.length === 1 ? "" : "s"}`;
}
