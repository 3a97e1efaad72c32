/** Short written stories. The long file has drawn and stored ones. */
import { assert, assertEquals } from "@std/assert";
import { audit, countAllowances, findUnmissed } from "./audit.ts";
import { assertAgrees, shrink } from "./main.ts";
import { drawStory, type Step, type Story } from "./story.ts";
import { formatStory, parseStory } from "./story_text.ts";

/** Two members that run `base/disk` every 20 s, and the outcomes of each. */
function twoMembers(alertAfter: number, ...outcomes: [number, string, string][]): Story {
  const steps = outcomes.map(([afterMs, node, runs]): Step => (
    { type: "outcomes", afterMs, node, check: "base/disk", runs }
  ));
  return {
    seed: 1,
    crowd: 1,
    isMeasured: false,
    waitMs: 4_000,
    repeatMs: 120_000,
    leftAfterMs: 40_000,
    members: ["n0", "n1"],
    senders: ["n0"],
    schedules: { base: { checks: ["disk"], everyMs: 20_000, alertAfter } },
    steps,
    restMs: 110_000,
  };
}

const pages = ({ messages }) =>
  messages.filter(({ receiver }) => receiver === "pager").map(({ state }) => state);

Deno.test("a value that hovers around its warning pages only when it fails", async () => {
  const trace = await assertAgrees(twoMembers(2, [0, "n1", "wp*"], [200_000, "n1", "f"]));
  assertEquals(pages(trace), ["firing"]);
});

Deno.test("one bad run beside a lasting warning pages nobody", async () => {
  const trace = await assertAgrees(twoMembers(3, [0, "n0", "w"], [100_000, "n1", "fp"]));
  assertEquals(pages(trace), []);
});

for (const flag of ["alertWhen", "failWhen"]) {
  Deno.test(`a warning does not bring a failure up to ${flag} for the pager`, async () => {
    const story = twoMembers(2, [0, "n0", "f"], [0, "n1", "wwwwwffffw"]);
    const schedules = { base: { ...story.schedules.base, [flag]: "2" } };
    const { messages } = await assertAgrees({ ...story, schedules, restMs: 260_000 });
    const told = (name) => messages.filter(({ receiver }) => receiver === name);
    assertEquals(told("chat").map(({ level }) => level).slice(0, 2), [1, 2]);
    assertEquals(told("chat")[0].nodes, ["n0", "n1"]);
    assertEquals(pages({ messages }), ["firing", "resolved"]);
    assert(told("pager")[0].atMs > told("chat")[0].atMs + 60_000);
  });
}

Deno.test("a member counts anew for a schedule that was removed while it was down", async () => {
  const story = twoMembers(3, [0, "n1", "f"]);
  const steps = [
    ...story.steps,
    { type: "shut down", node: "n1", afterMs: 90_000 },
    { type: "remove", schedule: "base", afterMs: 10_000 },
    { type: "boot", node: "n1", afterMs: 10_000 },
    { type: "define", schedule: "base", version: story.schedules.base, afterMs: 20_000 },
  ];
  assertEquals(pages(await assertAgrees({ ...story, steps })), ["firing", "resolved", "firing"]);
});

Deno.test("a check that flaps and then fails for good is an update, and ends at once", async () => {
  const story = twoMembers(3, [0, "n1", "fpfpfpfpf"], [1_300_000, "n1", "p"]);
  assertEquals(pages(await assertAgrees({ ...story, repeatMs: 14_400_000 })), [
    "flapping",
    "update",
    "resolved",
  ]);
});

Deno.test("a member that keeps returning and then stays down is an update", async () => {
  const steps = [1, 2, 3].flatMap(() => [
    { type: "crash", node: "n1", afterMs: 60_000 },
    { type: "boot", node: "n1", afterMs: 60_000 },
  ]).concat({ type: "crash", node: "n1", afterMs: 60_000 });
  const trace = await assertAgrees({
    ...twoMembers(2),
    steps,
    repeatMs: 14_400_000,
    restMs: 900_000,
  });
  assertEquals(pages(trace).slice(-2), ["flapping", "update"]);
});

Deno.test("a failure that a frozen sender has missed delays the end of a flapping alert", async () => {
  const story = twoMembers(1, ...["n1", "n0", "n1"].map((node) => [120_000, node, "fp"]));
  const steps = [
    ...story.steps,
    { type: "freeze", node: "n2", forMs: 150_000, afterMs: 400_000 },
    { type: "outcomes", node: "n1", check: "base/disk", runs: "fp", afterMs: 30_000 },
  ];
  const fleet = { members: ["n0", "n1", "n2"], senders: ["n0", "n2"], repeatMs: 14_400_000 };
  const trace = await assertAgrees({ ...story, ...fleet, steps, restMs: 750_000 });
  const messages = trace.messages.filter(({ subject }) => subject === "check base/disk");
  assertEquals(pages({ messages }).slice(-2), ["flapping", "resolved"]);
});

Deno.test("an alert that waits out its flapping ends when its schedule is removed", async () => {
  const story = twoMembers(1, ...["n1", "n0", "n1"].map((node) => [120_000, node, "fp"]));
  const steps = [...story.steps, { type: "remove", schedule: "base", afterMs: 90_000 }];
  const trace = await assertAgrees({ ...story, steps });
  assertEquals(pages(trace).slice(-2), ["flapping", "resolved"]);
});

Deno.test("a crashed member that no message names leaves a flapping alert its label", async () => {
  const story = twoMembers(1, [0, "n0", "fp*"], [0, "n1", "f"]);
  const steps = [
    { type: "silence", kind: "silence add", node: "n0", forMs: 400_000, afterMs: 0 },
    ...story.steps,
    { type: "crash", node: "n1", afterMs: 300_000 },
  ];
  const schedules = { base: { ...story.schedules.base, alertWhen: "100%" } };
  const { messages } = await assertAgrees({ ...story, schedules, steps, restMs: 200_000 });
  const first = messages.find((it) => it.receiver === "pager" && it.subject === "check base/disk");
  assertEquals([first.state, first.nodes], ["flapping", ["n0"]]);
});

Deno.test("a member that boots during a pause ends no alert of -alert-when", async () => {
  const story = twoMembers(1, [0, "n0", "f"], [0, "n1", "f"]);
  const schedules = { base: { ...story.schedules.base, alertWhen: "2" } };
  const steps = [
    ...story.steps,
    { type: "pause", schedule: "base", afterMs: 60_000 },
    { type: "crash", node: "n1", afterMs: 10_000 },
    { type: "boot", node: "n1", afterMs: 60_000 },
  ];
  const { messages } = await assertAgrees({ ...story, schedules, steps });
  const ofCheck = messages.filter(({ subject }) => subject === "check base/disk");
  assertEquals(new Set(ofCheck.map(({ state }) => state)), new Set(["firing"]));
});

Deno.test("other words in a log are an update, and other numbers are none", async () => {
  const story = twoMembers(1, [0, "n1", "fffwwwp"]);
  const trace = await assertAgrees({
    ...story,
    isMeasured: true,
    schedules: { web: { checks: ["app"], everyMs: 20_000, alertAfter: 1 } },
    steps: story.steps.map((step) => ({ ...step, check: "web/app" })),
    restMs: 170_000,
  });
  assertEquals(pages(trace), ["firing", "update", "resolved"]);
});

Deno.test("each line of a log is told at once, and none flaps", async () => {
  const story = twoMembers(2, [0, "n1", "fpwpfpwp"]);
  const web = { checks: ["app"], everyMs: 20_000, alertAfter: 2, isDefault: true };
  const steps = story.steps.map((step) => ({ ...step, check: "web/app" }));
  const settings = { isMeasured: true, schedules: { web }, steps, restMs: 170_000 };
  const trace = await assertAgrees({ ...story, ...settings });
  assertEquals(pages(trace), Array(4).fill(["firing", "resolved"]).flat());
});

Deno.test("a line under a silence is told after it, but not to a pager", async () => {
  const web = { checks: ["app"], everyMs: 20_000, alertAfter: 1 };
  const steps = [
    { type: "silence", kind: "silence add", node: "n1", forMs: 70_000, afterMs: 0 },
    { type: "outcomes", node: "n1", check: "web/app", runs: "pfp", afterMs: 0 },
  ];
  const story = { ...twoMembers(1), isMeasured: true, schedules: { web }, steps, restMs: 150_000 };
  const trace = await assertAgrees(story);
  assertEquals([pages(trace), trace.messages.length, findUnmissed(story, trace)], [[], 6, []]);
});

Deno.test("a voter that stops pages no member that agrees with it", async () => {
  const steps = [
    { type: "content", node: "n2", text: "b", afterMs: 0 },
    { type: "shut down", node: "n1", afterMs: 70_000 },
  ];
  const schedules = { drift: { checks: ["conf"], everyMs: 20_000, alertAfter: 2 } };
  const members = ["n0", "n1", "n2"];
  const { messages } = await assertAgrees({
    ...twoMembers(2),
    members,
    schedules,
    steps,
    restMs: 50_000,
  });
  const told = messages.filter(({ subject }) => subject === "check drift/conf");
  assertEquals(new Set(told.flatMap(({ nodes }) => nodes)), new Set(["n2"]));
});

Deno.test("a check that is slower than its interval pages only for its failure", async () => {
  const story = twoMembers(2, [0, "n1", "pffp"]);
  const steps = [{ type: "slow", node: "n1", forMs: 25_000, afterMs: 0 }, ...story.steps];
  const trace = await assertAgrees({ ...story, steps, restMs: 200_000 });
  assertEquals(pages(trace), ["firing", "resolved"]);
});

Deno.test("a sender that was frozen repeats nothing", async () => {
  const story = twoMembers(1, [0, "n0", "fffp"]);
  const steps = [...story.steps, { type: "freeze", node: "n1", forMs: 90_000, afterMs: 20_000 }];
  const { messages } = await assertAgrees({ ...story, senders: ["n0", "n1"], steps });
  const ofCheck = messages.filter(({ subject }) => subject === "check base/disk");
  assertEquals(pages({ messages: ofCheck }), ["firing", "resolved"]);
});

Deno.test("the model misses each message about a repair, also after a hold", async () => {
  const steps = [
    { type: "outcomes", node: "n0", check: "base/motd", runs: "ffp", afterMs: 0 },
    { type: "silence", kind: "silence add -hold alerts", node: "n1", forMs: 80_000, afterMs: 0 },
    { type: "outcomes", node: "n1", check: "base/motd", runs: "fp", afterMs: 0 },
  ];
  const schedules = { base: { checks: ["motd"], everyMs: 20_000, alertAfter: 2 } };
  const story = { ...twoMembers(2), schedules, steps };
  const trace = await assertAgrees(story);
  assert(trace.messages.length >= 8);
  assertEquals(findUnmissed(story, trace), []);
});

Deno.test("an allowance is counted where it excuses a sender", async () => {
  const story = { ...twoMembers(1, [0, "n0", "f"], [18_000, "n1", "f"]), restMs: 70_000 };
  const counts = countAllowances(story, await assertAgrees(story));
  assertEquals([counts.get("join") > 0, counts.get("takeover")], [true, 0]);
});

Deno.test("a story is the same after it was written as text", () => {
  const { rule, story } = parseStory(formatStory(drawStory(4), "a rule"));
  assertEquals([rule, story], ["a rule", JSON.parse(JSON.stringify(drawStory(4)))]);
});

Deno.test("a measured value warns, and pages only when it fails", async () => {
  const trace = await assertAgrees({ ...twoMembers(1, [0, "n1", "wwffp"]), isMeasured: true });
  assertEquals(pages(trace), ["firing", "resolved"]);
});

Deno.test("the model finds each message that is lost, repeated, late or changed", async () => {
  const story = twoMembers(2, [0, "n0", "w"], [70_000, "n1", "ffffp"], [150_000, "n0", "p"]);
  const trace = await assertAgrees(story);
  assert(trace.messages.length >= 12);
  for (const [index, message] of trace.messages.entries()) {
    const changes = {
      lost: [],
      repeated: [message, { ...message, atMs: message.atMs + 3_000 }],
      late: [{ ...message, atMs: message.atMs + 10_000 }],
      early: [{ ...message, atMs: message.atMs - 10_000 }],
      changed: [
        message.state === "resolved"
          ? { ...message, isEnded: !message.isEnded }
          : { ...message, level: 3 - message.level },
      ],
    };
    for (const [how, replacement] of Object.entries(changes)) {
      const messages = trace.messages.toSpliced(index, 1, ...replacement);
      assert(audit(story, { ...trace, messages }).length > 0, `${how}: ${JSON.stringify(message)}`);
    }
  }
});

Deno.test("a failing story shrinks to the steps that its disagreement needs", async () => {
  const story = drawStory(1);
  const needed = [story.steps[3], story.steps[11]].map((step) => ({ ...step, afterMs: 0 }));
  const actions = ({ steps }) => steps.map((step) => JSON.stringify({ ...step, afterMs: 0 }));
  const run = (story) => {
    const fails = actions({ steps: needed }).every((each) => actions(story).includes(each));
    const disagreements = fails ? [{ atMs: 0, rule: "wrong" }] : [];
    return Promise.resolve({ story, trace: { endMs: 0 }, disagreements });
  };
  assertEquals(actions((await shrink(await run(story), run)).story), actions({ steps: needed }));
});

Deno.test("a repair during a silence is told after it, also if its schedule is gone", async () => {
  const schedules = { base: { checks: ["motd"], everyMs: 20_000, alertAfter: 2 } };
  const steps = [
    { type: "silence", kind: "silence add -hold alerts", node: "n1", forMs: 60_000, afterMs: 0 },
    { type: "outcomes", node: "n1", check: "base/motd", runs: "f", afterMs: 1_000 },
    { type: "remove", schedule: "base", afterMs: 40_000 },
  ];
  const { messages } = await assertAgrees({ ...twoMembers(2), schedules, steps, restMs: 40_000 });
  const told = messages.filter(({ receiver }) => receiver === "chat");
  assertEquals(told.map(({ subject }) => subject), ["repair base/motd"]);
});
