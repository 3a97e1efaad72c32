import { assertEquals, assertMatch } from "@std/assert";
import { journalWith } from "../../../tests/support/fakes/runner_bench.ts";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import type { Check, CheckResult, Outcome } from "../../model/check.ts";
import { CHECK_TIMEOUT_MS, REASON_MAX_BYTES, RECHECK_PAUSE_MAX_MS } from "../../base/limits.ts";
import type { ShellResult } from "../../base/platform/host.ts";
import type { Run } from "./types.ts";
import { Runner } from "./runner.ts";
import { hidePrivateSpan } from "../../model/private_span.ts";

const GONE = "/a does not exist";
const EXIT_0: ShellResult["end"] = { type: "exited", code: 0 };

function check(name: string, more: Partial<Check> = {}): Check {
  return {
    ...{ name, type: "file_exists", fields: { path: `/${name}` } },
    ...{ action: `fix ${name}`, actionTimeoutMs: 60_000, recheckMs: 10_000 },
    ...more,
  };
}

function bench(options: { maxParallel?: number } = {}) {
  const host = new FakeHost();
  const time = new VirtualTime();
  const { maxParallel = 10 } = options;
  const runner = new Runner({ host, clock: time, timers: time, maxParallel });
  /** The results in the journal, in the order of their records. */
  const told: string[] = [];
  const keep = ({ check, outcome }: CheckResult) => void told.push(`${check} ${textOf(outcome)}`);
  const run = (checks: readonly Check[], more: Partial<Run> = {}) =>
    runner.run({
      ...{ checks, id: "b", mode: "repair" },
      journal: journalWith({ keep }),
      ...more,
    });
  /** Runs the check `a` until its action has ended; `/a` is there after it if `fixed`. */
  const act = async (
    { recheckMs = 10_000, end = EXIT_0, fixed = false }: {
      recheckMs?: number;
      end?: ShellResult["end"];
      fixed?: boolean;
    },
  ) => {
    const running = run([check("a", { recheckMs })]);
    await settle();
    if (fixed) host.files.set("/a", "");
    host.shells[0]?.end({ end });
    await settle();
    return { result: async () => (await running)[0] };
  };
  return { host, time, runner, run, act, told };
}

function textOf(outcome: Outcome): string {
  return outcome.status === "pass" ? "pass" : `${outcome.status}: ${outcome.reason}`;
}

Deno.test("a check that passes right after its action is repaired, with the reason of the failure", async () => {
  const b = bench();
  const running = await b.act({ fixed: true });
  const result = await running.result();
  assertEquals(result?.outcome, { status: "repaired", reason: GONE });
  assertEquals(result?.action?.end, { type: "exited", code: 0 });
  assertEquals(b.host.asked, ["/a", "/a"]);
  assertEquals(b.told, [
    `a repaired: ${GONE}`,
  ]);
  assertEquals(b.time.pending, 0);
});

Deno.test("the pauses double up to a maximum, and the last probe is at the end of the period", async () => {
  const b = bench();
  const probes: number[] = [];
  b.host.fileStatus = () => {
    probes.push(b.time.nowMs());
    return Promise.resolve(undefined);
  };
  const running = await b.act({ recheckMs: 22_000 });
  await b.time.pass(30_000);
  const result = await running.result();
  const pauses = [0, 100, 300, 700, 1_500, 3_100, 6_300, 11_300, 16_300, 21_300, 22_000];
  assertEquals(probes, [0, ...pauses]);
  assertEquals(Math.max(...pauses.slice(1).map((at, index) => at - (pauses[index] ?? 0))), 5_000);
  assertEquals(RECHECK_PAUSE_MAX_MS, 5_000);
  assertEquals(result?.outcome, {
    status: "fail",
    reason: `still failing 22s after the action: ${GONE}`,
  });
  assertEquals(b.host.shells.length, 1, "the action runs once");
});

Deno.test("a repair that takes effect later is seen, and what a repair changed is said if it did not help", async () => {
  const late = bench();
  const slow = await late.act({ recheckMs: 1_000 });
  await late.time.pass(500);
  late.host.files.set("/a", "");
  await late.time.pass(200);
  assertEquals((await slow.result())?.outcome, { status: "repaired", reason: GONE });

  const other = bench();
  const contains = { type: "file_contains", fields: { path: "/a", check: "x" } };
  const running = other.run([check("a", { recheckMs: 1_000, ...contains })]);
  await settle();
  other.host.files.set("/a", "y");
  other.host.shells[0]?.end();
  await other.time.pass(1_000);
  const [result] = await running;
  const reason = 'still failing 1s after the action: /a does not contain "x"';
  assertEquals(result?.outcome, { status: "fail", reason });
});

Deno.test("if the last probe cannot decide, the outcome is error; an error before that is probed again", async () => {
  for (const [fixedAtMs, expected] of [[400, "repaired"], [undefined, "error"]] as const) {
    const b = bench();
    const contains = { type: "file_contains", fields: { path: "/a", check: "x" } };
    const running = b.run([check("a", { recheckMs: 1_000, ...contains })]);
    await settle();
    b.host.files.set("/a", { kind: "denied" });
    b.host.shells[0]?.end();
    await b.time.pass(400);
    if (fixedAtMs !== undefined) b.host.files.set("/a", "x");
    await b.time.pass(1_000);
    const [result] = await running;
    assertEquals(result?.outcome.status, expected);
    if (expected === "repaired") continue;
    const reason =
      "cannot determine whether the action helped: /a cannot be read: permission denied";
    assertEquals(result?.outcome, { status: "error", reason });
  }
});

Deno.test("a probe that hangs times out, and the period ends with it", async () => {
  const b = bench();
  const running = b.run([check("a")]);
  await settle();
  b.host.hanging.add("/a");
  b.host.shells[0]?.end();
  await b.time.pass(CHECK_TIMEOUT_MS);
  const [result] = await running;
  const reason = "cannot determine whether the action helped: timed out after 30 s";
  const codes = [{ type: "transient", text: "timed out after 30 s" }];
  assertEquals(result?.outcome, { status: "error", reason, codes });
  assertEquals(b.host.asked.length, 2);
  assertEquals(b.time.pending, 0);
});

Deno.test("only an action that exits with 0 may have helped, and 0 turns the second look off", async () => {
  const ends: readonly ShellResult["end"][] = [
    { type: "exited", code: 1 },
    { type: "signaled", signal: "SIGKILL" },
    { type: "timed_out" },
    { type: "aborted" },
  ];
  const cases: [ShellResult["end"], number][] = [
    ...ends.map((end) => [end, 10_000] as [ShellResult["end"], number]),
    [EXIT_0, 0],
  ];
  for (const [end, recheckMs] of cases) {
    const b = bench();
    const running = await b.act({ end, recheckMs, fixed: true });
    const result = await running.result();
    assertEquals(result?.outcome, { status: "fail", reason: GONE }, JSON.stringify(end));
    assertEquals(b.host.asked, ["/a"]);
    assertEquals(b.told, [`a fail: ${GONE}`]);
  }
});

Deno.test("no slot is held while a check waits to run again", async () => {
  const b = bench({ maxParallel: 1 });
  const running = b.run([check("a"), check("b")]);
  await settle();
  assertEquals(b.host.shells.map(({ command }) => command), ["fix a"]);
  b.host.shells[0]?.end();
  await settle();
  assertEquals(b.host.shells.map(({ command }) => command), ["fix a", "fix b"]);
  // The action of b holds up no check: a runs again meanwhile.
  b.host.files.set("/a", "");
  await b.time.pass(20_000);
  assertEquals(b.host.asked, ["/a", "/b", "/a", "/b", "/a"]);
  b.host.files.set("/b", "");
  b.host.shells[1]?.end();
  assertEquals((await running).map(({ outcome }) => outcome.status), ["repaired", "repaired"]);
});

Deno.test("a failure that is not checked again keeps its private span", async () => {
  const b = bench();
  const cancelling = new AbortController();
  b.host.files.set("/a", "hunter2");
  const fields = { path: "/a", content: { "have-prefix": "x" } };
  const running = b.run([check("a", { fields })], { signal: cancelling.signal });
  await settle();
  b.host.hanging.add("/a");
  b.host.shells[0]!.end();
  await b.time.pass(250);
  cancelling.abort("the batch was cancelled");
  const { reason } = hidePrivateSpan((await running)[0]!.outcome);
  assertMatch(reason!, /content is \(hidden\), .*; not checked again/);
});

Deno.test("a cancellation ends the wait at once, also during a probe", async () => {
  const cases: [boolean, string][] = [
    [false, `still failing after the action, and the batch was cancelled: ${GONE}`],
    [true, `${GONE}; not checked again after the action: the batch was cancelled`],
  ];
  for (const [hangs, reason] of cases) {
    const b = bench();
    const cancelling = new AbortController();
    const running = b.run([check("a", { recheckMs: 3_600_000 })], { signal: cancelling.signal });
    await settle();
    if (hangs) b.host.hanging.add("/a");
    b.host.shells[0]?.end();
    await b.time.pass(250);
    b.host.files.set("/a", "");
    cancelling.abort("the batch was cancelled");
    const [result] = await running;
    assertEquals(result?.outcome, { status: "fail", reason });
    assertEquals(result?.action?.end, { type: "exited", code: 0 });
    assertEquals(b.time.pending, 0);
  }
});

Deno.test("a node that stops looks once more, and does not wait", async () => {
  for (const fixed of [false, true]) {
    const b = bench({ maxParallel: 1 });
    const running = b.run([check("a", { recheckMs: 3_600_000 })]);
    await settle();
    b.host.shells[0]?.end();
    await b.time.pass(250);
    if (fixed) b.host.files.set("/a", "");
    b.runner.close("this node is stopping");
    const [result] = await running;
    const fail = `fail: still failing after the action, and this node is stopping: ${GONE}`;
    assertEquals(result && textOf(result.outcome), fixed ? `repaired: ${GONE}` : fail);
    assertEquals(b.time.pending, 0);
  }
});

Deno.test("an action that ends while the node stops is looked at once", async () => {
  const b = bench();
  const running = b.run([check("a")]);
  await settle();
  b.runner.close("this node is stopping");
  b.host.files.set("/a", "");
  b.host.shells[0]?.end();
  assertEquals((await running)[0]?.outcome.status, "repaired");
});

Deno.test("the reason of a long recheck is truncated too", async () => {
  const b = bench();
  const path = `/${"x".repeat(3_000)}`;
  const running = b.run([check("a", { recheckMs: 100, fields: { path } })]);
  await settle();
  b.host.shells[0]?.end();
  await b.time.pass(100);
  const [result] = await running;
  const reason = result?.outcome.status === "fail" ? result.outcome.reason : "";
  assertEquals(reason.length, REASON_MAX_BYTES);
});
