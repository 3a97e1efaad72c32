/** What a run writes to the audit log and to the journal, and in which order. */
import { assertEquals } from "@std/assert";
import { checkNamed } from "../../../tests/support/samples/batches.ts";
import { runnerBench } from "../../../tests/support/fakes/runner_bench.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { HostError } from "../../base/errors.ts";
import type { RunAuditEntry, RunContext } from "./types.ts";

const REPAIR = checkNamed("a", { action: "fix", recheckMs: 1 });
const COMMAND = { ...checkNamed("c"), type: "command", fields: { command: "look" } };

function recorder() {
  const steps: string[] = [];
  const audit = (entry: RunAuditEntry) =>
    void steps.push(`audit ${entry.event}${"outcome" in entry ? `: ${entry.outcome}` : ""}`);
  const context = {
    audit: { before: audit, after: audit },
    journal: {
      actionStarting: () => Promise.resolve(void steps.push("journal start")),
      keep: ({ outcome }) => void steps.push(`journal ${outcome.status}`),
    },
    onResult: ({ outcome }) => void steps.push(`result ${outcome.status}`),
  } satisfies RunContext;
  return { steps, context };
}

Deno.test("a repair is audited and recorded before it starts, and before it is checked again", async () => {
  const { host, run, end } = runnerBench();
  const { steps, context } = recorder();
  const running = run([REPAIR], context);
  await settle();
  assertEquals(steps.splice(0), ["audit action_started", "journal start"]);
  host.files.set("/a", "");
  await end(0);
  await running;
  assertEquals(steps, [
    "audit action_ended: exit 0",
    "audit recheck_ended: repaired",
    "journal repaired",
    "result repaired",
  ]);
});

Deno.test("the audit log says how an action ended", async () => {
  const ends = [
    [{ type: "exited", code: 3 }, "exit 3"],
    [{ type: "signaled", signal: "SIGKILL" }, "signal SIGKILL"],
    [{ type: "timed_out" }, "timed out"],
    [{ type: "aborted" }, "aborted"],
  ] as const;
  for (const [end, text] of ends) {
    const { host, run } = runnerBench();
    const { steps, context } = recorder();
    const running = run([REPAIR], context);
    await settle();
    host.shells[0]?.end({ end });
    await running;
    assertEquals(steps.slice(2), [`audit action_ended: ${text}`, "journal fail", "result fail"]);
  }
});

Deno.test("a run with a refusal starts no action and no command", async () => {
  const { run, started } = runnerBench();
  const { steps, context } = recorder();
  const [repair, command] = await run([REPAIR, COMMAND], { ...context, refusal: "no key" });
  assertEquals(repair?.action?.end, { type: "refused", reason: "no key" });
  assertEquals(command?.outcome, { status: "error", reason: "no key" });
  assertEquals(steps.filter((step) => step.startsWith("audit")), ["audit action_refused: no key"]);
  assertEquals(started(), []);
});

Deno.test("what the audit log cannot record does not start", async () => {
  const { run, started } = runnerBench();
  const before = () => {
    throw new HostError("no space");
  };
  const [repair, command] = await run([REPAIR, COMMAND], { audit: { before, after() {} } });
  assertEquals(repair?.action?.end, { type: "refused", reason: "no space" });
  assertEquals(command?.outcome, { status: "error", reason: "no space" });
  assertEquals(started(), []);
});
