/** A large run keeps the rules of a small one. */
import { assertEquals, assertMatch } from "@std/assert";
import { journalWith, runnerBench } from "../../../tests/support/fakes/runner_bench.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import type { RunnerOptions } from "./task.ts";

function exists(name: string, path: string, more: Partial<Check> = {}): Check {
  return { name, type: "file_exists", fields: { path }, actionTimeoutMs: 1_000, ...more };
}

const MANY = Array.from({ length: 250 }, (_, index) => exists(`c${index}`, "/a"));
const COMMAND = exists("command", "", { type: "command", fields: { command: "rm /a" } });
const ALLOWING = { refusal() {}, commandRefusal() {}, checkTypeAllowed: () => true };

function start(options: Partial<RunnerOptions> = {}) {
  const bench = runnerBench(options);
  bench.host.files.set("/a", "good");
  return bench;
}

function count(results: readonly CheckResult[], status: string): number {
  return results.filter(({ outcome }) => outcome.status === status).length;
}

Deno.test("a large run reports each result once, and runs only the action of a failure", async () => {
  const { run, started, end } = start();
  const checks = [...MANY, exists("bad", "/b")].map((it) => ({ ...it, action: `fix ${it.name}` }));
  const kept: CheckResult[] = [];
  const shown: CheckResult[] = [];
  const journal = journalWith({ keep: (result) => void kept.push(result) });
  const running = run(checks, { journal, onResult: (result) => void shown.push(result) });
  await settle();
  await end(0);
  assertEquals((await running).map(({ check }) => check), checks.map(({ name }) => name));
  assertEquals(started(), ["fix bad"]);
  assertEquals([count(kept, "pass"), count(shown, "pass")], [250, 250]);
});

Deno.test("the checks of a large run see what a command before them has done", async () => {
  const { host, run, end } = start({ maxParallel: 1 });
  const running = run([COMMAND, ...MANY]);
  await settle();
  host.files.delete("/a");
  await end(0);
  assertEquals(count(await running, "fail"), 250);
});

Deno.test("a command does not overtake the checks of a large run", async () => {
  const { host, run, started, end } = start();
  const slow = Promise.withResolvers<void>();
  host.stalling.set("/a", slow.promise);
  const running = run([...MANY, COMMAND]);
  await settle();
  assertEquals(started(), []);
  slow.resolve();
  await settle();
  assertEquals(started().length, 1);
  await end(0);
  assertEquals(count((await running).slice(0, -1), "pass"), 250);
});

Deno.test("the policy applies to each check of a large run", async () => {
  const { host, run } = start({ policy: { ...ALLOWING, checkTypeAllowed: () => false } });
  assertEquals(count(await run(MANY), "error"), 250);
  assertEquals(host.asked, []);
});

Deno.test("a large dry run shows the refused action of a check that passes", async () => {
  const { run } = start({ policy: { ...ALLOWING, refusal: () => "not allowed" } });
  const results = await run(MANY.map((it) => ({ ...it, action: "fix" })), { mode: "dry_run" });
  assertEquals(new Set(results.map(({ action }) => action?.end.type)), new Set(["refused"]));
});

Deno.test("a file that hangs in a large run times out alone", async () => {
  const { host, run, time } = start();
  host.hanging.add("/hung");
  const running = run(MANY.toSpliced(5, 0, exists("hung", "/hung")));
  await settle();
  await time.pass(120_000);
  const results = await running;
  assertMatch(results[5]!.outcome.reason!, /^timed out/);
  assertEquals(count(results, "pass"), 250);
});

Deno.test("a cancelled large run examines no file", async () => {
  const { host, run } = start();
  assertEquals(count(await run(MANY, { signal: AbortSignal.abort() }), "skipped"), 250);
  assertEquals(host.asked, []);
});
