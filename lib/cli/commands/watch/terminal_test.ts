import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { startCommand } from "../../../../tests/sim/simulator/gcheck.ts";
import { MEMBER_SAMPLE, RUN_SAMPLE } from "../../../../tests/support/samples/fleet_samples.ts";
import { settle, VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";

const TERMINAL = { terminal: true, columns: 80, readHeight: () => 24 };
const NAMES = ["app", ...Array.from({ length: 30 }, (_, index) => `c${index}`)];
const SCHEDULE = {
  name: "web",
  version: RUN_SAMPLE.version,
  timing: { type: "every", everyMs: 3_000 },
  target: {},
  brakes: { maxRepairs: 3, repairWindowMs: 1_000, arbiters: [] },
  alertAfter: 2,
  checks: NAMES.map((name) => ({ name, type: "command" })),
  paused: false,
};
const failure = (end, output = "", check = "app") => ({
  check,
  outcome: { status: "fail", reason: "it is down" },
  durationMs: 1,
  action: { end, output, droppedBytes: 0, durationMs: 1 },
});
const OUTPUT = "cp: error writing x: No space left on device\nSee the journal for details.";
const FAILED = failure({ type: "exited", code: 1 }, OUTPUT);
const HELD = failure({ type: "refused", reason: "held: backing off", blocked: true });
const EVENT = { type: "repair", atMs: 0, node: "web-2", schedule: "web", result: FAILED };
const BATCH = {
  batchId: "01MA5ACRPNEKSAZ5FS44EFBPJ6",
  origin: "web-1",
  issuedAtMs: 0,
  summary: { type: "checks", names: ["run"] },
  command: "deploy",
  target: { nodes: ["web-2"] },
};

function member(results, more = {}) {
  const checks = results.map((result) => ({ result, sinceMs: 0, runs: 2 }));
  const runs = [{ ...RUN_SAMPLE, schedule: "web", checks }];
  return { ...MEMBER_SAMPLE, name: "web-2", schedules: ["web"], runs, repairs: [], ...more };
}

/** Starts a command against a daemon that knows one member. */
function start(line: string, status, { listBatches, ...context } = {}) {
  const time = new VirtualTime();
  const schedule = { type: "schedule", schedule: SCHEDULE };
  async function* request({ type, query, nodes }) {
    yield* {
      status: [schedule, { type, members: [status], collectors: ["a"] }],
      schedules: [schedule, { type: "entry", entry: { value: new Uint8Array(), counter: 1 } }],
      members: [{
        type,
        members: [{ name: "web-2", state: "alive", tags: {}, runsGossipcheck: true }],
      }],
      history: [{ type, events: query?.check === "web/app" ? [EVENT] : [], unanswered: [] }],
      batches: [{
        type,
        batches: listBatches?.(nodes) ?? (nodes?.join() === "web-2" ? [BATCH] : []),
      }],
    }[type] ?? [];
    if (type !== "batches") yield { type: "done" };
  }
  const parts = { client: { request }, clock: time, timers: time, file: {}, context };
  return { time, started: startCommand(line.split(" "), parts) };
}

async function gcheck(line: string, status, context = {}) {
  return await (await start(line, status, context).started).ended;
}

const TALL = member(NAMES.map((name) => failure({ type: "exited", code: 1 }, "", name)));

Deno.test("a held repair shows how the last one failed, unless that has helped", async () => {
  const shown = async (...results) => {
    const repairs = results.map((result) => ({ schedule: "web", atMs: 0, result }));
    const { stdout } = await gcheck("status", member([HELD], { repairs }), TERMINAL);
    return stdout.replace(/\s+/g, " ");
  };
  assertStringIncludes(
    await shown(FAILED),
    "blocked: backing off; last repair: exit 1: cp: error writing x: No space left on device",
  );
  assertNotMatch(
    await shown(FAILED, { ...FAILED, outcome: { status: "repaired" } }),
    /last repair/,
  );
  assertNotMatch(await shown({ ...FAILED, check: "other" }), /last repair/);
});

Deno.test("a status that is taller than the terminal ends with its headline", async () => {
  const lines = async (status) =>
    (await gcheck("status web", status, TERMINAL)).stdout.trimEnd().split("\n");
  const [tall, short] = [await lines(TALL), await lines(member([FAILED]))];
  assertEquals(tall.at(-1), tall[0]);
  assertMatch(short.at(-1), /answered/);
});

Deno.test("-watch fits the height, also a new one, and erases the whole screen only once", async () => {
  for (const flags of ["", " -v"]) {
    const [frames, interrupt] = [[], new AbortController()];
    let rows = 24;
    const { time, started } = start(`status web -watch${flags}`, TALL, {
      ...TERMINAL,
      readHeight: () => rows,
      print: (text) => void frames.push(text),
      interrupted: interrupt.signal,
    });
    const { ended } = await started;
    await settle();
    rows = 10;
    await time.pass(1_000);
    await settle();
    interrupt.abort();
    await ended.catch(() => {});
    assertEquals(frames.map((frame) => frame.includes("[2J")), [true, false]);
    assert(frames[0].split("\n").length <= 24 && frames[1].split("\n").length <= 10);
    for (const frame of frames) {
      assertMatch(frame, /^and \d+ more lines; "gcheck status" without -watch shows all$/m);
      assertMatch(frame, /^FAIL /m);
    }
  }
});

Deno.test("a terminal says how a drain is ended", async () => {
  const drained = member([FAILED], { drain: { isChanging: false, failure: "roll-out 1 failed" } });
  assertStringIncludes(
    (await gcheck("status", drained, TERMINAL)).stdout,
    'roll-out 1 failed\n"gcheck maintenance end -nodes web-2" ends the drain\n',
  );
  assertNotMatch((await gcheck("status", drained)).stdout, /maintenance end/);
});

Deno.test("status takes the name of a member", async () => {
  for (const flags of ["", " -quiet"]) {
    const [short, long] = [
      await gcheck(`status web-2${flags}`, TALL),
      await gcheck(`status -nodes web-2${flags}`, TALL),
    ];
    assertEquals([short.status, short.stdout, short.stderr], [long.status, long.stdout, ""]);
  }
});

Deno.test("the name of a member in place of a schedule suggests -nodes", async () => {
  for (const command of ["status -nodes web-*", "history"]) {
    assertMatch((await gcheck(`${command} web-2`, TALL)).stderr, /"web-2": .* use -nodes web-2\n/);
    assertNotMatch((await gcheck(`${command} web-3`, TALL)).stderr, /-nodes/);
  }
});

Deno.test("the name of a member in place of a program suggests -nodes", async () => {
  for (const [flags, nodes] of [["", "web-2"], ["-nodes web-1 ", "web-1,web-2"]]) {
    const { status, stderr } = await gcheck(`run ${flags}web-2 uptime`, TALL);
    assertStringIncludes(stderr, `put "-nodes ${nodes}" before the command`);
    assertEquals(status, 2);
  }
});

Deno.test("a pipe and -v quote the line that names the error of a repair", async () => {
  for (const line of ["status", "status -v", "history web/app"]) {
    assertStringIncludes(
      (await gcheck(line, member([FAILED]))).stdout,
      "exit 1: cp: error writing",
    );
  }
});

Deno.test("on a terminal, the history of a check has the commands of its members", async () => {
  assertStringIncludes((await gcheck("history web/app", TALL, TERMINAL)).stdout, "deploy");
  assertNotMatch((await gcheck("history web/app", TALL)).stdout, /deploy/);
});

Deno.test("a narrowed history names the member and the cause of a roll-out that failed elsewhere", async () => {
  const none = { answered: 0, unreached: 0, owed: 0, skipped: 1, refused: 0, notPassing: 0 };
  none.skippedFor = { rollout_stopped: 1 };
  const rollout = { stage: 1, stages: 2, failures: 1, maxFailures: 0, stopped: true };
  const batch = { ...BATCH, command: undefined, target: {}, rollout };
  const counts = { ...none, targeted: 2, answered: 1, notPassing: 1, hasActed: true };
  const causes = [{ ...FAILED, outcome: { status: "fail", reason: "the disk is full" } }];
  const listBatches = (nodes) => [
    nodes
      ? { ...batch, counts: { ...none, targeted: 1 } }
      : { ...batch, counts, causes, ranOn: "web-1" },
  ];
  for (const line of ["history web/app", "history -nodes web-2"]) {
    const { stdout } = await gcheck(line, TALL, { ...TERMINAL, listBatches });
    assertMatch(stdout, /roll-out: fail +\w+ on web-1[^]*the disk is full/, line);
  }
});

Deno.test("a member that is down makes the status red, comes first, and keeps exit code 3", async () => {
  const down = { state: "failed", standing: "failed", stale: true, why: "it does not answer" };
  const status = member([FAILED], { ...down, failedAtMs: 0 });
  const shown = await gcheck("status", status, { ...TERMINAL, color: true });
  const [headline, first] = shown.stdout.split("\n");
  assertEquals(headline, "\x1b[31mFAIL\x1b[0m  web-2 is down");
  assert(first.startsWith("\x1b[31mdown\x1b[0m  web-2, for "), first);
  assertEquals(shown.status, 3);
  assertMatch((await gcheck("status", status)).stdout, /^INCOMPLETE /m);
});

Deno.test("a tag in -nodes suggests -target, if the command takes that", async () => {
  assertStringIncludes((await gcheck("status -nodes role=web", TALL)).stderr, "-target 'role=web'");
  assertNotMatch((await gcheck("history -nodes role=web", TALL)).stderr, /-target/);
});

Deno.test("-v on a terminal cuts nothing, and fits its width", async () => {
  const { stdout } = await gcheck("status -v", member([FAILED]), TERMINAL);
  assertMatch(stdout, /^ {2}action: exit 1: cp: error writing x: No space left on device$/m);
  assertEquals(stdout.split("\n").filter(({ length }) => length > 80), []);
});

Deno.test("a terminal does not show how the shell of an action was started", async () => {
  const output = "gossipcheck-action: 1: eval: fix: not found";
  const status = member([failure({ type: "exited", code: 127 }, output)]);
  assertStringIncludes((await gcheck("status", status, TERMINAL)).stdout, ": sh: fix: not found");
  assertStringIncludes((await gcheck("status", status)).stdout, output);
});

Deno.test("a terminal says that a repair is blocked, and a pipe and JSON keep held", async () => {
  for (const line of ["status", "status -v"]) {
    const { stdout } = await gcheck(line, member([HELD]), TERMINAL);
    assertStringIncludes(stdout, "blocked: backing off");
    assertNotMatch(stdout, /held/);
  }
  for (const line of ["status", "status -output json"]) {
    assertStringIncludes((await gcheck(line, member([HELD]))).stdout, "held: backing off");
  }
});

Deno.test("a terminal describes a rolled-back change without an exit code", async () => {
  const undone = { ...failure({ type: "exited", code: 1 }, "changed: content\n"), isUndone: true };
  assertStringIncludes(
    (await gcheck("status", member([undone]), TERMINAL)).stdout,
    "action: changed the file (content), and was rolled back\n",
  );
});
