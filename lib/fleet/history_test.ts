import { assertEquals, assertLess } from "@std/assert";
import type { HistoryEvent } from "../status/fleet_model.ts";
import { dropUnrelatedSilences } from "./history.ts";

Deno.test("the silences of 10,000 members are selected without blocking the event loop", () => {
  const members = Array.from({ length: 10_000 }, (_, index) => `web-${index}`);
  const events = [...members, "web-9*"].concat(members.map(() => "db-*"), "db-1")
    .map((name) => ({ type: "edited", kind: "silence", nodes: [name] }) as unknown as HistoryEvent);
  const startMs = performance.now();
  const { length } = dropUnrelatedSilences(events, { sinceMs: 0, check: "base" }, members);
  assertLess(performance.now() - startMs, 1_000);
  assertEquals(length, members.length + 1);
});
