import {
  assert,
  assertEquals,
  assertObjectMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { answered, CommandBench } from "../../../../tests/support/fakes/command_bench.ts";
import { decodeBody } from "../../../model/body.ts";
import { UsageError } from "../../../base/errors.ts";

Deno.test("run sends a command with its flags, and shows what it wrote", async () => {
  const results = [{
    check: "command",
    outcome: { status: "pass" },
    durationMs: 1,
    output: { text: "12 GB free", droppedBytes: 0 },
  }] as const;
  const bench = new CommandBench({
    script: [[
      { type: "accepted", batchId: "01JA0000000000000000000000", nodes: ["a", "b"] },
      answered("a", { type: "checks", results }),
      answered("b", { type: "checks", results }),
      { type: "settled" },
    ]],
  });
  const command = ["check_disk", "-w", "10%", "-timeout=3"];
  assertEquals(await bench.run("-nodes=a,b", "run", "-plugin", "-timeout=5s", ...command), 0);
  assertStringIncludes(bench.stdout, "a, b:\n  | 12 GB free\nPASS  2 nodes answered");
  const [request] = bench.requests;
  assert(request?.type === "check" && request.order.type === "unsigned");
  const { target, expiresInMs, body } = request.order;
  assertEquals([target, expiresInMs], [{ nodes: ["a", "b"] }, 15 * 60_000]);
  const checks = decodeBody(body);
  assertObjectMatch(checks, {
    checks: [{ timeoutMs: 3_000, fields: { command, plugin: true, output: true } }],
  });
  await assertRejects(() => new CommandBench().run("run"), UsageError, "command run needs COMMAND");
  await assertRejects(() => new CommandBench().run("run", " "), UsageError, "is blank");
});

Deno.test("reboot and patch need a target, unless they are a dry run", async () => {
  const members = [{ type: "members", members: [{ name: "a", self: true }] }];
  const batch = [
    { type: "accepted", batchId: "01JA0000000000000000000000", nodes: [] },
    { type: "settled" },
  ];
  for (const command of ["reboot", "patch"]) {
    const typed = new CommandBench();
    await assertRejects(
      () => typed.run(command),
      UsageError,
      "-nodes '*' for all; nothing was sent",
    );
    assertEquals(typed.requests, []);
    for (const [interactive, ...flags] of [[false, "-nodes=*"], [true, "-dry-run"]]) {
      const bench = new CommandBench({ interactive, script: [members, batch, batch] });
      await bench.run(command, ...flags);
      assert(bench.requests.some(({ type }) => type === "check"));
    }
  }
});
