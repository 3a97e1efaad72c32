/**
 * The alerts that a receiver has refused. They remain due, but are retried separately from other alerts. An
 * alert that the receiver will never accept therefore blocks nothing.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";

/** The pause after a refusal: the first, doubled up to the longest. */
const RETRY_MS = { first: 60_000, max: 15 * 60_000 };
/** The most retries that may be refused between two pauses. */
const RETRIES_MAX = 4;

/** Decides when one sender retries which refused alerts. */
export class Refusals {
  readonly #clock: Clock;
  /** The keys of the alerts, the next to try first. */
  #keys = new Set<string>();
  /**
   * How many refused alerts are retried in one notification. A refusal halves the number, to isolate the
   * cause. It doubles when some are accepted.
   */
  #batchSize = Infinity;
  #pauseMs = 0;
  #retryAtMs = 0;
  /** The retries that were refused since the last pause. */
  #retries = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the receiver has refused an alert. */
  has(key: string): boolean {
    return this.#keys.has(key);
  }

  /** Whether it has refused each of these, so that a notification with them is a retry. */
  hasAll(keys: readonly string[]): boolean {
    return keys.every((key) => this.has(key));
  }

  /** The alerts to try now in one notification. */
  next(): string[] {
    return this.#clock.nowMs() < this.#retryAtMs ? [] : [...this.#keys].slice(0, this.#batchSize);
  }

  /** The receiver has refused a notification with these alerts, in all its forms. */
  add(keys: readonly string[]): void {
    const isFirst = this.#keys.size === 0;
    const isRetry = this.hasAll(keys);
    for (const key of keys) this.#keys.delete(key);
    for (const key of keys) this.#keys.add(key);
    // New alerts join the queue without delaying the alerts before them.
    if (!isFirst && !isRetry) return;
    this.#batchSize = Math.ceil(keys.length / 2);
    if (isRetry && ++this.#retries < Math.min(RETRIES_MAX, this.#keys.size)) return;
    this.#retries = 0;
    this.#pauseMs = Math.min(Math.max(2 * this.#pauseMs, RETRY_MS.first), RETRY_MS.max);
    this.#retryAtMs = this.#clock.nowMs() + this.#pauseMs;
  }

  /** The receiver has accepted something, so it may accept the refused alerts too. */
  retrySoon(): void {
    this.#pauseMs = 0;
    this.#retryAtMs = 0;
  }

  /** Drops the alerts that are no longer due. */
  retain(due: ReadonlySet<string>): void {
    const kept = new Set(this.#keys.values().filter((key) => due.has(key)));
    if (kept.size < this.#keys.size) this.#batchSize *= 2;
    this.#keys = kept;
  }
}
