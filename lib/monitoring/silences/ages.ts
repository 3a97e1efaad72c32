/**
 * Measures the ages of silences without any wall clock.
 *
 * Each node counts how long it has been running since it learned of a silence, and asks its peers for their
 * counts. No count exceeds the true age, so the highest count is the best estimate. An age is _exact_ if it
 * derives from the node through which the silence was added. An age is kept after its silence has ended, so
 * that a node which returns after months cannot bring the silence back.
 * @module
 */
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { KEYS_MAX } from "../../gossip/replication/replicated_map.ts";
import {
  boolean,
  count,
  type Decoded,
  decodeMessage,
  encodeMessage,
  list,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import type { OpenRecords, Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";

/** Maximum number of ages to keep. The highest ages are evicted. */
const AGES_MAX = 3 * KEYS_MAX;
/** The key of the record that has only the running time. */
const RUNNING = "running";

const ID = text({ min: 1, max: 8 });
const AGE_FIELDS = { id: ID, ageMs: count(), isExact: boolean };

/** An age, measured when this node's total running time over all sessions was `atMs`. */
type Count = Decoded<typeof COUNT>;
const COUNT = row({ ...AGE_FIELDS, atMs: count(), endMs: optional(count()) });

/** A lower bound of the time since a silence was added. */
export type Age = Decoded<typeof AGE>;
const AGE = row({
  ...AGE_FIELDS,
  /** The age at which the silence ended early, as an acknowledgement can. */
  endMs: optional(count()),
});

/** Asks for the ages of silences; the response has those that the receiver knows. */
export const AGES: Method<readonly string[], readonly Age[]> = {
  name: "silence.ages",
  request: list(ID, KEYS_MAX),
  response: list(AGE, KEYS_MAX),
};

/** The ages that one node knows. */
export class SilenceAges {
  readonly #records: Records;
  readonly #calls: PeerCalls;
  readonly #clock: Clock;
  readonly #counts = new Map<string, Count>();
  /** The total running time when the monotonic clock was 0. */
  readonly #baseMs: number;

  /** Raises `StoreError` and `WireError`. */
  constructor({ records, calls, clock }: { records: OpenRecords; calls: PeerCalls; clock: Clock }) {
    this.#records = records("silences.ages");
    this.#calls = calls;
    this.#clock = clock;
    let runMs = 0;
    for (const [id, bytes] of this.#records.list()) {
      const stored = decodeMessage(bytes, { codec: COUNT, what: "the stored age of a silence" });
      if (id !== RUNNING) this.#counts.set(id, stored);
      runMs = Math.max(runMs, stored.atMs);
    }
    this.#baseMs = runMs - clock.nowMs();
    calls.serve(AGES, (ids) => ids.flatMap((id) => this.get(id) ?? []));
  }

  /** The current age of a silence; undefined if this node has never had the silence. */
  get(id: string): Age | undefined {
    const counted = this.#counts.get(id);
    if (counted === undefined) return undefined;
    const { atMs, ...age } = counted;
    return { ...age, ageMs: age.ageMs + this.#runMs() - atMs };
  }

  /** Merges an age into the known one: the higher age wins, and exactness and an end are never lost. */
  learn({ id, ageMs, isExact, endMs }: Age): void {
    const known = this.get(id);
    const best = {
      ageMs: Math.max(ageMs, known?.ageMs ?? 0),
      isExact: known?.isExact || isExact,
      endMs: known?.endMs ?? endMs,
    };
    const isKnown = best.ageMs === known?.ageMs && best.isExact === known.isExact &&
      best.endMs === known.endMs;
    if (isKnown) return;
    this.#counts.set(id, this.#store({ id, ...best }));
    if (this.#counts.size <= AGES_MAX) return;
    const oldest = this.#counts.values().reduce((a, b) =>
      a.ageMs - a.atMs >= b.ageMs - b.atMs ? a : b
    );
    this.#counts.delete(oldest.id);
    void this.#records.put(oldest.id, undefined, { lazy: true });
  }

  /** Records that a silence has ended now. Returns false if that was known, or the silence is unknown. */
  end(id: string): boolean {
    const age = this.get(id);
    if (age === undefined || age.endMs !== undefined) return false;
    this.learn({ ...age, endMs: age.ageMs });
    return true;
  }

  /** Learns the ages that a peer knows of some silences, if it answers. */
  async ask(peer: string, ids: readonly string[]): Promise<void> {
    const answer = await this.#calls.call(peer, AGES, ids);
    for (const age of answer.ok ? answer.response : []) {
      if (this.#counts.has(age.id)) this.learn(age);
    }
  }

  /** Stores the running time, from which all ages follow. */
  save(): void {
    this.#store({ id: RUNNING, ageMs: 0, isExact: false });
  }

  #runMs(): number {
    return Math.max(0, Math.round(this.#baseMs + this.#clock.nowMs()));
  }

  #store(age: Age): Count {
    const counted = { ...age, atMs: this.#runMs() };
    void this.#records.put(age.id, encodeMessage(COUNT, counted), { lazy: true });
    return counted;
  }
}
