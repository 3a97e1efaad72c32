/** Alerts while a member is shut down, has crashed or is cut off. */
import { assertEquals } from "@std/assert";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

const MINUTE = 60_000;
const PAGER = {
  ...notifying(),
  receivers: parseReceivers(JSON.stringify([{ name: "pager", webhook: WEBHOOK, per_member: 20 }])),
};

/** The alerts of one kind that the receiver has got since the last call. */
async function told(world, wanted, ms = 2 * MINUTE) {
  await world.pass(ms);
  return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts)
    .filter(({ kind }) => kind === wanted)
    .map(({ state, node, over }) => [state, node, over && "over"].filter(Boolean).join(" "));
}

for (const flag of ["-alert-when", "-fail-when"]) {
  Deno.test(`with ${flag} 2, the shutdown of one failing member ends no alert`, async () => {
    using world = await DaemonWorld.of(3, { settings: PAGER });
    const [n0, n1] = world.daemons;
    for (const member of [n0, n1]) member.break("site");
    await n0.addSchedule("probe", `-every 10s ${flag} 2`, check("site"));
    assertEquals(await told(world, "check"), ["firing n0", "firing n1"]);
    await n1.shutDown();
    assertEquals(await told(world, "check"), []);
    await n0.gcheck("forget n1");
    assertEquals((await told(world, "check")).sort(), ["resolved n0", "resolved n1"]);
  });
}

Deno.test("a repair is not told again when its forgotten member returns", async () => {
  using world = await DaemonWorld.of(2, { settings: notifying() });
  const [n0, n1] = world.daemons;
  n1.break("app");
  await n0.addSchedule("base", "-every 20s", repaired("app"));
  assertEquals(await told(world, "repair", MINUTE), ["firing"]);
  await n1.shutDown();
  await n0.gcheck("forget n1");
  await world.pass(MINUTE);
  await n1.start();
  assertEquals(await told(world, "repair"), []);
  assertEquals((await n0.status()).members.length, 2);
});

Deno.test("one halt is one alert, also for a receiver with per_member", async () => {
  using world = await DaemonWorld.of(2, { settings: PAGER });
  for (const member of world.daemons) {
    member.break("app");
    member.machine.repairHelps = false;
  }
  await world.daemons[0].addSchedule("base", "-every 10s -max-failures 2", repaired("app"));
  assertEquals(await told(world, "brake"), ["firing"]);
});

Deno.test("a halt after one failure names its member for a receiver with per_member", async () => {
  using world = await DaemonWorld.of(2, { settings: PAGER });
  const [n0, n1] = world.daemons;
  n1.break("app");
  n1.machine.repairHelps = false;
  await n0.addSchedule("base", "-every 10s -max-failures 1", repaired("app"));
  assertEquals(await told(world, "brake"), ["firing n1"]);
  n1.fix("app");
  await n0.gcheck("schedule resume base");
  assertEquals(await told(world, "brake"), ["resolved n1"]);
});

const OUTAGES = {
  "answers 503": (web, isDown) => {
    web.respond = () => ({ status: isDown ? 503 : 200 });
  },
  "cannot be reached": (web, isDown) => {
    web.reachable = () => !isDown;
  },
};

for (const [what, set] of Object.entries(OUTAGES)) {
  for (const size of [2, 3]) {
    Deno.test(`a crash of one of ${size} is told after the receiver ${what}`, async () => {
      using world = await DaemonWorld.of(size, { settings: notifying() });
      await world.pass(MINUTE);
      set(world.web, true);
      world.daemons[1].kill();
      await world.pass(2 * MINUTE);
      await world.daemons[1].start();
      await world.pass(MINUTE);
      set(world.web, false);
      assertEquals(await told(world, "member_failed", 3 * MINUTE), ["firing over", "resolved"]);
    });
  }
}

Deno.test("one of two members whose cable was pulled pages for nobody", async () => {
  using world = await DaemonWorld.of(2, { settings: notifying() });
  await world.pass(MINUTE);
  world.web.reachable = () => false;
  world.partition([world.daemons[0]]);
  await world.pass(10 * MINUTE);
  world.heal();
  world.web.reachable = () => true;
  assertEquals(await told(world, "member_failed", 5 * MINUTE), []);
});

for (const [isRecovered, expected] of [[true, []], [false, ["resolved"]]]) {
  Deno.test(`a sender that was cut off repeats no ${isRecovered ? "ended" : "open"} incident`, async () => {
    using world = await DaemonWorld.of(3, { settings: notifying() });
    await world.daemons[0].addSchedule("base", "-every 5s", { ...check("cert"), ...check("disk") });
    world.daemons[0].break("cert");
    await world.passUntil(() => world.web.notifications.length > 0, MINUTE);
    const first = world.daemons.find(({ name }) => name === world.web.notifications[0].sender);
    const other = world.daemons.find((each) => each !== first);
    world.web.take();
    world.web.reachable = (from) => from !== first.name;
    other.break("disk");
    await world.pass(25_000);
    world.partition([first]);
    assertEquals(await told(world, "check"), ["firing"]);
    if (isRecovered) other.fix("disk");
    assertEquals(await told(world, "check"), isRecovered ? ["resolved"] : []);
    world.heal();
    world.web.reachable = () => true;
    assertEquals(await told(world, "check", 5 * MINUTE), []);
    other.fix("disk");
    assertEquals(await told(world, "check"), expected);
    other.break("disk");
    assertEquals(await told(world, "check"), ["firing"]);
  });
}

Deno.test("an outage shorter than notify-wait is not told after another alert has gone without it", async () => {
  using world = await DaemonWorld.of(5, { settings: { ...notifying(), notifyWaitMs: MINUTE } });
  const [n0, , , n3, n4] = world.daemons;
  await n0.addSchedule("base", "-every 5s -alert-after 1", check("disk"));
  await world.pass(MINUTE);
  n4.kill();
  assertEquals(await told(world, "member_failed"), ["firing"]);
  n0.break("disk");
  await world.pass(40_000);
  n3.kill();
  await world.passUntil(() => world.web.notifications.length > 0, MINUTE);
  assertEquals((await n0.status()).members.find(({ name }) => name === "n3").state, "failed");
  await n3.start();
  assertEquals(await told(world, "member_failed", 10 * MINUTE), []);
});
