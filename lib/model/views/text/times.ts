/**
 * Formats times.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";

/** A Unix time in the local zone, as `-since` takes it: `2025-01-31 14:00:05`. */
export function timeText(timeMs: number): string {
  const time = new Date(timeMs);
  const date = `${pad(time.getFullYear())}-${pad(time.getMonth() + 1)}-${pad(time.getDate())}`;
  return `${date} ${pad(time.getHours())}:${pad(time.getMinutes())}:${pad(time.getSeconds())}`;
}

function pad(part: number): string {
  return String(part).padStart(2, "0");
}

const AGE_UNITS = [["d", 86_400], ["h", 3_600], ["m", 60], ["s", 1]] as const;

/** A duration in its largest unit, and from one hour on also in the next unit. */
export function splitDuration(wholeSeconds: number): { count: number; unit: string }[] {
  const seconds = Math.max(0, wholeSeconds);
  const index = AGE_UNITS.findIndex(([, length]) => seconds >= length);
  const [unit, length] = AGE_UNITS.at(index)!;
  const whole = { count: Math.floor(seconds / length), unit };
  if (length < 3_600) return [whole];
  const [nextUnit, nextLength] = AGE_UNITS[index + 1]!;
  const count = Math.floor(seconds % length / nextLength);
  return count === 0 ? [whole] : [whole, { count, unit: nextUnit }];
}

/** A duration for a terminal: `40s`, `12m`, `2h5m`. */
export function ageText(durationMs: number): string {
  return splitDuration(Math.floor(durationMs / 1_000)).map(({ count, unit }) => count + unit).join(
    "",
  );
}

/** How long something has taken: `0.4s`, `34s`, `2m26s`. */
export function lengthText(durationMs: number): string {
  if (durationMs < 950) return `${(Math.max(0, durationMs) / 1_000).toFixed(1)}s`;
  return formatDuration(Math.round(durationMs / 1_000) * 1_000);
}

/** A Unix time in ISO 8601, UTC; in milliseconds if a daemon's clock is beyond the range of `Date`. */
export function isoTime(timeMs: number): string {
  return Math.abs(timeMs) <= 8.64e15 ? new Date(timeMs).toISOString() : String(timeMs);
}

/** As `isoTime`, to the second. */
export function isoSeconds(timeMs: number): string {
  return isoTime(timeMs).replace(/\.\d+Z$/, "Z");
}

/** A planned time as a length, and on the local clock with its zone: `in 15h34m (2025-02-01 04:00 UTC+1)`. */
export function plannedText(timeMs: number, nowMs: number): string {
  return `in ${ageText(timeMs - nowMs)} (${clockText(timeMs)})`;
}

/** A Unix time to the minute, with the offset of the local zone at that time: `2025-02-01 04:00 UTC+5:30`. */
export function clockText(timeMs: number): string {
  const east = -new Date(timeMs).getTimezoneOffset();
  const hours = Math.floor(Math.abs(east) / 60);
  const minutes = Math.abs(east) % 60;
  const offset = `${east < 0 ? "-" : "+"}${hours}${minutes === 0 ? "" : `:${minutes}`}`;
  return `${timeText(timeMs).slice(0, -3)} UTC${east === 0 ? "" : offset}`;
}
