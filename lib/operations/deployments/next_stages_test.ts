import { assertEquals } from "@std/assert";
import { listNextStages, withNextStage } from "./next_stages.ts";

Deno.test("the stages to come have the default sizes, or those of -batch-size", () => {
  const step = { isChanged: true, targeted: 8, stages: [{ count: 1, nodes: ["a"] }] };
  const batchSizes = [1, 2, 4].map((count) => ({ type: "count", count }));
  assertEquals(listNextStages(step), [2, 2, 2, 1]);
  assertEquals(listNextStages({ ...step, batchSizes }), [2, 4, 1]);
  assertEquals(listNextStages({ ...step, isChanged: false }), []);
  assertEquals(listNextStages({ ...step, targeted: undefined }), []);
});

Deno.test("the record has all members of all stages, unless their names would fill its entry", () => {
  const names = Array.from({ length: 30_000 }, (_, index) => `web-${index}`);
  let steps = [{}];
  for (let at = 0; at < 720; at += 12) steps = withNextStage(steps, 0, names.slice(at, at + 12));
  assertEquals(steps[0].stages.flatMap(({ nodes }) => nodes), names.slice(0, 720));
  assertEquals(steps[0].stages.length, 50);
  assertEquals(withNextStage([{}], 0, names)[0].stages, [{
    count: 30_000,
    nodes: names.slice(0, 10),
  }]);
});
