/**
 * Queues of work that must not run together: one queue for each key, first come first served.
 * @module
 */
import { onAbort } from "../../base/platform/on_abort.ts";

/** One entry in a queue. */
export interface KeyedEntry<Owner extends object = object> {
  /** Whether its turn has come. */
  readonly isReady: boolean;
  /** The owner at the front of the queue. */
  readonly first: Owner | undefined;
  /** Resolves true when its turn has come, and false if `signal` aborts before. */
  wait(signal: AbortSignal): Promise<boolean>;
  /** Leaves the queue, also before its turn. */
  leave(): void;
}

/** Selects the owners that may proceed. `owners` are all owners in a queue, in the order of their arrival. */
export type SelectReady<Owner> = (owners: IteratorObject<Owner>) => Iterable<Owner>;

/** The queues of one kind of work. A queue exists as long as it is in use. */
export class KeyedQueues<Owner extends object = object> {
  /** For each key and owner: the callback that starts the owner's turn. */
  readonly #queues = new Map<string, Map<Owner, () => void>>();
  readonly #selectReady: SelectReady<Owner>;

  /** By default, only the first owner in each queue may proceed. */
  constructor(selectReady: SelectReady<Owner> = (owners) => owners.take(1)) {
    this.#selectReady = selectReady;
  }

  /** Joins the end of the queue for a key. The caller must call `leave` on the result. */
  enter(key: string, owner: Owner = {} as Owner): KeyedEntry<Owner> {
    const queue = this.#queues.get(key) ?? new Map<Owner, () => void>();
    this.#queues.set(key, queue);
    const advance = () => {
      for (const ready of this.#selectReady(queue.keys())) queue.get(ready)!();
    };
    const turn = Promise.withResolvers<void>();
    const entry = {
      isReady: false,
      get first() {
        return queue.keys().next().value;
      },
      async wait(signal: AbortSignal) {
        if (entry.isReady || signal.aborted) return entry.isReady;
        const aborted = Promise.withResolvers<boolean>();
        const forget = onAbort(signal, () => aborted.resolve(false));
        const isReady = await Promise.race([turn.promise.then(() => true), aborted.promise]);
        forget();
        return isReady;
      },
      leave: () => {
        if (!queue.delete(owner)) return;
        if (queue.size === 0) this.#queues.delete(key);
        advance();
      },
    };
    queue.set(owner, () => {
      entry.isReady = true;
      turn.resolve();
    });
    advance();
    return entry;
  }

  /** The number of keys that are in use. */
  get size(): number {
    return this.#queues.size;
  }
}
