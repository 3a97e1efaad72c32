import { assertEquals } from "@std/assert";
import { formatDuration, parseDuration } from "./duration.ts";

Deno.test("a duration is a sum of amounts with units", () => {
  const cases: readonly (readonly [string, number | undefined])[] = [
    ["0", 0],
    ["300ms", 300],
    ["5m", 300_000],
    ["1h30m", 5_400_000],
    ["1.5s", 1_500],
    ["2m0.5s", 120_500],
    ["1h1m1s1ms", 3_661_001],
    ["0.4ms", 0],
    ["0.5ms", 1],
    ["0s", 0],
    ["00", undefined],
    ["", undefined],
    ["5", undefined],
    ["-5s", undefined],
    ["5 s", 5_000],
    ["5S", 5_000],
    ["5M", undefined],
    ["5 min", 300_000],
    ["1 hour 30 Minutes", 5_400_000],
    ["1w1d", 691_200_000],
    [".5h", 1_800_000],
    ["1 month", undefined],
    ["1,5h", undefined],
    ["5d", 432_000_000],
    ["1.s", undefined],
    ["s", undefined],
    ["5s5", undefined],
  ];
  for (const [text, expected] of cases) assertEquals(parseDuration(text), expected, text);
});

Deno.test("a formatted duration reads as what it was", () => {
  const cases: readonly (readonly [number, string])[] = [
    [0, "0"],
    [7, "7ms"],
    [1_500, "1.5s"],
    [300_000, "5m"],
    [5_400_000, "1h30m"],
    [3_600_500, "1h500ms"],
    [1, "1ms"],
    [999, "999ms"],
    [1_000, "1s"],
    [59_999, "59.999s"],
    [60_000, "1m"],
    [60_001, "1m1ms"],
    [3_599_000, "59m59s"],
    [3_600_000, "1h"],
    [25 * 3_600_000, "25h"],
  ];
  for (const [durationMs, text] of cases) {
    assertEquals(formatDuration(durationMs), text);
    assertEquals(parseDuration(text), durationMs);
  }
});
