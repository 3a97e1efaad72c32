import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  AlertFleet,
  type AlertFleetOptions,
  failing,
} from "../../tests/sim/simulator/alert_fleet.ts";
import { encodeSilence, removalOf, SILENCES } from "./silences.ts";

const MINUTE = 60_000;
const FIRING = "[CRITICAL] base/c0 fails on 1 member: web-0: it is missing";
const RESOLVED = "[RESOLVED] base/c0 no longer fails";

async function started(options: AlertFleetOptions = {}) {
  const fleet = new AlertFleet(options);
  await fleet.time.pass(20_000);
  const after = async (ms: number) => {
    await fleet.time.pass(ms);
    return fleet.take();
  };
  return { fleet, after };
}

Deno.test("a check alerts at its second failing run, once, and recovers once", async () => {
  const { fleet, after } = await started();
  fleet.fail(0, failing("c0", { runs: 1 }));
  assertEquals(await after(MINUTE), []);
  fleet.fail(0, failing("c0"));
  assertEquals(await after(15_000), [FIRING]);
  assertEquals(await after(5 * MINUTE), []);
  fleet.fail(0);
  assertEquals(await after(2 * MINUTE), [RESOLVED]);
});

for (const [members, alertAfter] of [[10_000, 2], [500, 1]] as const) {
  Deno.test(`a failure that ${members} members find within an interval is one message`, async () => {
    const { fleet, after } = await started({ nodes: 1, members });
    fleet.schedule = { ...fleet.schedule, alertAfter };
    const dueAtMs = fleet.time.nowMs() + (alertAfter - 1) * MINUTE;
    for (let step = 0; step < 20; step++) {
      const state = failing("c0", { runs: step < 10 ? 1 : 2 });
      for (let index = step % 10; index < members; index += 10) fleet.fail(index, state);
      await fleet.time.pass(6_000);
    }
    assert(fleet.received[0]!.atMs - dueAtMs < 30_000);
    const [text, ...further] = await after(30_000);
    assertEquals(further, []);
    if (alertAfter === 1) return;
    assertEquals(text, "[CRITICAL] base/c0 fails on 10000 members: web-[0-9999]: it is missing");
  });
}

Deno.test("of 40 nodes with a receiver, few read the status and one sends", async () => {
  const { fleet, after } = await started({ nodes: 40 });
  fleet.readers.clear();
  fleet.fail(0, failing("c0"));
  assertEquals(await after(2 * MINUTE), [FIRING]);
  assert(fleet.readers.size <= 4, "three senders and the heartbeat");
});

Deno.test("a further member is told of, also one that had recovered", async () => {
  const { fleet, after } = await started();
  fleet.fail(0, failing("c0"));
  await after(2 * MINUTE);
  for (let round = 0; round < 2; round++) {
    fleet.fail(1, failing("c0"));
    assertEquals(await after(2 * MINUTE), [
      "[CRITICAL, UPDATE] base/c0 fails on 2 members: web-0, web-1: it is missing",
    ]);
    fleet.fail(1);
    assertEquals(await after(2 * MINUTE), []);
  }
});

Deno.test("a flapping check is one message, and one when it is steady", async () => {
  const { fleet, after } = await started();
  const passing = { ...failing("c0").result, outcome: { status: "pass" } } as const;
  for (let run = 0; run < 10; run++) {
    fleet.fail(0, failing("c0", { flapping: true, runs: 1, ...(run % 2 && { result: passing }) }));
    await fleet.time.pass(MINUTE);
  }
  assertEquals(fleet.take().length, 1);
  fleet.fail(0);
  assertEquals(await after(12 * MINUTE), [RESOLVED]);
});

Deno.test("an alert that begins again and again becomes a flapping one", async () => {
  const { fleet } = await started();
  for (let round = 0; round < 12; round++) {
    fleet.set(0, { state: round % 2 ? "alive" : "failed" });
    await fleet.time.pass(MINUTE);
  }
  const states = fleet.received.map(({ alerts }) => alerts[0]!.state);
  assertEquals(states, ["firing", "resolved", "firing", "resolved", "flapping"]);
});

Deno.test("reminders follow at the receiver's interval", async () => {
  const { fleet, after } = await started({ receiver: { repeat: "5m" } });
  fleet.fail(0, failing("c0"));
  const reminder = FIRING.replace("]", ", REMINDER]");
  assertEquals(await after(12 * MINUTE), [FIRING, reminder, reminder]);
});

Deno.test("-alert-when waits for so many members", async () => {
  const { fleet, after } = await started();
  fleet.schedule = { ...fleet.schedule, alertWhen: { type: "percent", percent: 50 } };
  for (const index of [0, 1]) fleet.fail(index, failing("c0"));
  assertEquals(await after(MINUTE), []);
  fleet.fail(2, failing("c0"));
  assertMatch((await after(MINUTE)).join(), /^\[CRITICAL] base\/c0 fails on 3 members/);
});

Deno.test("repairs, brakes, and failed and overdue members share one message", async () => {
  const { fleet, after } = await started();
  const result = { ...failing("c1").result, outcome: { status: "repaired", reason: "r" } } as const;
  fleet.fail(0, failing("c0", { held: "max_repairs" }));
  fleet.set(1, { repairs: [{ schedule: "base", atMs: 1, result }] });
  fleet.set(2, { state: "failed" });
  fleet.set(3, { overdue: ["base"] });
  fleet.schedule = { ...fleet.schedule, haltedBy: ["web-4"] };
  assertEquals((await after(2 * MINUTE)).map((text) => text.split("\n")), [[
    "[CRITICAL] base has stopped repairs on 1 member: web-4: its repair failed; all repairs are " +
    'halted until "gcheck schedule resume base"',
    "[CRITICAL] base/c0 has stopped repairs on 1 member: web-0: has reached -max-repairs",
    FIRING,
    "[CRITICAL] the cluster lost contact with 1 member: web-2: failed",
    "[CRITICAL] base is overdue on 1 member: web-3: it has not run",
    "[REPAIR] base/c1 ran its repair on 1 member: web-1: repaired (r)",
  ]]);
  fleet.set(4, { repairs: [{ schedule: "base", atMs: 2, result }] });
  assertEquals(await after(MINUTE), [
    "[REPAIR] base/c1 ran its repair on 1 member: web-4: repaired (r)",
  ]);
});

Deno.test("a receiver for critical alerts gets a warning when it becomes critical", async () => {
  const { fleet, after } = await started({ receiver: { severity: "critical" } });
  const result = { ...failing("c0").result, outcome: { status: "warning", reason: "w" } } as const;
  fleet.fail(0, failing("c0", { result }));
  assertEquals(await after(MINUTE), []);
  fleet.fail(0, failing("c0"));
  assertEquals(await after(MINUTE), [FIRING]);
});

Deno.test("a lost state, a member that left and a pause are no recovery", async () => {
  const { fleet, after } = await started();
  fleet.fail(0, failing("c0"));
  await after(MINUTE);
  fleet.set(0, { runs: [] });
  assertEquals(await after(MINUTE), []);
  fleet.fail(0, failing("c0", { runs: 1 }));
  assertEquals(await after(MINUTE), []);
  fleet.set(0, { state: "left", stale: true });
  assertEquals(await after(MINUTE), []);
  fleet.set(0, { state: "alive", stale: false });
  fleet.schedule = { ...fleet.schedule, paused: true };
  assertEquals(await after(MINUTE), []);
});

Deno.test("a silence holds an alert until it ends or is removed", async () => {
  const { fleet, after } = await started();
  const map = fleet.nodes.get("n1")!.replication.find(SILENCES)!;
  const createdAtMs = fleet.time.wallMs();
  const silence = (minutes: number, scope: object) =>
    encodeSilence({
      ...scope,
      createdAtMs,
      endsAtMs: createdAtMs + minutes * MINUTE,
      author: "",
      comment: "",
    });
  await map.write("00000001", silence(5, { nodes: ["web-*"], check: "c0" }));
  const long = await map.write("00000002", silence(60, { schedule: "base", check: "c1" }));
  fleet.fail(0, failing("c0"), failing("c1"));
  assertEquals(await after(4 * MINUTE), []);
  assert(!fleet.nodes.get("n2")!.silences.matches({ node: "web-0" }));
  assertEquals(await after(2 * MINUTE), [FIRING]);
  await map.write(long.key, removalOf(long.value!));
  assertEquals(await after(MINUTE), [FIRING.replace("c0", "c1")]);
});

Deno.test("a receiver that was down gets all in order, and stops the heartbeat meanwhile", async () => {
  const { fleet, after } = await started();
  await after(3 * MINUTE);
  assertEquals([fleet.beats.length, new Set(fleet.beats.slice(1)).size], [4, 1]);
  fleet.receiverIsDown = true;
  fleet.fail(0, failing("c0"));
  await after(2 * MINUTE);
  fleet.beats.length = 0;
  fleet.fail(0);
  await after(2 * MINUTE);
  const [{ queued, error } = {}] = fleet.nodes.get("n0")!.notifier.receivers();
  assertEquals([queued, error, fleet.beats], [2, "down", []]);
  fleet.receiverIsDown = false;
  assertEquals(await after(3 * MINUTE), [FIRING, RESOLVED]);
  assert(fleet.beats.splice(0).length > 0);
  fleet.hasCollector = false;
  await after(3 * MINUTE);
  assertEquals(fleet.beats, []);
});

Deno.test("a sender that dies before its record is repeated with the same id", async () => {
  const { fleet } = await started();
  fleet.fail(0, failing("c0"));
  for (let ms = 0; ms < MINUTE && fleet.received.length === 0; ms += 20) await fleet.time.pass(20);
  fleet.kill(fleet.received[0]!.sender);
  await fleet.time.pass(2 * MINUTE);
  assertEquals(fleet.received.map(({ id }) => id), Array(2).fill(fleet.received[0]!.id));
});

Deno.test("alerts beyond the limit are counted in one", async () => {
  const { fleet } = await started({ nodes: 1 });
  fleet.fail(0, ...fleet.schedule.checks.map(({ name }) => failing(name)));
  await fleet.time.pass(MINUTE);
  assertEquals(fleet.received.map(({ alerts }) => alerts.length), [500]);
  assertMatch(fleet.received[0]!.alerts.at(-1)!.reasons[0]!.reason, /^101 further alerts/);
});
