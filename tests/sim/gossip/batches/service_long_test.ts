/** Roll-outs and schedules with `-drain` keep a service up, also together, on the shipped daemons. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const DRAIN_MS = 10_000;
const GUARD = "-drain 10s -healthy web -healthy-timeout 1m";
const PATCH = { file: repaired("patch") };
/** Its time never comes. */
const LEAP_DAY = ["-cron", "0 4 29 2 *"];

/** Members that need a patch, which takes their service down for `world.downMs`. */
async function fleet(size, seed = 1) {
  const world = await DaemonWorld.of(size, { seed, settings: notifying() });
  await world.daemons[0].addSchedule("web", "-every 24h", check("nginx"));
  world.downMs = 5_000;
  for (const each of world.daemons) {
    each.break("patch");
    each.machine.onRepaired = (name) => {
      if (name === "nginx") return;
      each.break("nginx");
      world.network.schedule.after(world.downMs, () => each.fix("nginx"));
    };
  }
  await world.pass(5_000);
  return world;
}

/**
 * A load balancer that needs the time of the drain to notice that a member goes or returns. It counts
 * the moments in which it had no member, or used one that did not work.
 */
function balance(world) {
  const balancer = { lost: 0, fewest: Infinity };
  const [used, sinceMs] = [new Set(world.daemons), new Map()];
  const look = () => {
    for (const each of world.daemons) {
      const isUp = each.host.running && !each.daemon.drains.of(each.name);
      if (isUp === used.has(each)) sinceMs.set(each, world.nowMs);
      else if (world.nowMs - sinceMs.get(each) >= DRAIN_MS - 500) {
        used[isUp ? "add" : "delete"](each);
      }
    }
    const works = ({ host, machine }) => host.running && !machine.broken.has("nginx");
    if (!used.values().every(works)) balancer.lost++;
    // A member that is drained may be taken out at any moment.
    const sure = [...used].filter((each) => sinceMs.get(each) === world.nowMs);
    balancer.fewest = Math.min(balancer.fewest, sure.length);
    world.network.schedule.after(250, look);
  };
  look();
  return balancer;
}

const drained = ({ daemons, running }) =>
  daemons.map(({ name }) => name).filter((name) => running[0].daemon.drains.of(name));
const changed = ({ repairs }) => repairs.map(({ node }) => node);
const named = ({ daemons }, node) => daemons.find(({ name }) => name === node);
const send = async (origin, line, options = PATCH) =>
  (await origin.gcheck(`-no-wait ${line}`, options)).stdout.trim();

Deno.test("a canary that breaks or dies after it has passed stops the roll-out", async () => {
  for (const harm of ["break", "kill"]) {
    using world = await fleet(4);
    const [n0] = world.daemons;
    const id = await send(n0, `${GUARD} -nodes n1,n2,n3 -stage-delay 1m -file c.json check`);
    await world.pass(50_000);
    const canary = named(world, changed(world)[0]);
    // A maintenance that has not begun exempts nothing.
    await n0.gcheck(`maintenance start -nodes ${canary.name} -from 22:00`);
    canary[harm]("nginx");
    await world.pass(3 * MINUTE);
    const { status, stdout } = await n0.gcheck(`results ${id}`);
    assertStringIncludes(
      stdout,
      `${canary.name} passed an earlier stage, but schedule web no longer`,
    );
    assertEquals([status, changed(world)], [1, [canary.name]]);
    assertEquals([(await n0.gcheck(`resume ${id}`)).status, world.repairs.length], [1, 1]);
    if (harm === "break") canary.fix("nginx");
    else await n0.gcheck(`maintenance start -nodes ${canary.name} -for 1h`);
    assertEquals([(await n0.gcheck(`resume ${id}`)).status, world.repairs.length], [0, 3]);
  }
});

Deno.test("members that are broken go first, also after a restart of the origin", async () => {
  for (const seed of [1, 2]) {
    using world = await fleet(4, seed);
    const [n0, ...members] = world.daemons;
    for (const each of members.slice(1)) each.break("nginx");
    const id = await send(n0, `${GUARD} -nodes n1,n2,n3 -stage-delay 20s -file c.json check`, {
      file: { ...repaired("nginx"), ...repaired("patch", { depends_on: "nginx" }) },
    });
    await world.passUntil(() => world.repairs.length > 0, MINUTE);
    await world.pass(25_000);
    await n0.start();
    await world.pass(3 * MINUTE);
    const { status, stdout } = await n0.gcheck(`results ${id}`);
    assertEquals([status, world.repairs.length, changed(world).indexOf("n1")], [0, 5, 4], stdout);
  }
});

Deno.test("members that are out of different services both go before a healthy one", async () => {
  using world = await fleet(4);
  const [n0, n1, n2] = world.daemons;
  await n0.addSchedule("db", "-every 24h", check("postgres"));
  n1.break("nginx");
  n2.break("postgres");
  const id = await send(n0, "-healthy web,db -nodes n1,n2,n3 -file c.json check", {
    file: { ...repaired("patch"), ...repaired("nginx"), ...repaired("postgres") },
  });
  await world.pass(2 * MINUTE);
  const { status, stdout } = await n0.gcheck(`results ${id}`);
  assertEquals([status, [...new Set(changed(world))].indexOf("n3")], [0, 2], stdout);
});

Deno.test("roll-outs and schedules that run together leave a member in service", async () => {
  const rollOut = (flags, name) => (origin) =>
    send(origin, `${GUARD} ${flags} -file c.json check`, { file: repaired(name) });
  const schedule = (name) => (origin) =>
    origin.addSchedule(name, `-every 1h ${GUARD}`, repaired(name));
  const cases = [
    { starts: [rollOut("", "patch")], repairs: 2 },
    { starts: [rollOut("", "patch"), rollOut("", "conf")], repairs: 4 },
    { starts: [rollOut("-nodes n0", "patch"), rollOut("-nodes n1", "conf")], repairs: 2 },
    { starts: [schedule("patch"), rollOut("", "conf")], repairs: 4 },
    { starts: [schedule("patch"), schedule("conf")], repairs: 4 },
  ];
  for (const [index, { starts, repairs }] of cases.entries()) {
    using world = await fleet(2);
    const balancer = balance(world);
    for (const each of world.daemons) each.break("conf");
    await Promise.all(starts.map((start, index) => start(world.daemons[index])));
    await world.passUntil(() => world.repairs.length === repairs, 5 * MINUTE, 1_000);
    await world.pass(30_000);
    const found = [balancer, world.repairs.length, drained(world)];
    assertEquals(found, [{ lost: 0, fewest: 1 }, repairs, []], `case ${index}`);
  }
});

Deno.test("a schedule drains one member at a time, also over a reboot", async () => {
  using world = await fleet(3);
  const [n0] = world.daemons;
  const flags = [...LEAP_DAY, "-drain", "10s", "-healthy", "web"];
  await n0.addSchedule("patches", flags, repaired("patch", { recheck: "1m" }));
  assertMatch((await n0.gcheck("schedule show patches")).stdout, /drain: +10s/);
  const balancer = balance(world);
  world.downMs = 150_000;
  for (const { machine } of world.daemons) machine.repairMs = () => 5_000;
  await n0.gcheck("schedule run patches");
  await world.passUntil(() => world.repairs.length === 1, MINUTE);
  const first = named(world, changed(world)[0]);
  await world.pass(1_000);
  first.cutPower();
  first.fix("patch");
  first.break("nginx");
  await world.pass(3_000);
  await first.start();
  await world.pass(40_000);
  assertEquals([drained(world), world.repairs.length], [[first.name], 1]);
  first.fix("nginx");
  await world.pass(8 * MINUTE);
  assertEquals([balancer, drained(world), world.repairs.length], [{ lost: 0, fewest: 2 }, [], 3]);
  // Neither the drained member nor the wait for its lease alerts.
  assertEquals(world.web.take().filter((text) => /\] web\/|no lease/.test(text)), []);
});

Deno.test("a member that fails after a scheduled repair stays drained, alerts and keeps its turn", async () => {
  using world = await fleet(3);
  const [n0] = world.daemons;
  world.downMs = Infinity;
  await n0.addSchedule("patches", [...LEAP_DAY, ...GUARD.split(" ")], PATCH.file);
  await n0.gcheck("schedule run patches");
  await world.pass(3 * MINUTE);
  const first = named(world, changed(world)[0]);
  await first.start();
  await world.pass(2 * MINUTE);
  assertEquals([drained(world), changed(world)], [[first.name], [first.name]]);
  assertStringIncludes(world.web.take().join(), "schedule web did not pass within 1m: nginx");

  // A later run that passes ends the drain. The repair of the next member does not help.
  first.fix("nginx");
  for (const { machine } of world.daemons) machine.repairHelps = false;
  await n0.gcheck("schedule run patches");
  await world.pass(3 * MINUTE);
  const [, second, third] = changed(world);
  assertEquals([drained(world), third], [[second], undefined]);
  assertStringIncludes((await n0.gcheck("status")).stdout, "a repair of schedule patches failed");

  await n0.gcheck(`maintenance end -nodes ${second}`);
  await world.pass(MINUTE);
  assertEquals(new Set(changed(world)).size, 3);
});

Deno.test("a schedule does not drain the last healthy member, and refuses what cannot work", async () => {
  using world = await fleet(2);
  const [n0, n1] = world.daemons;
  n1.break("nginx");
  n1.fix("patch");
  await n0.addSchedule("patches", `-every 1h ${GUARD}`, PATCH.file);
  await world.pass(MINUTE);
  assertStringIncludes(
    (await n0.gcheck("status -v")).stdout,
    "no other member of the target is healthy",
  );
  assertEquals([drained(world), changed(world)], [[], []]);
  n1.fix("nginx");
  await world.pass(2 * MINUTE);
  assertEquals([drained(world), changed(world)], [[], ["n0"]]);

  // Without -healthy, the schedule itself must pass.
  n1.break("motd");
  await n0.addSchedule("base", "-every 10s -drain 10s");
  await world.passUntil(() => drained(world).length > 0, MINUTE);
  await world.pass(MINUTE);
  assertEquals([drained(world), changed(world)], [[], ["n0", "n1"]]);

  for (
    const [flags, message] of [
      ["-healthy web", "flag -healthy needs -drain"],
      ["-drain 1s -healthy wbe", 'there is no schedule "wbe"'],
    ]
  ) {
    const refused = await n0.addSchedule("x", `-every 1m ${flags}`).catch((error) => `${error}`);
    assertStringIncludes(refused, message);
  }

  // In a fleet file, `healthy` may name a schedule that the same file adds, and none that it prunes.
  const of = { file: "c.json", every: "1m" };
  const first = { name: "site", schedules: { web: of } };
  await n0.gcheck("apply f.json", { input: first, file: check("ok") });
  const apply = (healthy) => {
    const input = { name: "site", schedules: { x: { ...of, drain: "1s", healthy }, y: of } };
    return n0.gcheck("apply f.json -prune", { input, file: check("ok") });
  };
  const pruned = await apply("web").catch((error) => ({ stderr: `${error}` }));
  assertStringIncludes(pruned.stderr, 'schedule x: flag -healthy: there is no schedule "web"');
  assertEquals((await apply("y")).status, 0);
});

Deno.test("a question for health neither starts nor displaces the repairs of a cron schedule", async () => {
  using world = await fleet(3);
  const [n0, n1] = world.daemons;
  await n0.addSchedule("leap", LEAP_DAY, repaired("patch", { severity: "warning" }));
  const ran = await n0.gcheck("-healthy leap -file c.json check", { file: check("nginx") });
  n1.cutPower();
  n1.machine.inspections.set("is-system-running", "starting");
  await n1.start();
  await world.until(n1.daemon.schedules.checkHealth("leap"), MINUTE);
  n1.machine.inspections.set("is-system-running", "running");
  await world.pass(MINUTE);
  assertEquals([ran.status, world.repairs.filter(({ check }) => check === "patch")], [0, []]);

  // The members are asked all the time, also when their run is due and while they wait for a lease.
  const minute = (new Date(world.operator.host.clock.wallMs()).getUTCMinutes() + 1) % 60;
  await n0.addSchedule("hourly", ["-cron", `${minute} * * * *`, "-max-repairing", "1"], PATCH.file);
  for (const { machine } of world.daemons) machine.repairMs = () => 25_000;
  const isPatched = () => world.daemons.every(({ machine }) => !machine.broken.has("patch"));
  for (const untilMs = world.nowMs + 5 * MINUTE; world.nowMs < untilMs && !isPatched();) {
    for (const { daemon } of world.daemons) void daemon.schedules.checkHealth("hourly");
    await world.pass(1_000);
  }
  assert(isPatched());
});

Deno.test("the roll-out of a forgotten origin ends its running action, and starts no other", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, n1, n2] = world.daemons;
  for (const each of [n1, n2]) {
    each.break("old", "new");
    each.machine.repairMs = () => 25_000;
  }
  const line = "-nodes n1,n2 -batch-size 1 -file c.json check";
  const id = await send(n0, line, { file: repaired("old") });
  await world.pass(1_000);
  await n0.shutDown();
  assertEquals((await n1.gcheck("forget n0")).status, 0);
  await world.pass(MINUTE);
  for (const each of [n1, n2]) await each.start({ peers: [n1.peer] });
  await world.pass(10_000);
  await n0.start({ peers: [n1.peer] });
  await world.pass(3 * MINUTE);
  assertEquals(world.repairs.map(({ startMs, endMs }) => Math.round(endMs - startMs)), [25_000]);
  assertStringIncludes((await n0.gcheck(`results ${id}`)).stdout, "cancelled");
  assertEquals((await n0.gcheck(line, { file: repaired("new") })).status, 0);
});

Deno.test("of two members that want to drain at once, the one with the lower name goes first", async () => {
  for (const seed of [1, 2, 3, 4]) {
    using world = await fleet(2, seed);
    const balancer = balance(world);
    for (const { machine } of world.daemons) {
      // Each test of health ends on a full five seconds, and so on both members together.
      const look = machine.fileStatus.bind(machine);
      machine.fileStatus = async (path, call) => {
        const slowMs = path.endsWith("nginx") ? 5_000 - world.nowMs % 5_000 : 0;
        await new Promise((resolve) => world.network.schedule.after(slowMs, resolve));
        return look(path, call);
      };
    }
    await Promise.all(
      world.daemons.map((each) => send(each, `${GUARD} -nodes ${each.name} -file c.json check`)),
    );
    await world.passUntil(() => world.repairs.length === 2, 2 * MINUTE, 1_000);
    assertEquals([changed(world), balancer], [["n0", "n1"], { lost: 0, fewest: 1 }], `${seed}`);
  }
});
