/** A member is down at the time of a `-cron` schedule. The simulated day begins at midnight. */
import { assertEquals } from "@std/assert";
import { DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;

/** A member that is down from the second minute until `untilMs`, after the command `before`. */
async function miss(cron, { before, untilMs = 20 * MINUTE } = {}) {
  const world = await DaemonWorld.of(1, { settings: notifying() });
  const [db] = world.daemons;
  await world.pass(MINUTE);
  db.break("dump");
  await db.addSchedule("backup", `-cron ${cron}`, repaired("dump"));
  if (before) assertEquals((await db.gcheck(before)).status, 0);
  await world.pass(MINUTE);
  await db.shutDown();
  await world.pass(untilMs - world.nowMs);
  await db.start();
  await world.pass(3 * MINUTE);
  return world;
}

const takeStates = ({ web }) =>
  web.notifications.splice(0).flatMap(({ alerts }) => alerts)
    .filter(({ kind }) => kind === "member_overdue").map(({ state }) => state);

const DAY = 24 * 60 * MINUTE;

Deno.test("a missed nightly run alerts until the next run, and is not made up", async () => {
  using world = await miss("@daily", { untilMs: DAY + 20 * MINUTE });
  const [db] = world.daemons;
  assertEquals([takeStates(world), world.repairs.length], [["firing"], 0]);
  db.setClock(DAY - 50 * MINUTE);
  await world.pass(3 * MINUTE);
  await db.start();
  await world.pass(3 * MINUTE);
  assertEquals(takeStates(world).includes("resolved"), false);
  db.setClock(0);
  await db.gcheck("schedule run backup");
  await world.pass(2 * MINUTE);
  assertEquals([takeStates(world), world.repairs.length], [["resolved"], 1]);
});

for (
  const [why, cron, options] of [
    ["no time has passed", "@daily", {}],
    ["the next run is within an hour", "@hourly", { untilMs: 80 * MINUTE }],
    ["the member returns just before the next one", "@daily", { untilMs: 2 * DAY - 30 * MINUTE }],
    ["it fell into a maintenance that has ended", "@daily", {
      before: "maintenance start -nodes n0 -for 25h -comment move",
      untilMs: DAY + 90 * MINUTE,
    }],
  ]
) {
  Deno.test(`a cron schedule does not alert after a downtime if ${why}`, async () => {
    using world = await miss(cron, options);
    assertEquals(takeStates(world), []);
  });
}

Deno.test("a run that has happened is not missed after a restart", async () => {
  using world = await miss("@daily", { untilMs: DAY - 5 * MINUTE });
  await world.pass(10 * MINUTE);
  world.daemons[0].kill();
  await world.daemons[0].start();
  await world.pass(5 * MINUTE);
  assertEquals([takeStates(world), world.repairs.length], [[], 1]);
});
