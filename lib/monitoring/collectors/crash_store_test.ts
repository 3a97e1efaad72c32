import { assertEquals } from "@std/assert";
import { MemoryRecords } from "../../../tests/support/fakes/memory_records.ts";
import { CRASHES_MAX, CRASHES_WITH_LINES_MAX, CrashStore } from "./crash_store.ts";
import { EventLog } from "./event_log.ts";

Deno.test("crashes are bounded, evict no other event, and are listed only on request", () => {
  const { open } = new MemoryRecords();
  const clock = { wallMs: () => 20_000, nowMs: () => 0 };
  const start = () => new EventLog(open("events"), clock, "a", new CrashStore(open("crashes")));
  const log = start();
  log.append({ type: "member", atMs: 0, node: "a", change: "started", seenBy: ["a"] });
  const crash = { type: "crash", node: "a", schedule: "app", check: "runs", workload: "shop" };
  for (let atMs = 1; atMs <= CRASHES_MAX + 50; atMs++) {
    log.append({ ...crash, atMs, lastAtMs: atMs, count: 1, log: "line\n".repeat(1_000) });
  }
  log.append({ ...crash, atMs: 500, lastAtMs: 9_000, count: 7 });
  const readAll = (query, before?) => {
    const { events, next } = start().page({ query: { sinceMs: 0, ...query }, before });
    return next === undefined ? events : [...events, ...readAll(query, next)];
  };
  const events = readAll({ crashes: true });
  assertEquals([events.length, events.at(-1).type], [CRASHES_MAX + 1, "member"]);
  assertEquals(events.filter(({ log }) => log).length, CRASHES_WITH_LINES_MAX);
  assertEquals(readAll({}).length, 1);
  assertEquals(readAll({ crashes: true, sinceMs: 8_000 }).map(({ count }) => count), [7]);
  assertEquals(readAll({ crashes: true, check: "other" }), []);
});
