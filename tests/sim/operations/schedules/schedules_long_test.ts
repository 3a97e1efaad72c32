/** A few seeds of `deno task sim:schedules`. */
import { assert, assertAlmostEquals } from "@std/assert";
import { seeds } from "../../../support/seeds.ts";
import { scheduleChaos, trafficAtRest } from "../../schedule_chaos.ts";

Deno.test("under faults all nodes agree on the schedules, and repairs keep their limits", async (t) => {
  let repairs = 0;
  for (const seed of seeds(10)) {
    await t.step(`seed ${seed}`, async () => {
      repairs += (await scheduleChaos(seed)).repairs;
    });
  }
  assert(repairs > 0);
});

Deno.test("what a node sends for its schedules does not grow with the cluster", async () => {
  const [small, large] = [await trafficAtRest(8), await trafficAtRest(32)];
  assertAlmostEquals(large.bytes / small.bytes, 1, 0.1);
});
