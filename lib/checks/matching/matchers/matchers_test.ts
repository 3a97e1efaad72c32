import { assert, assertEquals, assertThrows } from "@std/assert";
import type { FieldValue } from "../../../model/check.ts";
import { HostError, UsageError } from "../../../base/errors.ts";
import { compileMatcher, MATCHERS } from "./registry.ts";

const JSON_TEXT = JSON.stringify({
  status: "ok",
  count: "15",
  nodes: [{ name: "a", size: 3 }, { name: "b", size: 9 }],
  "dotted.key": 1,
});

/** The notation of a matcher, a value that matches, and one that does not. */
const CASES: readonly (readonly [FieldValue, FieldValue, FieldValue])[] = [
  ["0644", "0644", "0600"],
  ["128", 128, 129],
  [128, "128", " 129 "],
  [128.5, "128.5", 128],
  [true, true, false],
  [["a", "b"], ["b", "c", "a"], ["b", "b"]],
  [["15", { lt: 20 }], "foo\n15\n3", "foo\n15"],
  [{ equal: ["a", "b"] }, ["a", "b"], ["b", "a"]],
  [{ equal: { a: [1], b: null } }, { b: null, a: [1] }, { a: [1] }],
  [{ gt: 5 }, 6, 5],
  [{ ge: 5 }, "5", 4.9],
  [{ lt: 5 }, 4, 5],
  [{ le: 5 }, 5, 5.1],
  [{ "have-prefix": "a" }, "ab", "ba"],
  [{ "have-suffix": "a" }, "ba", "ab"],
  [{ "contain-substring": "b" }, "abc", "ac"],
  [{ "match-regexp": "^b+$" }, "bb", "abb"],
  [{ "match-regexp": "(?m)^b" }, ["a", "b"], ["a", "c"]],
  [
    { "have-patterns": ["foo", "/^m.*w$/", "!ftw", "!/^ERROR/"] },
    "foo bar\nmoo cow\n",
    "foo\nERROR\nmow",
  ],
  [{ "have-patterns": ["\\!x"] }, "a!x", "a"],
  [{ "have-len": 2 }, ["a", "b"], "é?"],
  [{ "have-len": 3 }, "é?", { a: 1 }],
  [{ "have-key": { "have-prefix": "a" } }, { ab: 1 }, { ba: 1 }],
  [{ "contain-element": { ge: 46 } }, ["x", "46"], ["x", "45"]],
  [{ "contain-elements": [{ ge: 2 }, { ge: 1 }] }, [1, 2], [1, 1]],
  [
    { "consist-of": ["foo", { "have-prefix": "m" }, "bar"] },
    ["bar", "moo", "foo"],
    ["bar", "moo", "foo", "x"],
  ],
  [{ "semver-constraint": ">=1.2.0 <2.0.0 || 3.x" }, ["1.2.0", "3.9.9"], ["1.2.0", "2.0.0"]],
  [{ "semver-constraint": "!=1.2.3" }, "1.2.4", "1.2.3"],
  [{ "semver-constraint": "> 1.2.x" }, "1.3.0", "1.2.9"],
  [{ gjson: { status: "ok", count: { le: 15 } } }, JSON_TEXT, JSON_TEXT.replace("ok", "no")],
  [{ gjson: { "nodes.#": 2, "nodes.1.name": "b" } }, JSON_TEXT, '{"nodes": [1, {"name": "b"}, 3]}'],
  [{ gjson: { "nodes.#.name": { equal: ["a", "b"] } } }, JSON_TEXT, '{"nodes": []}'],
  [{ gjson: { 'nodes.#(name=="b").size': 9 } }, JSON_TEXT, '{"nodes": [{"name": "b", "size": 1}]}'],
  [{ gjson: { "nodes.#(size>=3)#.name": { "have-len": 2 } } }, JSON_TEXT, '{"nodes": []}'],
  [
    { gjson: { "dotted\\.key": 1, "@this": { "have-key": "sta*" } } },
    '{"dotted.key": 1, "sta*": 0}',
    '{"dotted.key": 2, "x": 0}',
  ],
  [{ xml: { xpath: "string(/a/@b)", result: "1" } }, '<a b="1"/>', '<a b="2"/>'],
  [{ not: { "contain-substring": "error" } }, "fine", "an error"],
  [{ and: [{ ge: 1 }, { le: 3 }] }, 2, 4],
  [{ or: ["0644", "0600"] }, "0600", "0666"],
];

Deno.test("each matcher matches what it describes, and nothing else", () => {
  for (const [notation, good, bad] of CASES) {
    const matcher = compileMatcher(notation);
    const label = `${JSON.stringify(notation)}: ${matcher.expected}`;
    assertEquals([matcher.matches(good), matcher.matches(bad)], [true, false], label);
  }
  const tried = new Set(
    CASES.flatMap(([notation]) => JSON.stringify(notation).match(/[\w-]+(?=":)/g) ?? []),
  );
  for (const { name, example } of MATCHERS) {
    assert(tried.has(name), `no case has the matcher ${name}`);
    compileMatcher({ [name]: example });
  }
});

Deno.test("a value that cannot be compared is an error, also under not", () => {
  const cases: readonly (readonly [FieldValue, FieldValue, string])[] = [
    [{ gt: 5 }, "many", 'cannot compare "many" with a number'],
    [{ not: { gt: 5 } }, "", 'cannot compare "" with a number'],
    [{ "have-key": "a" }, ["a"], '["a"] has no keys'],
    [{ "have-len": 1 }, 5, "5 has no length"],
    [{ "semver-constraint": "1.x" }, "one", '"one" is not a semantic version such as 1.2.3'],
    [{ gjson: { a: 1 } }, "{", '"{" is not valid JSON'],
    [{ gjson: { a: 1 } }, "{}", "the JSON has no value at the path a"],
  ];
  for (const [notation, value, message] of cases) {
    assertThrows(() => compileMatcher(notation).matches(value), HostError, message);
  }
});

Deno.test("a malformed matcher is refused with what was expected", () => {
  const cases: readonly (readonly [FieldValue, string])[] = [
    [null, "a matcher needs exactly one name"],
    [{}, "this has 0 of them"],
    [{ gt: 1, lt: 5 }, "this has 2 of them"],
    [{ like: 1 }, 'there is no matcher "like"; expected one of equal, '],
    [{ gt: "5" }, "gt needs a number, not a string"],
    [{ and: "x" }, "and needs a list, not a string"],
    [{ not: { "have-prefix": 5 } }, "have-prefix needs a string, not a number"],
    [{ "match-regexp": "(" }, 'the regular expression "(" is not valid'],
    [{ "match-regexp": "(?=a)" }, 'the regular expression "(?=a)" is not valid'],
    [{ "semver-constraint": "~1.2" }, 'the version range "~1.2" is not valid at "~1.2"'],
    [{ gjson: { "a.@pretty": 1 } }, 'the path "a.@pretty" is not supported at "@pretty"'],
  ];
  for (const [notation, message] of cases) {
    assertThrows(() => compileMatcher(notation), UsageError, message);
  }
});

Deno.test("matchers that could share elements get one each", () => {
  const elements = Array.from({ length: 200 }, (_, at) => at);
  // The last matcher gets its only element from a chain of all others.
  const matchers = [...elements.slice(1).map((at) => ({ or: [at - 1, at] })), 0];
  assertEquals(compileMatcher({ "consist-of": matchers }).matches(elements), true);
  assertEquals(
    compileMatcher({ "consist-of": matchers }).matches([...elements.slice(1), 5]),
    false,
  );
});

Deno.test("a path of gjson is compiled and followed in linear time", () => {
  // Backtracking over the spaces or the stars would take hours.
  const spaces = { gjson: { [`#(${" ".repeat(900)}a`]: 1 } };
  assertThrows(() => compileMatcher(spaces), UsageError, "is not supported");
  const stars = compileMatcher({ gjson: { [`${"*a".repeat(100)}*b`]: 1 } });
  const text = JSON.stringify({ ["a".repeat(10_000)]: 1 });
  assertThrows(() => stars.matches(text), HostError, "no value");
});

Deno.test("a hostile regular expression takes linear time", () => {
  // A backtracking engine needs 2^40 steps.
  assertEquals(compileMatcher({ "match-regexp": "^(a+)+$" }).matches("a".repeat(40) + "!"), false);
});
