import { assertEquals } from "@std/assert";
import type { CommandOutput } from "../../check.ts";
import { commandOutputs } from "./command_output.ts";
import type { NodeResults } from "../node_results.ts";

function wrote(node: string, written: string | CommandOutput): NodeResults {
  const output = typeof written === "string" ? { text: written, droppedBytes: 0 } : written;
  const result = { check: "x", outcome: { status: "pass" }, durationMs: 1, output } as const;
  return { node, state: "done", about: "checks", results: [result] };
}

const LONG = Array.from({ length: 10 }, (_, line) => `line ${line}`).join("\n");

Deno.test("equal outputs are shown once, and one with few differences by these", () => {
  const nodes = [
    wrote("d", LONG.replace("line 3", "\x1b[31m3")),
    wrote("a", LONG),
    wrote("b", LONG),
    wrote("c", { text: "all else", droppedBytes: 7 }),
    wrote("e", ""),
    { node: "f", state: "pending" } as const,
  ];
  const whole = (
    name: string,
    text: string,
  ) => [`${name}:`, ...text.split("\n").map((line) => `  | ${line}`)];
  const most = whole("a, b", LONG);
  const rest = [
    ...whole("c", "all else\n(7 more bytes were not kept)"),
    ...whole("e", "(no output)"),
  ];
  const text = (...lines: string[]) => `${lines.join("\n")}\n`;
  assertEquals(
    commandOutputs(nodes, {}),
    text(...most, "d: as a, b, but", "  | - line 3", "  | + \\x1b[31m3", ...rest),
  );
  const changed = whole("d", LONG.replace("line 3", "\\x1b[31m3"));
  assertEquals(commandOutputs(nodes, { verbose: true }), text(...most, ...changed, ...rest));
  assertEquals(commandOutputs([], {}), "");
});

Deno.test("a terminal drops color codes, but no other sequence and none of a file", () => {
  const nodes = [wrote("a", "\x1b[1;31mred\x1b[m\x1b[2J\n--- old\n+++ new\n+\x1b[0m")];
  const rest = "\\x1b[2J\n  | --- old\n  | +++ new\n  | +\\x1b[0m\n";
  assertEquals(commandOutputs(nodes, { terminal: true }), `a:\n  | red${rest}`);
  assertEquals(commandOutputs(nodes, {}), `a:\n  | \\x1b[1;31mred\\x1b[m${rest}`);
});
