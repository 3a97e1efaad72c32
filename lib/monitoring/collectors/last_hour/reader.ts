/**
 * Finds the newest copy of a member that does not answer.
 * @module
 */
import { BoundedMap } from "../../../base/bounded_map.ts";
import type { Clock, Timers } from "../../../base/platform/runtime.ts";
import type { PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import { isUp } from "../../../model/views/read_model.ts";
import type { FleetPeer, FleetPeers } from "../members.ts";
import { type CopyOrigin, joinChunks, type LastHour, type LastHourReader } from "./last_hour.ts";
import { KEPT } from "./methods.ts";
import type { KeeperRing } from "./ring.ts";

/** One request reads the copies of at most this many members. */
export const READ_MEMBERS_MAX = 10;
/** The followers that are asked. A former keeper may have the only copy until it has handed it over. */
const ASKED_FOLLOWERS = 6;
/** A follower that has died with the member must not delay its page for long. */
const AGE_TIMEOUT_MS = 1_500;
/** How long the copy of a member that is down is cached, and how long any other result. */
const CACHED_MS = { down: 60_000, other: 5_000 };

export interface CopyReaderOptions extends Pick<CopyOrigin, "judge"> {
  readonly peers: FleetPeers;
  readonly ring: KeeperRing;
  readonly calls: Pick<PeerCalls, "call">;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** When a member went down, by the monotonic clock; `Infinity` if it is up. */
export function findDownSinceMs({ deadSinceMs, leftSinceMs }: FleetPeer): number {
  return deadSinceMs ?? leftSinceMs ?? Infinity;
}

/** Reads copies from keepers. */
export class CopyReader {
  readonly #options: CopyReaderOptions;
  readonly #cache = new BoundedMap<string, Promise<LastHour | undefined>>({
    max: READ_MEMBERS_MAX,
  });

  constructor(options: CopyReaderOptions) {
    this.#options = options;
  }

  /** Prefers the members that went down last, and skips those that were already down at `sinceMs`. */
  readonly read: LastHourReader = async (members, { sinceMs = -Infinity } = {}) => {
    const { peers, clock } = this.#options;
    const earliestMs = sinceMs - clock.wallMs() + clock.nowMs();
    const chosen = members.flatMap((name) => peers.peer(name) ?? [])
      .filter((peer) => findDownSinceMs(peer) >= earliestMs)
      .sort((a, b) => findDownSinceMs(b) - findDownSinceMs(a) || 0).slice(0, READ_MEMBERS_MAX);
    const hours = await Promise.all(chosen.map(({ name }) => this.readOne(name)));
    return new Map(chosen.flatMap(({ name }, index) => hours[index] ? [[name, hours[index]]] : []));
  };

  /** The last hour of a member; undefined if no keeper answers with a copy. Never rejects. */
  readOne(member: string): Promise<LastHour | undefined> {
    const { peers, timers } = this.#options;
    const cached = this.#cache.get(member);
    if (cached !== undefined) return cached;
    const fetched: Promise<LastHour | undefined> = this.#fetch(member).then((hour) => {
      timers.after(hour && !isUp(peers.peer(member)) ? CACHED_MS.down : CACHED_MS.other, () => {
        if (this.#cache.get(member) === fetched) this.#cache.delete(member);
      });
      return hour;
    });
    this.#cache.set(member, fetched);
    return fetched;
  }

  /** Drops what is cached of one member, or of all. */
  invalidate(member?: string): void {
    if (member === undefined) this.#cache.clear();
    else this.#cache.delete(member);
  }

  async #fetch(member: string): Promise<LastHour | undefined> {
    const { ring, calls, clock, judge } = this.#options;
    const asked = ring.listFollowers(member, ASKED_FOLLOWERS).map(async (keeper) => {
      const result = await calls.call(keeper, KEPT, { member, withChunks: false }, AGE_TIMEOUT_MS);
      const copy = result.ok ? result.response.copy : undefined;
      return copy ? [{ keeper, atMs: Math.max(0, Math.floor(clock.wallMs() - copy.ageMs)) }] : [];
    });
    for (
      const { keeper, atMs } of (await Promise.all(asked)).flat().sort((a, b) => b.atMs - a.atMs)
    ) {
      const result = await calls.call(keeper, KEPT, { member, withChunks: true });
      const copy = result.ok ? result.response.copy : undefined;
      const hour = copy && joinChunks(copy.chunks, { member, atMs, judge });
      if (hour) return hour;
    }
    return undefined;
  }
}
