/** What the page derives from the documents of the API. */
import { assertEquals, assertMatch } from "@std/assert";
import { MEMBER_SAMPLE, RUN_SAMPLE } from "../../../../../tests/support/samples/fleet_samples.ts";
import type { MemberStatus } from "../../../../model/views/fleet_model.ts";
import {
  type HistoryEventRecord,
  statusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import { statusHeadline } from "../../../../model/views/fleet/headline.ts";
import { ReportBuilder } from "../../../../model/views/batch_report.ts";
import { batchRecord, reportRecord } from "../../../../model/views/records/json_records.ts";
import { type ScheduleInfo, stagedVersion } from "../../../../model/views/schedule_model.ts";
import { skippedCount, verdictCounts } from "../../../../model/views/verdict.ts";
import { splitLogLines } from "../../../../model/log_reason.ts";
import { href, parseRoute } from "../data/route.ts";
import { isYoung, listSteps, trimSteps } from "./bars.ts";
import {
  batchState,
  describeDuration,
  differences,
  listOpenRollouts,
  listWaits,
  nodeState,
  reportState,
  resultGroups,
} from "./batches.ts";
import { cellOf, columnsOf, scheduleTone } from "./cells.ts";
import { isPlainCommand, listChanges, listLatestChanges } from "./changes.ts";
import { describeProgress, findDeployEnd, listDeployed } from "./deploys.ts";
import { eventLabel, eventRows, foldedRows, periodsOf } from "./events.ts";
import { describeUpdates, exportHosts, sortHosts } from "./hosts.ts";
import { flappingTexts, sectionsOf } from "./overview.ts";
import { findSpan } from "./occurrences.ts";
import { describeMember, failingChecks, listStarts } from "./problems.ts";
import { listReceivers } from "./receivers.ts";
import { filterQuery, findsEvent, formatFilter } from "./search.ts";
import { selectStatus } from "./selection.ts";
import { describeMaintenanceEnd, describeRemoval, nameFormFields, silencesOf } from "./silences.ts";
import { memberTone } from "./tones.ts";
import {
  describeRepair,
  describeWork,
  percentText,
  scopeText,
  shownText,
  spanText,
  valueName,
  zoneText,
} from "./words.ts";

const SCHEDULE: ScheduleInfo = {
  name: "base",
  version: RUN_SAMPLE.version,
  timing: { type: "every", everyMs: 60_000 },
  target: {},
  brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [] },
  alertAfter: 1,
  writer: "a",
  paused: false,
  checks: ["motd", "disk"].map((name) => (
    { name, type: "file_exists", severity: "critical", hasAction: false }
  )),
};
const PASSING_RUN = {
  ...RUN_SAMPLE,
  counts: { ...RUN_SAMPLE.counts, pass: 2, fail: 0 },
  checks: [],
};
const HEALTHY: MemberStatus = { ...MEMBER_SAMPLE, standing: "ok", runs: [PASSING_RUN] };
const FAILED = { state: "failed", standing: "failed", stale: true, why: "no answer" } as const;
const LATE = { standing: "overdue", why: "late", overdue: ["base"] } as const;

function waitingFor(name: string) {
  return { standing: "unknown", why: "no run", schedules: ["base", name], waiting: [name] };
}

/** The status as the page reads it, without the checks that just pass. */
function statusOf(members: MemberStatus[], schedules = [SCHEDULE]) {
  const named = members.map((member, index) => ({ ...member, name: `n${index}` }));
  const status = statusRecord({ members: named, schedules, collectors: [] });
  const nodes = status.nodes.map((node) => (
    { ...node, results: node.results.filter(({ status, since }) => status !== "pass" || since) }
  ));
  return { ...status, nodes };
}

function tonesOf(member: MemberStatus, schedule = SCHEDULE) {
  const { nodes, schedules } = statusOf([member], [schedule]);
  const tones = columnsOf(schedules).map((column) => cellOf(nodes[0]!, column)?.tone);
  assertEquals(scheduleTone(nodes[0]!, schedules[0]!) === "pass", tones[0] === "pass");
  return tones;
}

Deno.test("a cell of the page passes only with a current result of the present version", () => {
  assertEquals(tonesOf(HEALTHY), ["pass", "pass"]);
  assertEquals(tonesOf(MEMBER_SAMPLE), ["fail", "pass"]);
  assertEquals(tonesOf({ ...MEMBER_SAMPLE, repairing: MEMBER_SAMPLE.repairs }), ["busy", "pass"]);
  assertEquals(tonesOf({ ...HEALTHY, runs: [], schedules: [] }), [undefined, undefined]);
  assertEquals(tonesOf(HEALTHY, { ...SCHEDULE, paused: true }), ["paused", "paused"]);
  const unknown = ["unknown", "unknown"];
  assertEquals(tonesOf({ ...HEALTHY, ...FAILED }), unknown);
  assertEquals(tonesOf({ ...HEALTHY, ...LATE }), unknown);
  assertEquals(tonesOf({ ...HEALTHY, ...waitingFor("base") }), unknown);
  assertEquals(tonesOf({ ...MEMBER_SAMPLE, ...waitingFor("base") }), ["fail", "unknown"]);
  assertEquals(tonesOf({ ...HEALTHY, ...waitingFor("audit") }), ["pass", "pass"]);
  assertEquals(tonesOf({ ...HEALTHY, runs: [] }), unknown);
  assertEquals(tonesOf(HEALTHY, { ...SCHEDULE, version: { counter: 2, hash: "cd" } }), unknown);
  const checks = [SCHEDULE.checks[0]!, { ...SCHEDULE.checks[0]!, name: "new" }];
  const inStage = (node: string, member = HEALTHY) =>
    tonesOf(member, { ...SCHEDULE, stage: { nodes: [node], checks } });
  const runs = [{ ...PASSING_RUN, version: stagedVersion(SCHEDULE.version) }];
  assertEquals(inStage("n0", { ...HEALTHY, runs }), ["pass", undefined, "pass"]);
  assertEquals(inStage("n0"), ["unknown", undefined, "unknown"]);
  assertEquals(inStage("n1"), ["pass", "pass", undefined]);
  const cut = { ...RUN_SAMPLE, checks: [], omitted: 1 };
  assertEquals(tonesOf({ ...MEMBER_SAMPLE, runs: [cut] }), unknown);
});

Deno.test("the page's headline is good only if the exit code of the status is 0", () => {
  const unwatched = { ...HEALTHY, runs: [], schedules: [] };
  const audit = { ...SCHEDULE, name: "audit" };
  const result = { check: "disk", outcome: { status: "warning", reason: "full" }, durationMs: 1 };
  const counts = { ...PASSING_RUN.counts, warning: 1_300 };
  const checks = [{ ...RUN_SAMPLE.checks[0], result }];
  const warned = { ...MEMBER_SAMPLE, runs: [{ ...RUN_SAMPLE, counts, checks }] };
  const cases: [ReturnType<typeof statusOf>, string, string][] = [
    [statusOf([HEALTHY, HEALTHY, unwatched]), "pass", "All checks pass on 2 members"],
    [statusOf([HEALTHY, MEMBER_SAMPLE]), "fail", "1 check fails on n1"],
    [statusOf(Array(4).fill(MEMBER_SAMPLE)), "fail", "1 check fails on 4 members"],
    [statusOf([warned, MEMBER_SAMPLE]), "fail", "1 check fails on n1; 1,300 warnings"],
    [statusOf([warned]), "warning", "1,300 warnings on n0"],
    [
      statusOf([{ ...HEALTHY, ...waitingFor("audit") }], [SCHEDULE, audit]),
      "unknown",
      "audit waits for its first run",
    ],
    [statusOf([{ ...HEALTHY, ...waitingFor("base") }]), "unknown", "base waits for its next run"],
    [statusOf([HEALTHY, { ...MEMBER_SAMPLE, ...FAILED }]), "down", "n1 is down"],
    [
      statusOf([MEMBER_SAMPLE, { ...HEALTHY, ...FAILED }]),
      "fail",
      "n1 is down; 1 check fails on n0",
    ],
    [
      statusOf([{ ...HEALTHY, ...LATE }]),
      "unknown",
      "n0 lacks current results",
    ],
    [
      statusOf([{ ...HEALTHY, drain: { isChanging: false, failure: "it is down" } }]),
      "down",
      "n0 stays drained",
    ],
    [statusOf([unwatched], []), "unknown", "No checks are scheduled yet"],
    [statusOf([unwatched]), "unknown", "The status is incomplete"],
    [statusOf([]), "unknown", "No member is selected"],
  ];
  for (const [status, tone, text] of cases) {
    assertEquals<object>(statusHeadline(status), { tone, text });
    assertEquals(status.exit_status === 0, tone === "pass", text);
  }
  assertEquals(statusHeadline(statusOf([HEALTHY], [SCHEDULE, { ...audit, paused: true }])), {
    tone: "paused",
    text: "audit is paused; all other checks pass on 1 member",
  });
  assertEquals(memberTone(statusOf([unwatched]).nodes[0]!), "skipped");
});

Deno.test("the page groups a failing check by cause, the most common first", () => {
  const state = RUN_SAMPLE.checks[0]!;
  const result = { ...state.result, outcome: { status: "fail", reason: "it is empty" } } as const;
  const runs = [{ ...RUN_SAMPLE, checks: [{ ...state, result, sinceMs: 5_000 }] }];
  const { nodes } = statusOf([{ ...MEMBER_SAMPLE, runs }, MEMBER_SAMPLE, MEMBER_SAMPLE]);
  const found = failingChecks(nodes).map((
    { check, failures, causes },
  ) => [
    check,
    new Date(findSpan(listStarts(failures))[0]).toISOString(),
    causes.map((cause) => cause.map(({ node }) => node)),
  ]);
  assertEquals(found, [["motd", "1970-01-01T00:00:05.000Z", [["n1", "n2"], ["n0"]]]]);
});

Deno.test("the overview lists what is new, critical and unacknowledged first, and folds an audit", () => {
  const DAY_MS = 86_400_000;
  const rules = Array.from({ length: 20 }, (_, index) => [`rule_${index}`, 1_000, "fail"] as const);
  const failing = {
    audit: [...rules, ["sshd", 5_000, "fail"]],
    db: [["disk", 9_000, "warning"], ["lag", 2_000, "error"]],
    idle: [],
    mail: [["queue", 9_000, "fail"], ["relay", 9_000, "skipped"]],
    web: [["nginx", 3_000, "fail"]],
  } as const;
  const schedules = Object.entries(failing).map(([name, checks]) => {
    const names = ["fine", ...checks.map(([check]) => check)];
    return { ...SCHEDULE, name, checks: names.map((name) => ({ ...SCHEDULE.checks[0]!, name })) };
  });
  const state = RUN_SAMPLE.checks[0]!;
  const runs = Object.entries(failing).map(([schedule, checks]) => ({
    ...RUN_SAMPLE,
    schedule,
    checks: checks.map(([check, sinceMs, status]) => {
      const result = { check, durationMs: 0, outcome: { status, reason: `No ${check} here` } };
      return { ...state, sinceMs, result };
    }),
  }));
  const silence = {
    id: "",
    kind: "ack",
    active: true,
    author: "",
    comment: "",
    created_at: "",
    ends_at: "",
  } as const;
  const status = {
    ...statusOf([{ ...MEMBER_SAMPLE, runs }], schedules),
    silences: [
      { ...silence, effects: ["reminders"], check: "queue" },
      { ...silence, effects: ["repairs"], check: "nginx" },
      { ...silence, effects: ["alerts"], active: false, schedule: "*" },
    ],
  };
  const lines = (nowMs: number, text?: string) =>
    sectionsOf(selectStatus(status, { text }), nowMs).map(({ schedule, listed }) =>
      [schedule.name, ...listed.map(({ check }) => check)].join(" ")
    );
  const acknowledged = "mail queue relay";
  assertEquals(lines(10_000), ["audit sshd", "web nginx", "db lag disk", acknowledged, "idle"]);
  assertEquals(
    sectionsOf(selectStatus(status, { text: "relay" }), 0)[0]!.failing[0]!.isKnown,
    true,
  );
  assertEquals(lines(10_000, "rule*9"), ["audit rule_9 rule_19"]);
  const flapping = status.nodes[0]!.results.filter(({ schedule }) => /audit|web/.test(schedule))
    .map((result) => ({ ...result, flapping: true as const }));
  assertEquals(flappingTexts(flapping), [
    "21 checks of audit are flapping",
    "web/nginx is flapping",
  ]);
  assertEquals(lines(2 * DAY_MS)[0], "audit");
  assertEquals(lines(10_000, "no RULE_7"), ["audit rule_7"]);
  assertEquals(lines(10_000, "idle/fi"), ["idle"]);
  assertEquals(lines(10_000, "nothing"), []);
});

Deno.test("the filter of the page tells conditions, names and plain text apart", () => {
  const kinds = ["role=web", "web-*, db-[1-3]", "nginx", "refused, try again", "rule_2*", "a[,"]
    .map((text) =>
      Object.entries(filterQuery(text, [{ node: "db-2", tags: {}, results: [] }])).find((
        [, value],
      ) => value)![0]
    );
  assertEquals(kinds, ["target", "nodes", "text", "text", "text", "text"]);
});

Deno.test("the filter finds a reason, a state, a title and an author", () => {
  const members = [{
    node: "db-2",
    tags: { role: "db" },
    results: [{ reason: "status=503 role=db" }],
  }];
  const parse = (text: string) => Object.entries(filterQuery(text, members)).find(([, it]) => it);
  assertEquals(["status=503", "role=db", '"a=b"', "db-2"].map(parse), [
    ["text", "status=503"],
    ["target", "role=db"],
    ["text", "a=b"],
    ["nodes", "db-2"],
  ]);
  assertEquals(formatFilter({ text: "a=b" }), '"a=b"');
  const titled = { ...SCHEDULE, checks: [{ ...SCHEDULE.checks[0], title: "Greeting" }] };
  const status = statusOf([HEALTHY, { ...HEALTHY, ...FAILED }], [titled]);
  const find = (text: string) => selectStatus(status, { text }).nodes.map(({ node }) => node);
  assertEquals(["down", "greet", "other"].map(find), [["n1"], ["n0", "n1"], []]);
  const event = change(1, "fail", { author: { token: "olga" } });
  assertEquals(["olga", "failing", "ci"].map((text) => findsEvent(text, event)), [
    true,
    true,
    false,
  ]);
});

Deno.test("the page escapes control characters, and isolates text from right to left", () => {
  assertEquals(shownText("a\u202eb\x1b\r\n\té\u2069"), "a\\u{202e}b\\x1b\\r\n\té\\u{2069}");
  assertEquals(shownText("\u05d0 1\nb"), "\u2068\u05d0 1\u2069\n\u2068b\u2069");
});

Deno.test("the page never rounds an availability up to 100 %", () => {
  const texts = [1, 0.999999, 0.57, 1e-6, 0].map(percentText);
  assertEquals(texts, ["100 %", "99.99 %", "57 %", "< 0.01 %", "0 %"]);
});

function change(
  atMs: number,
  status: string,
  more: Partial<HistoryEventRecord> = {},
): HistoryEventRecord {
  const at = new Date(atMs).toISOString();
  return { at, node: "a", event: "change", schedule: "base", check: "motd", status, ...more };
}

Deno.test("a timeline has the periods of problems, also those that began before its events", () => {
  const events = [
    change(10, "pass"),
    change(20, "warning"),
    change(30, "fail"),
    change(35, "fail", { event: "held" }),
    change(40, "repaired", { event: "repair" }),
    { at: new Date(50).toISOString(), node: "a", event: "member", change: "failed" } as const,
  ];
  const periods = periodsOf(events, statusOf([MEMBER_SAMPLE]).nodes);
  assertEquals(periods.map(({ node, tone, fromMs, toMs }) => [node, tone, fromMs, toMs]), [
    ["a", "fail", -Infinity, 10],
    ["a", "warning", 20, 30],
    ["a", "fail", 30, 40],
    ["a", "repaired", 40, 40],
    ["a", "down", 50, Infinity],
    ["n0", "fail", 8_000, Infinity],
  ]);
});

Deno.test("events share a row of the page only in one second, and in each member's order", () => {
  const b = { node: "b" };
  const rows = eventRows([
    change(1, "fail"),
    change(2, "fail", b),
    change(3, "pass"),
    change(4, "fail"),
    change(1_004, "fail", b),
  ]);
  assertEquals(rows.map(({ first, nodes }) => [first.status, ...nodes]), [
    ["fail", "b"],
    ["fail", "a"],
    ["pass", "a"],
    ["fail", "a", "b"],
  ]);
});

Deno.test("the page folds the changes of an audit, and no other event", () => {
  const rules = Array.from({ length: 9 }, (_, index) => change(1, "fail", { check: `r${index}` }));
  const events = [...rules, change(2, "fail", { schedule: "web" }), change(1_000, "fail")];
  assertEquals(foldedRows(eventRows(events)).map(({ length }) => length), [1, 1, 9]);
  const flapping = rules.map((each) => ({ ...each, event: "flapping" }));
  assertEquals(foldedRows(eventRows([...rules, ...flapping])).map(({ length }) => length), [9, 9]);
});

Deno.test("the page shows a batch as passed only if all its members have passed", () => {
  const none = { answered: 0, unreached: 0, owed: 0, skipped: 0, refused: 0, notPassing: 0 };
  const batch = { issuedAtMs: 0, summary: { type: "keys" }, target: {}, expiresAtMs: 0 };
  const labelOf = (counts: object, more: object = {}) =>
    batchState(batchRecord({ ...batch, counts: { ...none, targeted: 3, ...counts }, ...more }))
      .label;
  const rollout = { stage: 1, stages: 2, failures: 0, maxFailures: 0, stopped: false };
  assertEquals(labelOf({ answered: 3 }), "passed");
  assertEquals(labelOf({ answered: 3, notPassing: 1 }), "failed");
  assertEquals(labelOf({ answered: 2, refused: 1 }), "failed");
  assertEquals(labelOf({ answered: 2, unreached: 1 }), "incomplete");
  assertEquals(labelOf({ answered: 2, skipped: 1 }), "incomplete");
  assertEquals(labelOf({ answered: 2 }), "running");
  assertEquals(labelOf({ answered: 2 }, { expiresAtMs: undefined }), "incomplete");
  assertEquals(labelOf({ answered: 1 }, { rollout }), "stage 1 of 2");
  assertEquals(labelOf({}, { rollout: { ...rollout, stopped: true } }), "stopped at stage 1 of 2");
  assertEquals(labelOf({}, { counts: undefined }), "sender unreachable");
});

Deno.test("the page has the verdict of gcheck on a batch, also in the list", () => {
  const address = { host: "127.0.0.1", port: 1 };
  const done = (status: string) => {
    const results = [{ check: "a", outcome: { status }, durationMs: 0 }];
    return { state: "done", about: "checks", results };
  };
  const passed = done("pass");
  for (
    const [other, more, exitCode, label] of [
      [passed, {}, 0, "passed"],
      [{ ...passed, provisional: true }, {}, 3, "incomplete"],
      [passed, { conflicts: [{ name: "a", member: address, other: address }] }, 3, "incomplete"],
      [passed, { unjoinedPeers: ["b:3505"] }, 3, "incomplete"],
      [{ state: "skipped", reason: "expired" }, {}, 3, "incomplete"],
      [{ state: "skipped", reason: "not_alive" }, {}, 0, "passed"],
      [done("fail"), {}, 1, "failed"],
    ]
  ) {
    const builder = new ReportBuilder();
    builder.state = { target: {}, cancelled: false, expiresAtMs: 0, ...more };
    builder.update({ node: "a", ...passed });
    builder.update({ node: "b", ...other });
    const report = builder.report();
    const record = reportRecord(report);
    assertEquals([record.exit_status, reportState(record).label], [exitCode, label]);
    const skipped = skippedCount(report.counts);
    const counts = { ...report.counts, targeted: 2, skipped, ...verdictCounts(report.nodes) };
    const listed = { ...builder.state, issuedAtMs: 0, summary: { type: "keys" }, counts };
    assertEquals(batchState(batchRecord(listed)).label, label);
  }
});

Deno.test("the page groups equal outputs, and shows others by their differences", () => {
  const nodes = ["a\nb\n", "a\nc\n", "a\nc\n"].map((output, index) => (
    { node: `n${index}`, state: "done", results: [{ check: "run", status: "pass", output }] }
  ));
  assertEquals(resultGroups(nodes).get("run")?.map(({ nodes }) => nodes), [["n1", "n2"], ["n0"]]);
  assertEquals(differences("a\nc", "a\nb\n"), [" a", "-c", "+b"]);
  assertEquals(differences("a", "a"), undefined);
  assertEquals(differences("a\n", "b\n"), undefined);
});

Deno.test("a URL of the page keeps any name and filter", () => {
  const name = "a/b?c&d=%+ é#";
  const route = { view: "check", name, check: name, query: { target: 'role~"a+b", x!=1' } };
  assertEquals(parseRoute(href(route)), route);
  assertEquals(parseRoute("#/members/100%").name, "100%");
  assertEquals(parseRoute(""), { view: "", name: undefined, check: undefined, query: {} });
  assertEquals(parseRoute("#/check/web/a/b+c&d").check, "a/b+c&d");
});

Deno.test("the page writes a length of time in at most two units", () => {
  const texts = [-5, 400, 59_000, 61_000, 3_600_000, 7_500_000, 90_000_000].map(spanText);
  assertEquals(texts, ["0 s", "0 s", "59 s", "1 min", "1 h", "2 h 5 min", "1 d 1 h"]);
});

Deno.test("a tile counts only the checks of its worst kind", () => {
  const tile = (...statuses: string[]) => {
    const results = statuses.map((status, index) => ({
      schedule: "web",
      check: `c${index}`,
      status,
    }));
    return describeMember({ ...statusOf([MEMBER_SAMPLE]).nodes[0]!, results });
  };
  assertEquals(tile("warning", "fail", "skipped"), "failing: web/c1");
  assertEquals(tile("fail", "warning", "fail"), "failing: web/c0 and 1 more");
});

Deno.test("the page does not call a roll-out failed that was only paused", () => {
  const event = { event: "batch", change: "roll-out", status: "fail" };
  assertEquals(eventLabel(event).label, "roll-out failed");
  assertEquals(eventLabel({ ...event, interruption: "paused" }).label, "roll-out, later paused");
});

Deno.test("a job that waits for its time is not unknown on the page, unless it has missed it", () => {
  const job = { ...SCHEDULE, job: true };
  const waiting = { ...HEALTHY, runs: [] };
  assertEquals(tonesOf(waiting, job), ["due", "due"]);
  assertEquals(tonesOf(HEALTHY, job), ["pass", "pass"]);
  assertEquals(tonesOf(MEMBER_SAMPLE, { ...job, version: { counter: 2, hash: "cd" } })[0], "fail");
  for (const more of [LATE, FAILED]) {
    assertEquals(tonesOf({ ...waiting, ...more }, job), ["unknown", "unknown"]);
  }
});

Deno.test("the page tells a batch that would change, has changed or was rolled back from a failure", () => {
  const labels = (...results: object[]) => {
    const node = { node: "a", state: "done", results };
    const repaired = results.filter(({ status }) => status === "repaired").length;
    const verdict = results.some(({ status }) => status !== "repaired") ? "fail" : "pass";
    const report = {
      verdict,
      summary: { nodes: 1, answered: 1, repaired },
      nodes: [node],
    };
    return [reportState(report).label, nodeState(node).label];
  };
  const planned = { status: "fail", action: { end: "would_run" } };
  const repaired = { status: "repaired" };
  assertEquals(labels(planned), ["would change", "would change"]);
  assertEquals(labels(planned, { status: "fail" }), ["failed", "failed"]);
  assertEquals(labels({ status: "fail", action: { end: "refused" } }), ["failed", "failed"]);
  assertEquals(labels(repaired, repaired), ["2 changes", "2 changes"]);
  assertEquals(labels({ status: "fail", undone: true }), ["failed", "rolled back"]);
});

Deno.test("a change is one row for its members, with the files that its repair has replaced", () => {
  const repair = (atMs: number, node: string, more = {}) =>
    change(atMs, "repaired", { event: "repair", node, ...more });
  const file = (atMs: number, node: string, difference: string, more = {}) => (
    { ...change(atMs, ""), node, path: "/etc/motd", cause: "drift", difference, ...more }
  );
  const rows = listChanges([
    change(5, "fail"),
    repair(10, "a"),
    repair(60_000, "b"),
    repair(61_000, "c"),
    repair(70_000, "a"),
    repair(80_000, "a", { status: "fail", undone: true }),
    change(85_000, "", { event: "edit", subject: "schedule", change: "paused" }),
  ], [
    file(9, "a", "+x"),
    file(59_000, "b", "+x"),
    file(60_500, "c", "+other"),
    file(69_000, "a", "+x"),
    file(90_000, "a", "+y", { schedule: undefined, cause: "batch" }),
  ]);
  assertEquals(
    rows.map((
      { event, occurrences, files },
    ) => [
      event && eventLabel(event).label,
      occurrences.map(({ node }) => node),
      files[0]?.difference,
    ]),
    [
      [undefined, ["a"], "+y"],
      ["rolled back", ["a"], undefined],
      ["repaired", ["a"], "+x"],
      ["repaired", ["c"], "+other"],
      ["repaired", ["a", "b"], "+x"],
    ],
  );
  assertEquals(rows.at(-1).occurrences.map(({ fromMs }) => fromMs), [10, 60_000]);
});

Deno.test("the table of members sorts by numbers with the unknown last, and exports no formula", () => {
  const hosts = [{ uptime_s: 86_400, pending_updates: 0 }, undefined, { uptime_s: 7_200 }];
  const { nodes } = statusOf(hosts.map(() => ({ ...HEALTHY, tags: { note: "=1+1" } })));
  const rows = nodes.map((status, index) => ({ status, host: hosts[index] }));
  const order = (by: string) => sortHosts(rows, by).map(({ status }) => status.node).join(" ");
  assertEquals(["uptime", "-uptime", "-name", "toString"].map(order), [
    "n2 n0 n1",
    "n0 n2 n1",
    "n2 n1 n0",
    "n0 n1 n2",
  ]);
  assertEquals(
    describeUpdates({ pending_updates: 0, security_updates: 2 }),
    "0 pending, 2 security",
  );
  assertMatch(exportHosts([{ ...rows[0], isInMaintenance: true }]), /n0,"in maintenance, passing"/);
  assertMatch(exportHosts(rows), /,tags\.note\r\nn0,passing,,,,,1\.00,0,.*,'=1\+1\r\n/);
});

Deno.test("a receiver works on the page only once it has accepted a notification", () => {
  const state = { name: "ops", kind: "webhook", queued: 0, sent: 0, failed: 0 };
  const label = (senders: string[], states: object[], reported: object[] = []) =>
    listReceivers([{ name: "ops", senders, states }], [{ receivers: reported }])[0]!.label;
  assertEquals(label(["a"], [state]), "nothing sent yet");
  assertEquals(label(["a", "b"], [state, { ...state, sent: 1 }]), "works");
  assertEquals(label(["a"], []), "unknown");
  assertEquals(label(["a"], [], [{ ...state, error: "refused" }]), "down");
  assertEquals(label([], []), "no sender is up");
});

Deno.test("the page names measured values in words, and leaves paths as they are", () => {
  const labels = ["/my_data inodes_free_percent", "load15", "/my_data", "Queue_A"];
  assertEquals(labels.map((label) => valueName({ label, unit: "%" })), [
    "inodes free on /my_data",
    "load over 15 min",
    "/my_data",
    "Queue_A",
  ]);
});

Deno.test("the page shows the lines of a log without escapes, also if the last is cut off", () => {
  const head = "3 lines within 15m in /a.log";
  assertEquals(splitLogLines({ reason: `${head}: "open \\"a\\", no", "b\\\\", "cut \\` }), {
    head,
    lines: ['open "a", no', "b\\"],
    rest: '"cut \\',
  });
  assertEquals(splitLogLines({ reason: '/a: "b"' }), undefined);
});

Deno.test("a bar colours only the time since its schedule began", () => {
  const day = { from: new Date(0).toISOString(), step_ms: 3_600_000 };
  const colouredS = (...last: number[]) => {
    const bar = [...Array(24 - last.length).fill(0), ...last].map((seconds) => [0, 0, seconds, 0]);
    const steps = listSteps(day, bar, { members: 3, nowMs: 23 * day.step_ms + 170_000 });
    assertEquals(steps.length, 24);
    return Math.round(steps.reduce((sum, { length, filled }) => sum + 3_600 * length * filled, 0));
  };
  assertEquals([colouredS(), colouredS(3 * 40), colouredS(3 * 10, 3 * 170)], [0, 40, 180]);
});

Deno.test("a silence that has not begun is planned, and can be cancelled", () => {
  const label = (change: string, silence: object) =>
    eventLabel({ at: "2026-01-01T00:00:00Z", node: "a", event: "edit", change, silence }).label;
  const later = { kind: "maintenance", starts_at: "2026-01-01T06:00:00Z" };
  assertEquals(label("added", later), "maintenance planned");
  assertEquals(label("removed", later), "maintenance cancelled");
  assertEquals(label("added", { kind: "maintenance" }), "maintenance started");
  assertEquals(label("added", { ...later, kind: "silence" }), "silence planned");
  const texts = { id: "1", author: "", comment: "", created_at: "", ends_at: "" };
  const button = (active: boolean) =>
    describeRemoval({ ...texts, kind: "maintenance", nodes: ["a"], effects: [], active }).label;
  assertEquals([button(true), button(false)], ["End maintenance", "Cancel"]);
});

Deno.test("a button that ends a maintenance says all that it ends", () => {
  const shared = { kind: "maintenance", nodes: ["a", "b"], active: true };
  const recurring = { ...shared, cron: "0 3 * * *" };
  const drained = { node: "a", drain: "failed" };
  assertEquals(describeRemoval(shared).label, "End for all its members");
  assertMatch(describeRemoval(shared, [drained]).question, /drain .* too: a\.$/);
  const other = { ...shared, id: "other", nodes: ["a"] };
  assertMatch(
    describeRemoval(shared, [drained], [shared, other]).question,
    /Still in another maintenance: a\./,
  );
  assertMatch(describeRemoval(shared, [drained], [shared]).question, /^[^.]+\. Alerts/);
  assertMatch(describeRemoval(recurring).question, /current window and all future ones/);
  assertMatch(describeRemoval({ ...recurring, active: false }).question, /all its future windows/);
  assertEquals(describeMaintenanceEnd([shared], { node: "c" }), undefined);
  assertEquals(describeMaintenanceEnd([shared], { node: "a" }).refusal, undefined);
  assertMatch(describeMaintenanceEnd([shared, recurring], drained).refusal, /recurs/);
  assertMatch(describeMaintenanceEnd([shared, shared], drained).question, /2 maintenances.* drain/);
});

Deno.test("the errors of a form name its labels", () => {
  assertEquals(
    ["field for: bad", 'accept needs "comment" with the reason', 'no member is named "for"'].map(
      nameFormFields,
    ),
    ["Duration: bad", "accept needs Comment with the reason", 'no member is named "for"'],
  );
});

Deno.test("a silence is described and listed by what it still covers", () => {
  const problems = [{ schedule: "app", check: "disk", nodes: ["b"], severity: "warning" }];
  const ack = { kind: "ack", nodes: ["a", "b"], schedule: "app", problems };
  const parts = [{ schedule: "app", check: "disk", names: ["/backup"] }];
  const accept = { kind: "accept", schedule: "app", check: "disk", parts };
  const maintenance = { kind: "maintenance", nodes: ["b"] };
  const schedule = { name: "app", checks: [{ name: "disk" }, { name: "site" }] };
  const list = (node: string, check?: string) =>
    silencesOf([ack, accept, maintenance], schedule, [{ node }], check).map(scopeText);
  const all = ["app/disk on b as a warning", "app/disk on all members (only /backup)", "b"];
  assertEquals(
    [list("b"), list("b", "disk"), list("b", "site"), list("a")],
    [all, all, ["b"], [all[1]]],
  );
});

Deno.test("the duration of a batch is that of its slowest member", () => {
  const done = (node: string, ...times: number[]) => (
    {
      node,
      state: "done",
      results: times.map((duration_ms) => ({ status: "pass" as const, duration_ms })),
    }
  );
  assertEquals(describeDuration([{ node: "a", state: "unanswered" }]), undefined);
  assertEquals(describeDuration([done("a", 12.3)]), "12 ms");
  assertEquals(
    describeDuration([done("a", 2_000), done("b", 1_500, 1_000)]),
    "2.5 s on the slowest member, b",
  );
});

Deno.test("the page names a zone with its offset at that time", () => {
  const zones = ["2026-01-01", "2026-07-01"].map((day) =>
    zoneText(Date.parse(day), "Europe/Berlin")
  );
  assertEquals(zones, ["GMT+1", "GMT+2"]);
});

Deno.test("a rolled-back change is one event of that name, without an exit code", () => {
  const record = { at: "", node: "a", status: "fail", undone: true };
  const labels = ["change", "repair"].map((event) => eventLabel({ ...record, event }).label);
  assertEquals(labels, ["failing", "rolled back"]);
  const action = {
    end: "exited",
    code: 1,
    output: "changed: content\n",
    dropped_bytes: 0,
    duration_ms: 1,
  };
  assertEquals(
    describeWork(record, action),
    "action: changed the file (content), and was rolled back",
  );
});

Deno.test("a repair is described by what it has done, and a failed one by its fault", () => {
  const describe = (reason: string, output: string, status = "repaired") =>
    describeRepair({ status, reason, action: { end: "exited", code: 0, output } });
  assertEquals([
    describe("/etc/my shop.env does not exist", "created: mode 0644\n"),
    describe("/etc/a: content differs from line 2 on", "changed: content\nreloaded\n"),
    describe('package "nginx" is not installed', "Reading…\ninstalled nginx 1.22\n"),
    describe("/run/a does not exist", ""),
    describe("/run/a does not exist", "done", "fail"),
  ], [
    "created /etc/my shop.env (mode 0644)",
    "changed /etc/a (content); then: reloaded",
    "installed nginx 1.22",
    "ran the action to fix: /run/a does not exist",
    "/run/a does not exist",
  ]);
});

function listed(batch: string, more = {}) {
  const counts = { targeted: 1, answered: 1, repaired: 0 };
  const issued_at = new Date(5_000).toISOString();
  return { batch, issued_at, verdict: "pass", counts, sender: { file: "web.yaml" }, ...more };
}

Deno.test("the latest changes have the batches that changed something, and no plain command", () => {
  const counts = { targeted: 1, answered: 1, repaired: 2 };
  const batches = [
    listed("role", { counts }),
    listed("copy", { counts: { ...counts, repaired: 0, changes: 1 } }),
    listed("uptime"),
    listed("plan", { counts: { ...counts, repaired: 0, changes: 1 }, dry_run: true }),
    listed("old", { counts, issued_at: new Date(0).toISOString() }),
  ];
  assertEquals(
    listLatestChanges([], batches, 1_000).map(({ batch, label }) => [batch.batch, label]),
    [["role", "2 changes"], ["copy", "1 change"]],
  );
  const event = { event: "batch", change: "run", reason: "copy a /a" };
  const others = [{ repaired: 1 }, { change: "roll-out" }, { subcommand: "copy" }];
  assertEquals(
    [{}, ...others].map((more) => isPlainCommand({ ...event, ...more })),
    [true, false, false, false],
  );
});

Deno.test("a stopped roll-out leaves the overview when a later version of it has passed", () => {
  const rollout = { stage: 1, stages: 2, stopped: true };
  const stopped = listed("2", { rollout, verdict: "fail", expires_at: null });
  const isOpen = (other: object) => listOpenRollouts([stopped, other]).includes(stopped);
  assertEquals(isOpen(listed("3")), false);
  for (
    const more of [
      { batch: "1" },
      { dry_run: true },
      { verdict: "fail" },
      { target: { where: "a=b" } },
    ]
  ) {
    assertEquals(isOpen(listed("3", more)), true);
  }
});

Deno.test("a deploy shows each member by its results of the new version, and then how it has ended", () => {
  const staged = (member: MemberStatus) => ({
    ...member,
    runs: [{ ...member.runs[0], version: stagedVersion(SCHEDULE.version) }],
  });
  const earlier = {
    ...MEMBER_SAMPLE,
    runs: [{ ...RUN_SAMPLE, version: { counter: 0, hash: "" } }],
  };
  const { nodes, schedules } = statusOf(
    [
      HEALTHY,
      staged(MEMBER_SAMPLE),
      earlier,
      { ...earlier, repairing: MEMBER_SAMPLE.repairs },
      staged(HEALTHY),
      ...Array(2).fill({ ...HEALTHY, schedules: [], runs: [] }),
    ],
    [{ ...SCHEDULE, stage: { nodes: ["n4", "n1", "n2", "n3"], checks: SCHEDULE.checks } }],
  );
  assertEquals(
    listDeployed(schedules[0], nodes, new Set(["n5"])).map(({ name, label }) => `${name} ${label}`),
    ["n4 updated", "n1 failing", "n2 checking", "n3 changing", "n0 waiting", "n5 waiting"],
  );
  assertEquals(
    describeProgress(listDeployed(schedules[0], nodes, new Set(["n5"]))),
    "1 of 6 members changed, 2 in progress, 1 failing",
  );
  assertEquals(
    describeProgress(listDeployed(schedules[0], nodes, new Set(["n5"]), 4)),
    "0 of 6 members changed, 3 in progress, 1 failing",
  );
  const labelDrained = (drain: "changing" | "failed") =>
    listDeployed(schedules[0], [{ ...nodes[1], drain }], new Set())[0].label;
  assertEquals([labelDrained("changing"), labelDrained("failed")], ["drained", "failing"]);
  const results = nodes[1].results.map((each) => ({ ...each, held: "no_lease" }));
  assertEquals(
    listDeployed(schedules[0], [{ ...nodes[1], results }], new Set())[0].label,
    "queued",
  );
  const end = (...changes: string[]) =>
    findDeployEnd("base", changes.map((change) => ({ subject: "schedule", name: "base", change })))
      ?.label;
  assertEquals(
    [end("staged", "replaced", "run"), end("staged", "rolled_back"), end("added", "staged")],
    ["deployed", "rolled back", undefined],
  );
});

Deno.test("the bars of a young cluster are full, and each begins with its first result", () => {
  const hour = { from: new Date(0).toISOString(), step_ms: 120_000 };
  const makeBar = (...last: number[]) =>
    [...Array(30 - last.length).fill(0), ...last].map((seconds) => [seconds, 0, 0, 0]);
  const trim = (...last: number[]) => {
    const steps = listSteps(hour, makeBar(...last), { members: 2, nowMs: 3_540_000 });
    return trimSteps(steps, hour.step_ms)
      .map(({ fromMs, length, filled }) => [fromMs / 1_000, 120 * length, filled]);
  };
  assertEquals(trim(2 * 30), [[3_510, 30, 1]]);
  assertEquals(trim(2 * 30, 2 * 60), [[3_450, 30, 1], [3_480, 60, 1]]);
  assertEquals(trim().length, 30);
  const rows = (...steps: number[]) => steps.map((n) => ({ bar: makeBar(...Array(n).fill(1)) }));
  assertEquals([rows(1, 29), rows(1, 30)].map((schedules) => isYoung({ schedules })), [
    true,
    false,
  ]);
});

Deno.test("members that wait for the same thing share a line, which leads to the batch in front", () => {
  const batch = "01ARZ3NDEKTSV4RRFFQ69G5FAV";
  const running = (node: string, waits_for?: string) => ({
    node,
    state: "unanswered",
    running: true,
    waits_for,
  });
  const nodes = [
    running("db", `the end of batch ${batch}`),
    running("mail"),
    running("proxy", "a free slot"),
    running("web", `the end of batch ${batch}`),
  ];
  assertEquals(listWaits(nodes), [
    { text: `db, web: waiting for the end of batch ${batch}`, batch },
    { text: "proxy: waiting for a free slot", batch: undefined },
  ]);
});
