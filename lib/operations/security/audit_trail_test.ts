import { assertEquals, assertThrows } from "@std/assert";
import { checkBatch, testId } from "../../../tests/support/samples/batches.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { type BatchBody, encodeBody, readBody, summaryOf } from "../../model/body.ts";
import type { Check } from "../../model/check.ts";
import type { KeyOperation } from "../../model/key_operation.ts";
import { HostError } from "../../base/errors.ts";
import { AUDIT_REFUSALS_PER_MINUTE } from "../../base/limits.ts";
import type { AuditRecord } from "./audit.ts";
import { AuditTrail } from "./audit_trail.ts";

const CHECK: Check = {
  name: "a",
  type: "file_exists",
  fields: { path: "/a" },
  action: "fix a",
  actionTimeoutMs: 1000,
};
const BATCH = checkBatch({ body: encodeBody({ type: "checks", checks: [CHECK] }) });
const OF_BATCH = { batch: testId(1), origin: "origin" };
const CHECKS = { type: "checks", names: ["a"] } as const;
const ACCEPTED = { runsHere: true, summary: CHECKS };

function refused(batchId: string) {
  return { type: "batch_refused", batchId, origin: "o", from: "f", reason: "why" } as const;
}

function bench(options: { signer?: string; file?: "none" } = {}) {
  const time = new VirtualTime();
  const records: AuditRecord[] = [];
  const logged: string[] = [];
  const disk = { full: false };
  const note = (text: string) => {
    if (disk.full) throw new HostError("audit log f: no space");
    logged.push(text);
  };
  const file = {
    record(record: AuditRecord) {
      if (disk.full) throw new HostError("audit log f: no space");
      records.push(record);
    },
    reopen: () => note("reopened"),
    close: () => note("closed"),
  };
  const trail = new AuditTrail({
    file: options.file === "none" ? undefined : file,
    signerOf: () => options.signer,
    log: { write: (...[level, event, message]) => logged.push(`${level} ${event}: ${message}`) },
    clock: time,
    timers: time,
  });
  return { trail, records, logged, disk, time };
}

const STARTED = { event: "action_started", check: "a", command: "fix a" } as const;
const ENDED = { ...STARTED, event: "action_ended", outcome: "exit 3" } as const;

Deno.test("a batch and its action are recorded, with the signer where there is one", () => {
  const { trail, records } = bench({ signer: "alice" });
  const of = { ...OF_BATCH, signer: "alice" };
  const action = { check: "a", command: "fix a" };
  trail.accepted(BATCH, ACCEPTED);
  trail.starting(BATCH);
  trail.ofRun(BATCH).before(STARTED);
  trail.ofRun(BATCH).after(ENDED);
  assertEquals(records, [
    { event: "batch_accepted", ...of, runs_here: true, checks: ["a"] },
    { event: "action_started", ...of, ...action },
    { event: "action_ended", ...of, ...action, outcome: "exit 3" },
  ]);
});

/** The record of a batch with this body. */
function recordOf(body: Uint8Array, runsHere = true): AuditRecord {
  const { trail, records } = bench();
  trail.accepted(checkBatch({ body }), { runsHere, summary: summaryOf(readBody(body)) });
  assertEquals(records.length, 1);
  return records[0] as AuditRecord;
}

Deno.test("a batch of checks is recorded with all their names, in order", () => {
  const checks = ["b", "a", "c"].map((name) => ({ ...CHECK, name }));
  const body: BatchBody = { type: "checks", checks };
  const event = "batch_accepted";
  const names = ["b", "a", "c"];
  assertEquals(recordOf(encodeBody(body)), { event, ...OF_BATCH, runs_here: true, checks: names });
});

Deno.test("a change of keys is recorded by its step without the key, and what cannot be read with neither", () => {
  const event = "batch_accepted";
  const key = new Uint8Array(32).fill(65);
  const fingerprint = "0123456789abcdef";
  const operations: readonly KeyOperation[] = [
    { type: "install", key },
    { type: "use", fingerprint },
    { type: "remove", fingerprint },
    { type: "list" },
  ];
  for (const operation of operations) {
    const record = recordOf(encodeBody({ type: "keys", operation }));
    assertEquals(record, { event, ...OF_BATCH, runs_here: true, keys: operation.type });
  }
  assertEquals(recordOf(Uint8Array.of(0xc1), false), { event, ...OF_BATCH, runs_here: false });
});

Deno.test("what cannot be recorded does not run, and does once it can", () => {
  const { trail, records, logged, disk } = bench();
  disk.full = true;
  trail.accepted(BATCH, ACCEPTED);
  assertThrows(() => trail.starting(BATCH), HostError, "no space");
  assertThrows(() => trail.ofRun(BATCH).before(STARTED), HostError, "no space");
  trail.ofRun(BATCH).after(ENDED);
  trail.refused(refused("C"));
  trail.reopen();
  const line = "error audit_failed: audit log f: no space";
  assertEquals(logged, [line, line, line, line]);
  disk.full = false;
  trail.starting(BATCH);
  trail.starting(BATCH);
  assertEquals(records, [{ event: "batch_accepted", ...OF_BATCH, runs_here: true, checks: ["a"] }]);
});

Deno.test("a thousand batches that could not be recorded are recorded before they run", () => {
  for (const [count, recorded] of [[1_000, 1], [1_001, 0]] as const) {
    const { trail, records, disk } = bench();
    disk.full = true;
    for (let number = 0; number < count; number++) {
      trail.accepted({ ...BATCH, id: testId(number) }, ACCEPTED);
    }
    disk.full = false;
    trail.starting({ ...BATCH, id: testId(0) });
    assertEquals(records.length, recorded, `${count} batches`);
  }
});

Deno.test("refusals are counted anew after exactly a minute", async () => {
  for (const [ms, recorded] of [[59_999, 60], [60_000, 61]] as const) {
    const { trail, records, time } = bench();
    for (let count = 0; count < 60; count++) trail.refused(refused(`A${count}`));
    await time.pass(ms);
    trail.refused(refused("B"));
    assertEquals(records.length, recorded, `${ms} ms`);
    trail.close();
  }
});

Deno.test("a flood of refused batches is counted, and no count is lost", async () => {
  const { trail, records, time, logged } = bench();
  const sum = () =>
    records.reduce((total, record) => total + ("count" in record ? record.count : 1), 0);
  for (let count = 0; count < 1000; count++) trail.refused(refused(`A${count}`));
  assertEquals(records.length, AUDIT_REFUSALS_PER_MINUTE);
  await time.pass(60_000);
  assertEquals(records.at(-1), { event: "batches_refused", count: 940, reason: "why" });
  assertEquals(sum(), 1000);
  for (let count = 0; count < 100; count++) trail.refused(refused(`B${count}`));
  assertEquals(records.length, 2 * AUDIT_REFUSALS_PER_MINUTE + 1);
  trail.close();
  assertEquals(sum(), 1100);
  assertEquals(logged, ["closed"]);
  assertEquals(time.pending, 0);
});

Deno.test("refusals that are far apart are all told", async () => {
  const { trail, records, time } = bench();
  for (let count = 0; count < 200; count++) {
    trail.refused(refused(`A${count}`));
    await time.pass(2_000);
  }
  assertEquals(records.length, 200);
});

Deno.test("without a file everything runs and nothing is recorded", () => {
  const { trail, logged } = bench({ file: "none" });
  trail.accepted(BATCH, ACCEPTED);
  trail.starting(BATCH);
  trail.ofRun(BATCH).before(STARTED);
  trail.ofRun(BATCH).after(ENDED);
  trail.refused(refused("C"));
  trail.reopen();
  trail.close();
  assertEquals(logged, []);
});
