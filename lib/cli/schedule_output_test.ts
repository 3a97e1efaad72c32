import { assertEquals, assertMatch } from "@std/assert";
import { changeText } from "./schedule_output.ts";

Deno.test("a terminal shows a hidden value that changes in one line, and a pipe in two", () => {
  const differences = [
    { check: "site", name: "content", before: "(hidden)", after: "(hidden)" },
    { check: "site", name: "path", before: "/a", after: "/b" },
  ];
  const change = { schedule: "web", version: 2, change: "replaced", dryRun: true, differences };
  const lines = (terminal) =>
    changeText(change, { color: false, terminal }).split("\n").slice(1, -2);
  const path = ["- path: /a", "+ path: /b"];
  assertEquals(lines(true), ["~ content: (hidden), changed", ...path]);
  assertEquals(lines(false), ["- content: (hidden)", "+ content: (hidden)", ...path]);
});

Deno.test("a terminal wraps a failure at blanks, and names the version of a planned rollback", () => {
  const failures = [{ node: "web-1", check: "site", reason: "the file is missing; ".repeat(6) }];
  const change = { schedule: "web", version: 5, change: "rolled_back", dryRun: true, failures };
  const text = changeText(change, { color: false, terminal: true, columns: 80 });
  assertEquals(text.split("\n").filter(({ length }) => length > 80), []);
  assertMatch(text, /rolled back to its previous definition, as version 5;/);
});
