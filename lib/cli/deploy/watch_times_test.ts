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
      [undefined, 0, 10_000, 300_000].map((ms) => chooseWatchMs(stage, ms) / 1_000),
      seconds,
    );
  }
});
