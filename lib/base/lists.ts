/**
 * Shortens lists for messages, and says how much is left out.
 * @module
 */

/** How a list is shortened. */
export interface ListCut {
  /** The length of the whole list, if the items are only its beginning. */
  readonly total?: number;
  /** Follows `and 3 more`, with its own punctuation: `; -v shows all`. */
  readonly hint?: string;
  /** Writes the number of the omitted items. */
  readonly formatCount?: (count: number) => string;
}

/** `["and 3 more"]`, or no entry if nothing is omitted. */
export function andMore(
  omitted: number,
  { hint = "", formatCount = String }: ListCut = {},
): string[] {
  return omitted > 0 ? [`and ${formatCount(omitted)} more${hint}`] : [];
}

/** The first `max` items, and an entry for the others: `["a", "b", "and 3 more"]`. */
export function keepSome(items: readonly string[], max: number, cut: ListCut = {}): string[] {
  const kept = items.slice(0, max);
  const total = cut.total ?? items.length;
  return [...kept, ...andMore(total - kept.length, cut)];
}

/** The first `max` items as a phrase: `a, b and 3 more`. */
export function listSome(
  items: readonly (string | number)[],
  max: number,
  cut: ListCut = {},
): string {
  const kept = items.slice(0, max);
  const total = cut.total ?? items.length;
  return [kept.join(", "), ...andMore(total - kept.length, cut)].join(" ");
}

/** The line that stands for the dropped part of an output, or no line if the output is whole. */
export function noteDroppedBytes(droppedBytes = 0): string[] {
  return droppedBytes > 0 ? [`(${droppedBytes} more bytes were not kept)`] : [];
}

/** Counts the leading items whose sizes add up to at most `maxSize`. */
export function countFitting<T>(
  items: readonly T[],
  maxSize: number,
  measure: (item: T) => number,
): number {
  let size = 0;
  for (const [index, item] of items.entries()) {
    size += measure(item);
    if (size > maxSize) return index;
  }
  return items.length;
}
