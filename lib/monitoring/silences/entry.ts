/**
 * Encodes a silence as the value of a replicated entry, and chooses its map.
 *
 * The first map has the silences that suppress alerts and block repairs from the start. All others are in a second map.
 * @module
 */
import { UsageError, WireError } from "../../base/errors.ts";
import { SILENCE_MAX_MS } from "../../base/limits.ts";
import {
  boolean,
  type Decoded,
  decodeMessage,
  encodeMessage,
  row,
  text,
  trailing,
} from "../../base/msgpack_codec.ts";
import { utf8Length } from "../../base/utf8.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { mustCompile } from "../../model/target.ts";
import type { Random } from "../../base/platform/runtime.ts";
import { cronTimes } from "../../operations/schedules/cron.ts";
import { SILENCE_FIELDS } from "./codec.ts";
import { effectsOf, HOLDS, type Silence } from "../../model/views/silence_model.ts";

/** The first collection of silences. */
export const SILENCES = "silences";
/** All collections of silences. */
export const SILENCE_COLLECTIONS = [SILENCES, "silences2"] as const;
/** Maximum size of an encoded silence. */
const SILENCE_MAX_BYTES = 16 * 1024;
/** The bytes that a silence has for names, besides its other fields. */
const NAMES_MAX_BYTES = 14 * 1024;

const ID = text({ min: 8, max: 8 });

/** The value of an entry. */
export type StoredSilence = Decoded<typeof STORED>;
const STORED = row({
  removed: boolean,
  ...SILENCE_FIELDS,
  /** With `removed`: this entry is no silence, but ends the maintenance with this id for its `nodes`. */
  ends: trailing(ID),
  /** With `removed`: this entry is no silence, but ends the drain of a failed roll-out on its `nodes`. */
  endsDrain: trailing(boolean),
  /** The id of the maintenance of which this is a copy, for members without the feature `memberEnds`. */
  replaces: trailing(ID),
  /** With `removed`: the removal ends it for no member, because each has left it or is in a copy. */
  isReplaced: trailing(boolean),
});

/** Up to 0.14.0, only these values say that a removed maintenance ends a drain. */
const DRAIN_END = { comment: "ends a drain", durationMs: 60_000 };

/** The value of an entry that ends the failed drains of some members. */
export function makeDrainEnd(
  nodes: readonly string[],
  author: string,
  createdAtMs: number,
): StoredSilence {
  const { comment, durationMs } = DRAIN_END;
  const times = { createdAtMs, endsAtMs: createdAtMs + durationMs };
  return { kind: "maintenance", nodes, author, comment, ...times, removed: true, endsDrain: true };
}

function looksLikeDrainEnd({ kind, comment, createdAtMs, endsAtMs }: Silence): boolean {
  return kind === "maintenance" && comment === DRAIN_END.comment &&
    endsAtMs - createdAtMs === DRAIN_END.durationMs;
}

/** A new id: 8 hexadecimal digits. */
export function newSilenceId(random: Pick<Random, "bytes">): string {
  return Array.from(random.bytes(4), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** The collection that a silence belongs in. */
export function chooseCollection(silence: Silence): string {
  const { target, startsAtMs, windows, createdAtMs, endsAtMs } = silence;
  const isPlain = (target ?? startsAtMs ?? windows) === undefined &&
    endsAtMs - createdAtMs <= SILENCE_MAX_MS &&
    HOLDS.every((hold) => effectsOf(silence).includes(hold));
  return SILENCE_COLLECTIONS[isPlain ? 0 : 1];
}

/** Splits names into lists that each fit in one silence. */
export function divideNames(names: readonly string[]): string[][] {
  const lists: string[][] = [];
  let roomBytes = 0;
  for (const name of names) {
    // The length of a name takes up to two bytes.
    const bytes = utf8Length(name) + 2;
    if (bytes > roomBytes) {
      lists.push([]);
      roomBytes = NAMES_MAX_BYTES;
    }
    lists.at(-1)!.push(name);
    roomBytes -= bytes;
  }
  return lists;
}

/** Encodes the value of an entry. Raises `UsageError` if it is too large. */
export function encodeSilence(silence: Silence & Partial<StoredSilence>): Uint8Array {
  const endsDrain = looksLikeDrainEnd(silence) ? false : undefined;
  const value = encodeMessage(STORED, { removed: false, endsDrain, ...silence });
  if (value.length <= SILENCE_MAX_BYTES) return value;
  throw new UsageError(
    `the silence is ${value.length} bytes long; maximum ${SILENCE_MAX_BYTES}: use * in the names of nodes`,
  );
}

/** Decodes the value of an entry. Raises `WireError`. */
export function decodeSilence(value: Uint8Array): StoredSilence {
  const options = { codec: STORED, what: "the silence", maxBytes: SILENCE_MAX_BYTES };
  const silence = decodeMessage(value, options);
  return looksLikeDrainEnd(silence) ? { endsDrain: true, ...silence } : silence;
}

/** The value that removes the silence with this value. Raises `WireError`. */
export function encodeRemoval(value: Uint8Array): Uint8Array {
  return encodeMessage(STORED, { ...decodeSilence(value), removed: true });
}

/** The silence of an entry, or why it is not valid. */
export function readSilenceEntry({ collection, key, value }: Entry): StoredSilence | string {
  if (!/^[0-9a-f]{8}$/.test(key)) return "the id of a silence is 8 hexadecimal digits";
  if (value === undefined) return "the entry of a silence has no value";
  try {
    const silence = decodeSilence(value);
    const { target: where, windows } = silence;
    mustCompile({ where });
    if (windows) cronTimes(windows.cron, windows.zone);
    const expected = chooseCollection(silence);
    return collection === expected ? silence : `this silence belongs in the collection ${expected}`;
  } catch (error) {
    if (error instanceof WireError || error instanceof UsageError) return error.message;
    throw error;
  }
}

/**
 * Returns the next start and the end of the window of a silence at a given time, as in `SilenceInfo`.
 * Undefined if no window is left. Raises `UsageError` if the cron expression is invalid.
 */
export function periodAt(
  { startsAtMs = 0, windows }: Silence,
  wallMs: number,
): { readonly nextAtMs?: number; readonly untilMs?: number } | undefined {
  if (windows === undefined) return startsAtMs > wallMs ? { nextAtMs: startsAtMs } : {};
  const { cron, zone, durationMs } = windows;
  const startMs = cronTimes(cron, zone).after(Math.max(wallMs - durationMs, startsAtMs - 1));
  if (startMs === undefined) return undefined;
  return { ...(startMs > wallMs && { nextAtMs: startMs }), untilMs: startMs + durationMs };
}
