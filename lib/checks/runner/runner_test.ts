import { assertEquals, assertStringIncludes } from "@std/assert";
import { journalWith, nodeNamed } from "../../../tests/support/fakes/runner_bench.ts";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { CHECK_TIMEOUT_MS, REASON_MAX_BYTES } from "../../base/limits.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import type { ActionPolicy } from "./authorize.ts";
import type { Run } from "./types.ts";
import { Runner } from "./runner.ts";

function check(name: string, more: Partial<Check> = {}): Check {
  const fields = { path: `/${name}` };
  return { name, type: "file_exists", fields, actionTimeoutMs: 1_000, ...more };
}

interface Bench {
  readonly host: FakeHost;
  readonly time: VirtualTime;
  readonly runner: Runner;
  run(checks: readonly Check[], more?: Partial<Run>): Promise<readonly CheckResult[]>;
}

function bench(options: { maxParallel?: number; policy?: ActionPolicy } = {}): Bench {
  const host = new FakeHost();
  const time = new VirtualTime();
  const { policy, maxParallel = 100 } = options;
  const runner = new Runner({
    host,
    clock: time,
    timers: time,
    maxParallel,
    self: nodeNamed("node-1"),
    ...(policy && { policy }),
  });
  const run = (checks: readonly Check[], more: Partial<Run> = {}) =>
    runner.run({
      checks,
      id: "batch-1",
      mode: "repair",
      ...more,
    });
  return { host, time, runner, run };
}

function summary(results: readonly CheckResult[]): string[] {
  return results.map(({ check, outcome, action }) =>
    [check, outcome.status, ...(action === undefined ? [] : [action.end.type])].join(" ")
  );
}

Deno.test("only the action of a failed check runs, once, with the reason in its environment", async () => {
  const { host, time, run } = bench();
  host.files.set("/good", "").set("/secret", { kind: "denied" });
  const contains = { type: "file_contains", fields: { path: "/secret", check: "x" } };
  const running = run([
    check("good", { action: "fix good" }),
    check("bad", { action: "fix bad" }),
    check("plain"),
    check("error", { ...contains, action: "fix error" }),
  ]);
  await settle();
  assertEquals(host.shells.map(({ command }) => command), ["fix bad"]);
  assertEquals(host.shells[0]?.options.environment, {
    GOSSIPCHECK_NODE: "node-1",
    GOSSIPCHECK_BATCH: "batch-1",
    GOSSIPCHECK_CHECK: "bad",
    GOSSIPCHECK_MESSAGE: "/bad does not exist",
  });
  assertEquals(host.shells[0]?.options.timeoutMs, 1_000);
  await time.pass(40);
  host.shells[0]?.end({ output: "fixed\n", droppedBytes: 3 });
  const results = await running;
  assertEquals(summary(results), ["good pass", "bad fail exited", "plain fail", "error error"]);
  assertEquals(results[1]?.action, {
    end: { type: "exited", code: 0 },
    output: "fixed\n",
    droppedBytes: 3,
    durationMs: 40,
  });
});

Deno.test("a check that is not run has taken no time", async () => {
  const { run } = bench();
  const stopped = new AbortController();
  stopped.abort("cancelled");
  const skipped = await run([check("a")], { signal: stopped.signal });
  assertEquals(skipped, [
    { check: "a", outcome: { status: "skipped", reason: "cancelled" }, durationMs: 0 },
  ]);
  const [unknown] = await run([check("a", { type: "no_such_type" })]);
  assertEquals([unknown?.outcome.status, unknown?.durationMs], ["error", 0]);
});

Deno.test("a check that waits for a hung file system leaves its slot to others", async () => {
  const { host, time, run } = bench({ maxParallel: 1 });
  const answers = new Map(["a", "b"].map((name) => [name, Promise.withResolvers<void>()]));
  for (const [name, { promise }] of answers) host.stalling.set(`/${name}`, promise);
  host.files.set("/c", "");
  const done: string[] = [];
  const checks = [
    check("a", { action: "repair a" }),
    check("b"),
    check("c"),
    check("d", { action: "d" }),
  ];
  const running = run(checks, { onResult: (result) => done.push(result.check) });
  await settle();
  assertEquals(done, ["c"]);
  assertEquals(host.shells.map(({ command }) => command), ["d"]);
  // Its action needs a slot again.
  answers.get("a")?.resolve();
  await settle();
  assertEquals(host.shells.map(({ command }) => command), ["d"]);
  host.shells[0]?.end();
  await settle();
  assertEquals(host.shells.map(({ command }) => command), ["d", "repair a"]);
  host.shells[1]?.end();
  await time.pass(CHECK_TIMEOUT_MS);
  assertEquals(summary(await running), ["a fail exited", "b error", "c pass", "d fail exited"]);
});

Deno.test("with actions off, a failed check is only reported", async () => {
  const { host, run } = bench();
  const results = await run([check("bad", { action: "fix" }), check("worse")], {
    mode: "probe",
  });
  assertEquals(summary(results), ["bad fail", "worse fail"]);
  assertEquals(host.shells, []);
});

Deno.test("a dry run says which actions would run, and which the node refuses, and runs none", async () => {
  const refusal = (command: string) => command === "fix" ? undefined : "not allowed here";
  const policy = { refusal, commandRefusal: refusal, checkTypeAllowed: () => true };
  const { host, run } = bench({ policy });
  host.files.set("/good", "");
  const command = { type: "command", fields: { command: "true" } };
  const checks = [
    check("bad", { action: "fix" }),
    check("worse", { action: "break", serial: "a" }),
    check("good", { action: "fix" }),
    check("plain"),
    check("refused", { fields: { path: "/good" }, action: "break" }),
    check("a", { ...command, skip: true }),
  ];
  const dry = { mode: "dry_run" } as const;
  const results = await run(checks, dry);
  assertEquals(summary(results), [
    "bad fail would_run",
    "worse fail refused",
    "good pass",
    "plain fail",
    "refused pass refused",
    "a error",
  ]);
  assertEquals(results[0]?.action?.end, { type: "would_run", command: "fix" });
  const reason = "no actions of other nodes";
  const refused = await run([checks[0]!], { ...dry, refusal: reason });
  assertEquals(refused[0]?.action?.end, { type: "refused", reason });
  assertEquals(host.shells, []);
});

Deno.test("checks and their actions run in parallel", async () => {
  const { host, run } = bench();
  const running = run([check("a", { action: "1" }), check("b", { action: "2" })]);
  await settle();
  assertEquals([host.asked.length, host.shells.length], [2, 2]);
  for (const shell of host.shells) shell.end();
  assertEquals(summary(await running), ["a fail exited", "b fail exited"]);
});

Deno.test("the number of parallel checks is limited over all batches, first come first served", async () => {
  const { host, run } = bench({ maxParallel: 2 });
  const first = run([1, 2, 3].map((n) => check(`a${n}`, { action: `a${n}` })));
  const second = run([check("b1", { action: "b1" })]);
  const order: string[] = [];
  for (let ended = 0; ended < 4; ended++) {
    await settle();
    assertEquals(host.shells.length, Math.min(4, ended + 2));
    order.push(host.shells[ended]?.command ?? "");
    host.shells[ended]?.end();
  }
  assertEquals(order, ["a1", "a2", "a3", "b1"]);
  await Promise.all([first, second]);
});

Deno.test("actions that hang hold up no check of any batch, and other actions until one ends", async () => {
  const { host, run } = bench({ maxParallel: 2 });
  host.files.set("/good", "");
  const hung = run([check("h1", { action: "h1" }), check("h2", { action: "h2" })]);
  await settle();
  const seen: string[] = [];
  const checks = ["good", "bad", "late", "fixed"].map((name) =>
    check(name, name === "bad" ? {} : { action: name })
  );
  const other = run(checks, { onResult: ({ check }) => seen.push(check) });
  await settle();
  assertEquals(seen.toSorted(), ["bad", "good"]);
  host.files.set("/fixed", "by others");
  host.shells[0]?.end();
  await settle();
  assertEquals(host.shells.map(({ command }) => command), ["h1", "h2", "late"]);
  host.shells[1]?.end();
  host.shells[2]?.end();
  assertEquals(summary(await other), ["good pass", "bad fail", "late fail exited", "fixed pass"]);
  await hung;
});

Deno.test("a probe that times out is an error and frees its slot", async () => {
  const { host, time, run } = bench({ maxParallel: 1 });
  host.hanging.add("/slow");
  const seen: string[] = [];
  const running = run([check("slow", { action: "fix" }), check("next")], {
    onResult: ({ check }) => seen.push(check),
  });
  await time.pass(CHECK_TIMEOUT_MS - 1);
  assertEquals(seen, []);
  await time.pass(1);
  const [slow, next] = await running;
  const reason = "timed out after 30 s";
  const codes = [{ type: "transient", text: reason }];
  assertEquals(slow?.outcome, { status: "error", reason, codes });
  assertEquals(slow?.durationMs, CHECK_TIMEOUT_MS);
  assertEquals(next?.outcome.status, "fail");
  assertEquals(seen, ["slow", "next"]);
  assertEquals(time.pending, 0);
  assertEquals(host.shells, []);
});

Deno.test("a check type or field that this version does not know is an error", async () => {
  const { host, run } = bench();
  const results = await run([
    check("new", { type: "port_open", action: "fix" }),
    check("more", { fields: { path: "/x", colour: "red" } }),
    check("less", { fields: {} }),
    check("other", { fields: { path: ["/x", "/y"] } }),
  ]);
  assertEquals(results.map(({ outcome }) => outcome), [
    { status: "error", reason: `unsupported: this node's version has no check type "port_open"` },
    { status: "error", reason: "field colour is unknown for type file_exists" },
    { status: "error", reason: "field path is missing; file_exists requires it" },
    { status: "error", reason: "field path must be a string, not an array" },
  ]);
  assertEquals(host.asked, []);
  assertEquals(host.shells, []);
});

Deno.test("check types and actions that the policy forbids are refused, with the reason in the results", async () => {
  const { host, run } = bench({
    policy: {
      refusal: (command) => command === "fix" ? undefined : "not on the list",
      commandRefusal: () => undefined,
      checkTypeAllowed: (type) => type === "file_exists",
    },
  });
  const running = run([
    check("a", { action: "fix" }),
    check("b", { action: "harm" }),
    check("c", { type: "file_contains", fields: { path: "/x", check: "y" } }),
  ]);
  await settle();
  host.shells[0]?.end();
  const results = await running;
  assertEquals(summary(results), ["a fail exited", "b fail refused", "c error"]);
  assertEquals(results[1]?.action?.end, { type: "refused", reason: "not on the list" });
  assertEquals(results[2]?.outcome, {
    status: "error",
    reason: "the policy of this node does not allow checks of type file_contains",
  });
  assertEquals(host.shells.length, 1);
});

Deno.test("an action that cannot be recorded or started is refused", async () => {
  const { host, run } = bench();
  const recorded: string[] = [];
  const actionStarting = ({ name }: Check) => {
    assertEquals(host.shells.length, 0);
    recorded.push(name);
    return name === "a" ? Promise.reject(new Error("the disk is full")) : Promise.resolve();
  };
  host.shellRefusal = "/bin/sh cannot be started";
  const results = await run(
    [check("a", { action: "1" }), check("b", { action: "2" })],
    { journal: journalWith({ actionStarting }) },
  );
  assertEquals(recorded, ["a", "b"]);
  assertEquals(results.map(({ action }) => action?.end), [
    { type: "refused", reason: "Error: the disk is full" },
    { type: "refused", reason: "/bin/sh cannot be started" },
  ]);
});

Deno.test("an action starts only when its start is recorded, and other actions do not wait", async () => {
  const { host, time, run } = bench();
  const may = Promise.withResolvers<void>();
  const actionStarting = ({ name }: Check) => name === "a" ? may.promise : Promise.resolve();
  const running = run([check("a", { action: "1" }), check("b", { action: "2" })], {
    journal: journalWith({ actionStarting }),
  });
  await time.pass(60_000);
  assertEquals(host.shells.map(({ command }) => command), ["2"]);
  host.shells[0]?.end();
  may.resolve();
  await settle();
  assertEquals(host.shells.map(({ command }) => command), ["2", "1"]);
  await time.pass(7);
  host.shells[1]?.end();
  const results = await running;
  assertEquals(summary(results), ["a fail exited", "b fail exited"]);
  assertEquals(results[0]?.action?.durationMs, 7, "the wait does not count as duration");
});

Deno.test("an action is not started if its batch is cancelled or the node stops before its start is recorded", async () => {
  const ends: readonly ((runner: Runner, cancelling: AbortController) => void)[] = [
    (_runner, cancelling) => cancelling.abort("enough"),
    (runner) => runner.close("enough"),
  ];
  for (const end of ends) {
    const { host, runner, run } = bench();
    const may = Promise.withResolvers<void>();
    const cancelling = new AbortController();
    const running = run([check("a", { action: "fix" })], {
      signal: cancelling.signal,
      journal: journalWith({ actionStarting: () => may.promise }),
    });
    await settle();
    end(runner, cancelling);
    await settle();
    may.resolve();
    const [result] = await running;
    assertEquals(result?.action?.end, { type: "refused", reason: "enough" });
    assertEquals(host.shells, []);
  }
});

Deno.test("a cancellation skips checks that have not started and aborts running actions", async () => {
  const { host, time, run } = bench({ maxParallel: 1 });
  host.hanging.add("/slow");
  const cancelling = new AbortController();
  const running = run(
    [check("acting", { action: "fix" }), check("slow"), check("waiting")],
    { signal: cancelling.signal },
  );
  await settle();
  cancelling.abort("cancelled by gcheck");
  const results = await running;
  assertEquals(summary(results), ["acting fail aborted", "slow skipped", "waiting skipped"]);
  assertEquals(results[1]?.outcome, { status: "skipped", reason: "cancelled by gcheck" });
  assertEquals(time.pending, 0);
  // The slots were released.
  assertEquals(summary(await run([check("x"), check("y")])), ["x fail", "y fail"]);
});

Deno.test("a closed runner starts nothing and lets running actions end", async () => {
  const { host, runner, run } = bench({ maxParallel: 1 });
  const running = run([check("a", { action: "fix" }), check("b", { action: "fix" })]);
  await settle();
  runner.close("the daemon stops");
  await settle();
  assertEquals(host.shells.length, 1);
  host.shells[0]?.end();
  assertEquals(summary(await running), ["a fail exited", "b fail refused"]);
  assertEquals(summary(await run([check("c")])), ["c skipped"]);
});

Deno.test("an exception in a probe is an error of that check only, and reasons are truncated", async () => {
  const { host, run } = bench();
  host.fileStatus = (path) =>
    path === "/bug" ? Promise.reject(new TypeError("no such method")) : Promise.resolve(undefined);
  const long = `/${"x".repeat(3_000)}`;
  const results = await run([check("bug"), check("long", { fields: { path: long } })]);
  assertEquals(results[0]?.outcome, {
    status: "error",
    reason: "internal error: TypeError: no such method",
  });
  const [, second] = results;
  assertStringIncludes(second?.outcome.status ?? "", "fail");
  const reason = second?.outcome.status === "fail" ? second.outcome.reason : "";
  assertEquals(reason.length, REASON_MAX_BYTES);
});

Deno.test("an exception while a check is validated is an error of that check only", async () => {
  const { host, run } = bench();
  host.files.set("/good", "");
  host.compute = () => Promise.reject(new RangeError("too deep"));
  const fields = { path: "/good", check: ["/only in this test+/"] };
  const results = await run([check("bug", { type: "file_contains", fields }), check("good")]);
  assertEquals(results.map(({ outcome }) => outcome), [
    { status: "error", reason: "internal error: RangeError: too deep" },
    { status: "pass" },
  ]);
});
