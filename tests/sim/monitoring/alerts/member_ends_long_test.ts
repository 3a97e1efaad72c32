/** Who ends the alert that a member has failed, and what that end says. */
import { assertEquals, assertMatch } from "@std/assert";
import { ALERTMANAGER, Alertmanager } from "../../simulator/alertmanager.ts";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";

const MINUTE = 60_000;

/** The members whose alerts end within some time. */
async function listEnded(world, ms) {
  await world.pass(ms);
  return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts)
    .filter(({ state }) => state === "resolved").map(({ node }) => node).sort();
}

/** `n2` has crashed, and so has the sender that has reported it. */
async function loseReporter() {
  const world = await DaemonWorld.of(3, { settings: notifying({ per_member: 20 }) });
  const [n0, n1, n2] = world.daemons;
  await world.pass(MINUTE);
  n2.kill();
  await world.pass(MINUTE);
  const [reporter, other] = world.web.notifications[0].sender === "n0" ? [n0, n1] : [n1, n0];
  reporter.kill();
  n2.settings = { peers: [other.peer] };
  return { world, reporter, other, n2 };
}

Deno.test("a sender that has seen a member fail and return ends the alert of a lost sender", async () => {
  const { world, n2 } = await loseReporter();
  using _ = world;
  await n2.start();
  assertEquals(await listEnded(world, 2 * MINUTE), ["n2"]);
});

for (const how of ["returns", "is forgotten"]) {
  Deno.test(`a sender that has not seen that waits until the lost sender ${how}`, async () => {
    const { world, reporter, other, n2 } = await loseReporter();
    using _ = world;
    other.kill();
    for (const daemon of [other, n2]) await daemon.start();
    assertEquals(await listEnded(world, 3 * MINUTE), []);
    if (how === "returns") await reporter.start();
    else await other.gcheck(`forget ${reporter.name}`);
    assertEquals(await listEnded(world, 2 * MINUTE), [reporter.name, "n2"]);
  });
}

Deno.test("the end of an alert accounts for a member that its last update did not name", async () => {
  using world = await DaemonWorld.of(5, { settings: notifying() });
  const [n3, n4] = world.daemons.slice(3);
  await world.pass(MINUTE);
  n3.kill();
  await world.passUntil(() => world.web.notifications.length > 0, MINUTE);
  n4.kill();
  await world.pass(35_000);
  await n3.start();
  await world.pass(MINUTE);
  await n4.start();
  await world.pass(MINUTE);
  const [, update, end] = world.web.take();
  assertMatch(update, /^\[CRITICAL, UPDATE\] n4 has failed/);
  assertMatch(end, /^\[RESOLVED\] n4 answers again .*; it ended earlier on all other members/);
});

Deno.test("a new sender takes over the alerts of checks in Alertmanager during a partition", async () => {
  const receivers = parseReceivers(JSON.stringify([{ name: "am", alertmanager: ALERTMANAGER }]));
  using world = await DaemonWorld.of(2);
  const alertmanager = new Alertmanager(world);
  const [n0, n1] = world.daemons;
  await n0.reload({ receivers });
  await n0.addSchedule("base", "-every 10s", check("disk"));
  await world.pass(MINUTE);
  n1.break("disk");
  await world.pass(30_000);
  world.partition([n1]);
  await world.pass(MINUTE);
  n1.fix("disk");
  await world.pass(15_000);
  await n1.reload({ receivers });
  await world.pass(2 * MINUTE);
  const ends = alertmanager.changes.filter(({ fires }) => !fires);
  assertEquals(
    new Set(ends.map(({ alert: { labels }, sender }) => `${labels.alertname} ${sender}`)),
    new Set(["gossipcheck_check n1"]),
  );
});

Deno.test("only a sender that reaches at most half of the members says who misses the others", async () => {
  using world = await DaemonWorld.of(3, { settings: notifying() });
  await world.pass(MINUTE);
  world.partition([world.daemons[2]]);
  await world.pass(3 * MINUTE);
  const last = (isCutOff) =>
    world.web.notifications.findLast(({ sender }) => (sender === "n2") === isCutOff);
  assertMatch(last(true).text, /n0, n1 have failed .*\n {2}as seen from n2, .* may be split$/m);
  assertMatch(
    last(false).text,
    /n2 has failed \(cluster \w+\)\n {2}n2 was last heard of at .* UTC$/,
  );
  assertEquals([true, false].map((it) => last(it).alerts[0].minority), [true, undefined]);
});
