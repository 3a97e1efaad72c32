import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../tests/support/fakes/virtual_time.ts";
import { FakeHost, processEntry } from "../../tests/support/fakes/fake_host.ts";
import { Prober } from "./probe.ts";
import { checkType } from "./registry.ts";
import { unmetCondition } from "./runner/preconditions.ts";

Deno.test("a failure that is newer than its schedule is a warning without an action", async () => {
  const time = new VirtualTime();
  const prober = new Prober({ host: { pace: (probe) => probe() }, clock: time, timers: time });
  const find = (check, correctedIn) =>
    prober.outcome({
      check: { name: "a", type: "a", fields: {}, ...check },
      type: {
        runs: { program: "none" },
        probe: () => ({ status: "fail", reason: "it is full", correctedIn }),
      },
      stopping: new AbortController().signal,
      options: { node: "n", batchId: "b" },
    });
  const old = { action: "fix", sentWith: { release: "0.6.0" } };
  assertEquals(await find(old, "0.7.0"), {
    status: "warning",
    reason:
      "only release 0.7.0 finds this, so the repair waits until the schedule is sent again: it is full",
    noAction: true,
    codes: [{ type: "awaits_resend", text: "the repair waits until the schedule is sent again" }],
  });
  const failure = { status: "fail", reason: "it is full" };
  assertEquals(await find(old, undefined), failure);
  assertEquals(await find({ ...old, sentWith: { release: "0.7.0" } }, "0.7.0"), failure);
  assertEquals(await find({ ...old, action: undefined }, "0.7.0"), failure);
  assertEquals(await find({ action: "fix" }, "0.7.0"), failure, "a batch is sent now");
});

/** Runs a check with its condition, on a host with a process in doubt. */
async function runStored({ type, fields, ...common }) {
  const host = new FakeHost();
  host.files.set("/opt/native/worker", "\x7fELF");
  host.running.push(processEntry({ pid: 7, executable: "/bin/perl", command: "worker:" }));
  host.running.push(processEntry({ pid: 8, executable: "/bin/perl", command: "[celery@web-1]" }));
  const time = new VirtualTime();
  const prober = new Prober({ host, clock: time, timers: time });
  const probe = {
    check: { name: "a", type, fields, action: "fix", sentWith: { release: "0.10.0" }, ...common },
    type: checkType(type),
    stopping: new AbortController().signal,
    options: { node: "n", batchId: "b" },
  };
  const { status, noAction } = await unmetCondition(probe, prober) ?? await prober.outcome(probe);
  return noAction ? `${status} without an action` : status;
}

Deno.test("an error that is newer than its schedule is a warning, if the check has passed", async () => {
  const doubted = { type: "process_running", fields: { path: "/opt/worker", absent: true } };
  const conditional = {
    ...doubted,
    fields: { comm: "a" },
    onlyIf: { type: "check", check: doubted },
  };
  for (const check of [doubted, conditional]) {
    assertEquals(await runStored(check), "warning without an action");
    assertEquals(await runStored({ ...check, action: undefined }), "warning without an action");
    assertEquals(await runStored({ ...check, sentWith: { release: "0.11.0" } }), "error");
    assertEquals(await runStored({ ...check, sentWith: undefined }), "error");
  }
  // This one has failed before.
  assertEquals(await runStored({ ...doubted, fields: { path: "/opt/worker" } }), "error");
});

Deno.test("an error that has become a failure neither ends its alert nor starts its action", async () => {
  const stored = {
    type: "process_running",
    fields: { path: "/opt/native/worker" },
    sentWith: { release: "0.11.0" },
  };
  assertEquals(await runStored(stored), "error");
  assertEquals(await runStored({ ...stored, severity: "warning" }), "error");
  assertEquals(await runStored({ ...stored, action: undefined }), "fail");
  assertEquals(await runStored({ ...stored, sentWith: { release: "0.12.0" } }), "fail");
});

Deno.test("a title that only release 0.13.0 reads pages nobody after the upgrade", async () => {
  const fields = { path: "/opt/celery", absent: true };
  for (const action of ["fix", undefined]) {
    const run = (release) =>
      runStored({ type: "process_running", fields, action, sentWith: { release } });
    assertEquals(await run("0.12.0"), "warning without an action");
    assertEquals(await run("0.13.0"), "error");
  }
});
