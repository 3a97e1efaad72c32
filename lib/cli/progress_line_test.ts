import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../tests/support/fakes/virtual_time.ts";
import { ReportBuilder } from "../model/views/batch_report.ts";
import { ProgressLine } from "./progress_line.ts";

function lineOn(time: VirtualTime, live: boolean) {
  const builder = new ReportBuilder();
  builder.expect(["a", "b", "c"]);
  const written: string[] = [];
  const line = new ProgressLine({
    live,
    write: (text) => written.push(text),
    clock: time,
    timers: time,
    counts: () => builder.counts(),
    rollout: () => builder.state?.rollout,
  });
  return { builder, written, line };
}

Deno.test("the line is redrawn in place while the batch runs, and erased at its end", async () => {
  const time = new VirtualTime();
  const { builder, written, line } = lineOn(time, true);
  line.start();
  builder.update({ node: "a", state: "done", about: "checks", results: [] });
  await time.pass(99);
  assertEquals(written.length, 1);
  await time.pass(1);
  builder.update({ node: "b", state: "unreached", memberState: "dead" });
  await time.pass(800);
  const outcome = { status: "repaired", reason: "gone" } as const;
  const results = [{ check: "x", outcome, durationMs: 1 }];
  builder.update({ node: "c", state: "done", about: "checks", results });
  await time.pass(100);
  line.stop();
  assertEquals(written.length, 12);
  assertEquals(written[0], "\r\x1b[K0/3 answered, 0 failing, 0.0s");
  assertEquals(written[1], "\r\x1b[K1/3 answered, 0 failing, 0.1s");
  assertEquals(written[10], "\r\x1b[K2/3 answered, 1 down, 0 failing, 1 repaired, 1.0s");
  assertEquals(written[11], "\r\x1b[K");
  assertEquals(time.pending, 0);
});

Deno.test("the line shows the stage and the skipped members if there are any", async () => {
  const time = new VirtualTime();
  const { builder, written, line } = lineOn(time, true);
  line.start();
  const rollout = { stage: 1, stages: 3, failures: 0, maxFailures: 0, stopped: false };
  builder.state = { target: {}, cancelled: false, rollout };
  await time.pass(100);
  builder.update({ node: "b", state: "skipped", reason: "rollout_stopped" });
  builder.update({ node: "c", state: "skipped", reason: "rollout_stopped" });
  builder.update({ node: "a", state: "refused", reason: "it is not signed" });
  await time.pass(100);
  line.stop();
  assertEquals(written[1], "\r\x1b[K0/3 answered, 0 failing, stage 1/3, 0.1s");
  assertEquals(
    written[2],
    "\r\x1b[K0/3 answered, 1 refused, 2 skipped, 0 failing, stage 1/3, 0.2s",
  );
});

Deno.test("the line of a roll-out says who does what, and for how long", async () => {
  const time = new VirtualTime();
  const { builder, written, line } = lineOn(time, true);
  builder.state = { target: {}, cancelled: false, rollout: { stage: 1, stages: 2 } };
  line.start();
  for (const node of ["a", "b", "c"]) line.setPhase(node, "running");
  await time.pass(2_000);
  line.setPhase("a", "rebooting");
  line.setPhase("b", "running");
  line.setPhase("c");
  await time.pass(3_000);
  assertEquals(written.at(-1).split("\n").slice(1), ["  a: rebooting, 3s", "  b: running, 5s"]);
  line.setPhase("long".repeat(14), "waiting for health", 60_000);
  await time.pass(100);
  assertEquals(written.at(-1).split("\n").at(-1), "  1 member: waiting for health, 1m0s");
  line.above(() => written.push("text\n"));
  line.stop();
  assertEquals(written.slice(-3), [`\r\x1b[K${"\x1b[A\x1b[K".repeat(3)}`, "text\n", "\r\x1b[K"]);
});

Deno.test("without a terminal nothing is written", async () => {
  const time = new VirtualTime();
  const { written, line } = lineOn(time, false);
  line.start();
  await time.pass(1_000);
  line.stop();
  assertEquals(written, []);
});
