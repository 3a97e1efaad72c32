/** Tests of actions that outlive the runner. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { FakeDetached } from "../../../tests/support/fakes/fake_detached.ts";
import { journalWith, nodeNamed } from "../../../tests/support/fakes/runner_bench.ts";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import type { Run } from "./types.ts";
import { Runner } from "./runner.ts";

/** A check that fails, with a detached action of its name. */
function check(name: string, more: Partial<Check> = {}): Check {
  const fields = { path: `/${name}` };
  const action = { action: name, actionTimeoutMs: 1_000, detach: true };
  return { name, type: "file_exists", fields, ...action, ...more };
}

const PLAIN = { detach: false };

/** A runner on a fake host; `again` makes that of the next session. */
function bench(detached: FakeDetached | undefined = new FakeDetached()) {
  const host = new FakeHost();
  const time = new VirtualTime();
  const options = { host, clock: time, timers: time, maxParallel: 10, self: nodeNamed("n1") };
  const again = () => new Runner({ ...options, ...(detached && { detached }) });
  const runner = again();
  const run = (checks: readonly Check[], more: Partial<Run> = {}) =>
    runner.run({
      ...{ checks, id: "b1", mode: "repair" },
      ...more,
    });
  return { host, runner, again, run };
}

Deno.test("a detached action is started with its environment, and its end is the result's", async () => {
  const detached = new FakeDetached();
  const { host, run } = bench(detached);
  const running = run([check("a", PLAIN), check("b")]);
  await settle();
  assertEquals(host.shells.map(({ command }) => command), ["a"]);
  assertEquals([...detached.started.keys()], ["b1-1"]);
  assertEquals(detached.started.get("b1-1"), {
    command: "b",
    environment: {
      GOSSIPCHECK_NODE: "n1",
      GOSSIPCHECK_BATCH: "b1",
      GOSSIPCHECK_CHECK: "b",
      GOSSIPCHECK_MESSAGE: "/b does not exist",
    },
  });
  assertEquals(detached.waits.get("b1-1")?.timeoutMs, 1_000);
  host.shells[0]?.end();
  detached.end("b1-1", { end: { type: "exited", code: 4 }, output: "out" });
  const [, b] = await running;
  assertEquals(b?.action, {
    end: { type: "exited", code: 4 },
    ...{ output: "out", droppedBytes: 0, durationMs: 5 },
  });
});

Deno.test("when the runner is closed a detached action is handed over, others go on, and the next session gets its end", async () => {
  const detached = new FakeDetached();
  const { host, runner, again, run } = bench(detached);
  const seen: string[] = [];
  let found: CheckResult | undefined;
  const running = run([check("a"), check("b", PLAIN)], {
    journal: journalWith({
      actionStarting: ({ name }, result) => {
        if (name === "a") found = result;
        return Promise.resolve();
      },
    }),
    onResult: ({ check }) => seen.push(check),
  });
  await settle();
  runner.close("this node is stopping");
  await settle();
  assertEquals(seen, []);
  host.shells[0]?.end();
  assertEquals((await running).map(({ check }) => check), ["b"]);
  const signal = new AbortController().signal;
  const outcome = { status: "fail", reason: "/a does not exist" } as const;
  assertEquals(found, { check: "a", outcome, durationMs: 0 });
  const resumed = again().resume(
    { check: check("a"), index: 0, found: { check: "a", outcome, durationMs: 0 } },
    { id: "b1", signal },
  );
  detached.end("b1-0");
  const result = await resumed;
  assertEquals([result?.outcome, result?.action?.end], [outcome, { type: "exited", code: 0 }]);
  assertEquals(detached.started.size, 1);
});

Deno.test("a detached action keeps its turn over a restart", async () => {
  const detached = new FakeDetached();
  const { again, host } = bench(detached);
  const next = again();
  const serial = { serial: "apt" };
  const found: CheckResult = { check: "a", outcome: { status: "fail", reason: "" }, durationMs: 0 };
  const signal = new AbortController().signal;
  const resumed = next.resume(
    { check: check("a", serial), index: 0, found },
    { id: "b1", signal },
  );
  const running = next.run({
    ...{ checks: [check("c", { ...serial, ...PLAIN })], id: "b2" },
    ...{ mode: "repair" },
  });
  await settle();
  assertEquals(host.shells.length, 0);
  detached.end("b1-0");
  await resumed;
  await settle();
  assertEquals(host.shells.map(({ command }) => command), ["c"]);
  host.shells[0]?.end();
  await running;
});

Deno.test("a detached action that cannot be recorded, started or kept is refused", async () => {
  const { run } = bench(undefined);
  const host = new FakeHost();
  const time = new VirtualTime();
  const stateless = new Runner({ host, clock: time, timers: time, maxParallel: 10 });
  const [alone] = await stateless.run({
    ...{ checks: [check("a")], id: "b1", mode: "repair" },
  });
  assertEquals(alone?.action?.end.type, "refused");
  const why = alone?.action?.end;
  assertStringIncludes(why?.type === "refused" ? why.reason : "", "-state-dir none");
  const [unrecorded] = await run([check("a")], {
    journal: journalWith({ actionStarting: () => Promise.reject(new Error("full")) }),
  });
  assertEquals(unrecorded?.action?.end, { type: "refused", reason: "Error: full" });
  const detached = new FakeDetached();
  await detached.start("b1-0", { command: "a", environment: {} });
  const [twice] = await bench(detached).run([check("a")]);
  assertEquals(twice?.action?.end, { type: "refused", reason: "b1-0 was started before" });
});

Deno.test("a cancellation ends a detached action", async () => {
  const detached = new FakeDetached();
  const { run } = bench(detached);
  const cancelling = new AbortController();
  const running = run([check("a")], { signal: cancelling.signal });
  await settle();
  cancelling.abort("the batch was cancelled");
  assertEquals((await running)[0]?.action?.end, { type: "aborted" });
});

Deno.test("a check runs again after its detached action; if the runner is closed meanwhile, the next session goes on", async () => {
  const detached = new FakeDetached();
  const { host, runner, again, run } = bench(detached);
  const rechecked = check("a", { recheckMs: 60_000 });
  let ended = false;
  const running = run([rechecked]).finally(() => {
    ended = true;
  });
  await settle();
  detached.end("b1-0");
  await settle();
  assertEquals(ended, false);
  runner.close("this node is stopping");
  assertEquals(await running, []);
  host.files.set("/a", "");
  const ends: string[] = [];
  const reason = "/a does not exist";
  const found: CheckResult = { check: "a", outcome: { status: "fail", reason }, durationMs: 0 };
  const result = await again().resume(
    { check: rechecked, index: 0, found },
    { id: "b1", audit: { before() {}, after: ({ event }) => ends.push(event) } },
  );
  assertEquals(
    [result?.outcome, ends],
    [{ status: "repaired", reason }, [
      "action_ended",
      "recheck_ended",
    ]],
  );
  assertEquals(result?.action?.end, { type: "exited", code: 0 });
});

Deno.test("after a reboot, which ends a detached action, its check decides whether that helped", async () => {
  const detached = new FakeDetached();
  const { host, again } = bench(detached);
  const reason = "/a does not exist";
  const found: CheckResult = { check: "a", outcome: { status: "fail", reason }, durationMs: 0 };
  detached.end("b1-0", { end: { type: "interrupted" } });
  for (const [recheckMs, expected] of [[0, "fail"], [60_000, "repaired"]] as const) {
    host.files.set("/a", "");
    const resumed = { check: check("a", { recheckMs }), index: 0, found };
    const result = await again().resume(resumed, { id: "b1" });
    assertEquals([result?.outcome.status, result?.action?.end.type], [expected, "interrupted"]);
  }
});

Deno.test("a resumed check that this version does not know keeps its outcome and its action's end", async () => {
  const detached = new FakeDetached();
  const { again } = bench(detached);
  const unknown = check("a", { type: "port_open", recheckMs: 60_000 });
  const found: CheckResult = { check: "a", outcome: { status: "fail", reason: "" }, durationMs: 0 };
  detached.end("b1-0");
  const ends: string[] = [];
  const result = await again().resume(
    { check: unknown, index: 0, found },
    { id: "b1", audit: { before() {}, after: ({ event }) => ends.push(event) } },
  );
  assertEquals([result?.outcome.status, ends], ["fail", ["action_ended", "recheck_ended"]]);
});
