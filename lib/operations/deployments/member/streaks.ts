/**
 * Tells a failure that lasts from one that comes and goes, by the consecutive runs of one schedule.
 * @module
 */
import { type CheckResult, isSuccess } from "../../../model/check.ts";
import type { NewFailure } from "../report.ts";

/** A failure is _lasting_ after this time without a pass, and after `LASTING_RUNS` runs. */
export const LASTING_MS = 24_000;
const LASTING_RUNS = 4;
/** One hiccup may be the start of a service. */
const HICCUPS_NAMED = 2;

/** The streaks of failures of one schedule during one deployment. */
export class FailureStreaks {
  #streaks = new Map<string, { readonly sinceMs: number; readonly runs: number }>();
  /** By check: how often it has failed and then passed. */
  readonly #hiccups = new Map<string, number>();
  #nowMs = 0;

  /** Whether the last run has shown the first hiccup of a check, so that one more run is needed. */
  hasNewHiccup = false;

  /** Notes one run. `failures` are those of its `results` that the baseline does not exempt. */
  note(results: readonly CheckResult[], failures: readonly NewFailure[], nowMs: number): void {
    const before = this.#streaks;
    this.#nowMs = nowMs;
    this.#streaks = new Map(failures.map(({ check }) => {
      const { sinceMs = nowMs, runs = 0 } = before.get(check) ?? {};
      return [check, { sinceMs, runs: runs + 1 }];
    }));
    this.hasNewHiccup = false;
    for (const { check, outcome, isRetried } of results) {
      if (!isSuccess(outcome) || !(isRetried || before.has(check))) continue;
      this.hasNewHiccup ||= !this.#hiccups.has(check);
      this.#hiccups.set(check, (this.#hiccups.get(check) ?? 0) + 1);
    }
  }

  /** Whether the failure of a check is lasting. */
  isLasting(check: string): boolean {
    const { sinceMs = Infinity, runs = 0 } = this.#streaks.get(check) ?? {};
    return runs >= LASTING_RUNS && this.#nowMs - sinceMs >= LASTING_MS;
  }

  /** Whether a check fails now and then. */
  isIntermittent(check: string): boolean {
    return (this.#hiccups.get(check) ?? 0) >= HICCUPS_NAMED;
  }
}
