/**
 * Measures the commits of a store, for the metrics and the status.
 * @module
 */
import type { Clock, Store } from "../../base/platform/runtime.ts";

/** A commit that has ended. */
export interface Commit {
  /** From the call to the answer, with the wait for earlier commits. */
  readonly durationMs: number;
  /** Whether it did not wait for the disk. */
  readonly lazy: boolean;
  /** Its writes that failed. */
  readonly errors: number;
}

/** Passes all calls on to a store. */
export class TimedStore implements Store {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #watchers: ((commit: Commit) => void)[] = [];

  readonly run: Store["run"] = (...args) => this.#store.run(...args);
  readonly query: Store["query"] = (...args) => this.#store.query(...args);
  readonly transaction: Store["transaction"] = (body) => this.#store.transaction(body);
  readonly close: Store["close"] = () => this.#store.close();

  constructor(store: Store, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Adds a function that is called after each commit. */
  watch(watcher: (commit: Commit) => void): void {
    this.#watchers.push(watcher);
  }

  commit(...[writes, options]: Parameters<Store["commit"]>): ReturnType<Store["commit"]> {
    const startMs = this.#clock.nowMs();
    return this.#store.commit(writes, options).then((errors) => {
      const commit = {
        durationMs: this.#clock.nowMs() - startMs,
        lazy: options?.lazy ?? false,
        errors: errors.filter((error) => error !== undefined).length,
      };
      for (const watcher of this.#watchers) watcher(commit);
      return errors;
    });
  }
}
