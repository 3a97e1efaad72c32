/**
 * The words for several marks, failures or changes that share a line. The line gives their number and their span,
 * and never the time of one as that of all.
 * @module
 */
import { clockText, counted } from "./words.ts";

/** Something that has happened on a member. Times are Unix milliseconds. */
export interface MemberOccurrence {
  readonly node: string;
  readonly fromMs: number;
  /** Default: `fromMs`. */
  readonly toMs?: number;
  /** How often it has happened between the two times. Default: once. */
  readonly count?: number | undefined;
}

/** The occurrence at a time of the API, as a list that is empty if the time is unknown. */
export function listOccurrence(node: string, at: string | undefined): MemberOccurrence[] {
  return at === undefined ? [] : [{ node, fromMs: Date.parse(at) }];
}

/** The first and the last time of some occurrences. */
export function findSpan(all: readonly MemberOccurrence[]): [number, number] {
  return [
    Math.min(...all.map(({ fromMs }) => fromMs)),
    Math.max(...all.map(({ fromMs, toMs = fromMs }) => toMs)),
  ];
}

/** How often some things have happened in all. */
export function countOccurrences(all: readonly MemberOccurrence[]): number {
  return all.reduce((sum, { count = 1 }) => sum + count, 0);
}

/** `at 14:02:11`. One that lasted is `from 14:02:11 to 14:05:00`, and several are `between` two times. */
export function describeSpan(all: readonly MemberOccurrence[], nowMs: number): string {
  const span = findSpan(all);
  const [from, to] = span.map((timeMs) => clockText(timeMs, nowMs));
  if (from === to) return `at ${from}`;
  if (countOccurrences(all) > 1) return `between ${from} and ${to}`;
  return span[1] >= nowMs ? `since ${from}` : `from ${from} to ${to}`;
}

/** `3 failures of disk between 14:02:11 and 22:10:00`, where `detail` is `of disk`. */
export function describeOccurrences(
  all: readonly MemberOccurrence[],
  { noun, detail, nowMs }: { noun: string; detail?: string | undefined; nowMs: number },
): string {
  return [counted(countOccurrences(all), noun), detail, describeSpan(all, nowMs)].filter(Boolean)
    .join(" ");
}

/** Whether one time does not describe them all. */
export function isSpread(all: readonly MemberOccurrence[]): boolean {
  return new Set(all.map(({ fromMs }) => Math.floor(fromMs / 1_000))).size > 1;
}
