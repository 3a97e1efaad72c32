import { assert, assertEquals, assertRejects } from "@std/assert";
import { DaemonWorld, mostAtOnce } from "../../../tests/sim/simulator/daemons.ts";
import { checkNamed } from "../../../tests/support/samples/batches.ts";
import { UsageError } from "../../base/errors.ts";
import { DEFINITIONS, encodeDefinition, SCHEDULES_MAX } from "./definition.ts";
import { CATCH_UP_MAX_MS } from "../../gossip/replication/catch_up.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const ONE_AT_A_TIME = "-max-repairing 1 -arbiters n0,n1,n2";

async function worldWith(size, flags = "-every 10s") {
  const world = await DaemonWorld.of(size);
  await world.daemons[0].addSchedule("base", flags);
  await world.pass(2_000);
  return world;
}

Deno.test("a new schedule runs at once, and then spread over its interval", async () => {
  using world = await worldWith(16, "-every 20s");
  assert(world.daemons.every(({ runs }) => runs.length === 1));
  await world.pass(MINUTE);
  const times = world.daemons.map(({ runs }) => runs.slice(-2).map(({ atMs }) => atMs));
  assert(times.every(([one, next]) => Math.abs(next - one - 20_000) <= 1));
  assertEquals(new Set(times.map(([one]) => Math.floor(one % 20_000 / 5_000))).size, 4);
});

Deno.test("a long repair starts once, and no run is made up for after it or after a stop", async () => {
  using world = await worldWith(1, "-every 1s");
  const [node] = world.daemons;
  node.machine.repairMs = () => 20_000;
  node.break("motd");
  await world.pass(25_000);
  node.kill();
  await world.pass(HOUR);
  await node.start();
  await world.pass(3_000);
  assertEquals(world.repairs.length, 1);
  const starts = [...new Set(node.runs.map(({ atMs }) => atMs))].sort((a, b) => a - b);
  assert(starts.slice(1).every((atMs, index) => atMs >= starts[index] + 500), starts.join());
});

Deno.test("a clock that jumps neither stops an interval nor hurries it", async () => {
  using world = await worldWith(1);
  const [node] = world.daemons;
  for (const offsetMs of [-1e10, 1e10, -3_000, 0]) {
    const before = node.runs.length;
    node.setClock(offsetMs);
    await world.pass(100_000);
    assert(Math.abs(node.runs.length - before - 10) <= 1);
  }
});

Deno.test("cron runs in its zone, once even if the clock is set back or the node restarts", async () => {
  using world = await worldWith(1, ["-cron", "30 1 * * *", "-time-zone", "Europe/Berlin"]);
  const [node] = world.daemons;
  await world.pass(0.6 * HOUR);
  node.setClock(-HOUR);
  await world.pass(HOUR);
  await node.start();
  await world.pass(HOUR);
  assertEquals(node.runs.map(({ atMs }) => new Date(atMs).toISOString().slice(11, 16)), ["00:30"]);
});

Deno.test("a cron schedule is overdue after a time that has passed, not over a weekend", async () => {
  using world = await worldWith(1, ["-cron", "0 9 * * 1-5"]);
  const [node] = world.daemons;
  const overdueHours = (hours) => {
    node.setClock(hours * HOUR);
    return Math.round(node.daemon.schedules.overdueAfterMs("base") / HOUR);
  };
  // A world begins on a Wednesday at 00:00 UTC.
  assertEquals([overdueHours(5 * 24 + 8), overdueHours(5 * 24 + 10)], [71, 1]);
});

Deno.test("pause stops the runs, run starts one, and a late node does not follow it", async () => {
  using world = await worldWith(3, "-every 2m");
  const [n0, n1, n2] = world.daemons;
  const counts = () => world.daemons.map(({ runs }) => runs.length);
  await n0.gcheck("schedule pause base");
  world.partition([n2]);
  await n1.gcheck("schedule run base");
  await world.pass(10 * MINUTE);
  world.heal();
  const n3 = await world.add();
  await world.pass(3 * MINUTE);
  assertEquals(counts(), [2, 2, 1, 0]);
  await n3.gcheck("schedule resume base");
  await world.pass(1_000);
  assertEquals(counts(), [3, 3, 2, 1]);
});

Deno.test("a change of tags changes which schedules apply", async () => {
  using world = await worldWith(1, "-every 10s -target role=web");
  const [node] = world.daemons;
  for (const [role, runs] of [["db", 0], ["web", 1], ["db", 1]]) {
    await node.gcheck(`tags set role=${role}`);
    await world.pass(role === "web" ? 1_000 : MINUTE);
    assertEquals(node.runs.length, runs);
  }
});

Deno.test("a node that starts alone checks, and repairs only after a peer or a wait", async () => {
  using world = await worldWith(3);
  const [first, returning, isolated] = world.daemons;
  for (const node of [returning, isolated]) node.kill();
  await first.gcheck("schedule remove base");
  await world.pass(MINUTE);
  world.partition([returning], [isolated]);
  for (const node of [returning, isolated]) {
    node.break("motd");
    await node.start();
  }
  await world.pass(CATCH_UP_MAX_MS - 2 * MINUTE);
  assertEquals([returning.held, isolated.held], ["not_synced", "not_synced"]);
  world.heal();
  world.partition([isolated]);
  await world.pass(3 * MINUTE);
  assertEquals((await returning.status()).schedules, []);
  assertEquals(world.repairs.map(({ node }) => node), [isolated.name]);
});

Deno.test("a repair that does not help backs off, and stops at -max-repairs", async () => {
  using world = await worldWith(1, "-every 1m");
  const [node] = world.daemons;
  node.machine.repairHelps = false;
  await world.pass(2 * MINUTE);
  node.break("motd");
  await world.pass(2 * MINUTE);
  assertEquals(node.held, "back_off");
  await world.pass(30 * MINUTE);
  const minutes = world.repairs.map(({ startMs }) =>
    Math.round((startMs - world.repairs[0].startMs) / MINUTE)
  );
  assertEquals([minutes, node.held], [[0, 2, 6], "max_repairs"]);
  node.setClock(24 * HOUR);
  await node.start();
  await world.pass(10 * MINUTE);
  assertEquals([world.repairs.length, node.held], [3, "max_repairs"]);
  await world.pass(HOUR);
  assert(world.repairs.length > 3);
});

Deno.test("nothing is repaired under a silence, or if the start cannot be stored", async () => {
  using world = await worldWith(2);
  const [silenced, full] = world.daemons;
  await silenced.gcheck("silence add -for 1h -nodes n0");
  full.disk.failure = () => "the disk is full";
  for (const node of world.daemons) node.break("motd");
  await world.pass(MINUTE);
  assertEquals([world.repairs, silenced.held], [[], "silence"]);
});

Deno.test("members take turns, without waiting for the next interval", async () => {
  using world = await DaemonWorld.of(8);
  for (const node of world.daemons) node.break("motd");
  await world.daemons[0].addSchedule("base", `-every 24h ${ONE_AT_A_TIME}`);
  await world.pass(3 * MINUTE);
  assertEquals([mostAtOnce(world.repairs), world.repairs.length], [1, 8]);
});

Deno.test("the side of a partition without a majority of the voters only checks", async () => {
  using world = await worldWith(5, `-every 10s ${ONE_AT_A_TIME}`);
  const minority = world.daemons.slice(2);
  world.partition(minority);
  for (const node of world.daemons) node.break("motd");
  await world.pass(2 * MINUTE);
  assertEquals(world.repairs.map(({ node }) => node).sort(), ["n0", "n1"]);
  assertEquals(minority.map(({ held }) => held), Array(3).fill("no_lease"));
});

Deno.test("a repair that takes its node down halts all others until resume", async () => {
  using world = await worldWith(6, `-every 10s ${ONE_AT_A_TIME} -max-failures 1`);
  const [, , , victim, ...others] = world.daemons;
  victim.break("motd");
  await world.passUntil(() => world.repairs.length > 0, MINUTE);
  victim.cutPower();
  for (const node of others) node.break("motd");
  await world.pass(3 * MINUTE);
  assertEquals([world.repairs.length, others[0].held], [1, "halted"]);
  assertEquals((await others[1].status()).schedules[0].haltedBy, [victim.name]);
  await others[0].gcheck("schedule resume base");
  await world.pass(MINUTE);
  assert(others.every(({ machine }) => machine.broken.size === 0));
});

Deno.test("what a node stores does not grow with its repairs", async () => {
  using world = await worldWith(3, `-every 10s -repair-window 1m ${ONE_AT_A_TIME}`);
  const afterRounds = async (rounds) => {
    for (let round = 0; round < rounds; round++) {
      for (const node of world.daemons) node.break("motd");
      await world.pass(MINUTE);
    }
    return world.daemons[0].stored("schedules.").records;
  };
  const early = await afterRounds(1);
  assert(await afterRounds(4) <= early + 1);
  assertEquals(world.repairs.length, 15);
});

Deno.test("a schedule beyond a limit is refused with the limit", async () => {
  using world = await DaemonWorld.of(1);
  const definitions = world.daemons[0].daemon.replication.find(DEFINITIONS);
  // `gcheck` refuses most of these itself.
  const add = (changes, name = "base") =>
    definitions.write(
      name,
      encodeDefinition({
        timing: { type: "every", everyMs: HOUR },
        target: {},
        brakes: { maxRepairs: 3, repairWindowMs: HOUR, arbiters: [] },
        alertAfter: 2,
        checks: [checkNamed("a")],
        ...changes,
      }),
    );
  const refused = async (added, message) => {
    await Promise.all([assertRejects(() => added, UsageError, message), world.pass(100)]);
  };
  const cron = (cron, zone = "UTC") => ({ timing: { type: "cron", cron, zone } });
  await refused(add({ timing: { type: "every", everyMs: 999 } }), "at least 1000");
  await refused(add(cron("61 * * * *")), "is not a cron expression");
  await refused(add(cron("@daily", "Mars/Olympus")), "unknown time zone");
  await refused(add({}, "a/b"), "is not a valid schedule name");
  for (let index = 0; index < SCHEDULES_MAX; index++) void add({}, `s${index}`);
  await world.pass(1_000);
  await refused(add({}, "more"), "there are 100 schedules; maximum 100");
});

Deno.test("the history has a dependent after the repair that it has waited for", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const check = (name, more) => ({ [name]: { type: "file_exists", path: `/${name}`, ...more } });
  node.machine.repairMs = () => 500;
  node.break("cache", "app", "disk");
  await node.addSchedule("base", "-every 24h", {
    ...check("cache", { action: "repair cache" }),
    ...check("app", { depends_on: ["cache"] }),
    ...check("disk"),
  });
  await world.pass(MINUTE);
  const { events } = await node.history();
  assertEquals(
    events.filter(({ result }) => result).map(({ type, result }) => `${type} ${result.check}`)
      .filter((each) => each !== "change cache"),
    ["change disk", "repair cache", "change app"],
  );
});
