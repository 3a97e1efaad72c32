/**
 * Formats and parses times with Go layouts. A layout is the reference time `2006-01-02 15:04:05 -0700`,
 * written in the wanted format.
 * @module
 */
import { type Offset, offsetAt, UTC, type Zone } from "./time_zones.ts";

/** A moment, and the zone that it is shown in. */
export interface ZonedTime {
  /** Since 1970. */
  readonly timeNs: bigint;
  readonly zone: Zone;
}

/** Matches the placeholders of a layout. */
const ELEMENT =
  /(January|Jan(?![a-z])|Monday|Mon(?![a-z])|MST|002|0[1-6]|15|2006|__2|_2(?!006)|[1-5]|PM|pm|[-Z]07(?:0000|:00:00|00|:00)?|[.,](?:0+|9+)(?!\d))/g;
const MONTHS =
  "January February March April May June July August September October November December".split(
    " ",
  );
const DAYS = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ");
const DAY_MS = 86_400_000;

/** The calendar fields of a time. */
interface Fields {
  year: number;
  month: number;
  day: number;
  yearDay: number;
  hour: number;
  hour12: number;
  minute: number;
  second: number;
}

/** The elements that are numbers: their field, their width and what they are padded with. */
const NUMERIC_ELEMENTS: Readonly<Record<string, readonly [keyof Fields, number, string]>> = {
  "2006": ["year", 4, "0"],
  "01": ["month", 2, "0"],
  "1": ["month", 2, ""],
  "02": ["day", 2, "0"],
  "_2": ["day", 2, " "],
  "2": ["day", 2, ""],
  "002": ["yearDay", 3, "0"],
  "__2": ["yearDay", 3, " "],
  "15": ["hour", 2, "0"],
  "03": ["hour12", 2, "0"],
  "3": ["hour12", 2, ""],
  "04": ["minute", 2, "0"],
  "4": ["minute", 2, ""],
  "05": ["second", 2, "0"],
  "5": ["second", 2, ""],
};

/** Whole seconds since 1970, rounded down, and the nanoseconds after them. */
export function splitSeconds(timeNs: bigint): readonly [seconds: number, nanoseconds: number] {
  const rest = (timeNs % 1_000_000_000n + 1_000_000_000n) % 1_000_000_000n;
  return [Number((timeNs - rest) / 1_000_000_000n), Number(rest)];
}

/** Formats a time. */
export function formatTime({ timeNs, zone }: ZonedTime, layout: string): string {
  const [seconds, nanoseconds] = splitSeconds(timeNs);
  const offset = offsetAt(zone, seconds * 1_000);
  const date = new Date((seconds + offset.seconds) * 1_000);
  const year = date.getUTCFullYear();
  const hour = date.getUTCHours();
  const fields: Fields = {
    year,
    month: date.getUTCMonth() + 1,
    day: date.getUTCDate(),
    yearDay: Math.floor((date.getTime() - new Date(0).setUTCFullYear(year)) / DAY_MS) + 1,
    hour,
    hour12: hour % 12 || 12,
    minute: date.getUTCMinutes(),
    second: date.getUTCSeconds(),
  };
  return layout.replaceAll(ELEMENT, (element) => {
    const [field, width = 0, pad] = NUMERIC_ELEMENTS[element] ?? [];
    if (field !== undefined) return String(fields[field]).padStart(width, pad);
    if (element === "06") return String(year % 100).padStart(2, "0");
    if (element.startsWith("Jan")) return nameFor(element, MONTHS[fields.month - 1]);
    if (element.startsWith("Mon")) return nameFor(element, DAYS[date.getUTCDay()]);
    if (element === "PM") return hour < 12 ? "AM" : "PM";
    if (element === "pm") return hour < 12 ? "am" : "pm";
    if (element === "MST") return offset.name || formatOffset("-0700", offset.seconds);
    if (/^[-Z]/.test(element)) return formatOffset(element, offset.seconds);
    const fraction = (element[0] + String(nanoseconds).padStart(9, "0")).slice(0, element.length);
    return element[1] === "9" ? fraction.replace(/[.,]?0*$/, "") : fraction;
  });
}

/** The name of a month or a day, in full or in three letters as the element has it. */
function nameFor(element: string, name = ""): string {
  return element.length === 3 ? name.slice(0, 3) : name;
}

function formatOffset(element: string, seconds: number): string {
  if (element.startsWith("Z") && seconds === 0) return "Z";
  const parts = new Date(Math.abs(seconds) * 1_000).toISOString().slice(11, 19).split(":");
  return (seconds < 0 ? "-" : "+") + element.slice(1).replaceAll(/\d\d/g, () => parts.shift()!);
}

/**
 * Parses a time, which is local unless it names a zone. Returns `undefined` if it does not match the layout.
 */
export function parseTime(text: string, layout: string): ZonedTime | undefined {
  const fields = {
    year: 0,
    month: 1,
    day: 1,
    yearDay: 0,
    hour: 0,
    hour12: 0,
    minute: 0,
    second: 0,
  };
  let nanoseconds = 0;
  let isAfternoon: boolean | undefined;
  let offset: Offset | undefined;
  let rest = text;
  let fits = true;
  /** Removes what a pattern matches from the start of the text. */
  const take = (pattern: string) => {
    const [found] = new RegExp(`^(?:${pattern})`, "i").exec(rest) ?? [];
    fits &&= found !== undefined;
    rest = rest.slice(found?.length);
    return found ?? "";
  };
  const takeName = (element: string, names: readonly string[]) => {
    const spelled = names.map((name) => nameFor(element, name).toLowerCase());
    return spelled.indexOf(take(spelled.join("|")).toLowerCase());
  };
  const takeFraction = (pattern: string) => Number(take(pattern).slice(1, 10).padEnd(9, "0"));
  const parts = layout.split(ELEMENT);
  for (const [index, part] of parts.entries()) {
    const [field, width, pad] = NUMERIC_ELEMENTS[part] ?? [];
    if (index % 2 === 0) take(RegExp.escape(part).replaceAll(/(\\x20)+/g, " +"));
    else if (field !== undefined) {
      const least = pad === "0" && field !== "hour" ? width : 1;
      fields[field] = Number(take(`${pad === " " ? " *" : ""}\\d{${least},${width}}`));
      // As in Go, fractional seconds are accepted even if the layout has none.
      const hasFraction = /^[.,]/.test(parts[index + 2] ?? "");
      if (field === "second" && !hasFraction) nanoseconds = takeFraction("[.,]\\d+|");
    } else if (part === "06") fields.year = (Number(take("\\d\\d")) + 31) % 100 + 1969;
    else if (part.startsWith("Jan")) fields.month = takeName(part, MONTHS) + 1;
    else if (part.startsWith("Mon")) takeName(part, DAYS);
    else if (/^pm$/i.test(part)) isAfternoon = /p/i.test(take("am|pm"));
    else if (part === "MST") {
      const name = take("[A-Z]{3,5}");
      if (offset !== undefined || name !== offsetAt("Local", Date.now()).name) {
        offset = { seconds: offset?.seconds ?? 0, name };
      }
    } else if (/^[-Z]/.test(part)) {
      const numeric = `[+-]${part.slice(1).replaceAll(/\d/g, "\\d")}`;
      offset = parseOffset(take(part.startsWith("Z") ? `Z|${numeric}` : numeric));
    } else {
      nanoseconds = takeFraction(
        part[1] === "9" ? "[.,]\\d+|" : `[.,]\\d{${part.length - 1}}`,
      );
    }
  }
  const { year, month, day, yearDay, hour12, minute, second } = fields;
  const written = fields.hour || hour12;
  const hour = isAfternoon === undefined ? written : written % 12 + (isAfternoon ? 12 : 0);
  const date = new Date(new Date(0).setUTCFullYear(year, month - 1, yearDay || day));
  const isDate = yearDay > 0 || (date.getUTCMonth() === month - 1 && date.getUTCDate() === day);
  if (!fits || rest !== "" || !isDate) return undefined;
  if (written > 23 || hour12 > 12 || minute > 59 || second > 59) return undefined;
  const zone = offset ?? "Local";
  return {
    timeNs: fromWallClock(date.setUTCHours(hour, minute, second), zone) + BigInt(nanoseconds),
    zone,
  };
}

/**
 * Converts a wall-clock time in a zone to nanoseconds since 1970. `wallMs` is that wall-clock time, read as
 * if it were UTC.
 */
export function fromWallClock(wallMs: number, zone: Zone): bigint {
  const nearMs = wallMs - offsetAt(zone, wallMs).seconds * 1_000;
  return BigInt(wallMs - offsetAt(zone, nearMs).seconds * 1_000) * 1_000_000n;
}

function parseOffset(text: string): Offset {
  if (text === "Z") return UTC;
  const [hours = 0, minutes = 0, rest = 0] = text.match(/\d\d/g)?.map(Number) ?? [];
  const seconds = hours * 3_600 + minutes * 60 + rest;
  return { seconds: text.startsWith("-") ? -seconds : seconds, name: "" };
}
