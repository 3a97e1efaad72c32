import { assert, assertEquals } from "@std/assert";
import { EventBus } from "../../../base/event_bus.ts";
import { CrashLoops } from "../../../monitoring/collectors/crash_loops.ts";
import { Spans } from "../../../monitoring/collectors/own_availability.ts";
import { OwnChecks } from "../../../monitoring/collectors/own_state.ts";
import { memoryRecords } from "../../journal/records.ts";
import type { Commit } from "../../journal/timed_store.ts";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { Metrics } from "./metrics.ts";
import { OwnSchedules } from "./own_schedules.ts";
import { CHECKS_EXPORTED_MAX, VALUES_MAX, VALUES_PER_CHECK_MAX } from "./schedule_samples.ts";

const OVERDUE_MS = 60_000;
const PASS = { status: "pass" };
const FAIL = { status: "fail", reason: "no" };
const MOTD = '{schedule="base",check="motd"}';

/** A node with the schedule `base`, whose checks are given by name with their severities. */
function nodeWith(severities = { motd: "critical" }) {
  const clock = new VirtualTime();
  const events = new EventBus();
  const overdueAfterMs = () => OVERDUE_MS;
  const records = memoryRecords()("runs");
  const spans = new Spans(memoryRecords()("spans"));
  const crashes = new CrashLoops(memoryRecords()("crashes"), clock);
  const own = new OwnChecks({
    self: "a",
    records,
    spans,
    crashes,
    clock,
    overdueAfterMs,
    isRunMissed: () => false,
    record() {},
  });
  const node = { clock, own, infos: [], silences: [], stopping: false, commit: (_: Commit) => {} };
  const source = {
    peers: { self: { name: "a", state: "alive", runsGossipcheck: true }, peers: () => [] },
    schedules: {
      list: () => node.infos,
      overdueAfterMs,
      isExempt: () => false,
      wasHealthy: () => node.wasHealthy,
    },
    fleet: { own: () => own.state() },
    events,
    clock,
    appliesHere: () => true,
    receivers: () => [],
    silences: () => node.silences,
    isDrained: () => false,
    batchQueue: () => node.batchQueue ?? { waiting: 0, oldestWaitMs: 0 },
    queues: () => ({ messages: 0 }),
    drops: () => new Map(),
    watchCommits: (watcher) => {
      node.commit = watcher;
    },
    hasJoined: () => true,
    requiresSignatures: () => false,
    isStopping: () => node.stopping,
  };
  const schedules = new OwnSchedules(source);
  const metrics = new Metrics(source, schedules);
  const setAll = (infos) => {
    node.infos = infos;
    const timing = { type: "every", everyMs: 60_000 };
    own.setSchedules(
      infos.map((info) => ({ timing, ...info })),
      new Set(infos.map(({ name }) => name)),
    );
    events.publish({ type: "schedules_changed" });
  };
  const define = (severities, { counter = 1, paused = false } = {}) => {
    const checks = Object.entries(severities)
      .map(([name, severity]) => ({ name, severity, hasAction: true }));
    setAll([{ name: "base", version: { counter, hash: `${counter}` }, checks, paused }]);
  };
  define(severities);
  return Object.assign(node, {
    define,
    remove: () => setAll([]),
    run(outcomes, performance = "") {
      const results = Object.entries(outcomes)
        .map(([check, outcome]) => ({ check, outcome, durationMs: 250, performance }));
      const { version } = node.infos[0];
      own.ran({
        schedule: "base",
        version,
        atMs: clock.wallMs(),
        durationMs: 1,
        results,
        held: [],
      });
    },
    isHealthy: () => schedules.get("base")?.isHealthy ?? false,
    /** The samples whose names start with a text, without the prefix. */
    async lines(start: string) {
      const lines = (await metrics.text()).split("\n").map((line) => line.replace(/^gcheck_/, ""));
      return lines.filter((line) => line.startsWith(start));
    },
  });
}

Deno.test("metrics: a check passes only by a recent run of the present version", async () => {
  const node = nodeWith();
  const expect = async (state: string, outcome: string, success: number[], isHealthy: boolean) => {
    const states = (await node.lines("schedule_state")).filter((line) => line.endsWith(" 1"));
    assertEquals(states, [`schedule_state{schedule="base",state="${state}"} 1`]);
    assertEquals(await node.lines("check_outcome"), [
      `check_outcome{schedule="base",check="motd",outcome="${outcome}"} 1`,
    ]);
    assertEquals(
      await node.lines("check_success"),
      success.map((n) => `check_success${MOTD} ${n}`),
    );
    assertEquals((await node.lines("check_value")).length, Number(state === "current"));
    assertEquals(node.isHealthy(), isHealthy);
  };
  await expect("waiting", "unknown", [], false);
  node.run({ motd: PASS }, "a=1");
  await expect("current", "pass", [1], true);
  node.define({ motd: "critical" }, { counter: 2 });
  await expect("waiting", "unknown", [], true);
  // A node that does not read its state meanwhile counts as paused.
  for (let part = 0; part < 4; part++) {
    await node.clock.pass(OVERDUE_MS / 4 + 1);
    node.own.state();
  }
  await expect("overdue", "unknown", [0], false);
  node.define({ motd: "critical" }, { counter: 3 });
  await expect("waiting", "unknown", [], false);
  node.run({ motd: FAIL }, "a=1");
  await expect("current", "fail", [0], false);
  node.run({ motd: PASS }, "a=1");
  node.define({ motd: "critical" }, { counter: 3, paused: true });
  await expect("paused", "unknown", [], true);
  node.define({ motd: "critical" }, { counter: 3 });
  await expect("current", "pass", [1], true);
  node.stopping = true;
  await expect("current", "pass", [1], false);
});

Deno.test("health: a pause keeps the last answer, until the first run after it", async () => {
  for (const [outcome, lateMs, answer] of [[PASS, 0, true], [FAIL, 0, false], [PASS, 1, false]]) {
    const node = nodeWith();
    const pass = async (ms) => {
      for (let part = 0; part < 8; part++) {
        await node.clock.pass(ms / 8);
        node.own.state();
      }
      return node.isHealthy();
    };
    node.run({ motd: outcome });
    assertEquals(await pass(2 * OVERDUE_MS * lateMs), answer);
    node.define({ motd: "critical" }, { paused: true });
    assertEquals(await pass(2 * OVERDUE_MS), answer);
    node.define({ motd: "critical" });
    assertEquals([await pass(8), await pass(2 * OVERDUE_MS)], [answer, false]);
  }
});

Deno.test("health: a node that served stays in its pool while a rollback withdraws its run", () => {
  for (const wasHealthy of [true, false]) {
    const node = Object.assign(nodeWith({ motd: "critical" }), { wasHealthy });
    node.infos[0].isRollback = true;
    assertEquals(node.isHealthy(), wasHealthy);
  }
});

Deno.test("health: a warning keeps a node in its pool, an undecided critical check does not", async () => {
  const cases = [
    ["critical", { status: "warning" }, true, "warning"],
    ["critical", { status: "repaired" }, true],
    ["critical", { status: "skipped", planned: true }, true],
    ["critical", { status: "skipped" }, false, "critical"],
    ["critical", { status: "error", reason: "timed out" }, false, "critical"],
    ["warning", { status: "error", reason: "timed out" }, true, "warning"],
  ];
  for (const [severity, outcome, isHealthy, failing] of cases) {
    const node = nodeWith({ motd: severity });
    node.run({ motd: outcome });
    assertEquals(
      [node.isHealthy(), await node.lines("check_failing{")],
      [
        isHealthy,
        failing ? [`check_failing{schedule="base",check="motd",severity="${failing}"} 1`] : [],
      ],
      JSON.stringify([severity, outcome]),
    );
  }
});

Deno.test("metrics: a repair shows a failure before its run has ended", async () => {
  const node = nodeWith();
  node.run({ motd: PASS });
  const repair = async (type: string, outcome: object) => {
    await node.clock.pass(1_000);
    const result = { check: "motd", outcome, durationMs: 1 };
    node.own.repair({ type, schedule: "base", check: "motd", result });
    return [
      node.isHealthy(),
      ...await node.lines("check_success"),
      ...await node.lines("check_rep"),
    ];
  };
  const failed = `check_success${MOTD} 0`;
  assertEquals(await repair("repair_started", FAIL), [false, failed, `check_repairing${MOTD} 1`]);
  assertEquals(await repair("repair_ended", FAIL), [false, failed]);
  node.run({ motd: FAIL });
  assertEquals((await node.lines("repairs_total")).map((line) => line.split(",").at(-1)), [
    'outcome="repaired"} 0',
    'outcome="failed"} 1',
  ]);
  await node.clock.pass(1_000);
  node.run({ motd: PASS });
  assert(node.isHealthy());
});

Deno.test("metrics: the series of a removed check or schedule go away", async () => {
  const node = nodeWith({ motd: "critical", old: "critical" });
  const about = async (text: string) =>
    (await node.lines("")).filter((line) => line.includes(text));
  node.run({ motd: PASS, old: FAIL }, "a=1");
  assert((await about('check="old"')).length > 0);
  node.define({ motd: "critical" }, { counter: 2 });
  assertEquals(await about('check="old"'), []);
  node.remove();
  assertEquals(await about('schedule="base"'), []);
});

Deno.test("metrics: values have base units, and any name is a valid label", async () => {
  const name = 'a"b\\c\nd';
  const node = nodeWith({ [name]: "critical" });
  node.run({ [name]: PASS }, `t=250ms 'us"ed'=50% gone=U ${"x".repeat(500)}=2KiB`);
  const start = String.raw`check_value{schedule="base",check="a\"b\\c\\nd",name=`;
  assertEquals(await node.lines("check_value"), [
    `${start}"t",unit="seconds"} 0.25`,
    `${start}"us\\"ed",unit="ratio"} 0.5`,
    `${start}"${"x".repeat(128)}",unit="bytes"} 2048`,
  ]);
});

Deno.test("metrics: the bounds keep failing checks, and count what they leave out", async () => {
  const names = Array.from({ length: CHECKS_EXPORTED_MAX + 5 }, (_, index) => `c${index}`);
  const node = nodeWith(Object.fromEntries(names.map((name) => [name, "critical"])));
  const last = names.at(-1)!;
  node.run(
    { ...Object.fromEntries(names.map((name) => [name, PASS])), [last]: FAIL },
    "a=1 b=2 c=3",
  );
  const lines = await node.lines("");
  const count = (start: string) => lines.filter((line) => line.startsWith(start)).length;
  assertEquals([count("check_success"), count("check_value")], [CHECKS_EXPORTED_MAX, VALUES_MAX]);
  for (
    const line of [
      `check_success{schedule="base",check="${last}"} 0`,
      `schedule_checks{schedule="base",outcome="pass"} ${names.length - 1}`,
      'metrics_omitted{kind="checks"} 5',
      `metrics_omitted{kind="values"} ${3 * CHECKS_EXPORTED_MAX - VALUES_MAX}`,
    ]
  ) assert(lines.includes(line), line);
  node.define({ motd: "critical" }, { counter: 2 });
  node.run({ motd: PASS }, names.slice(0, 100).map((name) => `${name}=1`).join(" "));
  assertEquals((await node.lines("check_value")).length, VALUES_PER_CHECK_MAX);
});

Deno.test("metrics: silences of a check and of the whole node differ", async () => {
  const node = nodeWith();
  const silenced = async () => [...await node.lines("check_sil"), ...await node.lines("node_sil")];
  const until = (seconds: number) => `node_silenced_until_timestamp_seconds ${seconds}`;
  node.silences = [{ nodes: ["b"], endsAtMs: 9_000 }];
  assertEquals(await silenced(), [until(0)]);
  node.silences.push({ check: "m*", endsAtMs: 8_000 });
  assertEquals(await silenced(), [`check_silenced${MOTD} 1`, until(0)]);
  node.silences.push({ nodes: ["a"], endsAtMs: 7_000 });
  assertEquals(await silenced(), [`check_silenced${MOTD} 1`, until(7)]);
});

Deno.test("metrics: the latency of the journal counts only commits that wait for the disk", async () => {
  const node = nodeWith();
  node.commit({ durationMs: 500, lazy: false, errors: 0 });
  node.commit({ durationMs: 1, lazy: true, errors: 2 });
  await node.lines("");
  assertEquals((await node.lines("journal")).slice(-3), [
    "journal_commit_duration_seconds_sum 0.5",
    "journal_commit_duration_seconds_count 1",
    "journal_write_errors_total 2",
  ]);
});

Deno.test("metrics: the queue of batches has a length and an age", async () => {
  const node = nodeWith();
  node.batchQueue = { waiting: 3, oldestWaitMs: 2_500.2 };
  assertEquals(await node.lines("batch_queue"), [
    "batch_queue_length 3",
    "batch_queue_oldest_age_seconds 2.5",
  ]);
});
