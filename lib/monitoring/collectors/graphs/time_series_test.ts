import { assert, assertEquals } from "@std/assert";
import { listSegments } from "./samples.ts";
import { DAY_MS, SAMPLES_MAX, TimeSeries } from "./time_series.ts";

const STEP_MS = 20_000;

/** Adds a sample every 20 s, except where `measure` gives none. Returns the segments as `[time, value]`. */
function fill(
  durationMs: number,
  measure: (atMs: number) => number | undefined,
  isCounter = false,
) {
  const series = new TimeSeries({ isCounter });
  let followsGap = false;
  for (let atMs = 0; atMs <= durationMs; atMs += STEP_MS) {
    const value = measure(atMs);
    if (value !== undefined) series.add(atMs, value, { followsGap });
    followsGap = value === undefined;
  }
  return listSegments(series.list(durationMs - DAY_MS), durationMs).map(({ agesMs, values }) =>
    agesMs.map((ageMs, index) => [durationMs - ageMs, values[index]])
  );
}

const noise = (atMs: number) => 2 ** 40 + (atMs / STEP_MS * 7_919) % 101;

Deno.test("a day of real samples fits, with each short peak and dip at its time", () => {
  const endMs = 2 * DAY_MS;
  const odd = new Map([[endMs - 23 * 3_600_000 + 60_000, 2 ** 50 + 1], [endMs - 7_240_000, -0.1]]);
  const measure = (atMs: number) => odd.get(atMs) ?? noise(atMs);
  const [samples, ...others] = fill(endMs, measure);
  assertEquals(others, []);
  assert(samples.length <= SAMPLES_MAX);
  assertEquals(samples.filter(([atMs, value]) => measure(atMs) !== value), []);
  assertEquals(samples.filter(([atMs]) => odd.has(atMs)), [...odd]);
  const firstAgeMs = endMs - samples[0][0];
  assert(firstAgeMs <= DAY_MS && firstAgeMs > DAY_MS - 1_200_000, `${firstAgeMs}`);
  assertEquals(samples.at(-60)[0], endMs - 59 * STEP_MS);
});

Deno.test("downsampling keeps both ends of a short gap", () => {
  const gapMs = 3_700_000;
  const [before, after] = fill(DAY_MS, (atMs) => atMs === gapMs ? undefined : noise(atMs));
  assertEquals([before.at(-1)[0], after[0][0]], [gapMs - STEP_MS, gapMs + STEP_MS]);
});

Deno.test("with more gaps than fit, no line crosses one, and the whole day stays", () => {
  const periodMs = 5 * STEP_MS;
  const segments = fill(DAY_MS, (atMs) => atMs % periodMs === 0 ? undefined : noise(atMs));
  const periods = segments.map((each) => new Set(each.map(([ms]) => Math.floor(ms / periodMs))));
  assertEquals(periods.filter(({ size }) => size > 1), []);
  assert(segments[0][0][0] < 15 * 60_000);
  assertEquals(segments.at(-1).at(-1)[0], DAY_MS - STEP_MS);
});

Deno.test("a counter keeps its steepest rise, and has a gap where it was reset", () => {
  const [burstMs, resetMs] = [3_700_000, 7_300_000];
  const count = (atMs: number) => atMs % resetMs / STEP_MS + (atMs >= burstMs ? 500 : 0);
  const [before, after] = fill(2 * resetMs - STEP_MS, count, true);
  const burst = before.findIndex(([atMs]) => atMs === burstMs);
  assertEquals(before.slice(burst - 1, burst + 1), [[burstMs - STEP_MS, 184], [burstMs, 685]]);
  assertEquals([before.at(-1)[0], after[0][0]], [resetMs - STEP_MS, resetMs]);
});
