/** Written stories about which notifications are sent. */
import { assert, assertEquals, assertGreater } from "@std/assert";
import { assertPromises } from "./main.ts";
import { listBadRuns, listMessages, outcomes, twoMembers } from "./written.ts";

const pages = ({ messages }) =>
  messages.filter(({ receiver }) => receiver === "pager").map(({ state }) => state);

Deno.test("a value that hovers around its warning pages only when it fails", async () => {
  const trace = await assertPromises(twoMembers(2, [0, "n1", "wp*"], [200_000, "n1", "f"]));
  assertEquals(pages(trace), ["firing"]);
});

Deno.test("one bad run beside a lasting warning pages nobody", async () => {
  const trace = await assertPromises(twoMembers(3, [0, "n0", "w"], [100_000, "n1", "fp"]));
  assertEquals(pages(trace), []);
});

for (const flag of ["alertWhen", "failWhen"]) {
  Deno.test(`a warning does not bring a failure up to ${flag} for the pager`, async () => {
    const story = twoMembers(2, [0, "n0", "f"], [0, "n1", "wwwwwffffw"]);
    const schedules = { base: { ...story.schedules.base, [flag]: "2" } };
    const { messages } = await assertPromises({ ...story, schedules, restMs: 260_000 });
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
  assertEquals(pages(await assertPromises({ ...story, steps })), ["firing", "resolved", "firing"]);
});

Deno.test("a check that flaps and then fails for good is an update, and ends at once", async () => {
  const story = twoMembers(3, [0, "n1", "fpfpfpfpf"], [1_300_000, "n1", "p"]);
  assertEquals(pages(await assertPromises({ ...story, repeatMs: 14_400_000 })), [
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
  const trace = await assertPromises({
    ...twoMembers(2),
    steps,
    repeatMs: 14_400_000,
    restMs: 900_000,
  });
  assertEquals(pages(trace).slice(-2), ["flapping", "update"]);
});

Deno.test("an alert that waits out its flapping ends when its schedule is removed", async () => {
  const story = twoMembers(1, ...["n1", "n0", "n1", "n0"].map((node) => [120_000, node, "fp"]));
  const steps = [...story.steps, { type: "remove", schedule: "base", afterMs: 90_000 }];
  const trace = await assertPromises({ ...story, steps });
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
  const { messages } = await assertPromises({ ...story, schedules, steps, restMs: 200_000 });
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
  const { messages } = await assertPromises({ ...story, schedules, steps });
  const ofCheck = messages.filter(({ subject }) => subject === "check base/disk");
  assertEquals(new Set(ofCheck.map(({ state }) => state)), new Set(["firing"]));
});

Deno.test("other words in a log are an update, and other numbers are none", async () => {
  const story = twoMembers(1, [0, "n1", "fffwwwp"]);
  const trace = await assertPromises({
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
  const trace = await assertPromises({ ...story, ...settings });
  assertEquals(pages(trace), Array(4).fill(["firing", "resolved"]).flat());
});

Deno.test("a line under a silence is told after it, but not to a pager", async () => {
  const web = { checks: ["app"], everyMs: 20_000, alertAfter: 1 };
  const steps = [
    { type: "silence", kind: "silence add", node: "n1", forMs: 70_000, afterMs: 0 },
    { type: "outcomes", node: "n1", check: "web/app", runs: "pfp", afterMs: 0 },
  ];
  const story = { ...twoMembers(1), isMeasured: true, schedules: { web }, steps, restMs: 150_000 };
  const trace = await assertPromises(story);
  assertEquals([pages(trace), trace.messages.length], [[], 6]);
  for (const receiver of ["chat", "alertmanager"]) {
    assertEquals(listMessages(trace, receiver, "check web/app")[0].past, ["n1"]);
  }
});

Deno.test("a voter that stops pages no member that agrees with it", async () => {
  const steps = [
    { type: "content", node: "n2", text: "b", afterMs: 0 },
    { type: "shut down", node: "n1", afterMs: 70_000 },
  ];
  const schedules = { drift: { checks: ["conf"], everyMs: 20_000, alertAfter: 2 } };
  const members = ["n0", "n1", "n2"];
  const { messages } = await assertPromises({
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
  const trace = await assertPromises({ ...story, steps, restMs: 200_000 });
  assertEquals(pages(trace), ["firing", "resolved"]);
});

Deno.test("a measured value warns, and pages only when it fails", async () => {
  const trace = await assertPromises({ ...twoMembers(1, [0, "n1", "wwffp"]), isMeasured: true });
  assertEquals(pages(trace), ["firing", "resolved"]);
});

Deno.test("a repair during a silence is told after it, also if its schedule is gone", async () => {
  const schedules = { base: { checks: ["motd"], everyMs: 20_000, alertAfter: 2 } };
  const steps = [
    { type: "silence", kind: "silence add -hold alerts", node: "n1", forMs: 60_000, afterMs: 0 },
    { type: "outcomes", node: "n1", check: "base/motd", runs: "f", afterMs: 1_000 },
    { type: "remove", schedule: "base", afterMs: 40_000 },
  ];
  const { messages } = await assertPromises({ ...twoMembers(2), schedules, steps, restMs: 40_000 });
  const told = messages.filter(({ receiver }) => receiver === "chat");
  assertEquals(told.map(({ subject }) => subject), ["repair base/motd"]);
});

Deno.test("a failure of the previous version makes no alert critical", async () => {
  const story = twoMembers(3, [0, "n1", "wwwfw"]);
  const version = { ...story.schedules.base, alertAfter: 1 };
  const steps = [
    ...story.steps,
    { type: "slow", node: "n1", forMs: 25_000, afterMs: 80_000 },
    { type: "define", schedule: "base", version, afterMs: 0 },
  ];
  assertEquals(pages(await assertPromises({ ...story, steps })), []);
});

const ACK = { type: "silence", kind: "ack", node: "n1", check: "base/disk", forMs: 3_600_000 };

Deno.test("an ack covers a check that flaps as critical, also if its last run has warned", async () => {
  const story = twoMembers(3, [0, "n1", "fpfpfpfwf"]);
  const steps = [...story.steps, { ...ACK, afterMs: 160_000 }];
  const trace = await assertPromises({ ...story, steps, repeatMs: 180_000, restMs: 160_000 });
  assertEquals(pages(trace), ["flapping"]);
});

Deno.test("the ack of a flapping warning ends when the check fails", async () => {
  const story = twoMembers(2, [0, "n1", "wpwpwpwpf"]);
  const steps = [...story.steps, { ...ACK, afterMs: 160_000 }];
  const trace = await assertPromises({ ...story, steps, restMs: 240_000 });
  const states = listMessages(trace, "chat").map(({ state }) => state);
  assertEquals(states, ["flapping", "update", "reminder"]);
});

for (
  const [what, acceptsAtMs, reminders] of [
    ["before its ack has reminders", 60_000, ["reminder"]],
    ["after its ack is still acknowledged", 140_000, []],
  ]
) {
  Deno.test(`a finding that is accepted ${what} when it returns`, async () => {
    const story = twoMembers(1, [0, "n1", "f"]);
    const accept = { ...ACK, kind: "accept", forMs: 120_000, afterMs: acceptsAtMs };
    const [first, second] = [accept, { ...ACK, afterMs: 100_000 }]
      .sort((a, b) => a.afterMs - b.afterMs);
    const steps = [...story.steps, first, { ...second, afterMs: 40_000 }];
    const trace = await assertPromises({ ...story, steps, repeatMs: 180_000, restMs: 400_000 });
    assertEquals(pages(trace), ["firing", "resolved", "firing", ...reminders]);
  });
}

Deno.test("a member that fails again is an update, also if the others flap", async () => {
  const story = twoMembers(2, [0, "n1", "ffffffffpppf"], [0, "n0", "fp*"]);
  const trace = await assertPromises({
    ...story,
    steps: [...story.steps, outcomes(300_000, "n1", "f")],
    repeatMs: 14_400_000,
    restMs: 0,
  });
  const last = listMessages(trace, "chat").at(-1);
  assertEquals([last.state, last.nodes.toSorted()], ["update", ["n0", "n1"]]);
  assertGreater(last.atMs, listBadRuns(trace, "n1")[8]);
});
