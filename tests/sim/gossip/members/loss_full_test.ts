/** Members that lose many packets, in virtual time. */
import { assert } from "@std/assert";
import { measureLoss } from "../../figures.ts";

Deno.test("20 members at 35 % loss: nobody is declared failed; at 50 % fewer than five", async () => {
  for (const [loss, most] of [[0.2, 0], [0.35, 0], [0.5, 4]] as const) {
    for (let seed = 1; seed <= 4; seed++) {
      const { declared } = await measureLoss({ nodes: 20, loss, durationMs: 90_000, seed });
      assert(declared <= most, `${declared} at a loss of ${loss}, seed ${seed}`);
    }
  }
});
