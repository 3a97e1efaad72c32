import { assertEquals } from "@std/assert";
import { Schedule, SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { Publisher } from "./publisher.ts";

const BYTES = { full: 2_000, brief: 600, empty: 10 };

/** The sizes of the summaries that reach each collector, by the largest size that its path carries. */
async function arrivals(maxBytes, { isSlow = false, withinMs = 10_000 } = {}) {
  const timers = new Schedule();
  const arrived = {};
  const publisher = new Publisher({
    peers: { self: { name: "self" } },
    session: "1",
    summary: (form) => new Uint8Array(BYTES[form]),
    size: () => 3,
    calls: {
      isSlow: () => isSlow,
      async call(to, _method, { summary: { length } }) {
        const ok = length <= maxBytes[to];
        if (ok) arrived[to] = length;
        else await new Promise((resolve) => timers.after(1_000, resolve));
        return { ok };
      },
    },
    detour: { send: () => Promise.resolve(false) },
    clock: { nowMs: () => timers.nowMs },
    timers,
    random: new SeededRandom(1),
  });
  publisher.setCollectors(Object.keys(maxBytes).map((name) => ({ name, session: "2" })));
  await timers.passSettled(withinMs);
  return arrived;
}

Deno.test("a summary that reaches no other member is followed by the largest form that does", async () => {
  assertEquals(await arrivals({ self: 9_000, a: 1_232, b: 548 }), { self: 2_000, a: 600, b: 10 });
});

Deno.test("no smaller form displaces a summary that another collector has in full", async () => {
  assertEquals(await arrivals({ a: 9_000, b: 548 }), { a: 2_000 });
});

Deno.test("a slow collector gets other forms only after several attempts", async () => {
  assertEquals(await arrivals({ a: 1_232 }, { isSlow: true, withinMs: 4_000 }), {});
  assertEquals(await arrivals({ a: 1_232 }, { isSlow: true, withinMs: 20_000 }), { a: 600 });
});
