/**
 * Reads a local file or folder as an artifact. `gcheck` does that before it sends a check.
 *
 * Packs of small files, parts of the list and chunks of the index are split at boundaries that a hash
 * determines, not after a fixed count. A changed, new or removed file therefore changes only the few chunks
 * around it.
 * @module
 */
import { concat } from "@std/bytes";
import { bytesText } from "../../base/byte_size.ts";
import { HostError, UsageError } from "../../base/errors.ts";
import { PATH_MAX_BYTES } from "../../base/limits.ts";
import { compileExclusions, warnOfDeepMatch } from "../../base/path_patterns.ts";
import { weightOf } from "../../base/rendezvous.ts";
import type { ListedTree } from "../../base/undecodable_names.ts";
import { utf8Length } from "../../base/utf8.ts";
import {
  ARTIFACT_MAX_BYTES,
  type ArtifactName,
  CHUNK_BYTES,
  type ChunkRecord,
  digestOfChunk,
  encodeIndex,
  encodeListEntries,
  encodeRoot,
  FOLDER_ENTRIES_MAX,
  INDEX_RECORD_BYTES,
  joinEntryPath,
  LIST_MAX_BYTES,
  type ListEntry,
  PACKED_MAX_BYTES,
} from "../../model/artifact.ts";
import type { EntryStatus, FolderReader } from "../../base/platform/folders.ts";
import { type FingerprintOptions, Fingerprints } from "../../model/fingerprints.ts";
import { hasPrivateKey } from "../../model/private_keys.ts";

/** The mean number of files in a pack. */
const PACK_FILES = 16;
/** The mean number of entries in a part of the list. */
const PART_ENTRIES = 128;
/**
 * New packs stay in memory up to this total size, since reopening their files takes longer than sending them.
 */
const KEPT_PACKS_BYTES = 32 * 2 ** 20;

/**
 * Typical file names of private keys. Other files are not searched for keys, since most files are never read.
 */
const KEY_NAME = /(?:\.(?:key|pem|ppk|asc)|[_.-]key|(?:^|\/)id_\w+)$/i;
const KEY_MAX_BYTES = 64 * 1024;
/** Linux reads this much of a `#!` line. */
const HEADER_BYTES = 256;
/** At most this many files are opened for their headers, since a folder from Windows has only executable ones. */
const HEADERS_MAX = 1_000;

/** What to read. */
export interface SourceOptions {
  readonly exclude?: readonly string[];
  readonly maxBytes: number;
  /** Names the source in an error. Default: its path. */
  readonly label?: string;
  /** What to do about a larger source, such as `raise -max-size`. */
  readonly remedy: string;
  /**
   * For a folder: the mode of all files, in octal digits. With a trailing `X`, executable files stay
   * executable.
   */
  readonly fileMode?: string | undefined;
  readonly directoryMode?: string | undefined;
}

/** Bytes of a local file. */
interface FileRange {
  readonly path: string;
  readonly offset: number;
  readonly length: number;
}

/** Consecutive entries that share no pack with others. The cache has one record for each. */
interface Segment {
  readonly list: Uint8Array;
  /** The offsets in `list` at which a part ends. */
  readonly cuts: readonly number[];
  readonly pieces: readonly ChunkRecord[];
}

type Found = { readonly path: string; readonly status: EntryStatus };

/** A local file or folder as an artifact. It holds the list; most data stays in the files. */
export class SourceListing {
  readonly #reader: FolderReader;
  readonly #top: string;
  readonly #sources = new Map<string, Uint8Array | readonly FileRange[]>();
  readonly #sizes = new Map<string, number>();
  /** For each chunk of a cached segment: the function that reads that segment. */
  readonly #unread = new Map<string, () => void>();
  readonly #buffer = new Uint8Array(CHUNK_BYTES);
  readonly #pack = new Uint8Array(CHUNK_BYTES);
  /** The chunks of the segment that is being read. */
  #noted: ChunkRecord[] = [];
  #keptBytes = 0;
  /** The start of each file of a folder that arrives as an executable. */
  readonly #headers: readonly FileRange[];

  readonly name: ArtifactName;
  readonly type: "file" | "folder";
  /** Of the file, or of the top of the folder. */
  readonly mode: number;
  /** The number of files and links. */
  readonly files: number;
  /** Their paths below the top. */
  readonly paths: readonly string[];
  /** The encoded entries. */
  readonly list: Uint8Array;
  /** What was listed. Names that are not UTF-8 are missing from the artifact. */
  readonly tree: ListedTree;
  /** The paths of the files in a folder that were recognized as private keys. */
  readonly privateKeys: readonly string[];
  /** The entries of a folder that keep the source's mode, which lets the group write. */
  readonly writable: readonly { readonly path: string; readonly mode: number }[];
  /** A warning about the first path that a pattern may have excluded by mistake. */
  exclusionWarning: string | undefined;

  /** Reads all files whose digests it does not know. Raises `UsageError`. */
  constructor(reader: FolderReader, path: string, options: SourceOptions & FingerprintOptions) {
    this.#reader = reader;
    try {
      this.#top = reader.realPath(path) ?? path;
      const found = this.#walk(options);
      const folders = found.filter(({ status }) => status.type === "directory")
        .map(({ path }) => joinEntryPath(this.#top, path));
      this.tree = { top: this.#top, folders, exclude: options.exclude ?? [] };
      const size = found.reduce((sum, { status }) => sum + sizeOfFile(status), 0);
      const maxBytes = Math.min(options.maxBytes, ARTIFACT_MAX_BYTES);
      if (size > maxBytes) {
        const remedy = size > ARTIFACT_MAX_BYTES ? "split it" : options.remedy;
        throw new HostError(`it is ${size} bytes long; maximum ${bytesText(maxBytes)}: ${remedy}`);
      }
      this.type = found[0]!.status.type === "file" ? "file" : "folder";
      this.mode = found[0]!.status.mode;
      this.paths = found.filter(({ status }) => status.type !== "directory").map((it) => it.path);
      this.files = this.paths.length;
      this.writable = found.filter((each) => keepsWritableMode(each, options))
        .map(({ path, status: { mode } }) => ({ path, mode }));
      this.#headers = found.values().filter((each) =>
        each.status.type === "file" && each.path !== "" &&
        (chooseMode(each, options.fileMode) & 0o111) !== 0
      ).take(HEADERS_MAX).map(({ path, status }) => (
        { path, offset: 0, length: Math.min(status.sizeBytes, HEADER_BYTES) }
      )).toArray();
      const known = new Fingerprints(this.#top, options);
      const segments = splitAfter(found, endsPack).map((each) =>
        this.#findSegment(each, options, known)
      );
      known.save();
      this.privateKeys = found.filter(({ path, status: { type, sizeBytes: length } }) =>
        type === "file" && length <= KEY_MAX_BYTES && KEY_NAME.test(path) &&
        hasPrivateKey(this.#readRange({ path, offset: 0, length }, new Uint8Array(length)))
      ).map(({ path }) => joinEntryPath(this.#top, path));
      const data = this.chunks;
      this.list = concat(segments.map(({ list }) => list));
      let offset = 0;
      const ends = segments.flatMap(({ list, cuts }) => {
        offset += list.length;
        return cuts.map((cut) => offset - list.length + cut);
      });
      const parts = [0, ...ends].flatMap((at, i) => cutIntoChunks(this.list.subarray(at, ends[i])));
      if (this.list.length > LIST_MAX_BYTES) {
        throw new HostError(`its file list is over ${bytesText(LIST_MAX_BYTES)} long: split it`);
      }
      const records = [...parts.map((part) => this.#keep(part)), ...data];
      const index = splitAfter(
        records,
        ({ digest }, count) =>
          digest.startsWith("00") || (count + 1) * INDEX_RECORD_BYTES > CHUNK_BYTES,
      ).map((group) => this.#keep(encodeIndex(group)).digest);
      const root = this.#keep(encodeRoot({ type: this.type, parts: parts.length, index }));
      this.name = { list: root.digest, size };
    } catch (cause) {
      if (!(cause instanceof HostError)) throw cause;
      const label = options.label ?? JSON.stringify(path);
      throw new UsageError(`cannot send ${label}: ${cause.message}`, { cause });
    }
  }

  /** Reads the first bytes of the executable files of a folder. One that cannot be read is left out. */
  readHeaders(): { readonly path: string; readonly bytes: Uint8Array }[] {
    return this.#headers.flatMap((range) => {
      try {
        return { path: range.path, bytes: this.#readRange(range, new Uint8Array(range.length)) };
      } catch (error) {
        if (error instanceof HostError) return [];
        throw error;
      }
    });
  }

  /** All chunks, each once; the root is the last. */
  get chunks(): ChunkRecord[] {
    return Array.from(this.#sizes, ([digest, size]) => ({ digest, size }));
  }

  /** Reads a chunk into `buffer`. Raises `UsageError` if its files have changed. */
  read(digest: string, buffer: Uint8Array): Uint8Array {
    const what = `cannot send ${JSON.stringify(this.#top)}`;
    let filled = 0;
    try {
      if (!this.#sources.has(digest)) this.#unread.get(digest)!();
      const source = this.#sources.get(digest) ?? [];
      if (source instanceof Uint8Array) return source;
      for (const range of source) filled += this.#readRange(range, buffer.subarray(filled)).length;
    } catch (cause) {
      if (!(cause instanceof HostError)) throw cause;
      throw new UsageError(`${what}: ${cause.message}`, { cause });
    }
    const chunk = buffer.subarray(0, filled);
    if (digestOfChunk(chunk) === digest) return chunk;
    throw new UsageError(`${what}: it has changed while it was read; try again`);
  }

  /** All entries in the order of a list. */
  #walk({ exclude = [] }: SourceOptions): Found[] {
    const isExcluded = compileExclusions(exclude);
    const found: Found[] = [];
    const visit = (path: string) => {
      const whole = joinEntryPath(this.#top, path);
      const status = this.#reader.status(whole);
      // `requireDecodableNames` reports such a name, whether the listing has it or not.
      if (status === undefined && path.includes("\ufffd")) return;
      if (status === undefined) throw new HostError(path ? `${path} is gone` : "no such file");
      if (!["file", "directory", "symlink"].includes(status.type)) {
        throw new HostError(`${path || "it"} is a ${status.type}: remove it, or exclude it`);
      }
      if (utf8Length(path) > PATH_MAX_BYTES) throw new HostError(`${path} is too long`);
      if (found.push({ path, status }) > FOLDER_ENTRIES_MAX + 1) {
        throw new HostError(
          `it has over ${FOLDER_ENTRIES_MAX} entries: split it, or pack it into an archive`,
        );
      }
      if (status.type !== "directory") return;
      for (const name of this.#reader.names(whole).sort()) {
        const inner = joinEntryPath(path, name);
        if (!isExcluded(inner)) visit(inner);
        else this.exclusionWarning ??= warnOfDeepMatch(exclude, inner);
      }
    };
    visit("");
    return found;
  }

  /** Takes a segment from the cache if none of its entries has changed, and else reads its files. */
  #findSegment(found: readonly Found[], options: SourceOptions, known: Fingerprints): Segment {
    const key = known.keyOfAll(found, `${options.fileMode} ${options.directoryMode} o-w`);
    const read = () => {
      this.#noted = [];
      return this.#readEntries(found, options, known);
    };
    const [head, encoded] = known.find(key)?.split(" ") ?? [];
    if (encoded !== undefined) {
      const segment: Segment = { ...JSON.parse(head!), list: Uint8Array.fromBase64(encoded) };
      for (const { digest, size } of segment.pieces) {
        this.#sizes.set(digest, size);
        this.#unread.set(digest, read);
      }
      // Keeps the fingerprints of large files in the cache.
      for (const each of found) if (!isPacked(each)) known.find(known.keyOf(each.status));
      return segment;
    }
    const groups = splitAfter(read(), endsPart);
    const lists = groups.map(encodeListEntries);
    let end = 0;
    const cuts: number[] = [];
    for (const [index, { length }] of lists.entries()) {
      end += length;
      if (endsPart(groups[index]!.at(-1)!)) cuts.push(end);
    }
    const list = concat(lists);
    const chunks = this.#noted;
    known.note(key, `${JSON.stringify({ cuts, pieces: chunks })} ${list.toBase64()}`);
    return { list, cuts, pieces: chunks };
  }

  #readEntries(found: readonly Found[], options: SourceOptions, known: Fingerprints): ListEntry[] {
    let packed: { readonly place: { chunk: string }; readonly range: FileRange }[] = [];
    let filled = 0;
    const endPack = () => {
      if (packed.length === 0) return;
      const bytes = this.#pack.subarray(0, filled);
      const digest = digestOfChunk(bytes);
      this.#keptBytes += filled;
      const isKept = this.#keptBytes <= KEPT_PACKS_BYTES;
      this.#note(digest, isKept ? bytes.slice() : packed.map(({ range }) => range), filled);
      for (const { place } of packed) place.chunk = digest;
      [packed, filled] = [[], 0];
    };
    const entries = found.map((each): ListEntry => {
      const { path, status, status: { type, sizeBytes: size, linkTarget } } = each;
      if (type === "directory") {
        return { type, path, mode: chooseMode(each, options.directoryMode) };
      }
      if (type === "symlink") return { type, path, target: linkTarget! };
      // Drop the set-ID bits: a set-user-ID file would run with the privileges of the daemon's user.
      const mode = chooseMode(each, options.fileMode) & 0o777;
      if (size === 0) return { type: "file", path, mode, size, digests: [] };
      if (isPacked(each) && filled + size > CHUNK_BYTES) endPack();
      const ranges = listRanges(path, size);
      const key = isPacked(each) ? undefined : known.keyOf(status);
      const earlier = splitDigests(known.find(key));
      const buffer = isPacked(each) ? this.#pack.subarray(filled) : this.#buffer;
      const digests = earlier ??
        ranges.map((range) => digestOfChunk(this.#readRange(range, buffer)));
      if (!earlier) {
        this.#requireUnchanged(each);
        known.note(key, digests.join(""));
      }
      if (!isPacked(each)) {
        ranges.forEach((range, index) => this.#note(digests[index]!, [range], range.length));
        return { type: "file", path, mode, size, digests };
      }
      const place = { chunk: "", offset: filled };
      packed.push({ place, range: ranges[0]! });
      filled += size;
      return { type: "file", path, mode, size, digests, pack: place };
    });
    endPack();
    return entries;
  }

  #requireUnchanged({ path, status }: Found): void {
    const now = this.#reader.status(joinEntryPath(this.#top, path));
    if (now?.sizeBytes === status.sizeBytes && now.changedMs === status.changedMs) return;
    throw new HostError(`${path || "it"} has changed while it was read; try again`);
  }

  #readRange({ path, offset, length }: FileRange, buffer: Uint8Array): Uint8Array {
    using file = this.#reader.open(joinEntryPath(this.#top, path));
    return file.readAt(offset, buffer.subarray(0, length));
  }

  /** Notes a chunk that stays in memory. */
  #keep(chunk: Uint8Array): ChunkRecord {
    return this.#note(digestOfChunk(chunk), chunk, chunk.length);
  }

  #note(digest: string, source: Uint8Array | readonly FileRange[], size: number): ChunkRecord {
    this.#sources.set(digest, source);
    this.#sizes.set(digest, size);
    this.#noted.push({ digest, size });
    return { digest, size };
  }
}

/** A sticky directory is shared on purpose. */
function keepsWritableMode(
  { path, status: { type, mode } }: Found,
  options: SourceOptions,
): boolean {
  if ((mode & 0o020) === 0) return false;
  if (type === "directory") return options.directoryMode === undefined && (mode & 0o1000) === 0;
  return type === "file" && path !== "" && options.fileMode === undefined;
}

function isPacked({ path, status: { type, sizeBytes } }: Found): boolean {
  return type === "file" && sizeBytes > 0 && sizeBytes <= PACKED_MAX_BYTES && path !== "";
}

function endsPack(found: Found): boolean {
  return isPacked(found) && weightOf("pack", found.path) < 1 / PACK_FILES;
}

function endsPart({ path }: ListEntry): boolean {
  return weightOf("part", path) < 1 / PART_ENTRIES;
}

/**
 * Returns the mode of an entry. With `X`, a file that its owner may execute becomes executable for everyone
 * who may read it. Without a chosen mode, others may write only to a sticky directory: some drives show every
 * file as 0777.
 */
function chooseMode({ path, status: { type, mode } }: Found, chosen: string | undefined): number {
  // The mode of a single file comes from its check.
  const isKept = type === "directory" ? (mode & 0o1000) !== 0 : path === "";
  if (chosen === undefined) return isKept ? mode : mode & ~0o002;
  const bits = parseInt(chosen, 8);
  return chosen.endsWith("X") && mode & 0o100 ? bits | (bits & 0o444) >> 2 : bits;
}

function listRanges(path: string, size: number): FileRange[] {
  if (size <= CHUNK_BYTES) return [{ path, offset: 0, length: size }];
  return Array.from({ length: Math.ceil(size / CHUNK_BYTES) }, (_, index) => {
    const offset = index * CHUNK_BYTES;
    return { path, offset, length: Math.min(CHUNK_BYTES, size - offset) };
  });
}

function splitDigests(joined: string | undefined): string[] | undefined {
  return joined?.length === 64 ? [joined] : joined?.match(/.{64}/g) ?? undefined;
}

function sizeOfFile({ type, sizeBytes }: EntryStatus): number {
  return type === "file" ? sizeBytes : 0;
}

/** Groups of consecutive items. `isLast` gets an item and the size of its group so far. */
function splitAfter<T>(items: readonly T[], isLast: (item: T, count: number) => boolean): T[][] {
  const groups: T[][] = [[]];
  for (const item of items) if (isLast(item, groups.at(-1)!.push(item))) groups.push([]);
  return groups.filter((group) => group.length > 0);
}

function cutIntoChunks(bytes: Uint8Array): Uint8Array[] {
  return Array.from(
    { length: Math.ceil(bytes.length / CHUNK_BYTES) },
    (_, index) => bytes.subarray(index * CHUNK_BYTES, (index + 1) * CHUNK_BYTES),
  );
}
