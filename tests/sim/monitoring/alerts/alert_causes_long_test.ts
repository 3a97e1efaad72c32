/** What alerts, and what is told when an alert ends. */
import { assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const CLUSTER = /, \w+ after it began|(?<=again) after \w+| \(cluster \w+\)/g;
const FAILS = "[CRITICAL] base/disk fails on n2: /checks/disk does not exist";

async function watched(size, { flags = "", file = check("disk"), settings = {} } = {}) {
  const world = await DaemonWorld.of(size, { settings: { ...notifying(), ...settings } });
  await world.daemons[0].addSchedule("base", `-every 10s ${flags}`.trim(), file);
  await world.pass(20_000);
  return Object.assign(world, {
    async after(ms) {
      await world.pass(ms);
      return world.web.take().flatMap((text) => text.replace(CLUSTER, "").split("\n"));
    },
  });
}

Deno.test("a member that is shut down alerts if it is not back in time", async () => {
  using world = await watched(3, { settings: { alertLeftAfterMs: 2 * MINUTE } });
  const n2 = world.daemons[2];
  await n2.shutDown();
  await world.pass(1.5 * MINUTE);
  await n2.start();
  assertEquals(await world.after(MINUTE), []);
  await n2.shutDown();
  assertEquals(await world.after(1.5 * MINUTE), []);
  assertEquals(await world.after(MINUTE), [
    "[CRITICAL] n2 has left: it was shut down, and its checks do not run",
  ]);
  // Senders that restart count the time anew.
  for (const sender of world.running) await sender.start();
  assertEquals(await world.after(3 * MINUTE), []);
  await n2.start();
  assertEquals(await world.after(MINUTE), [
    "[RESOLVED] n2 runs again",
  ]);
});

Deno.test("a member that is shut down does not alert with never, or without schedules", async () => {
  for (const [alertLeftAfterMs, flags] of [[0, ""], [1_000, "-nodes n0"]]) {
    using world = await watched(2, { flags, settings: { alertLeftAfterMs } });
    await world.daemons[1].shutDown();
    assertEquals(await world.after(2 * MINUTE), []);
  }
});

Deno.test("a check that is skipped for its dependency neither alerts nor recovers", async () => {
  const site = (name) => check(name, { depends_on: "disk" });
  using world = await watched(3, { file: { ...check("disk"), ...site("a"), ...site("b") } });
  const n2 = world.daemons[2];
  n2.break("a");
  assertEquals(await world.after(MINUTE), [FAILS.replaceAll("disk", "a")]);
  n2.break("disk");
  assertEquals(await world.after(MINUTE), [FAILS]);
  n2.fix("disk");
  assertEquals(await world.after(MINUTE), ["[RESOLVED] base/disk no longer fails on n2"]);
});

Deno.test("a member that fails just after the senders have restarted is told of", async () => {
  using world = await watched(3, { flags: "-alert-after 1" });
  const [, n1, n2] = world.daemons;
  n2.break("disk");
  assertEquals(await world.after(MINUTE), [FAILS]);
  n1.break("disk");
  for (const sender of world.running) await sender.start();
  assertMatch((await world.after(2 * MINUTE)).join(), /UPDATE] base\/disk fails on n\d, n\d/);
});

const ENDS = {
  "the check was removed": ([n0]) => n0.addSchedule("base", "-every 10s", check("other")),
  "the schedule was removed": ([n0]) => n0.gcheck("schedule remove base"),
  "the check is skipped": ([n0]) =>
    n0.addSchedule("base", "-every 10s", check("disk", { skip: true })),
  "the schedule no longer applies to a member that had it": ([n0]) =>
    n0.addSchedule("base", "-every 10s -nodes n0", check("disk")),
  "it still fails, but below -alert-when, -fail-when or the receiver's severity": ([n0]) =>
    n0.addSchedule("base", "-every 10s -alert-when 2", check("disk")),
  "a member that had it was forgotten": async ([n0, , n2]) => {
    await n2.shutDown();
    await n0.gcheck("forget n2");
  },
};

for (const [why, end] of Object.entries(ENDS)) {
  Deno.test(`an alert that ends without a pass says so: ${why}`, async () => {
    using world = await watched(3);
    world.daemons[2].break("disk");
    assertEquals(await world.after(MINUTE), [FAILS]);
    await end(world.daemons);
    await world.pass(MINUTE);
    const [{ text, alerts: [{ state, ended }] }] = world.web.notifications.slice(-1);
    assertEquals([state, ended], ["resolved", why]);
    assertEquals(text.replace(CLUSTER, ""), `[ENDED] base/disk no longer alerts for n2: ${why}`);
  });
}

Deno.test("an alert that both sides of a partition have sent waits for the members of both", async () => {
  using world = await watched(4);
  const [observer, away, other, fixed] = world.daemons;
  world.partition([observer, away]);
  for (const member of [away, fixed]) member.break("disk");
  await world.pass(2 * MINUTE);
  // The ledger of the other side changes more often, and so wins.
  for (const step of ["break", "fix", "break", "fix"]) {
    other[step]("disk");
    await world.pass(2 * MINUTE);
  }
  // The other side gets no results of a member, and only the losing ledger says that it fails.
  away.kill();
  for (const node of world.running) {
    node.callsPass = ({ to, method }) =>
      !method.startsWith("fleet.") || (node === observer) === (to === observer.name);
  }
  world.heal();
  await world.after(2 * MINUTE);
  fixed.fix("disk");
  assertEquals((await world.after(2 * MINUTE)).filter((line) => line.includes("base/disk")), []);
  away.fix("disk");
  await away.start();
  assertMatch((await world.after(2 * MINUTE)).join(), /RESOLVED\] base\/disk/);
});

Deno.test("a sender that loses its place after a partition hands over its alerts at once", async () => {
  using world = await watched(4, { file: { ...check("disk"), ...check("cert") } });
  const [name] = world.daemons[0].daemon.notifier.listSenders().get("ops");
  const lone = world.daemons.find((daemon) => daemon.name === name);
  const ofDisk = (lines) => lines.filter((line) => line.includes("base/disk"));
  world.partition([lone]);
  lone.break("disk");
  assertMatch(ofDisk(await world.after(2 * MINUTE)).join(), /^\[CRITICAL\]/);
  // The other side publishes its log last, so that copy wins.
  world.daemons.find((daemon) => daemon !== lone).break("cert");
  await world.pass(MINUTE);
  lone.fix("disk");
  world.heal();
  const isSender = () => lone.daemon.notifier.listSenders().get("ops").includes(name);
  for (let seconds = 0; seconds < 60 && isSender(); seconds++) await world.pass(1_000);
  await world.pass(2_000);
  lone.kill();
  assertEquals(ofDisk(await world.after(2 * MINUTE)), [
    `[RESOLVED] base/disk no longer fails on ${name}`,
  ]);
});

Deno.test("one side of a partition tells of no recovery of the other side", async () => {
  using world = await watched(7);
  const { collectors } = await world.daemons[0].status();
  const far = world.daemons.filter(({ name }) => collectors.includes(name));
  const near = world.daemons.filter((daemon) => !far.includes(daemon));
  for (const daemon of [far[0], near[0]]) daemon.break("disk");
  await world.pass(MINUTE);
  // After a restart no member of this side has the last state of the other one.
  world.partition(far);
  for (const daemon of near) await daemon.start();
  await world.pass(3 * MINUTE);
  near[0].fix("disk");
  const told = await world.after(3 * MINUTE);
  world.heal();
  told.push(...await world.after(3 * MINUTE));
  assertEquals(told.filter((line) => /^\[(RESOLVED|ENDED)] base\/disk/.test(line)), []);
});

Deno.test("a new member does not end the alert of a failed one that it never saw", async () => {
  using world = await watched(3);
  const [n0, n1, n2] = world.daemons;
  n2.kill();
  await world.pass(2 * MINUTE);
  world.web.take();
  const fresh = await world.add();
  await world.pass(MINUTE);
  for (const sender of [n0, n1]) await sender.start({ receivers: [] });
  assertEquals(await world.after(3 * MINUTE), []);
  assertEquals((await fresh.gcheck("status")).status, 3);
});

Deno.test("a new member lists those that are down, also if all others have restarted since", async () => {
  using world = await watched(4);
  const [n0, n1, n2, n3] = world.daemons;
  n2.kill();
  await n3.shutDown();
  await world.pass(MINUTE);
  for (const daemon of [n0, n1]) await daemon.start();
  await world.pass(10_000);
  const fresh = await world.add();
  await world.pass(20_000);
  const { members } = await fresh.status();
  assertEquals(members.map(({ standing }) => standing), ["ok", "ok", "failed", "left", "ok"]);
});

Deno.test("a schedule without a majority of its voters alerts before a repair", async () => {
  const flags = "-max-repairing 1 -arbiters n2";
  using world = await watched(3, { flags, file: repaired("disk") });
  const n2 = world.daemons[2];
  n2.kill();
  assertMatch((await world.after(MINUTE)).join(), /base cannot repair without n2: /);
  await n2.start();
  assertMatch((await world.after(MINUTE)).join(), /base has a majority of its arbiters again/);
});

Deno.test("a short failure in an outage of the receiver outlives the first sender", async () => {
  using world = await watched(3);
  await world.daemons[0].addSchedule("base", "-every 1s", check("disk"));
  await world.pass(10_000);
  const senders = [];
  world.web.respond = ({ from, body }) => {
    if (body) senders.push(from);
    return { status: 503 };
  };
  world.daemons[2].break("disk");
  await world.pass(14_000);
  world.daemons[2].fix("disk");
  await world.pass(30_000);
  world.daemons.find(({ name }) => name === senders[0]).kill();
  world.web.respond = () => ({ status: 200 });
  const told = (await world.after(3 * MINUTE)).filter((line) => line.includes("base/disk"));
  assertMatch(told[0], /^\[CRITICAL] base\/disk failed on n2 for 1\ds: /);
  assertEquals(told.slice(1), ["[RESOLVED] base/disk no longer fails on n2"]);
});

Deno.test("a member that is shut down alerts before it is forgotten", async () => {
  using world = await watched(2, { settings: { forgetAfterMs: 2 * MINUTE } });
  await world.daemons[1].shutDown();
  assertMatch((await world.after(1.5 * MINUTE)).join(), /n1 has left/);
});

Deno.test("a member that waits for its turn to repair raises no alert", async () => {
  const flags = "-max-repairing 1 -alert-after 1";
  using world = await watched(3, { flags, file: repaired("disk", { action_timeout: "1m" }) });
  for (const daemon of world.daemons) {
    daemon.machine.repairMs = () => 40_000;
    daemon.break("disk");
  }
  await world.passUntil(() => world.repairs.length === 3, 3 * MINUTE);
  await world.pass(10_000);
  const { stdout } = await world.daemons[0].gcheck("status");
  assertMatch(stdout, /repairing base\/disk/);
  assertEquals(stdout.includes("held"), false, stdout);
  assertEquals((await world.after(MINUTE)).filter((line) => /being repaired/.test(line)), []);
});

for (const why of ["the check was removed", "a member that had it was forgotten"]) {
  Deno.test(`an alert that keeps returning says so, and ends at once if ${why}`, async () => {
    using world = await watched(3);
    for (let round = 0; round < 2; round++) {
      world.daemons[2].break("disk");
      await world.after(40_000);
      world.daemons[2].fix("disk");
      await world.after(40_000);
    }
    world.daemons[2].break("disk");
    assertEquals(await world.after(40_000), [
      FAILS.replace("]", ", FLAPPING]").replace("n2", "n2 (this alert keeps returning)") +
      "; its recovery is sent after 10 minutes without a failure",
    ]);
    await ENDS[why](world.daemons);
    assertEquals(await world.after(MINUTE), [`[ENDED] base/disk no longer alerts for n2: ${why}`]);
  });
}

Deno.test("an update counts the members that had the problem and are not known", async () => {
  using world = await watched(3);
  const [, n1, n2] = world.daemons;
  n1.break("disk");
  await world.after(MINUTE);
  await n1.shutDown();
  n2.break("disk");
  await world.pass(2 * MINUTE);
  const [{ text, alerts: [{ count, unknown }] }] = world.web.notifications;
  assertEquals([count, unknown], [1, 1]);
  assertMatch(text, /fails on n2 \(1 more had this problem and is not known now\): /);
});

Deno.test("an unknown time zone is the fault of its own flag", async () => {
  using world = await DaemonWorld.of(1);
  const line = "schedule add a -file checks.json -cron @daily -time-zone UTC+2";
  const { stderr } = await world.daemons[0].gcheck(line, { file: check("disk") }).catch((
    error,
  ) => ({
    stderr: error.message,
  }));
  assertMatch(stderr, /flag -time-zone: unknown time zone "UTC\+2"/);
});
