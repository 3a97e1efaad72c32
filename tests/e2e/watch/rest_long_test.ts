/** What the status of the fleet costs while nothing changes, in virtual time. */
import { assertAlmostEquals, assertEquals, assertLess } from "@std/assert";
import { FleetWorld } from "../../sim/simulator/fleet_world.ts";
import { memoryInUseBytes } from "../../support/heap.ts";

const MINUTE_MS = 60_000;
const TWENTY = Object.fromEntries(Array.from({ length: 18 }, (_, n) => [`c${n}`, "pass" as const]));

async function passMinutes(world: FleetWorld, names: readonly string[], minutes: number) {
  for (let minute = 0; minute < minutes; minute++) {
    for (const name of names) world.run(name, TWENTY);
    await world.time.pass(MINUTE_MS);
  }
}

Deno.test("memory and disk stay flat over ten days of twenty checks a minute", async () => {
  const world = await FleetWorld.running(2);
  const afterDays = async (days: number) => {
    await passMinutes(world, world.names, days * 24 * 60);
    world.calls.called.length = 0;
    const stored = ["fleet.runs", "fleet.summaries", "fleet.history"]
      .flatMap((name) => world.recordsOf("n0")(name).list());
    const disk = stored.reduce((sum, [, value]) => sum + value.length, 0);
    return { memory: memoryInUseBytes(), disk, timers: world.time.pending };
  };
  const first = await afterDays(1);
  const last = await afterDays(9);
  assertAlmostEquals(last.disk, first.disk, 16);
  assertAlmostEquals(last.timers, first.timers, 8);
  assertLess(last.memory - first.memory, 1024 * 1024);
});

/** Summaries in an hour, from a sample: the collectors and five other members run, the rest are listed. */
async function trafficOf(size: number): Promise<{ sent: number; collected: number }> {
  const world = new FleetWorld();
  for (let index = 0; index < size; index++) world.list(`n${index}`);
  const { collectors, names } = world;
  const running = [
    ...collectors,
    ...names.filter((name) => !collectors.includes(name)).slice(0, 5),
  ];
  for (const name of running) world.start(name);
  await passMinutes(world, running, 5);
  world.calls.called.length = 0;
  const hours = size > 100 ? 24 : 2;
  await passMinutes(world, running, hours * 60);
  assertEquals(new Set(world.calls.called), new Set(["fleet.publish"]));
  const sent = world.calls.called.length / running.length / hours;
  return { sent, collected: sent / collectors.length * size };
}

Deno.test("the traffic of a member and of a collector does not grow with the cluster", async () => {
  const [small, large] = [await trafficOf(100), await trafficOf(10_000)];
  assertLess(large.sent, small.sent);
  assertLess(large.collected, small.collected * 1.15);
});
