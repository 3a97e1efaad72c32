import { assertEquals, assertRejects } from "@std/assert";
import { CommandBench } from "../../../../tests/support/fakes/command_bench.ts";
import { MEMBER_SAMPLE, RUN_SAMPLE } from "../../../../tests/support/samples/fleet_samples.ts";
import { UsageError } from "../../../base/errors.ts";

const SCHEDULES = ["base", "good", "late"].map((name) => ({
  name,
  version: RUN_SAMPLE.version,
  timing: { type: "every", everyMs: 1_000 },
  target: {},
  brakes: { maxRepairs: 3, repairWindowMs: 1_000, arbiters: [] },
  alertAfter: 2,
  checks: [{ name: "motd", type: "file_exists" }],
  paused: false,
}));
const COUNTS = { ...RUN_SAMPLE.counts, fail: 0 };
const GOOD_RUN = { ...RUN_SAMPLE, schedule: "good", counts: COUNTS, checks: [] };
const MEMBER = {
  ...MEMBER_SAMPLE,
  standing: "overdue",
  why: "it has not run late in time",
  schedules: ["base", "good", "late"],
  overdue: ["late"],
  runs: [RUN_SAMPLE, GOOD_RUN],
};

function status(others, ...args) {
  const bench = new CommandBench({
    script: [[
      ...SCHEDULES.map((schedule) => ({ type: "schedule", schedule })),
      { type: "status", members: [MEMBER, ...others], collectors: ["a"] },
      { type: "done" },
    ]],
  });
  return bench.run("status", ...args);
}

Deno.test("status SCHEDULE judges by that schedule alone", async () => {
  assertEquals(await status([]), 3);
  assertEquals(await status([], "good"), 0);
  assertEquals(await status([], "base"), 1);
  assertEquals(await status([], "late"), 3);
  assertEquals([await status([], "good/motd"), await status([], "base/motd")], [0, 1]);
  await assertRejects(() => status([], "base/mtod"), UsageError, "the nearest known one is motd");
  await assertRejects(() => status([], "goood"), UsageError, "the nearest known one is good");
});

Deno.test("a failed member makes only its own schedules incomplete", async () => {
  const failed = { ...MEMBER, name: "b", state: "failed", standing: "failed", stale: true };
  assertEquals(await status([failed], "good"), 3);
  assertEquals(await status([{ ...failed, schedules: ["base"], runs: [RUN_SAMPLE] }], "good"), 0);
});
