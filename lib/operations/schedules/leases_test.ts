import { assertEquals } from "@std/assert";
import { StoreError } from "../../base/errors.ts";
import { memoryRecords } from "../../daemon/journal/records.ts";
import { Leases } from "./leases.ts";

Deno.test("after a reboot a member keeps its last lease, not one that a full disk has left", async () => {
  const brakes = { maxRepairing: { type: "count", count: 1 } };
  const schedule = {
    recovering: [],
    name: "web",
    epoch: "e",
    entry: { hash: "h" },
    definition: { brakes },
  };
  const response = { granted: true, taken: [], failed: [], changing: false };
  const disk = memoryRecords()("leases");
  let isFull = false;
  let number = 0;
  const put = (key, value) =>
    isFull ? Promise.resolve(new StoreError("full")) : disk.put(key, value);
  const options = {
    self: "a",
    catalog: { get: () => schedule, haltIfFailed: () => false },
    rosters: { current: () => ({ id: "r", seats: [{ name: "a" }] }) },
    isUp: () => true,
    calls: { serve() {}, call: () => Promise.resolve({ ok: true, response }) },
    records: () => ({ ...disk, put }),
    clock: { nowMs: () => 0 },
    random: { next: () => 0, bytes: () => Uint8Array.of(++number) },
  };

  const leases = new Leases(options);
  const first = await leases.acquire(schedule, 1_000);
  isFull = true;
  await leases.release(first);
  isFull = false;
  const second = await leases.acquire(schedule, 1_000);

  assertEquals(new Leases(options).keep("web", "kernel").id, second.id);
});
