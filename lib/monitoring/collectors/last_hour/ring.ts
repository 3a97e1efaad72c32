/**
 * Chooses the keepers of a member by consistent hashing: they are the members that follow it on a ring. So each
 * member keeps two living members in a cluster of any size, and a join or a failure affects only its neighbours.
 * @module
 */
import { supports } from "../../../base/features.ts";
import { weightOf } from "../../../base/rendezvous.ts";
import { isUp } from "../../../model/views/read_model.ts";
import type { FleetPeer, FleetPeers } from "../members.ts";

/** The number of keepers of a member. */
export const KEEPERS = 2;

/** The members that can be keepers, in the order of the hashes of their names. */
export class KeeperRing {
  readonly #peers: FleetPeers;
  #of: readonly FleetPeer[] | undefined;
  #places: readonly { readonly name: string; readonly place: number }[] = [];

  constructor(peers: FleetPeers) {
    this.#peers = peers;
  }

  /** The `count` members that follow a member, which may be down. The first `KEEPERS` are its keepers. */
  listFollowers(member: string, count: number = KEEPERS): string[] {
    const places = this.#listPlaces();
    const own = findPlace(member);
    const first = Math.max(0, places.findIndex(({ place }) => place > own));
    const length = Math.min(count + 1, places.length);
    return Array.from({ length }, (_, index) => places[(first + index) % places.length]!.name)
      .filter((name) => name !== member).slice(0, count);
  }

  /** A suspect member keeps its place, so that packet loss does not change the keepers. */
  #listPlaces(): readonly { readonly name: string; readonly place: number }[] {
    const others = this.#peers.peers();
    if (others === this.#of) return this.#places;
    this.#of = others;
    const able = others.filter((it) => isUp(it) && it.runsGossipcheck && supports(it, "lastHour"));
    this.#places = [this.#peers.self, ...able].map(({ name }) => ({ name, place: findPlace(name) }))
      .sort((a, b) => a.place - b.place || (a.name < b.name ? -1 : 1));
    return this.#places;
  }
}

/** It is part of the protocol between nodes. */
function findPlace(name: string): number {
  return weightOf("keepers", name);
}
