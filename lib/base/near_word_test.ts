import { assertEquals } from "@std/assert";
import { nearWord } from "./near_word.ts";

const KNOWN = ["file", "server", "token-file", "list-members"];

Deno.test("a mistyped word has a suggestion, and another word has none", () => {
  const cases: readonly (readonly [string, string | undefined])[] = [
    ["sever", "server"],
    ["SERVR", "server"],
    ["fiel", "file"],
    ["list", "list-members"],
    ["fire", "file"],
    ["fore", undefined],
    ["dry-run", undefined],
    ["li", undefined],
    ["x", undefined],
    ["", undefined],
    ["server".repeat(100_000), undefined],
  ];
  for (const [word, expected] of cases) {
    assertEquals(nearWord(word, KNOWN), expected, word.slice(0, 20));
  }
  assertEquals(nearWord("file", []), undefined);
});
