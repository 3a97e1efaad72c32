import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { checkBatch, testId } from "../../../tests/support/samples/batches.ts";
import type { Batch } from "../../model/batch.ts";
import { OwnBatches } from "./own_batches.ts";
import { Predecessors } from "./predecessors.ts";

/** An origin with one member, which it awaits for the batches in `awaited`. */
function bench() {
  const [awaited, cancelled] = [new Set<string>(), new Set<string>()];
  const known = new Map<string, Batch>();
  const knownUnderway: Batch[] = [];
  const own = new OwnBatches({ isAwaited: (id) => awaited.has(id), listMembers: () => ["m"] });
  const predecessors = new Predecessors({
    self: "self",
    clock: new VirtualTime(),
    batches: {
      batch: (id) => known.get(id),
      ageMs: () => 0,
      hasSeen: (id) => known.has(id),
      isCancelled: (id) => cancelled.has(id),
    },
    own,
    knowsEarlierEnds: true,
    listKnownUnderway: () => knownUnderway,
    listUnreachable: () => [],
  });
  const issue = (number: number) => {
    const batch = checkBatch({ id: testId(number), precedence: predecessors.next() });
    known.set(batch.id, batch);
    awaited.add(batch.id);
    predecessors.add(batch);
    own.arrived(batch.id);
    own.issued(batch);
    return batch;
  };
  const end = ({ id }: Batch) => {
    awaited.delete(id);
    own.review(id);
  };
  return { own, predecessors, awaited, cancelled, knownUnderway, issue, end };
}

Deno.test("a batch states which own and other batches are underway", () => {
  const { predecessors, knownUnderway, issue, end } = bench();
  const [long, short, last] = [issue(1), issue(2), issue(3)];
  assertEquals(last.precedence!.endedRank < long.precedence!.rank, true);
  end(short);
  knownUnderway.push(checkBatch({ id: testId(9) }));
  const { endedRank, underway } = predecessors.next();
  assertEquals([endedRank, underway], [short.precedence!.rank, [long.id, testId(9)]]);
});

Deno.test("a batch does not state the end of one that has a rank, and is not durable yet", () => {
  const { predecessors, issue, end } = bench();
  end(issue(1));
  const { rank } = predecessors.next();
  assertEquals(predecessors.next().endedRank < rank, true);
});

Deno.test("a batch stays ended if a member returns, and its origin knows what it overlapped", () => {
  const { own, awaited, issue, end } = bench();
  const first = issue(1);
  own.arrived(testId(2));
  assertEquals(own.wasUnderway(first.id, testId(3)), true);
  end(first);
  own.arrived(testId(3));
  awaited.add(first.id);
  assertEquals(own.isUnderway(first.id), false);
  assertEquals([2, 3, 4].map((it) => own.wasUnderway(first.id, testId(it))), [true, false, false]);
});

Deno.test("a batch names the predecessors of cancelled batches in their place", () => {
  const { predecessors, cancelled, issue } = bench();
  const first = issue(1);
  for (const { id } of [issue(2), issue(3)]) cancelled.add(id);
  assertEquals(predecessors.next().after.map(({ id }) => id), [first.id]);
});

Deno.test("batches that are issued in the same millisecond get rising ranks", () => {
  const { predecessors } = bench();
  assertEquals(predecessors.next().rank < predecessors.next().rank, true);
});
