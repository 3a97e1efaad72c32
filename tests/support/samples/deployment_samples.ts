/**
 * Samples of the messages about deployments, with every field.
 * @module
 */
import type {
  DeploymentView,
  MemberAnswer,
  ReportQuery,
} from "../../../lib/operations/deployments/report.ts";

const FAILURES = [{
  schedule: "app",
  check: "answers",
  reason: "no",
  isNew: false,
  isFlaky: true,
  isLasting: true,
  isOfOwnService: true,
}];
const REMARKS = [{ check: "conf", reason: "the disk is full" }];

/** One sample of each. */
export const DEPLOYMENT_SAMPLES: {
  query: ReportQuery;
  view: DeploymentView;
  answer: MemberAnswer;
} = {
  query: {
    id: "d1",
    isChanged: true,
    schedule: "app",
    round: 2,
    prepares: false,
    withWarnings: true,
  },
  view: {
    deployment: {
      id: "d1",
      number: 1,
      author: { user: "root", atMs: 1 },
      source: "fleet.yaml",
      steps: [{
        schedule: "app",
        counter: 3,
        from: "a",
        to: "b",
        isChanged: true,
        secrets: ["db"],
        changedChecks: ["conf"],
      }],
      secrets: [{ name: "db", version: 2 }],
      observers: [{ schedule: "app", nodes: ["b"] }],
      ignored: ["app/disk"],
      judgesAll: false,
      continues: ["d0"],
      turn: 0,
      hasOutage: true,
      open: [{
        schedule: "app",
        check: "answers",
        nodes: ["b"],
        since: 0,
        until: 0,
        isShared: false,
        isIrreversible: true,
        isFixProven: true,
      }],
      state: "aborted",
      cause: "app/answers failed on a",
      rolledBack: ["app"],
    },
    isLive: true,
    entries: [{ schedule: "app", hash: "ab", hasStage: true, isPaused: false }],
  },
  answer: {
    node: "a",
    isUp: true,
    absenceReason: "upkeep",
    report: {
      isLive: true,
      round: 2,
      regressions: FAILURES,
      unfinished: { round: 2, schedules: ["audit"] },
      warnings: FAILURES,
      storeError: "the disk is full",
      oldFailureCount: 2,
      sightings: [{ schedule: "lb", failures: [], passing: ["page"] }],
      oldFailures: [{ schedule: "app", check: "disk", isOfService: false }],
      schedules: [{
        schedule: "app",
        entry: "ab",
        isStaged: false,
        phase: "running",
        activity: "it repairs check conf",
        isLastServer: true,
        runs: 2,
        repairs: 1,
        isRepairing: true,
        hasRestarted: true,
        fixed: ["app/answers"],
        isIrreversible: true,
        failures: FAILURES,
        rollback: {
          state: "failed",
          restored: ["/a"],
          removed: ["/b"],
          lasting: REMARKS,
          failures: REMARKS,
        },
      }],
    },
  },
};
