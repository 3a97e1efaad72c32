/**
 * The total running time of a node, over all its sessions. Rows of the journal age by this time, not by the
 * wall clock. Setting the clock ahead by a year therefore deletes nothing, and neither does leaving the host
 * off for a year.
 * @module
 */
import type { Clock, Store } from "../../base/platform/runtime.ts";
import { numberOf } from "./columns.ts";

/** The running time of one node. */
export class RunningTime {
  readonly #store: Store;
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #beforeMs: number;
  readonly #startedMs: number;

  /** Reads the time of earlier sessions. Raises `StoreError`. */
  constructor({ store, clock }: { readonly store: Store; readonly clock: Pick<Clock, "nowMs"> }) {
    this.#store = store;
    this.#clock = clock;
    this.#startedMs = clock.nowMs();
    this.#beforeMs = numberOf(store.query("SELECT ms FROM node_time")[0]?.ms ?? 0);
  }

  /** Milliseconds that this node has run until now. */
  nowMs(): number {
    return this.#beforeMs + Math.round(this.#clock.nowMs() - this.#startedMs);
  }

  /** Writes the time, inside of a transaction; a crash loses what has passed since. */
  save(): void {
    this.#store.run("INSERT OR REPLACE INTO node_time VALUES (1, ?)", this.nowMs());
  }
}
