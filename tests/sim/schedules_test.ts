/** A few seeds of `deno task sim:schedules`. */
import { assert, assertAlmostEquals } from "@std/assert";
import { seeds } from "../support/seeds.ts";
import { scheduleChaos, trafficAtRest } from "./schedule_chaos.ts";

Deno.test("under faults all nodes agree on the schedules, and repairs keep their brakes", async () => {
  let repairs = 0;
  for (const seed of seeds(50)) repairs += await scheduleChaos(seed);
  assert(repairs > 0);
});

Deno.test("what a node sends for its schedules does not grow with the cluster", async () => {
  const [small, large] = [await trafficAtRest(30), await trafficAtRest(300)];
  assertAlmostEquals(large.bytes / small.bytes, 1, 0.1);
});
