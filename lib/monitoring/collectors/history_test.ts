import { assertEquals } from "@std/assert";
import { dropUnrelatedEdits } from "./history.ts";

Deno.test("the history of a check has the silences that name one of its members", () => {
  const events = ["web-1", "web-*", "db-*", "db-1", "web-*", "db-*"]
    .map((name) => ({ type: "edited", kind: "silence", nodes: [name] }));
  const kept = dropUnrelatedEdits(events, { sinceMs: 0, check: "base" }, ["web-1", "web-2"]);
  assertEquals(kept.flatMap(({ nodes }) => nodes), ["web-1", "web-*", "web-*"]);
});
