/** Written stories in which a sender or a member freezes, stops or restarts. */
import { assertAlmostEquals, assertEquals, assertGreaterOrEqual } from "@std/assert";
import { assertPromises } from "./main.ts";
import { listBadRuns, listMessages, outcomes, twoMembers, twoSenders } from "./written.ts";

const listStates = (...where) => listMessages(...where).map(({ state }) => state);
const findLastStart = ({ facts }, node) =>
  facts.findLast((it) => it.type === "started" && it.node === node).atMs;

Deno.test("a sender that wakes ends the warning that another one has posted", async () => {
  const freeze = { type: "freeze", node: "n2", forMs: 60_000, afterMs: 0 };
  const trace = await assertPromises(twoSenders(1, outcomes(0, "n1", "wwwf"), freeze));
  const posts = listMessages(trace, "alertmanager").map(({ sender, level }) => [sender, level]);
  assertEquals(posts, [["n0", 1], ["n2", 2]]);
});

Deno.test("a sender that freezes during its rest sends nothing for another 10 s", async () => {
  const story = twoSenders(
    1,
    { type: "freeze", node: "n2", forMs: 60_000, afterMs: 0 },
    { type: "freeze", node: "n2", forMs: 60_000, afterMs: 60_100 },
  );
  const trace = await assertPromises(story);
  const end = listMessages(trace, "chat", "member_failed").at(-1);
  assertEquals([end.state, end.sender], ["resolved", "n2"]);
  assertAlmostEquals(end.atMs - findLastStart(trace, "n2"), 11_000, 2_000);
});

Deno.test("a sender that freezes during its first run of a version is not overdue", async () => {
  const version = { checks: ["app", "db"], everyMs: 20_000, alertAfter: 1 };
  const story = twoSenders(
    1,
    { type: "slow", node: "n2", forMs: 25_000, afterMs: 0 },
    { type: "define", schedule: "web", version, afterMs: 30_000 },
    { type: "freeze", node: "n2", forMs: 150_000, afterMs: 10_000 },
  );
  const schedules = { web: { ...version, alertAfter: 2 } };
  const { messages } = await assertPromises({ ...story, schedules, restMs: 200_000 });
  assertEquals(new Set(messages.map(({ subject }) => subject)), new Set(["member_failed"]));
});

Deno.test("a sender that starts resolves no alert whose update is pending", async () => {
  const story = twoSenders(
    1,
    { type: "shut down", node: "n2", afterMs: 0 },
    { type: "shut down", node: "n1", afterMs: 7_000 },
    { type: "boot", node: "n2", afterMs: 43_000 },
  );
  const trace = await assertPromises({ ...story, restMs: 60_000 });
  assertEquals(listStates(trace, "chat", "member_left"), ["firing", "update"]);
});

Deno.test("an alert that a sender has taken over ends at the time of its recovery", async () => {
  const story = twoSenders(
    1,
    { type: "crash", node: "n1", afterMs: 0 },
    { type: "shut down", node: "n2", afterMs: 40_000 },
    { type: "boot", node: "n2", afterMs: 1_000 },
    { type: "boot", node: "n1", afterMs: 5_000 },
  );
  const trace = await assertPromises({ ...story, senders: ["n2"] });
  const end = listMessages(trace, "chat", "member_failed").at(-1);
  assertAlmostEquals(end.endedMs, findLastStart(trace, "n1"), 4_000);
});

Deno.test("a sender that was frozen repeats nothing", async () => {
  const story = twoMembers(1, [0, "n0", "fffp"]);
  const steps = [...story.steps, { type: "freeze", node: "n1", forMs: 90_000, afterMs: 20_000 }];
  const trace = await assertPromises({ ...story, senders: ["n0", "n1"], steps });
  assertEquals(listStates(trace, "pager"), ["firing", "resolved"]);
});

Deno.test("a failure that a frozen sender has missed delays the end of a flapping alert", async () => {
  const story = twoSenders(
    1,
    ...["n0", "n1", "n0", "n1"].map((node) => outcomes(120_000, node, "fp")),
    { type: "freeze", node: "n2", forMs: 150_000, afterMs: 400_000 },
    outcomes(30_000, "n1", "fp"),
  );
  const trace = await assertPromises({ ...story, repeatMs: 14_400_000, restMs: 750_000 });
  for (const receiver of ["chat", "pager"]) {
    assertEquals(listStates(trace, receiver).slice(-2), ["flapping", "resolved"]);
    const quietMs = listMessages(trace, receiver).at(-1).atMs - listBadRuns(trace, "n1").at(-1);
    assertGreaterOrEqual(quietMs, 600_000);
  }
});

Deno.test("a paused schedule stays quiet when a member reboots before its update", async () => {
  const story = twoMembers(2, [0, "n0", "f"], [0, "n1", "f"]);
  const steps = [
    { type: "slow", node: "n1", forMs: 8_000, afterMs: 0 },
    ...story.steps,
    { type: "pause", schedule: "base", afterMs: 50_000 },
    { type: "crash", node: "n1", afterMs: 5_000 },
    { type: "boot", node: "n1", afterMs: 100_000 },
  ];
  const trace = await assertPromises({ ...story, steps, restMs: 60_000 });
  assertEquals(listMessages(trace, "chat").map(({ nodes }) => nodes), [["n0"]]);
});

Deno.test("an alert at its -alert-when stays open while a member reboots", async () => {
  const story = twoSenders(
    1,
    outcomes(0, "n0", "f"),
    outcomes(0, "n1", "f"),
    { type: "crash", node: "n1", afterMs: 100_000 },
    { type: "slow", node: "n1", forMs: 25_000, afterMs: 0 },
    { type: "boot", node: "n1", afterMs: 20_000 },
  );
  const schedules = { base: { ...story.schedules.base, alertWhen: "2" } };
  const trace = await assertPromises({ ...story, senders: ["n0"], schedules, restMs: 60_000 });
  assertEquals(listStates(trace, "each"), ["firing", "firing", "reminder", "reminder"]);
});
