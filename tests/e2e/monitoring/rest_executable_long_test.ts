/** What the status of the fleet costs while nothing changes, in virtual time. */
import { assertAlmostEquals, assertEquals, assertLess } from "@std/assert";
import { Publisher } from "../../../lib/monitoring/collectors/publisher.ts";
import { check, DaemonWorld } from "../../sim/simulator/daemons.ts";
import { Schedule, SeededRandom } from "../../sim/simulator/time.ts";
import { memoryInUseBytes } from "../../support/heap.ts";

const HOUR_MS = 3_600_000;
const TWENTY = Object.assign({}, ...Array.from({ length: 20 }, (_, n) => check(`c${n}`)));

Deno.test("memory and disk stay flat over 3,600 runs of twenty checks", async () => {
  using world = await DaemonWorld.of(2);
  const [first] = world.daemons;
  await first.addSchedule("base", "-every 1s", TWENTY);
  const called = first.watchCalls();
  const afterHours = async (hours: number) => {
    await world.pass(hours * HOUR_MS);
    const methods = new Set(called.splice(0).filter((name) => name.startsWith("fleet.")));
    for (const daemon of world.daemons) daemon.clearRecords();
    const timers = world.network.schedule.pending;
    return { memory: memoryInUseBytes(), disk: first.stored().bytes, timers, methods };
  };
  const early = await afterHours(0.25);
  const late = await afterHours(0.75);
  assertEquals(late.methods, new Set(["fleet.publish"]));
  assertAlmostEquals(late.disk, early.disk, 16);
  assertAlmostEquals(late.timers, early.timers, 8);
  assertLess(late.memory - early.memory, 1024 * 1024);
});

/** The summaries that one member of so many sends to a collector in ten days. */
async function heartbeatsOf(size: number): Promise<number> {
  const timers = new Schedule();
  let sent = 0;
  const publisher = new Publisher({
    peers: { self: { name: "member" } },
    session: "1",
    clock: { nowMs: () => timers.nowMs },
    summary: () => new Uint8Array(),
    size: () => size,
    calls: { call: () => Promise.resolve({ ok: true, response: void sent++ }) },
    timers,
    random: new SeededRandom(1),
  });
  publisher.setCollectors([{ name: "collector", session: "2" }]);
  await timers.passSettled(240 * HOUR_MS);
  return sent;
}

Deno.test("the traffic of a member and of a collector does not grow with the cluster", async () => {
  const [small, large] = [await heartbeatsOf(100), await heartbeatsOf(10_000)];
  assertLess(large, small);
  assertLess(large * 10_000, small * 100 * 1.15);
});
