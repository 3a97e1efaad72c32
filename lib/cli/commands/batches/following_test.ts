import { assertEquals, assertStringIncludes } from "@std/assert";
import { CommandBench } from "../../../../tests/support/fakes/command_bench.ts";
import { followedText } from "./following.ts";

const ID = "01JA0000000000000000000000";

Deno.test("followed lines are text, and cannot control the terminal", () => {
  const lines = [
    "\x1b[2Kweb-1  | \x1b[32mGET /\x1b[0m\r",
    "\x1b[2K\r10%\r20%",
    "",
    "\x1b]0;title\x07a\x1b[2J\x1b[1Ab\x08\u202e\x1b",
  ];
  assertEquals(
    followedText({ type: "lines", node: "a", skipped: 0, lines, complete: true }),
    "a: web-1  | GET /\na: 10%\na: 20%\na: \na: ab\\x08\\u{202e}\\x1b\n",
  );
});

Deno.test("Control-C cancels a followed command only after a yes on a terminal", async () => {
  for (
    const [flags, interactive, answer, isCancelled] of [
      [["-follow"], true, true, true],
      [["-follow"], true, false, false],
      [["-follow"], false, true, false],
      [[], true, true, false],
    ]
  ) {
    const accepted = { type: "accepted", batchId: ID, nodes: ["a"] };
    const script = [[accepted, "wait"], [{ type: "cancelled" }]];
    const bench = new CommandBench({ script, interactive, answer });
    const running = bench.run("run", ...flags, "tail -f log");
    while (bench.requests.length === 0) await new Promise((resolve) => setTimeout(resolve));
    await bench.interrupt();
    assertEquals(await running, 130);
    assertEquals(bench.requests.slice(1), isCancelled ? [{ type: "cancel", batchId: ID }] : []);
    assertStringIncludes(bench.stderr, isCancelled ? "is cancelled\n" : "continues");
  }
});
