/**
 * Typed events with any number of subscribers.
 * @module
 */

/** The events of a union whose `type` may be `Type`. */
export type EventOfType<Event extends { readonly type: string }, Type> = Event extends unknown
  ? (Type extends Event["type"] ? Event & { readonly type: Type } : never)
  : never;

/**
 * Delivers each event synchronously to the subscribers of its type, in the order in which they
 * subscribed. A subscriber must not throw.
 *
 * ```ts
 * import { assertEquals } from "@std/assert";
 * const bus = new EventBus<{ type: "started"; pid: number } | { type: "stopped" }>();
 * const pids: number[] = [];
 * const unsubscribe = bus.on("started", ({ pid }) => pids.push(pid));
 * bus.publish({ type: "started", pid: 7 });
 * bus.publish({ type: "stopped" });
 * unsubscribe();
 * bus.publish({ type: "started", pid: 8 });
 * assertEquals(pids, [7]);
 * ```
 */
export class EventBus<Event extends { readonly type: string }> {
  #subscribers: readonly { readonly type: string; readonly call: (event: Event) => void }[] = [];

  /** Subscribes to the events of one type. Returns a function that unsubscribes. */
  on<Type extends Event["type"]>(
    type: Type,
    call: (event: EventOfType<Event, Type>) => void,
  ): () => void {
    const subscriber = { type, call: call as (event: Event) => void };
    // A new array, so that a subscriber may subscribe or unsubscribe while it is called.
    this.#subscribers = [...this.#subscribers, subscriber];
    return () => {
      this.#subscribers = this.#subscribers.filter((other) => other !== subscriber);
    };
  }

  /** Calls the subscribers. */
  publish(event: Event): void {
    for (const { type, call } of this.#subscribers) {
      if (type === event.type) call(event);
    }
  }
}
