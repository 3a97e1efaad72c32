/**
 * Silences: a replicated map that operators write. An id is used once. A removed silence keeps its
 * entry until its time is over, so that it does not come back and the map does not fill up.
 * @module
 */
import { NODE_PATTERNS } from "../model/target.ts";
import type { Entry } from "../cluster/replication/entry.ts";
import { KEYS_MAX, type ReplicatedMap } from "../cluster/replication/replicated_map.ts";
import type { Replication } from "../cluster/replication/replication.ts";
import { UsageError, WireError } from "../base/errors.ts";
import { CHECK_NAME_MAX_BYTES, NAME_MAX_BYTES } from "../base/limits.ts";
import {
  boolean,
  count,
  decodeMessage,
  encodeMessage,
  type Fields,
  optional,
  row,
  text,
} from "../base/msgpack_codec.ts";
import type { Clock, Log, Random } from "../runtime/runtime.ts";
import { covers, type Silence, type Silenced, type SilenceInfo } from "../status/silence_model.ts";

/** The collection of silences. */
export const SILENCES = "silences";
/** Maximum silences that are in effect at once. */
export const SILENCES_MAX = 1_000;
/** Longest silence. */
export const SILENCE_MAX_MS: number = 30 * 24 * 3_600_000;
/** Maximum length of a comment. */
export const COMMENT_MAX_BYTES = 1_000;
/** Maximum size of an encoded silence. */
const SILENCE_MAX_BYTES = 16 * 1024;
/** How long an entry is kept after its end, for nodes whose clocks are behind. */
const KEPT_MS = 24 * 3_600_000;
/** The latest time that a `Date` can hold. */
const TIME = count(8.64e15);

/** The codecs of a silence. */
export const SILENCE_FIELDS: Fields<Silence> = {
  nodes: optional(NODE_PATTERNS),
  schedule: optional(text({ min: 1, max: NAME_MAX_BYTES })),
  check: optional(text({ min: 1, max: CHECK_NAME_MAX_BYTES })),
  createdAtMs: TIME,
  endsAtMs: TIME,
  author: text({ max: NAME_MAX_BYTES }),
  comment: text({ max: COMMENT_MAX_BYTES }),
};

/** The value of an entry. */
export interface StoredSilence extends Silence {
  readonly removed: boolean;
}

const STORED = row<StoredSilence>({ removed: boolean, ...SILENCE_FIELDS });

/** A new id: 8 hexadecimal digits. */
export function newSilenceId(random: Pick<Random, "bytes">): string {
  return Array.from(random.bytes(4), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Encodes a new silence. Raises `UsageError` if it is too large. */
export function encodeSilence(silence: Silence): Uint8Array {
  const value = encodeMessage(STORED, { ...silence, removed: false });
  if (value.length <= SILENCE_MAX_BYTES) return value;
  throw new UsageError(
    `the silence is ${value.length} bytes long; maximum ${SILENCE_MAX_BYTES}: name nodes with *`,
  );
}

/** Decodes the value of an entry. Raises `WireError`. */
export function decodeSilence(value: Uint8Array): StoredSilence {
  return decodeMessage(value, { codec: STORED, what: "the silence", maxBytes: SILENCE_MAX_BYTES });
}

/** The value that removes the silence with this value. Raises `WireError`. */
export function removalOf(value: Uint8Array): Uint8Array {
  return encodeMessage(STORED, { ...decodeSilence(value), removed: true });
}

/**
 * The silences that one node holds. Each is in effect until its end by this node's clock, while the
 * node trusts its signature.
 */
export class Silences {
  readonly #map: ReplicatedMap;
  readonly #clock: Clock;
  /** By entry: the silence, or why it is not valid. */
  readonly #decoded = new WeakMap<Entry, StoredSilence | string>();

  /** Opens the map. Raises `StoreError` and `WireError`. */
  constructor(replication: Pick<Replication, "map">, clock: Clock, log: Log) {
    this.#clock = clock;
    this.#map = replication.map({
      name: SILENCES,
      maxKeys: KEYS_MAX,
      byOperators: true,
      refusal: (entry) => {
        const read = this.#read(entry);
        return typeof read === "string" ? read : undefined;
      },
      writeRefusal: (entry) => this.#writeRefusal(entry),
      isObsolete: (entry) => {
        const read = this.#read(entry);
        return typeof read !== "string" && read.endsAtMs + KEPT_MS < clock.wallMs();
      },
    });
    this.#map.onChange((entry) => {
      const { removed, nodes, schedule, check, author, comment, endsAtMs } = decodeSilence(
        entry.value!,
      );
      const change = removed ? "removed" : "added";
      log.write("info", `silence_${change}`, `silence ${entry.key} was ${change}`, {
        nodes: nodes?.join(","),
        schedule,
        check,
        until: new Date(endsAtMs).toISOString(),
        author,
        comment,
        origin: entry.writer,
      });
    });
  }

  /** The silences in effect, the one that ends first in front. */
  list(): SilenceInfo[] {
    const wallMs = this.#clock.wallMs();
    return this.#map.entries().flatMap((entry) => {
      const read = this.#read(entry);
      if (typeof read === "string") return [];
      const { removed, ...silence } = read;
      const isInEffect = !removed && silence.endsAtMs > wallMs && this.#map.trusts(entry);
      return isInEffect ? [{ id: entry.key, ...silence }] : [];
    }).sort((a, b) => a.endsAtMs - b.endsAtMs);
  }

  /** Whether a silence in effect covers something. */
  matches(subject: Silenced): boolean {
    return this.list().some((silence) => covers(silence, subject));
  }

  #writeRefusal(entry: Entry): string | undefined {
    const { removed, endsAtMs } = decodeSilence(entry.value!);
    if (removed) return undefined;
    if (endsAtMs <= this.#clock.wallMs()) {
      return "the silence has ended already by the clock of this node: set the clocks";
    }
    if (this.list().length < SILENCES_MAX) return undefined;
    return `there are ${SILENCES_MAX} silences, which is the maximum: remove one`;
  }

  #read(entry: Entry): StoredSilence | string {
    const read = this.#decoded.get(entry) ?? readEntry(entry);
    this.#decoded.set(entry, read);
    return read;
  }
}

function readEntry({ key, value }: Entry): StoredSilence | string {
  if (!/^[0-9a-f]{8}$/.test(key)) return "the id of a silence is 8 hexadecimal digits";
  if (value === undefined) return "the entry of a silence has no value";
  try {
    const silence = decodeSilence(value);
    const isTooLong = silence.endsAtMs - silence.createdAtMs > SILENCE_MAX_MS;
    return isTooLong ? "a silence lasts at most 30 days" : silence;
  } catch (error) {
    if (error instanceof WireError) return error.message;
    throw error;
  }
}
