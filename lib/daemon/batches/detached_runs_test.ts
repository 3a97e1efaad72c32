/** Tests of batches with detached actions: what is recorded and reported, over restarts. */
import { assert, assertEquals } from "@std/assert";
import { checkNamed, testId } from "../../../tests/support/samples/batches.ts";
import { FakeDetached } from "../../../tests/support/fakes/fake_detached.ts";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { Disk, hourBatch } from "../../../tests/support/fakes/journal_disk.ts";
import { makeLoneParts, trackBatches } from "../../../tests/support/fakes/lone_batches.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { readBody } from "../../model/body.ts";
import { decodeReport } from "../../model/report.ts";
import type { RunAuditEntry } from "../../checks/runner/types.ts";
import { Runner } from "../../checks/runner/runner.ts";
import type { BatchAccepted, LocalReport } from "../../gossip/batches/types.ts";
import { ANNOUNCE_TIMEOUT_MS, RETURN_GRACE_MS } from "../../base/limits.ts";
import { EventBus } from "../../base/event_bus.ts";
import type { DaemonEvents } from "../events.ts";

const ID = testId(1);
const BATCH = hourBatch(1, [
  checkNamed("a", { action: "restart", detach: true }),
  checkNamed("there"),
]);
const ACCEPTED: BatchAccepted = {
  ...{ type: "batch_accepted", batch: BATCH },
  ...{ targeted: true, cancelled: false },
};
const DETACHED = { state: "detached", awayMs: 1_000 + RETURN_GRACE_MS } as const;

/** A session of a daemon on a disk and with detached actions that outlive it. */
function session(disk: Disk, detached: FakeDetached) {
  const { time } = disk;
  const host = new FakeHost();
  host.files.set("/there", "");
  const reports: LocalReport[] = [];
  const audited: string[] = [];
  const audit = ({ check, event }: RunAuditEntry) => void audited.push(`${check} ${event}`);
  const journal = disk.boot();
  const runner = new Runner({ host, clock: time, timers: time, maxParallel: 10, detached });
  const events: DaemonEvents = new EventBus();
  const runs = trackBatches({
    ...makeLoneParts(time),
    origins: { of: ({ origin: { name } }) => ({ name, clockOffset: () => Promise.reject() }) },
    events,
    isOwn: () => false,
    changeTags: () => Promise.resolve({ status: "pass" }),
    runner,
    detached,
    keys: { run: () => Promise.resolve({ type: "keys", outcome: { status: "pass" } }) },
    trust: { authorize() {}, contextOf: () => ({ audit: { before: audit, after: audit } }) },
    store: journal,
    report: (_id, report) => void reports.push(report),
    clock: time,
    timers: time,
  });
  events.on("batch_accepted", (it) => it.targeted && runs.begin(it.batch, it.body, it.cancelled));
  /** How the checks ended, once the batch has. */
  const ends = () => {
    const last = reports.at(-1);
    if (last === undefined || !("report" in last)) return undefined;
    const report = decodeReport(last.report);
    assert(report.type === "checks");
    return report.results.map(({ outcome, action }) => action?.end.type ?? outcome.status);
  };
  /** Stops the node. */
  const stop = async () => {
    runner.close("this node is stopping");
    await runs.drain(10_000);
    await time.pass(0);
    journal.close();
  };
  const settled = async () => {
    for (let turn = 0; turn < 3; turn++) {
      await settle();
      await time.pass(0);
    }
  };
  return { journal, runs, events, reports, audited, ends, stop, settled };
}

/** Accepts the batch in a session. */
async function begin(disk: Disk, { journal, events, settled }: ReturnType<typeof session>) {
  const { batch } = ACCEPTED;
  const accepted = { type: "accepted", batch, ageMs: 0, targeted: true, cancelled: false } as const;
  await disk.keep(journal, accepted);
  events.publish({ ...ACCEPTED, body: readBody(BATCH.body) });
  await settled();
}

Deno.test("a detached action starts when its origin knows that the node may be away, or after a while", async () => {
  for (const answers of [true, false]) {
    using disk = new Disk();
    const detached = new FakeDetached();
    const first = session(disk, detached);
    await begin(disk, first);
    assertEquals(first.reports, [{ state: "running" }, DETACHED]);
    assertEquals(detached.started.size, 0);
    if (answers) first.events.publish({ type: "detached_confirmed", batchId: ID });
    else await disk.time.pass(ANNOUNCE_TIMEOUT_MS);
    await first.settled();
    assertEquals([...detached.started.keys()], [`${ID}-0`]);
    detached.end(`${ID}-0`);
    await first.settled();
    assertEquals(first.ends(), ["exited", "pass"]);
    assertEquals(detached.removed, [`${ID}-0`]);
    assertEquals(disk.boot().resumable, []);
  }
});

Deno.test("a node that stops does not wait for a detached action, and reports it in its next session", async () => {
  using disk = new Disk();
  const detached = new FakeDetached();
  const first = session(disk, detached);
  await begin(disk, first);
  first.events.publish({ type: "detached_confirmed", batchId: ID });
  await first.settled();
  const beforeMs = disk.time.nowMs();
  await first.stop();
  assertEquals(disk.time.nowMs(), beforeMs);
  assertEquals([first.ends(), first.audited.toSorted()], [undefined, ["a action_started"]]);

  for (let restart = 0; restart < 2; restart++) {
    const next = session(disk, detached);
    const [run] = next.journal.resumable;
    assert(run !== undefined);
    next.runs.resume([run], () => false);
    await next.settled();
    assertEquals(next.reports, [DETACHED]);
    if (restart === 0) await next.stop();
    else {
      detached.end(`${ID}-0`);
      await next.settled();
      assertEquals([next.ends(), next.audited], [["exited", "pass"], ["a action_ended"]]);
    }
  }
  assertEquals([detached.started.size, detached.removed], [1, [`${ID}-0`]]);
  const last = disk.boot();
  assertEquals([last.resumable, last.interrupted], [[], 0]);
});

Deno.test("a batch that was cancelled meanwhile, or is cancelled later, ends the action in the next session", async () => {
  for (const cancelled of [true, false]) {
    using disk = new Disk();
    const detached = new FakeDetached();
    const first = session(disk, detached);
    await begin(disk, first);
    first.events.publish({ type: "detached_confirmed", batchId: ID });
    await first.settled();
    await first.stop();
    const next = session(disk, detached);
    const [run] = next.journal.resumable;
    assert(run !== undefined);
    next.runs.resume([run], () => cancelled);
    await next.settled();
    if (!cancelled) next.events.publish({ type: "batch_cancelled", batchId: ID });
    await next.settled();
    assertEquals(next.ends(), ["aborted", "pass"]);
  }
});

Deno.test("what could not be recorded as finished is kept, and found by the next session", async () => {
  using disk = new Disk();
  const detached = new FakeDetached();
  const first = session(disk, detached);
  await begin(disk, first);
  first.events.publish({ type: "detached_confirmed", batchId: ID });
  await first.settled();
  disk.full = true;
  detached.end(`${ID}-0`);
  await first.settled();
  assertEquals([first.ends(), detached.removed], [["exited", "pass"], []]);
  disk.full = false;
  assertEquals(disk.boot().resumable.length, 1);
});
