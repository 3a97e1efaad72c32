import { assertEquals } from "@std/assert";
import { Slowdown } from "./slowdown.ts";

Deno.test("repeated delays lengthen timeouts up to a bound, and one freeze does not", () => {
  let nowMs = 0;
  const [slowdown, due] = [new Slowdown({ nowMs: () => nowMs }), []];
  const timers = slowdown.watch({ after: (_, callback) => due.push(callback) });
  const factorAfter = (rounds: number, lateMs: number) => {
    for (let round = 0; round < rounds; round++) {
      for (let timer = 0; timer < 5; timer++) timers.after(1_000, () => {});
      nowMs += 1_000 + lateMs;
      for (const callback of due.splice(0)) callback();
    }
    return slowdown.factor;
  };
  assertEquals([factorAfter(20, 100), factorAfter(1, 60_000)], [1, 1]);
  assertEquals([factorAfter(3, 450), factorAfter(3, 9_000), factorAfter(50, 0)], [3, 6, 1]);
  assertEquals([slowdown.isSlow, slowdown.recentFactor], [true, 6]);
  factorAfter(120, 0);
  assertEquals([slowdown.isSlow, slowdown.recentFactor], [false, 1]);
});
