import { assertEquals, assertMatch } from "@std/assert";
import { endText } from "./deploy_output.ts";

Deno.test("the summary has the checks that failed meanwhile, the longest first, before the last line", () => {
  const failed = (check, duration_ms, ended) => (
    { schedule: "lb", check, nodes: ["lb-1"], duration_ms, ended }
  );
  const record = {
    result: "deployed",
    deployment: "4f2k9qa",
    duration_ms: 200_400,
    plan: { schedules: [], empty: false },
    schedules: [],
    failed_meanwhile: [failed("tls", 400, false), failed("site", 146_000, true)],
  };
  assertEquals(endText(record, {}, {}).split("\n"), [
    "deployment 4f2k9qa took 3m20s; meanwhile:",
    "  lb/site failed on lb-1 for 2m26s",
    "  lb/tls failed on lb-1 for at least 0.4s",
    "Deploy complete.",
    "",
  ]);
});

Deno.test("a schedule that stays with a fix on some members is not called undeployed", () => {
  const step = (schedule, result, reached) => (
    { schedule, result, reached, left_out: [], failures: [] }
  );
  const schedules = [
    step("schema", "skipped", ["web-1"]),
    step("app", "failed", ["web-1"]),
    step("proxy", "skipped", []),
  ];
  const plan = { schedules: schedules.map(() => ({ change: "replaced", steps: [] })) };
  assertMatch(
    endText({ result: "failed", stopped: true, plan, schedules }, {}, { wanted: [] }),
    /^deployed to only some members: schema\nnot deployed: proxy\n/m,
  );
});
