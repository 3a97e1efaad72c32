/**
 * Decides whether this node votes as a voter, and stores its votes in the choice of the next voters.
 * This is the acceptor of Paxos (`succession.ts`).
 * @module
 */
import { count, decodeMessage, encodeMessage, optional, row } from "../../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { Random } from "../../base/platform/runtime.ts";
import { type CallScope, PROPOSAL, type Proposal, type SealRequest } from "./voter_calls.ts";
import type { Catalog, Schedule } from "./catalog.ts";
import { TOKEN } from "../../model/schedule_codec.ts";
import type { Roster, Rosters } from "./rosters.ts";

const STATE_ID = "id";

/** An acceptor's state: it grants no more leases in a generation, and has promised this ballot. */
export interface Seal
  extends Pick<Roster, "lineage" | "generation">, Pick<SealRequest, "ballot" | "attempt"> {
  readonly accepted?: Proposal | undefined;
}

const SEAL_RECORD = row<Seal>({
  lineage: TOKEN,
  generation: count(),
  ballot: count(),
  attempt: TOKEN,
  accepted: optional(PROPOSAL),
});

export interface SeatsOptions {
  /** The name of this node. */
  readonly self: string;
  readonly catalog: Pick<Catalog, "get">;
  readonly rosters: Pick<Rosters, "current">;
  readonly records: OpenRecords;
  readonly random: Random;
}

/** The seats of one node. */
export class Seats {
  readonly #options: SeatsOptions;
  readonly #idRecords: Records;
  readonly #sealRecords: Records;
  /** The stored seals, by schedule. */
  readonly #seals = new Map<string, Seal>();
  /** The random id of this node's state. If the node loses its stored leases, it loses this id too. */
  #stateId: Uint8Array | undefined;

  /** Raises `StoreError` and `WireError`. */
  constructor(options: SeatsOptions) {
    this.#options = options;
    this.#idRecords = options.records("schedules.state");
    this.#sealRecords = options.records("schedules.seals");
    this.#stateId = this.#idRecords.list()[0]?.[1];
    for (const [name, bytes] of this.#sealRecords.list()) {
      this.#seals.set(name, decodeMessage(bytes, { codec: SEAL_RECORD, what: "a stored seal" }));
    }
  }

  /** Stores the id of this node's state and resolves with it; with `undefined` if the disk fails. */
  async stateId(): Promise<string | undefined> {
    this.#stateId ??= this.#options.random.bytes(8);
    const id = this.#stateId;
    return await this.#idRecords.put(STATE_ID, id) ? undefined : id.toHex();
  }

  /** Returns the schedule of a call if this node has the caller's version, epoch and roster. */
  matchingSchedule({ schedule: name, version, epoch, roster }: CallScope): Schedule | undefined {
    const schedule = this.#options.catalog.get(name);
    if (schedule?.entry.hash !== version || schedule.epoch !== epoch) return undefined;
    return this.#options.rosters.current(schedule).id === roster ? schedule : undefined;
  }

  /** Whether this node is a voter of a schedule, and still has the state that its seat names. */
  isVoter(schedule: Schedule): boolean {
    const { generation, seats } = this.#options.rosters.current(schedule);
    const seat = seats.find(({ name }) => name === this.#options.self);
    if (seat === undefined || generation === 0) return seat !== undefined;
    return seat.stateId !== undefined && seat.stateId === this.#stateId?.toHex();
  }

  /** Returns the seal of the current roster, or of a later roster that this node has lost in a crash. */
  currentSeal(schedule: Schedule): Seal | undefined {
    const { lineage, generation } = this.#options.rosters.current(schedule);
    const seal = this.#seals.get(schedule.name);
    return seal?.lineage === lineage && seal.generation >= generation ? seal : undefined;
  }

  /** Seals the current roster at once. Resolves with whether the promise is made and durable. */
  async promise(schedule: Schedule, { ballot, attempt }: SealRequest): Promise<boolean> {
    const seal = this.currentSeal(schedule);
    if (seal !== undefined && ballot <= seal.ballot && attempt !== seal.attempt) return false;
    return await this.#store(schedule, { ballot, attempt, accepted: seal?.accepted });
  }

  /** Resolves with whether a proposal is accepted and durable. */
  async accept(schedule: Schedule, accepted: Proposal): Promise<boolean> {
    const seal = this.currentSeal(schedule);
    return seal?.ballot === accepted.ballot && await this.#store(schedule, { ...seal, accepted });
  }

  /** Deletes the seals of schedules that were removed, or got other voters from an operator. */
  prune(): void {
    const { catalog, rosters } = this.#options;
    for (const [name, { lineage }] of this.#seals) {
      const schedule = catalog.get(name);
      if (schedule && rosters.current(schedule).lineage === lineage) continue;
      this.#seals.delete(name);
      void this.#sealRecords.put(name, undefined, { lazy: true });
    }
  }

  async #store(schedule: Schedule, vote: Omit<Seal, "lineage" | "generation">): Promise<boolean> {
    const { lineage, generation } = this.#options.rosters.current(schedule);
    if (!this.isVoter(schedule) || generation < (this.currentSeal(schedule)?.generation ?? 0)) {
      return false;
    }
    const seal = { ...vote, lineage, generation };
    this.#seals.set(schedule.name, seal);
    return !await this.#sealRecords.put(schedule.name, encodeMessage(SEAL_RECORD, seal));
  }
}
