/**
 * Caches the answers about availability, each of which costs a call to every member.
 * @module
 */
import type { Timers } from "../../base/platform/runtime.ts";
import type { Availability, AvailabilityQuery } from "../../model/views/availability.ts";
import type { FleetPeers } from "./members.ts";

/** An answer is cached for this long per member. */
const KEPT_MS_PER_MEMBER = 100;

/** The pending and the recent answers, by their queries. */
export class AvailabilityCache {
  readonly #peers: FleetPeers;
  readonly #timers: Timers;
  readonly #answers = new Map<string, Promise<Availability>>();

  constructor(peers: FleetPeers, timers: Timers) {
    this.#peers = peers;
    this.#timers = timers;
  }

  /** Returns the cached answer, or else that of `gather`. */
  get(query: AvailabilityQuery, gather: () => Promise<Availability>): Promise<Availability> {
    const key = JSON.stringify([query.period, query.schedule, query.check, query.target]);
    const known = this.#answers.get(key);
    if (known !== undefined) return known;
    const gathered = gather();
    this.#answers.set(key, gathered);
    const keptMs = this.#peers.peers().length * KEPT_MS_PER_MEMBER;
    const evict = () => this.#timers.after(keptMs, () => this.#answers.delete(key));
    gathered.then(evict, evict);
    return gathered;
  }
}
