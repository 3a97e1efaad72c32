/**
 * Converts between the checks of a `ValueIndex` and the changes that are saved on disk.
 * @module
 */
import { addFailure } from "./marks.ts";
import type { SavedCheck, SavedValues } from "./saved_values.ts";
import { TICK_MS } from "./time_series.ts";
import { readThresholds, type ValueIndex } from "./value_index.ts";

/** The checks that have run from `sinceMs` on, with their new samples and failures. */
export function listChangedChecks(index: ValueIndex, sinceMs: number): SavedCheck[] {
  return index.listChecks()
    .filter(({ ranMs, values }) => ranMs >= sinceMs && values.size > 0)
    .map((entry) => ({
      ...entry,
      failures: entry.failures.filter(({ toMs }) => toMs >= sinceMs),
      values: Array.from(entry.values, ([key, { id, series, ranges, run }]) => (
        { id, key, ranges, run, samples: series.list(sinceMs - TICK_MS) }
      )).filter(({ samples }) => samples.length > 0),
    }));
}

/** Applies one saved change. Raises `SyntaxError` if it is damaged. */
export function restoreChecks(index: ValueIndex, { droppedIds, checks }: SavedValues): void {
  const dropped = new Set(droppedIds);
  for (const entry of dropped.size > 0 ? index.listChecks() : []) {
    for (const [key, { id }] of entry.values) if (dropped.has(id)) index.drop(entry, key);
  }
  for (const check of checks) restoreCheck(index, check);
}

function restoreCheck(index: ValueIndex, { failures, values, ...state }: SavedCheck): void {
  const entry = Object.assign(index.openCheck(state), state);
  for (const failure of failures) addFailure(entry.failures, failure);
  for (const { id, key, ranges, run, samples } of values) {
    // Damage must show now, when the database can be replaced, and not in each read.
    readThresholds(ranges);
    const value = entry.values.get(key) ?? index.addValue(entry, key, id);
    if (value === undefined) continue;
    value.ranges = ranges;
    value.run = run;
    for (const sample of samples) {
      if (sample.atMs > value.series.latestMs) value.series.add(sample.atMs, sample.value, sample);
    }
  }
}
