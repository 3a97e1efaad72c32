/** A sender whose process was stopped for a while, as in a paused virtual machine. */
import { assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";

Deno.test("a sender that wakes does not repeat what the others have told and ended", async () => {
  using world = await DaemonWorld.of(3, { settings: notifying() });
  const checks = { ...check("cert", { timeout: "5s" }), ...check("disk", { timeout: "5s" }) };
  await world.daemons[0].addSchedule("base", "-every 3s", checks);
  await world.pass(30_000);
  world.daemons[0].break("cert", "disk");
  await world.passUntil(() => world.web.notifications.length > 0, 60_000);
  const first = world.daemons.find(({ name }) => name === world.web.notifications[0].sender);
  // The update for a further member waits for a minute.
  for (const daemon of world.daemons) daemon.break("cert", "disk");
  await world.pass(30_000);
  first.fix("disk");
  await world.pass(5_000);
  first.host.pause(150_000);
  await world.pass(90_000);
  for (const daemon of world.daemons) daemon.fix("disk");
  await world.pass(59_000);
  assertMatch(world.web.take().join(), /UPDATE.*disk no longer fails/s);
  await world.pass(120_000);
  assertEquals(world.web.take().map((text) => text.replace(/ after .*/, "")), [
    `[RESOLVED] ${first.name} answers again`,
  ]);
});

Deno.test("the only sender reminds in time although it restarts more often than that", async () => {
  using world = await DaemonWorld.of(1, { settings: notifying({ repeat: "3m" }) });
  const [n0] = world.daemons;
  n0.break("disk");
  await n0.addSchedule("base", "-every 30s", check("disk"));
  await world.passUntil(() => world.web.notifications.length > 0, 120_000);
  await world.pass(100_000);
  await n0.start();
  await world.pass(75_000);
  assertEquals(world.web.take().length, 1);
  await world.pass(10_000);
  assertMatch(world.web.take().join(), /REMINDER/);
});

Deno.test("the only sender tells of a failure although it freezes again and again", async () => {
  using world = await DaemonWorld.of(1, { settings: notifying() });
  const [n0] = world.daemons;
  await n0.addSchedule("base", "-every 10s", check("disk"));
  n0.break("disk");
  for (let count = 0; count < 10; count++) {
    n0.host.pause(15_000);
    await world.pass(18_000);
  }
  assertMatch(world.web.take().join(), /base\/disk fails on n0/);
});
