/**
 * Keeps the facts of this host up to date: memory is added to virtual machines, and distributions are
 * upgraded, while a daemon runs.
 * @module
 */
import { gatherFacts } from "../checks/probes/facts.ts";
import { errorText } from "../base/errors.ts";
import type { Facts } from "../model/facts.ts";
import type { Host } from "../base/platform/host.ts";
import type { Log, Timers } from "../base/platform/runtime.ts";
import { TimerSet } from "../base/platform/timer_set.ts";

/** The interval at which the facts are read. */
const INTERVAL_MS = 3_600_000;
/** Delay before a retry if the facts could not be read, as under load at the boot. */
const RETRY_MS = 60_000;
/** How long the start of a daemon waits for the facts; later ones are published when they come. */
const START_PATIENCE_MS = 3_000;

export interface FactWatchOptions {
  readonly host: Pick<Host, "inspect">;
  readonly timers: Timers;
  readonly log: Log;
}

/** Reads the facts of the host at once, and then every hour. */
export class FactWatch {
  readonly #options: FactWatchOptions;
  readonly #timers: TimerSet;
  readonly #known = Promise.withResolvers<void>();
  #facts: Facts = new Map();
  #changed: ((facts: Facts) => void) | undefined;

  constructor(options: FactWatchOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    this.#timers.after(START_PATIENCE_MS, this.#known.resolve);
    void this.#poll();
  }

  /** What is known now. */
  get facts(): Facts {
    return this.#facts;
  }

  /** Resolves when the facts are known, or after 3 s. Never rejects. */
  get known(): Promise<void> {
    return this.#known.promise;
  }

  /** From now on, calls back when facts have changed. */
  onChange(changed: (facts: Facts) => void): void {
    this.#changed = changed;
  }

  /** Ends the watch. */
  close(): void {
    this.#timers.close();
  }

  async #poll(): Promise<void> {
    const found = await this.#find();
    this.#known.resolve();
    if (this.#timers.closed) return;
    this.#timers.after(found === undefined ? RETRY_MS : INTERVAL_MS, () => void this.#poll());
    if (found === undefined || isEqual(found, this.#facts)) return;
    this.#facts = found;
    this.#changed?.(found);
  }

  async #find(): Promise<Facts | undefined> {
    try {
      return await gatherFacts(this.#options.host);
    } catch (error) {
      // A node that runs no actions may not start processes after its start, so keep the facts that it found
      // then.
      if (this.#facts.size > 0) return this.#facts;
      const message = `the facts of this host are not known: ${errorText(error)}`;
      this.#options.log.write("warn", "facts_unknown", message);
      return undefined;
    }
  }
}

function isEqual(some: Facts, others: Facts): boolean {
  return some.size === others.size &&
    Array.from(some).every(([name, value]) => others.get(name) === value);
}
