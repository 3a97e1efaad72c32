/**
 * The priority of a reboot that waits for other changes. Without it, overlapping commands would keep the reboot
 * waiting for ever.
 *
 * Invariants:
 * - Later batches wait only after the reboot has waited for `PRIORITY_AFTER_MS`, and for at most
 *   `PRIORITY_MAX_MS`.
 * - They do not wait while the reboot awaits another program, which one of them may be meant to end.
 * - They do not wait again while a change runs that has outlasted their last wait, since that would not help.
 * @module
 */
import type { Clock, Timers } from "../../base/platform/runtime.ts";

/** Until then, batches overtake a waiting reboot, so that an operator can end what it waits for. */
export const PRIORITY_AFTER_MS = 45_000;
/** The longest time for which a waiting reboot blocks later batches. */
export const PRIORITY_MAX_MS: number = 5 * 60_000;

export interface RebootPriorityOptions {
  readonly clock: Pick<Clock, "nowMs">;
  readonly timers: Timers;
  /** The changes that are running, at any time. */
  readonly running: ReadonlySet<object>;
  /** Called when later batches may start again. */
  readonly onLifted: () => void;
}

/** The priority of one reboot. */
export class RebootPriority {
  readonly #options: RebootPriorityOptions;
  /** Since when the reboot has waited without priority. */
  #sinceMs: number | undefined;
  /** The changes that were running when the priority last ran out. */
  #outlasting: readonly object[] = [];
  /** Present from the first moment of priority until it runs out. */
  #cancelLimit: (() => void) | undefined;
  #isInForce = false;

  constructor(options: RebootPriorityOptions) {
    this.#options = options;
  }

  /** Whether later batches must wait now. */
  get isInForce(): boolean {
    return this.#isInForce;
  }

  /** Call this whenever the reboot finds that changes are running. Returns whether it has waited long enough. */
  noteWait(): boolean {
    const { clock, running } = this.#options;
    if (this.#outlasting.some((change) => running.has(change))) return false;
    this.#sinceMs ??= clock.nowMs();
    return clock.nowMs() - this.#sinceMs >= PRIORITY_AFTER_MS;
  }

  /** Makes later batches wait, unless the priority has run out since `noteWait`. */
  enforce(): void {
    if (this.#sinceMs === undefined) return;
    this.#isInForce = true;
    this.#cancelLimit ??= this.#options.timers.after(PRIORITY_MAX_MS, () => this.end());
  }

  /** Lets later batches start, until the next `enforce`. */
  lift(): void {
    if (!this.#isInForce) return;
    this.#isInForce = false;
    this.#options.onLifted();
  }

  /** Ends the priority. The reboot must wait anew to get it again. */
  end(): void {
    this.#cancelLimit?.();
    this.#cancelLimit = undefined;
    this.#sinceMs = undefined;
    this.#outlasting = [...this.#options.running];
    this.lift();
  }
}
