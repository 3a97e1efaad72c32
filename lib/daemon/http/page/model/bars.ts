/**
 * The steps of an availability bar.
 * @module
 */
import type { AvailabilityRecord, Bar } from "../../../../model/views/availability.ts";

/** The tone of each of the four numbers in a step. */
export const STEP_TONES = ["pass", "warning", "fail", "unknown"] as const;

/** A bar keeps this many steps, even if they are empty. */
const STEPS_MIN = 3;

/** The number of steps since the first one in which any schedule has data. */
export function countRecordedSteps({ schedules }: AvailabilityRecord): number {
  return Math.max(
    0,
    ...schedules.map(({ bar }) => {
      const first = bar.findIndex((step) => step.some((seconds) => seconds > 0));
      return first === -1 ? 0 : bar.length - first;
    }),
  );
}

/** Removes the steps before the first data, so that a new cluster shows no empty steps. */
export function trimSteps(record: AvailabilityRecord): AvailabilityRecord {
  const length = record.schedules[0]?.bar.length ?? 0;
  const dropped = Math.max(0, length - Math.max(STEPS_MIN, countRecordedSteps(record)));
  const trim = <T extends { readonly bar: Bar }>(row: T) => ({
    ...row,
    bar: row.bar.slice(dropped),
  });
  return {
    ...record,
    from: new Date(Date.parse(record.from) + dropped * record.step_ms).toISOString(),
    schedules: record.schedules.map((row) => ({ ...trim(row), checks: row.checks?.map(trim) })),
  };
}

/** One step of a bar. */
export interface BarStep {
  readonly fromMs: number;
  /** The share of the step that has passed; below 1 only for the last step. */
  readonly length: number;
  /** The fraction of `length` in which the schedule existed. It is drawn at the end of the step. */
  readonly filled: number;
  /** The shares of the recorded time. */
  readonly parts: readonly { readonly tone: typeof STEP_TONES[number]; readonly share: number }[];
}

/** All steps of a period. `members` is needed to compute how much time the first step with data covers. */
export function listSteps(
  { from, step_ms }: Pick<AvailabilityRecord, "from" | "step_ms">,
  bar: Bar,
  { members, nowMs }: { members: number; nowMs: number },
): BarStep[] {
  const totals = bar.map((step) => step.reduce((sum, seconds) => sum + seconds, 0));
  const first = totals.findIndex((total) => total > 0);
  return bar.map((step, index) => {
    const fromMs = Date.parse(from) + index * step_ms;
    const total = totals[index]!;
    const lengthMs = Math.min(step_ms, Math.max(1, nowMs - fromMs));
    const recordedMs = 1_000 * total / Math.max(1, members);
    return {
      fromMs,
      length: lengthMs / step_ms,
      filled: index === first ? Math.min(1, recordedMs / lengthMs) : Number(total > 0),
      parts: STEP_TONES.map((tone, at) => ({ tone, share: step[at]! / total }))
        .filter(({ share }) => share > 0),
    };
  });
}
