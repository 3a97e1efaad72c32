/**
 * The copies of other members on the disk of a keeper. Only their sizes and times are in memory.
 * @module
 */
import { encodeMessage, tryDecode } from "../../../base/msgpack_codec.ts";
import type { KeyRange, Records } from "../../../base/platform/records.ts";
import { CHUNKS_MAX, COPY_MAX_BYTES, STORED_CHUNK } from "./methods.ts";

/** A key is the name of a member as a JSON string, and the index of a chunk in this many digits. */
const INDEX_DIGITS = 3;

/** What is known of a copy without reading it. */
export interface CopyEntry {
  /** When its last chunk has left its member, by this node's wall clock. */
  readonly receivedAtMs: number;
  /** Its last chunk, if that has come from its member in this session of the daemon. */
  readonly last?: { readonly session: string; readonly sequence: number } | undefined;
}

/** The copies, by member. */
export class CopyStore {
  readonly #records: Records;
  readonly #entries = new Map<string, CopyEntry & Readonly<Record<"chunks" | "size", number>>>();

  /** Reads the last chunk of each copy. Raises `StoreError`. */
  constructor(records: Records) {
    this.#records = records;
    let range: KeyRange = {};
    for (;;) {
      const [key, bytes] = records.list({ ...range, reverse: true, limit: 1 })[0] ?? [];
      if (key === undefined) break;
      const prefix = key.slice(0, -INDEX_DIGITS);
      const { receivedAtMs = 0 } = tryDecode(STORED_CHUNK, bytes!) ?? {};
      this.#entries.set(parseName(prefix), { receivedAtMs, chunks: CHUNKS_MAX, size: 0 });
      range = { before: prefix };
    }
  }

  get entries(): ReadonlyMap<string, CopyEntry> {
    return this.#entries;
  }

  /** The chunks of a member, the oldest first. Raises `StoreError`. */
  read(member: string): Uint8Array[] {
    return this.#records.list(findRange(member))
      .flatMap(([, bytes]) => tryDecode(STORED_CHUNK, bytes)?.chunk ?? []);
  }

  /** Adds a chunk, without waiting for the disk. Returns false if the copy would be too large. */
  append(member: string, chunk: Uint8Array, entry: CopyEntry): boolean {
    const { chunks = 0, size = 0 } = this.#entries.get(member) ?? {};
    if (chunks >= CHUNKS_MAX || size + chunk.length > COPY_MAX_BYTES) return false;
    this.#entries.set(member, { ...entry, chunks: chunks + 1, size: size + chunk.length });
    const key = JSON.stringify(member) + String(chunks).padStart(INDEX_DIGITS, "0");
    const bytes = encodeMessage(STORED_CHUNK, { receivedAtMs: entry.receivedAtMs, chunk });
    void this.#records.put(key, bytes, { lazy: true }).then((error) => {
      const known = this.#entries.get(member);
      if (error === undefined || known === undefined) return;
      // No chunk may continue a copy with a gap, and no reader may prefer it to a whole one.
      this.#entries.set(member, { ...known, receivedAtMs: 0, last: undefined });
    });
    return true;
  }

  /** Drops the copy of a member, if there is one. */
  drop(member: string): void {
    if (this.#entries.delete(member)) void this.#records.deleteRange(findRange(member));
  }
}

function findRange(member: string): KeyRange {
  const prefix = JSON.stringify(member);
  return { from: prefix, before: `${prefix}:` };
}

/** A damaged key gives a name that no member has. */
function parseName(prefix: string): string {
  try {
    return String(JSON.parse(prefix));
  } catch {
    return "";
  }
}
