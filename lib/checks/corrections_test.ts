import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../tests/support/fakes/virtual_time.ts";
import { Prober } from "./probe.ts";

Deno.test("a failure that is newer than its schedule is a warning without an action", async () => {
  const time = new VirtualTime();
  const prober = new Prober({ host: { pace: (probe) => probe() }, clock: time, timers: time });
  const find = (check, correctedIn) =>
    prober.outcome({
      check: { name: "a", type: "a", fields: {}, ...check },
      type: { probe: () => ({ status: "fail", reason: "it is full", correctedIn }) },
      stopping: new AbortController().signal,
      options: { node: "n", batchId: "b" },
    });
  const old = { action: "mend", sentWith: { release: "0.6.0" } };
  assertEquals(await find(old, "0.7.0"), {
    status: "warning",
    reason:
      "only release 0.7.0 finds this, so the repair waits until the schedule is sent again: it is full",
    noAction: true,
    codes: [{ type: "awaits_resend", text: "the repair waits until the schedule is sent again" }],
  });
  const failure = { status: "fail", reason: "it is full" };
  assertEquals(await find(old, undefined), failure);
  assertEquals(await find({ ...old, sentWith: { release: "0.7.0" } }, "0.7.0"), failure);
  assertEquals(await find({ ...old, action: undefined }, "0.7.0"), failure);
  assertEquals(await find({ action: "mend" }, "0.7.0"), failure, "a batch is sent now");
});
