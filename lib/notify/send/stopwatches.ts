/**
 * Measures for how long each of some conditions has held without a break.
 * @module
 */
import type { Clock } from "../../runtime/runtime.ts";

/** One stopwatch for each name. */
export class Stopwatches {
  readonly #clock: Clock;
  #startsMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts those of `names` that do not run, and stops all others. Returns a function that reads one. */
  keep(names: readonly string[]): (name: string) => number {
    const nowMs = this.#clock.nowMs();
    const startsMs = new Map(names.map((name) => [name, this.#startsMs.get(name) ?? nowMs]));
    this.#startsMs = startsMs;
    return (name) => nowMs - (startsMs.get(name) ?? nowMs);
  }

  /** Stops some stopwatches, so that they begin at 0 the next time. */
  restart(names: readonly string[]): void {
    for (const name of names) this.#startsMs.delete(name);
  }
}
