/** A sender goes on counting `alert-left-after` from the state that the last release has stored. */
import { assertEquals } from "@std/assert";
import { join } from "@std/path";
import { pathToFileURL } from "node:url";
import { check, DaemonWorld, notifying, WorldDaemon } from "../sim/simulator/daemons.ts";
import { testSources } from "./programs.ts";
import { RELEASES } from "./releases.ts";

const MINUTE = 60_000;

testSources(
  "an upgrade from %s does not postpone the alert of a shutdown",
  async ({ directory }) => {
    const release = await import(
      pathToFileURL(join(directory, "tests/sim/simulator/daemons.ts")).href
    );
    using before = await release.DaemonWorld.of(2, { settings: release.notifying() });
    const [old, gone] = before.daemons;
    await old.addSchedule("base", "-every 1m", check("disk"));
    await gone.shutDown();
    await before.pass(6 * MINUTE);
    await before.until(old.stop({ graceMs: 0 }), MINUTE);

    using world = new DaemonWorld({ settings: notifying() });
    await world.pass(before.nowMs);
    const sender = new WorldDaemon(world, old.name);
    world.daemons.push(sender);
    [sender.disk, old.disk] = [old.disk, sender.disk];
    await sender.start();
    const listKinds = () =>
      world.web.notifications.flatMap(({ alerts }) => alerts).map((it) => it.kind);
    await world.pass(4 * MINUTE);
    assertEquals(listKinds(), []);
    await world.pass(30_000);
    assertEquals(listKinds(), ["member_left"]);
  },
  { releases: RELEASES.slice(-1) },
);
