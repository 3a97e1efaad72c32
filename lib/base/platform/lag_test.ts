import { assertEquals } from "@std/assert";
import { Lag } from "./lag.ts";

/** `fire` fires a watched timer. */
function startMeter() {
  const base = { now: 1_000, wall: 1_700_000_000_000 };
  const lag = new Lag({ clock: { nowMs: () => base.now, wallMs: () => base.wall } });
  const timers = lag.watch({ after: (_, callback) => callback() });
  lag.start();
  return { base, lag, fire: () => timers.after(0, () => {}) };
}

Deno.test("after a pause of the process, what is read for ten seconds may be as old as the pause", () => {
  for (const pause of [{ now: 3_600_000, wall: 3_600_000 }, { now: 0, wall: 86_400_000 }]) {
    const { base, lag, fire } = startMeter();
    const pass = (ms: number) => {
      base.now += ms;
      base.wall += ms;
    };
    for (let second = 0; second < 5; second++) {
      fire();
      assertEquals(lag.waitedMs(), 0);
      pass(1_900);
    }
    fire();
    base.now += pause.now;
    base.wall += pause.wall;
    assertEquals(lag.waitedMs(), pause.wall, "before anything else has run");
    for (let second = 0; second < 9; second++) {
      pass(1_000);
      fire();
      assertEquals(lag.waitedMs(), pause.wall);
    }
    pass(1_000);
    assertEquals(lag.waitedMs(), 0);
  }
});

Deno.test("pauses that follow each other add up", () => {
  const { base, lag, fire } = startMeter();
  fire();
  for (
    const [runsMs, pauseMs, expectedMs] of [
      [0, 60_000, 60_000],
      [9_000, 2_000, 62_000],
      [1_500, 1_500, 62_000],
      [10_000, 3_000, 3_000],
    ] as const
  ) {
    for (let ms = 0; ms < runsMs; ms += 500) {
      base.now += 500;
      base.wall += 500;
      fire();
    }
    base.now += pauseMs;
    base.wall += pauseMs;
    assertEquals(lag.waitedMs(), expectedMs);
  }
});

Deno.test("a long pause or a suspension is a freeze, and many short pauses are none", () => {
  const { base, lag } = startMeter();
  const freezeEndAfter = (nowMs: number, wallMs = nowMs) => {
    base.now += nowMs;
    base.wall += wallMs;
    return lag.lastFreezeEndMs();
  };
  assertEquals([freezeEndAfter(9_000), freezeEndAfter(9_000)], [-Infinity, -Infinity]);
  assertEquals([freezeEndAfter(10_000), freezeEndAfter(1_000)], [29_000, 29_000]);
  assertEquals(freezeEndAfter(0, 60_000), 90_000);
});

Deno.test("repeated delays lengthen timeouts up to a bound, and one freeze does not", () => {
  let nowMs = 0;
  const lag = new Lag({ clock: { nowMs: () => nowMs, wallMs: () => nowMs } });
  const due = [];
  const timers = lag.watch({ after: (_, callback) => due.push(callback) });
  const factorAfter = (rounds: number, lateMs: number) => {
    for (let round = 0; round < rounds; round++) {
      for (let timer = 0; timer < 5; timer++) timers.after(1_000, () => {});
      nowMs += 1_000 + lateMs;
      for (const callback of due.splice(0)) callback();
    }
    return lag.factor;
  };
  assertEquals([factorAfter(20, 100), factorAfter(1, 60_000)], [1, 1]);
  assertEquals([factorAfter(3, 450), factorAfter(3, 9_000), factorAfter(50, 0)], [3, 6, 1]);
  assertEquals([lag.isSlow, lag.recentFactor], [true, 6]);
  factorAfter(120, 0);
  assertEquals([lag.isSlow, lag.recentFactor], [false, 1]);
});
