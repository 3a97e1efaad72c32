/**
 * The names and patterns of `-nodes`.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { NAME_MAX_BYTES, TARGET_MAX_NODES, TARGET_NODES_MAX_BYTES } from "../base/limits.ts";
import { utf8Length } from "../base/utf8.ts";
import { expandRanges, splitNames } from "./name_ranges.ts";

/** Whether a name of a target has wildcards. */
export function isPattern(name: string): boolean {
  return /[*?]/.test(name);
}

/** Whether `*` (any characters, also none) and `?` (any one) in the pattern fit the name. */
export function matchesPattern(pattern: string, name: string): boolean {
  let at = 0;
  let position = 0;
  // Where to go back to: after the last star, which then swallows one character more. One star is
  // enough to remember, so hostile patterns take at most pattern times name.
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
      throw new UsageError(`"${long}" is over ${NAME_MAX_BYTES} bytes; no node's name is so long`);
    }
    return names;
  });
  return limitedPatterns(patterns);
}

/** The names and patterns. Raises `UsageError` if there are more than a target may have. */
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
