import { assert, assertEquals } from "@std/assert";
import { check, DaemonWorld, repaired } from "../../../../tests/sim/simulator/daemons.ts";
import { listFiringSets, MEMBER_ALERTS_MAX } from "../text/label_sets.ts";
import { parseReceivers } from "../receiver_settings.ts";
import { labelKey } from "../receivers/alertmanager.ts";

const TIMEOUT_MS = 5 * 60_000;
const receivers = parseReceivers('[{"name": "pager", "alertmanager": "http://receiver.test"}]');

/** Daemons, of which the first `senders` post to a server that keeps alerts as Alertmanager does. */
async function started(size, senders = size) {
  const world = new DaemonWorld();
  for (let index = 0; index < size; index++) {
    await world.add(undefined, index < senders ? { receivers } : {});
  }
  await world.pass(5_000);
  await world.daemons[0].addSchedule("base", "-every 5s", check("a"));
  const alerts = new Map();
  const events = [];
  const name = ({ labels: { alertname, check, node } }) => `${check ?? alertname} ${node}`;
  const firing = () => {
    for (const [key, alert] of alerts) {
      if (world.nowMs - alert.atMs < TIMEOUT_MS) continue;
      alerts.delete(key);
      events.push(`timed out: ${name(alert)}`);
    }
    return [...alerts.values()];
  };
  world.web.respond = ({ body, atMs }) => {
    const before = firing();
    if (body === "") return { status: 200, body: JSON.stringify(before) };
    for (const alert of JSON.parse(body)) {
      const key = labelKey(alert);
      const { ended } = alert.annotations;
      if (!alert.endsAt && !alerts.has(key)) events.push(`firing: ${name(alert)}`);
      if (!alert.endsAt) alerts.set(key, { ...alert, atMs });
      else if (alerts.delete(key)) events.push(`${ended ?? "resolved"}: ${name(alert)}`);
    }
    return { status: 200 };
  };
  const after = async (ms) => {
    await world.pass(ms);
    firing();
    return events.splice(0).sort();
  };
  return Object.assign(world, { after, firing, alerts });
}

Deno.test("each member has an alert of its own, which any sender ends", async () => {
  using world = await started(4, 2);
  const [n0, , n2, n3] = world.daemons;
  n2.break("a");
  assertEquals(await world.after(30_000), ["firing: a n2"]);
  n3.break("a");
  assertEquals(await world.after(30_000), ["firing: a n3"]);
  n0.kill();
  n2.fix("a");
  assertEquals(await world.after(70_000), [
    "firing: gossipcheck_member_failed n0",
    "resolved: a n2",
  ]);
  await n3.start({ tags: new Map([["rack-id", "7"]]) });
  assertEquals(await world.after(40_000), ["firing: a n3", "it continues with other labels: a n3"]);
  assertEquals(world.firing().at(-1).labels.tag_rack_id, "7");
});

Deno.test("the alert of a repair ends after an hour, also if its member is down", async () => {
  using world = await started(2, 1);
  const [n0, n1] = world.daemons;
  await n0.addSchedule("base", "-every 5m", repaired("a"));
  n1.break("a");
  assertEquals(await world.after(6 * 60_000), ["firing: a n1"]);
  await n0.gcheck("maintenance start -nodes n1 -for 1d -comment moved");
  await n1.shutDown();
  assertEquals(await world.after(80 * 60_000), ["timed out: a n1"]);
  await n1.start();
  assertEquals(await world.after(2 * 60_000), []);
});

Deno.test("an open alert goes on under the cluster-name of a reload", async () => {
  using world = await started(2, 1);
  const [n0, n1] = world.daemons;
  n1.break("a");
  assertEquals(await world.after(30_000), ["firing: a n1"]);
  await n0.reload({ clusterName: "prod" });
  assertEquals(await world.after(70_000), ["firing: a n1", "it continues with other labels: a n1"]);
  assertEquals(world.firing().map(({ labels }) => labels.cluster), ["prod"]);
  n1.fix("a");
  assertEquals(await world.after(30_000), ["resolved: a n1"]);
});

Deno.test("a pause, a silence and a member that is off are no recovery, also after a restart", async () => {
  using world = await started(3, 1);
  const [n0, n1, n2] = world.daemons;
  for (const daemon of world.daemons) daemon.break("a");
  assertEquals((await world.after(30_000)).length, 3);
  await n0.gcheck("silence add -nodes n1 -for 1h");
  await n2.shutDown();
  n0.fix("a");
  await n0.start();
  assertEquals(await world.after(40_000), ["resolved: a n0"]);
  await n1.gcheck("schedule pause base");
  assertEquals(await world.after(TIMEOUT_MS + 10_000), []);
  await n1.gcheck("schedule remove base");
  assertEquals(await world.after(20_000), [
    "the schedule was removed: a n1",
    "the schedule was removed: a n2",
  ]);
});

Deno.test("after a partition, the former senders end what only they have posted", async () => {
  using world = await started(6);
  world.partition(world.daemons.slice(0, 3));
  assertEquals((await world.after(70_000)).length, 6);
  world.heal();
  await world.passUntil(() => world.firing().length === 0, 120_000, 5_000);
});

Deno.test("a sender that cannot know does not post again what another one has ended", async () => {
  using world = await started(3);
  const [n0, , n2] = world.daemons;
  n0.break("a");
  assertEquals(await world.after(30_000), ["firing: a n0"]);
  world.partition([n2]);
  n0.fix("a");
  const events = await world.after(200_000);
  assertEquals(events.filter((each) => each.includes(" a ")), ["resolved: a n0"]);
});

Deno.test("the end of an alert with old tags is posted again if it was refused", async () => {
  using world = await started(2, 1);
  const [, n1] = world.daemons;
  n1.break("a");
  assertEquals(await world.after(30_000), ["firing: a n1"]);
  const { respond } = world.web;
  world.web.respond = () => ({ status: 400 });
  await n1.start({ tags: new Map([["rack", "7"]]) });
  await world.pass(30_000);
  world.web.respond = respond;
  assertEquals(await world.after(70_000), ["firing: a n1", "it continues with other labels: a n1"]);
});

Deno.test("members beyond the limit share an alert, and leave room for another schedule", () => {
  const failure = (schedule, length) => {
    const severity = "critical";
    const incidents = Array.from(
      { length },
      (_, id) => ({ id, node: `n${id}`, reason: "no", severity }),
    );
    const groups = [{ state: "shown", incidents, record: { delivery: "accepted", severity } }];
    return { key: schedule, subject: { kind: "check", schedule, check: "a" }, groups };
  };
  const firing = listFiringSets([failure("audit", MEMBER_ALERTS_MAX + 2), failure("web", 1)], {
    observation: { status: { members: [] } },
    before: new Map(),
    cluster: { id: "1", name: "prod" },
  });
  const sets = Array.from(firing.values(), ({ set }) => set);
  assert(sets.some(({ labels }) => labels.schedule === "web" && labels.node === "n0"));
  assertEquals(sets.filter(({ labels }) => !labels.node).map(({ annotations }) => annotations), [
    { summary: "audit/a fails on n5000, n5001", description: "n5000, n5001: no" },
  ]);
});
