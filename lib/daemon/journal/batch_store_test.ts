import { assertEquals } from "@std/assert";
import { checkBatch, testId } from "../../../tests/support/samples/batches.ts";
import { finished } from "../../../tests/support/fakes/journal_disk.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import type { StoreError } from "../../base/errors.ts";
import { OWN_REPORTS_MAX_BYTES, RESULTS_IN_MEMORY_MAX } from "../../base/limits.ts";
import { type JournalRecord, MemoryBatchStore } from "./batch_store.ts";

const REPORT = new Uint8Array([1]);

function report(number: number, bytes = REPORT): JournalRecord {
  return finished(checkBatch({ id: testId(number) }), bytes);
}

Deno.test("memory: done is called later, in order, and never after close", async () => {
  const time = new VirtualTime();
  const store = new MemoryBatchStore({ timers: time });
  const answers: [number, StoreError | undefined][] = [];
  for (const number of [1, 2]) store.keep(report(number), (error) => answers.push([number, error]));
  store.keep(report(3));
  assertEquals([answers.length, time.pending], [0, 2]);
  await time.pass(0);
  assertEquals(answers, [[1, undefined], [2, undefined]]);
  store.keep(report(4), (error) => answers.push([4, error]));
  store.close();
  await time.pass(1_000);
  assertEquals([answers.length, time.pending], [2, 0]);
});

Deno.test("memory: a report is found at once, and the oldest are evicted by number and by size", () => {
  const store = new MemoryBatchStore({ timers: new VirtualTime() });
  const kept = (...numbers: number[]) =>
    numbers.filter((number) => store.report(testId(number)) !== undefined);
  store.keep(report(0));
  assertEquals(store.report(testId(0)), REPORT);
  for (let number = 1; number < RESULTS_IN_MEMORY_MAX; number++) store.keep(report(number));
  assertEquals(kept(0, 1), [0, 1]);
  store.keep(report(RESULTS_IN_MEMORY_MAX));
  assertEquals(kept(0, 1, RESULTS_IN_MEMORY_MAX), [1, RESULTS_IN_MEMORY_MAX]);
  const large = new Uint8Array(OWN_REPORTS_MAX_BYTES - 1);
  store.keep(report(RESULTS_IN_MEMORY_MAX + 1, large));
  assertEquals(
    kept(1, RESULTS_IN_MEMORY_MAX - 1, RESULTS_IN_MEMORY_MAX, RESULTS_IN_MEMORY_MAX + 1),
    [RESULTS_IN_MEMORY_MAX, RESULTS_IN_MEMORY_MAX + 1],
  );
});
