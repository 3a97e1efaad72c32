import { assert, assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../../tests/sim/simulator/daemons.ts";

const MINUTE = 60_000;
const MISSING = "/checks/c0 does not exist";
const FIRING = `[CRITICAL] base/c0 fails on n0: ${MISSING}`;
const RESOLVED = "[RESOLVED] base/c0 no longer fails on n0";
const CHECKS = { ...check("c0"), ...check("c1") };

/** Daemons that share a receiver and run the schedule `base`. `after` gives the next messages. */
async function started({ size = 3, flags = "-every 10s", checks = CHECKS, receiver = {} } = {}) {
  const world = await DaemonWorld.of(size, { settings: notifying(receiver) });
  await world.daemons[0].addSchedule("base", flags, checks);
  await world.pass(20_000);
  const after = async (ms: number) => {
    await world.pass(ms);
    return world.web.take().map((text) =>
      text.replace(/(, \w+ after it began)? \(cluster \S+\)/, "")
    );
  };
  return Object.assign(world, { after });
}

async function nextRun(world: DaemonWorld, { runs }): Promise<void> {
  const { length } = runs;
  await world.passUntil(() => runs.length > length, 2 * MINUTE);
}

Deno.test("a check alerts at its second failing run, once, and recovers once", async () => {
  using world = await started({ flags: "-every 1m" });
  const [n0] = world.daemons;
  n0.break("c0");
  await nextRun(world, n0);
  assertEquals(await world.after(59_000), []);
  assertEquals(await world.after(16_000), [FIRING]);
  assertEquals(await world.after(3 * MINUTE), []);
  n0.fix("c0");
  assertEquals(await world.after(2 * MINUTE), [RESOLVED]);
});

for (const alertAfter of [2, 1]) {
  Deno.test(`a failure that all find within an interval has at most one update at run ${alertAfter}`, async () => {
    using world = await started({ size: 12, flags: `-every 30s -alert-after ${alertAfter}` });
    const dueAtMs = world.nowMs + (alertAfter - 1) * 30_000;
    for (const daemon of world.daemons) daemon.break("c0");
    await world.passUntil(() => world.web.notifications.length > 0, 2 * MINUTE);
    assert(world.nowMs - dueAtMs < 30_000);
    const [, ...further] = await world.after(90_000);
    const update = `[CRITICAL, UPDATE] base/c0 fails on 12 members: n[0-11]: ${MISSING}`;
    assertEquals(further, alertAfter === 1 ? [] : [update]);
  });
}

Deno.test("of 12 nodes with a receiver, few read the status and one sends", async () => {
  using world = await started({ size: 12 });
  const called = world.daemons.map((daemon) => daemon.watchCalls());
  world.daemons[0].break("c0");
  assertEquals(await world.after(90_000), [FIRING]);
  const readers = called.filter((methods) => methods.includes("fleet.read"));
  assert(readers.length > 0 && readers.length <= 4, "three senders and the heartbeat");
});

Deno.test("a further member is told of, also one that had recovered", async () => {
  using world = await started({ flags: "-every 30s" });
  const [n0, n1] = world.daemons;
  n0.break("c0");
  await world.after(2 * MINUTE);
  for (let round = 0; round < 2; round++) {
    n1.break("c0");
    assertEquals(await world.after(2 * MINUTE), [
      `[CRITICAL, UPDATE] base/c0 fails on n0, n1: ${MISSING}`,
    ]);
    n1.fix("c0");
    assertEquals(await world.after(2 * MINUTE), []);
  }
});

Deno.test("a flapping check is one message, and one when it is steady", async () => {
  using world = await started({ size: 1, flags: "-every 30s" });
  const [n0] = world.daemons;
  for (let run = 0; run < 20; run++) {
    n0[run % 2 ? "fix" : "break"]("c0");
    await nextRun(world, n0);
  }
  assertEquals(world.web.take().length, 1);
  assertEquals(await world.after(25 * MINUTE), [RESOLVED]);
});

Deno.test("an alert that begins again and again becomes a flapping one", async () => {
  using world = await started({ size: 1 });
  const other = await world.add("other", { receivers: [] });
  for (let round = 0; round < 12; round++) {
    await world.pass(40_000);
    if (round % 2) await other.start();
    else other.kill();
  }
  const states = world.web.notifications.map(({ alerts }) => alerts[0].state);
  assertEquals(states, ["firing", "resolved", "firing", "resolved", "flapping"]);
});

Deno.test("reminders follow at the receiver's interval", async () => {
  using world = await started({ size: 2, receiver: { repeat: "5m" } });
  world.daemons[0].break("c0");
  const reminder = FIRING.replace("]", ", REMINDER]");
  assertEquals(await world.after(12 * MINUTE), [FIRING, reminder, reminder]);
});

Deno.test("a resumed schedule reminds of nothing that was fixed in its pause", async () => {
  using world = await started({ size: 1, checks: repaired("c0"), receiver: { repeat: "5m" } });
  const [n0] = world.daemons;
  n0.machine.repairHelps = false;
  n0.break("c0");
  await world.after(MINUTE);
  await n0.gcheck("schedule pause base");
  await world.after(10 * MINUTE);
  n0.machine.repairHelps = true;
  n0.machine.repairMs = () => 4_000;
  await n0.gcheck("schedule resume base");
  assertEquals((await world.after(MINUTE)).filter((text) => text.includes("REMINDER")), []);
});

Deno.test("a repair is told, also if its member is then shut down for good", async () => {
  using world = await started({ checks: repaired("c0") });
  const n2 = world.daemons[2];
  n2.break("c0");
  await world.passUntil(() => !n2.machine.broken.has("c0"), MINUTE);
  await world.pass(3_000);
  await n2.shutDown();
  const told = (await world.after(90 * MINUTE)).filter((text) => text.includes("REPAIR"));
  assertEquals(told.length, 1);
  assertMatch(told[0], /ran its repair on n2/);
});

Deno.test("-alert-when waits for so many members", async () => {
  using world = await started({ size: 6, flags: "-every 10s -alert-when 50%" });
  for (const daemon of world.daemons.slice(0, 2)) daemon.break("c0");
  assertEquals(await world.after(MINUTE), []);
  world.daemons[2].break("c0");
  assertMatch((await world.after(MINUTE)).join(), /^\[CRITICAL] base\/c0 fails on n\d, n\d, n\d: /);
});

Deno.test("repairs, their limits, and failed and overdue members share one message", async () => {
  using world = await DaemonWorld.of(5);
  const [n0, n1, n2, n3, n4] = world.daemons;
  await n0.addSchedule("base", "-every 10s -max-repairs 1", {
    ...repaired("c0"),
    ...repaired("c1"),
  });
  await n0.addSchedule("more", "-every 10s -nodes n4 -max-failures 1 -arbiters n4", repaired("c2"));
  for (const [daemon, name] of [[n0, "c0"], [n1, "c1"], [n4, "c2"]]) daemon.break(name);
  for (const { machine } of [n0, n4]) machine.repairHelps = false;
  n2.kill();
  await n3.daemon.schedules.stop(0);
  await world.pass(2 * MINUTE);
  const sender = await world.add("sender", notifying());
  await world.pass(MINUTE);
  const lines = () =>
    world.web.take().map((text) =>
      text.replace(/ \(cluster \S+\)/, "").replace(/\n {2}n2 was last heard of .*/, "").split("\n")
    );
  assertEquals(lines(), [[
    "[CRITICAL] base/c0 is not being repaired on n0: it was already repaired as often as " +
    '-max-repairs allows; "gcheck schedule resume base" allows more',
    "[CRITICAL] more runs no repairs after a failure on n4: its repair failed; all repairs are " +
    'halted until "gcheck schedule resume more"',
    FIRING,
    "[CRITICAL] more/c2 fails on n4: /checks/c2 does not exist",
    "[CRITICAL] n2 has failed",
    "[CRITICAL] base is overdue on n3: it has not run base in time",
    "[REPAIR] base/c0 ran its repair on n0: not repaired (exit 0)",
    "[REPAIR] base/c1 ran its repair on n1: repaired (/checks/c1 does not exist)",
    "[REPAIR] more/c2 ran its repair on n4: not repaired (exit 0)",
  ]]);
  sender.break("c1");
  await world.pass(MINUTE);
  assertEquals(lines(), [[
    "[REPAIR] base/c1 ran its repair on sender: repaired (/checks/c1 does not exist)",
  ]]);
});

Deno.test("a receiver for critical alerts gets a warning when it becomes critical", async () => {
  const checks = check("c0", { severity: "warning" });
  using world = await started({ checks, receiver: { severity: "critical" } });
  const [n0] = world.daemons;
  n0.break("c0");
  assertEquals(await world.after(MINUTE), []);
  await n0.addSchedule("base", "-every 10s", check("c0"));
  assertEquals(await world.after(MINUTE), [FIRING]);
});

Deno.test("a lost state, a member that left and a pause are no recovery", async () => {
  using world = await started({ flags: "-every 30s" });
  const [n0, n1] = world.daemons;
  n0.break("c0");
  assertEquals(await world.after(90_000), [FIRING]);
  n0.wipe();
  await n0.start({ peers: [n1.peer] });
  assertEquals(await world.after(MINUTE), []);
  await n0.shutDown();
  assertEquals(await world.after(MINUTE), []);
  await n0.start();
  await n1.gcheck("schedule pause base");
  assertEquals(await world.after(MINUTE), []);
});

Deno.test("a new sender ends the alert of a member that has left only when it is forgotten", async () => {
  using world = await started({ size: 2 });
  const [n0, n1] = world.daemons;
  n0.break("c0");
  assertEquals(await world.after(MINUTE), [FIRING]);
  await n0.shutDown();
  await world.pass(5_000);
  await world.add("new", { peers: [n1.peer] });
  assertEquals(await world.after(MINUTE), []);
  n1.daemon.notifier.close();
  await n1.gcheck("forget n0");
  assertMatch((await world.after(MINUTE)).join(), /^\[ENDED] base\/c0 .* was forgotten$/);
});

Deno.test("a silence holds an alert until it ends or is removed", async () => {
  using world = await started();
  const [n0, n1, n2] = world.daemons;
  await n1.gcheck("silence add -for 3m -nodes n* -check c0");
  const { stdout } = await n1.gcheck("silence add -for 1h -schedule base -check c1 -output json");
  n0.break("c0", "c1");
  assertEquals(await world.after(170_000), []);
  assert(!n2.daemon.silences.matches({ node: "n0" }));
  assertEquals(await world.after(MINUTE), [FIRING]);
  await n1.gcheck(`silence remove ${JSON.parse(stdout).id}`);
  assertEquals(await world.after(MINUTE), [FIRING.replaceAll("c0", "c1")]);
});

Deno.test("a receiver that was down gets all in order, and stops the heartbeat meanwhile", async () => {
  using world = await started();
  const { web, daemons: [n0] } = world;
  await world.after(3 * MINUTE);
  assertEquals([web.beats.length, new Set(web.beats.slice(1)).size], [4, 1]);
  web.respond = ({ path }) => ({ status: path === "/hook" ? 503 : 200 });
  n0.break("c0");
  await world.after(2 * MINUTE);
  web.requests.length = 0;
  n0.fix("c0");
  await world.after(2 * MINUTE);
  const [{ queued, error }] = n0.daemon.notifier.receivers();
  assertEquals([queued, web.beats], [1, []]);
  assertMatch(error, /503/);
  web.respond = () => ({ status: 200 });
  const past = `[CRITICAL] base/c0 failed on n0 for 2m: ${MISSING}`;
  assertEquals(await world.after(3 * MINUTE), [past, RESOLVED]);
  assert(web.beats.length > 0);
});

Deno.test("there is no heartbeat while no collector answers", async () => {
  using world = await started();
  for (const daemon of world.daemons) daemon.callsPass = ({ method }) => !/^fleet\./.test(method);
  await world.pass(MINUTE);
  world.web.requests.length = 0;
  await world.pass(3 * MINUTE);
  assertEquals(world.web.beats, []);
});

Deno.test("a sender that dies before its record is repeated with the same id", async () => {
  using world = await started({ flags: "-every 10s -nodes other" });
  const { notifications } = world.web;
  (await world.add("other", { receivers: [] })).break("c0");
  await world.passUntil(() => notifications.length > 0, MINUTE, 20);
  const [{ id, sender }] = notifications;
  // Its failure would be a further alert in the message.
  world.daemons.find(({ name }) => name === sender).kill();
  await world.running[0].gcheck(`silence add -for 1h -nodes ${sender}`);
  await world.pass(2 * MINUTE);
  assertEquals(notifications.map(({ id }) => id), [id, id]);
});

for (const recoversFirst of [true, false]) {
  const when = recoversFirst ? "before" : "during";
  Deno.test(`an alert of a side whose ledger loses is resolved, after a recovery ${when} the cut`, async () => {
    using world = await started();
    const [n0, , n2] = world.daemons;
    const failOnce = async (name: string) => {
      n0.break(name);
      await world.pass(MINUTE);
      n0.fix(name);
      await world.pass(MINUTE);
    };
    if (recoversFirst) await failOnce("c0");
    world.partition([n2]);
    if (!recoversFirst) await failOnce("c0");
    await failOnce("c1");
    n2.break("c0");
    await world.pass(MINUTE);
    n2.fix("c0");
    world.heal();
    await world.pass(2 * MINUTE);
    const states = world.web.notifications.flatMap(({ alerts }) => alerts)
      .filter(({ check }) => check === "c0").map(({ state }) => state);
    assertEquals(states, ["firing", "resolved", "firing", "resolved"]);
  });
}

Deno.test("alerts beyond the limit are counted in one", async () => {
  const names = Array.from({ length: 600 }, (_, index) => `c${index}`);
  const checks = Object.assign({}, ...names.map((name) => check(name)));
  using world = await started({ size: 1, flags: "-every 1h -alert-after 1", checks });
  world.daemons[0].break(...names);
  await world.daemons[0].gcheck("schedule run base");
  await world.pass(MINUTE);
  const { notifications } = world.web;
  assertEquals(notifications.map(({ alerts }) => alerts.length), [401]);
  assertMatch(notifications[0].alerts.at(-1).reasons[0].reason, /^200 further alerts/);
});
