/**
 * Formats lists of names: sorted in natural order, and long lists folded into ranges.
 * @module
 */
import { memberNoun } from "./text/counts.ts";
import { cutText } from "./text/display_width.ts";

/** Up to this many names are listed without folding. */
const LISTED_MAX = 8;
/** Minimum number of names that are folded into a range. */
const FOLD_MIN = 3;
/** Only this many numbers in a name are considered for ranges. */
const NUMBERS_MAX = 8;

/**
 * Compares two names for sorting in natural order, `web-2` before `web-10`: below 0 if `a` comes
 * first. `Intl.Collator` takes longer to create than most commands take.
 */
export function compareNames(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  // Go back to the start of a number that contains the first difference.
  while (at > 0 && /\d/.test(a[at - 1]!)) at--;
  const [one, other] = [a, b].map((name) => /^\d+/.exec(name.slice(at))?.[0]);
  const difference = Number(one) - Number(other);
  return difference || (a < b ? -1 : Number(a > b));
}

/** The names in natural order. */
export function sortNames(names: Iterable<string>): string[] {
  return [...names].sort(compareNames);
}

/**
 * The names in natural order, without duplicates. If there are more than eight, names that differ
 * in one number only are folded: `web-1.x, web-2.x, web-3.x` becomes `web-[1-3].x`, as in the host
 * lists of pdsh and Slurm. `-nodes` accepts the result (`lib/model/node_patterns.ts`).
 */
export function foldNames(names: Iterable<string>): string[] {
  const sorted = sortNames(new Set(names));
  if (sorted.length <= LISTED_MAX) return sorted;
  const folded = new Map<string, string>();
  const used = new Set<string>();
  for (const { head, tail, members } of candidates(sorted)) {
    const left = members.filter(({ name }) => !used.has(name));
    const [first] = left;
    if (first === undefined || left.length < FOLD_MIN) continue;
    for (const { name } of left) used.add(name);
    const ranges = runs(left.map(({ number }) => number)).join(",");
    folded.set(first.name, `${head}[${ranges}]${tail}`);
  }
  return sorted.flatMap((name) => folded.get(name) ?? (used.has(name) ? [] : [name]));
}

/** Names that differ in one number only. */
interface Candidate {
  readonly head: string;
  readonly tail: string;
  /** In natural order. */
  readonly members: { readonly name: string; readonly number: string }[];
}

/** All groups of names that could be folded, the largest first; a name may be in several. */
function candidates(names: readonly string[]): readonly Candidate[] {
  const found = new Map<string, Candidate>();
  for (const name of names) {
    // A bracket or comma of a name would be read as one of a range.
    if (/[[\],]/.test(name)) continue;
    for (const match of Array.from(name.matchAll(/\d+/g)).slice(0, NUMBERS_MAX)) {
      const [number] = match;
      if (number.length > 15) continue;
      const head = name.slice(0, match.index);
      const tail = name.slice(match.index + number.length);
      const key = JSON.stringify([head, tail]);
      const candidate = found.get(key) ?? { head, tail, members: [] };
      candidate.members.push({ name, number });
      found.set(key, candidate);
    }
  }
  return [...found.values()].filter(({ members }) => members.length >= FOLD_MIN)
    .sort((a, b) => b.members.length - a.members.length);
}

/**
 * Formats names as one string, such as `412 nodes: web-[1-400], db-[1-12]`. The count is omitted for up to
 * three names. A result wider than `maxColumns` is truncated with `…`.
 */
export function describeNames(
  names: readonly string[],
  options: { readonly maxColumns?: number; readonly terminal?: boolean | undefined },
): string {
  const { maxColumns = Infinity } = options;
  const prefix = names.length > FOLD_MIN ? `${names.length} ${memberNoun(options)}s: ` : "";
  const text = prefix + foldNames(names).join(", ");
  return cutText(text, maxColumns);
}

/** One run of numbers, each one more than the one before. */
interface Run {
  readonly first: string;
  last: string;
}

/**
 * Groups sorted numbers into ranges, such as `1-4` and `7`. A range keeps the zero padding of its first
 * number, so 09 and 10 form a range, but 9 and 010 do not.
 */
function runs(numbers: readonly string[]): string[] {
  const found: Run[] = [];
  const continued = new Map<string, Run>();
  for (const number of numbers) {
    const known = continued.get(number);
    const run = known ?? { first: number, last: number };
    if (known === undefined) found.push(run);
    run.last = number;
    continued.set(String(Number(number) + 1).padStart(run.first.length, "0"), run);
  }
  return found.map(({ first, last }) => first === last ? first : `${first}-${last}`);
}
