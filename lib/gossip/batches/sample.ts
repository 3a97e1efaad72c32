/**
 * Random samples of members.
 * @module
 */
import type { Random } from "../../base/platform/runtime.ts";
import type { Peer, PeerView } from "./types.ts";

/**
 * Chooses random alive members that run gossipcheck, except the excluded ones. If possible, at least half of
 * them are verified, so that fake members cannot stop a message.
 */
export function choosePeers(
  { peers, random }: { readonly peers: PeerView; readonly random: Random },
  count: number,
  exclude?: ReadonlySet<string>,
): Peer[] {
  const fit: Peer[] = [];
  const unverified: Peer[] = [];
  for (const peer of peers.peers()) {
    if (peer.state === "alive" && peer.runsGossipcheck && !exclude?.has(peer.name)) {
      (peer.unverified ? unverified : fit).push(peer);
    }
  }
  if (unverified.length === 0) return draw(fit, count, random);
  const verified = draw([...fit], Math.ceil(count / 2), random);
  const others = [...fit.filter((peer) => !verified.includes(peer)), ...unverified];
  return [...verified, ...draw(others, count - verified.length, random)];
}

/** `count` of the items in random order; all of them if there are fewer. */
export function sample<T>(
  items: Iterable<T>,
  count: number,
  random: Random,
): T[] {
  return draw([...items], count, random);
}

/** As `sample` (Fisher and Yates), in place: the pool becomes the sample. */
export function draw<T>(
  pool: T[],
  wanted: number,
  random: Random,
): T[] {
  const count = Math.min(wanted, pool.length);
  for (let index = 0; index < count; index++) {
    const other = index + Math.floor(random.next() * (pool.length - index));
    const drawn = pool[other] as T;
    pool[other] = pool[index] as T;
    pool[index] = drawn;
  }
  pool.length = count;
  return pool;
}
