/** The long waits of alerts go on through restarts and changes of the sender. */
import { assert, assertEquals } from "@std/assert";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { ALERTMANAGER } from "../../simulator/alertmanager.ts";
import { check, DaemonWorld, repaired } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const SENDER = { receivers: parseReceivers(JSON.stringify([{ name: "ops", webhook: WEBHOOK }])) };

/** The sender n0, and further members without a receiver. */
async function start(size: number, settings = {}, flags = "-every 1m", file = check("disk")) {
  const world = new DaemonWorld({ settings: { alertLeftAfterMs: 4 * MINUTE, ...settings } });
  for (let index = 0; index < size; index++) await world.add(undefined, index ? {} : SENDER);
  await world.pass(5_000);
  await world.daemons[0].addSchedule("base", flags, file);
  await world.pass(10_000);
  return world;
}

function listStates(world, kind: string): string[] {
  return world.web.notifications.flatMap(({ alerts }) => alerts)
    .filter((alert) => alert.kind === kind).map(({ state }) => state);
}

/** Lets time pass until a condition holds, and restarts the sender every 90 seconds. Returns that time. */
async function restartUntil(world, holds, restart = (sender) => sender.start()): Promise<number> {
  const startMs = world.nowMs;
  for (let step = 1; !holds(); step++) {
    assert(step < 15 * 12, "not within 15 minutes");
    await world.pass(5_000);
    if (step % 18 === 0) await restart(world.daemons[0]);
  }
  return world.nowMs - startMs;
}

function assertMinutes(ms: number, least: number, most: number): void {
  assert(ms >= least * MINUTE && ms <= most * MINUTE, `after ${ms / MINUTE} minutes`);
}

const RESTARTS = {
  "stops": async (sender, world) => {
    await world.until(sender.stop({ graceMs: 0 }), MINUTE);
    await sender.start();
  },
  "crashes": (sender) => sender.start(),
  "crashes, and its clock goes back": (sender, world) => {
    sender.kill();
    sender.setClock(-world.nowMs * 1_000);
    return sender.start();
  },
};

for (const [what, restart] of Object.entries(RESTARTS)) {
  Deno.test(`a shutdown alerts in time although the sender often ${what}`, async () => {
    using world = await start(2);
    await world.daemons[1].shutDown();
    const hasAlert = () => listStates(world, "member_left").length > 0;
    assertMinutes(await restartUntil(world, hasAlert, (it) => restart(it, world)), 4, 5);
  });
}

const OUTAGES = [
  { what: "a power cut", stop: (member) => member.cutPower(), offMs: HOUR, clockMs: 0 },
  { what: "a shutdown of all", stop: (member) => member.shutDown(), offMs: HOUR, clockMs: 0 },
  { what: "a clock's jump", stop: (member) => member.shutDown(), offMs: 0, clockMs: 24 * HOUR },
];

for (const { what, stop, offMs, clockMs } of OUTAGES) {
  Deno.test(`after ${what}, a member that stays off alerts, and one that boots does not`, async () => {
    using world = await start(
      3,
      {},
      "-every 1m -max-repairing 1 -arbiters n0,n1,n2",
      repaired("motd"),
    );
    const [n0, n1, n2] = world.daemons;
    for (const member of [n1, n2]) await stop(member);
    await world.pass(3_000);
    await stop(n0);
    await world.pass(offMs);
    n0.setClock(clockMs);
    await n0.start();
    await world.pass(110_000);
    await n1.start();
    await world.pass(40_000);
    const named = world.web.take().map((text) => [...new Set(text.match(/\bn\d\b/g))].join());
    assertEquals(named, ["n2"]);
  });
}

Deno.test("a crash alerts although the sender's host keeps rebooting", async () => {
  using world = await start(2);
  const reboot = (sender) => {
    sender.cutPower();
    return sender.start();
  };
  world.daemons[1].kill();
  await reboot(world.daemons[0]);
  const hasAlert = () => listStates(world, "member_failed").length > 0;
  assertMinutes(await restartUntil(world, hasAlert, reboot), 2, 3);
});

Deno.test("a member that is shut down again gets the whole wait again", async () => {
  using world = await start(2);
  const [n0, n1] = world.daemons;
  await n1.shutDown();
  await world.pass(3 * MINUTE);
  await n0.start();
  await n1.start();
  await world.pass(1_000);
  await n1.shutDown();
  const hasAlert = () => listStates(world, "member_left").length > 0;
  assertMinutes(await restartUntil(world, hasAlert), 4, 5);
});

Deno.test("a new sender without a stored wait counts from its list of members", async () => {
  using world = await start(3, { alertLeftAfterMs: 6 * MINUTE });
  const [n0, n1, n2] = world.daemons;
  await n2.shutDown();
  await world.pass(3 * MINUTE);
  await n0.reload({ receivers: [] });
  await world.until(n1.stop({ graceMs: 0 }), MINUTE);
  await n1.start(SENDER);
  await world.pass(170_000);
  assertEquals(listStates(world, "member_left"), []);
  await world.pass(30_000);
  assertEquals(listStates(world, "member_left"), ["firing"]);
});

/** Makes the alert of a check start and end. */
async function failBriefly(world): Promise<void> {
  world.daemons[0].break("disk");
  await world.pass(35_000);
  world.daemons[0].fix("disk");
  await world.pass(35_000);
}

/** Its runs are too few to count as a flapping check. */
const RECURRING = "-every 20s -alert-after 1";

Deno.test("restarts neither hide that an alert keeps returning, nor postpone its update", async () => {
  using world = await start(1, {}, RECURRING);
  const [n0] = world.daemons;
  for (let count = 0; count < 2; count++) {
    await failBriefly(world);
    await n0.start();
  }
  n0.break("disk");
  const ms = await restartUntil(world, () => listStates(world, "check").includes("update"));
  assertEquals(listStates(world, "check").slice(4), ["flapping", "update"]);
  assertMinutes(ms, 10, 11.5);
});

Deno.test("restarts do not postpone the end of a flapping alert", async () => {
  using world = await start(2);
  const n1 = world.daemons[1];
  for (let count = 0; count < 3; count++) {
    n1.kill();
    await world.pass(40_000);
    await n1.start();
    await world.pass(20_000);
  }
  assertEquals(listStates(world, "member_failed").at(-1), "flapping");
  const hasEnded = () => listStates(world, "member_failed").at(-1) === "resolved";
  assertMinutes(await restartUntil(world, hasEnded), 9.5, 11.5);
});

Deno.test("a member that never finishes a run is overdue although the sender restarts", async () => {
  using world = await start(2, {}, "-every 1m -nodes n1");
  const [n0, n1] = world.daemons;
  // Without its disk, the member cannot tell that it keeps restarting.
  const restart = async () => {
    n1.wipe();
    await n1.start();
    n1.machine.survey.status = () => new Promise(() => {});
    n1.machine.fileStatus = n1.machine.survey.status;
    await n1.daemon.schedules.stop(0);
    await n0.start();
  };
  await restart();
  const hasAlert = () => listStates(world, "member_overdue").length > 0;
  assertMinutes(await restartUntil(world, hasAlert, restart), 2, 6);
});

Deno.test("Alertmanager keeps the start of a member's failure when the sender restarts", async () => {
  using world = await start(2);
  const [n0, n1] = world.daemons;
  const receivers = parseReceivers(JSON.stringify([{ name: "am", alertmanager: ALERTMANAGER }]));
  n0.settings = { receivers };
  await n0.reload(n0.settings);
  n1.kill();
  await world.pass(MINUTE);
  await n0.start();
  await world.pass(150_000);
  const starts = world.web.requests.flatMap(({ body }) => body ? JSON.parse(body) : [])
    .map(({ annotations }) => annotations.started_at);
  assert(starts.length > 2);
  assertEquals([...new Set(starts)], [starts[0]]);
});
