import { assert, assertEquals, assertThrows } from "@std/assert";
import { UsageError } from "./errors.ts";
import { expressionOf, prefilterOf, validityOf } from "./regular_expression.ts";

Deno.test("an expression that would take long to compile is refused before, by an estimate", () => {
  const cases = {
    "(a{1000}){9}": 4_509,
    "(\\Qab\\E[c-e]{20}){100,200}x*": 2_401,
  };
  for (const [pattern, steps] of Object.entries(cases)) {
    const message = `compiles to ${steps} steps; maximum 1100`;
    assertThrows(() => expressionOf(pattern), UsageError, message);
  }
});

Deno.test("an expression finds what it matches anywhere in a text", () => {
  const search = expressionOf("b(c|d)+$");
  assertEquals(["abcd", "abce"].map(search), [true, false]);
});

Deno.test("a prefilter finds every text that its expression matches", () => {
  const parts = String
    .raw`a b ab k S - , } ] . | | ( ( ) ) (?: (?i) (?i: (?-i) (?P<n> * + ? {0,2} {2} {01} {
    ^ $ \b \. \x61 \141 \pL \p{^Greek} \d \Qa|\E [ab] [^a] []a] [[:alpha:]] [(] \( \| é \w \s [a-b] {1,2} {17}`
    .split(
      /\s+/,
    );
  const letters = [..."aaabbABkKsS\u212a\u017f-,{}].(|11 é"];
  let state = 1;
  const next = (below: number) => {
    state = state * 48_271 % 0x7fff_ffff;
    return state % below;
  };
  const draw = (from: string[], most: number) =>
    Array.from({ length: 1 + next(most) }, () => from[next(from.length)]).join("");
  let matched = 0;
  for (let round = 0; round < 3_000; round++) {
    const pattern = draw(parts, 6);
    const prefilter = "steps" in validityOf(pattern) ? prefilterOf(pattern) : undefined;
    if (prefilter === undefined) continue;
    const texts = Array.from({ length: 60 }, () => draw(letters, 6)).filter(expressionOf(pattern));
    for (const text of texts) assert(text.search(prefilter) !== -1, `${pattern} matches ${text}`);
    matched += texts.length;
  }
  assert(matched > 1_000, `only ${matched} texts matched`);
});

Deno.test("a pattern without fixed text has a prefilter from its classes", () => {
  const cases = {
    "\\d{3}\\s": "\\d\\d\\d\\s",
    "[A-F]{2,}-\\d|\\w\\d": "[A-F][A-F]\\x2d\\d|\\w\\d",
    "\\s\\d+\\w\\w": "\\d\\w\\w",
    "\\d*": undefined,
  };
  for (const [pattern, row] of Object.entries(cases)) {
    assertEquals(prefilterOf(pattern)?.source, row);
  }
});
