import { assert, assertEquals } from "@std/assert";
import { seeds } from "../../support/seeds.ts";
import { audit } from "./audit.ts";
import { describe, shrink, tell, tryStory } from "./main.ts";
import { drawStory, type Step, type Story } from "./story.ts";

/** Two members that run `base/disk` every 20 s, and the outcomes of each. */
function twoMembers(alertAfter: number, ...outcomes: [number, string, string][]): Story {
  const steps = outcomes.map(([afterMs, node, runs]): Step => (
    { type: "outcomes", afterMs, node, check: "base/disk", runs }
  ));
  return {
    ...drawStory(1),
    members: ["n0", "n1"],
    senders: ["n0"],
    schedules: { base: { checks: ["disk"], everyMs: 20_000, alertAfter } },
    steps,
    restMs: 110_000,
  };
}

async function assertAgrees(story: Story) {
  const trial = await tryStory(story);
  assertEquals(trial.disagreements.map(describe), [], tell(trial));
  return trial.trace;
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
    seed: 3,
    schedules: { web: { checks: ["app"], everyMs: 20_000, alertAfter: 1 } },
    steps: story.steps.map((step) => ({ ...step, check: "web/app" })),
    restMs: 170_000,
  });
  assertEquals(pages(trace), ["firing", "update", "resolved"]);
});

Deno.test("a measured value warns, and pages only when it fails", async () => {
  const trace = await assertAgrees({ ...twoMembers(1, [0, "n1", "wwffp"]), seed: 3 });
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

Deno.test("the receivers get what the model says, and nothing else", async (t) => {
  for (const seed of seeds(3)) {
    await t.step(`seed ${seed}`, async () => void await assertAgrees(drawStory(seed)));
  }
  for (const size of [1, 101, 1_000]) {
    await t.step(`${size} members`, async () => void await assertAgrees(drawStory(2, { size })));
  }
});

for (
  const [seed, rule] of [
    [4, "an alert ends at the time of its last member"],
    [22, "a silenced repair is told at the end of the silence, also if its schedule is gone"],
    [23, "a sender that has just started ends the warning of an incident that it raises"],
    [47, "a second sender does not repeat a warning that has just become critical"],
    [72, "a suspect keeps its vote, and the ack of a warning at a brake ends with a failure"],
    [148, "the end of a severity is not repeated when that severity returns"],
    [181, "a repair is told when its silence ends, also if its member is down by then"],
    [189, "other words of a log that flaps are no update"],
    [199, "no change goes early with the end of a repair's alert in Alertmanager"],
    [225, "a first run that waits for its repair is no change"],
    [226, "a member that fails again is news, also if the others flap"],
    [239, "a job that is due again has recovered, if its repair has helped"],
    [264, "a repair that a receiver no longer selects is not told when its schedule is removed"],
    [326, "a held repair is not told to a receiver that no longer selects it"],
    [347, "a member that joins as critical is told once, and hides no later incident"],
    [412, "a member that was shut down keeps no other one above -alert-when"],
    [442, "a repair is not told again when its schedule comes back"],
  ] as const
) {
  Deno.test(rule, async () => void await assertAgrees({ ...drawStory(seed), restMs: 100_000 }));
}
