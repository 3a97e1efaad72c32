/**
 * Limits how many operations run at once, one for each path, and keeps those that do not end apart
 * from those that do.
 * @module
 */

/** Limits of `Lanes`. */
export interface LaneLimits {
  /** Maximum number of operations that have not stalled. */
  readonly active: number;
  /** Maximum number of all operations. */
  readonly total: number;
}

/** How to wait for a lane. */
export interface LaneOptions {
  /** If it aborts, the caller no longer waits. */
  readonly signal: AbortSignal;
  /**
   * Gives up also if the operation on this path, or as many operations as there may be, have
   * stalled.
   */
  readonly unlessStalled?: boolean;
  /** Ends the operation, if it has stalled and others need its lane. */
  readonly evict?: () => void;
}

interface Lane {
  stalled: boolean;
  evict?: (() => void) | undefined;
}

interface Waiter extends LaneOptions {
  readonly path: string;
  readonly decide: (got: boolean) => void;
}

/**
 * A lane is held by one operation on a path. Waiting ones get it in their order, but the nearer a
 * path is to one that has stalled, the later: it may be on the same file system.
 */
export class Lanes {
  readonly #limits: LaneLimits;
  /** In the order of their start. */
  readonly #lanes = new Map<string, Lane>();
  readonly #waiters = new Set<Waiter>();
  #stalled = 0;

  /** Starts with no lane held. */
  constructor(limits: LaneLimits) {
    this.#limits = limits;
  }

  /** Number of operations that have stalled and not ended. */
  get stalled(): number {
    return this.#stalled;
  }

  /**
   * Resolves true when the caller holds the lane of `path`, which it must `release`; false if it
   * gave up.
   */
  acquire(path: string, options: LaneOptions): Promise<boolean> {
    return new Promise((resolve) => {
      const decide = (got: boolean) => {
        options.signal.removeEventListener("abort", onAbort);
        this.#waiters.delete(waiter);
        resolve(got);
      };
      const onAbort = () => decide(false);
      const waiter = { ...options, path, decide };
      if (options.signal.aborted) return resolve(false);
      this.#waiters.add(waiter);
      this.#dispatch(waiter);
      if (this.#waiters.has(waiter)) options.signal.addEventListener("abort", onAbort);
    });
  }

  /** Takes a place for `path` if one is free and no caller waits; returns whether it did. */
  tryAcquire(path: string): boolean {
    const { active, total } = this.#limits;
    const { size } = this.#lanes;
    const isFree = size < total && size - this.#stalled < active && !this.#lanes.has(path);
    if (!isFree || this.#waiters.size > 0) return false;
    this.#lanes.set(path, { stalled: false });
    return true;
  }

  /** Whether the operation on `path` has stalled. */
  hasStalled(path: string): boolean {
    return this.#lanes.get(path)?.stalled ?? false;
  }

  /** Says that the operation on `path` has stalled; it no longer counts as active. */
  stall(path: string): void {
    const lane = this.#lanes.get(path);
    if (lane === undefined || lane.stalled) return;
    lane.stalled = true;
    this.#stalled++;
    this.#dispatchAll();
  }

  /** Ends the operation on `path`. */
  release(path: string): void {
    if (this.#lanes.get(path)?.stalled) this.#stalled--;
    this.#lanes.delete(path);
    this.#dispatchAll();
  }

  #dispatchAll(): void {
    const waiters = [...this.#waiters];
    if (this.#stalled > 0) {
      const stalled = [...this.#lanes].filter(([, lane]) => lane.stalled).map(([path]) => path);
      const nearness = new Map(
        waiters.map((waiter) => [waiter, Math.max(...stalled.map((path) => common(path, waiter)))]),
      );
      waiters.sort((a, b) => (nearness.get(a) ?? 0) - (nearness.get(b) ?? 0));
    }
    for (const waiter of waiters) this.#dispatch(waiter);
  }

  #dispatch(waiter: Waiter): void {
    const { active, total } = this.#limits;
    const lane = this.#lanes.get(waiter.path);
    if (waiter.unlessStalled && (lane?.stalled || this.#stalled >= total)) {
      return waiter.decide(false);
    }
    if (lane !== undefined || this.#lanes.size - this.#stalled >= active) return;
    if (this.#lanes.size >= total) return this.#evictOldest();
    this.#lanes.set(waiter.path, { stalled: false, evict: waiter.evict });
    waiter.decide(true);
  }

  /** Its lane is free when the operation has ended, which takes longer than this call. */
  #evictOldest(): void {
    for (const lane of this.#lanes.values()) {
      if (!lane.stalled || lane.evict === undefined) continue;
      const { evict } = lane;
      lane.evict = undefined;
      return evict();
    }
  }
}

/** Number of leading parts that two paths have in common. */
function common(stalled: string, { path }: Waiter): number {
  const [a, b] = [stalled.split("/"), path.split("/")];
  const end = a.findIndex((part, index) => part !== b[index]);
  return end === -1 ? a.length : end;
}
