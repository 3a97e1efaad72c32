import { assertEquals } from "@std/assert";
import { NO_SUMMARY } from "./standing.ts";
import { summaryOf } from "./summary.ts";

Deno.test("a slow node keeps the details of failures and of log lines beside an audit", () => {
  const makeState = (check: string, status: string) => ({
    result: { check, type: check, outcome: { status, reason: "x".repeat(100) }, durationMs: 0 },
    ...{ sinceMs: 0, runs: 1, recent: 0, flapping: false },
  });
  const checks = [
    ...Array.from({ length: 100 }, (_, at) => makeState(`c${at}`, "warning")),
    ...["a", "b", "c", "d"].map((name) => makeState(name, "fail")),
    makeState("log", "warning"),
  ];
  const schedules = new Map([["audit", { checks: [{ name: "log", type: "log" }] }]]);
  const state = { ...NO_SUMMARY, runs: [{ schedule: "audit", checks }] };
  const [run] = summaryOf(state, schedules, 5_000, { isSlow: true }).runs;
  assertEquals(run.checks.map(({ result }) => result.check), ["a", "b", "c", "d", "log"]);
});
