/**
 * Reads `tests/data/visibility.txt`.
 * @module
 */

/** Who may read each field, by the title of its record and its name. */
export function declaredFields(): Map<string, Map<string, "open" | "admin">> {
  const text = Deno.readTextFileSync(new URL("../data/visibility.txt", import.meta.url));
  const declared = (word: string) => [word.replace("*", ""), word.endsWith("*") ? "admin" : "open"];
  return new Map(
    text.matchAll(/^(\w+): (.*)$/gm).map((
      [, title, words],
    ) => [title, new Map(words.split(" ").map(declared))]),
  );
}
