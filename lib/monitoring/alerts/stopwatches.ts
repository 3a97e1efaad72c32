/**
 * Measures how long each of several conditions has been true without interruption.
 * @module
 */
import type { Clock } from "../../base/platform/runtime.ts";

/** One stopwatch for each name. */
export class Stopwatches {
  readonly #clock: Clock;
  #startsMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts the stopwatches in `names` that are not running, and stops all others. */
  keep(names: readonly string[]): void {
    const nowMs = this.#clock.nowMs();
    this.#startsMs = new Map(names.map((name) => [name, this.#startsMs.get(name) ?? nowMs]));
  }

  /** For how long a stopwatch has run; 0 if it does not. */
  read(name: string): number {
    const nowMs = this.#clock.nowMs();
    return nowMs - (this.#startsMs.get(name) ?? nowMs);
  }

  /** Stops some stopwatches, so that they begin at 0 the next time. */
  restart(names: readonly string[]): void {
    for (const name of names) this.#startsMs.delete(name);
  }
}
