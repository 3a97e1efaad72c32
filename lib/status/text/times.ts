/**
 * Times for people.
 * @module
 */

/** A Unix time in the local zone, as `-since` takes it: `2025-01-31 14:00:05`. */
export function timeText(timeMs: number): string {
  const time = new Date(timeMs);
  const padded = (parts: number[]) => parts.map((part) => String(part).padStart(2, "0"));
  const date = padded([time.getFullYear(), time.getMonth() + 1, time.getDate()]);
  const clock = padded([time.getHours(), time.getMinutes(), time.getSeconds()]);
  return `${date.join("-")} ${clock.join(":")}`;
}
