/**
 * A member's part in `same`: the values that its summary carries, and whether they are settling.
 * @module
 */
import type { Clock } from "../runtime/runtime.ts";
import { comparedKey } from "../status/fleet/differences.ts";
import type { ComparedValue } from "../status/fleet_model.ts";
import type { ScheduleInfo, ScheduleRan } from "../status/schedule_model.ts";

/** The time that a run and its summary may take, beyond the interval of its schedule. */
const RUN_MARGIN_MS = 30_000;

/**
 * The values after a run. A new value settles for `alertAfter` runs, and after a change for at least
 * two, since the other members run at other times. One that changes again and again does not settle
 * anew, or it would never alert.
 */
export function nextCompared(
  last: readonly ComparedValue[] = [],
  { results, repeated, atMs }: Pick<ScheduleRan, "results" | "repeated" | "atMs">,
  alertAfter = 1,
): ComparedValue[] {
  const steadyRuns = Math.max(2, alertAfter);
  const sinceS = Math.floor(atMs / 1_000);
  return results.flatMap(({ check, compared: value }) => {
    if (value === undefined) return [];
    const key = comparedKey(check);
    const before = last.find((each) => each.key === key);
    if (before === undefined) return { key, value, sinceS, runs: 1, settling: alertAfter - 1 };
    if (repeated?.has(check)) return before;
    const settling = Math.max(0, before.settling - 1);
    if (before.value === value) {
      return { ...before, runs: Math.min(before.runs + 1, steadyRuns), settling };
    }
    const wasSteady = before.runs >= steadyRuns;
    return { key, value, sinceS, runs: 1, settling: wasSteady ? steadyRuns - 1 : settling };
  });
}

/** Which schedules with `same` may show a roll-out of which this node is the origin. */
export class OwnRollouts {
  readonly #isUnderWay: () => boolean;
  readonly #clock: Clock;
  #wasUnderWay = false;
  #endedMs = -Infinity;

  constructor(isUnderWay: () => boolean, clock: Clock) {
    this.#isUnderWay = isUnderWay;
    this.#clock = clock;
  }

  /** The names of those schedules. The last stage shows only in the run after its end. */
  listAffected(schedules: Iterable<ScheduleInfo>): string[] {
    const compared = [...schedules].filter(({ checks }) => checks.some(({ same }) => same));
    if (compared.length === 0) return [];
    const [isUnderWay, nowMs] = [this.#isUnderWay(), this.#clock.nowMs()];
    if (isUnderWay || this.#wasUnderWay) this.#endedMs = nowMs;
    this.#wasUnderWay = isUnderWay;
    return compared.filter(({ timing }) =>
      nowMs - this.#endedMs < (timing.type === "every" ? timing.everyMs : 0) + RUN_MARGIN_MS
    ).map(({ name }) => name);
  }
}
