/** Simulated members of this version keep the order of batches beside an origin of the last release. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { pathToFileURL } from "node:url";
import { change, idIn, OrderWorld } from "../sim/simulator/order_world.ts";
import { testSources } from "./programs.ts";
import { RELEASES } from "./releases.ts";

const MEMBERS = { nodes: ["b", "c"] };

/** Registers a test with the origin `a` of the last release, and the members `b` and `c`. */
function testOldOrigin(name: string, test: (world: OrderWorld) => Promise<void>): void {
  testSources(name, async ({ directory }) => {
    const release = await import(
      pathToFileURL(join(directory, "tests/sim/simulator/daemons.ts")).href
    );
    using world = new OrderWorld({ settings: { tags: new Map([["slot", "blue"]]) } });
    world.daemons.push(new release.WorldDaemon(world, "a"));
    await world.daemons[0].start();
    for (const member of MEMBERS.nodes) await world.add(member);
    await world.pass(5_000);
    await test(world);
  }, { releases: RELEASES.slice(-1) });
}

function rollOut(count: number, options = {}) {
  const rollout = { size: { type: "count", count }, maxFailures: 0 };
  return { ...change("fix 1000", { target: MEMBERS, recheckMs: 1, ...options }), rollout };
}

testOldOrigin(
  "a member skips a roll-out of %s that has ended before a later batch",
  async (world) => {
    const [a, , c] = world.daemons;
    c.host.pause(30_000);
    const id = idIn(await world.send(a, rollOut(2, { padBytes: 100_000 })));
    await world.send(a, change("v2 10", { target: MEMBERS }));
    await world.pass(60_000);
    assertEquals([world.started("b"), world.started("c")], [["fix", "v2"], ["v2"]]);
    assertStringIncludes((await a.gcheck(`results ${id}`)).stdout, "after the end of the roll-out");
  },
);

testOldOrigin("a roll-out of %s is resumed after a later batch", async (world) => {
  const [a] = world.daemons;
  const batchId = idIn(await world.send(a, rollOut(1, { wait: false })));
  await world.send(a, { type: "pause", batchId });
  await world.pass(3_000);
  await world.send(a, change("between 10", { target: MEMBERS }));
  await world.send(a, { type: "resume", batchId });
  await world.pass(5_000);
  const orders = MEMBERS.nodes.map((member) => world.started(member).join());
  assertEquals(orders.sort(), ["between,fix", "fix,between"]);
});

testOldOrigin(
  "a late member matches a target of %s after an earlier change of tags",
  async (world) => {
    const [a, , c] = world.daemons;
    await world.until(c.stop({ graceMs: 0 }), 10_000);
    await a.gcheck("tags set slot=green -nodes b*,c*");
    await world.pass(1_000);
    for (const slot of ["green", "blue"]) {
      await world.send(a, change(`${slot} 10`, { target: { where: `slot=${slot}` }, wait: false }));
    }
    await c.start();
    await world.pass(30_000);
    assertEquals([world.started("b"), world.started("c")], [["green"], ["green"]]);
  },
);

testOldOrigin("a member believes an origin of %s that its batch has ended", async (world) => {
  const [a] = world.daemons;
  const stopped = a.ask(change("stop 120000", { target: MEMBERS }));
  await world.pass(3_000);
  world.partition([a]);
  await world.until(stopped, 60_000);
  world.heal();
  await world.pass(40_000);
  await world.send(a, change("start 10", { target: MEMBERS }));
  for (const [stop, start] of world.runs.values()) assertEquals(stop.endMs <= start.startMs, true);
});
