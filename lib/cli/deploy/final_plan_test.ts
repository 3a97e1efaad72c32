import { assertEquals } from "@std/assert";
import { findResult, withFinalPlan } from "./final_plan.ts";

Deno.test("a deploy is complete only if the final plan finds nothing to do on any member", () => {
  const differs = (check, node = "a") => ({ steps: [{ node, check, kind: "drift" }] });
  const rows = [
    [{}, [], "deployed"],
    [differs("motd"), [], "failed"],
    [differs("motd"), ["app/motd"], "deployed"],
    [differs("conf"), ["app"], "failed"],
    [differs("conf", "joined"), [], "incomplete"],
    [{ unreached: ["a"] }, [], "incomplete"],
    [{ ...differs("conf"), state: "paused" }, [], "incomplete"],
  ];
  const step = {
    record: { result: "deployed", left_out: [], failures: [] },
    preview: { targeted: ["a"] },
  };
  const draft = { checks: [{ name: "conf", isFollowed: true }, { name: "motd" }] };
  for (const [found, ignored, result] of rows) {
    const plan = { name: "app", context: { settings: { ignored } } };
    const final = {
      plan,
      draft,
      steps: [],
      results: new Map(),
      unreached: [],
      silenced: [],
      ...found,
    };
    const records = [withFinalPlan(step, final)];
    assertEquals(findResult(records, { facts: { members: [] } }), result, JSON.stringify(found));
  }
});
