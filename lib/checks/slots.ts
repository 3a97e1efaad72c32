/**
 * A counting semaphore that its owners share: schedules and batches. A free slot goes to the owner that holds
 * the fewest, and within an owner to the caller that has waited longest.
 *
 * An owner's first slot may exceed the limit, so that the hanging callers of one owner cannot starve the
 * others. Each schedule gets that slot at once. Batches have no bound on their number, so they share
 * `SPARE_BATCH_SLOTS`. Callers without an owner never exceed the limit.
 * @module
 */
import { SPARE_BATCH_SLOTS } from "../base/limits.ts";
import { onAbort } from "../base/platform/on_abort.ts";

/** The run that needs a slot. */
export interface SlotOwner {
  /** The name of its schedule; absent for a batch. */
  readonly schedule?: string | undefined;
  /** The id of its batch. */
  readonly id?: string | undefined;
}

/** The callers of one owner. */
interface Share {
  readonly type: "schedule" | "batch" | "nobody";
  held: number;
  /** The longest waiting first. A Set keeps the order and deletes in constant time. */
  readonly waiting: Set<() => void>;
}

/** A counting semaphore whose waiting callers can give up. */
export class Slots {
  /** Negative while owners hold their first slot beyond the count. */
  #free: number;
  /** By `shareKey`: the owners that hold a slot or wait for one, in the order of their arrival. */
  readonly #shares = new Map<string, Share>();
  /** The number of schedules among them. */
  #schedules = 0;

  /** `count` is the number of slots, at least 1. */
  constructor(options: { count: number }) {
    this.#free = options.count;
  }

  /** Whether any caller gets a slot at once. */
  get free(): boolean {
    return this.#free > 0;
  }

  /** A slot that its holder takes and releases, any number of times. */
  slot(owner: SlotOwner = {}): Slot {
    return new Slot(this, owner);
  }

  /** Returns true if the caller has got a slot without a wait. It must `release` that slot. */
  tryAcquire(owner: SlotOwner = {}): boolean {
    const key = shareKey(owner);
    const share = this.#shares.get(key) ?? this.#addShare(key, owner);
    if (!this.#mayTake(share)) {
      this.#removeIfIdle(key, share);
      return false;
    }
    this.#free--;
    share.held++;
    return true;
  }

  /**
   * Resolves true when the caller has a slot, which it must `release`; false if `signal` aborts
   * first.
   */
  acquire(signal: AbortSignal, owner: SlotOwner = {}): Promise<boolean> {
    if (signal.aborted) return Promise.resolve(false);
    if (this.tryAcquire(owner)) return Promise.resolve(true);
    const key = shareKey(owner);
    const share = this.#shares.get(key) ?? this.#addShare(key, owner);
    return new Promise((resolve) => {
      const forget = onAbort(signal, () => {
        share.waiting.delete(onSlot);
        this.#removeIfIdle(key, share);
        resolve(false);
      });
      const onSlot = () => {
        forget();
        resolve(true);
      };
      share.waiting.add(onSlot);
    });
  }

  /** Releases a slot. */
  release(owner: SlotOwner = {}): void {
    const key = shareKey(owner);
    const own = this.#shares.get(key)!;
    this.#free++;
    own.held--;
    this.#removeIfIdle(key, own);
    for (let next = this.#findNext(); next !== undefined; next = this.#findNext()) {
      const [onSlot] = next.waiting;
      next.waiting.delete(onSlot!);
      this.#free--;
      next.held++;
      onSlot!();
    }
  }

  /** The waiting owner that holds the fewest slots, among those that may take one. */
  #findNext(): Share | undefined {
    let next: Share | undefined;
    for (const share of this.#shares.values()) {
      if (share.waiting.size === 0 || !this.#mayTake(share)) continue;
      if (share.held < (next?.held ?? Infinity)) next = share;
    }
    return next;
  }

  #mayTake({ type, held }: Share): boolean {
    if (this.#free > 0) return true;
    if (held > 0 || type === "nobody") return false;
    // The first slots of schedules do not use up those of the batches.
    return type === "schedule" || this.#free + this.#schedules + SPARE_BATCH_SLOTS > 0;
  }

  #addShare(key: string, { schedule, id }: SlotOwner): Share {
    const typeWithoutSchedule = id === undefined ? "nobody" : "batch";
    const type = schedule === undefined ? typeWithoutSchedule : "schedule";
    const share: Share = { type, held: 0, waiting: new Set() };
    this.#shares.set(key, share);
    if (type === "schedule") this.#schedules++;
    return share;
  }

  #removeIfIdle(key: string, { type, held, waiting }: Share): void {
    if (held > 0 || waiting.size > 0) return;
    this.#shares.delete(key);
    if (type === "schedule") this.#schedules--;
  }
}

/** No id of a batch has a space. */
function shareKey({ schedule, id = "" }: SlotOwner): string {
  return schedule === undefined ? id : `schedule ${schedule}`;
}

/** A slot that its holder can release for a while; disposing of it releases it. */
export class Slot implements Disposable {
  readonly #slots: Slots;
  readonly #owner: SlotOwner;
  #held = false;

  /** Not held yet. */
  constructor(slots: Slots, owner: SlotOwner) {
    this.#slots = slots;
    this.#owner = owner;
  }

  get isHeld(): boolean {
    return this.#held;
  }

  /** Takes it if that needs no wait. Returns whether it is held. */
  tryTake(): boolean {
    this.#held ||= this.#slots.tryAcquire(this.#owner);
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
