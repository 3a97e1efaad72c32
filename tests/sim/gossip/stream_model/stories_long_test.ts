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
