import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../tests/support/fakes/virtual_time.ts";
import { Prober } from "./probe.ts";

Deno.test("the wait for a turn on the network does not count towards the timeout", async () => {
  const time = new VirtualTime();
  const wait = (ms: number) => new Promise((resolve) => time.after(ms, resolve));
  const host = { pace: (probe) => probe(), services: { awaitTurn: () => wait(5_000) } };
  const prober = new Prober({ host, clock: time, timers: time });
  const statuses = [];
  for (const takesMs of [500, 700]) {
    const probe = async (_fields, context) => {
      await wait(400);
      await context.awaitTurn();
      await wait(takesMs);
      return { status: "pass" };
    };
    const outcome = prober.outcome({
      check: { name: "a", type: "a", fields: {}, timeoutMs: 1_000 },
      type: { runs: { program: "none" }, probe },
      stopping: new AbortController().signal,
      options: { node: "n", batchId: "b" },
    });
    await time.pass(10_000);
    statuses.push((await outcome).status);
  }
  assertEquals(statuses, ["pass", "error"]);
});
