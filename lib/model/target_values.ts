/**
 * Compares the values of tags and facts by size: numbers, versions, and sizes in bytes.
 * @module
 */
import { unitBytes } from "../base/byte_size.ts";

const VERSION = /^v?(\d+(?:\.\d+)*)/;
const SIZE = /^(\d+(?:\.\d+)?)([KMGTP](?:i?B)?)$/i;

/** Whether a string can be compared by size: it is a number, a version or a size. */
export function isComparable(text: string): boolean {
  return VERSION.exec(text)?.[0] === text || SIZE.test(text);
}

/**
 * Below 0 if `a` is smaller, above 0 if it is greater. Versions and numbers are compared part by part,
 * with 0 for a missing part; what follows them, as in `6.1.0-18-amd64`, does not count. `undefined` if
 * one is neither a version nor a size, or if only one of them is a size.
 */
export function compareValues(a: string, b: string): number | undefined {
  const size = sizeOf(a);
  const otherSize = sizeOf(b);
  if (size !== undefined && otherSize !== undefined) return size - otherSize;
  const parts = partsOf(a);
  const otherParts = partsOf(b);
  if (size !== otherSize || parts === undefined || otherParts === undefined) return undefined;
  for (let index = 0; index < Math.max(parts.length, otherParts.length); index++) {
    const difference = (parts[index] ?? 0) - (otherParts[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

function partsOf(text: string): number[] | undefined {
  return VERSION.exec(text)?.[1]?.split(".").map(Number);
}

function sizeOf(text: string): number | undefined {
  const [, number, unit = ""] = SIZE.exec(text) ?? [];
  return number === undefined ? undefined : Number(number) * (unitBytes(unit) ?? 1);
}
