/**
 * Finds the known word that a mistyped one was probably meant to be.
 * @module
 */
import { levenshteinDistance } from "@std/text/levenshtein-distance";

/** Characters of the word that are compared: no known one is as long. */
const COMPARED_LENGTH = 80;
/** Shorter words are the beginning of too many others. */
const BEGINNING_MIN_LENGTH = 3;

/**
 * The known word that begins with `word`, or else differs least from it, in at most a third of its
 * characters or in their order; `undefined` if there is none. Case does not matter.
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

function sorted(word: string): string {
  return [...word].sort().join("");
}
