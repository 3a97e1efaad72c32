/**
 * Measures the commits of a store, for the metrics.
 * @module
 */
import type { Clock, Store } from "../runtime/runtime.ts";

/** A commit that has ended. */
export interface Commit {
  /** From the call to the answer, with the wait for earlier commits. */
  readonly durationMs: number;
  /** Whether it did not wait for the disk. */
  readonly lazy: boolean;
  /** Its writes that failed. */
  readonly errors: number;
}

/** Passes all calls on to a store. It measures nothing until `watch` is called. */
export class TimedStore implements Store {
  readonly #store: Store;
  readonly #clock: Clock;
  #watcher: ((commit: Commit) => void) | undefined;

  readonly run: Store["run"] = (...args) => this.#store.run(...args);
  readonly query: Store["query"] = (...args) => this.#store.query(...args);
  readonly transaction: Store["transaction"] = (body) => this.#store.transaction(body);
  readonly close: Store["close"] = () => this.#store.close();

  constructor(store: Store, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Sets the function that is called after each commit. */
  watch(watcher: (commit: Commit) => void): void {
    this.#watcher = watcher;
  }

  commit(...[writes, options]: Parameters<Store["commit"]>): ReturnType<Store["commit"]> {
    const watcher = this.#watcher;
    if (watcher === undefined) return this.#store.commit(writes, options);
    const startMs = this.#clock.nowMs();
    return this.#store.commit(writes, options).then((errors) => {
      watcher({
        durationMs: this.#clock.nowMs() - startMs,
        lazy: options?.lazy ?? false,
        errors: errors.filter((error) => error !== undefined).length,
      });
      return errors;
    });
  }
}
