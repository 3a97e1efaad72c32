import { assertEquals } from "@std/assert";
import { mergeLeaseTables } from "./voter_calls.ts";
import { countSlots } from "./lease_calls.ts";

const RUNNING = { holder: "h", id: "1", durationMs: 10, expired: false, overdue: false };
const EXPIRED = { ...RUNNING, expired: true };
const OVERDUE = { ...EXPIRED, overdue: true };
const LONGER = { ...RUNNING, durationMs: 20 };
const roster = (length) => ({ seats: Array.from({ length }) });

Deno.test("merged lease tables keep each lease that a majority may have granted", () => {
  // The seats, each answering voter's copy of one lease, and the merged lease.
  for (
    const [seats, copies, merged] of [
      [3, [RUNNING, null], RUNNING],
      [3, [RUNNING, null, null], undefined],
      [3, [RUNNING, RUNNING, null], RUNNING],
      [5, [RUNNING, null, null], RUNNING],
      [5, [RUNNING, null, null, null], undefined],
      [3, [RUNNING, LONGER], LONGER],
      [3, [OVERDUE, RUNNING], RUNNING],
      [3, [OVERDUE, EXPIRED], EXPIRED],
      [3, [OVERDUE, null], EXPIRED],
      [3, [OVERDUE, OVERDUE, null], OVERDUE],
      [1, [OVERDUE], OVERDUE],
    ]
  ) {
    for (const ordered of [copies, copies.toReversed()]) {
      const tables = ordered.map((lease) => ({ leases: lease ? [lease] : [], failed: [] }));
      const { leases } = mergeLeaseTables(tables, roster(seats));
      assertEquals(leases, merged ? [merged] : [], JSON.stringify([seats, ordered]));
    }
  }
});

Deno.test("merged lease tables have each failure that one voter knows, once", () => {
  const tables = [["a"], ["a", "b"], []].map((failed) => ({ leases: [], failed }));
  assertEquals(mergeLeaseTables(tables, roster(3)).failed, ["a", "b"]);
});

Deno.test("a share of -max-repairing is rounded down, to at least one slot", () => {
  for (
    const [percent, members, slots] of [[10, 29, 2], [10, 3, 1], [50, 0, 1], [2.3, 3_000, 69]]
  ) assertEquals(countSlots({ type: "percent", percent }, () => members), slots);
  assertEquals(countSlots({ type: "count", count: 4 }, () => 2), 4);
});
