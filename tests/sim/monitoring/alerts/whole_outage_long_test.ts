/** Alerts from before an outage of the whole cluster, while one member is still away. */
import { assertEquals } from "@std/assert";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

const MINUTE = 60_000;
const RECEIVERS = parseReceivers(JSON.stringify([
  { name: "chat", webhook: WEBHOOK },
  { name: "pager", webhook: WEBHOOK, per_member: 20 },
]));

/** What the receivers get about checks within some time. */
async function listSent(world, ms) {
  await world.pass(ms);
  return world.web.notifications.splice(0).flatMap(({ receiver, alerts }) =>
    alerts.filter(({ kind }) => kind === "check")
      .map(({ state, check, node }) => [receiver, state, check, node].join(" ").trim())
  ).sort();
}

for (const size of [2, 3]) {
  Deno.test(`with one of ${size} members away after an outage, only its own alerts stay open`, async () => {
    using world = await DaemonWorld.of(size, {
      settings: { ...notifying(), receivers: RECEIVERS },
    });
    const [n0, away, ...others] = world.daemons;
    await n0.addSchedule("base", "-every 10s", { ...check("cert"), ...check("disk") });
    n0.break("cert");
    n0.break("disk");
    away.break("disk");
    await listSent(world, 2 * MINUTE);
    for (const daemon of world.daemons) daemon.cutPower();
    n0.fix("cert");
    n0.fix("disk");
    away.fix("disk");
    for (const daemon of [n0, ...others]) await daemon.start();
    // One of two is no majority.
    if (size === 2) assertEquals(await listSent(world, 10 * MINUTE), []);
    // The other one of two may be cut off, and have added itself to the shared alert.
    const shared = ["chat resolved cert"];
    assertEquals(await listSent(world, MINUTE), [
      ...size === 2 ? [] : shared,
      "pager resolved cert n0",
      "pager resolved disk n0",
    ]);
    assertEquals(await listSent(world, 11 * MINUTE), []);
    await away.start();
    assertEquals(await listSent(world, MINUTE), [
      ...size === 2 ? shared : [],
      "chat resolved disk",
      "pager resolved disk n1",
    ]);
  });
}

for (const size of [2, 4]) {
  Deno.test(`one of ${size} members that is cut off does not end an alert whose problem lasts there`, async () => {
    using world = await DaemonWorld.of(size, { settings: notifying() });
    const [n0, n1] = world.daemons;
    await n0.addSchedule("base", "-every 10s", check("disk"));
    n1.break("disk");
    assertEquals(await listSent(world, 2 * MINUTE), ["ops firing disk"]);
    world.partition([n1]);
    n0.break("disk");
    await world.pass(2 * MINUTE);
    n1.fix("disk");
    const listEnds = async (ms) => (await listSent(world, ms)).filter((it) => /resolved/.test(it));
    assertEquals(await listEnds(3 * MINUTE), []);
    world.heal();
    assertEquals(await listEnds(3 * MINUTE), []);
    n0.fix("disk");
    assertEquals(await listEnds(2 * MINUTE), ["ops resolved disk"]);
  });
}

Deno.test("the last one of two ends newer alerts at once, and older ones when the other is forgotten", async () => {
  using world = await DaemonWorld.of(2, { settings: notifying() });
  const [n0, n1] = world.daemons;
  await n0.addSchedule("base", "-every 10s", { ...check("old"), ...check("new") });
  await n0.addSchedule("own", "-every 10s -nodes n0", check("own"));
  n0.break("old", "own");
  await world.pass(2 * MINUTE);
  n1.kill();
  await world.pass(2 * MINUTE);
  n0.break("new");
  await listSent(world, 2 * MINUTE);
  n0.fix("old", "own", "new");
  assertEquals(await listSent(world, 2 * MINUTE), ["ops resolved new", "ops resolved own"]);
  await n0.gcheck("forget n1");
  assertEquals(await listSent(world, 2 * MINUTE), ["ops resolved old"]);
});

Deno.test("a member that is away after an outage still counts towards -alert-when", async () => {
  using world = await DaemonWorld.of(3, { settings: { ...notifying(), receivers: RECEIVERS } });
  const [n0, away, n2] = world.daemons;
  await n0.addSchedule("base", "-every 10s -alert-when 2", check("disk"));
  for (const daemon of [n0, away]) daemon.break("disk");
  await listSent(world, 2 * MINUTE);
  for (const daemon of world.daemons) daemon.cutPower();
  for (const daemon of [n0, n2]) await daemon.start();
  assertEquals(await listSent(world, 3 * MINUTE), []);
  await away.start();
  assertEquals(await listSent(world, 2 * MINUTE), []);
});

for (const wasLastUp of [false, true]) {
  const which = wasLastUp ? "the last one up" : "the first one down";
  Deno.test(`one of two that restarts cut off resolves no alert of the other, as ${which}`, async () => {
    using world = await DaemonWorld.of(2, { settings: notifying() });
    const [n0, n1] = world.daemons;
    await n0.addSchedule("base", "-every 10s", check("disk"));
    n1.break("disk");
    assertEquals(await listSent(world, MINUTE), ["ops firing disk"]);
    if (wasLastUp) {
      n0.kill();
      await world.pass(MINUTE);
    }
    n1.kill();
    n1.fix("disk");
    n0.break("disk");
    if (wasLastUp) await n0.start();
    assertEquals(await listSent(world, 2 * MINUTE), ["ops update disk"]);
    world.partition([n1]);
    await n1.start();
    assertEquals(await listSent(world, 11 * MINUTE), []);
    world.heal();
    assertEquals(await listSent(world, MINUTE), []);
    n0.fix("disk");
    assertEquals(await listSent(world, 2 * MINUTE), ["ops resolved disk"]);
  });
}
