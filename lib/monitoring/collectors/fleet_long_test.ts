import { assert, assertEquals, assertLess, assertMatch, assertStringIncludes } from "@std/assert";
import {
  check,
  DaemonWorld,
  repaired,
  type WorldDaemon,
} from "../../../tests/sim/simulator/daemons.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { memoryRecords } from "../../daemon/journal/records.ts";
import { EventLog, HISTORY_KEPT_MS, HISTORY_MAX_EVENTS } from "./event_log.ts";

const MINUTE_MS = 60_000;
const CHECKS = { ...check("motd"), ...repaired("disk") };

/** Daemons that have passed one run of the schedule `base`. */
async function running(size: number, flags = "-every 10s", checks: object = CHECKS) {
  const world = await DaemonWorld.of(size);
  await world.daemons[0].addSchedule("base", flags, checks);
  await world.pass(1_000);
  return world;
}

/** Lets time pass until a daemon has ended its next run. */
async function nextRun(world: DaemonWorld, { runs }: WorldDaemon): Promise<void> {
  const { length } = runs;
  await world.passUntil(() => runs.length > length, MINUTE_MS);
}

async function roles(world: DaemonWorld) {
  const { collectors: names } = await world.running[0].status();
  const { collectors, others } = Object.groupBy(
    world.running,
    ({ name }) => names.includes(name) ? "collectors" : "others",
  );
  return { collectors, others };
}

async function standings(at: WorldDaemon): Promise<Record<string, string>> {
  const { members } = await at.status();
  return Object.fromEntries(
    members.filter(({ standing }) => standing !== "ok").map((each) => [each.name, each.standing]),
  );
}

async function printed(at: WorldDaemon, flags = ""): Promise<string> {
  return (await at.gcheck(`status ${flags}`)).stdout;
}

async function events(at: WorldDaemon, query = {}): Promise<string[]> {
  return (await at.history(query)).events.map((event) =>
    event.type === "member"
      ? `${event.node} ${event.change}`
      : `${event.node} ${event.type} ${event.result.outcome.status}`
  );
}

Deno.test("a failure is in the status of every node within a second, in every format", async () => {
  using world = await running(6, "-every 1h");
  const [n0, n1, n2, , , n5] = world.daemons;
  assertEquals(await printed(n5), "PASS  6 nodes answered: 12 passed\n");
  for (const daemon of [n1, n2]) daemon.break("motd");
  const startMs = world.nowMs;
  await n0.gcheck("schedule run base");
  await world.pass(100);
  for (const daemon of world.daemons) {
    assertEquals(await standings(daemon), { n1: "failing", n2: "failing" });
  }
  assertLess(world.nowMs - startMs, 1_000);
  assertEquals(
    (await printed(n0)).replace(/\d{4}-\S+ \S+/, "TIME").replace(/ +/g, " "),
    "NODE CHECK OUTCOME REASON SINCE\nn1, n2 base/motd fail /checks/motd does not exist TIME\n" +
      "FAIL 6 nodes answered: 10 passed, 2 failed\n",
  );
  assertStringIncludes(await printed(n0, "-output junit"), 'tests="12" failures="2"');
  assertStringIncludes(await printed(n0, "-output nagios"), "CRITICAL - 6 nodes answered");
});

Deno.test("a check fails in the status while its repair runs", async () => {
  using world = await running(2);
  const [n0, n1] = world.daemons;
  n1.break("disk");
  await world.passUntil(() => world.repairs.length > 0, MINUTE_MS);
  await world.pass(100);
  assertEquals(await standings(n0), { n1: "failing" });
  assertStringIncludes(
    await printed(n0),
    "repairing base/disk (1): n1\nFAIL  2 nodes answered: 3 passed, 1 failed",
  );
  await world.pass(1_200);
  assertEquals(await standings(n0), {});
});

Deno.test("a member that is failed, has left or is too old is never green", async () => {
  using world = await running(8);
  const { collectors: [at], others: [a, b, c] } = await roles(world);
  a.break("motd");
  await nextRun(world, a);
  await world.pass(100);
  a.kill();
  await b.shutDown();
  await world.pass(20_000);
  at.daemon.calls.supports = (name) => name !== c.name;
  assertEquals(await standings(at), { [a.name]: "failed", [b.name]: "left", [c.name]: "too_old" });
  const text = await printed(at);
  for (const part of ["last known: /checks/motd", "1 passed, 1 did not", "INCOMPLETE  5 of 8"]) {
    assertStringIncludes(text, part);
  }
  assertStringIncludes(
    await printed(at, "-output tap"),
    `- ${b.name}: (member)\n  ---\n  status: "left"`,
  );
});

Deno.test("a member that does not report is never green", async (t) => {
  using world = await running(5);
  const { collectors: [at], others: [a, b] } = await roles(world);
  await t.step("one that has restarted, until it reports", async () => {
    a.callsPass = () => false;
    await a.start();
    await world.pass(5_000);
    assertEquals(await standings(at), { [a.name]: "unknown" });
  });
  await t.step("one that runs nothing, or that no collector hears", async () => {
    await a.daemon.schedules.stop(0);
    a.callsPass = () => true;
    b.callsPass = () => false;
    await world.pass(6 * MINUTE_MS);
    assertEquals(await standings(at), { [a.name]: "overdue", [b.name]: "overdue" });
  });
  await t.step("all others, if no collector answers", async () => {
    assertEquals(Object.values(await standings(b)), Array(4).fill("unknown"));
  });
});

Deno.test("the restart of the collectors makes no member overdue", async () => {
  using world = await running(4);
  const { collectors, others: [member] } = await roles(world);
  await world.pass(MINUTE_MS);
  member.callsPass = () => false;
  for (const daemon of collectors) daemon.kill();
  for (const daemon of collectors) await daemon.start();
  await world.pass(10_000);
  for (const at of collectors) assertEquals(await standings(at), { [member.name]: "unknown" });
  member.callsPass = () => true;
  await world.pass(15_000);
  assertEquals(await standings(collectors[0]), {});
});

Deno.test("the last state of a failed member outlives its collectors and a restart of all", async () => {
  using world = await running(8);
  const { collectors, others: [failed, ...rest] } = await roles(world);
  failed.break("motd");
  await nextRun(world, failed);
  await world.pass(100);
  for (const daemon of [failed, ...collectors]) {
    daemon.kill();
    await world.pass(20_000);
  }
  for (const daemon of rest) daemon.kill();
  for (const daemon of rest) await daemon.start();
  await world.pass(MINUTE_MS);
  const { members } = await rest[0].status();
  assertEquals(members.find(({ name }) => name === failed.name)?.runs[0]?.counts.fail, 1);
  assertEquals(
    members.filter(({ standing }) => standing === "ok").map(({ name }) => name),
    rest.map(({ name }) => name),
  );
});

Deno.test("a summary that cannot list all failures counts them, and the member has all", async () => {
  const many = Array.from({ length: 1_000 }, (_, n) => `${"check".repeat(10)}${n}`);
  using world = await running(4, "-every 1h", Object.assign({}, ...many.map((n) => check(n))));
  const [n0, n1] = world.daemons;
  n1.break(...many);
  await n0.gcheck("schedule run base");
  await world.pass(1_000);
  assertStringIncludes(await printed(n0), "FAIL  4 nodes answered: 3000 passed, 1000 failed");
  assertEquals((await printed(n0, "-nodes n1 -output tap")).match(/^not ok/gm).length, 1_000);
});

Deno.test("the history has each change once, and survives a restart", async () => {
  using world = await running(5, "-every 10s", {
    ...check("motd", { path: "/motd", timeout: "1s" }),
    ...repaired("disk"),
  });
  const [n0, n1, n2, n3] = world.daemons;
  await nextRun(world, n1);
  n1.machine.hanging.add("/motd");
  await nextRun(world, n1);
  n1.machine.hanging.clear();
  n1.machine.files.set("/motd", "");
  await nextRun(world, n1);
  n2.break("disk");
  await world.pass(15_000);
  n1.kill();
  await world.pass(20_000);
  assertEquals((await n0.history()).unanswered, ["n1"]);
  await n1.start();
  await world.pass(15_000);
  const changes = ["n1 change fail", "n1 change error", "n1 change pass"];
  assertEquals(await events(n0, { check: "motd", nodes: ["n1"] }), changes);
  assertEquals(await events(n0, { check: "disk" }), ["n2 repair repaired"]);
  assertEquals(
    (await events(n3, { nodes: ["n1"] })).filter((line) => line !== "n1 started"),
    [...changes, "n1 failed", "n1 returned"],
  );
  assertMatch((await n0.gcheck("history -nodes n2 -v")).stdout, /^ {2}\| fixed/m);
  assertEquals(await events(n0, { sinceMs: Math.floor(n0.host.clock.wallMs()) }), []);
});

Deno.test("a flapping check is one event until it is steady", async () => {
  using world = await running(1, "-every 1s");
  const [n0] = world.daemons;
  for (let run = 0; run < 60; run++) {
    n0[run < 30 && run % 2 ? "break" : "fix"]("motd");
    await nextRun(world, n0);
  }
  const recorded = await events(n0, { check: "base/motd" });
  assertEquals(recorded.slice(4), ["n0 change fail", "n0 flapping pass", "n0 change pass"]);
});

Deno.test("the history is bounded by number and by age", () => {
  const time = new VirtualTime();
  const kept = new Set<string>();
  const records = memoryRecords()("history");
  // Deletes by the one key, since the records in memory search all keys for a range.
  const log = new EventLog({
    ...records,
    put: (key) => Promise.resolve(void kept.add(key)),
    deleteRange: ({ before }) => {
      for (const key of kept) if (key >= before! || !kept.delete(key)) break;
      return Promise.resolve(undefined);
    },
  }, time);
  const event = { type: "member", node: "n0", change: "started", seenBy: ["n0"] } as const;
  for (let n = 0; n < HISTORY_MAX_EVENTS + 5; n++) log.append({ ...event, atMs: 1 });
  assertEquals(kept.size, HISTORY_MAX_EVENTS);

  const aged = new EventLog(records, time);
  aged.append({ ...event, atMs: time.wallMs() - HISTORY_KEPT_MS - 1 });
  aged.append({ ...event, atMs: time.wallMs() - HISTORY_KEPT_MS + 1 });
  aged.prune();
  assertEquals(records.list().length, 1);
});

Deno.test("a node without schedules sends nothing, and its status is incomplete", async () => {
  using world = await DaemonWorld.of(2);
  const called = world.daemons.map((daemon) => daemon.watchCalls());
  await world.pass(10 * MINUTE_MS);
  assertEquals(called.flat().filter((method) => method.startsWith("fleet.")), []);
  const { stdout, status } = await world.daemons[0].gcheck("status");
  assert(stdout.startsWith('there is no schedule: "gcheck deploy FILE"'));
  assertEquals(status, 3);
});

Deno.test("a wall clock that steps forward does not make its member overdue", async () => {
  using world = await running(1, "-every 10s", check("motd"));
  const [only] = world.daemons;
  await world.pass(3 * MINUTE_MS);
  await nextRun(world, only);
  only.setClock(600 * MINUTE_MS);
  await world.pass(2_000);
  assertEquals(await standings(only), { n0: "unknown" });
  await nextRun(world, only);
  assertEquals(await standings(only), {});
});
