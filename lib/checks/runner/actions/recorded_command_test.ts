import { assertEquals } from "@std/assert";
import { journalWith, runnerBench } from "../../../../tests/support/fakes/runner_bench.ts";
import { settle } from "../../../../tests/support/fakes/virtual_time.ts";

const RUN = { name: "run", type: "command", fields: { command: "pay", output: true } };

Deno.test("a command that is cancelled while its start is recorded does not start", async () => {
  const { run, started } = runnerBench();
  const recorded = Promise.withResolvers();
  const cancel = new AbortController();
  const journal = journalWith({ commandStarting: () => recorded.promise });
  const ended = run([RUN], { journal, signal: cancel.signal });
  await settle();
  cancel.abort("the batch was cancelled");
  recorded.resolve(undefined);
  await settle();
  assertEquals(started(), []);
  assertEquals((await ended)[0].outcome, { status: "skipped", reason: "the batch was cancelled" });
});

Deno.test("a command whose start cannot be recorded is refused, with the reason", async () => {
  const { run, started } = runnerBench();
  const journal = journalWith({ commandStarting: () => Promise.resolve("the disk is full") });
  const [{ outcome }] = await run([RUN], { journal });
  assertEquals([outcome, started()], [{ status: "error", reason: "the disk is full" }, []]);
});
