import { assertEquals } from "@std/assert";
import { CommandBench } from "../../tests/support/fakes/command_bench.ts";
import { settle } from "../../tests/support/fakes/virtual_time.ts";

const CHECKS = JSON.stringify({ slow: { type: "command", command: "true", timeout: "2m" } });

/** The seconds until `gcheck` gives up on a member that stays in this state. */
async function secondsWaited(state, args) {
  const bench = new CommandBench({
    file: CHECKS,
    script: [[
      { type: "accepted", batchId: "01JA0000000000000000000000", nodes: ["a"] },
      { type: "progress", members: [{ node: "a", state }] },
      "wait",
    ]],
  });
  let status;
  const running = bench.run(...args).then((code) => {
    status = code;
  });
  while (bench.requests.length === 0) await Promise.race([settle(), running]);
  await settle();
  let seconds = 0;
  for (; status === undefined; seconds += 10) {
    await bench.time.pass(10_000);
    await settle();
  }
  assertEquals(status, 3);
  return seconds;
}

Deno.test("without -timeout gcheck waits for a running member as long as the limits allow", async () => {
  assertEquals(await secondsWaited("running", ["run", "sleep 40"]), 330);
  assertEquals(await secondsWaited("running", ["-kill-after=1m", "run", "sleep 40"]), 90);
  assertEquals(await secondsWaited("running", ["-file=checks.json", "check"]), 150);
  assertEquals(await secondsWaited("pending", ["run", "sleep 40"]), 30);
  assertEquals(await secondsWaited("running", ["-timeout=10s", "run", "sleep 40"]), 10);
});
