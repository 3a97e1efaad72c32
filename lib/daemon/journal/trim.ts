/**
 * Deletes the oldest rows of the journal, by number, size and age.
 * @module
 */
import {
  HISTORY_MAX_BATCHES,
  HISTORY_MAX_IDS,
  JOURNAL_BATCHES_MAX_BYTES,
  JOURNAL_MAX_BYTES,
  JOURNAL_REPORTS_MAX_BYTES,
  RESULTS_KEEP_MS,
  RESULTS_MAX_BATCHES,
} from "../../base/limits.ts";
import type { Store } from "../../base/platform/runtime.ts";
import { numberOf } from "./columns.ts";
import type { RunningTime } from "./running_time.ts";
import { bytesAside } from "./set_aside.ts";

/** The tables are trimmed after this number of accepted batches, or of their bytes. */
const TRIM_EVERY = { batches: 256, bytes: 16 * 1024 * 1024 } as const;

/**
 * Tables with one row per batch, of which the newest rows are kept. Reports that are not settled
 * are not deleted.
 */
const TABLES = [
  {
    name: "batch",
    column: "bytes",
    condition: "TRUE",
    maxRows: HISTORY_MAX_BATCHES,
    maxBytes: JOURNAL_BATCHES_MAX_BYTES,
  },
  {
    name: "outcome",
    column: "report",
    condition: "settled = 1",
    maxRows: RESULTS_MAX_BATCHES,
    maxBytes: JOURNAL_REPORTS_MAX_BYTES,
  },
] as const;

/** Trims the tables of the journal. */
export class JournalTrimmer {
  readonly #store: Store;
  readonly #runningTime: Pick<RunningTime, "nowMs">;
  readonly #maxBytes: number;
  #batches = 0;
  #bytes = 0;

  constructor(options: {
    readonly store: Store;
    readonly runningTime: Pick<RunningTime, "nowMs">;
    /** Bytes of the whole database above which results are deleted. Default: `JOURNAL_MAX_BYTES`. */
    readonly maxBytes?: number;
  }) {
    this.#store = options.store;
    this.#runningTime = options.runningTime;
    this.#maxBytes = options.maxBytes ?? JOURNAL_MAX_BYTES;
  }

  /**
   * Counts an accepted batch of `bytes` bytes, and trims the tables if it is time to. If that fails
   * it is tried again with the next batch.
   */
  accepted(bytes: number): void {
    this.#batches++;
    this.#bytes += bytes;
    if (this.#batches < TRIM_EVERY.batches && this.#bytes < TRIM_EVERY.bytes) return;
    void this.#store.commit([() => this.#trim()], { lazy: true });
  }

  /** Trims every table at the start. Raises `StoreError`. */
  trim(): void {
    this.#store.transaction(() => this.#trim());
  }

  #trim(): void {
    this.#store.run(
      "DELETE FROM seen WHERE sequence <= (SELECT max(sequence) FROM seen) - ?",
      HISTORY_MAX_IDS,
    );
    for (const table of TABLES) this.#trimTable(table);
    this.#trimByAge();
    this.#trimCollections();
    this.#batches = 0;
    this.#bytes = 0;
  }

  /**
   * Keeps the rows that were written last. It does not order by id, since ids depend on the clocks of their
   * origins.
   */
  #trimTable({ name, column, condition, maxRows, maxBytes }: typeof TABLES[number]): void {
    this.#store.run(
      `DELETE FROM ${name} WHERE ${condition} AND id IN (
         SELECT id FROM (
           SELECT id, row_number() OVER newest AS place, sum(length(${column})) OVER newest AS total
           FROM ${name} WINDOW newest AS (ORDER BY rowid DESC))
         WHERE place > ? OR total > ?)`,
      maxRows,
      maxBytes,
    );
  }

  /**
   * Deletes the oldest results that this node has collected as an origin, while there are too many or the
   * database is too large. It deletes 1/16 of them at a time, because summing their sizes would read them
   * all.
   */
  #trimCollections(): void {
    const oldest = "SELECT id FROM collection ORDER BY rowid LIMIT ?";
    const [row] = this.#store.query("SELECT count(*) AS number FROM collection");
    let number = numberOf(row?.number);
    while (number > RESULTS_MAX_BATCHES || (number > 0 && this.#usedBytes() > this.#maxBytes)) {
      const deleted = Math.max(number - RESULTS_MAX_BATCHES, Math.ceil(number / 16));
      this.#store.run(`DELETE FROM collected WHERE id IN (${oldest})`, deleted);
      this.#store.run(`DELETE FROM collection WHERE id IN (${oldest})`, deleted);
      number -= deleted;
    }
  }

  #usedBytes(): number {
    const pragma = (name: string) =>
      numberOf(Object.values(this.#store.query(`PRAGMA ${name}`)[0] ?? {})[0]);
    const used = (pragma("page_count") - pragma("freelist_count")) * pragma("page_size");
    // The state of a former cluster must not displace the results of this one.
    return used > this.#maxBytes ? used - bytesAside(this.#store) : used;
  }

  /** Deletes what is older than `RESULTS_KEEP_MS`, counted while the node runs. */
  #trimByAge(): void {
    const horizonMs = this.#runningTime.nowMs() - RESULTS_KEEP_MS;
    this.#store.run("DELETE FROM outcome WHERE settled = 1 AND running_ms < ?", horizonMs);
    this.#store.run(
      "DELETE FROM collected WHERE id IN (SELECT id FROM collection WHERE running_ms < ?)",
      horizonMs,
    );
    this.#store.run("DELETE FROM collection WHERE running_ms < ?", horizonMs);
  }
}
