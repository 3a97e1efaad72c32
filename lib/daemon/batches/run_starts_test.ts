import { assertEquals } from "@std/assert";
import { HeldJournal } from "../../../tests/support/fakes/held_journal.ts";
import { testId } from "../../../tests/support/samples/batches.ts";
import { RunStarts } from "./run_starts.ts";

function bench() {
  const journal = new HeldJournal({ holds: true });
  const starts = new RunStarts(journal);
  return { journal, open: (number: number) => starts.open(testId(number), { wasQueued: false }) };
}

Deno.test("a batch that never waits, or waits only after it has begun, writes no record", () => {
  const { journal, open } = bench();
  const start = open(1);
  assertEquals([start.endWaiting(), start.begin()], [undefined, undefined]);
  start.markWaiting();
  assertEquals(journal.types, []);
});

Deno.test("a batch does not overtake one whose beginning is being written", async () => {
  const { journal, open } = bench();
  const [first, second] = [open(1), open(2)];
  const begun: number[] = [];
  first.markWaiting();
  const both = [first, second].map(async (start, index) => {
    await start.begin();
    begun.push(index);
  });
  journal.answer();
  await Promise.all(both);
  assertEquals([begun, open(3).begin()], [[0, 1], undefined]);
});

Deno.test("no step of a batch begins if the journal still says that it waits", async () => {
  const { journal, open } = bench();
  const start = open(1);
  start.markWaiting();
  journal.failure = "the disk is full";
  void start.begin();
  journal.answer();
  const reason = "not started: this node could not record the start: the disk is full";
  assertEquals([await start.begin(), await start.begin()], [reason, reason]);
});
