import { assertEquals } from "@std/assert";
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
