/**
 * Parses and formats durations: `300ms`, `1.5h`, `1h30m`, `2d`, `5 min`.
 * @module
 */

const UNIT_MS = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
} as const;

/** The spellings of each unit. `M` is not accepted, because it could mean months. */
const SPELLINGS: readonly (readonly [RegExp, number])[] = [
  [/^(?:ms|msecs?|milliseconds?)$/i, UNIT_MS.ms],
  [/^(?:s|secs?|seconds?)$/i, UNIT_MS.s],
  [/^m$/, UNIT_MS.m],
  [/^(?:mins?|minutes?)$/i, UNIT_MS.m],
  [/^(?:h|hrs?|hours?)$/i, UNIT_MS.h],
  [/^(?:d|days?)$/i, UNIT_MS.d],
  [/^(?:w|weeks?)$/i, UNIT_MS.w],
];

/** The form of a duration, for a JSON Schema. */
export const DURATION_PATTERN: string = String
  .raw`^\s*(0\s*|((\d+(\.\d+)?|\.\d+)\s*[A-Za-z]+\s*)+)$`;

/**
 * Parses a duration, in milliseconds with their fraction; `undefined` if the text is not a duration.
 * Each number needs a unit, except `0` alone. A day has 24 hours. Signs are not allowed.
 */
export function parseExactDuration(text: string): number | undefined {
  if (text.trim() === "0") return 0;
  let totalMs = 0;
  let read = 0;
  for (const [all, amount, unit] of text.matchAll(/\s*(\d+(?:\.\d+)?|\.\d+)\s*([a-z]+)\s*/giy)) {
    const [, unitMs = NaN] = SPELLINGS.find(([spelling]) => spelling.test(unit!)) ?? [];
    totalMs += Number(amount) * unitMs;
    read += all.length;
  }
  return read > 0 && read === text.length && !Number.isNaN(totalMs) ? totalMs : undefined;
}

/** Like `parseExactDuration`, rounded to whole milliseconds. */
export function parseDuration(text: string): number | undefined {
  const durationMs = parseExactDuration(text);
  return durationMs === undefined ? undefined : Math.round(durationMs);
}

/** Formats a duration in the syntax of Go, which has no days: `5m`, `1h30m`, `1.5s`. */
export function formatDuration(durationMs: number): string {
  if (durationMs === 0) return "0";
  const parts: string[] = [];
  let restMs = durationMs;
  for (const unit of ["h", "m"] as const) {
    const count = Math.floor(restMs / UNIT_MS[unit]);
    if (count > 0) parts.push(`${count}${unit}`);
    restMs -= count * UNIT_MS[unit];
  }
  if (restMs > 0) parts.push(restMs < 1_000 ? `${restMs}ms` : `${restMs / 1_000}s`);
  return parts.join("");
}
