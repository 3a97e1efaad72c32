/** Tests of actions that run one after another. */
import { assertEquals } from "@std/assert";
import { journalWith, runnerBench as bench } from "../../../tests/support/fakes/runner_bench.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import type { Runner } from "./runner.ts";

/** A check that fails, with an action of its name. */
function check(name: string, more: Partial<Check> = {}): Check {
  const fields = { path: `/${name}` };
  return { name, type: "file_exists", fields, action: name, actionTimeoutMs: 1_000, ...more };
}

function apt(name: string): Check {
  return check(name, { serial: "apt" });
}

/** Why the action of a result was refused. */
function refusal({ action }: CheckResult): string | undefined {
  return action?.end.type === "refused" ? action.end.reason : action?.end.type;
}

Deno.test("actions with one serial run one after another, over all batches and in their order", async () => {
  const { run, started, end } = bench();
  const first = run([apt("a1"), check("free"), apt("a2")]);
  const second = run([apt("b1"), check("other", { serial: "yum" })]);
  await settle();
  assertEquals(started(), ["a1", "free", "other"]);
  await end(1);
  await end(2);
  assertEquals(started().length, 3);
  await end(0);
  assertEquals(started().slice(3), ["a2"]);
  await end(3);
  assertEquals(started().slice(4), ["b1"]);
  await end(4);
  const ends = [...await first, ...await second].map(({ action }) => action?.end.type);
  assertEquals(ends, Array(5).fill("exited"));
});

Deno.test("a slow check keeps its place before later ones, and one that passes gives it up", async () => {
  const { host, time, run, started, end } = bench();
  host.hanging.add("/slow");
  host.files.set("/fine", "");
  const running = run([apt("slow"), apt("fine"), apt("last")]);
  await settle();
  assertEquals(started(), []);
  await time.pass(30_000);
  assertEquals(started(), ["last"]);
  await end(0);
  assertEquals((await running).map(({ outcome }) => outcome.status), ["error", "pass", "fail"]);
});

Deno.test("an action that waits holds no slot, and takes one for its action", async () => {
  const { run, started, end } = bench({ maxParallel: 2 });
  const running = run([apt("a"), apt("b"), apt("c"), check("free")]);
  await settle();
  assertEquals(started(), ["a", "free"]);
  await end(0);
  assertEquals(started(), ["a", "free", "b"]);
  await end(2);
  await end(3);
  assertEquals(started(), ["a", "free", "b", "c"]);
  await end(1);
  assertEquals((await running).map(refusal), Array(4).fill("exited"));
});

Deno.test("the action's duration and timeout count from its start", async () => {
  const { host, time, run, end } = bench();
  const running = run([apt("a"), apt("b")]);
  await time.pass(600_000);
  await end(0);
  await time.pass(7);
  await end(1);
  const [a, b] = await running;
  assertEquals([a?.action?.durationMs, b?.action?.durationMs], [600_000, 7]);
  assertEquals(host.shells[1]?.options.timeoutMs, 1_000);
});

Deno.test("a check that waited runs again before its action, which is not needed if it passes", async () => {
  const { host, run, started, end } = bench();
  const running = run([apt("a"), apt("b"), apt("c")]);
  await settle();
  host.files.set("/b", "");
  await end(0);
  assertEquals(started(), ["a", "c"]);
  await end(1);
  assertEquals((await running).map(({ outcome, action }) => [outcome.status, action?.end.type]), [
    ["fail", "exited"],
    ["pass", undefined],
    ["fail", "exited"],
  ]);
});

const WAITING = '; it was waiting for its turn (serial "apt")';

Deno.test("a batch that is cancelled or a node that stops does not start what waits, and says so", async () => {
  const ends = [
    (cancelling: AbortController) => cancelling.abort("the batch was cancelled"),
    (_: AbortController, runner: Runner) => runner.close("this node is stopping"),
  ];
  for (const [index, stop] of ends.entries()) {
    const { runner, run, started, end } = bench();
    const cancelling = new AbortController();
    const waiting: CheckResult[] = [];
    const other = run([apt("other")]);
    const running = run([apt("a"), apt("b")], {
      signal: cancelling.signal,
      journal: journalWith({ keep: (result) => waiting.push(result) }),
    });
    await settle();
    const reasons = waiting.map(refusal);
    assertEquals(reasons, Array(2).fill(`not started: the node went down${WAITING}`));
    stop(cancelling, runner);
    const why = index === 0 ? "the batch was cancelled" : "this node is stopping";
    const results = await running;
    assertEquals(results.map(refusal), Array(2).fill(`not started: ${why}${WAITING}`));
    assertEquals(results.map(({ outcome }) => outcome.status), ["fail", "fail"]);
    assertEquals(started(), ["other"]);
    await end(0);
    assertEquals((await other).map(refusal), ["exited"]);
  }
});

Deno.test("an action that may not run here is refused without a wait", async () => {
  const policy = {
    refusal: (command: string) => command === "a" ? undefined : "not allowed",
    commandRefusal: () => undefined,
    checkTypeAllowed: () => true,
  };
  const { run, end } = bench({ policy });
  const first = run([apt("a")]);
  assertEquals((await run([apt("b")])).map(refusal), ["not allowed"]);
  await settle();
  await end(0);
  await first;
});

Deno.test("a refused or failed start gives up its place, and nothing is left in the queue", async () => {
  const { host, run, started, end } = bench();
  const running = run([apt("a"), apt("b")], {
    journal: journalWith({
      actionStarting: ({ name }) =>
        name === "a" ? Promise.reject(new Error("full")) : Promise.resolve(),
    }),
  });
  await settle();
  assertEquals(started(), ["b"]);
  host.shells[0]?.end({ end: { type: "timed_out" } });
  await running;
  const again = run([apt("c")]);
  await settle();
  assertEquals(started(), ["b", "c"]);
  await end(1);
  await again;
});

Deno.test("without actions, serial changes nothing", async () => {
  const { run } = bench();
  const results = await run([apt("a"), apt("b")], { mode: "probe" });
  assertEquals(results.map(({ outcome, action }) => [outcome.status, action]), [
    ["fail", undefined],
    ["fail", undefined],
  ]);
});
