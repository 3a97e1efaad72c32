/** Alerts where two faults meet: an incident ends only on proof, and no message depends on one sender. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

const MINUTE = 60_000;
const FAILS = "[CRITICAL] base/disk fails on n1: /checks/disk does not exist";
const FAILED = FAILS.replace("fails", "failed");
const DEGRADED = "[WARNING] the cluster has a degraded daemon on n1: the daemon cannot write its " +
  "state or audit log, so it cannot repair; a disk may be full or read-only";
const FULL = ({ sql }) => /INSERT/.test(sql) && /record/.test(sql) ? "disk is full" : undefined;
const NOTES = / for \d+[sm](?=:)|, \w+ after it began|(?<=again) after \w+| \(cluster \w+\)/g;
const RESOLVED = "[RESOLVED] base/disk no longer fails on n1";

async function watched(size, { flags = "-every 10s", settings = notifying() } = {}) {
  const world = await DaemonWorld.of(size, { settings });
  await world.daemons[0].addSchedule("base", flags, check("disk"));
  await world.pass(20_000);
  const after = async (ms) => {
    await world.pass(ms);
    return world.web.take().flatMap((text) => text.replace(NOTES, "").split("\n"));
  };
  return Object.assign(world, { after });
}

const aboutDisk = (lines) => lines.filter((line) => line.includes("base/disk"));

Deno.test("a restart on a full disk is no recovery, and is not green", async () => {
  using world = await watched(2, { flags: "-every 2m -alert-after 1" });
  const [n0, n1] = world.daemons;
  n1.disk.failure = FULL;
  n1.break("disk");
  await world.passUntil(() => world.web.notifications.length > 1, 4 * MINUTE);
  // A sender that is stopped before it has the answer of the receiver sends the message again.
  assertEquals(await world.after(1_000), [DEGRADED, FAILS]);
  await n1.start();
  assertEquals(await world.after(40_000), []);
  assertEquals((await n0.status()).members[1].standing, "unknown");
  n1.fix("disk");
  assertEquals(await world.after(3 * MINUTE), [RESOLVED]);
});

Deno.test("a member that passes and then dies has recovered", async () => {
  using world = await watched(3);
  const [n0, n1] = world.daemons;
  n1.break("disk");
  assertEquals(await world.after(MINUTE), [FAILS]);
  n1.fix("disk");
  while ((await n0.status()).members[1].standing !== "ok") await world.pass(100);
  n1.kill();
  assertEquals(aboutDisk(await world.after(2 * MINUTE)), [RESOLVED]);
});

Deno.test("an audit that fails everywhere takes no names from the alerts of other schedules", async () => {
  using world = await watched(6, { flags: "-every 2s -alert-after 1" });
  const controls = Array.from({ length: 300 }, (_, index) => `control_${index}`);
  for (const daemon of world.daemons) for (const name of controls) daemon.break(name);
  const audit = Object.assign({}, ...controls.map((name) => check(name)));
  await world.daemons[0].addSchedule("audit", "-every 5m -alert-after 1", audit);
  await world.after(MINUTE);
  const [n0, ...failing] = world.daemons.slice(0, 5);
  const leaving = failing.at(-1);
  world.web.reachable = () => false;
  for (const daemon of failing) daemon.break("disk");
  await world.pass(20_000);
  await leaving.shutDown();
  await world.pass(5_000);
  world.web.reachable = () => true;
  // The alert stays open for the member that has left, so the receiver must know of that one.
  assertEquals(aboutDisk(await world.after(MINUTE)), [
    FAILS.replace("n1", "4 members: n1, n2, n3, n4"),
  ]);
  for (const daemon of failing) daemon.fix("disk");
  assertEquals(aboutDisk(await world.after(30_000)), []);
  await leaving.start({ peers: [n0.peer] });
  assertMatch(aboutDisk(await world.after(MINUTE)).join(), /^\[RESOLVED\][^[]*$/);
});

Deno.test("a failure in an outage of the receiver outlives a restart of all senders", async () => {
  using world = await watched(3);
  world.web.reachable = () => false;
  world.daemons[1].break("disk");
  await world.pass(MINUTE);
  world.daemons[1].fix("disk");
  await world.pass(MINUTE);
  for (const daemon of world.daemons) daemon.kill();
  world.web.reachable = () => true;
  for (const daemon of world.daemons) await daemon.start();
  assertEquals(aboutDisk(await world.after(2 * MINUTE)), [FAILED, RESOLVED]);
});

Deno.test("an alert whose sender loses its disk as it sends gets its end", async () => {
  using world = await watched(4, { flags: "-every 10s -nodes n1", settings: {} });
  const [n0, n1, n2, n3] = world.daemons;
  for (const daemon of [n0, n2, n3]) await daemon.start(notifying());
  n1.break("disk");
  await world.passUntil(() => world.web.notifications.length > 0, 2 * MINUTE, 20);
  world.daemons.find(({ name }) => name === world.web.notifications[0].sender).wipe();
  n1.fix("disk");
  assertEquals(aboutDisk(await world.after(2 * MINUTE)).at(-1), RESOLVED);
});

Deno.test("a sender that returns does not repeat an incident that the others have finished", async () => {
  for (const index of [0, 2]) {
    using world = await watched(3, { flags: "-every 10s -nodes n1" });
    const [n1, sender] = [world.daemons[1], world.daemons[index]];
    await n1.gcheck(`silence add -for 1h -nodes ${sender.name}`);
    // The others record the incident, and then wait for the first sender, which reaches no receiver.
    world.web.reachable = () => false;
    n1.break("disk");
    await world.pass(35_000);
    sender.kill();
    world.web.reachable = () => true;
    await world.pass(MINUTE);
    n1.fix("disk");
    assertEquals(await world.after(2 * MINUTE), [FAILS, RESOLVED]);
    await sender.start();
    assertEquals(await world.after(3 * MINUTE), []);
  }
});

for (const hold of ["", " -hold repairs"]) {
  Deno.test(`silence add${hold} neither ends nor repeats the alert of a brake`, async () => {
    using world = await watched(2);
    const [n0, n1] = world.daemons;
    const brakes = async () => {
      await world.pass(MINUTE);
      return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts)
        .filter(({ kind }) => kind === "brake").map(({ state }) => state);
    };
    await n0.addSchedule("heal", "-every 10s -max-repairs 1", repaired("motd"));
    n1.machine.repairHelps = false;
    n1.break("motd");
    assertEquals(await brakes(), ["firing"]);
    assertEquals((await n0.gcheck(`silence add -for 50s -nodes n1${hold}`)).status, 0);
    assertEquals([await brakes(), await brakes()], [[], []]);
    n1.fix("motd");
    assertEquals(await brakes(), ["resolved"]);
  });
}

Deno.test("an alert that operators end again and again is not flapping", async () => {
  using world = await watched(2);
  world.daemons[1].break("disk");
  for (let round = 0; round < 3; round++) {
    assertEquals((await world.after(MINUTE)).at(-1), FAILS);
    await world.daemons[0].gcheck("accept base/disk -for 30s -comment known");
  }
});

Deno.test("an alert that the other side of a long partition has resolved is sent again", async () => {
  using world = await watched(2);
  const [n0, n1] = world.daemons;
  world.partition([n0]);
  for (const daemon of world.daemons) daemon.break("disk");
  await world.pass(2 * MINUTE);
  n0.fix("disk");
  assertEquals(aboutDisk(await world.after(15 * MINUTE)).at(-1), RESOLVED.replace("n1", "n0"));
  world.heal();
  assertEquals(aboutDisk(await world.after(2 * MINUTE)), [FAILS]);
  n1.fix("disk");
  assertEquals(await world.after(MINUTE), [RESOLVED]);
});

Deno.test("the end of a forgotten member is not sent again in place of a recovery", async () => {
  using world = await watched(3);
  const [n0, n1, n2] = world.daemons;
  n2.break("disk");
  await world.after(MINUTE);
  n2.kill();
  await world.after(MINUTE);
  // Each of the two senders closes the incident in its own log, but only n1 can send its end.
  world.partition([n0]);
  world.web.reachable = (from) => from === "n1";
  for (const daemon of [n0, n1]) await daemon.gcheck("forget n2", { clock: daemon.host.clock });
  assertMatch(aboutDisk(await world.after(MINUTE)).join(), /^\[ENDED\]/);
  n1.break("disk");
  assertEquals(aboutDisk(await world.after(MINUTE)), [FAILS]);
  world.web.reachable = () => false;
  n1.fix("disk");
  await world.pass(MINUTE);
  world.heal();
  await world.pass(MINUTE);
  world.web.reachable = () => true;
  assertEquals(aboutDisk(await world.after(3 * MINUTE)), [RESOLVED]);
});

Deno.test("a sender that has not caught up since its start ends no earlier alert", async () => {
  using world = await watched(2);
  const [n0, n1] = world.daemons;
  n1.break("disk");
  assertEquals(await world.after(MINUTE), [FAILS]);
  world.partition([n1]);
  n1.fix("disk");
  await n1.start();
  assertEquals(aboutDisk(await world.after(3 * MINUTE)), []);
  world.heal();
  assertEquals(aboutDisk(await world.after(2 * MINUTE)), [RESOLVED]);
  assertEquals((await n0.gcheck("status")).status, 0);
});

Deno.test("a sender that cannot catch up reports a new failure and its end in time", async () => {
  using world = await watched(3);
  const [n0, n1, n2] = world.daemons;
  for (const daemon of [n0, n1, n2]) daemon.kill();
  for (const daemon of [n0, n1]) await daemon.start();
  await world.pass(MINUTE);
  n1.break("disk");
  assertEquals(aboutDisk(await world.after(45_000)), [FAILS]);
  n1.fix("disk");
  assertEquals(aboutDisk(await world.after(45_000)), [RESOLVED]);
  await n2.start();
  assertEquals(aboutDisk(await world.after(3 * MINUTE)), []);
});

Deno.test("a sender that has not caught up since its start sends no failure that may be over", async () => {
  using world = await watched(3, { settings: {} });
  const [n0, n1, n2] = world.daemons;
  for (const daemon of [n0, n2]) await daemon.start(notifying());
  world.web.reachable = () => false;
  n1.break("disk");
  await world.pass(MINUTE);
  n2.kill();
  world.web.reachable = () => true;
  n1.fix("disk");
  assertEquals(aboutDisk(await world.after(2 * MINUTE)), [FAILED, RESOLVED]);
  world.partition([n2]);
  await n2.start(notifying());
  assertEquals(aboutDisk(await world.after(3 * MINUTE)), []);
  world.heal();
  assertEquals(aboutDisk(await world.after(3 * MINUTE)), []);
});

Deno.test("a host that was cut off does not report the others when it returns", async () => {
  using world = await watched(3);
  const n2 = world.daemons[2];
  world.partition([n2]);
  world.web.reachable = (from) => from !== "n2";
  const lost = await world.after(3 * MINUTE);
  assertEquals(lost.map((line) => line.replace(/ at .*/, "")), [
    "[CRITICAL] n2 has failed",
    "  n2 was last heard of",
  ]);
  world.heal();
  world.web.reachable = () => true;
  assertEquals(await world.after(3 * MINUTE), [
    "[RESOLVED] n2 answers again",
  ]);
});

// The network is back while the host has declared only some others failed, or waits for a retry.
for (
  const [size, seed, cutMs] of [[3, 31, 17_044], [3, 97, 21_617], [5, 9, 54_772], [5, 12, 53_611]]
) {
  Deno.test(`one of ${size} hosts reports no other after a cut of ${cutMs} ms`, async () => {
    const receivers = parseReceivers(JSON.stringify([
      { name: "ops", webhook: WEBHOOK },
      { name: "am", alertmanager: "http://r.test" },
    ]));
    using world = await DaemonWorld.of(size, { seed, settings: { receivers } });
    await world.daemons[0].addSchedule("base", "-every 10s", check("disk"));
    await world.pass(8_000);
    world.partition([world.daemons[2]]);
    world.web.reachable = (from) => from !== "n2";
    await world.pass(cutMs);
    world.heal();
    world.web.reachable = () => true;
    await world.pass(MINUTE);
    const named = world.web.requests.flatMap(({ body }) => body ? JSON.parse(body) : [])
      .flatMap(({ text, labels }) => text?.match(/\bn\d\b/g) ?? labels.node);
    assertEquals(named.filter((name) => name !== "n2"), []);
  });
}

for (const hasDisk of [true, false]) {
  Deno.test(`a daemon that dies in every run is overdue, ${hasDisk ? "with" : "without"} a disk`, async () => {
    using world = await watched(1, { flags: "-every 10s -nodes n1" });
    const n1 = await world.add("n1", { receivers: [] });
    await world.pass(30_000);
    if (!hasDisk) n1.disk.failure = FULL;
    for (let start = 0; start < 40; start++) {
      await n1.start({ receivers: [] });
      await n1.daemon.schedules.stop(0);
      await world.pass(5_000);
    }
    const messages = await world.after(0);
    assertMatch(messages.pop(), /^\[CRITICAL] base is overdue on n1/);
    assertEquals(messages, hasDisk ? [] : [DEGRADED]);
    if (hasDisk) assertEquals((await world.daemons[0].status()).members[1].standing, "overdue");
    await n1.start({ receivers: [] });
    assertEquals(await world.after(MINUTE), ["[RESOLVED] base is no longer overdue on n1"]);
  });
}

Deno.test("a restarted collector reports a silent member as overdue, but not at once", async () => {
  using world = await watched(1, { flags: "-every 10s -nodes n1" });
  const n1 = await world.add("n1", { receivers: [] });
  await world.pass(MINUTE);
  n1.callsPass = () => false;
  await world.daemons[0].start();
  assertEquals(await world.after(40_000), []);
  assertMatch((await world.after(4 * MINUTE)).join(), /^\[CRITICAL] base is overdue on n1/);
});

Deno.test("with per_member, each member has its alert and its recovery", async () => {
  using world = await watched(3, { settings: notifying({ per_member: 5 }) });
  const [, n1, n2] = world.daemons;
  n1.kill();
  await world.pass(MINUTE);
  n2.kill();
  await world.pass(MINUTE);
  await n1.start();
  await world.pass(2 * MINUTE);
  const sent = world.web.notifications.map(({ alerts: [{ state, node }] }) => `${state} ${node}`);
  assertEquals(sent, ["firing n1", "firing n2", "resolved n1"]);
});

Deno.test("the receiver of a forgotten member does not stop the heartbeat", async () => {
  using world = await watched(1);
  const receivers = parseReceivers('[{"name": "old", "webhook": "http://r.test/old"}]');
  const retired = await world.add("retired", { receivers, heartbeat: undefined });
  await world.pass(20_000);
  await retired.shutDown();
  await world.pass(5_000);
  world.web.requests.length = 0;
  await world.pass(2 * MINUTE);
  assertEquals(world.web.beats, []);
  await world.daemons[0].gcheck("forget retired");
  await world.pass(MINUTE);
  assert(world.web.beats.length > 0);
});

Deno.test("Alertmanager gets a problem that was over before it was back, after a restart too", async () => {
  const receivers = parseReceivers('[{"name": "am", "alertmanager": "http://r.test"}]');
  using world = await watched(1, { settings: { receivers } });
  const [n0] = world.daemons;
  world.web.reachable = () => false;
  n0.break("disk");
  await world.pass(MINUTE);
  n0.fix("disk");
  await world.pass(MINUTE);
  await n0.start();
  world.web.reachable = () => true;
  await world.pass(3 * MINUTE);
  const posts = world.web.requests.filter(({ body }) => body)
    .map(({ body, atMs }) => ({ ...JSON.parse(body)[0], atMs }));
  assertEquals([posts[0].labels.check, posts[0].endsAt], ["disk", undefined]);
  assert(posts.find(({ endsAt }) => endsAt).atMs - posts[0].atMs >= MINUTE);
});

for (const how of ["hangs", "is refused"]) {
  Deno.test(`a sender whose connection ${how} while it is cut off repeats nothing`, async () => {
    for (const restMs of [0, 700, 9_000]) {
      using world = await watched(3);
      await world.daemons[0].addSchedule("first", "-every 10s", check("first"));
      world.daemons[0].break("first");
      await world.passUntil(() => world.web.notifications.length > 0, MINUTE);
      const sender = world.daemons.find(({ name }) => name === world.web.notifications[0].sender);
      const others = world.daemons.filter((each) => each !== sender);
      const syn = Promise.withResolvers();
      let hasTried = false;
      world.web.reachable = (from) => {
        if (from !== sender.name) return true;
        hasTried = true;
        return how === "hangs";
      };
      world.web.connecting = (from) => from === sender.name ? syn.promise : undefined;
      others[0].break("disk");
      await world.passUntil(() => hasTried, MINUTE);
      world.partition([sender], others);
      const told = () => aboutDisk(world.web.notifications.flatMap(({ text }) => text.split("\n")));
      await world.passUntil(() => told().length === 1, 2 * MINUTE);
      others[0].fix("disk");
      await world.passUntil(() => told().length === 2, 2 * MINUTE);
      await world.pass(restMs);
      world.heal();
      Object.assign(world.web, { reachable: () => true, connecting: () => undefined });
      syn.resolve();
      await world.pass(3 * MINUTE);
      assertEquals(told().slice(2), []);
    }
  });
}

Deno.test("a failure is told although its member crashes within notify-wait", async () => {
  for (const size of [2, 4]) {
    using world = await watched(size);
    const n1 = world.daemons[1];
    n1.break("disk");
    const { length } = n1.runs;
    await world.passUntil(() => n1.runs.length === length + 2, MINUTE);
    await world.pass(3_000);
    n1.kill();
    assertEquals(aboutDisk(await world.after(2 * MINUTE)), [FAILS]);
  }
});

Deno.test("a repair is told although its schedule is removed within notify-wait", async () => {
  using world = await watched(3);
  const [n0, n1] = world.daemons;
  await n0.addSchedule("web", "-every 10s", repaired("motd"));
  n1.break("motd");
  await world.passUntil(() => !n1.machine.broken.has("motd"), MINUTE);
  await world.pass(3_000);
  await n0.gcheck("schedule remove web");
  assertEquals((await world.after(2 * MINUTE)).map((line) => line.split(":")[0]), [
    "[REPAIR] web/motd ran its repair on n1",
  ]);
});

for (const end of ["timed out", "interrupted"]) {
  Deno.test(`a pager is told that the repair of a check was ${end}`, async () => {
    using world = await watched(3, { settings: notifying({ severity: "critical" }) });
    const n1 = world.daemons[1];
    n1.machine.repairMs = () => 10 * MINUTE;
    await n1.addSchedule(
      "base",
      "-every 30s -max-repairs 1",
      repaired("disk", { action_timeout: "5s" }),
    );
    await world.pass(MINUTE);
    n1.break("disk");
    await world.passUntil(() => n1.machine.repairs.length > 0, MINUTE);
    if (end === "interrupted") {
      n1.kill();
      await n1.start();
    }
    const page = (await world.after(2 * MINUTE)).find((line) => line.includes("disk fails"));
    assertEquals(page, FAILS.replace(": ", `: its repair failed (${end}); `));
  });
}

Deno.test("a pager is told that the program of a repair stayed in the foreground", async () => {
  using world = await watched(3, { settings: notifying({ severity: "critical" }) });
  const n1 = world.daemons[1];
  n1.machine.repairMs = () => 10 * MINUTE;
  const runShell = n1.machine.runShell.bind(n1.machine);
  n1.machine.runShell = async (command, options) => {
    const result = await runShell(command, options);
    if (result.end.type !== "timed_out") return result;
    // The check passes until the action is killed.
    n1.machine.broken.delete("disk");
    await options.beforeTimeout();
    n1.break("disk");
    return result;
  };
  const checks = repaired("disk", { action_timeout: "5s" });
  await n1.addSchedule("base", "-every 30s -max-repairs 1", checks);
  await world.pass(MINUTE);
  n1.break("disk");
  const page = (await world.after(2 * MINUTE)).find((line) => line.includes("disk fails"));
  assertEquals(page.match(/stayed in the foreground/g)?.length, 1, page);
});

Deno.test("a second full disk is an update once it has lasted, and its recovery is none", async () => {
  using world = await DaemonWorld.of(1, { settings: notifying() });
  const [{ machine }] = world.daemons;
  const full = new Set();
  machine.kernelText = () =>
    Promise.resolve(
      ["/a", "/b", "/c"].map((at, id) => `${id + 2} 1 8:${id} / ${at} rw - ext4 /dev/sda${id} rw`)
        .join("\n"),
    );
  machine.fileSystem = (mountPoint) => {
    const freeBytes = full.has(mountPoint) ? 0 : 50;
    const inodes = { totalInodes: 0, freeInodes: 0 };
    return Promise.resolve({
      mountPoint,
      totalBytes: 100,
      freeBytes,
      availableBytes: freeBytes,
      ...inodes,
    });
  };
  const disks = { type: "disk", all: true, free: ">10%" };
  await world.daemons[0].addSchedule("base", "-every 1m", { disks });
  const told = async (paths, minutes) => {
    full.clear();
    for (const path of paths) full.add(path);
    await world.pass(minutes * MINUTE);
    return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts)
      .map(({ state, reasons }) => `${state} ${reasons[0]?.reason.match(/\/[abc]/g) ?? ""}`);
  };
  assertEquals(await told(["/a"], 5), ["firing /a"]);
  assertEquals([await told(["/a", "/c"], 1), await told(["/a"], 5)], [[], []]);
  assertEquals(await told(["/a", "/b"], 5), ["update /a,/b"]);
  assertEquals([await told(["/a"], 5), await told(["/a", "/b"], 5)], [[], []]);
  assertEquals(await told(["/b"], 30), []);
  assertEquals(await told(["/a", "/b"], 5), ["update /a,/b"]);
  assertEquals(await told([], 5), ["resolved "]);
});
