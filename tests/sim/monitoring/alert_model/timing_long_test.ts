/** Written stories about exact times: when a notification is sent, and which times it states. */
import { assertAlmostEquals, assertEquals } from "@std/assert";
import { assertPromises } from "./main.ts";
import { listBadRuns, listMessages, twoMembers } from "./written.ts";

/** The setting `notify-wait` of the stories. */
const WAIT_MS = 4_000;
/** A sender sees a change in its next round of 2 s. */
const ROUND_MS = 2_000;

/** Asserts that a time is at `dueMs`, or up to one round and a half later. */
function assertOnTime(atMs: number, dueMs: number): void {
  assertAlmostEquals(atMs, dueMs + 0.7 * ROUND_MS, 0.8 * ROUND_MS);
}

Deno.test("a failure, its reminder and its recovery are sent on time, with their times", async () => {
  const story = { ...twoMembers(2, [0, "n1", "fffffffffp"]), restMs: 220_000 };
  const trace = await assertPromises(story);
  const messages = listMessages(trace, "chat");
  assertEquals(messages.map(({ state }) => state), ["firing", "reminder", "resolved"]);
  const [start, reminder, end] = messages;
  const failures = listBadRuns(trace, "n1");
  const passMs = failures.at(-1) + 20_000;
  assertOnTime(start.atMs, failures[1] + WAIT_MS);
  assertOnTime(reminder.atMs, start.atMs + story.repeatMs);
  assertOnTime(end.atMs, passMs + WAIT_MS);
  for (const { startedMs } of messages) assertAlmostEquals(startedMs, failures[0], 500);
  assertOnTime(end.endedMs, passMs);
  const posts = listMessages(trace, "alertmanager");
  assertOnTime(posts[0].atMs, failures[1] + WAIT_MS);
  assertOnTime(posts[1].atMs, passMs + WAIT_MS);
});

Deno.test("a further member waits for six times notify-wait, but a rise does not", async () => {
  const story = twoMembers(2, [0, "n0", "w"], [0, "n1", "pw"], [45_000, "n0", "f"]);
  const trace = await assertPromises({ ...story, restMs: 60_000 });
  const [start, update, rise] = listMessages(trace, "chat");
  assertEquals([start.nodes, update.nodes.toSorted(), rise.level], [["n0"], ["n0", "n1"], 2]);
  assertOnTime(update.atMs, start.atMs + 6 * WAIT_MS);
  assertOnTime(rise.atMs, listBadRuns(trace, "n0")[4]);
});

Deno.test("an alert ends at the time of its last member", async () => {
  const story = twoMembers(1, [0, "n0", "ffffp"], [0, "n1", "ffp"]);
  const trace = await assertPromises(story);
  const end = listMessages(trace, "chat").at(-1);
  assertOnTime(end.endedMs, listBadRuns(trace, "n0").at(-1) + 20_000);
});

Deno.test("a problem that ends before its update is sent in the past tense", async () => {
  const story = twoMembers(2, [0, "n0", "f"], [0, "n1", "ppffp"]);
  const schedules = { base: { ...story.schedules.base, everyMs: 10_000 } };
  const trace = await assertPromises({ ...story, schedules, restMs: 70_000 });
  const [, update] = listMessages(trace, "chat");
  assertEquals([update.nodes, update.past], [["n0"], ["n1"]]);
  assertOnTime(update.lastedMs, 20_000);
});

Deno.test("an update with the log lines of a further member waits only once", async () => {
  const story = twoMembers(1, [0, "n1", "ffffp"], [0, "n0", "pfffp"]);
  const trace = await assertPromises({
    ...story,
    isMeasured: true,
    schedules: { web: { checks: ["app"], everyMs: 20_000, alertAfter: 1 } },
    steps: story.steps.map((step) => ({ ...step, check: "web/app" })),
  });
  const [start, update] = listMessages(trace, "chat", "check web/app");
  assertOnTime(update.atMs, start.atMs + 6 * WAIT_MS);
});

Deno.test("no update waits for a member that has crashed after its first failure", async () => {
  const story = twoMembers(2, [0, "n0", "f"], [0, "n1", "f"], [0, "n2", "pf"]);
  const trace = await assertPromises({
    ...story,
    members: ["n0", "n1", "n2"],
    schedules: { base: { ...story.schedules.base, everyMs: 120_000 } },
    steps: [...story.steps, { type: "crash", node: "n2", afterMs: 215_000 }],
    repeatMs: 14_400_000,
  });
  const [start, update] = listMessages(trace, "chat");
  assertEquals([start.nodes, update.nodes.toSorted()], [["n1"], ["n0", "n1"]]);
  assertOnTime(update.atMs, listBadRuns(trace, "n0")[1] + WAIT_MS);
});

Deno.test("no update waits for a silenced member that has begun to fail", async () => {
  const story = twoMembers(2, [0, "n0", "f"], [0, "n1", "f"], [0, "n2", "pf"]);
  const silence = { type: "silence", kind: "silence add", node: "n2", forMs: 600_000, afterMs: 0 };
  const trace = await assertPromises({
    ...story,
    members: ["n0", "n1", "n2"],
    schedules: { base: { ...story.schedules.base, everyMs: 120_000 } },
    steps: [silence, ...story.steps],
    repeatMs: 14_400_000,
    restMs: 320_000,
  });
  const [, update] = listMessages(trace, "chat");
  assertOnTime(update.atMs, listBadRuns(trace, "n0")[1] + WAIT_MS);
});

Deno.test("a failure that begins to flap before its notification keeps its start", async () => {
  const trace = await assertPromises({ ...twoMembers(3, [0, "n1", "fpfpfp"]), restMs: 130_000 });
  const [start] = listMessages(trace, "chat");
  assertEquals(start.state, "flapping");
  assertAlmostEquals(start.startedMs, listBadRuns(trace, "n1").at(-1), 500);
});

Deno.test("a member that is shut down alerts after alert-left-after", async () => {
  const steps = [{ type: "shut down", node: "n1", afterMs: 0 }];
  const story = { ...twoMembers(2), steps, restMs: 60_000 };
  const trace = await assertPromises(story);
  const leftMs = trace.facts.find(({ type }) => type === "left").atMs;
  const [start] = listMessages(trace, "chat", "member_left");
  assertOnTime(start.atMs, leftMs + story.leftAfterMs + WAIT_MS);
});
