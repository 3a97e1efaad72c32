/** A failure that the daemon or its host may have caused is confirmed before the action. */
import { assertEquals } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { ProcessError } from "../../base/errors.ts";
import { Prober } from "../probe.ts";
import { Lag } from "../../base/platform/lag.ts";
import { Runner } from "./runner.ts";
import { serviceCall } from "../probes/service.ts";

function makeParts() {
  const timers = new VirtualTime();
  const clock = { lostMs: 0, nowMs: () => timers.nowMs() + clock.lostMs, wallMs: () => 0 };
  return { host: new FakeHost(), clock, timers, stalls: new Lag({ clock, timers }) };
}

/** Runs a command check whose attempts end as given. Returns the commands that were started. */
async function listStarts(attempts, fields = {}) {
  const parts = makeParts();
  const starts = [];
  parts.host.runShell = async (_, { id, environment }) => {
    const name = environment.GOSSIPCHECK_COMMAND ?? "action";
    const { code = 0, stallMs = 0, stderr = "", error, hangs } =
      (name === "probe" && attempts[starts.length]) || {};
    starts.push(name);
    parts.clock.lostMs += stallMs;
    if (error) throw error;
    if (hangs) await new Promise(() => {});
    const errors = { output: `${id}\n${stderr}`, droppedBytes: 0 };
    return { end: { type: "exited", code }, output: "", droppedBytes: 0, errors };
  };
  const check = {
    name: "up",
    type: "command",
    action: "restart",
    timeoutMs: 1_000,
    actionTimeoutMs: 1_000,
  };
  const checks = [{ ...check, fields: { command: "probe", ...fields } }];
  const done = new Runner({ ...parts, maxParallel: 1 }).run({ checks, id: "1", mode: "repair" });
  await parts.timers.pass(5_000);
  await done;
  return starts.join(" ");
}

Deno.test("a check runs again after a stall, a kill, or a failure to fork", async () => {
  const faults = [
    { code: 1, stallMs: 2_000 },
    { hangs: true, stallMs: 2_000 },
    { code: 137 },
    { code: 2, stderr: "sh: 1: Cannot fork" },
    { error: new ProcessError("/bin/sh cannot be started") },
  ];
  for (const fault of faults) assertEquals(await listStarts([fault]), "probe probe");
});

Deno.test("a real failure is repaired, also on a daemon that keeps stalling", async () => {
  assertEquals(await listStarts([{ code: 1 }]), "probe action");
  const stalled = { code: 1, stallMs: 2_000 };
  assertEquals(await listStarts([stalled, stalled]), "probe probe action");
});

Deno.test("neither a timeout nor a command that changes the host is repeated", async () => {
  assertEquals((await listStarts([{ hangs: true }])).match(/probe/g).length, 1);
  assertEquals(await listStarts([{ code: 137, stallMs: 2_000 }], { output: true }), "probe action");
});

Deno.test("a stall does not lose what a check has consumed from a log", async () => {
  const parts = makeParts();
  const outcomes = [{ status: "fail", reason: "a new line" }, { status: "pass" }];
  const probe = async (_, { memory }) => {
    parts.clock.lostMs += 2_000;
    await memory.own("log").write(1);
    return outcomes.shift();
  };
  const found = new Prober(parts).find({
    check: { name: "log", type: "log", fields: { path: "/log" } },
    type: { probe, runs: { program: "none" } },
    stopping: new AbortController().signal,
    options: { node: "a", batchId: "1", memory: { own: () => ({ write() {} }) } },
    mayRepeat: true,
  });
  await parts.timers.pass(2_000);
  assertEquals((await found).outcome.status, "fail");
});

Deno.test("after a long stall, a service has more time to answer, but not for ever", async () => {
  for (const [answerMs, expected] of [[40_000, "pass"], [Infinity, "fail"]]) {
    const parts = makeParts();
    const probe = (_, context) => {
      parts.clock.lostMs += 9_000;
      const { timeoutMs } = serviceCall(context);
      const outcome = answerMs < timeoutMs
        ? { status: "pass" }
        : { status: "fail", reason: "late" };
      return new Promise((end) =>
        parts.timers.after(Math.min(answerMs, timeoutMs), () => end(outcome))
      );
    };
    const found = new Prober(parts).find({
      check: { name: "up", type: "http", fields: {} },
      type: { probe, runs: { program: "none" } },
      stopping: new AbortController().signal,
      options: { node: "a", batchId: "1" },
      mayRepeat: true,
    });
    await parts.timers.pass(90_000);
    assertEquals((await found).outcome.status, expected);
  }
});

Deno.test("a stall repeats a warning only if it may have caused it, or an action follows", async () => {
  const countRuns = async (check, type = {}) => {
    const parts = makeParts();
    const probe = () => {
      parts.clock.lostMs += 2_000;
      return { status: "fail", reason: "missing" };
    };
    const found = new Prober(parts).find({
      check: { name: "audit", type: "file_exists", fields: {}, severity: "warning", ...check },
      type: { probe, runs: { program: "none" }, ...type },
      stopping: new AbortController().signal,
      options: { node: "a", batchId: "1" },
      mayRepeat: true,
    });
    await parts.timers.pass(2_000);
    await found;
    return parts.clock.lostMs / 2_000;
  };
  assertEquals(await countRuns({}), 1);
  assertEquals(await countRuns({ severity: "critical" }), 2);
  assertEquals(await countRuns({ action: "restart" }), 2);
  assertEquals(await countRuns({}, { seesOtherHosts: true }), 2);
  assertEquals(await countRuns({}, { runs: { program: "own" } }), 2);
});
