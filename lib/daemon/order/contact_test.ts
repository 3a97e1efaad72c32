import { assertEquals } from "@std/assert";
import { Contact } from "./contact.ts";

/** Whether an origin counts as returned, for a batch from before these states and sessions. */
function hasReturnedAfter(...changes) {
  let nowMs = 0;
  const contact = new Contact({ nowMs: () => nowMs });
  contact.memberChanged("origin", "alive", "first");
  for (const [state, session] of changes) {
    nowMs += 1_000;
    contact.memberChanged("origin", state, session);
  }
  return contact.hasReturned("origin", 500);
}

Deno.test("an origin that was suspect has returned, unless it has restarted since the batch", () => {
  assertEquals(hasReturnedAfter(["suspect", "first"], ["alive", "first"]), true);
  assertEquals(hasReturnedAfter(["suspect", "first"], ["alive", "second"]), false);
  const lateSuspicion = [["alive", "second"], ["suspect", "second"], ["alive", "second"]];
  assertEquals(hasReturnedAfter(...lateSuspicion), false);
});
