import { assert, assertEquals } from "@std/assert";
import { DenoClock, DenoRandom, DenoTimers } from "./runtime.ts";

/** Calls `body` with a `setTimeout` that only records; what it returns fires the last timer. */
function withTimers(
  body: (timers: { delays: number[]; fire: () => void; cleared: Set<number> }) => void,
): void {
  const { setTimeout, clearTimeout } = globalThis;
  const callbacks: (() => void)[] = [];
  const delays: number[] = [];
  const cleared = new Set<number>();
  const stubs = {
    setTimeout: (callback: () => void, delayMs: number) => {
      delays.push(delayMs);
      return callbacks.push(callback);
    },
    clearTimeout: (handle: number) => void cleared.add(handle),
  };
  try {
    Object.assign(globalThis, stubs);
    body({ delays, cleared, fire: () => callbacks.at(-1)?.() });
  } finally {
    Object.assign(globalThis, { setTimeout, clearTimeout });
  }
}

Deno.test("a timer calls back once after its delay, at once if that is negative", () =>
  withTimers(({ delays, fire }) => {
    let calls = 0;
    new DenoTimers().after(20, () => calls++);
    assertEquals([delays, calls], [[20], 0]);
    fire();
    assertEquals([delays, calls], [[20], 1]);
    new DenoTimers().after(-5, () => calls++);
    assertEquals(delays, [20, 0]);
  }));

Deno.test("a delay above the maximum of setTimeout is waited for in steps", () =>
  withTimers(({ delays, fire }) => {
    let calls = 0;
    const longest = 2_147_483_647;
    new DenoTimers().after(longest, () => calls++);
    fire();
    assertEquals([delays, calls], [[longest], 1]);
    new DenoTimers().after(2 * longest + 5, () => calls++);
    for (let step = 0; step < 3; step++) {
      assertEquals(calls, 1);
      fire();
    }
    assertEquals([delays, calls], [[longest, longest, longest, 5], 2]);
  }));

Deno.test("a timer that is cancelled ends whichever step it waits for", () =>
  withTimers(({ cleared, fire }) => {
    const cancel = new DenoTimers().after(2 ** 31, () => {});
    fire();
    cancel();
    assertEquals([...cleared], [2]);
  }));

Deno.test("random bytes of any length are random to the last", () => {
  const random = new DenoRandom();
  for (const length of [0, 1, 65_536, 65_537, 200_000]) {
    const bytes = random.bytes(length);
    assertEquals(bytes.length, length);
    // Of 16 random bytes all are zero once in 2^128 times.
    for (let at = 0; at + 16 <= length; at += 16) {
      assert(bytes.subarray(at, at + 16).some((byte) => byte !== 0), `${at} of ${length}`);
    }
  }
  const last = Array.from({ length: 40 }, () => random.bytes(65_537)[65_536]);
  assert(last.some((byte) => byte !== 0));
  const numbers = Array.from({ length: 100 }, () => random.next());
  assert(numbers.every((number) => number >= 0 && number < 1));
  assert(new Set(numbers).size > 90);
});

Deno.test("the clocks go on; the one of the wall has the time of day", () => {
  const clock = new DenoClock();
  const [start, before] = [clock.nowMs(), Date.now()];
  const wallMs = clock.wallMs();
  assert(wallMs >= before && wallMs <= Date.now());
  assert(clock.nowMs() >= start);
});

Deno.test("a timer that is cancelled does not call back, also if the runtime still fires it", () => {
  withTimers(({ fire }) => {
    let calls = 0;
    new DenoTimers().after(20, () => calls++)();
    fire();
    assertEquals(calls, 0);
  });
});
