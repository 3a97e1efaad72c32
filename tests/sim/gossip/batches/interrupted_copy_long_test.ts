/** A member crashes before a batch has written its files, and must not go on to the next batch without them. */
import { assert, assertEquals } from "@std/assert";
import { DaemonWorld, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;

Deno.test("a copy that a crash interrupts before its first write is made before the next batch", async () => {
  const crashes = [];
  for (const afterMs of [0, 10, 50, 200]) {
    using world = await DaemonWorld.of(2);
    const [origin, late] = world.daemons;
    const hasFile = () => late.machine.folders.status("/srv/site/page") !== undefined;
    late.break("motd");
    await late.shutDown();
    const copy = await origin.gcheck("copy -output json -nodes n1 /site /srv/site");
    await origin.gcheck("check -nodes n1 c.json", { file: repaired("motd") });
    world.network.limitRate(late.host.address, 2);
    await late.start();
    while (!late.logged.some(({ event }) => event === "batch_accepted")) await world.pass(1);
    await world.pass(afterMs);
    if (!hasFile()) crashes.push(afterMs);
    late.kill();
    await late.start();
    for (let ms = 0; ms < MINUTE && late.machine.repairs.length === 0; ms += 10) {
      await world.pass(10);
    }
    assertEquals([hasFile(), late.machine.repairs.length], [true, 1], `after ${afterMs} ms`);
    await world.pass(10_000);
    assertEquals((await origin.gcheck(`results ${JSON.parse(copy.stdout).batch}`)).status, 0);
  }
  assert(crashes.length > 2, `only the crashes at ${crashes} came before the write`);
});
