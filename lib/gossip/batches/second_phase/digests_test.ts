import { assertEquals, assertNotEquals } from "@std/assert";
import { testId } from "../../../../tests/support/samples/batches.ts";
import {
  ALL_BUCKETS,
  differingBuckets,
  ID_SUMS_BYTES,
  idHash,
  idSums,
  isInBuckets,
} from "./digests.ts";

const BATCHES = Array.from({ length: 500 }, (_, number) => ({
  hash: idHash(testId(number)),
  cancelled: false,
}));

Deno.test("the hash of an id is fixed: all nodes compute the same", () => {
  assertEquals([idHash(testId(0)), idHash(testId(1))], [3_749_996_332, 2_828_757_049]);
});

Deno.test("sums do not depend on the order, and differ in the bucket of each change", () => {
  const sums = idSums(BATCHES);
  assertEquals(sums.length, ID_SUMS_BYTES);
  assertEquals(differingBuckets(sums, idSums(BATCHES.toReversed())), 0);
  assertEquals(differingBuckets(sums, idSums([])), ALL_BUCKETS);
  const used = new Set<number>();
  BATCHES.forEach((changed, index) => {
    const missing = differingBuckets(sums, idSums(BATCHES.toSpliced(index, 1)));
    const cancelled = idSums(BATCHES.with(index, { ...changed, cancelled: true }));
    assertNotEquals(missing, 0);
    assertEquals(missing & (missing - 1), 0, "one bucket");
    assertEquals(differingBuckets(sums, cancelled), missing);
    assertEquals(isInBuckets(changed.hash, missing), true);
    assertEquals(isInBuckets(changed.hash, ALL_BUCKETS & ~missing), false);
    used.add(missing);
  });
  assertEquals(used.size, 16);
});
