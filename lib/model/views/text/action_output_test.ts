import { assertEquals } from "@std/assert";
import type { ActionResult } from "../../check.ts";
import { actionOutputs } from "./action_output.ts";
import type { NodeResults } from "../node_results.ts";

function acted(node: string, action?: Partial<ActionResult>): NodeResults {
  const outcome = { status: "fail", reason: "late" } as const;
  const end = { type: "exited", code: 0 } as const;
  const made = action && { end, output: "", droppedBytes: 0, durationMs: 1, ...action };
  const result = { check: "x", outcome, durationMs: 1, ...(made && { action: made }) };
  return { node, state: "done", about: "checks", results: [result] };
}

Deno.test("the whole output of each action is shown, once for all nodes that share it", () => {
  const nodes = [
    acted("a", { output: "one\ntwo\r\n\n  three\rfour\n" }),
    acted("b", { output: "one\ntwo\r\n\n  three\rfour\n" }),
    acted("c", { output: "PASS\x1b[2J", droppedBytes: 7, end: { type: "exited", code: 3 } }),
    acted("d", { output: "" }),
    acted("e"),
    { node: "f", state: "pending" } as const,
  ];
  assertEquals(
    actionOutputs(nodes),
    [
      "action of x on a, b: exit 0, output:",
      "  | one",
      "  | two",
      "  |",
      "  |   three",
      "  | four",
      "action of x on c: exit 3, output:",
      "  | PASS\\x1b[2J",
      "  | (7 more bytes were not kept)",
      "",
    ].join("\n"),
  );
  assertEquals(actionOutputs([]), "");
});
