import { assertEquals } from "@std/assert";
import { ALERT_KINDS } from "../kinds.ts";
import { groupReasons, makeHeadline } from "./wording.ts";

Deno.test("a headline says which alert has ended without a recovery", () => {
  const news = { state: "resolved", ended: "a member was forgotten", count: 1, reasons: [] };
  const headlines = ALERT_KINDS.map((kind) => makeHeadline({ ...news, kind }));
  assertEquals(new Set(headlines).size, ALERT_KINDS.length);
  assertEquals(
    makeHeadline({ ...news, kind: "member_failed", nodes: ["n1"] }),
    "[ENDED] the alert about failed members ends for n1: a member was forgotten",
  );
});

Deno.test("the reasons of many warnings do not crowd out that of a failure", () => {
  const incidents = [81, 82, 83, 84, 85, 85, 99].map((used, index) => (
    { node: `n${index}`, reason: `${used}% used`, severity: used > 90 ? "critical" : "warning" }
  ));
  assertEquals(groupReasons(incidents).map(({ nodes }) => nodes.join()).slice(0, 2), [
    "n6",
    "n4,n5",
  ]);
});

Deno.test("a long reason is cut, unless it has the new lines of a log", () => {
  const lines = `"ERROR ${"a".repeat(290)}", "FATAL corrupt"`;
  const shown = (reason, hasStoredLines?) =>
    groupReasons([{ node: "a", reason, hasStoredLines, severity: "critical" }])[0].reason;
  assertEquals(shown(lines, true).endsWith(lines), true);
  assertEquals(shown(lines).length, 300);
});
