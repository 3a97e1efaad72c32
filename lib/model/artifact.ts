/**
 * An artifact: a large file or a folder, split into chunks that are named
 * by their SHA-256.
 *
 * A check contains only the digest of the root chunk, so its signature covers every byte. The root names the
 * chunks of the index. The index names all other chunks: first the parts of the file list, which has an entry
 * for each path, and then the data. A large file has its own chunks, and small files share a chunk.
 * @module
 */
import { createHash } from "node:crypto";
import { NAME_MAX_BYTES, PATH_MAX_BYTES } from "../base/limits.ts";
import {
  bytes,
  checked,
  type Codec,
  count,
  type Decoded,
  decodeMessage,
  encodeMessage,
  list,
  malformed,
  mapped,
  oneOf,
  optional,
  row,
  taggedRow,
  text,
} from "../base/msgpack_codec.ts";
import { encodeUtf8 } from "../base/utf8.ts";
import { Encoder } from "../base/npm/msgpack_encode.ts";
import type { Check, FieldValue } from "./check.ts";
import {
  areSiblingFiles,
  PACKED_ENTRY_MAX_BYTES,
  readPackedEntry,
  writePackedEntry,
} from "./packed_entry.ts";

/** The maximum size of a chunk. Every chunk of a large file except the last has this size. */
export const CHUNK_BYTES: number = 256 * 1024;
/** Files up to this size share a chunk. */
export const PACKED_MAX_BYTES: number = 32 * 1024;
/** Maximum number of files, links and folders in a folder. */
export const FOLDER_ENTRIES_MAX = 100_000;
/** The default limit of the size of an artifact. */
export const ARTIFACT_DEFAULT_MAX_BYTES: number = 2 ** 30;
/** Maximum size of an artifact, whatever `-max-size` says. */
export const ARTIFACT_MAX_BYTES: number = 64 * 2 ** 30;
/** Maximum size of an encoded list. */
export const LIST_MAX_BYTES: number = 64 * 2 ** 20;
/** Maximum number of chunks of an artifact. */
export const CHUNKS_MAX = 400_000;
/** Length of a SHA-256. */
export const DIGEST_BYTES = 32;
/** Length of one chunk's record in the index: its digest and its size. */
export const INDEX_RECORD_BYTES: number = DIGEST_BYTES + 4;

/** The reference to an artifact in a field of a check. */
export type ArtifactName = {
  /** The digest of the root chunk. */
  readonly list: string;
  /** The total size of all files, in bytes. */
  readonly size: number;
};

/** A regular file in a list. */
export interface FileEntry {
  readonly type: "file";
  readonly path: string;
  readonly mode: number;
  readonly size: number;
  /** The digest of each `CHUNK_BYTES` of the file; none if the file is empty. */
  readonly digests: readonly string[];
  /** Set if the file shares a chunk with other files. Otherwise its digests name its chunks. */
  readonly pack?: { readonly chunk: string; readonly offset: number } | undefined;
}

/** An entry of a list. The first has the path "", and a folder comes before what is in it. */
export type ListEntry =
  | FileEntry
  | { readonly type: "directory"; readonly path: string; readonly mode: number }
  | { readonly type: "symlink"; readonly path: string; readonly target: string };

/** A digest, which travels as bytes and is used in hexadecimal. */
export const CHUNK_DIGEST: Codec<string> = mapped(bytes({ min: DIGEST_BYTES, max: DIGEST_BYTES }), {
  read: (digest) => digest.toHex(),
  write: (digest) => Uint8Array.fromHex(digest),
});

/** A member's progress in fetching the chunks that it needs. */
export type MemberPull = Decoded<typeof MEMBER_PULL>;
/** A `MemberPull` as it travels. */
export const MEMBER_PULL = row({
  node: text({ max: NAME_MAX_BYTES }),
  bytes: count(),
  neededBytes: count(),
});

/** A chunk with its size in bytes. */
export type ChunkRecord = Decoded<typeof CHUNK_RECORD>;
/** A `ChunkRecord` as a client offers it. */
export const CHUNK_RECORD = row({
  digest: CHUNK_DIGEST,
  size: count(CHUNK_BYTES),
});

/** The root chunk. */
export type ArtifactRoot = Decoded<typeof ROOT>;
const ROOT = row({
  type: oneOf(["file", "folder"]),
  /** How many chunks at the start of the index are parts of the file list. */
  parts: count(CHUNKS_MAX),
  index: list(CHUNK_DIGEST),
});

const LEAVES_FOLDER = /\0|(?:^|\/)\.{0,2}(?:\/|$)/;
const FILE_MODE_MAX = 0o777;

const ENTRY_PATH = checked(text({ max: PATH_MAX_BYTES }), (path, at) => {
  if (path === "" || !LEAVES_FOLDER.test(path)) return path;
  throw malformed(at, "a path that stays in its folder");
});

const LIST_ENTRY = taggedRow<ListEntry, "type">("type", {
  file: {
    path: ENTRY_PATH,
    mode: count(FILE_MODE_MAX),
    size: count(ARTIFACT_MAX_BYTES),
    digests: list(CHUNK_DIGEST),
    pack: optional(row({ chunk: CHUNK_DIGEST, offset: count(CHUNK_BYTES) })),
  },
  directory: { path: ENTRY_PATH, mode: count(0o7777) },
  symlink: {
    path: ENTRY_PATH,
    target: checked(text({ min: 1, max: PATH_MAX_BYTES }), (target, at) => {
      if (!target.includes("\0")) return target;
      throw malformed(at, "a string without NUL");
    }),
  },
});

/** The digest that names a chunk. */
export function digestOfChunk(chunk: Uint8Array): string {
  return createHash("sha256").update(chunk).digest("hex");
}

/**
 * Computes the digest of a file from the digests of its chunks. For at most one chunk, it is the file's
 * SHA-256.
 */
export function joinDigests(digests: readonly string[]): string {
  return digests.length === 1 ? digests[0]! : digestOfChunk(encodeUtf8(digests.join("")));
}

/** The artifact that the value of a field refers to, if any. */
export function readArtifactName(value: FieldValue | undefined): ArtifactName | undefined {
  if (typeof value !== "object" || value === null || Object.keys(value).length !== 2) {
    return undefined;
  }
  const { list, size } = value as Record<string, unknown>;
  const isValid = typeof list === "string" && /^[0-9a-f]{64}$/.test(list) &&
    typeof size === "number" && Number.isInteger(size) && size >= 0 && size <= ARTIFACT_MAX_BYTES;
  return isValid ? { list, size } : undefined;
}

/** The artifacts that checks refer to. */
export function listArtifacts(checks: readonly Check[]): ArtifactName[] {
  return checks.flatMap(({ fields, onlyIf }) =>
    [fields, ...onlyIf?.type === "check" ? [onlyIf.check.fields] : []]
      .flatMap(({ content, stdin }) =>
        readArtifactName(content ?? stdin) ?? readTemplateText(content) ?? []
      )
  );
}

/** The artifact that contains the text of a large template, if the value of a field has one. */
export function readTemplateText(value: FieldValue | undefined): ArtifactName | undefined {
  const isTemplate = typeof value === "object" && value !== null && "template" in value;
  return isTemplate ? readArtifactName(value.text) : undefined;
}

/** The chunks that contain the bytes of a file, in order. */
export function listFileChunks({ pack, digests }: FileEntry): readonly string[] {
  return pack === undefined ? digests : [pack.chunk];
}

/** Encodes a root chunk. */
export function encodeRoot(root: ArtifactRoot): Uint8Array {
  return encodeMessage(ROOT, root);
}

/** Decodes a root chunk. Raises `WireError`. */
export function decodeRoot(chunk: Uint8Array): ArtifactRoot {
  return decodeMessage(chunk, { codec: ROOT, what: "the root of an artifact" });
}

/** Encodes a chunk of the index. */
export function encodeIndex(records: readonly ChunkRecord[]): Uint8Array {
  const chunk = new Uint8Array(records.length * INDEX_RECORD_BYTES);
  const view = new DataView(chunk.buffer);
  records.forEach(({ digest, size }, index) => {
    chunk.set(Uint8Array.fromHex(digest), index * INDEX_RECORD_BYTES);
    view.setUint32(index * INDEX_RECORD_BYTES + DIGEST_BYTES, size);
  });
  return chunk;
}

/** Decodes a chunk of the index. Raises `WireError`. */
export function decodeIndex(chunk: Uint8Array): ChunkRecord[] {
  const what = "the index of an artifact";
  if (chunk.length % INDEX_RECORD_BYTES !== 0) throw malformed(what, "whole records");
  const view = new DataView(chunk.buffer, chunk.byteOffset, chunk.length);
  return Array.from({ length: chunk.length / INDEX_RECORD_BYTES }, (_, index) => {
    const at = index * INDEX_RECORD_BYTES;
    const size = view.getUint32(at + DIGEST_BYTES);
    if (size > CHUNK_BYTES) throw malformed(what, `chunks of at most ${CHUNK_BYTES} bytes`);
    return { digest: chunk.subarray(at, at + DIGEST_BYTES).toHex(), size };
  });
}

/** Encodes consecutive entries of a list, each with its length in front. */
export function encodeListEntries(entries: readonly ListEntry[]): Uint8Array {
  // Reuse the buffers: allocating them for each entry would take longer than the encoding.
  const encoder = new Encoder();
  let encoded = new Uint8Array(16 * 1024);
  let at = 0;
  let view = new DataView(encoded.buffer);
  const scratch = new Uint8Array(PACKED_ENTRY_MAX_BYTES);
  for (const entry of entries) {
    const body = (entry.type === "file" && writePackedEntry(entry, scratch)) ||
      encoder.encodeSharedRef(LIST_ENTRY.encode(entry));
    const end = at + 4 + body.length;
    if (end > encoded.length) {
      encoded = new Uint8Array(encoded.buffer.transfer(2 * end));
      view = new DataView(encoded.buffer);
    }
    view.setUint32(at, body.length);
    encoded.set(body, at + 4);
    at = end;
  }
  return encoded.slice(0, at);
}

/** Raises `WireError`. */
function decodeListEntry(bytes: Uint8Array, what: string): ListEntry {
  const packed = readPackedEntry(bytes);
  const isValid = packed && packed.mode <= FILE_MODE_MAX && !LEAVES_FOLDER.test(packed.path);
  return isValid
    ? packed
    : decodeMessage(bytes, { codec: LIST_ENTRY, what, maxValues: CHUNKS_MAX });
}

/** Consecutive files of one folder in a list, or one other entry. */
export interface ListRun {
  readonly folder: string;
  readonly isDirectory: boolean;
  /** The position of its first entry. */
  readonly position: number;
  readonly count: number;
  readonly bytes: Uint8Array;
}

/** Splits a list into runs, and decodes only the first entry of each. Raises `WireError`. */
export function splitIntoRuns(encoded: Uint8Array): ListRun[] {
  const what = "the file list of an artifact";
  const view = new DataView(encoded.buffer, encoded.byteOffset, encoded.length);
  const endOf = (at: number) => at + 4 > encoded.length ? Infinity : at + 4 + view.getUint32(at);
  const runs: ListRun[] = [];
  for (let at = 0, count = 0; at < encoded.length;) {
    const start = at;
    const position = count;
    do {
      at = endOf(at);
      if (at > encoded.length || count++ > FOLDER_ENTRIES_MAX) {
        throw malformed(what, `at most ${FOLDER_ENTRIES_MAX} whole entries`);
      }
    } while (areSiblingFiles(encoded, start + 4, at + 4));
    const { type, path } = decodeListEntry(encoded.subarray(start + 4, endOf(start)), what);
    const [{ folder }, bytes] = [splitEntryPath(path), encoded.subarray(start, at)];
    runs.push({
      folder,
      isDirectory: type === "directory",
      position,
      count: count - position,
      bytes,
    });
  }
  return runs;
}

/**
 * Yields the entries of a list. It enforces that each path comes once and after its folder, so no entry can
 * be reached through a symbolic link in the list. Raises `WireError`.
 */
export function* decodeList(
  encoded: Uint8Array,
  /** The number of bytes to skip at an offset: entries that an earlier pass has accepted. */
  skip?: (offset: number) => number,
): Generator<ListEntry, void, undefined> {
  const what = "the file list of an artifact";
  const view = new DataView(encoded.buffer, encoded.byteOffset, encoded.length);
  /** The folders that are open, from the top down, each with the last name in it. */
  const open: { readonly path: string; last: string }[] = [];
  if (encoded.length === 0) throw malformed(what, "an entry for its top directory");
  for (let at = 0, number = 0; at < encoded.length; number++) {
    const skipped = skip?.(at) ?? 0;
    at += skipped;
    if (skipped > 0) continue;
    const end = at + 4 > encoded.length ? Infinity : at + 4 + view.getUint32(at);
    if (end > encoded.length || number > FOLDER_ENTRIES_MAX) {
      throw malformed(what, `at most ${FOLDER_ENTRIES_MAX} whole entries`);
    }
    const entry = decodeListEntry(encoded.subarray(at + 4, end), what);
    at = end;
    const { folder, name } = splitEntryPath(entry.path);
    while (open.length > 0 && open.at(-1)!.path !== folder) open.pop();
    const parent = open.at(-1);
    const isInOrder = number === 0 ? entry.path === "" : parent && parent.last < name;
    if (!isInOrder) throw malformed(what, "sorted entries, each after its folder");
    if (parent) parent.last = name;
    if (entry.type === "directory") open.push({ path: entry.path, last: "" });
    if (entry.type === "file") {
      const { digests, size, pack } = entry;
      const hasAllDigests = digests.length === Math.ceil(size / CHUNK_BYTES);
      const fitsPack = pack === undefined || (size > 0 && pack.offset + size <= CHUNK_BYTES);
      if (!hasAllDigests || !fitsPack) throw malformed(what, "a digest for each chunk of a file");
    }
    yield entry;
  }
}

/** Decodes the entries at some positions, ascending, of a list that `decodeList` has accepted. */
export function pickEntries(encoded: Uint8Array, positions: readonly number[]): ListEntry[] {
  const view = new DataView(encoded.buffer, encoded.byteOffset, encoded.length);
  let at = 0;
  let reached = 0;
  return positions.map((position) => {
    for (; reached < position; reached++) at += 4 + view.getUint32(at);
    const bytes = encoded.subarray(at + 4, at + 4 + view.getUint32(at));
    return decodeListEntry(bytes, "the file list of an artifact");
  });
}

/** The folder of an entry, which is "" for the top, and its name there. */
export function splitEntryPath(path: string): { readonly folder: string; readonly name: string } {
  const slash = path.lastIndexOf("/");
  return { folder: path.slice(0, Math.max(0, slash)), name: path.slice(slash + 1) };
}

/** Joins two paths, of which either may be "". */
export function joinEntryPath(folder: string, name: string): string {
  return folder === "" || name === "" || folder.endsWith("/") ? folder + name : `${folder}/${name}`;
}

/** The default timeout of a check that compares an artifact: five minutes, plus a second for each 5 MB. */
export function timeToCompare({ size }: ArtifactName): number {
  return 300_000 + 1_000 * Math.floor(size / 5e6);
}
