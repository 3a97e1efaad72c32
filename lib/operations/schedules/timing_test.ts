import { assertEquals } from "@std/assert";
import { checkNamed } from "../../../tests/support/samples/batches.ts";
import { defaultAlertAfter, makeTimetable, repairMs, runMs } from "./timing.ts";

const every = (everyMs) => ({ type: "every", everyMs });
const cron = (text) => ({ type: "cron", cron: text, zone: "UTC" });
/** A time on a Friday. */
const at = (time) => Date.parse(`2025-01-31T${time}Z`);

Deno.test("the next run is strictly later, and shifted by the member's phase", () => {
  for (
    const [timing, now, phase, next] of [
      [every(60_000), "10:00:00", 0, "10:01:00"],
      [every(60_000), "10:00:00", 0.25, "10:00:15"],
      [every(60_000), "10:00:15", 0.25, "10:01:15"],
      [cron("30 4 * * *"), "04:00:00", 0, "04:30:00"],
      [cron("30 4 * * *"), "04:30:10", 0.5, "04:30:15"],
      [cron("*/10 * * * * *"), "04:30:01", 0.5, "04:30:10.500"],
    ]
  ) assertEquals(makeTimetable(timing).next(at(now), phase), at(next), `${now} at ${phase}`);
});

Deno.test("a run is overdue after two intervals, or after one missed time of cron", () => {
  assertEquals(makeTimetable(every(60_000)).overdueAfterMs(0, 5_000), 125_000);
  const daily = makeTimetable(cron("0 9 * * *"));
  const isOverdue = (now) =>
    24 * 3_600_000 + at(now) - at("09:00:00") >
    daily.overdueAfterMs(at(now), 120_000);
  assertEquals(["08:59:00", "09:02:59", "09:03:02"].map(isOverdue), [false, false, true]);
});

Deno.test("an alert waits for a second run only if that always comes within ten minutes", () => {
  for (
    const [timing, runs] of [
      [every(600_000), 2],
      [every(600_001), 1],
      [cron("*/10 * * * *"), 2],
      [cron("*/15 * * * *"), 1],
      [cron("* 9-17 * * *"), 1],
      [cron("* * * * 1-5"), 1],
    ]
  ) assertEquals(defaultAlertAfter(timing), runs, JSON.stringify(timing));
});

Deno.test("the time of a run covers its slowest check with retries, action and recheck", () => {
  const plain = checkNamed("a", { timeoutMs: 2_000 });
  const retried = { ...plain, retry: { attempts: 3, delayMs: 500 } };
  const repaired = { ...plain, action: "fix", actionTimeoutMs: 30_000, recheckMs: 4_000 };
  assertEquals([plain, repaired].map(repairMs), [0, 46_000]);
  assertEquals([[], [plain], [plain, retried], [repaired, retried]].map(runMs), [
    0,
    2_000,
    7_500,
    48_000,
  ]);
});
