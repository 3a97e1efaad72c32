import { assertEquals } from "@std/assert";
import { SuspendClock } from "./suspend_clock.ts";

function clocks() {
  const base = { now: 1_000, wall: 1_700_000_000_000 };
  const clock = new SuspendClock({ nowMs: () => base.now, wallMs: () => base.wall });
  return { base, clock };
}

Deno.test("without a suspension it is the monotonic clock", () => {
  const { base, clock } = clocks();
  assertEquals(clock.nowMs(), 1_000);
  base.now += 5_000;
  base.wall += 5_000;
  assertEquals([clock.nowMs(), clock.wallMs()], [6_000, base.wall]);
});

Deno.test("each suspension counts once, a minute or a week", () => {
  const { base, clock } = clocks();
  for (const suspendedMs of [60_000, 604_800_000]) {
    const before = clock.nowMs();
    base.wall += suspendedMs;
    assertEquals(clock.nowMs() - before, suspendedMs);
    assertEquals(clock.nowMs() - before, suspendedMs);
  }
});

Deno.test("a correction of the wall clock, forward by a little or backward, changes nothing", () => {
  const { base, clock } = clocks();
  for (const stepMs of [29_000, -3_600_000, -29_000, 20_000, 20_000]) {
    base.wall += stepMs;
    base.now += 10;
    base.wall += 10;
    clock.nowMs();
  }
  assertEquals(clock.nowMs(), 1_050);
});

Deno.test("a clock that drifts is not suspended, however long it drifts", () => {
  const { base, clock } = clocks();
  for (let hour = 0; hour < 1_000; hour++) {
    base.now += 3_600_000;
    base.wall += 3_602_000;
    clock.nowMs();
  }
  assertEquals(clock.nowMs(), 1_000 + 1_000 * 3_600_000);
});

Deno.test("a suspension before the first reading counts", () => {
  const { base, clock } = clocks();
  base.wall += 60_000;
  assertEquals(clock.nowMs(), 61_000);
});
