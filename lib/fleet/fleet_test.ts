import { assert, assertEquals, assertLess, assertStringIncludes } from "@std/assert";
import { FleetWorld } from "../../tests/sim/simulator/fleet_world.ts";
import { fleetReport } from "../status/fleet_report.ts";
import { reportFormat } from "../status/formats/registry.ts";
import { historyText } from "../status/text/history.ts";
import { EventLog, HISTORY_KEPT_MS, HISTORY_MAX_EVENTS } from "./event_log.ts";

const MINUTE_MS = 60_000;

async function standings(world: FleetWorld, at: string): Promise<Record<string, string>> {
  const { members } = await world.status(at);
  return Object.fromEntries(
    members.filter(({ standing }) => standing !== "ok").map((each) => [each.name, each.standing]),
  );
}

async function printed(world: FleetWorld, at: string, format = "text"): Promise<string> {
  return reportFormat(format).write(fleetReport(await world.status(at)), { color: false });
}

async function events(world: FleetWorld, at: string, query = {}): Promise<string[]> {
  const history = await world.finish(world.fleet(at).history({ sinceMs: 0, ...query }));
  return history.events.map((event) =>
    event.type === "member"
      ? `${event.node} ${event.change}`
      : `${event.node} ${event.type} ${event.result.outcome.status}`
  );
}

Deno.test("a failure is in the status of every node within a second, in every format", async () => {
  const world = await FleetWorld.running(6);
  assertEquals(await printed(world, "n5"), "PASS  6 nodes answered: 12 passed\n");
  for (const name of ["n1", "n2"]) world.run(name, { motd: "fail" });
  const startMs = world.time.nowMs();
  await world.time.pass(20);
  for (const name of world.names) {
    assertEquals(await standings(world, name), { n1: "failing", n2: "failing" });
  }
  assertLess(world.time.nowMs() - startMs, 1_000);
  assertEquals(
    (await printed(world, "n0")).replace(/\d{4}-\S+ \S+/, "TIME").replace(/ +/g, " "),
    "NODE CHECK OUTCOME REASON SINCE\nn1, n2 base/motd fail broken TIME\n" +
      "FAIL 6 nodes answered: 10 passed, 2 failed\n",
  );
  assertStringIncludes(await printed(world, "n0", "junit"), 'tests="12" failures="2"');
  assertStringIncludes(await printed(world, "n0", "nagios"), "CRITICAL - 6 nodes answered");
});

Deno.test("a check fails in the status while its repair runs", async () => {
  const world = await FleetWorld.running(2);
  const outcome = { status: "fail", reason: "broken" } as const;
  const result = { check: "motd", outcome, durationMs: 1 };
  world.fleet("n1").notice({ type: "repair_started", schedule: "base", check: "motd", result });
  await world.time.pass(20);
  assertEquals(await standings(world, "n0"), { n1: "failing" });
  assertStringIncludes(
    await printed(world, "n0"),
    "repairing base/motd (1): n1\nFAIL  2 nodes answered: 3 passed, 1 failed",
  );
  world.run("n1", { motd: "repaired" });
  await world.time.pass(20);
  assertEquals(await standings(world, "n0"), {});
});

Deno.test("silence is never green", async (t) => {
  const world = await FleetWorld.running(8);
  const [a, b, c] = world.others as [string, string, string];
  const at = world.collectors[0]!;
  await t.step("a member that is failed, has left or is too old", async () => {
    world.run(a, { motd: "fail" });
    await world.time.pass(100);
    world.down(a, "dead");
    world.down(b, "left");
    world.old.add(c);
    assertEquals(await standings(world, at), { [a]: "failed", [b]: "left", [c]: "too_old" });
    const text = await printed(world, at);
    for (const part of ["last known: broken", "1 passed, 1 did not", "INCOMPLETE  5 of 8"]) {
      assertStringIncludes(text, part);
    }
    assertStringIncludes(
      await printed(world, at, "tap"),
      `- ${b}: (member)\n  ---\n  status: "left"`,
    );
    world.old.clear();
  });
  await t.step("a member that has restarted, until it reports", async () => {
    world.calls.delivers = (from) => from !== b;
    world.start(b);
    await world.time.pass(1_000);
    assertEquals((await standings(world, at))[b], "unknown");
  });
  await t.step("a member that runs nothing, or that no collector hears", async () => {
    world.calls.delivers = (from) => from !== c;
    for (let minute = 0; minute < 6; minute++) {
      for (const name of world.names) if (name !== a && name !== b) world.run(name);
      await world.time.pass(MINUTE_MS);
    }
    assertEquals(await standings(world, at), { [a]: "failed", [b]: "overdue", [c]: "overdue" });
  });
  await t.step("all others, if no collector answers", async () => {
    assertEquals(Object.values(await standings(world, c)).filter((s) => s === "unknown").length, 6);
  });
});

Deno.test("the last state of a failed member outlives its collectors and a restart of all", async () => {
  const world = await FleetWorld.running(8);
  const failed = world.others[0]!;
  world.run(failed, { motd: "fail" });
  await world.time.pass(100);
  world.down(failed, "dead");
  for (const name of world.collectors) {
    world.down(name, "dead");
    await world.time.pass(1_000);
  }
  const rest = world.up;
  for (const name of rest) world.down(name, "dead");
  for (const name of rest) world.start(name);
  await world.time.pass(10_000);
  const { members } = await world.status(rest[0]!);
  assertEquals(members.find(({ name }) => name === failed)?.runs[0]?.counts.fail, 1);
  assertEquals(members.filter(({ standing }) => standing === "ok").map(({ name }) => name), rest);
});

Deno.test("a summary that cannot list all failures counts them, and the member has all", async () => {
  const world = await FleetWorld.running(4);
  const many = Array.from({ length: 3_000 }, (_, n) => [`${"check".repeat(20)}${n}`, "fail"]);
  world.run("n1", Object.fromEntries(many));
  await world.time.pass(100);
  const text = await printed(world, "n0");
  assertStringIncludes(text, "more checks are not listed");
  assertStringIncludes(text, "FAIL  4 nodes answered: 8 passed, 3000 failed");
  assertEquals((await world.finish(world.fleet("n0").member("n1")))?.[0]?.checks.length, 3_002);
});

Deno.test("the history has each change once, and survives a restart", async () => {
  const world = await FleetWorld.running(5);
  for (const motd of ["fail", "fail", "error", "pass"] as const) {
    world.run("n1", { motd });
    await world.time.pass(1_000);
  }
  world.run("n2", { motd: "repaired" });
  await world.time.pass(1_000);
  world.down("n1", "dead");
  await world.time.pass(1_000);
  assertEquals((await world.finish(world.fleet("n0").history({ sinceMs: 0 }))).unanswered, ["n1"]);
  world.start("n1");
  await world.time.pass(1_000);
  const changes = ["n1 change fail", "n1 change error", "n1 change pass"];
  assertEquals(await events(world, "n0", { check: "motd" }), [...changes, "n2 repair repaired"]);
  assertEquals(
    (await events(world, "n3", { nodes: ["n1"] })).filter((line) => line !== "n1 started"),
    [...changes, "n1 failed", "n1 returned"],
  );
  const history = await world.finish(world.fleet("n0").history({ sinceMs: 0, nodes: ["n2"] }));
  assertStringIncludes(historyText(history.events, { color: false, verbose: true }), "  | mended");
  assertEquals(await events(world, "n0", { sinceMs: Math.floor(world.time.wallMs()) }), []);
});

Deno.test("a flapping check is one event until it is steady", async () => {
  const world = await FleetWorld.running(1);
  for (let run = 0; run < 60; run++) {
    world.run("n0", { motd: run < 30 && run % 2 ? "fail" : "pass" });
  }
  const recorded = await events(world, "n0", { check: "base/motd" });
  assertEquals(recorded.slice(4), ["n0 change fail", "n0 flapping pass", "n0 change pass"]);
});

Deno.test("the history is bounded by number and by age", () => {
  const world = new FleetWorld();
  const kept = new Set<string>();
  const records = world.recordsOf("n0")("history");
  // Deletes by the one key, since the records in memory search all keys for a range.
  const log = new EventLog({
    ...records,
    put: (key) => Promise.resolve(void kept.add(key)),
    deleteRange: ({ before }) => {
      for (const key of kept) if (key >= before! || !kept.delete(key)) break;
      return Promise.resolve(undefined);
    },
  }, world.time);
  const event = { type: "member", node: "n0", change: "started", seenBy: ["n0"] } as const;
  for (let n = 0; n < HISTORY_MAX_EVENTS + 5; n++) log.append({ ...event, atMs: 1 });
  assertEquals(kept.size, HISTORY_MAX_EVENTS);

  const aged = new EventLog(records, world.time);
  aged.append({ ...event, atMs: world.time.wallMs() - HISTORY_KEPT_MS - 1 });
  aged.append({ ...event, atMs: world.time.wallMs() - HISTORY_KEPT_MS + 1 });
  aged.prune();
  assertEquals(records.list().length, 1);
});

Deno.test("a node without schedules sends nothing, and its status is incomplete", async () => {
  const world = new FleetWorld();
  world.schedules = [];
  for (const name of ["n0", "n1"]) world.start(name);
  await world.time.pass(10 * MINUTE_MS);
  assertEquals(world.calls.called, []);
  assert((await printed(world, "n0")).startsWith("there is no schedule"));
  assertEquals(fleetReport(await world.status("n0")).exitStatus, 3);
});
