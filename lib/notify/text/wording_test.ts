import { assertEquals } from "@std/assert";
import { ALERT_KINDS } from "../kinds.ts";
import { makeHeadline } from "./wording.ts";

Deno.test("a headline says which alert has ended without a recovery", () => {
  const news = { state: "resolved", ended: "a member was forgotten", count: 1, reasons: [] };
  const headlines = ALERT_KINDS.map((kind) => makeHeadline({ ...news, kind }));
  assertEquals(new Set(headlines).size, ALERT_KINDS.length);
  assertEquals(
    makeHeadline({ ...news, kind: "member_failed" }),
    "[ENDED] the cluster no longer alerts about failed members: a member was forgotten",
  );
});
