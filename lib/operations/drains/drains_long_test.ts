import { assertEquals, assertRejects } from "@std/assert";
import { MemoryCalls } from "../../../tests/support/fakes/memory_calls.ts";
import { MemoryRecords } from "../../../tests/support/fakes/memory_records.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { StoreError } from "../../base/errors.ts";
import { Replication } from "../../gossip/replication/replication.ts";
import { Drains } from "./drains.ts";

const MINUTE = 60_000;

/** The nodes `a` and `b`. `start` starts one again from its disk. */
function pair() {
  const time = new VirtualTime();
  const calls = new MemoryCalls(time);
  const disks = { a: new MemoryRecords(), b: new MemoryRecords() };
  const running = new Map<string, Replication>();
  const start = (self: "a" | "b") => {
    const records = disks[self].open;
    const alive = () => [self === "a" ? "b" : "a"];
    const shared = { self, alive, records, random: new SeededRandom(1), log: { write() {} } };
    const replication = new Replication({ ...shared, timers: time, calls: calls.of(self) });
    running.get(self)?.close();
    running.set(self, replication);
    return new Drains({ replication, records, clock: time, isMember: () => true });
  };
  return { time, disks, start, a: start("a"), b: start("b") };
}

Deno.test("another node ends the hold of a drain at its limit, also over its own restart", async () => {
  for (const [limitMs, minutes, text] of [[10 * MINUTE, 10, "10m"], [undefined, 60, "1h"]]) {
    const { time, start, a } = pair();
    await a.set("a", { state: "changing", limitMs });
    await time.pass((minutes - 1) * MINUTE);
    const b = start("b");
    assertEquals([b.status("a"), b.changing()], [{ isChanging: true }, ["a"]]);
    await time.pass(MINUTE + 1_000);
    const failure = `its change has not ended within ${text}`;
    assertEquals([b.status("a"), b.changing()], [{ isChanging: false, failure }, []]);
  }
});

Deno.test("on a full disk a drain cannot begin, and its end gets out and is stored later", async () => {
  const { time, disks, start, a, b } = pair();
  await a.set("a", { state: "changing" });
  disks.a.isFull = true;
  const failed = { state: "failed", failure: "it broke" };
  await assertRejects(() => a.set("a", failed), StoreError);
  await assertRejects(() => a.set("a", { state: "changing" }), StoreError);
  await time.pass(1_000);
  assertEquals([a.of("a"), b.of("a")], [failed, failed]);
  disks.a.isFull = false;
  await time.pass(MINUTE);
  assertEquals(start("a").of("a"), failed);
});
