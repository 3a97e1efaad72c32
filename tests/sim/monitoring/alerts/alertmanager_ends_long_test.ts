/** An alert that has ended must not go on firing in Alertmanager. */
import { assertEquals, assertMatch } from "@std/assert";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { ALERTMANAGER, Alertmanager } from "../../simulator/alertmanager.ts";
import { check, DaemonWorld } from "../../simulator/daemons.ts";

/** Starts members, and lets the check `disk` fail on the last one until it fires. */
async function startFiring(size) {
  const receivers = parseReceivers(JSON.stringify([{ name: "am", alertmanager: ALERTMANAGER }]));
  const world = await DaemonWorld.of(size, { settings: { receivers } });
  const alertmanager = new Alertmanager(world);
  const listChanges = () => alertmanager.changes.filter(({ alert }) => alert.labels.check);
  world.daemons.at(-1).break("disk");
  await world.daemons[0].addSchedule("base", "-every 10s", check("disk"));
  await world.passUntil(() => listChanges().length > 0, 120_000);
  return Object.assign(world, { listChanges });
}

Deno.test("an end does not lie in Alertmanager's future after a step of the clock", async () => {
  using world = await startFiring(1);
  const [n0] = world.daemons;
  n0.host.jumpClock({ wallMs: 3_600_000 });
  n0.fix("disk");
  await world.pass(40_000);
  assertEquals(world.listChanges().map(({ fires }) => fires), [true, false]);
});

Deno.test("another sender ends an alert again that a late request has reopened", async () => {
  using world = await startFiring(3);
  const start = world.web.requests.findLast(({ body }) => body.includes("disk"));
  world.daemons.at(-1).fix("disk");
  await world.passUntil(() => world.listChanges().length === 2, 60_000);
  await world.pass(10_000);
  // This sender would repeat the end by itself.
  await world.daemons.find(({ name }) => name === world.listChanges()[1].sender).shutDown();
  world.web.respond({ ...start, atMs: world.nowMs });
  await world.pass(180_000);
  assertEquals(world.listChanges().map(({ fires }) => fires), [true, false, true, false]);
});

Deno.test("a problem that has ended before it is posted is described in the past tense", async () => {
  using world = await startFiring(1);
  const [n0] = world.daemons;
  assertEquals(world.listChanges()[0].alert.annotations.ended_at, undefined);
  n0.fix("disk");
  await world.pass(60_000);
  world.web.reachable = () => false;
  n0.break("disk");
  await world.pass(60_000);
  n0.fix("disk");
  await world.pass(60_000);
  world.web.reachable = () => true;
  await world.passUntil(() => world.listChanges().length === 4, 600_000);
  const [first, , late] = world.listChanges().map(({ alert }) => alert);
  const { summary, started_at, ended_at } = late.annotations;
  assertEquals(late.labels, first.labels);
  assertMatch(summary, /^base\/disk failed on n0 for \d/);
  assertEquals(Math.round((Date.parse(ended_at) - Date.parse(started_at)) / 60_000), 1);
});
