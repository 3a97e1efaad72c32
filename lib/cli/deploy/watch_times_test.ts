import { assertEquals } from "@std/assert";
import { chooseWatchMs } from "./watch_times.ts";

Deno.test("a canary has its full watch, and a last stage that has restarted at most 30 seconds", () => {
  // The seconds without -stage-delay, and with 0s, 10s and 5m.
  const rows = [
    [{ isFirst: true, isLast: true, hasRestarted: true }, [60, 0, 10, 300]],
    [{ isFirst: true }, [0, 0, 10, 300]],
    [{ hasRestarted: true }, [0, 0, 10, 300]],
    [{ isLast: true, hasRestarted: true }, [30, 0, 10, 30]],
    [{ isLast: true }, [0, 0, 0, 0]],
  ];
  for (const [stage, seconds] of rows) {
    assertEquals(
      [undefined, 0, 10_000, 300_000].map((ms) => chooseWatchMs(stage, { watchMs: ms }) / 1_000),
      seconds,
    );
  }
});

Deno.test("-canary-watch sets the canary's watch, and half of it that of the last stage", () => {
  const choose = (stage) => chooseWatchMs(stage, { canaryWatchMs: 100_000 }) / 1_000;
  const stages = [{ isFirst: true }, {}, { isLast: true }];
  assertEquals(stages.map((stage) => choose({ ...stage, hasRestarted: true })), [100, 0, 50]);
  assertEquals(stages.map(choose), [0, 0, 0]);
});
