import { assert, assertEquals } from "@std/assert";
import { checkBatch, testId } from "../../../tests/support/samples/batches.ts";
import {
  accepted,
  actingCheck,
  Disk,
  finished,
  hourBatch,
  settled,
} from "../../../tests/support/fakes/journal_disk.ts";
import { encodeBody } from "../../model/body.ts";
import type { CheckResult } from "../../model/check.ts";
import type { JournalRecord } from "./batch_store.ts";
import { decodeReport, encodeReport, type Report } from "../../model/report.ts";

const RESULT: CheckResult = { check: "a", outcome: { status: "pass" }, durationMs: 3 };
const REPORT = encodeReport({ type: "checks", results: [RESULT] });
const UNDECIDED = {
  status: "skipped",
  reason: "the node went down before this check was decided; it is not run again",
} as const;

Deno.test("the records of one turn of the event loop are written in one transaction, and done is called in order", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  assertEquals(disk.time.pending, 0, "a journal without records starts no timer");
  const records = [accepted(1), accepted(2), finished(hourBatch(1), REPORT), accepted(3)];
  assertEquals(
    await disk.keep(journal, ...records),
    records.map(({ type }) => ({ type, failure: undefined })),
  );
  assertEquals(disk.commits, ["waited for"]);
  await disk.keep(journal, accepted(4));
  assertEquals([disk.commits.length, disk.time.pending], [2, 0]);
  const { batches } = disk.boot().restored();
  assertEquals([...batches].map(({ batch }) => batch.id), [1, 2, 3, 4].map(testId));
});

Deno.test("a record without done is written lazily, or with the next record that has one", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  journal.keep(accepted(1));
  assertEquals(disk.commits, []);
  await disk.time.pass(0);
  assertEquals(disk.commits, ["lazy"]);
  journal.keep(accepted(2));
  await disk.keep(journal, accepted(3));
  assertEquals(disk.commits, ["lazy", "waited for"]);
  assertEquals([...disk.boot().restored().batches].length, 3);
});

Deno.test("if the transaction fails, each record is written by itself; only the bad ones get the error, which is logged once", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  disk.bad.add(testId(2));
  const records = [
    accepted(1),
    accepted(2),
    { type: "cancelled", batchId: testId(1) },
    { type: "cancelled", batchId: testId(2) },
    accepted(3),
  ] as const;
  const failures = (await disk.keep(journal, ...records)).map(({ failure }) => failure);
  const failure = `bad block under ${testId(2)}`;
  assertEquals(failures, [undefined, failure, undefined, failure, undefined]);
  assertEquals(disk.logged, [`error store_failed: ${failure}`]);
  assertEquals(
    [...disk.boot().restored().batches].map(({ batch, cancelled }) => [batch.id, cancelled]),
    [[testId(1), true], [testId(3), false]],
  );
});

Deno.test("while the disk is full every record gets the error, and a later record is written", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  disk.full = true;
  const records = [accepted(1), finished(hourBatch(1), REPORT)];
  const failure = "the disk is full";
  assertEquals(
    await disk.keep(journal, ...records),
    records.map(({ type }) => ({ type, failure })),
  );
  journal.keep(accepted(2));
  await disk.time.pass(0);
  const line = `error store_failed: ${failure}`;
  assertEquals(disk.logged, [line, line], "once per turn");
  disk.full = false;
  assertEquals(await disk.keep(journal, accepted(3)), [{ type: "accepted", failure: undefined }]);
  assertEquals([...disk.boot().restored().seen], [testId(3)]);
});

Deno.test("an action whose batch could not be recorded starts only once both are", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  const batch = hourBatch(1);
  const start = { type: "action_starting", batch, check: "a" } as const;
  disk.full = true;
  await disk.keep(journal, accepted(1));
  const failure = "the disk is full";
  assertEquals(await disk.keep(journal, start), [{ type: start.type, failure }]);
  disk.full = false;
  assertEquals(await disk.keep(journal, start), [{ type: start.type, failure: undefined }]);
  const next = disk.boot();
  assertEquals([next.interrupted, [...next.restored().seen]], [1, [batch.id]]);
});

Deno.test("recording a member's progress reads no rows of the other members", async () => {
  using disk = new Disk();
  const members = Array.from({ length: 100 }, (_, number) => `n${number}`);
  await disk.keep(disk.boot(), accepted(1, { targeted: false, collection: { members } }));
  const journal = disk.boot();
  for (const node of ["n50", "joined later"]) {
    const running = { type: "progress", batchId: testId(1), node, progress: { state: "running" } };
    await disk.keep(journal, running as JournalRecord);
  }
  assertEquals(disk.statements.length, 2);
  for (const { sql, parameters } of disk.statements) {
    const plan = disk.query(`EXPLAIN QUERY PLAN ${sql}`, ...parameters).map(({ detail }) => detail);
    assert(
      plan.every((step) => !/SCAN collect|collected USING .*\(id=\?\)/.test(String(step))),
      sql,
    );
  }
  const [collection] = disk.boot().restored().collections;
  assertEquals([...collection?.members.keys() ?? []], [...members, "joined later"]);
});

Deno.test("close writes the waiting records and calls no done", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  const answered: string[] = [];
  journal.keep(accepted(1), () => answered.push("durable"));
  journal.keep(accepted(2));
  journal.close();
  await disk.time.pass(1_000);
  assertEquals([answered, disk.time.pending, disk.commits], [[], 0, ["waited for"]]);
  assertEquals([...disk.boot().restored().seen], [1, 2].map(testId));
  const failing = disk.boot();
  failing.keep(accepted(3), () => answered.push("failed"));
  disk.full = true;
  failing.close();
  await disk.time.pass(0);
  assertEquals([answered, disk.logged], [[], ["error store_failed: the disk is full"]]);
});

Deno.test("a report is found before and after it is written", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  journal.keep(finished(hourBatch(1), REPORT));
  assertEquals(journal.report(testId(1)), REPORT);
  assertEquals(journal.report(testId(2)), undefined);
  assertEquals(disk.commits, []);
  await disk.time.pass(0);
  assertEquals([journal.report(testId(1)), disk.commits], [REPORT, ["lazy"]]);
});

Deno.test("a released batch whose acceptance could not be recorded is not run again after a restart", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  disk.full = true;
  await disk.keep(journal, accepted(1, { targeted: false }));
  disk.full = false;
  await disk.keep(journal, { type: "released", batch: hourBatch(1) });
  const rebooted = disk.boot();
  assertEquals(rebooted.interrupted, 1);
  assertEquals([...rebooted.restored().seen], [testId(1)]);
});

Deno.test("after a crash, ended checks keep their result, started actions are interrupted, the others are skipped", async () => {
  using disk = new Disk();
  const batch = hourBatch(1, [
    actingCheck("ended"),
    actingCheck("started"),
    actingCheck("waiting"),
  ]);
  const ended: CheckResult = { ...RESULT, check: "ended" };
  await disk.keep(
    disk.boot(),
    accepted(1, { batch }),
    { type: "check_ended", batchId: batch.id, result: ended },
    { type: "action_starting", batch, check: "started" },
  );

  const rebooted = disk.boot();
  assertEquals(rebooted.interrupted, 1);
  const [report, ...others] = rebooted.restored().reports;
  assert(report !== undefined && others.length === 0);
  assertEquals([report.batchId, report.origin, report.passed], [batch.id, batch.origin, false]);
  const decoded = decodeReport(report.report);
  assert(decoded.type === "checks");
  const { results } = decoded;
  assertEquals(results[0], ended);
  assertEquals(results.map(({ outcome, action }) => [outcome.status, action?.end.type]), [
    ["pass", undefined],
    ["fail", "interrupted"],
    ["skipped", undefined],
  ]);
  assertEquals(disk.boot().interrupted, 0, "the next start finds no interrupted run");
});

Deno.test("after a crash, an action that waited for its turn was not started, and one whose turn had come is interrupted", async () => {
  using disk = new Disk();
  const names = ["waited", "started", "ended"];
  const batch = hourBatch(1, names.map(actingCheck));
  const result = (check: string): CheckResult => ({
    check,
    outcome: { status: "fail", reason: "no" },
    durationMs: 3,
    action: {
      end: { type: "refused", reason: "not started" },
      output: "",
      droppedBytes: 0,
      durationMs: 0,
    },
  });
  const batchId = batch.id;
  await disk.keep(
    disk.boot(),
    accepted(1, { batch }),
    ...names.map((check) => ({ type: "check_ended", batchId, result: result(check) }) as const),
    { type: "action_starting", batch, check: "started" },
    { type: "action_starting", batch, check: "ended" },
    { type: "check_ended", batchId, result: { ...RESULT, check: "ended" } },
  );
  const [report] = disk.boot().restored().reports;
  const decoded = decodeReport(report?.report ?? new Uint8Array());
  assert(decoded.type === "checks");
  assertEquals(decoded.results.map(({ outcome, action }) => [outcome.status, action?.end.type]), [
    ["fail", "refused"],
    ["fail", "interrupted"],
    ["pass", undefined],
  ]);
});

Deno.test("a run with detached actions that had started can be resumed, again and again, until it is finished", async () => {
  using disk = new Disk();
  const names = ["ended", "plain", "detached", "waiting", "over"];
  const checks = names.map((name) => ({ ...actingCheck(name), detach: name === "detached" }));
  const batch = hourBatch(1, checks);
  const batchId = batch.id;
  const found: CheckResult = {
    check: "detached",
    durationMs: 3,
    outcome: { status: "fail", reason: "why" },
  };
  const over: CheckResult = { ...RESULT, check: "over" };
  await disk.keep(
    disk.boot(),
    accepted(1, { batch }),
    { type: "check_ended", batchId, result: { ...RESULT, check: "ended" } },
    { type: "action_starting", batch, check: "plain" },
    { type: "action_starting", batch, check: "detached", detached: found },
    { type: "action_starting", batch, check: "over", detached: { ...found, check: "over" } },
    { type: "check_ended", batchId, result: over },
  );
  for (let start = 0; start < 2; start++) {
    const rebooted = disk.boot();
    assertEquals(rebooted.interrupted, 0);
    const [run, ...others] = rebooted.resumable;
    assert(run !== undefined && others.length === 0);
    assertEquals(run.batch, batch);
    assertEquals(run.detached.map(({ check, index, found }) => [check.name, index, found]), [
      ["detached", 2, found],
    ]);
    assertEquals(
      run.results.map(({ outcome, action }) => action?.end.type ?? outcome.status),
      ["pass", "interrupted", "interrupted", "skipped", "pass"],
    );
    assertEquals([...rebooted.restored().resumed], [{ batchId, origin: batch.origin }]);
    assertEquals([...rebooted.restored().reports], []);
  }
  const journal = disk.boot();
  await disk.keep(journal, finished(batch, REPORT));
  assertEquals(disk.boot().resumable, []);
  assertEquals([...disk.boot().restored().resumed], []);
});

Deno.test("when the results of all detached actions are recorded, a crash before the report loses none", async () => {
  using disk = new Disk();
  const batch = hourBatch(1, [{ ...actingCheck("a"), detach: true }]);
  const result: CheckResult = { ...RESULT, check: "a" };
  await disk.keep(
    disk.boot(),
    accepted(1, { batch }),
    { type: "action_starting", batch, check: "a", detached: result },
    { type: "check_ended", batchId: batch.id, result },
  );
  const rebooted = disk.boot();
  assertEquals([rebooted.interrupted, rebooted.resumable], [1, []]);
  const [report] = rebooted.restored().reports;
  assertEquals(decodeReport(report?.report ?? new Uint8Array()), {
    type: "checks",
    results: [result],
  });
});

const INTERRUPTED: readonly { name: string; body: Uint8Array; expected: Report }[] = [
  {
    name: "a batch that this node cannot read does not prevent its start",
    body: new Uint8Array([0xc1]),
    expected: { type: "batch", outcome: UNDECIDED },
  },
  {
    name: "a key operation that was interrupted is reported as skipped",
    body: encodeBody({ type: "keys", operation: { type: "list" } }),
    expected: { type: "keys", outcome: UNDECIDED },
  },
];

for (const { name, body, expected } of INTERRUPTED) {
  Deno.test(name, async () => {
    using disk = new Disk();
    await disk.keep(disk.boot(), accepted(1, { batch: checkBatch({ body }) }));
    const [report] = disk.boot().restored().reports;
    assertEquals(decodeReport(report?.report ?? new Uint8Array()), expected);
  });
}

Deno.test("a report stays in the outbox until it is settled, and can be read after that", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  const batch = hourBatch(1);
  await disk.keep(journal, accepted(1), finished(batch, REPORT));
  assertEquals(
    [...disk.boot().restored().reports],
    [{ batchId: batch.id, origin: batch.origin, passed: true, report: REPORT }],
  );
  await disk.keep(journal, settled(batch));
  const rebooted = disk.boot();
  assertEquals([...rebooted.restored().reports], []);
  assertEquals(rebooted.report(batch.id), REPORT);
  assertEquals(rebooted.report(testId(2)), undefined);
});

Deno.test("only the ends of started work and of changes may use the reserve of a full disk", async () => {
  using disk = new Disk();
  const journal = disk.boot();
  await disk.keep(journal, accepted(1), accepted(2), {
    type: "action_starting",
    batch: hourBatch(1),
    check: "a",
  });
  assertEquals(disk.essential, [false, false, false]);
  const ended = (
    number: number,
  ): JournalRecord[] => [
    { type: "check_ended", batchId: testId(number), result: RESULT },
    finished(hourBatch(number), REPORT),
  ];
  await disk.keep(journal, ...ended(1), ...ended(2));
  assertEquals(disk.essential, [true, true, false, false]);
  await disk.keep(journal, { ...finished(hourBatch(3), REPORT), isChange: true });
  assertEquals(disk.essential, [true]);
});
