import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { CHECK, FILE, ScheduleWorld, START_MS } from "../../tests/sim/simulator/schedule_world.ts";
import { UsageError } from "../base/errors.ts";
import { SCHEDULES_MAX } from "./definition.ts";
import { SYNC_WAIT_MS } from "./schedules.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const USELESS = [{ ...CHECK, action: "true" }];
const ARBITERS = ["n0", "n1", "n2"];
const ONE_AT_A_TIME = { maxRepairing: { type: "count", count: 1 }, arbiters: ARBITERS };
const every = (everyMs) => ({ type: "every", everyMs });
const cron = (cron, zone = "UTC") => ({ type: "cron", cron, zone });

async function worldWith(size, changes = {}) {
  const world = new ScheduleWorld(size);
  void world.nodes[0].add(changes);
  await world.pass(2_000);
  return world;
}

Deno.test("a new schedule runs at once, and then spread over its interval", async () => {
  const world = await worldWith(30, { timing: every(MINUTE) });
  assert(world.nodes.every(({ runs }) => runs.length === 1));
  await world.pass(3 * MINUTE);
  const times = world.nodes.map(({ runs }) => runs.slice(-2).map(({ atMs }) => atMs));
  assert(times.every(([one, next]) => next - one === MINUTE));
  assertEquals(new Set(times.map(([one]) => Math.floor(one % MINUTE / 15_000))).size, 4);
});

Deno.test("runs do not overlap, and none is made up for after a long run or a stop", async () => {
  const world = await worldWith(1, { timing: every(1_000) });
  const [node] = world.nodes;
  world.actionMs = () => 20_000;
  node.break();
  await world.pass(25_000);
  node.crash();
  await world.pass(HOUR);
  node.start();
  await world.pass(3_000);
  assertEquals(world.actions.length, 1);
  for (const [index, { atMs }] of node.runs.slice(1).entries()) {
    assert(atMs >= node.runs[index].atMs + Math.max(500, node.runs[index].durationMs));
  }
});

Deno.test("a clock that jumps neither stops an interval nor hurries it", async () => {
  const world = await worldWith(1);
  for (const offsetMs of [-1e10, 1e10, -3_000, 0]) {
    const before = world.nodes[0].runs.length;
    world.nodes[0].wallOffsetMs = offsetMs;
    await world.pass(100_000);
    assert(Math.abs(world.nodes[0].runs.length - before - 10) <= 1);
  }
});

Deno.test("cron runs in its zone, once even if the clock is set back or the node restarts", async () => {
  const world = await worldWith(1, { timing: cron("30 4 * * *", "Europe/Berlin") });
  const [node] = world.nodes;
  await world.pass(3.6 * HOUR);
  node.wallOffsetMs = -HOUR;
  await world.pass(HOUR);
  node.start();
  await world.pass(HOUR);
  assertEquals(node.runs.map(({ atMs }) => Math.floor((atMs - START_MS) / MINUTE)), [210]);
});

Deno.test("a cron schedule is overdue after a time that has passed, not over a weekend", async () => {
  const world = await worldWith(1, { timing: cron("0 9 * * 1-5") });
  const overdueHours = (hours) => {
    world.nodes[0].wallOffsetMs = hours * HOUR;
    return Math.round(world.nodes[0].session.schedules.overdueAfterMs("base") / HOUR);
  };
  assertEquals([overdueHours(5 * 24 + 8), overdueHours(5 * 24 + 10)], [71, 1]);
});

Deno.test("pause stops the runs, run starts one, and a late node does not follow it", async () => {
  const world = await worldWith(3, { timing: every(HOUR) });
  const counts = () => world.nodes.map(({ runs }) => runs.length);
  world.nodes[0].control("pause");
  await world.pass(MINUTE);
  world.nodes[2].side = 1;
  world.nodes[1].control("run");
  await world.pass(10 * MINUTE);
  world.nodes[2].side = 0;
  world.join();
  await world.pass(HOUR);
  assertEquals(counts(), [2, 2, 1, 0]);
  world.nodes[3].control("resume");
  await world.pass(1_000);
  assertEquals(counts(), [3, 3, 2, 1]);
});

Deno.test("a change of tags changes which schedules apply", async () => {
  const world = await worldWith(1, { target: { where: "role=web" } });
  const [node] = world.nodes;
  for (const [role, runs] of [["db", 0], ["web", 1], ["db", 1]]) {
    node.tags.set("role", role);
    node.session.schedules.refresh();
    await world.pass(role === "web" ? 1_000 : MINUTE);
    assertEquals(node.runs.length, runs);
  }
});

Deno.test("a node that starts alone checks, and repairs only after a peer or a wait", async () => {
  const world = await worldWith(3);
  const [first, returning, isolated] = world.nodes;
  for (const node of [returning, isolated]) node.crash();
  first.remove();
  await world.pass(MINUTE);
  for (const [index, node] of [returning, isolated].entries()) {
    Object.assign(node, { side: index + 1 }).break();
    node.start();
  }
  await world.pass(SYNC_WAIT_MS - MINUTE);
  assertEquals([returning.held, isolated.held], ["not_synced", "not_synced"]);
  returning.side = 0;
  await world.pass(2 * MINUTE);
  assertEquals(returning.session.schedules.list(), []);
  assertEquals(world.actions.map(({ node }) => node), [isolated.name]);
});

Deno.test("a repair that does not help backs off, and stops at -max-repairs", async () => {
  const world = await worldWith(1, { timing: every(MINUTE), checks: USELESS });
  const [node] = world.nodes;
  await world.pass(2 * MINUTE);
  node.break();
  await world.pass(2 * MINUTE);
  assertEquals(node.held, "back_off");
  await world.pass(30 * MINUTE);
  const minutes = () =>
    world.actions.map(({ startMs }) => (startMs - world.actions[0].startMs) / MINUTE);
  assertEquals([minutes(), node.held], [[0, 2, 6], "max_repairs"]);
  node.wallOffsetMs = 24 * HOUR;
  node.start();
  await world.pass(10 * MINUTE);
  assertEquals([world.actions.length, node.held], [3, "max_repairs"]);
  await world.pass(HOUR);
  assert(world.actions.length > 3);
});

Deno.test("nothing is repaired under a silence, or if the start cannot be stored", async () => {
  const world = await worldWith(2);
  Object.assign(world.nodes[0], { isSilenced: true }).break();
  Object.assign(world.nodes[1], { isDiskFull: true }).break();
  await world.pass(MINUTE);
  assertEquals([world.actions, world.nodes[0].held], [[], "silence"]);
});

Deno.test("members take turns, without waiting for the next interval", async () => {
  const world = new ScheduleWorld(8);
  for (const node of world.nodes) node.break();
  void world.nodes[0].add({ timing: every(24 * HOUR), brakes: ONE_AT_A_TIME });
  await world.pass(3 * MINUTE);
  assertEquals([world.mostAtOnce, world.actions.length], [1, 8]);
});

Deno.test("the side of a partition without a majority of the arbiters only checks", async () => {
  const world = await worldWith(5, { brakes: ONE_AT_A_TIME });
  for (const [index, node] of world.nodes.entries()) {
    Object.assign(node, { side: index < 2 ? 0 : 1 }).break();
  }
  await world.pass(2 * MINUTE);
  assertEquals(world.actions.map(({ node }) => node).sort(), ["n0", "n1"]);
  assertEquals(world.nodes.slice(2).map(({ held }) => held), Array(3).fill("no_lease"));
});

Deno.test("a repair that takes its node down halts all others until resume", async () => {
  const world = await worldWith(6, { brakes: { ...ONE_AT_A_TIME, maxFailures: 1 } });
  const [, , , victim, ...others] = world.nodes;
  victim.break();
  while (world.actions.length === 0) await world.pass(100);
  victim.crash();
  for (const node of others) node.break();
  await world.pass(10 * MINUTE);
  assertEquals([world.actions.length, others[0].held], [1, "halted"]);
  assertEquals(others[1].session.schedules.list()[0].haltedBy, [victim.name]);
  others[0].control("resume");
  await world.pass(MINUTE);
  assert(others.every(({ machine }) => machine.files.has(FILE)));
});

Deno.test("what a node stores does not grow with its repairs", async () => {
  const world = await worldWith(3, { timing: every(10 * MINUTE), brakes: ONE_AT_A_TIME });
  const afterHours = async (hours) => {
    for (let hour = 0; hour < hours; hour++) {
      for (const node of world.nodes) node.break();
      await world.pass(HOUR);
    }
    return world.nodes[0].stored.records;
  };
  const early = await afterHours(1);
  assert(await afterHours(4) <= early + 1);
});

Deno.test("a schedule beyond a limit is refused with the limit", async () => {
  const world = new ScheduleWorld(1);
  const [node] = world.nodes;
  const refused = async (added, message) => {
    await Promise.all([assertRejects(() => added, UsageError, message), world.pass(100)]);
  };
  const large = Array.from(
    { length: 5 },
    (_, index) => ({ ...CHECK, name: `c${index}`, action: "x".repeat(60_000) }),
  );
  assertThrows(() => node.add({ checks: large }), UsageError, "maximum 262144");
  await refused(node.add({ timing: every(999) }), "at least 1000");
  await refused(node.add({ timing: cron("61 * * * *") }), "is no cron expression");
  await refused(node.add({ timing: cron("@daily", "Mars/Olympus") }), "unknown time zone");
  await refused(node.add({}, "a/b"), "is no name for a schedule");
  for (let index = 0; index < SCHEDULES_MAX; index++) void node.add({}, `s${index}`);
  await world.pass(1_000);
  await refused(node.add({}, "more"), "there are 100 schedules; maximum 100");
});
