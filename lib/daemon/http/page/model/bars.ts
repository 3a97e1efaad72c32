/**
 * The steps of an availability bar.
 * @module
 */
import type { AvailabilityRecord, Bar } from "../../../../model/views/availability.ts";

/** The tone of each of the four numbers in a step. */
export const STEP_TONES = ["pass", "warning", "fail", "unknown"] as const;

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

/** Whether no schedule has data in the first step. The bars then begin with their data. */
export function isYoung(record: AvailabilityRecord): boolean {
  return countRecordedSteps(record) < (record.schedules[0]?.bar.length ?? 0);
}

/** Whether a bar has any time that is not unknown. Otherwise its availability of 0 says nothing. */
export function hasResults(bar: Bar): boolean {
  return bar.some((step) =>
    step.some((seconds, at) => seconds > 0 && STEP_TONES[at] !== "unknown")
  );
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

/** The steps of a bar without the time before its first data. A bar without data stays as it is. */
export function trimSteps(steps: readonly BarStep[], stepMs: number): readonly BarStep[] {
  const index = steps.findIndex(({ filled }) => filled > 0);
  if (index === -1) return steps;
  const { fromMs, length, filled, parts } = steps[index]!;
  const startMs = fromMs + (1 - filled) * length * stepMs;
  return [
    { fromMs: startMs, length: filled * length, filled: 1, parts },
    ...steps.slice(index + 1),
  ];
}
