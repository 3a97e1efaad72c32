import { assertEquals } from "@std/assert";
import { judgeFailure } from "./verdict.ts";

Deno.test("a failure counts unless a whole reason exempts it", () => {
  const rows = [
    [[], "counts"],
    [["isOfOldVersion"], "old version"],
    [["hasLaterStep", "refutesFix"], "awaits step"],
    [["hasUnfixedMembers"], "awaits members"],
    [["hasUnfixedMembers", "refutesFix"], "counts"],
    [["isOfLateMember", "refutesFix"], "awaits members"],
    [["mayBeLocal"], "counts"],
    [["goesForward"], "counts"],
    [["mayBeLocal", "goesForward"], "unfixed"],
  ];
  for (const [facts, verdict] of rows) {
    assertEquals(judgeFailure(Object.fromEntries(facts.map((fact) => [fact, true]))), verdict);
  }
});
