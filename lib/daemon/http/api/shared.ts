/**
 * A short-lived cache: all clients that make the same request within a second share one computation.
 * @module
 */
import type { Timers } from "../../../base/platform/runtime.ts";

/** How long a result is reused after it is complete. */
export const SHARED_MS = 1_000;
/** Maximum number of cached results. Any others are computed for each client. */
const RESULTS_MAX = 64;

/** Recent results by a key. */
export class Shared<T> {
  readonly #timers: Timers;
  readonly #results = new Map<string, Promise<T>>();

  /** Starts without results. */
  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** The result that is recent or under way, or else a new one. A failure is not kept. */
  get(key: string, compute: () => Promise<T>): Promise<T> {
    const known = this.#results.get(key);
    if (known !== undefined) return known;
    const result = compute();
    if (this.#results.size >= RESULTS_MAX) return result;
    this.#results.set(key, result);
    const evict = () => this.#results.get(key) === result && this.#results.delete(key);
    result.then(() => this.#timers.after(SHARED_MS, evict), evict);
    return result;
  }

  /** Evicts all results, after a change. */
  clear(): void {
    this.#results.clear();
  }
}
