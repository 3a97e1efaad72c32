/**
 * Lets the checks of network services start one after the other, so that a response time describes the server.
 * Checks that start together share the event loop, and each would also measure the handshakes of all others.
 *
 * The next check starts when the last one has ended, or when all of them only wait for their servers. So a
 * server that is slow or unreachable delays the next check by a few milliseconds.
 * @module
 */
import { onAbort } from "../../platform/on_abort.ts";
import type { Timers } from "../../platform/runtime.ts";

const TICK_MS = 2;
/** The ticks without traffic after which the checks count as waiting. One may pass in a single computation. */
const QUIET_TICKS = 2;
/** The next check starts after this many ticks in any case, since a long download is never quiet. */
const TURN_TICKS = 30;

/** The queue of the checks of one process. */
export class ProbeTurns {
  readonly #timers: Timers;
  readonly #waiting = new Set<() => void>();
  /** The check that has started last, until it ends or lets the next one start. */
  #holder: object | undefined;
  #ticks = 0;
  #quietTicks = 0;
  #cancelTick: (() => void) | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Resolves when a check may start, or if it has ended. `ended` must abort at its end. */
  take(ended: AbortSignal): Promise<void> {
    if (ended.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const start = () => resolve();
      this.#waiting.add(start);
      onAbort(ended, () => {
        if (this.#waiting.delete(start)) start();
        else if (this.#holder === start) this.#startNext();
      });
      if (this.#holder === undefined) this.#startNext();
      else this.#planTick();
    });
  }

  /** To be called when a connection has opened, or has received data. */
  noteTraffic(): void {
    this.#quietTicks = 0;
  }

  #startNext(): void {
    this.#cancelTick?.();
    this.#cancelTick = undefined;
    const [start] = this.#waiting;
    this.#holder = start;
    if (start === undefined) return;
    this.#waiting.delete(start);
    this.#ticks = 0;
    this.#quietTicks = 0;
    start();
    this.#planTick();
  }

  #planTick(): void {
    if (this.#waiting.size === 0) return;
    this.#cancelTick ??= this.#timers.after(TICK_MS, () => {
      this.#cancelTick = undefined;
      if (++this.#quietTicks > QUIET_TICKS || ++this.#ticks >= TURN_TICKS) this.#startNext();
      else this.#planTick();
    });
  }
}
