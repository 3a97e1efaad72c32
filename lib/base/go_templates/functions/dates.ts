/** The functions of Sprig for dates, by the clock and the time zone of `gcheck`. @module */
import { UsageError } from "../../errors.ts";
import { quote } from "../../quote.ts";
import { formatGoDuration, parseGoDuration } from "../go_duration.ts";
import { callMethod, define, type FunctionTable } from "../define.ts";
import { Struct, typeOf, type Value } from "../values.ts";
import {
  formatTime,
  fromWallClock,
  parseTime,
  splitSeconds,
  type ZonedTime,
} from "./time_layouts.ts";
import { offsetAt, UTC, type Zone } from "./time_zones.ts";

const SECOND_NS = 1_000_000_000n;
/** The zero time (year 1), which Go returns for a string that is not a valid time. */
const ZERO: ZonedTime = { timeNs: -62_135_596_800n * SECOND_NS, zone: UTC };
/** The units of `durationRound`, with their seconds. */
const ROUND_UNITS = Object.entries(
  { y: 31_536_000n, mo: 2_592_000n, d: 86_400n, h: 3_600n, m: 60n, s: 1n },
);

/** A `time.Time` of Go. */
class Time extends Struct implements ZonedTime {
  readonly goType = "time.Time";
  readonly timeNs: bigint;
  readonly zone: Zone;

  constructor({ timeNs, zone }: ZonedTime) {
    super();
    this.timeNs = timeNs;
    this.zone = zone;
  }

  /** Whole seconds since 1970. */
  get seconds(): number {
    return splitSeconds(this.timeNs)[0];
  }

  call(method: string, values: readonly Value[]): Value {
    const { timeNs } = this;
    const number = (layout: string) => define([], () => BigInt(formatTime(this, layout)));
    const methods = {
      Format: define(["text"], (layout) => formatTime(this, layout)),
      String: define([], () => this.toString()),
      Unix: define([], () => BigInt(this.seconds)),
      UnixMilli: define([], () => timeNs / 1_000_000n),
      UnixNano: define([], () => timeNs),
      UTC: define([], () => new Time({ timeNs, zone: UTC })),
      Local: define([], () => new Time({ timeNs, zone: "Local" })),
      Year: number("2006"),
      Month: define([], () => formatTime(this, "January")),
      Day: number("2"),
      YearDay: number("002"),
      Weekday: define([], () => formatTime(this, "Monday")),
      Hour: number("15"),
      Minute: number("4"),
      Second: number("5"),
      IsZero: define([], () => timeNs === ZERO.timeNs),
      Before: define(["any"], (other) => timeNs < mustBeTime(other).timeNs),
      After: define(["any"], (other) => timeNs > mustBeTime(other).timeNs),
      Equal: define(["any"], (other) => timeNs === mustBeTime(other).timeNs),
      AddDate: define(["count", "count", "count"], this.#addDate.bind(this)),
    };
    return callMethod(methods, method, values);
  }

  #addDate(years: number, months: number, days: number): Time {
    const { zone } = this;
    const [seconds, nanoseconds] = splitSeconds(this.timeNs);
    const date = new Date((seconds + offsetAt(zone, seconds * 1_000).seconds) * 1_000);
    const wallMs = date.setUTCFullYear(
      date.getUTCFullYear() + years,
      date.getUTCMonth() + months,
      date.getUTCDate() + days,
    );
    if (Number.isNaN(wallMs)) throw new UsageError("the result of AddDate is out of range");
    return new Time({ timeNs: fromWallClock(wallMs, zone) + BigInt(nanoseconds), zone });
  }

  toString(): string {
    return formatTime(this, "2006-01-02 15:04:05.999999999 -0700 MST");
  }

  toJSON(): string {
    return formatTime(this, "2006-01-02T15:04:05.999999999Z07:00");
  }
}

function now(): Time {
  return new Time({ timeNs: BigInt(Date.now()) * 1_000_000n, zone: "Local" });
}

function mustBeTime(value: Value): Time {
  if (value instanceof Time) return value;
  throw new UsageError(
    `expected a time, such as the result of now or toDate, not ${typeOf(value)}`,
  );
}

/** Converts a time or Unix seconds to nanoseconds. As in Sprig, any other value means the current time. */
function timeNsOf(value: Value): bigint {
  if (typeof value === "bigint") return value * SECOND_NS;
  return (value instanceof Time ? value : now()).timeNs;
}

function format(layout: string, value: Value, zone = "Local"): string {
  return formatTime({ timeNs: timeNsOf(value), zone }, layout);
}

function modify(duration: string, value: Value): Time {
  const { timeNs, zone } = mustBeTime(value);
  return new Time({ timeNs: timeNs + (parseGoDuration(duration) ?? 0n), zone });
}

function mustModify(duration: string, value: Value): Time {
  if (parseGoDuration(duration) !== undefined) return modify(duration, value);
  throw new UsageError(`${quote(duration)} is not a duration such as "-1h30m"`);
}

/** A duration, or the age of a time, in its largest unit. */
function roundDuration(value: Value): string {
  const signedNs = value instanceof Time
    ? now().timeNs - value.timeNs
    : typeof value === "bigint"
    ? value
    : parseGoDuration(String(value)) ?? 0n;
  const lengthNs = signedNs < 0 ? -signedNs : signedNs;
  const [unit, seconds] = ROUND_UNITS.find(([, each]) => lengthNs > each * SECOND_NS) ?? [];
  return seconds === undefined ? "0s" : `${lengthNs / (seconds * SECOND_NS)}${unit}`;
}

const IN_ZONE = define(["text", "any", "text"], format);
const MODIFY = define(["text", "any"], modify);
const MUST_MODIFY = define(["text", "any"], mustModify);

/** The functions by name. */
export const DATES: FunctionTable = {
  now: define([], now),
  date: define(["text", "any"], (layout, value) => format(layout, value)),
  dateInZone: IN_ZONE,
  date_in_zone: IN_ZONE,
  htmlDate: define(["any"], (value) => format("2006-01-02", value)),
  htmlDateInZone: define(["any", "text"], (value, zone) => format("2006-01-02", value, zone)),
  dateModify: MODIFY,
  date_modify: MODIFY,
  mustDateModify: MUST_MODIFY,
  must_date_modify: MUST_MODIFY,
  toDate: define(["text", "text"], (layout, text) => new Time(parseTime(text, layout) ?? ZERO)),
  mustToDate: define(["text", "text"], (layout, text) => {
    const time = parseTime(text, layout);
    if (time !== undefined) return new Time(time);
    throw new UsageError(`${quote(text)} is not a time with the layout ${quote(layout)}`);
  }),
  unixEpoch: define(["any"], (value) => String(mustBeTime(value).seconds)),
  ago: define(["any"], (value) => {
    const [seconds] = splitSeconds(now().timeNs - timeNsOf(value) + SECOND_NS / 2n);
    return formatGoDuration(BigInt(seconds));
  }),
  duration: define(["any"], (value) => {
    const isWhole = typeof value === "bigint" ||
      /^[+-]?\d+$/.test(typeof value === "string" ? value : "");
    return formatGoDuration(isWhole ? BigInt(String(value)) : 0n);
  }),
  durationRound: define(["any"], roundDuration),
};
