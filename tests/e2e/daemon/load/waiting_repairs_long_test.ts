/** The memory of repairs that wait for an equal one grows with their number, not with its square. */
import { assertLess } from "@std/assert";
import { RepairLocks } from "../../../../lib/checks/runner/repair_locks.ts";
import { memoryInUseBytes } from "../../../support/heap.ts";

Deno.test("each of 2000 equal repairs that wait takes less than 4 KiB", () => {
  const locks = new RepairLocks();
  const check = { name: "a", type: "file_exists", fields: { path: "/a" }, action: "fix" };
  const { signal } = new AbortController();
  const requests = Array.from({ length: 2_000 }, () => locks.request(check, {}));
  const before = memoryInUseBytes();
  for (const request of requests) void request.acquire(signal);
  assertLess((memoryInUseBytes() - before) / requests.length, 4_096);
  for (const request of requests) request[Symbol.dispose]();
});
