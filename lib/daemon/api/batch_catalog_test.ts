import { assertEquals } from "@std/assert";
import { testId } from "../../../tests/support/samples/batches.ts";
import {
  answerTo,
  CHECK,
  done,
  FAIL,
  HandlerBench,
  memberNamed,
  ORDER,
  PASS,
  STATE,
} from "../../../tests/support/fakes/handler_bench.ts";
import { type BodySummary, encodeBody } from "../../model/body.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { encodeReport, type Report } from "../../model/report.ts";
import type { BatchInfo } from "../../model/views/read_model.ts";
import { historyText } from "../../model/views/text/history.ts";
import { timelineOf } from "../../model/views/timeline.ts";
import { listedVerdict } from "../../model/views/verdict.ts";
import { BATCH_LINES_MAX_CHECKS, CHECKS_MAX } from "../../base/limits.ts";

const CHECKS: BodySummary = { type: "checks", names: ["a"] };
const COUNTS = { unreached: 0, owed: 0, skipped: 0, refused: 0, repaired: 0 };

async function linesOf({ handler }: HandlerBench): Promise<readonly BatchInfo[]> {
  const replies = await answerTo(handler, { type: "batches" });
  return replies.flatMap((reply) => reply.type === "batches" ? reply.batches : []);
}

Deno.test("batches: an expired batch with results is listed", async () => {
  const bench = new HandlerBench();
  const batchId = "01JGFJJZ00ABCDEFGHJKMNPQRS";
  const parts: [string, MemberProgress][] = [["me", done(FAIL)], ["b", { state: "pending" }]];
  bench.collected.set(batchId, new Map(parts));
  await answerTo(bench.handler, { ...CHECK, wait: false });
  bench.move("me", done(PASS));
  assertEquals(bench.known.length, 1);
  const [line, ...others] = await linesOf(bench);
  assertEquals(others.map((other) => other.batchId), [testId(0)], "ids sort by time of issue");
  assertEquals(line, {
    batchId,
    issuedAtMs: 1_735_689_600_000,
    origin: "me",
    summary: CHECKS,
    counts: { ...COUNTS, targeted: 2, answered: 1, notPassing: 1 },
    ranOn: "me",
    target: {},
    cancelled: false,
  });
});

Deno.test("batches: newest first, with counts if this node is the origin", async () => {
  const bench = new HandlerBench();
  await answerTo(bench.handler, { ...CHECK, wait: false });
  await answerTo(bench.handler, { ...CHECK, wait: false });
  bench.move("me", done(PASS));
  bench.move("b", done(FAIL));
  bench.move("c", { state: "unreached", memberState: "left" });
  bench.collected.delete(testId(0));
  const common = { issuedAtMs: 5, origin: "me", summary: CHECKS, ...STATE };
  assertEquals(await linesOf(bench), [
    {
      batchId: testId(1),
      ...common,
      counts: { ...COUNTS, targeted: 3, answered: 2, unreached: 1, owed: 1, notPassing: 1 },
      ranOn: "b, me",
    },
    { batchId: testId(0), ...common, partial: true },
  ]);
});

Deno.test("batches: the summary comes from the body, as long as the batch is kept", async () => {
  const bench = new HandlerBench({ keys: { refusal: () => undefined, latest: undefined } });
  await answerTo(bench.handler, { ...CHECK, wait: false });
  const operation = { type: "use", fingerprint: "0123456789abcdef" } as const;
  const keys = { ...ORDER, body: encodeBody({ type: "keys", operation }), expiresInMs: 600_000 };
  await answerTo(bench.handler, { ...CHECK, order: keys, wait: false });
  const lines = await linesOf(bench);
  assertEquals(lines.map(({ summary }) => summary), [{ type: "keys", step: "use" }, CHECKS]);
});

Deno.test("batches: the summary of an expired batch comes from the first report that can be decoded", async () => {
  const reported = (report: Report | Uint8Array): MemberProgress => ({
    state: "done",
    passed: false,
    report: report instanceof Uint8Array ? report : encodeReport(report),
  });
  const garbage = reported(new Uint8Array([0xc1]));
  const error = { status: "error", reason: "no" } as const;
  const unread = reported({ type: "batch", outcome: error });
  const cases: readonly [readonly MemberProgress[], BodySummary][] = [
    [[], { type: "unreadable" }],
    [[{ state: "pending" }, { state: "running" }], { type: "unreadable" }],
    [[garbage, unread], { type: "unreadable" }],
    [[{ state: "running" }, garbage, unread, done(FAIL)], CHECKS],
    [[unread, reported({ type: "keys", outcome: error })], { type: "keys" }],
  ];
  for (const [parts, expected] of cases) {
    const bench = new HandlerBench();
    bench.collected.set(testId(0), new Map(parts.map((part, index) => [`n${index}`, part])));
    assertEquals((await linesOf(bench)).map(({ summary }) => summary), [expected]);
  }
});

Deno.test("batches: fewer are listed if they have very many checks", async () => {
  const bench = new HandlerBench();
  const checks = Array.from({ length: CHECKS_MAX }, (_, index) => ({
    name: `c${index}`,
    type: "file_exists",
    fields: {},
    actionTimeoutMs: 1,
  }));
  const order = { ...ORDER, body: encodeBody({ type: "checks", checks }) };
  const most = BATCH_LINES_MAX_CHECKS / CHECKS_MAX;
  for (let count = 0; count <= most; count++) {
    await answerTo(bench.handler, { ...CHECK, order, wait: false });
  }
  const lines = await linesOf(bench);
  assertEquals([lines.length, lines[0]?.batchId], [most, testId(most)]);
});

Deno.test("batches: provisional results and an unjoined cluster make a batch incomplete", async () => {
  const unjoined = [];
  const bench = new HandlerBench({ members: [memberNamed("me")], unjoinedPeers: () => unjoined });
  const verdict = async () =>
    listedVerdict((await answerTo(bench.handler, { type: "batches" }))[0].batches[0]);
  await answerTo(bench.handler, { ...CHECK, wait: false });
  bench.move("me", { ...done(PASS), provisional: true });
  assertEquals(await verdict(), "incomplete");
  bench.move("me", done(PASS));
  assertEquals(await verdict(), "pass");
  unjoined.push({ hostname: "192.0.2.9", port: 3505 });
  assertEquals(await verdict(), "incomplete");
});

Deno.test("the history has a batch whose action has started, and calls a repair by its name", async () => {
  const historyAfter = async (status: string, end?: object) => {
    const action = end && { end, output: "", droppedBytes: 0, durationMs: 1 };
    const results = [{ check: "a", outcome: { status, reason: "exited" }, durationMs: 1, action }];
    const report = encodeReport({ type: "checks", results });
    const bench = new HandlerBench();
    const progress = { state: "done", passed: status === "repaired", report };
    bench.collected.set("01JGFJJZ00ABCDEFGHJKMNPQRS", new Map([["me", progress]]));
    const history = { events: [], unanswered: [], more: false };
    const { events } = timelineOf(history, await linesOf(bench), {});
    return /run: \w+|no events/.exec(historyText(events, { color: false, nowMs: 0 }))![0];
  };
  assertEquals(await historyAfter("fail", { type: "exited", code: 1 }), "run: fail");
  assertEquals(await historyAfter("fail", { type: "timed_out" }), "run: fail");
  assertEquals(await historyAfter("repaired", { type: "exited", code: 0 }), "run: repaired");
  assertEquals(await historyAfter("fail", { type: "refused", reason: "policy" }), "no events");
  assertEquals(await historyAfter("fail"), "no events");
});

Deno.test("batches: a row names only the members that its counts cover", async () => {
  const bench = new HandlerBench();
  await answerTo(bench.handler, { ...CHECK, wait: false });
  bench.move("me", done(PASS));
  bench.move("b", done(FAIL));
  const [{ batches: [row] }] = await answerTo(bench.handler, { type: "batches", nodes: ["me"] });
  assertEquals([listedVerdict(row), row.ranOn], ["pass", "me"]);
});

Deno.test("batches: a member that a dry run would only change is counted as planned", async () => {
  const bench = new HandlerBench();
  await answerTo(bench.handler, { ...CHECK, wait: false });
  const end = { type: "would_run", command: "true" } as const;
  const planned = { ...FAIL[0]!, action: { end, output: "", droppedBytes: 0, durationMs: 0 } };
  bench.move("me", done([planned]));
  bench.move("b", done([planned, ...FAIL]));
  const [{ counts }] = await linesOf(bench);
  assertEquals([counts.notPassing, counts.planned], [2, 1]);
});

Deno.test("the history of a failed batch names what has failed, not what was repaired", async () => {
  const result = (check, status) => ({ check, outcome: { status, reason: "why" }, durationMs: 1 });
  const repairs = [result("dir", "repaired"), result("conf", "repaired")];
  const historyOf = async (...parts: MemberProgress[]) => {
    const bench = new HandlerBench();
    bench.collected.set(testId(0), new Map(parts.map((part, index) => [`n${index}`, part])));
    const history = { events: [], unanswered: [], more: false };
    const { events } = timelineOf(history, await linesOf(bench), {});
    return /\(([^()]*why[^()]*)\)/.exec(historyText(events, { color: false, nowMs: 0 }))![1];
  };
  const [warned, failed] = [result("disk", "warning"), result("lines", "fail")];
  assertEquals(await historyOf(done([...repairs, warned, failed])), "lines: why; also 2 repairs");
  assertEquals(
    await historyOf(done(repairs), done([warned]), done([failed])),
    "lines: why; also 2 repairs",
  );
  assertEquals(await historyOf(done(repairs), done([warned])), "disk: why; also 2 repairs");
  assertEquals(await historyOf({ ...done(repairs), passed: true }), "dir: why; conf: why");
  assertEquals(
    await historyOf(done(repairs), { state: "unreached", memberState: "dead" }),
    "repaired dir: why; repaired conf: why",
  );
});
