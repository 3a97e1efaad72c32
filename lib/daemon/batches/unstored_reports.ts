/**
 * The reports of this node that its journal could not store, as on a full disk. They stay provisional until
 * they are stored.
 * @module
 */
import type { BatchId } from "../../model/id.ts";
import type { DoneProgress } from "../../model/progress.ts";
import type { BatchStore, RunJournalEntry } from "../journal/batch_store.ts";
import { OWN_REPORTS_MAX_BYTES } from "../../base/limits.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";

/** The delay before a failed write is retried. */
const PAUSE_MS = 2_000;

/** The end of a run. */
export type Ended = Omit<RunJournalEntry & { readonly type: "finished" }, "type">;

/** Stores reports as soon as the journal can, oldest first. */
export class UnstoredReports {
  readonly #store: Pick<BatchStore, "keep">;
  readonly #timers: TimerSet;
  readonly #waiting = new Map<BatchId, { readonly ended: Ended; readonly stored: () => void }>();
  #bytes = 0;
  #storing = false;

  constructor(options: { readonly store: Pick<BatchStore, "keep">; readonly timers: Timers }) {
    this.#store = options.store;
    this.#timers = new TimerSet(options.timers);
  }

  /**
   * Adds a report that could not be stored; `stored` is called once it is. If there are too many, the
   * oldest stay provisional.
   */
  add(ended: Ended, stored: () => void): void {
    this.#waiting.set(ended.batch.id, { ended, stored });
    this.#bytes += ended.report.length;
    for (const oldest of this.#waiting.keys()) {
      if (this.#bytes <= OWN_REPORTS_MAX_BYTES) break;
      this.#delete(oldest);
    }
    if (!this.#storing) this.#later();
  }

  /** The report on a batch; undefined if there is none here. */
  get(batchId: BatchId): DoneProgress | undefined {
    const found = this.#waiting.get(batchId);
    if (found === undefined) return undefined;
    const { passed, report } = found.ended;
    return { state: "done", passed, report, provisional: true };
  }

  /** Stops retrying. */
  close(): void {
    this.#timers.close();
  }

  #later(): void {
    this.#storing = true;
    this.#timers.after(PAUSE_MS, () => this.#storeOldest());
  }

  #storeOldest(): void {
    const [oldest] = this.#waiting.values();
    this.#storing = oldest !== undefined;
    if (oldest === undefined) return;
    const { ended, stored } = oldest;
    this.#store.keep({ type: "finished", ...ended }, (error) => {
      if (this.#timers.closed) return;
      if (error !== undefined) return this.#later();
      this.#delete(ended.batch.id);
      stored();
      this.#storeOldest();
    });
  }

  #delete(batchId: BatchId): void {
    this.#bytes -= this.#waiting.get(batchId)?.ended.report.length ?? 0;
    this.#waiting.delete(batchId);
  }
}
