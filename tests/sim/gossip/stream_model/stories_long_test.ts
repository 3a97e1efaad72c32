/** Written stories of the model of a steady stream. */
import { assertGuarantees } from "./main.ts";

const members = ["n0", "n1", "n2", "n3", "n4"];

Deno.test("a member keeps the order although the origin has not seen it return yet", async () => {
  await assertGuarantees({
    // With this seed, the origin needs more than two seconds for that.
    seed: 10,
    members,
    delayMs: 1,
    loss: 0,
    hasWrongClocks: false,
    hasClusterKey: false,
    stream: [],
    script: Array.from({ length: 50 }, (_, index) => (
      { name: `job${index}`, kind: "run", origin: "n0", targets: members, takesMs: 250 }
    )),
    faults: [{ kind: "cut", member: "n4", startMs: 0, endMs: 13_000 }],
  });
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
