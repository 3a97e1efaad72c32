import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { Slots } from "../slots.ts";
import { Gate, type WaitLimit } from "./gate.ts";

const ORDER = () => ({ kind: "running", behind: { id: "A" } } as const);
const LOCK = () => ({ kind: "repair", behind: { schedule: "base" } } as const);

function bench(limit: WaitLimit = { leftMs: 3_000 }) {
  const time = new VirtualTime();
  const abort = new AbortController();
  const reports: (string | undefined)[] = [];
  const gate = new Gate({
    clock: time,
    timers: time,
    limit,
    signal: abort.signal,
    expire: () => abort.abort("expired"),
    onWait: (what) => reports.push(what),
  });
  const waitFor = async (ms: number, ...wait: Parameters<Gate["enter"]>) => {
    using _wait = gate.enter(...wait);
    await time.pass(ms);
  };
  return { time, abort, gate, reports, waitFor };
}

Deno.test("waits add up to the deadline, and the batch's own time does not count", async () => {
  const { time, abort, gate, waitFor } = bench();
  await waitFor(2_000, ORDER);
  await time.pass(60_000);
  await waitFor(60_000, LOCK, { isExempt: true });
  gate.enter(LOCK);
  await time.pass(999);
  assertEquals(abort.signal.aborted, false);
  await time.pass(1);
  assertEquals(gate.pass(), "expired");
});

Deno.test("a batch that has passed the gate does not expire, and a cancelled one does not pass", async () => {
  const { abort, gate, waitFor } = bench();
  assertEquals(gate.pass(), undefined);
  await waitFor(60_000, LOCK);
  assertEquals(gate.pass(), undefined);
  abort.abort("cancelled");
  assertEquals(gate.pass(), "cancelled");
});

Deno.test("a default expiry ends a wait for a lock, but none for the order", async () => {
  const { abort, waitFor } = bench({ leftMs: 3_000, renewalMs: 5_000 });
  await waitFor(60_000, ORDER);
  await waitFor(4_999, LOCK);
  assertEquals(abort.signal.aborted, false);
  await waitFor(1, LOCK);
  assertEquals(abort.signal.aborted, true);
});

Deno.test("a wait that ends after a freeze expires the batch before any timer fires", () => {
  let nowMs = 0;
  const abort = new AbortController();
  const gate = new Gate({
    clock: { nowMs: () => nowMs },
    timers: { after: () => () => {} },
    limit: { leftMs: 3_000 },
    signal: abort.signal,
    expire: () => abort.abort("expired"),
    onWait() {},
  });
  const wait = gate.enter(LOCK);
  nowMs = 10_000;
  wait[Symbol.dispose]();
  assertEquals(gate.pass(), "expired");
});

Deno.test("a wait for a slot counts only while other runs have all slots", async () => {
  const { time, abort, gate, reports } = bench();
  const slots = new Slots({ count: 1 });
  const own = slots.slot();
  await gate.takeSlot(own, abort.signal);
  void slots.slot().take(abort.signal);
  const taken = gate.takeSlot(slots.slot(), abort.signal);
  await time.pass(60_000);
  assertEquals([abort.signal.aborted, reports], [false, []]);
  own.release();
  await time.pass(4_000);
  assertEquals([await taken, reports], [false, ["a free slot (-max-parallel)", undefined]]);
});

Deno.test("a long wait is reported with its end, a short one is not, and no timer stays", async () => {
  const { time, reports, waitFor } = bench({ leftMs: Infinity });
  await waitFor(500, ORDER);
  await waitFor(5_000, LOCK);
  assertEquals(reports, ["schedule base, which runs the same repair", undefined]);
  assertEquals(time.pending, 0);
});
