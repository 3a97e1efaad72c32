import { assertEquals } from "@std/assert";
import type { CheckResult } from "../check.ts";
import type { SkipReason } from "../progress.ts";
import { ReportBuilder } from "./batch_report.ts";
import { lacksNodes } from "./verdict.ts";
import type { AnsweredNode, NodeResults } from "./node_results.ts";

const PASS: CheckResult = { check: "a", outcome: { status: "pass" }, durationMs: 1 };
const FAIL: CheckResult = { check: "b", outcome: { status: "fail", reason: "no" }, durationMs: 1 };
const ERROR: CheckResult = { check: "b", outcome: { status: "error", reason: "?" }, durationMs: 1 };
const SKIP: CheckResult = {
  check: "b",
  outcome: { status: "skipped", reason: "-" },
  durationMs: 0,
};

function done(node: string, results: CheckResult[]): AnsweredNode {
  return { node, state: "done", about: "checks", results };
}

function skipped(reason: SkipReason): NodeResults {
  return { node: "skipped", state: "skipped", reason };
}

Deno.test("the exit code is the highest that applies", () => {
  const cases: [string, NodeResults[], number][] = [
    ["the batch has no members", [], 3],
    ["all passed", [done("x", [PASS])], 0],
    ["one failed", [done("x", [PASS, FAIL]), done("y", [PASS])], 1],
    ["one could not be decided", [done("x", [ERROR])], 1],
    ["one was skipped", [done("x", [SKIP])], 1],
    ["one is unreached", [done("x", [PASS]), {
      node: "y",
      state: "unreached",
      memberState: "dead",
    }], 3],
    ["one is running it", [done("x", [PASS]), { node: "y", state: "running" }], 3],
    ["one was stopped before its stage", [done("x", [PASS]), skipped("rollout_stopped")], 1],
    ["one was cancelled before it started", [done("x", [PASS]), skipped("cancelled")], 1],
    ["one did not receive it before it expired", [done("x", [PASS]), skipped("expired")], 3],
    ["one is no longer in the target", [done("x", [PASS]), skipped("not_targeted")], 0],
    ["no member is in the target any more", [skipped("not_targeted")], 3],
    ["one was left out", [done("x", [PASS]), skipped("not_alive")], 0],
    ["all were left out", [skipped("not_alive")], 3],
    ["one is suspect", [done("x", [PASS]), {
      node: "y",
      state: "unreached",
      memberState: "suspect",
    }], 3],
    [
      "one failed and one has not answered",
      [done("x", [FAIL]), { node: "y", state: "pending" }],
      3,
    ],
  ];
  for (const [what, parts, expected] of cases) {
    const builder = new ReportBuilder();
    for (const part of parts) builder.update(part);
    assertEquals(builder.report().exitCode, expected, what);
  }
});

Deno.test("a check that a node did not report is an error that took no time", () => {
  const builder = new ReportBuilder({ checks: ["a", "b"] });
  assertEquals(builder.update(done("x", [PASS])), [PASS, {
    check: "b",
    outcome: { status: "error", reason: "the node reported no outcome for this check" },
    durationMs: 0,
  }]);
});

Deno.test("a member's state changes until it has reported, and it is counted once", () => {
  const builder = new ReportBuilder();
  builder.expect(["x", "y"]);
  builder.expect(["x", "z"]);
  assertEquals(builder.counts().unanswered, 3);
  builder.update({ node: "x", state: "running" });
  builder.update({ node: "x", state: "unreached", memberState: "dead" });
  assertEquals([builder.counts().unreached, builder.counts().unanswered], [1, 2]);
  assertEquals(builder.update(done("x", [PASS, FAIL])), [PASS, FAIL]);
  assertEquals(builder.update(done("x", [PASS, FAIL])), undefined);
  assertEquals(builder.update({ node: "x", state: "unreached", memberState: "left" }), undefined);
  builder.update({ node: "y", state: "skipped", reason: "cancelled" });
  assertEquals([builder.counts().skippedNodes.cancelled, builder.counts().unanswered], [1, 1]);
  builder.update({ node: "y", state: "pending" });
  builder.update(done("late joiner", [PASS]));
  assertEquals(builder.counts(), {
    nodes: 4,
    provisional: 0,
    answered: 2,
    unreached: 0,
    refused: 0,
    unanswered: 2,
    notPassing: 1,
    passed: 2,
    repaired: 0,
    warnings: 0,
    failed: 1,
    errors: 0,
    skipped: 0,
    undecided: 0,
    skippedNodes: { rollout_stopped: 0, cancelled: 0, expired: 0, not_targeted: 0, not_alive: 0 },
  });
});

Deno.test("an outcome missing from a report is not a pass", () => {
  const builder = new ReportBuilder({ checks: ["a", "b"] });
  const results = builder.update(done("x", [PASS]));
  assertEquals(results?.map(({ check, outcome }) => [check, outcome.status]), [
    ["a", "pass"],
    ["b", "error"],
  ]);
  assertEquals(builder.report().exitCode, 1);
  const unreadable: CheckResult = { ...ERROR, check: "(batch)" };
  assertEquals(builder.update({ ...done("y", [unreadable]), about: "batch" }), [unreadable]);
});

Deno.test("a report of another type is not a pass of the checks that were sent", () => {
  for (const about of ["batch", "keys"] as const) {
    const builder = new ReportBuilder({ checks: ["a", "b"] });
    const odd: CheckResult = { ...PASS, check: `(${about})` };
    const results = builder.update({ ...done("x", [odd]), about });
    assertEquals(results?.map(({ check, outcome }) => [check, outcome.status]), [
      [`(${about})`, "pass"],
      ["a", "error"],
      ["b", "error"],
    ]);
    assertEquals(builder.report().exitCode, 1);
    // If the checks are not known, or for a key operation, the report counts as it is.
    const open = new ReportBuilder();
    assertEquals(open.update({ ...done("x", [odd]), about }), [odd]);
    assertEquals(open.report().exitCode, 0);
  }
});

Deno.test("a repair is a success, unless the builder is strict", () => {
  const repaired: CheckResult = {
    check: "a",
    outcome: { status: "repaired", reason: "it was missing" },
    durationMs: 1,
  };
  const cases: [boolean, CheckResult[], number][] = [
    [false, [repaired], 0],
    [true, [repaired], 1],
    [true, [PASS], 0],
    [false, [repaired, FAIL], 1],
  ];
  for (const [strict, results, exitCode] of cases) {
    const builder = new ReportBuilder({ checks: [], ...(strict && { strict }) });
    builder.update(done("x", results));
    const { counts, ...report } = builder.report();
    const { repaired: count, notPassing } = counts;
    assertEquals(count, results.includes(repaired) ? 1 : 0);
    assertEquals(notPassing, results.includes(FAIL) ? 1 : 0);
    assertEquals(report.exitCode, exitCode);
    builder.expect(["y"]);
    assertEquals(builder.report().exitCode, 3, "a node is missing");
  }
});

Deno.test("a member that refuses counts as failed, and its report replaces that", () => {
  const builder = new ReportBuilder();
  builder.expect(["x", "y"]);
  builder.update({ node: "x", state: "refused", reason: "it is not signed" });
  builder.update(done("y", [PASS]));
  assertEquals([builder.counts().refused, builder.report().exitCode], [1, 1]);
  builder.update(done("x", [PASS]));
  assertEquals([builder.counts().refused, builder.report().exitCode], [0, 0]);
  assertEquals(builder.update({ node: "x", state: "refused", reason: "late" }), undefined);
  assertEquals(builder.report().exitCode, 0);
});

Deno.test("one name that two nodes have is enough for a batch to lack nodes", () => {
  const state = { target: {}, cancelled: false };
  const member = { host: "10.0.0.2", port: 1 };
  const conflicts = [{ name: "a", member, other: { ...member, port: 2 } }];
  assertEquals([lacksNodes(state), lacksNodes({ ...state, conflicts })], [false, true]);
});
