/** Durations as Go writes them: `1h30m0s`, `-1.5ms`. @module */

const UNIT_NS: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3_600e9,
};
const PART = /(\d+(?:\.\d*)?|\.\d+)(ns|us|\u00b5s|ms|s|m|h)/gy;

/**
 * Parses a duration to nanoseconds. Returns `undefined` if the string is invalid, or the value exceeds 64
 * bits.
 */
export function parseGoDuration(text: string): bigint | undefined {
  const unsigned = text.replace(/^[+-]/, "");
  const parts = [...unsigned.matchAll(PART)];
  const isWhole = parts.length > 0 && parts.map(([all]) => all).join("") === unsigned;
  if (!isWhole) return unsigned === "0" ? 0n : undefined;
  const total = parts.reduce((sum, [, amount, unit]) => sum + Number(amount) * UNIT_NS[unit!]!, 0);
  if (total >= 2 ** 63) return undefined;
  return BigInt(Math.round(text.startsWith("-") ? -total : total));
}

/** Formats whole seconds. */
export function formatGoDuration(seconds: bigint): string {
  if (seconds < 0) return `-${formatGoDuration(-seconds)}`;
  const hours = seconds >= 3_600 ? `${seconds / 3_600n}h` : "";
  const minutes = seconds >= 60 ? `${seconds / 60n % 60n}m` : "";
  return `${hours}${minutes}${seconds % 60n}s`;
}
