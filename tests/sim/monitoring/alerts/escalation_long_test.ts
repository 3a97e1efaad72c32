/** A receiver with `after` gets only the alerts that stay open and unacknowledged. */
import { assert, assertEquals } from "@std/assert";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { ALERTMANAGER, Alertmanager } from "../../simulator/alertmanager.ts";
import { check, DaemonWorld, repaired } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

const MINUTE = 60_000;
const SENDER = {
  receivers: parseReceivers(JSON.stringify([
    { name: "chat", webhook: WEBHOOK },
    { name: "boss", webhook: WEBHOOK, after: "4m" },
    { name: "pager", alertmanager: ALERTMANAGER, after: "4m" },
  ])),
};

/** Members of which the first is a sender. They run `disk`, `app`, and `motd`, which has a repair. */
async function start(size: number): Promise<DaemonWorld> {
  const world = new DaemonWorld({});
  for (let index = 0; index < size; index++) await world.add(undefined, index ? {} : SENDER);
  await world.pass(5_000);
  const file = { ...check("disk"), ...check("app"), ...repaired("motd") };
  await world.daemons[0].addSchedule("base", "-every 20s", file);
  await world.pass(10_000);
  return world;
}

function listNews(world, receiver: string): string[] {
  return world.web.notifications.filter((it) => it.receiver === receiver)
    .flatMap(({ alerts }) => alerts).map((it) => `${it.check ?? it.kind} ${it.state} ${it.count}`);
}

/** Waits for a piece of news, and returns its time. */
async function awaitNews(world, receiver: string, news: string): Promise<number> {
  await world.passUntil(() => listNews(world, receiver).includes(news), 6 * MINUTE, 1_000);
  return world.nowMs;
}

function assertFourMinutes(ms: number, lateMs = 20_000): void {
  assert(ms >= 4 * MINUTE - 5_000 && ms <= 4 * MINUTE + lateMs, `after ${ms / 1_000} s`);
}

Deno.test("only an alert that stays open and unacknowledged escalates", async () => {
  using world = await start(2);
  const alertmanager = new Alertmanager(world);
  const listPosts = () =>
    alertmanager.changes.map(({ alert: { labels }, fires }) =>
      `${labels.check} ${labels.node} ${fires}`
    );
  const [first, second] = world.daemons;
  for (const name of ["disk", "app", "motd"]) first.break(name);
  await world.pass(2 * MINUTE);
  first.fix("app");
  await first.gcheck("ack base/disk -for 4m -comment known");
  await world.pass(4 * MINUTE);
  assert(listNews(world, "chat").includes("app resolved 1"));
  assertEquals([listNews(world, "boss"), listPosts()], [[], []]);

  // The acknowledgement has ended. A further member shares the new wait, except in Alertmanager.
  const endMs = world.nowMs;
  await world.pass(2 * MINUTE);
  second.break("disk");
  assertFourMinutes(await awaitNews(world, "boss", "disk firing 2") - endMs);
  await world.pass(10_000);
  for (const member of world.daemons) member.fix("disk");
  await world.pass(MINUTE);
  assertEquals(listNews(world, "boss"), ["disk firing 2", "disk resolved 2"]);
  assertEquals(listPosts(), [`disk ${first.name} true`, `disk ${first.name} false`]);
});

Deno.test("the wait of an escalation outlasts a restart and a change of the sender", async () => {
  using world = await start(3);
  new Alertmanager(world);
  const [first, second, third] = world.daemons;
  // The time under a silence, before the alert has opened, does not count.
  await first.gcheck("silence add -check base/disk -for 2m -comment known");
  third.break("disk");
  const openMs = await awaitNews(world, "chat", "disk firing 1");
  await world.pass(MINUTE);
  await first.start();
  await world.pass(MINUTE);
  await first.shutDown();
  second.settings = SENDER;
  await second.reload();
  assertFourMinutes(await awaitNews(world, "boss", "disk firing 1") - openMs, 30_000);
  third.fix("disk");
  await world.pass(90_000);
  assertEquals(listNews(world, "boss"), ["disk firing 1", "disk resolved 1"]);
});
