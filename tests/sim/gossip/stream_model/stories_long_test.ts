/** Written stories of the model of a steady stream. */
import { assertGuarantees } from "./main.ts";

const members = ["n0", "n1", "n2"];

/** A command that `n0` sends to all members. */
function job(name, fields = {}) {
  return { name, kind: "run", origin: "n0", targets: members, takesMs: 100, ...fields };
}

/** Plays jobs at their times, with one fault of `n2`, under several seeds. */
async function assertStory(jobs, fault, fields = {}) {
  for (const seed of [1, 2, 3]) {
    await assertGuarantees({
      ...{ seed, members, delayMs: 1, loss: 0, script: [] },
      ...{ hasWrongClocks: false, hasClusterKey: false },
      stream: [...jobs, [74_000, job("last")]].map(([atMs, job]) => ({ atMs, job })),
      faults: [{ member: "n2", startMs: 2_000, endMs: 16_000, ...fault }],
      ...fields,
    });
  }
}

Deno.test("a member keeps the order although the origin has not seen it return yet", async () => {
  // The member has been in contact for ten seconds, and the next batch has another origin.
  const next = job("next", { origin: "n1", targets: ["n2"] });
  const first = job("first", { targets: ["n2"], takesMs: 10_000, isAwaited: true });
  await assertStory([[26_500, first], [32_000, next]], {
    kind: "freeze",
    unseenBy: { member: "n0", forMs: 10_700 },
  });
});

Deno.test("a member that has missed a roll-out does not run it after the next command", async () => {
  const rollout = job("rollout", { kind: "large", stageSize: 3, next: job("next") });
  await assertStory([[2_100, rollout]], { kind: "freeze" });
});

Deno.test("a freeze does not make a batch older than the member's first join", async () => {
  await assertStory([[2_500, job("copy", { kind: "large" })]], { kind: "freeze" });
});

Deno.test("a late member is selected by the tags that an earlier batch gives it", async () => {
  await assertStory([
    [3_000, job("tags", { kind: "tags", targets: ["n1", "n2"], slot: "green" })],
    [4_000, job("green", { slot: "green" })],
    [5_000, job("blue", { slot: "blue" })],
  ], { kind: "crash" });
});

Deno.test("a command does not start beside one whose end its cut-off origin has seen", async () => {
  const fields = { origin: "n2", targets: ["n0", "n1"] };
  const stop = job("stop", { ...fields, takesMs: 45_000, next: job("start", fields) });
  await assertStory([[1_000, stop]], { kind: "cut" });
});

Deno.test("a batch that a late member refuses hides no earlier one", async () => {
  const jobs = [
    [12_000, job("copy", { kind: "large" })],
    [13_000, job("other", { targets: ["n0"], hasOtherSigner: true })],
    [14_000, job("restart")],
  ];
  await assertStory(jobs, { kind: "crash" }, { strictMember: "n2" });
});

/** `n0` sends large batches to a member with a slow link, and a command behind the first. */
async function assertCopies(count, intervalMs) {
  const copies = Array.from(
    { length: count },
    (_, index) => [2_100 + index * intervalMs, job(`copy${index}`, { kind: "large" })],
  );
  await assertStory([...copies, [2_150, job("next")]], { kind: "slow", endMs: 52_000 });
}

Deno.test("downloads that begin together on a slow link do not all time out", async () => {
  await assertCopies(4, 100);
});

Deno.test("a member does not skip a batch while later downloads fill its link", async () => {
  await assertCopies(7, 1_500);
});

/** A story of two members, in which `n0` sends commands to `n1`: the time of sending, and the duration. */
function commandStory(commands, fault) {
  const job = (takesMs, index) => (
    { name: `job${index}`, kind: "run", origin: "n0", targets: ["n1"], takesMs }
  );
  return {
    ...{ seed: 1, members: ["n0", "n1"], delayMs: 1, loss: 0, script: [] },
    ...{ hasWrongClocks: false, hasClusterKey: false },
    stream: commands.map(([atMs, takesMs], index) => ({ atMs, job: job(takesMs, index) })),
    faults: [{ member: "n1", startMs: 3_000, endMs: 5_000, ...fault }],
  };
}

Deno.test("no command starts beside one that has outlived a crash", async () => {
  await assertGuarantees(commandStory([[1_000, 30_000], [12_000, 100]], { kind: "crash" }));
});

for (const kind of ["crash", "stop"]) {
  Deno.test(`a command on a full disk runs once, also after a ${kind}`, async () => {
    await assertGuarantees(commandStory([[1_000, 100], [2_000, 9_000]], { kind, fullFromMs: 0 }));
  });
}

/** `n2` gets jobs and then a command on a full disk. Their origin is down when it returns, and cannot be asked. */
async function assertFullDisk(jobs, fault) {
  const stream = [...jobs, job("next")].map((each, index) => [500 + index * 500, each]);
  const full = { member: "n2", startMs: 4_000, endMs: 12_000, fullFromMs: 0, ...fault };
  const away = { kind: "crash", member: "n0", startMs: 5_000, endMs: 40_000 };
  await assertStory(stream, {}, { faults: [full, away] });
}

for (const kind of ["crash", "stop"]) {
  Deno.test(`a copy on a full disk runs once, also after a ${kind}`, async () => {
    const copies = ["v1", "v2"].map((name) => job(name, { kind: "path", isCopy: true }));
    await assertFullDisk(copies, { kind, hasAuditRoom: true });
  });

  Deno.test(`what a full disk has refused does not run after a ${kind}`, async () => {
    const jobs = [job("action", { kind: "serial" }), job("tags", { kind: "tags", slot: "green" })];
    await assertFullDisk(jobs, { kind, hasAuditRoom: kind === "stop" });
  });
}
