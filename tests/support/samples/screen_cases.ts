/** What a terminal shows of a fleet that is healthy, and of one that burns. @module */
import { ProgressLine } from "../../../lib/cli/progress_line.ts";
import { ReportBuilder } from "../../../lib/model/views/batch_report.ts";
import { TEXT_FORMAT } from "../../../lib/model/views/formats/text.ts";
import { historyText } from "../../../lib/model/views/text/history.ts";
import { describePhase } from "../../../lib/model/views/text/phases.ts";
import { statusOnScreen } from "../../../lib/model/views/text/status_screen.ts";
import { MEMBER_SAMPLE, RUN_SAMPLE } from "./fleet_samples.ts";

const SILENCE_END_MS = Date.parse("2027-01-15T08:50:00Z");

const NOW_MS = 1_800_000_000_000;
const BATCH_ID = "01MA5ACRPNEKSAZ5FS44EFBPJ6";
const ago = (seconds: number) => NOW_MS - 1_000 * seconds;
const resultOf = (check: string, status: string, reason?: string, more = {}) => (
  { check, outcome: { status, reason }, durationMs: 1, ...more }
);

const LAG = resultOf(
  "replication",
  "fail",
  '"/usr/local/bin/check-lag --max 60": status is 1 (replica is 340 s behind), expected 0',
  { title: "Replication lag" },
);
const NGINX = resultOf("nginx", "fail", "/srv/nginx.pid does not exist", {
  action: {
    end: { type: "exited", code: 1 },
    output: "nginx: [emerg] bind() to 0.0.0.0:80 failed\nSee the journal for details.\n",
    droppedBytes: 0,
    durationMs: 1,
  },
});
const RULES = Array.from(
  { length: 300 },
  (_, index) => resultOf(`rule_${index}`, "warning", `/etc/rule_${index} does not exist`),
);
const CHECKS = { audit: RULES, database: [LAG], shop: [NGINX], yearly: [NGINX] };

function scheduleOf(name: string, more = {}) {
  return {
    name,
    version: RUN_SAMPLE.version,
    timing: { type: "every", everyMs: 60_000 },
    target: {},
    brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [] },
    alertAfter: 1,
    paused: false,
    checks: CHECKS[name].map(({ check }) => ({ name: check, type: "command" })),
    ...more,
  };
}

/** A member with a run of each schedule, which has failed for so many seconds, or passes with 0. */
function memberOf(name: string, failingFor: Record<string, number>, more = {}) {
  const runs = Object.entries(failingFor).map(([schedule, seconds]) => {
    const results = CHECKS[schedule];
    const status = seconds ? results[0].outcome.status : "pass";
    const counts = { ...RUN_SAMPLE.counts, pass: 0, fail: 0, [status]: results.length };
    const checks = results.map((result) => ({ result, sinceMs: ago(seconds), runs: 2 }));
    return { ...RUN_SAMPLE, schedule, counts, checks: seconds ? checks : [] };
  });
  const standing = Object.values(failingFor).some(Boolean) ? "failing" : "ok";
  const schedules = Object.keys(failingFor);
  return { ...MEMBER_SAMPLE, name, standing, schedules, runs, repairs: [], ...more };
}

function status(schedules, members, silences = []) {
  return (options) =>
    statusOnScreen({ schedules, members, silences }, { ...options, nowMs: NOW_MS });
}

function history(events) {
  return (options) => historyText(events, { ...options, nowMs: NOW_MS });
}

function report(resultsByNode) {
  const builder = new ReportBuilder();
  builder.batchId = BATCH_ID;
  for (const [node, results] of Object.entries(resultsByNode)) {
    builder.update({ node, state: "done", about: "checks", results });
  }
  return (options) => TEXT_FORMAT.write(builder.report({ elapsedMs: 410 }), options);
}

/** A roll-out in its second stage, which has members in these phases for so many seconds. */
function rollout(first, phases: Record<string, [string, number]>) {
  const builder = new ReportBuilder();
  builder.batchId = BATCH_ID;
  const stages = { stage: 2, stages: 3, failures: 0, maxFailures: 1, stopped: false };
  builder.state = { target: {}, cancelled: false, held: true, rollout: stages };
  builder.update({ node: "web-1", state: "done", about: "checks", results: [first] });
  for (const [node, [phase, seconds]] of Object.entries(phases)) {
    builder.update({ node, state: "running", phase, phaseMs: 1_000 * seconds });
  }
  builder.expect(["web-9"]);
  return builder;
}

function progress(builder: ReportBuilder) {
  return ({ columns }) => {
    let nowMs = 0;
    const line = new ProgressLine({
      clock: { nowMs: () => nowMs },
      counts: () => builder.counts(),
      rollout: () => builder.state.rollout,
      columns,
    });
    nowMs = 190_000;
    for (const each of builder.report().nodes.filter(({ state }) => state === "running")) {
      line.setPhase(each.node, describePhase(each), each.phaseMs);
    }
    return `${line.lines().join("\n")}\n`;
  };
}

const SLOW_ROLLOUT = rollout(NGINX, {
  "web-2": ["waiting", 20],
  "web-3": ["changing", 4],
  "web-4": ["rebooting", 95],
  "web-5": ["verifying", 48],
  "web-6": ["verifying", 12],
  "web-7": ["returning", 3],
});

const change = (seconds: number, node: string, schedule: string, result) => (
  { type: "change", atMs: ago(seconds), node, schedule, result }
);
const BATCH_COUNTS = {
  targeted: 1,
  answered: 1,
  unreached: 0,
  owed: 0,
  skipped: 0,
  refused: 0,
  notPassing: 0,
};
const batch = (seconds: number, names: string[], more) => ({
  type: "batch",
  atMs: ago(seconds),
  node: "web-1",
  batch: {
    batchId: BATCH_ID,
    summary: { type: "checks", names },
    sender: { user: "root" },
    counts: BATCH_COUNTS,
    ...more,
  },
});
const edit = (seconds: number, more) => (
  {
    type: "edited",
    atMs: ago(seconds),
    node: "web-1",
    change: "added",
    author: { user: "root" },
    ...more,
  }
);
const ADDED = edit(90_000, { kind: "schedule", name: "shop", version: 1 });
const FAILED = { state: "failed", standing: "failed", stale: true, why: "it does not answer" };
const WAITING = {
  standing: "unknown",
  why: "it has no recent run of the present version of yearly",
  schedules: ["database", "shop", "yearly"],
  waiting: ["yearly"],
};

/** Each case takes the options of a terminal, and returns its text. */
export const SCREEN_CASES = {
  status_healthy: status(
    [scheduleOf("shop")],
    ["web-1", "web-2"].map((name) => memberOf(name, { shop: 0 })),
  ),
  status_burning: status(
    ["audit", "database", "shop"].map((name) => scheduleOf(name)),
    [
      memberOf("db-1", { database: 7_500 }),
      memberOf("web-1", { audit: 200_000, shop: 0 }),
      memberOf("web-2", { shop: 130 }),
      memberOf("web-3", { shop: 0 }, { ...FAILED, heardAtMs: ago(400), failedAtMs: ago(300) }),
    ],
    [{
      id: "5f0c",
      kind: "maintenance",
      nodes: ["web-3"],
      endsAtMs: ago(-3_000),
      comment: "new disk",
    }],
  ),
  status_one_failure: status([scheduleOf("database")], [memberOf("db-1", { database: 40 })]),
  status_paused_and_waiting: status(
    [scheduleOf("database"), scheduleOf("shop", { paused: true }), scheduleOf("yearly")],
    [memberOf("db-1", { database: 0, shop: 0 }, WAITING)],
  ),
  history_healthy: history([ADDED]),
  history_burning: history([
    ...RULES.map((result) => change(200_000, "web-1", "audit", result)),
    ADDED,
    change(7_500, "db-1", "database", LAG),
    batch(600, ["tags role=web"], { target: { nodes: ["web-2"] } }),
    edit(400, {
      kind: "silence",
      name: "5f0c",
      silence: { kind: "maintenance", subject: "web-3", untilMs: SILENCE_END_MS },
    }),
    { type: "member", atMs: ago(300), node: "web-3", change: "failed", seenBy: ["db-1"] },
    batch(140, ["run"], {
      target: { where: "role=web" },
      ranOn: "web-2",
      command: "systemctl restart nginx",
    }),
    { ...change(130, "web-2", "shop", NGINX), type: "repair" },
  ]),
  history_operations: history([
    batch(900, ["motd", "nginx"], {
      target: {},
      ranOn: "web-1",
      sender: { user: "root", token: "ops" },
      counts: { ...BATCH_COUNTS, repaired: 1 },
    }),
    ...[0, 1].map((notPassing) =>
      batch(800, ["run"], {
        target: {},
        ranOn: "web-1",
        command: "deploy",
        rollout: { stage: 1, stages: 2, stopped: true, paused: true },
        counts: {
          ...BATCH_COUNTS,
          targeted: 2,
          skipped: 1,
          skippedFor: { rollout_stopped: 1 },
          notPassing,
        },
      })
    ),
    ...[
      { kind: "maintenance", subject: "web-3", untilMs: SILENCE_END_MS },
      { kind: "silence", subject: "all members", untilMs: SILENCE_END_MS },
      {
        kind: "silence",
        subject: "only alerts of shop/* on web-1",
        recurrence: 'for 2h at "0 3 * * 0" (UTC)',
        fromMs: Date.parse("2027-01-17T03:00:00Z"),
        untilMs: Date.parse("2027-01-17T05:00:00Z"),
      },
      { kind: "ack", subject: "shop/nginx on web-2", untilMs: Date.parse("2027-01-16T08:00:00Z") },
    ].flatMap((silence) => [
      edit(600, { kind: "silence", name: "5f0c", silence }),
      edit(60, { kind: "silence", name: "5f0c", silence, change: "removed" }),
    ]).sort((a, b) => a.atMs - b.atMs),
  ]),
  rollout_healthy: progress(
    rollout(resultOf("nginx", "pass"), { "web-2": ["draining", 7], "web-3": ["draining", 7] }),
  ),
  rollout_burning: progress(SLOW_ROLLOUT),
  rollout_results: (options) => TEXT_FORMAT.write(SLOW_ROLLOUT.report(), options),
  report_healthy: report({
    "web-1": [resultOf("nginx", "pass")],
    "web-2": [resultOf("nginx", "pass")],
  }),
  report_audit: report({
    "web-1": [...RULES, NGINX],
    "web-2": [...RULES, resultOf("nginx", "pass")],
  }),
  report_member_down: (options) => {
    const builder = new ReportBuilder();
    builder.batchId = BATCH_ID;
    builder.state = { target: {}, cancelled: false, expiresAtMs: NOW_MS + 900_000 };
    const results = [resultOf("nginx", "pass")];
    builder.update({ node: "web-1", state: "done", about: "checks", results });
    builder.update({ node: "web-3", state: "unreached", memberState: "dead" });
    return [false, true].map((dryRun) =>
      TEXT_FORMAT.write(builder.report({ elapsedMs: 410, dryRun }), { ...options, nowMs: NOW_MS })
    ).join("\n");
  },
  report_burning: report({ "db-1": [LAG], "web-1": [NGINX], "web-2": [NGINX] }),
};
