/**
 * The words for several marks, failures or changes that share a line. The line gives their number and their span,
 * and never the time of one as that of all.
 * @module
 */
import { clockText, counted } from "./words.ts";

/** Something that has happened on a member. Times are Unix milliseconds. */
export interface Occurrence {
  readonly node: string;
  readonly fromMs: number;
  /** Default: `fromMs`. */
  readonly toMs?: number;
}

/** The occurrence at a time of the API, as a list that is empty if the time is unknown. */
export function listOccurrence(node: string, at: string | undefined): Occurrence[] {
  return at === undefined ? [] : [{ node, fromMs: Date.parse(at) }];
}

/** The first and the last time of some occurrences. */
export function findSpan(all: readonly Occurrence[]): [number, number] {
  return [
    Math.min(...all.map(({ fromMs }) => fromMs)),
    Math.max(...all.map(({ fromMs, toMs = fromMs }) => toMs)),
  ];
}

/** `at 14:02:11`. One that lasted is `from 14:02:11 to 14:05:00`, and several are `between` two times. */
export function describeSpan(all: readonly Occurrence[], nowMs: number): string {
  const [from, to] = findSpan(all).map((timeMs) => clockText(timeMs, nowMs));
  if (from === to) return `at ${from}`;
  return all.length === 1 ? `from ${from} to ${to}` : `between ${from} and ${to}`;
}

/** `3 failures of disk between 14:02:11 and 22:10:00`, where `detail` is `of disk`. */
export function describeOccurrences(
  all: readonly Occurrence[],
  { noun, detail, nowMs }: { noun: string; detail?: string | undefined; nowMs: number },
): string {
  return [counted(all.length, noun), detail, describeSpan(all, nowMs)].filter(Boolean).join(" ");
}

/** Whether one time does not describe them all. */
export function isSpread(all: readonly Occurrence[]): boolean {
  return new Set(all.map(({ fromMs }) => Math.floor(fromMs / 1_000))).size > 1;
}
