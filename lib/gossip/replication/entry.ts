/**
 * An entry of a replicated map, its one encoding, and the order of its versions.
 * @module
 */
import { createHash } from "node:crypto";
import {
  bytes,
  type Codec,
  count,
  decodeMessage,
  encodeMessage,
  list,
  mapped,
  oneOf,
  optional,
  row,
  text,
} from "../../base/msgpack_codec.ts";
import { AUTHOR, type Author } from "../../model/sender.ts";

/** Maximum size of a value. */
export const VALUE_MAX_BYTES: number = 512 * 1024;
/** Length of the hash of an entry. */
export const HASH_BYTES = 12;
/** The versions before an entry that it names. */
const ANCESTORS_MAX = 16;
const KEY_MAX_BYTES = 255;
const SIGNATURE_MAX_BYTES = 256;
/** Keeps a signature of an entry from being valid for anything else. */
const CONTEXT = "gossipcheck entry 1";

/** What a writer states, and signs. */
export interface EntryContent {
  readonly collection: string;
  readonly key: string;
  /** How often the key was removed, or overruled (`MapRules.merged`), this entry included. */
  readonly removals: number;
  /** One more than the counter of the version that it replaces; the first is 1. */
  readonly counter: number;
  /** The name of the node through which it was written. */
  readonly writer: string;
  /** Absent if the entry removes the key. */
  readonly value?: Uint8Array;
  /** Absent in older entries. */
  readonly author?: Author;
}

/** What orders the versions of a key: no clock takes part. */
export interface Version {
  readonly key: string;
  readonly removals: number;
  readonly counter: number;
  /** Of the content and the signature, in hexadecimal; decides between concurrent versions. */
  readonly hash: string;
}

/** One version of one key. */
export interface Entry extends EntryContent, Version {
  /** The encoded content. */
  readonly content: Uint8Array;
  /** Of `content`; empty if it is not signed. */
  readonly signature: Uint8Array;
  /**
   * The hashes of the versions that it follows, the newest first. The node that it is written through
   * adds them. They are not signed, and serve only `isConcurrent`.
   */
  readonly ancestors?: readonly string[];
}

/** The name of a collection, or a key. */
export const ENTRY_NAME: Codec<string> = text({ min: 1, max: KEY_MAX_BYTES });

const CONTENT = row<EntryContent & { readonly context: typeof CONTEXT }>({
  context: oneOf([CONTEXT]),
  collection: ENTRY_NAME,
  key: ENTRY_NAME,
  removals: count(),
  counter: count(),
  writer: ENTRY_NAME,
  value: optional(bytes({ max: VALUE_MAX_BYTES })),
  author: optional(AUTHOR),
});

/** Encodes the content of an entry: these bytes are signed, stored and sent. */
export function encodeContent(content: EntryContent): Uint8Array {
  return encodeMessage(CONTENT, { context: CONTEXT, ...content });
}

/** The content of the version that follows `current`. */
export function nextContent(
  current: Pick<Version, "removals" | "counter"> | undefined,
  change: Omit<EntryContent, "removals" | "counter">,
): EntryContent {
  const { removals = 0, counter = 0 } = current ?? {};
  return { ...change, removals: change.value ? removals : removals + 1, counter: counter + 1 };
}

/** Decodes an entry from a copy of its bytes. Raises `WireError`. */
export function entryOf(content: Uint8Array, signature: Uint8Array = new Uint8Array()): Entry {
  const copy = { content: new Uint8Array(content), signature: new Uint8Array(signature) };
  const { context: _, ...fields } = decodeMessage(copy.content, {
    codec: CONTENT,
    what: "an entry",
  });
  const digest = createHash("sha256").update(content).update(signature).digest("hex");
  return { ...fields, ...copy, hash: digest.slice(0, 2 * HASH_BYTES) };
}

/** An entry in messages and on disk. */
export const ENTRY: Codec<Entry> = mapped(
  row<Pick<Entry, "content" | "signature" | "ancestors">>({
    content: bytes({ max: VALUE_MAX_BYTES + 4 * KEY_MAX_BYTES }),
    signature: bytes({ max: SIGNATURE_MAX_BYTES }),
    ancestors: optional(list(text({ max: 2 * HASH_BYTES }), ANCESTORS_MAX)),
  }),
  {
    read: ({ content, signature, ancestors }) => ({
      ...entryOf(content, signature),
      ...(ancestors && { ancestors }),
    }),
    write: (entry) => entry,
  },
);

/** The entry as the successor of `held`. */
export function following(held: Entry | undefined, entry: Entry): Entry {
  if (held === undefined) return entry;
  return { ...entry, ancestors: [held.hash, ...held.ancestors ?? []].slice(0, ANCESTORS_MAX) };
}

/** Whether it is certain that `newer` was written without knowledge of `older`. */
export function isConcurrent({ counter, ancestors = [] }: Entry, older: Entry): boolean {
  return counter - older.counter <= ancestors.length && !ancestors.includes(older.hash);
}

/**
 * Whether `version` replaces `other`, a version of the same key. A removal replaces all versions that
 * were written without knowledge of it, however many.
 */
export function isNewer(version: Version, other: Version | undefined): boolean {
  if (other === undefined) return true;
  if (version.removals !== other.removals) return version.removals > other.removals;
  return version.counter === other.counter
    ? version.hash > other.hash
    : version.counter > other.counter;
}
