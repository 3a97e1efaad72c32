/**
 * Finds the known word that a mistyped one was probably meant to be.
 * @module
 */
import { levenshteinDistance } from "./npm/leven.ts";

/** Only this many characters are compared. No known word is that long. */
const COMPARED_LENGTH = 80;
/** Minimum length of a prefix match. A shorter word is a prefix of too many known words. */
const BEGINNING_MIN_LENGTH = 3;

/**
 * Suggests a known word, ignoring case. It prefers a word that begins with `word`, and otherwise takes the
 * most similar one. That word may differ in at most a third of the characters, or in their order. Returns
 * `undefined` if no word is close enough.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 *
 * assertEquals(nearWord("sever", ["file", "server"]), "server");
 * assertEquals(nearWord("dry-run", ["file", "server"]), undefined);
 * ```
 */
export function nearWord(word: string, known: readonly string[]): string | undefined {
  const typed = word.slice(0, COMPARED_LENGTH).toLowerCase();
  const distanceTo = (other: string) => {
    if (typed.length >= BEGINNING_MIN_LENGTH && other.startsWith(typed)) return 0;
    return sorted(typed) === sorted(other) ? 1 : levenshteinDistance(typed, other);
  };
  const [nearest] = known.map((each) => ({ each, distance: distanceTo(each.toLowerCase()) }))
    .toSorted((a, b) => a.distance - b.distance);
  if (nearest === undefined || nearest.distance >= typed.length) return undefined;
  return nearest.distance <= Math.max(1, typed.length / 3) ? nearest.each : undefined;
}

/** Appends the nearest known word to a message, if there is one. */
export function withNearest(message: string, nearest: string | undefined): string {
  if (nearest === undefined) return message;
  return `${message}: the nearest known one is ${JSON.stringify(nearest)}`;
}

function sorted(word: string): string {
  return [...word].sort().join("");
}
