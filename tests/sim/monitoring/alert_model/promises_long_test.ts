/** The promises notice wrong messages, and the tools for failed stories work. */
import { assertArrayIncludes, assertEquals } from "@std/assert";
import { assertPromises, shrink } from "./main.ts";
import { checkPromises } from "./promises.ts";
import { drawStory } from "./story.ts";
import { formatStory, parseStory } from "./story_text.ts";
import { listBadRuns, listMessages, outcomes, twoMembers } from "./written.ts";

/** Plays a story. Each step changes some messages of `chat`, and expects a broken promise. */
async function assertNoticed(t, story, subject, makeChanges): Promise<void> {
  const trace = await assertPromises(story);
  const sent = listMessages(trace, "chat", subject);
  const others = trace.messages.filter((it) => !sent.includes(it));
  for (const [rule, changed] of Object.entries(makeChanges(sent))) {
    await t.step(rule, () => {
      const messages = [...others, ...changed].sort((a, b) => a.atMs - b.atMs);
      const broken = checkPromises(story, { ...trace, messages });
      assertArrayIncludes(broken.map((it) => it.rule), [rule]);
    });
  }
}

const later = (message, ms, changes = {}) => ({ ...message, atMs: message.atMs + ms, ...changes });

Deno.test("the promises notice wrong messages about a check", async (t) => {
  const steps = [
    outcomes(0, "n0", "w"),
    outcomes(100_000, "n1", "f"),
    outcomes(250_000, "n0", "p"),
    outcomes(0, "n1", "p"),
  ];
  const story = { ...twoMembers(2), steps, restMs: 130_000 };
  await assertNoticed(t, story, "check base/disk", (sent) => {
    const states = sent.map(({ state }) => state);
    assertEquals(states, ["firing", "update", "reminder", "resolved"]);
    const [start, update, reminder, end] = sent;
    const changeOpen = (changes) => [start, { ...update, ...changes }, { ...reminder, ...changes }];
    return {
      "a lasting problem is not reported": sent.with(0, later(start, 85_000)),
      "a lasting failure is reported only as a warning": changeOpen({ level: 1 }),
      "a member that has joined an alert is not reported": changeOpen({ nodes: ["n0"] }),
      "a healthy or silenced member is named": sent.with(0, { ...start, nodes: ["n0", "n1"] }),
      "a past problem is reported that the member has not had": [{ ...start, past: ["n1"] }],
      "an alert is critical, although no member is": sent.with(0, { ...start, level: 2 }),
      "an alert ends, although its problem has not": sent.with(3, later(end, -30_000)),
      "a recovery is reported as none": sent.with(3, { ...end, isEnded: true }),
      "starts and ends do not alternate": [...sent, later(end, 1_000)],
      "a problem is reported twice": [...sent, later(update, 1_000)],
      "an alert stays open": sent.slice(0, -1),
      "a lasting problem has no reminder": sent.toSpliced(2, 1),
      "a reminder is early": sent.with(2, later(reminder, -100_000)),
      "nothing in the story can cause this alert": [...sent, { ...start, subject: "overflow" }],
    };
  });
});

Deno.test("the promises notice wrong messages about a check that flaps", async (t) => {
  const story = {
    ...twoMembers(2, [0, "n1", "fffpfpfpfp"]),
    repeatMs: 14_400_000,
    restMs: 280_000,
  };
  await assertNoticed(t, story, "check base/disk", (sent) => {
    const [start] = sent;
    return {
      "a check flaps, and no message says so": [start],
      "a steady check is reported as flapping": sent.with(0, { ...start, flaps: true }),
      "an alert is labelled as flapping, although no problem keeps returning": sent.with(0, {
        ...start,
        state: "flapping",
      }),
    };
  });
});

Deno.test("the promises notice wrong messages about a check that a match drops", async (t) => {
  const match = { type: "match", match: { schedule: "web" }, order: ["n0"], gapMs: 0 };
  const steps = [outcomes(0, "n1", "f"), { ...match, afterMs: 40_000 }];
  const story = { ...twoMembers(1), steps, restMs: 20_000 };
  await assertNoticed(t, story, "check base/disk", ([start, end]) => ({
    "a recovery is false": [start, { ...end, isEnded: false }],
    "a check is reported after the match has dropped it": [
      start,
      later(end, -1, { state: "update", past: ["n1"] }),
      end,
    ],
  }));
});

Deno.test("the promises notice an acknowledged alert that ends with a single warning", async () => {
  const story = twoMembers(1, [0, "n1", "fffffwf"]);
  const ack = { type: "silence", kind: "ack", node: "n1", check: "base/disk", forMs: 3_600_000 };
  story.steps.push({ ...ack, afterMs: 50_000 });
  const trace = await assertPromises(story);
  const [start, ...others] = listMessages(trace, "pager");
  assertEquals(others, []);
  const atMs = listBadRuns(trace, "n1")[5] + 5_000;
  const messages = [...trace.messages, { ...start, atMs, state: "resolved", isEnded: true }];
  const broken = checkPromises(story, { ...trace, messages });
  assertArrayIncludes(broken.map((it) => it.rule), ["an alert ends, although its problem has not"]);
});

Deno.test("the promises notice wrong messages about a repair", async (t) => {
  const schedules = { base: { checks: ["motd"], everyMs: 20_000, alertAfter: 2 } };
  const steps = [
    { type: "silence", kind: "silence add -hold alerts", node: "n1", forMs: 150_000, afterMs: 0 },
    { ...outcomes(0, "n1", "fp"), check: "base/motd" },
  ];
  const story = { ...twoMembers(2), schedules, steps, restMs: 250_000 };
  await assertNoticed(t, story, "repair base/motd", ([repair]) => ({
    "a repair is not reported": [],
    "a repair is reported more often than it ran": [repair, later(repair, 1_000)],
    "a repair is not reported as a plain warning": [{ ...repair, level: 2 }],
    "a silenced or unselected repair is reported": [later(repair, -30_000)],
  }));
});

Deno.test("a story is the same after it was written as text", () => {
  const { rule, story } = parseStory(formatStory(drawStory(4), "a rule"));
  assertEquals([rule, story], ["a rule", JSON.parse(JSON.stringify(drawStory(4)))]);
});

Deno.test("a failing story shrinks to the steps that its broken promise needs", async () => {
  const story = drawStory(1);
  const needed = [story.steps[3], story.steps[11]].map((step) => ({ ...step, afterMs: 0 }));
  const actions = ({ steps }) => steps.map((step) => JSON.stringify({ ...step, afterMs: 0 }));
  const run = (story) => {
    const fails = actions({ steps: needed }).every((each) => actions(story).includes(each));
    const broken = fails ? [{ atMs: 0, rule: "wrong" }] : [];
    return Promise.resolve({ story, trace: { endMs: 0 }, broken });
  };
  assertEquals(actions((await shrink(await run(story), run)).story), actions({ steps: needed }));
});
