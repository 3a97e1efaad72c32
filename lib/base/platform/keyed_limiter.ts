/**
 * A semaphore for operations that may hang: limits how many run at once, allows one for each key (a
 * path or a host name), and counts those that have stalled separately.
 * @module
 */

/** Limits of `KeyedLimiter`. */
export interface Limits {
  /** Maximum number of operations that have not stalled. */
  readonly active: number;
  /** Maximum number of all operations. */
  readonly total: number;
}

/** How to wait for a permit. */
export interface AcquireOptions {
  /** If it aborts, the caller no longer waits. */
  readonly signal: AbortSignal;
  /**
   * Also give up if the operation on this key has stalled, or if stalled operations have taken all permits.
   */
  readonly unlessStalled?: boolean;
  /** Ends the operation, if it has stalled and others need its permit. */
  readonly evict?: () => void;
}

interface Permit {
  stalled: boolean;
  evict?: (() => void) | undefined;
}

interface Waiter extends AcquireOptions {
  readonly key: string;
  readonly decide: (got: boolean) => void;
}

/**
 * Each running operation has a permit. Callers get permits in order of arrival. The exception is a path near
 * a stalled path, which goes last because it may be on the same file system.
 */
export class KeyedLimiter {
  readonly #limits: Limits;
  /** In the order of their start. */
  readonly #permits = new Map<string, Permit>();
  readonly #waiters = new Set<Waiter>();
  #stalled = 0;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  /** Number of operations that have stalled and not ended. */
  get stalled(): number {
    return this.#stalled;
  }

  /**
   * Resolves true when the caller holds the permit of `key`, which it must `release`; false if it
   * gave up.
   */
  acquire(key: string, options: AcquireOptions): Promise<boolean> {
    return new Promise((resolve) => {
      const decide = (got: boolean) => {
        options.signal.removeEventListener("abort", onAbort);
        this.#waiters.delete(waiter);
        resolve(got);
      };
      const onAbort = () => decide(false);
      const waiter = { ...options, key, decide };
      if (options.signal.aborted) return resolve(false);
      this.#waiters.add(waiter);
      this.#dispatch(waiter);
      if (this.#waiters.has(waiter)) options.signal.addEventListener("abort", onAbort);
    });
  }

  /** Takes a permit for `key` if one is free and no caller waits; returns whether it did. */
  tryAcquire(key: string): boolean {
    const { active, total } = this.#limits;
    const { size } = this.#permits;
    const isFree = size < total && size - this.#stalled < active && !this.#permits.has(key);
    if (!isFree || this.#waiters.size > 0) return false;
    this.#permits.set(key, { stalled: false });
    return true;
  }

  /** Marks the operation on `key` as stalled; it no longer counts as active. */
  stall(key: string): void {
    const permit = this.#permits.get(key);
    if (permit === undefined || permit.stalled) return;
    permit.stalled = true;
    this.#stalled++;
    this.#dispatchAll();
  }

  /** Ends the operation on `key`. */
  release(key: string): void {
    if (this.#permits.get(key)?.stalled) this.#stalled--;
    this.#permits.delete(key);
    this.#dispatchAll();
  }

  #dispatchAll(): void {
    const waiters = [...this.#waiters];
    if (this.#stalled > 0) {
      const stalled = [...this.#permits].filter(([, permit]) => permit.stalled).map(([key]) => key);
      const nearness = new Map(
        waiters.map((
          waiter,
        ) => [waiter, Math.max(...stalled.map((key) => commonParts(key, waiter.key)))]),
      );
      waiters.sort((a, b) => (nearness.get(a) ?? 0) - (nearness.get(b) ?? 0));
    }
    for (const waiter of waiters) this.#dispatch(waiter);
  }

  #dispatch(waiter: Waiter): void {
    const { active, total } = this.#limits;
    const permit = this.#permits.get(waiter.key);
    if (waiter.unlessStalled && (permit?.stalled || this.#stalled >= total)) {
      return waiter.decide(false);
    }
    if (permit !== undefined || this.#permits.size - this.#stalled >= active) return;
    if (this.#permits.size >= total) return this.#evictOldest();
    this.#permits.set(waiter.key, { stalled: false, evict: waiter.evict });
    waiter.decide(true);
  }

  /**
   * Ends the oldest stalled operation. Its permit becomes free later, when the operation has actually ended.
   */
  #evictOldest(): void {
    for (const permit of this.#permits.values()) {
      if (!permit.stalled || permit.evict === undefined) continue;
      const { evict } = permit;
      permit.evict = undefined;
      return evict();
    }
  }
}

/** Number of leading parts that two paths have in common. */
function commonParts(one: string, other: string): number {
  const a = one.split("/");
  const b = other.split("/");
  const end = a.findIndex((part, index) => part !== b[index]);
  return end === -1 ? a.length : end;
}
