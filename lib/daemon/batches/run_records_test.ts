/** Tests of the parts of a run that wait for the journal, with the real runner on a fake host. */
import { assert, assertEquals } from "@std/assert";
import { checkBatch, checkNamed, testId } from "../../../tests/support/samples/batches.ts";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { HeldJournal } from "../../../tests/support/fakes/held_journal.ts";
import { makeLoneParts, trackBatches } from "../../../tests/support/fakes/lone_batches.ts";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { encodeBody, readBody } from "../../model/body.ts";
import type { ActionEnd } from "../../model/check.ts";
import { decodeReport } from "../../model/report.ts";
import { Runner } from "../../checks/runner/runner.ts";
import type { BatchAccepted, LocalReport } from "../../gossip/batches/types.ts";
import { EventBus } from "../../base/event_bus.ts";
import type { DaemonEvents } from "../events.ts";

const ID = testId(1);
const BATCH = checkBatch({
  id: ID,
  body: encodeBody({
    type: "checks",
    checks: [checkNamed("a", { action: "fix a" }), checkNamed("there", { action: "fix there" })],
  }),
});
const ACCEPTED: BatchAccepted = {
  ...{ type: "batch_accepted", batch: BATCH },
  ...{ targeted: true, cancelled: false },
};
const NOT_RECORDED = "not started: this node could not record the start: ";

/** A node on which `/there` exists and `/a` does not; the test makes its journal answer. */
function bench() {
  const time = new VirtualTime();
  const host = new FakeHost();
  host.files.set("/there", "");
  const journal = new HeldJournal({ holds: true });
  const reports: LocalReport[] = [];
  const events: DaemonEvents = new EventBus();
  const runs = trackBatches({
    ...makeLoneParts(time),
    origins: { of: ({ origin: { name } }) => ({ name, clockOffset: () => Promise.reject() }) },
    events,
    isOwn: () => false,
    changeTags: () => Promise.resolve({ status: "pass" }),
    runner: new Runner({ host, clock: time, timers: time, maxParallel: 10 }),
    keys: { run: () => Promise.resolve({ type: "keys", outcome: { status: "pass" } }) },
    trust: { authorize() {}, contextOf: () => ({}) },
    store: journal,
    report: (_id, report) => void reports.push(report),
    clock: time,
    timers: time,
  });
  events.on("batch_accepted", (it) => it.targeted && runs.begin(it.batch, it.body, it.cancelled));
  const begin = (event: Partial<BatchAccepted> = {}) =>
    events.publish({ ...ACCEPTED, ...event, body: readBody(BATCH.body) });
  /** How the only action ended; `undefined` if the batch has not ended. */
  const actionEnd = (): ActionEnd | undefined => {
    const last = reports.at(-1);
    if (last === undefined || !("report" in last)) return undefined;
    const report = decodeReport(last.report);
    assert(report.type === "checks");
    const [a, there] = report.results;
    assertEquals([a?.outcome.status, there?.outcome.status], ["fail", "pass"]);
    return a?.action?.end;
  };
  return { time, host, journal, reports, runs, events, begin, actionEnd };
}

Deno.test("an action is started when the journal has answered, and not before", async () => {
  const { time, host, journal, begin, actionEnd } = bench();
  begin();
  await time.pass(25_000);
  assertEquals([host.shells.length, journal.held], [0, 1]);
  assertEquals(journal.types.toSorted(), ["action_starting", "check_ended"]);
  assertEquals(journal.records.find(({ type }) => type === "action_starting"), {
    ...{ type: "action_starting", batch: BATCH, check: "a" },
  });
  journal.answer();
  await settle();
  assertEquals(host.shells.map(({ command }) => command), ["fix a"]);
  host.shells[0]?.end();
  await settle();
  journal.answer();
  await settle();
  assertEquals(actionEnd(), { type: "exited", code: 0 });
});

Deno.test("an action that the journal cannot record is not started, and its result has the reason", async () => {
  const { host, journal, begin, actionEnd } = bench();
  journal.failure = "the disk is full";
  begin();
  await settle();
  journal.answer();
  await settle();
  journal.answer();
  await settle();
  assertEquals(host.shells, []);
  assertEquals(actionEnd(), { type: "refused", reason: `${NOT_RECORDED}the disk is full` });
});

Deno.test("an action that is cancelled while the journal is busy is not started", async () => {
  const { host, journal, events, begin, actionEnd } = bench();
  begin();
  await settle();
  events.publish({ type: "batch_cancelled", batchId: ID });
  await settle();
  journal.answer();
  await settle();
  journal.answer();
  await settle();
  assertEquals(host.shells, []);
  assertEquals(actionEnd(), { type: "refused", reason: "the batch was cancelled" });
});

Deno.test("a report is sent when the journal has answered, also with an error, and not before", async () => {
  for (const failure of [undefined, "the disk is full"]) {
    const { time, host, journal, reports, runs, begin } = bench();
    host.files.set("/a", "");
    begin();
    journal.failure = failure;
    await time.pass(60_000);
    assertEquals(reports.map(({ state }) => state), ["running"]);
    assertEquals([journal.held, runs.running], [1, 1]);
    let drained = false;
    const draining = runs.drain(10_000).then(() => {
      drained = true;
    });
    await time.pass(19_000);
    assertEquals([drained, reports.length], [false, 1], "drain waits for the journal too");
    journal.answer();
    await draining;
    const state = failure === undefined ? "done" : "provisional";
    assertEquals(reports.map(({ state }) => state), ["running", state]);
    assertEquals(runs.running, 0);
  }
});

Deno.test("a drain does not wait for ever for a journal that never answers", async () => {
  const { time, journal, runs, begin } = bench();
  begin();
  await time.pass(1_000);
  assertEquals([journal.types.includes("action_starting"), journal.held], [true, 1]);
  let drained = false;
  const draining = runs.drain(10_000).then(() => {
    drained = true;
  });
  await time.pass(19_999);
  assertEquals(drained, false);
  await time.pass(1);
  await draining;
  assertEquals(runs.running, 1);
});
