/** Samples of the status and the history of the fleet. @module */
import type { CheckResult } from "../../../lib/model/check.ts";
import type {
  HistoryEvent,
  HistoryQuery,
  MemberStatus,
  RunState,
} from "../../../lib/model/views/fleet_model.ts";

const result: CheckResult = {
  check: "motd",
  outcome: { status: "fail", reason: "it is missing" },
  durationMs: 1,
};

/** A run with a failing check. */
export const RUN_SAMPLE: RunState = {
  schedule: "base",
  version: { counter: 1, hash: "ab" },
  atMs: 9_000,
  durationMs: 2,
  counts: { pass: 1, repaired: 0, warning: 0, fail: 1, error: 0, skipped: 0 },
  checks: [{
    result,
    sinceMs: 8_000,
    runs: 2,
    recent: 3,
    flapping: false,
    held: "back_off",
    repairs: 0,
    failedRepairs: 1,
  }],
};

/** A member with that run. */
export const MEMBER_SAMPLE: MemberStatus = {
  name: "a",
  state: "alive",
  tags: { role: "web" },
  standing: "failing",
  stale: false,
  heardAtMs: 9_010,
  schedules: ["base"],
  runs: [RUN_SAMPLE],
  overdue: [],
  waiting: [],
  repairing: [],
  repairs: [{ schedule: "base", atMs: 8_005, result }],
  receivers: [],
};

/** An event of a check, and one of a member. */
export const EVENT_SAMPLES: readonly HistoryEvent[] = [
  { type: "change", atMs: 8_000, node: "a", schedule: "base", result },
  { type: "member", atMs: 9_000, node: "b", change: "failed", seenBy: ["a"] },
  { type: "batch_control", atMs: 9_500, node: "a", batchId: "B", change: "paused", token: "ci" },
  {
    ...{ type: "crash", atMs: 9_600, node: "a", schedule: "base", check: "runs" },
    ...{ workload: "shop.service", count: 2, lastAtMs: 9_700, exitCode: 37, log: "no column\n" },
  },
];

/** A query with all its fields. */
export const QUERY_SAMPLE: HistoryQuery = { sinceMs: 1_000, nodes: ["a*"], check: "motd" };
