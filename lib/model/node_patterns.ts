/**
 * The names and patterns of `-nodes`. A name may have ranges of numbers, `web-[1-3,07].example.com`,
 * as in the host lists of pdsh and Slurm.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { NAME_MAX_BYTES, TARGET_MAX_NODES, TARGET_NODES_MAX_BYTES } from "../base/limits.ts";
import { utf8Length } from "../base/utf8.ts";

/** Whether a name of a target has wildcards. */
export function isPattern(name: string): boolean {
  return /[*?]/.test(name);
}

/** Whether `*` (any characters, also none) and `?` (any one) in the pattern fit the name. */
export function matchesPattern(pattern: string, name: string): boolean {
  let at = 0;
  let position = 0;
  // The position for backtracking: after the last star, which then matches one more character. Remembering
  // one star is enough, so even a hostile pattern takes at most pattern length times name length.
  let star = -1;
  let starPosition = 0;
  while (position < name.length) {
    const character = pattern[at];
    if (character === "*") {
      star = at++;
      starPosition = position;
    } else if (character === "?" || character === name[position]) {
      at++;
      position++;
    } else if (star >= 0) {
      at = star + 1;
      position = ++starPosition;
    } else {
      return false;
    }
  }
  while (pattern[at] === "*") at++;
  return at === pattern.length;
}

/**
 * Reads `a,b,'web-*',db-[1-3]`: names and patterns, quoted or not, with ranges of numbers expanded.
 * Raises `UsageError`.
 */
export function parseNodePatterns(text: string): string[] {
  const patterns = splitNames(text).flatMap((part) => {
    const pattern = part.trim().replace(/^(['"])(.*)\1$/, "$2");
    if (pattern === "") {
      throw new UsageError(`the node list "${text}" has an empty name; write names between commas`);
    }
    const names = expandRanges(pattern);
    const long = names.find((name) => utf8Length(name) > NAME_MAX_BYTES);
    if (long !== undefined) {
      throw new UsageError(
        `"${long}" is over ${NAME_MAX_BYTES} bytes; a node name cannot be that long`,
      );
    }
    return names;
  });
  return limitedPatterns(patterns);
}

/** Returns the names and patterns unchanged. Raises `UsageError` if there are more than a target may have. */
export function limitedPatterns<T extends readonly string[]>(patterns: T): T {
  if (patterns.length > TARGET_MAX_NODES) {
    throw new UsageError(
      `the node list has ${patterns.length} names; maximum ${TARGET_MAX_NODES}: use patterns`,
    );
  }
  const bytes = patterns.reduce((sum, pattern) => sum + utf8Length(pattern), 0);
  if (bytes <= TARGET_NODES_MAX_BYTES) return patterns;
  throw new UsageError(
    `the names of the node list are ${bytes} bytes long; maximum ${TARGET_NODES_MAX_BYTES}: use ` +
      "patterns",
  );
}

/** Splits a list at its commas, but not at those in brackets. The entries are not trimmed. */
export function splitNames(text: string): string[] {
  const entries: string[] = [];
  let start = 0;
  let isInBrackets = false;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === "[") isInBrackets = true;
    else if (character === "]") isInBrackets = false;
    else if (character === "," && !isInBrackets) {
      entries.push(text.slice(start, at));
      start = at + 1;
    }
  }
  return [...entries, text.slice(start)];
}

/**
 * Expands the ranges in a name, in order. A range has the width of its first number: `[08-10]` is 08, 09, 10.
 * Raises `UsageError` if the brackets contain anything but numbers and ranges, or if there are more names
 * than a target may have.
 */
export function expandRanges(name: string): string[] {
  const open = name.search(/[[\]]/);
  if (open < 0) return [name];
  const [group, inside = ""] = /^\[([^[\]]*)\]/.exec(name.slice(open)) ?? [];
  if (group === undefined) throw badRange(name);
  const numbers = inside.split(",").flatMap((part) => numbersOf(part, name));
  const rest = expandRanges(name.slice(open + group.length));
  checkCount(numbers.length * rest.length, name);
  const head = name.slice(0, open);
  return numbers.flatMap((number) => rest.map((tail) => head + number + tail));
}

function numbersOf(part: string, name: string): string[] {
  const [, first, last = first] = /^\s*(\d{1,15})(?:-(\d{1,15}))?\s*$/.exec(part) ?? [];
  if (first === undefined || last === undefined || Number(last) < Number(first)) {
    throw badRange(name);
  }
  const count = Number(last) - Number(first) + 1;
  checkCount(count, name);
  return Array.from(
    { length: count },
    (_, index) => String(Number(first) + index).padStart(first.length, "0"),
  );
}

function checkCount(count: number, name: string): void {
  if (count <= TARGET_MAX_NODES) return;
  throw new UsageError(
    `${JSON.stringify(name)} stands for ${count} names; maximum ${TARGET_MAX_NODES}: use patterns`,
  );
}

function badRange(name: string): UsageError {
  return new UsageError(
    `bad range in ${JSON.stringify(name)}: expected numbers in brackets, as in web-[1-3,07]`,
  );
}

/** Whether one of the names or patterns matches a name. */
export function matchesNames(nodes: readonly string[], name: string): boolean {
  const { exact, patterns } = splitTarget(nodes);
  return exact.has(name) || patterns.some((pattern) => matchesPattern(pattern, name));
}

/** The names of a target, split once: an origin compares them with each member. */
interface SplitNames {
  readonly exact: ReadonlySet<string>;
  readonly patterns: readonly string[];
}

const SPLIT_NAMES = new WeakMap<readonly string[], SplitNames>();

function splitTarget(nodes: readonly string[]): SplitNames {
  const known = SPLIT_NAMES.get(nodes);
  if (known !== undefined) return known;
  const split = {
    exact: new Set(nodes.filter((name) => !isPattern(name))),
    patterns: nodes.filter(isPattern),
  };
  SPLIT_NAMES.set(nodes, split);
  return split;
}
