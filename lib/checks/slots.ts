/**
 * A counting semaphore with first-come, first-served order.
 *
 * Callers may name an owner, such as their schedule. Each owner gets its first slot immediately, even beyond
 * the limit, so that hanging callers of one owner cannot starve the others.
 * @module
 */
import { onAbort } from "../base/platform/on_abort.ts";

/** The callers of one owner. */
interface Share {
  held: number;
  /** The longest waiting first. A Set keeps the order and deletes in constant time. */
  readonly waiting: Set<() => void>;
}

/** A counting semaphore whose waiting callers can give up. */
export class Slots {
  /** Negative while owners hold their first slot beyond the count. */
  #free: number;
  /** The owners that hold a slot. */
  readonly #shares = new Map<string, Share>();

  /** `count` is the number of slots, at least 1. */
  constructor(options: { count: number }) {
    this.#free = options.count;
  }

  /** Whether any caller gets a slot at once. */
  get free(): boolean {
    return this.#free > 0;
  }

  /** A slot that its holder takes and releases, any number of times. */
  slot(owner?: string): Slot {
    return new Slot(this, owner);
  }

  /**
   * Resolves true when the caller has a slot, which it must `release`; false if `signal` aborts
   * first.
   */
  acquire(signal: AbortSignal, owner = ""): Promise<boolean> {
    if (signal.aborted) return Promise.resolve(false);
    const share = this.#shares.get(owner) ?? { held: 0, waiting: new Set() };
    this.#shares.set(owner, share);
    if (this.#free > 0 || share.held === 0) {
      this.#free--;
      share.held++;
      return Promise.resolve(true);
    }
    return new Promise((resolve) => {
      const forget = onAbort(signal, () => {
        share.waiting.delete(onSlot);
        resolve(false);
      });
      const onSlot = () => {
        forget();
        resolve(true);
      };
      share.waiting.add(onSlot);
    });
  }

  /** Releases a slot. It goes to the longest-waiting caller of the owner that holds the fewest slots. */
  release(owner = ""): void {
    const own = this.#shares.get(owner)!;
    this.#free++;
    if (--own.held === 0 && own.waiting.size === 0) this.#shares.delete(owner);
    let next: Share | undefined;
    for (const share of this.#shares.values()) {
      if (share.waiting.size > 0 && share.held < (next?.held ?? Infinity)) next = share;
    }
    if (next === undefined || (this.#free <= 0 && next.held > 0)) return;
    const [onSlot] = next.waiting;
    next.waiting.delete(onSlot!);
    this.#free--;
    next.held++;
    onSlot!();
  }
}

/** A slot that its holder can release for a while; disposing of it releases it. */
export class Slot implements Disposable {
  readonly #slots: Slots;
  readonly #owner: string | undefined;
  #held = false;

  /** Not held yet. */
  constructor(slots: Slots, owner?: string) {
    this.#slots = slots;
    this.#owner = owner;
  }

  get isHeld(): boolean {
    return this.#held;
  }

  /** Resolves true when it is held, false if `signal` aborts first. */
  async take(signal: AbortSignal): Promise<boolean> {
    this.#held ||= await this.#slots.acquire(signal, this.#owner);
    return this.#held;
  }

  /** Releases it, if it is held. */
  release(): void {
    if (this.#held) this.#slots.release(this.#owner);
    this.#held = false;
  }

  /** Releases it, if it is held. */
  [Symbol.dispose](): void {
    this.release();
  }
}
