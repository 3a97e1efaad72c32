import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { RecentRuns } from "./recent_runs.ts";
import { Reporter } from "./reporter.ts";

/** A member that has just restarted with a staged version. `started` lists the runs and writes that it starts. */
function bench() {
  const started = [];
  const deployment = { id: "d", steps: [{ schedule: "app", secrets: [] }], continues: [] };
  const checks = [{ name: "conf", type: "file_exists", fields: { path: "/a" }, action: "fix" }];
  const stage = { deployment: "d", nodes: ["self"] };
  const definition = { checks, timing: { type: "every", everyMs: 60_000 } };
  const version = { hash: "new" };
  const schedule = {
    name: "app",
    version,
    definition,
    control: {},
    versions: { stage },
    isStaged: true,
  };
  const host = {
    clock: new VirtualTime(),
    members: { self: "self" },
    store: { get: () => deployment, isLive: () => true },
    catalog: { onChange() {}, get: () => schedule, findStage: () => stage, entry: () => version },
    schedules: { findActive: () => schedule, findDrain() {}, runSoon: () => started.push("run") },
    drains: { of() {} },
    records: () => ({ list: () => [], put: () => Promise.resolve(void started.push("write")) }),
    fill: (some) => some,
    isAccepted: () => false,
  };
  const runs = new RecentRuns(host);
  const reporter = new Reporter(deployment, host, {
    runs,
    rollbacks: { findChanges() {} },
    watches: { find() {} },
  });
  const finish = (...results) =>
    runs.noteRun({ schedule: "app", version, results, held: [] }, () => true);
  const readPhase = async () => (await reporter.report({})).schedules[0].phase;
  return { reporter, started, finish, readPhase };
}

Deno.test("asking for a report starts no run and no write", async () => {
  const { started, finish, readPhase } = bench();
  assertEquals(await readPhase(), "running");
  finish({ check: "conf", outcome: { status: "fail", reason: "missing" } });
  assertEquals(await readPhase(), "finished");
  finish();
  assertEquals(await readPhase(), "finished");
  assertEquals(started, []);
});

Deno.test("advancing starts one run, and tests the disk after an untried failure", () => {
  const { reporter, started, finish } = bench();
  const advance = () => {
    reporter.advance({});
    return started.splice(0);
  };
  assertEquals([advance(), advance()], [["run"], []]);
  finish({ check: "conf", outcome: { status: "fail", reason: "missing" } });
  assertEquals(advance(), ["write"]);
  finish();
  assertEquals(advance(), []);
});
