/**
 * A counting semaphore: limits how many callers hold a slot at once, first come first served.
 * @module
 */
import { onAbort } from "../runtime/on_abort.ts";

/** A counting semaphore whose waiting callers can give up. */
export class Slots {
  #free: number;
  /**
   * Waiting callers, the longest waiting first. A Set keeps the order and deletes in constant time.
   */
  readonly #waiting = new Set<() => void>();

  /** `count` is the number of slots, at least 1. */
  constructor(options: { count: number }) {
    this.#free = options.count;
  }

  /** Whether a caller gets a slot at once. */
  get free(): boolean {
    return this.#free > 0;
  }

  /** A slot that its holder takes and releases, any number of times. */
  slot(): Slot {
    return new Slot(this);
  }

  /**
   * Resolves true when the caller has a slot, which it must `release`; false if `signal` aborts
   * first.
   */
  acquire(signal: AbortSignal): Promise<boolean> {
    if (signal.aborted) return Promise.resolve(false);
    if (this.#free > 0) {
      this.#free--;
      return Promise.resolve(true);
    }
    return new Promise((resolve) => {
      const forget = onAbort(signal, () => {
        this.#waiting.delete(onSlot);
        resolve(false);
      });
      const onSlot = () => {
        forget();
        resolve(true);
      };
      this.#waiting.add(onSlot);
    });
  }

  /** Releases a slot; the longest waiting caller gets it. */
  release(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#free++;
      return;
    }
    this.#waiting.delete(next);
    next();
  }
}

/** A slot that its holder can release for a while; disposing of it releases it. */
export class Slot implements Disposable {
  readonly #slots: Slots;
  #held = false;

  /** Not held yet. */
  constructor(slots: Slots) {
    this.#slots = slots;
  }

  /** Resolves true when it is held, false if `signal` aborts first. */
  async take(signal: AbortSignal): Promise<boolean> {
    this.#held ||= await this.#slots.acquire(signal);
    return this.#held;
  }

  /** Releases it, if it is held. */
  release(): void {
    if (this.#held) this.#slots.release();
    this.#held = false;
  }

  /** Releases it, if it is held. */
  [Symbol.dispose](): void {
    this.release();
  }
}
