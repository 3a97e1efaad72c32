import { assertEquals } from "@std/assert";
import type { Outcome } from "../check.ts";
import { SKIP_REASONS } from "../progress.ts";
import { ReportBuilder } from "./batch_report.ts";
import { isProblem, listReportCases } from "./findings.ts";
import { NAGIOS_FORMAT } from "./formats/nagios.ts";
import type { NodeResults } from "./node_results.ts";
import type { BatchState } from "./read_model.ts";

const OUTCOMES: readonly Outcome[] = [
  { status: "pass" },
  { status: "skipped", reason: "r", planned: true },
  ...(["repaired", "warning", "fail", "error", "skipped"] as const)
    .map((status) => ({ status, reason: "r" })),
];

function done(node: string, outcome: Outcome): NodeResults & { state: "done" } {
  return {
    node,
    state: "done",
    about: "checks",
    results: [{ check: "c", outcome, durationMs: 1 }],
  };
}

function partsOf(node: string): NodeResults[] {
  return [
    ...OUTCOMES.map((outcome) => done(node, outcome)),
    { ...done(node, { status: "pass" }), provisional: true },
    ...SKIP_REASONS.map((reason) => ({ node, state: "skipped", reason } as const)),
    { node, state: "pending" },
    { node, state: "running" },
    { node, state: "unreached", memberState: "dead" },
    { node, state: "refused", reason: "r" },
  ];
}

function reportOf(parts: readonly NodeResults[], state: Partial<BatchState> = {}, strict = false) {
  const builder = new ReportBuilder({ strict });
  builder.state = { target: {}, cancelled: false, ...state };
  for (const part of parts) builder.update(part);
  return builder.report();
}

Deno.test("a report has a failing test case exactly if its exit code is not 0", () => {
  const pairs = partsOf("a").flatMap((a) => partsOf("b").map((b) => [a, b]));
  for (const state of [{}, { left: ["c"] }, { partial: true }, { unjoinedPeers: ["p"] }]) {
    for (const parts of [[], ...pairs]) {
      for (const strict of [false, true]) {
        const report = reportOf(parts, state, strict);
        const fails = report.exitCode !== 0;
        assertEquals(listReportCases(report).some(isProblem), fails, JSON.stringify(report));
      }
    }
  }
});

Deno.test("nagios: a failure is critical although members are missing, and a warning is not", () => {
  const away = { node: "b", state: "unreached", memberState: "dead" } as const;
  const statusOf = (status: "fail" | "warning") =>
    NAGIOS_FORMAT.exitCode?.(reportOf([done("a", { status, reason: "r" }), away]));
  assertEquals([statusOf("fail"), statusOf("warning")], [2, 3]);
});
