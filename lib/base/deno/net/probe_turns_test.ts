import { assertEquals } from "@std/assert";
import { ProbeTurns } from "./probe_turns.ts";

/** Checks that all ask for their turn now, and a clock that advances by one timer at a time. */
function queue(count: number) {
  const timers = new Set<() => void>();
  const turns = new ProbeTurns({
    after(_ms, run) {
      timers.add(run);
      return () => timers.delete(run);
    },
  });
  const started: number[] = [];
  const ends = Array.from({ length: count }, () => new AbortController());
  ends.forEach(({ signal }, index) => turns.take(signal).then(() => started.push(index)));
  const tick = async (ticks: number, { hasTraffic = false } = {}) => {
    for (let index = 0; index < ticks; index++) {
      if (hasTraffic) turns.noteTraffic();
      for (const run of [...timers]) if (timers.delete(run)) run();
    }
    await Promise.resolve();
    return started;
  };
  return { ends, tick, timers };
}

Deno.test("a check starts when the one before has ended", async () => {
  const { ends, tick, timers } = queue(3);
  assertEquals(await tick(10, { hasTraffic: true }), [0]);
  ends[0].abort();
  assertEquals(await tick(10, { hasTraffic: true }), [0, 1]);
  ends[1].abort();
  assertEquals([await tick(0), timers.size], [[0, 1, 2], 0]);
});

Deno.test("servers that do not answer, or never stop, delay the next check only briefly", async () => {
  assertEquals((await queue(101).tick(300)).length, 101);
  assertEquals(await queue(2).tick(30, { hasTraffic: true }), [0, 1]);
});

Deno.test("a check that ends while it waits takes no turn", async () => {
  const { ends, tick } = queue(3);
  ends[1].abort();
  assertEquals(await tick(0), [0, 1]);
  ends[0].abort();
  assertEquals(await tick(0), [0, 1, 2]);
});
