import { assertEquals } from "@std/assert";
import { listNextStages } from "./next_stages.ts";

Deno.test("the stages to come have the default sizes, or those of -batch-size", () => {
  const step = { isChanged: true, targeted: 8, stages: [{ count: 1, nodes: ["a"] }] };
  const batchSizes = [1, 2, 4].map((count) => ({ type: "count", count }));
  assertEquals(listNextStages(step), [2, 2, 2, 1]);
  assertEquals(listNextStages({ ...step, batchSizes }), [2, 4, 1]);
  assertEquals(listNextStages({ ...step, isChanged: false }), []);
  assertEquals(listNextStages({ ...step, targeted: undefined }), []);
});
