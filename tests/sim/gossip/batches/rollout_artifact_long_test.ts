/** The stores of whole daemons drop the artifact of a roll-out when it has ended, and not before. */
import { assertEquals } from "@std/assert";
import { DaemonWorld } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
/** A member asks the origin at most every ten minutes. */
const SOON_MS = 25 * MINUTE;

/** Starts a roll-out from the first daemon, which is not in the target. Resolves with its id. */
async function rollOut(world: DaemonWorld, flags = ""): Promise<string> {
  const line = `copy -output json -no-wait -nodes n1,n2,n3 -batch-size 1 ${flags} /site /srv/site`;
  return JSON.parse((await world.daemons[0].gcheck(line)).stdout).batch;
}

const holders = ({ daemons }: DaemonWorld) =>
  daemons.filter(({ machine }) => machine.chunkFiles.chunks.size > 0).map(({ name }) => name);
const countChanged = ({ daemons }: DaemonWorld) =>
  daemons.filter(({ machine }) => machine.folders.status("/srv/site/page")).length;

Deno.test("all drop the artifact of a finished roll-out, also after a restart", async () => {
  using world = await DaemonWorld.of(4);
  await rollOut(world);
  await world.pass(MINUTE);
  assertEquals([countChanged(world), holders(world)], [3, ["n0", "n1", "n2", "n3"]]);
  for (const daemon of world.daemons.slice(0, 2)) {
    daemon.kill();
    await daemon.start();
  }
  await world.pass(SOON_MS);
  assertEquals(holders(world), []);
});

Deno.test("members keep the artifact between stages, and while the origin is down", async () => {
  using world = await DaemonWorld.of(4);
  const [origin] = world.daemons;
  await rollOut(world, "-stage-delay 30m");
  await world.pass(MINUTE);
  const before = holders(world);
  await world.pass(SOON_MS);
  assertEquals([countChanged(world), holders(world)], [1, before]);
  origin.kill();
  await world.pass(SOON_MS);
  assertEquals(holders(world), before);
  await origin.start();
  await world.pass(61 * MINUTE + SOON_MS);
  assertEquals([countChanged(world), holders(world)], [3, []]);
});

Deno.test("the origin alone keeps the artifact of a paused roll-out, until it is resumed or cancelled", async () => {
  for (const [step, expected] of [["resume", 3], ["cancel", 1]]) {
    using world = await DaemonWorld.of(4);
    const [origin] = world.daemons;
    const id = await rollOut(world, "-stage-delay 1m");
    await world.pass(10_000);
    await origin.gcheck(`pause ${id}`);
    await world.pass(SOON_MS);
    assertEquals([countChanged(world), holders(world)], [1, ["n0"]]);
    for (const daemon of world.daemons) {
      daemon.kill();
      await daemon.start();
    }
    await world.pass(SOON_MS);
    assertEquals((await origin.gcheck(`${step} ${id}`)).stderr, "");
    await world.pass(SOON_MS);
    assertEquals([countChanged(world), holders(world)], [expected, []], step);
  }
});

Deno.test("the origin alone keeps the artifact for a member that is down, until it is forgotten", async () => {
  using world = await DaemonWorld.of(4);
  world.daemons[3].kill();
  await rollOut(world, "-max-failures 1");
  await world.pass(SOON_MS);
  assertEquals([countChanged(world), holders(world)], [2, ["n0"]]);
  await world.daemons[0].gcheck("forget n3");
  await world.pass(SOON_MS);
  assertEquals(holders(world), []);
});
