/**
 * Reads the collectors, and merges their summaries. It caches them while it is in use, and asks only for what
 * is new.
 * @module
 */
import { encodeMessage } from "../../base/msgpack_codec.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import { SUMMARY } from "./codec.ts";
import { type Held, heldOf } from "./collector.ts";
import type { FleetPeers } from "./members.ts";
import { type Cursor, READ } from "./methods.ts";
import { NO_SUMMARY } from "./standing.ts";

/** After one collector has answered, the others have this long. */
const GRACE_MS = 200;
/** The copy is dropped if nobody reads it for this long. */
const IDLE_MS = 5 * 60_000;
/** A collector with more pages than this counts as not answering. */
const PAGES_MAX = 4_000;

export interface ReaderOptions {
  readonly peers: FleetPeers;
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** The newest summary of each member, and the collectors that have answered. */
export interface Reading {
  readonly summaries: ReadonlyMap<string, Held>;
  readonly answered: readonly string[];
}

/** One node's cached copy of the summaries. */
export class Reader {
  readonly #options: ReaderOptions;
  #summaries = new Map<string, Held>();
  readonly #cursors = new Map<string, Cursor>();
  readonly #pulls = new Map<string, Promise<boolean>>();
  #cancelDrop = () => {};

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  /** Brings the copy up to date. A collector that is down delays that only by `GRACE_MS`. */
  async read(collectors: readonly string[]): Promise<Reading> {
    const { peers, timers } = this.#options;
    this.#cancelDrop();
    this.#cancelDrop = timers.after(IDLE_MS, () => {
      this.#summaries = new Map();
      this.#cursors.clear();
    });
    const answered = new Set<string>();
    const enough = Promise.withResolvers<void>();
    const pulls = collectors.map(async (name) => {
      const pull = this.#pulls.get(name) ??
        this.#pull(name).finally(() => this.#pulls.delete(name));
      this.#pulls.set(name, pull);
      if (!await pull) return;
      answered.add(name);
      // This node's own answer does not start the grace period: it always comes, even if the node is cut off
      // or has only just become a collector.
      if (name !== peers.self.name) timers.after(GRACE_MS, enough.resolve);
    });
    await Promise.race([Promise.all(pulls), enough.promise]);
    for (const known of [this.#summaries, this.#cursors]) {
      for (const name of known.keys()) if (peers.peer(name) === undefined) known.delete(name);
    }
    return { summaries: this.#summaries, answered: collectors.filter((c) => answered.has(c)) };
  }

  async #pull(collector: string): Promise<boolean> {
    const { calls, clock } = this.#options;
    for (let page = 0; page < PAGES_MAX; page++) {
      const from = this.#cursors.get(collector) ?? { session: "", revision: 0 };
      const result = await calls.call(collector, READ, from);
      if (!result.ok) return false;
      const { collected, cursor, more } = result.response;
      for (const each of collected) this.#merge(heldOf(each, clock.nowMs()));
      this.#cursors.set(collector, cursor);
      if (!more) return true;
    }
    return false;
  }

  #merge(held: Held): void {
    const before = this.#summaries.get(held.name);
    if (before === undefined) return void this.#summaries.set(held.name, held);
    const [kept, other] = this.#isNewer(held, before) ? [held, before] : [before, held];
    if (kept.session !== other.session) return void this.#summaries.set(held.name, kept);
    // A restarted collector marks its summaries as expired. That says nothing about the member, so keep the
    // longer validity.
    const untilMs = isEmpty(kept) ? kept.untilMs : Math.max(kept.untilMs, other.untilMs);
    const isRestored = kept.isRestored && other.isRestored;
    // The status is cached by object identity.
    const isSame = untilMs === kept.untilMs && isRestored === kept.isRestored;
    this.#summaries.set(held.name, isSame ? kept : { ...kept, untilMs, isRestored });
  }

  /**
   * Compares two summaries. The member's current session wins, unless the other session is a later one that
   * this node's membership does not know yet.
   */
  #isNewer(held: Held, before: Held): boolean {
    if (held.session === before.session) return held.sequence > before.sequence;
    const peer = this.#options.peers.peer(held.name);
    if (held.session === peer?.session) return true;
    if (before.session === peer?.session && held.untilMs <= before.untilMs) return false;
    return held.heardAtMs > before.heardAtMs;
  }
}

/** Whether a summary has the form `empty`. Any content makes the encoding longer. */
function isEmpty({ summary }: Held): boolean {
  return summary.length <= encodeMessage(SUMMARY, NO_SUMMARY).length;
}
