/**
 * Detects a daemon that keeps crashing before a run ends. Each session gives a schedule time for its first
 * run, so without a record of earlier sessions such a daemon would never be overdue.
 * @module
 */
import { count, type Decoded, encodeMessage, row, tryDecode } from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";

/**
 * A crash loop is this many consecutive sessions that died without a run. A single one may be a power
 * failure.
 */
const LOOP_SESSIONS = 2;

/** The sessions in a row that have not finished a run of a schedule, the present one included. */
type Unfinished = Decoded<typeof UNFINISHED>;
const UNFINISHED = row({
  sessions: count(),
  /** The start of the first of these sessions, in Unix milliseconds. */
  sinceMs: count(),
});

/** Counts, for each schedule, the sessions that ended without a run and without an orderly stop. */
export class CrashLoops {
  readonly #records: Records;
  readonly #clock: Clock;
  readonly #unfinished: Map<string, Unfinished | undefined>;

  /** Raises `StoreError`. */
  constructor(records: Records, clock: Clock) {
    this.#records = records;
    this.#clock = clock;
    this.#unfinished = new Map(
      records.list().map(([name, bytes]) => [name, tryDecode(UNFINISHED, bytes)]),
    );
  }

  /**
   * Records that this session waits for a run. Returns for how long a crash loop has already waited, or 0.
   */
  begin(schedule: string): number {
    const nowMs = Math.floor(this.#clock.wallMs());
    const { sessions = 0, sinceMs = nowMs } = this.#unfinished.get(schedule) ?? {};
    const next = { sessions: sessions + 1, sinceMs };
    this.#unfinished.set(schedule, next);
    void this.#records.put(schedule, encodeMessage(UNFINISHED, next), { lazy: true });
    return sessions >= LOOP_SESSIONS ? Math.max(0, nowMs - sinceMs) : 0;
  }

  /** Ends the count of each schedule for which this session no longer waits. */
  retain(isWaiting: (schedule: string) => boolean): void {
    for (const schedule of this.#unfinished.keys()) {
      if (isWaiting(schedule)) continue;
      this.#unfinished.delete(schedule);
      void this.#records.put(schedule, undefined, { lazy: true });
    }
  }
}
