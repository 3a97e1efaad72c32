/**
 * The long waits of a sender, such as `alert-left-after`. They are stored, so that a restart does not begin
 * them again.
 *
 * A record has the elapsed time of each wait, and not its start. The wall clock therefore only measures the
 * sender's downtime, and a wrong clock cannot undo the time that has been observed.
 * @module
 */
import {
  count,
  type Decoded,
  encodeMessage,
  list,
  row,
  text,
  tryDecode,
} from "../../../base/msgpack_codec.ts";
import { readRecord, type Records } from "../../../base/platform/records.ts";
import type { Clock } from "../../../base/platform/runtime.ts";

/** After an outage of the sender, the members may still be booting for this long. */
export const BOOT_GRACE_MS: number = 2 * 60_000;
/** A restored wait is kept for this long even if it is not listed, because the first status may be partial. */
const RESTORED_MS = 60_000;
/** The waits are stored `perWait` times during the shortest one, but at least `minMs` apart. */
const CHECKPOINTS = { perWait: 40, minMs: 15_000 };
/** Maximum waits in a record. The oldest are kept. */
const STORED_MAX = 1_000;

/** A condition that must last for some time. */
export type TimedCondition = Decoded<typeof TIMED_CONDITION>;
const TIMED_CONDITION = row({
  name: text({ max: 1_024 }),
  limitMs: count(),
  /** For how long it is known to have lasted. This counts only if it has no wait yet. */
  elapsedMs: count(),
});

/** The waits of one kind at one moment. */
export type WaitsRecord = Decoded<typeof WAITS_RECORD>;
/** The encoding of a `WaitsRecord`. */
export const WAITS_RECORD = row({
  /** In Unix milliseconds. */
  atMs: count(),
  waits: list(
    TIMED_CONDITION,
    STORED_MAX,
  ),
});

export interface StoredWaitsOptions {
  readonly records: Records;
  readonly key: string;
  readonly clock: Clock;
  /** Whether a condition is taken to have lasted while this node was down. */
  readonly countsDowntime: boolean;
}

/** A wait, by the monotonic clock. */
interface RunningWait {
  readonly sinceMs: number;
  readonly limitMs: number;
  /** Set until this session has seen its condition. */
  readonly isRestored?: true;
}

/** The waits of one kind. */
export class StoredWaits {
  readonly #options: StoredWaitsOptions;
  readonly #startMs: number;
  #waits = new Map<string, RunningWait>();
  /** The last call of `findExpired`, by both clocks. Nothing is known about the conditions since then. */
  #seen: { readonly nowMs: number; readonly wallMs: number } | undefined;
  #savedMs = -Infinity;
  /** The waits in the record as JSON, to skip writes that would change nothing. */
  #saved: string;

  /** Restores the stored waits. Raises `StoreError`. */
  constructor(options: StoredWaitsOptions) {
    const { records, key, clock, countsDowntime } = options;
    this.#options = options;
    this.#startMs = clock.nowMs();
    const bytes = readRecord(records, key);
    const { atMs = 0, waits = [] } = (bytes && tryDecode(WAITS_RECORD, bytes)) ?? {};
    this.#saved = JSON.stringify(waits);
    const downtimeMs = Math.max(0, clock.wallMs() - atMs);
    for (const { name, limitMs, elapsedMs } of waits) {
      // A quick restart was no power cut, so it earns little grace. Otherwise restarts could postpone forever.
      const graceMs = Math.min(downtimeMs, findGraceMs(limitMs));
      const countedMs = Math.min(elapsedMs + (countsDowntime ? downtimeMs : 0), limitMs - graceMs);
      this.#waits.set(name, { sinceMs: this.#startMs - countedMs, limitMs, isRestored: true });
    }
  }

  /** Starts a wait for each new condition, and ends all others. Returns the names that have reached their limit. */
  findExpired(conditions: readonly TimedCondition[]): Set<string> {
    const { clock } = this.#options;
    const nowMs = clock.nowMs();
    const before = this.#waits;
    if (nowMs - this.#startMs > RESTORED_MS) {
      for (const [name, { isRestored }] of before) if (isRestored) before.delete(name);
    }
    this.#waits = new Map(before.entries().filter(([, { isRestored }]) => isRestored));
    const expired = new Set<string>();
    let shortestMs = Infinity;
    for (const { name, limitMs, elapsedMs } of conditions) {
      // If the condition is older than this session, the downtime is unknown, so it gets the whole grace.
      const earliestMs = this.#startMs + findGraceMs(limitMs) - limitMs;
      const sinceMs = before.get(name)?.sinceMs ?? Math.max(nowMs - elapsedMs, earliestMs);
      this.#waits.set(name, { sinceMs, limitMs });
      if (nowMs - sinceMs >= limitMs) expired.add(name);
      else shortestMs = Math.min(shortestMs, limitMs);
    }
    this.#seen = { nowMs, wallMs: clock.wallMs() };
    const spacingMs = shortestMs === Infinity ? 0 : shortestMs / CHECKPOINTS.perWait;
    if (nowMs - this.#savedMs >= Math.max(CHECKPOINTS.minMs, spacingMs)) this.save();
    return expired;
  }

  /** Takes some time out of all waits. */
  postpone(ms: number): void {
    if (ms === 0) return;
    for (const [name, wait] of this.#waits) {
      this.#waits.set(name, { ...wait, sinceMs: wait.sinceMs + ms });
    }
  }

  /** Starts to store the waits. If the disk refuses them, a restart loses what has passed since the last write. */
  save(): void {
    if (this.#seen === undefined) return;
    const { records, key } = this.#options;
    const { nowMs, wallMs } = this.#seen;
    const waits = [...this.#waits].filter(([, { limitMs }]) => Number.isFinite(limitMs))
      .sort(([, a], [, b]) => a.sinceMs - b.sinceMs).slice(0, STORED_MAX)
      .map(([name, { sinceMs, limitMs }]): TimedCondition => ({
        name,
        limitMs: Math.floor(limitMs),
        // An expired wait stays the same, and so causes no further writes.
        elapsedMs: Math.floor(Math.max(0, Math.min(nowMs - sinceMs, limitMs))),
      }));
    const json = JSON.stringify(waits);
    if (json === this.#saved) return;
    this.#saved = json;
    this.#savedMs = nowMs;
    const record = { atMs: Math.max(0, Math.floor(wallMs)), waits };
    const bytes = waits.length === 0 ? undefined : encodeMessage(WAITS_RECORD, record);
    void records.put(key, bytes, { lazy: true });
  }
}

function findGraceMs(limitMs: number): number {
  return Math.min(BOOT_GRACE_MS, limitMs / 2);
}
