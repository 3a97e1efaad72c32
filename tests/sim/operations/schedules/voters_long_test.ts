/** The voters of a schedule follow the fleet, and keep the bounds on repairs meanwhile. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { REPLACE_AFTER_MS } from "../../../../lib/operations/schedules/succession.ts";
import { DaemonWorld, mostAtOnce, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const ONE_AT_A_TIME = "-every 20s -max-repairing 1";
const SLOW = repaired("motd", { action_timeout: "3m" });

async function worldWith(size, flags = ONE_AT_A_TIME, file = repaired("motd")) {
  const world = await DaemonWorld.of(size);
  await world.daemons[0].addSchedule("base", flags, file);
  await world.pass(5_000);
  return world;
}

async function shown(daemon) {
  const { stdout } = await daemon.gcheck("schedule list -output json");
  return JSON.parse(stdout).schedules[0];
}

/** The daemons that are voters, and the others that run. */
async function roles(world) {
  const { arbiters } = await shown(world.running[0]);
  const others = world.running.filter(({ name }) => !arbiters.includes(name));
  return [world.daemons.filter(({ name }) => arbiters.includes(name)), others];
}

const join = (world, settings = {}) =>
  world.add(undefined, { peers: world.running.map(({ peer }) => peer), ...settings });

async function retire(world, daemon) {
  await daemon.shutDown();
  await world.pass(2_000);
  const { stderr } = await world.running[0].gcheck(`forget ${daemon.name}`);
  await world.pass(10_000);
  return stderr;
}

async function assertRepairs(world, daemon) {
  daemon.break("motd");
  await world.passUntil(() => daemon.machine.broken.size === 0, 2 * MINUTE, 1_000);
}

Deno.test("forgotten voters are replaced, and a repair that runs meanwhile keeps its slot", async () => {
  using world = await worldWith(3, `${ONE_AT_A_TIME} -target role=web`, SLOW);
  const first = [...world.daemons];
  const web = { tags: new Map([["role", "web"]]) };
  const [slow, waiting] = [await join(world, web), await join(world, web)];
  slow.machine.repairMs = () => 2 * MINUTE;
  slow.break("motd");
  await world.passUntil(() => world.repairs.length > 0, MINUTE);
  waiting.break("motd");
  for (const daemon of first) {
    await join(world);
    assertEquals(await retire(world, daemon), "");
  }
  const { arbiters, state } = await shown(slow);
  assertEquals(
    [arbiters, state, world.repairs.length],
    [["n3", "n4", "n5", "n6", "n7"], "active", 1],
  );
  await assertRepairs(world, waiting);
  assertEquals(mostAtOnce(world.repairs), 1);
});

Deno.test("a chosen voter is replaced after ten minutes, and a named one stays", async () => {
  using world = await worldWith(4);
  const [[gone, ...rest], [spare]] = await roles(world);
  const names = (daemons) => daemons.map(({ name }) => name).sort();
  await spare.addSchedule("named", `${ONE_AT_A_TIME} -arbiters ${names([gone, ...rest])}`);
  gone.cutPower();
  await world.pass(REPLACE_AFTER_MS - MINUTE);
  assertEquals((await shown(spare)).missing_arbiters, [gone.name]);
  await world.pass(2 * MINUTE);
  const { schedules } = JSON.parse((await spare.gcheck("schedule list -output json")).stdout);
  assertEquals(schedules.map(({ arbiters }) => arbiters), [
    names([...rest, spare]),
    names([gone, ...rest]),
  ]);
  assertMatch(
    (await spare.gcheck(`forget ${gone.name}`)).stderr,
    /^[^\n]*schedule named keeps n\d among its voters: deploy it with other[^\n]*\n$/,
  );
  await spare.addSchedule("named", `${ONE_AT_A_TIME} -arbiters auto`);
  await world.pass(10_000);
  assertStringIncludes(
    (await spare.gcheck("schedule show named")).stdout,
    `arbiters: ${names([...rest, spare])}\n`,
  );
});

Deno.test("the voters grow with the cluster, and the same add changes nothing", async () => {
  using world = await worldWith(1);
  for (const size of [1, 3, 3, 5, 5]) {
    await join(world);
    await world.pass(10_000);
    assertEquals((await shown(world.daemons[0])).arbiters.length, size);
  }
  for (const flags of [ONE_AT_A_TIME, `${ONE_AT_A_TIME} -arbiters auto`]) {
    await world.daemons[0].addSchedule("base", flags);
    assertEquals((await shown(world.daemons[0])).version, 1);
  }
});

Deno.test("a voter that has lost its state votes only when it has the leases again", async () => {
  using world = await worldWith(3, `${ONE_AT_A_TIME} -arbiters n0,n1,n2`, SLOW);
  const [holder, wiped, unaware] = world.daemons;
  holder.machine.repairMs = () => 170_000;
  world.partition([unaware]);
  holder.break("motd");
  await world.passUntil(() => world.repairs.length > 0, MINUTE);
  wiped.wipe();
  world.heal();
  world.partition([holder]);
  await wiped.start({ peers: [unaware.peer] });
  unaware.break("motd");
  await world.pass(90_000);
  const blocked = await shown(unaware);
  assertEquals([blocked.state, blocked.missing_arbiters], ["blocked", ["n0", "n1"]]);
  world.heal();
  await world.passUntil(async () => !(await shown(unaware)).missing_arbiters, MINUTE, 2_000);
  world.partition([holder]);
  await world.pass(10_000);
  assertEquals(world.repairs.length, 1);
  await world.pass(3 * MINUTE);
  assertEquals(world.repairs.length, 1);
  world.heal();
  await assertRepairs(world, unaware);
  assertEquals(mostAtOnce(world.repairs), 1);
});

Deno.test("a voter that was away from the beginning does not count as one that has lost its state", async () => {
  using world = await DaemonWorld.of(3);
  const [holder, wiped, away] = world.daemons;
  world.partition([away]);
  await holder.addSchedule("base", `${ONE_AT_A_TIME} -arbiters n0,n1,n2`, SLOW);
  holder.machine.repairMs = () => 170_000;
  await world.pass(30_000);
  holder.break("motd");
  await world.passUntil(() => world.repairs.length > 0, MINUTE);
  wiped.wipe();
  await wiped.start({ peers: [holder.peer] });
  await world.pass(10_000);
  world.heal();
  await world.passUntil(async () => !(await shown(holder)).missing_arbiters, MINUTE, 2_000);
  world.partition([holder]);
  away.break("motd");
  await world.pass(MINUTE);
  assertEquals(world.repairs.length, 1);
  world.heal();
  await world.pass(2 * MINUTE);
  await assertRepairs(world, away);
  assertEquals(mostAtOnce(world.repairs), 1);
});

Deno.test("a lost majority is shown before a repair is needed, and -arbiters ends it", async () => {
  for (const [arbiters, loss] of [["auto", "wipe"], ["auto", "kill"], ["n0,n1,n2", "wipe"]]) {
    const flags = `${ONE_AT_A_TIME} -arbiters ${arbiters}`;
    using world = await worldWith(3, flags);
    const [left, ...lost] = world.daemons;
    for (const daemon of lost) daemon[loss]();
    if (loss === "wipe") { for (const daemon of lost) await daemon.start(); }
    await world.pass(MINUTE);
    const note = "repairs of base are blocked: no quorum, because 2 of 3 voters";
    for (const command of ["status", "schedule list", "schedule show base"]) {
      assertStringIncludes((await left.gcheck(command)).stdout, note);
    }
    await left.addSchedule("base", ONE_AT_A_TIME);
    assertEquals((await shown(left)).state, "blocked");
    // As the status advises.
    const file = repaired("motd");
    const deployed = await left.gcheck(`deploy base.json -arbiters ${arbiters}`, { file });
    assertEquals(deployed.status, loss === "kill" ? 3 : 0, deployed.stdout + deployed.stderr);
    await assertRepairs(world, left);
    assertEquals((await shown(left)).state, "active");
  }
});

Deno.test("a voter that has missed a release halts nothing", async () => {
  using world = await worldWith(4, `${ONE_AT_A_TIME} -max-failures 1 -arbiters n0,n1,n2`);
  const [n0, n1, deaf, worker] = world.daemons;
  worker.machine.repairMs = () => 5_000;
  worker.break("motd");
  await world.passUntil(() => world.repairs.length > 0, MINUTE);
  world.partition([deaf]);
  await world.pass(20_000);
  // The holder cannot repeat its release.
  worker.cutPower();
  await world.pass(3 * MINUTE);
  world.heal();
  await world.pass(2 * MINUTE);
  n0.cutPower();
  await assertRepairs(world, n1);
  assertEquals((await shown(deaf)).state, "active");
});

Deno.test("failed repairs count on under other voters, also one that took its member down", async () => {
  // The member that stays down keeps one slot.
  using world = await worldWith(3, "-every 20s -max-repairing 2 -max-failures 3");
  const first = [...world.daemons];
  const workers = [];
  while (workers.length < 4) workers.push(await join(world));
  for (const { machine } of workers) machine.repairHelps = false;
  for (const [index, worker] of workers.slice(0, 2).entries()) {
    worker.break("motd");
    await world.passUntil(() => worker.machine.repairs.length > 0, 2 * MINUTE);
    if (index === 0) worker.cutPower();
  }
  await world.pass(15_000);
  workers[1].fix("motd");
  for (const daemon of first) {
    await join(world);
    await retire(world, daemon);
  }
  await world.pass(2 * MINUTE);
  for (const worker of workers.slice(2)) worker.break("motd");
  await world.pass(3 * MINUTE);
  const { halted_by: haltedBy } = await shown(workers[1]);
  assert(haltedBy.length === 3 && haltedBy.includes(workers[0].name));
  assertEquals(new Set(world.repairs.map(({ node }) => node)).size, 3);
});

Deno.test("a repair that took its member down counts as failed when that is forgotten", async () => {
  using world = await worldWith(3, `${ONE_AT_A_TIME} -max-failures 2`, SLOW);
  const workers = [];
  while (workers.length < 3) workers.push(await join(world));
  for (const worker of workers) {
    worker.machine.repairMs = () => MINUTE;
    worker.break("motd");
    await world.pass(30_000);
    worker.cutPower();
    await world.pass(20_000);
    await world.daemons[0].gcheck(`forget ${worker.name}`);
  }
  await world.pass(2 * MINUTE);
  assertEquals(world.repairs.map(({ node }) => node), ["n3", "n4"]);
  assertEquals((await shown(world.daemons[0])).halted_by, ["n3", "n4"]);
  await world.daemons[0].gcheck("schedule resume base");
  await assertRepairs(world, world.daemons[1]);
});

Deno.test("a change is finished by others, wherever the voter that began it is killed", async () => {
  for (const step of ["seal", "copy", "accept"]) {
    using world = await worldWith(6, ONE_AT_A_TIME, SLOW);
    const [[gone, ...rest], [spare]] = await roles(world);
    let killed;
    for (const daemon of rest) {
      let hasSealed = false;
      daemon.callsPass = ({ method }) => {
        hasSealed ||= method === "arbiters.seal";
        if (!hasSealed || method !== `arbiters.${step}` || killed) return true;
        killed = daemon;
        // Its calls are sent, and no answer has come yet.
        world.operator.after(0, () => daemon.kill());
        return true;
      };
    }
    spare.machine.repairMs = () => MINUTE;
    spare.break("motd");
    await world.passUntil(() => world.repairs.length > 0, MINUTE);
    await retire(world, gone);
    const waiting = rest.find((daemon) => daemon !== killed);
    await assertRepairs(world, waiting);
    const { arbiters, missing_arbiters } = await shown(waiting);
    assertEquals([arbiters.includes(spare.name), missing_arbiters], [true, [killed.name]], step);
    assertEquals(mostAtOnce(world.repairs), 1);
  }
});

Deno.test("an ephemeral member is a voter only while no other can be", async () => {
  using world = await DaemonWorld.of(3, { settings: { ephemeral: true } });
  const [n0] = world.daemons;
  await n0.addSchedule("base", ONE_AT_A_TIME);
  assertEquals((await shown(n0)).arbiters, ["n0", "n1", "n2"]);
  await join(world, { ephemeral: false });
  await world.pass(20_000);
  assertEquals((await shown(n0)).arbiters, ["n3"]);
  await n0.addSchedule("another", ONE_AT_A_TIME);
  assertEquals((await shown(n0)).arbiters, ["n3"]);
});

Deno.test("a member with a full disk gets no seat, and a voter with one says so", async () => {
  using world = await worldWith(5, ONE_AT_A_TIME);
  const [gone, worker, ...rest] = world.daemons;
  const [full, good] = [await join(world), await join(world)];
  await world.pass(15_000);
  full.disk.failure = () => "full";
  await retire(world, gone);
  assertEquals((await shown(worker)).arbiters, ["n1", "n2", "n3", "n4", good.name]);
  for (const { disk } of [...rest, good]) disk.failure = () => "full";
  worker.break("motd");
  await world.pass(30_000);
  assertMatch((await worker.gcheck("status")).stdout, /grants a lease; n\d cannot store it: /);
});

Deno.test("a voter that has missed a release learns of it from another, if the holder is down", async () => {
  using world = await worldWith(3, ONE_AT_A_TIME, repaired("motd", { action_timeout: "1h" }));
  const [n0, n1, n2] = world.daemons;
  n2.machine.repairMs = () => 10_000;
  n2.break("motd");
  await world.passUntil(() => world.repairs.length > 0, MINUTE);
  await world.pass(2_000);
  n1.kill();
  await world.pass(20_000);
  await n0.start();
  await world.pass(10_000);
  n2.cutPower();
  await n1.start();
  await assertRepairs(world, n0);
  assertEquals(mostAtOnce(world.repairs), 1);
});
