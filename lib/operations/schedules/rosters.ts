/**
 * The _roster_, which is the current set of voters of each schedule. Rosters are in a replicated
 * map that the nodes write, separate from the signed definitions.
 *
 * A definition names the first voters, which are generation 0 of a _lineage_ of rosters. Each generation
 * agrees on the next (`succession.ts`), and the counter of the lineage's entry is the generation. If an
 * operator changes the voters, a new lineage starts. A voter that has lost its state announces that in a
 * separate entry without seats.
 * @module
 */
import { createHash } from "node:crypto";
import {
  type Codec,
  count,
  type Decoded,
  encodeMessage,
  list,
  optional,
  row,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { rendezvous } from "../../base/rendezvous.ts";
import { encodeContent, type Entry, entryOf } from "../../gossip/replication/entry.ts";
import { KEYS_MAX, type ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import type { Catalog, Schedule } from "./catalog.ts";
import { MEMBER, TOKEN, VOTERS_MAX } from "../../model/schedule_codec.ts";

const ROSTERS = "schedule_arbiters";

/** One generation of the voters of a schedule. */
export interface Roster {
  /** `LINEAGE/GENERATION`. */
  readonly id: string;
  readonly lineage: string;
  readonly generation: number;
  /** The voters, sorted by name. */
  readonly seats: readonly Seat[];
}

/** The value of an entry. `removals` and `counter` are those of the writer's definition. */
export interface StoredRoster extends Pick<Entry, "removals" | "counter"> {
  readonly seats: readonly Seat[];
}

/** A member that can be a voter. */
export interface VoterCandidate {
  readonly name: string;
  readonly ephemeral?: boolean | undefined;
}

/** One voter in a roster. */
export type Seat = Decoded<typeof SEAT>;
const SEAT = row({
  name: MEMBER,
  /** The id of the member's state; absent in generation 0, and if the member has not answered yet. */
  stateId: optional(TOKEN),
});

/** The encoding of the seats of a roster. */
export const SEATS: Codec<readonly Seat[]> = list(
  SEAT,
  VOTERS_MAX,
);

/** The encoding of a `StoredRoster`. */
export const STORED_ROSTER: Codec<StoredRoster> = row<StoredRoster>({
  removals: count(),
  counter: count(),
  seats: SEATS,
});

/** The number of votes that make a majority of the seats. */
export function quorumSize(seats: readonly unknown[]): number {
  return Math.floor(seats.length / 2) + 1;
}

/**
 * Chooses five, three or one voter. It prefers `kept`, in their order, and fills up from `others` by
 * rendezvous hashing. Ephemeral members are chosen only if there are no permanent ones. The result is sorted.
 */
export function chooseVoters(
  schedule: string,
  others: readonly VoterCandidate[],
  kept: readonly VoterCandidate[] = [],
): string[] {
  const hasPermanent = [...kept, ...others].some(({ ephemeral }) => !ephemeral);
  const names = (members: readonly VoterCandidate[]) =>
    members.filter(({ ephemeral }) => !(ephemeral && hasPermanent)).map(({ name }) => name);
  const ranked = [...new Set([...names(kept), ...rendezvous(schedule, names(others))])];
  return ranked.slice(0, [VOTERS_MAX, 3].find((size) => size <= ranked.length) ?? 1).sort();
}

export interface RostersOptions {
  /** The name of this node. */
  readonly self: string;
  readonly replication: Pick<Replication, "map">;
  readonly catalog: Pick<Catalog, "get" | "entry">;
}

/** The rosters that one node knows. */
export class Rosters {
  readonly #options: RostersOptions;
  readonly #map: ReplicatedMap;
  readonly #lineages = new WeakMap<Entry, string>();
  readonly #decoded = new WeakMap<Entry, StoredRoster | undefined>();

  /** Opens the map. Raises `StoreError` and `WireError`. */
  constructor(options: RostersOptions) {
    this.#options = options;
    this.#map = options.replication.map({
      name: ROSTERS,
      maxKeys: KEYS_MAX,
      refusal: (entry) => this.#decode(entry) ? undefined : "its value is malformed",
      isObsolete: (entry) => this.#isObsolete(entry),
    });
  }

  /** Calls back with the name of a schedule whose roster has changed. */
  onChange(listener: (schedule: string) => void): void {
    this.#map.onChange(({ key }) => listener(key.split("/")[0]!));
  }

  /** The newest roster of a schedule. It has no seats if no repair limit needs voters. */
  current(schedule: Schedule): Roster {
    const lineage = this.#lineageId(schedule);
    const entry = this.#map.get(`${schedule.name}/${lineage}`);
    const generation = entry?.counter ?? 0;
    const seats = (entry && this.#decode(entry)?.seats) ??
      schedule.definition.brakes.arbiters.map((name) => ({ name }));
    return { id: `${lineage}/${generation}`, lineage, generation, seats };
  }

  /**
   * Lists the voters that cannot vote even if they are up, because they lack the state that their seat
   * names.
   */
  stateless(schedule: Schedule): string[] {
    const { id, generation, seats } = this.current(schedule);
    return seats.filter(({ stateId }, index) =>
      generation > 0 && (!stateId || this.#map.get(`${schedule.name}/${id}/${index}`))
    ).map(({ name }) => name);
  }

  /** Publishes the next generation of a roster. Rejects if it is already published, or cannot be stored. */
  async publishNext(schedule: Schedule, roster: Roster, seats: readonly Seat[]): Promise<void> {
    await this.#put(schedule, { key: roster.lineage, counter: roster.generation + 1, seats });
  }

  /** Publishes that this node has lost the state of its seat. Rejects as `publishNext`. */
  async publishStateLoss(schedule: Schedule): Promise<void> {
    const { id, seats } = this.current(schedule);
    const index = seats.findIndex(({ name }) => name === this.#options.self);
    await this.#put(schedule, { key: `${id}/${index}`, counter: 1, seats: [] });
  }

  /**
   * Re-evaluates obsolete entries after a definition has changed, because their lineage may be current again.
   */
  reconsider(): void {
    this.#map.reconsider();
  }

  #put(
    { name, entry }: Schedule,
    { key, counter, seats }: { key: string; counter: number; seats: readonly Seat[] },
  ): Promise<Entry> {
    return this.#map.put(entryOf(encodeContent({
      collection: ROSTERS,
      key: `${name}/${key}`,
      removals: 0,
      counter,
      writer: this.#options.self,
      value: encodeMessage(STORED_ROSTER, { ...entry, seats }),
    })));
  }

  #lineageId({ entry, definition: { brakes: limits, choice } }: Schedule): string {
    const lineage = this.#lineages.get(entry) ?? createHash("sha256")
      .update(JSON.stringify([entry.removals, choice?.since ?? 0, limits.arbiters]))
      .digest("hex").slice(0, 16);
    this.#lineages.set(entry, lineage);
    return lineage;
  }

  #isObsolete(entry: Entry): boolean {
    const [name = "", lineage, generation] = entry.key.split("/");
    const { catalog } = this.#options;
    const schedule = catalog.get(name);
    if (schedule && this.#lineageId(schedule) === lineage) {
      return Number(generation) < this.current(schedule).generation;
    }
    // An entry may arrive before its definition.
    const held = catalog.entry(name);
    const written = this.#decode(entry);
    if (held === undefined || written === undefined) return false;
    return (held.removals - written.removals || held.counter - written.counter) > 0;
  }

  #decode(entry: Entry): StoredRoster | undefined {
    if (!this.#decoded.has(entry)) this.#decoded.set(entry, decodeRoster(entry));
    return this.#decoded.get(entry);
  }
}

/** Decodes an entry; `undefined` if the value is missing or malformed. */
function decodeRoster({ key, value }: Entry): StoredRoster | undefined {
  const stored = value && tryDecode(STORED_ROSTER, value);
  const names = stored?.seats.map(({ name }) => name) ?? [];
  const isValid = new Set(names).size === names.length &&
    names.length > 0 === (key.split("/").length === 2);
  return isValid ? stored : undefined;
}
