/**
 * Parses and formats sizes such as `512M`, `2GiB`, `10 GB` and `1.5T`. The units are powers of 1024.
 * @module
 */

const FACTORS: Readonly<Record<string, number>> = {
  "": 1,
  B: 1,
  K: 2 ** 10,
  M: 2 ** 20,
  G: 2 ** 30,
  T: 2 ** 40,
  P: 2 ** 50,
};

/**
 * The number of bytes in a unit; `undefined` for an unknown unit. `G`, `g`, `GB`, `Gi` and `GiB` all mean the
 * same.
 */
export function unitBytes(unit: string): number | undefined {
  const short = shortUnit(unit);
  return Object.hasOwn(FACTORS, short) ? FACTORS[short] : undefined;
}

/** The letter of a unit, in upper case. */
function shortUnit(unit: string): string {
  return unit.replace(/^([KMGTP])i?B?$|^(B)ytes?$/i, "$1$2").toUpperCase();
}

/** Parses a size to bytes; `undefined` if it is invalid. A number without a unit means bytes. */
export function parseSize(text: string): number | undefined {
  const [, number, unit = ""] = /^(\d+(?:\.\d+)?|\.\d+)\s*([a-z]*)$/i.exec(text.trim()) ?? [];
  const factor = unitBytes(unit);
  return number === undefined || factor === undefined ? undefined : Number(number) * factor;
}

/** Shows a size in the largest unit in which it is at least 1: `1.5G`. */
export function bytesText(bytes: number): string {
  const [unit, factor] = Object.entries(FACTORS).findLast(([, each]) => bytes >= each) ?? ["B", 1];
  return `${Math.round(10 * bytes / factor) / 10}${unit}`;
}
