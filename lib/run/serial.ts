/**
 * Queues of actions that must not run together: one queue for each name, first come first served.
 * @module
 */

/** The queues of one node, by the `serial` of the checks. A queue exists as long as it is in use. */
export class SerialQueues {
  readonly #queues = new Map<string, Set<SerialPlace>>();

  /** Takes the last place in the queue of a name; the caller must `leave` it. */
  enter(name: string): SerialPlace {
    const queue = this.#queues.get(name) ?? new Set();
    this.#queues.set(name, queue);
    const place = new SerialPlace((left) => {
      const [first] = queue;
      queue.delete(left);
      if (queue.size === 0) this.#queues.delete(name);
      const [next] = queue;
      if (first === left) next?.reach();
    });
    queue.add(place);
    if (queue.size === 1) place.reach();
    return place;
  }

  /** Number of names that are in use. */
  get size(): number {
    return this.#queues.size;
  }
}

/** One place in a queue. Its holder's turn comes when all before it have left. */
export class SerialPlace {
  readonly #leave: (place: SerialPlace) => void;
  readonly #turn = Promise.withResolvers<true>();
  #first = false;

  /** Only `SerialQueues` makes places. */
  constructor(leave: (place: SerialPlace) => void) {
    this.#leave = leave;
  }

  /** Whether it is the first in its queue. */
  get first(): boolean {
    return this.#first;
  }

  /** Resolves true when it is the first in its queue, false if `signal` aborts before. */
  async turn(signal: AbortSignal): Promise<boolean> {
    if (this.#first) return true;
    if (signal.aborted) return false;
    const aborted = Promise.withResolvers<false>();
    const onAbort = () => aborted.resolve(false);
    signal.addEventListener("abort", onAbort, { once: true });
    try {
      return await Promise.race([this.#turn.promise, aborted.promise]);
    } finally {
      signal.removeEventListener("abort", onAbort);
    }
  }

  /** Leaves the queue, also before its turn; the next in the queue may then be the first. */
  leave(): void {
    this.#leave(this);
  }

  /** To be called by the queue when it is the first. */
  reach(): void {
    this.#first = true;
    this.#turn.resolve(true);
  }
}
