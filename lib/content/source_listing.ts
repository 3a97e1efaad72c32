/**
 * Reads a local file or folder as a content: `gcheck` does that before it sends a check.
 *
 * Packs, parts of the list and pieces of the index end where a hash says so, and not after a count. So
 * a changed, new or removed file changes only the few pieces around it.
 * @module
 */
import { concat } from "@std/bytes";
import { bytesText } from "../base/byte_size.ts";
import { HostError, UsageError } from "../base/errors.ts";
import { PATH_MAX_BYTES } from "../base/limits.ts";
import { compileExclusions } from "../base/path_patterns.ts";
import { weightOf } from "../base/rendezvous.ts";
import type { ListedTree } from "../base/undecodable_names.ts";
import { utf8Length } from "../base/utf8.ts";
import {
  CONTENT_MAX_BYTES,
  type ContentName,
  digestOfPiece,
  encodeIndex,
  encodeListEntry,
  encodeRoot,
  type FileEntry,
  FOLDER_ENTRIES_MAX,
  INDEX_RECORD_BYTES,
  joinEntryPath,
  LIST_MAX_BYTES,
  type ListEntry,
  PACKED_MAX_BYTES,
  PIECE_BYTES,
  type PieceRecord,
} from "../model/content.ts";
import type { EntryStatus, FolderReader } from "../runtime/folders.ts";
import { useOnce } from "../base/disposal.ts";

/** The mean number of files in a pack, and of entries in a part of the list. */
const [PACK_FILES, PART_ENTRIES] = [16, 128];

/** What to read. */
export interface SourceOptions {
  readonly exclude?: readonly string[];
  readonly maxBytes: number;
  /** What to do about a larger source, such as `raise -max-size`. */
  readonly remedy: string;
}

/** Bytes of a local file. */
interface FileRange {
  readonly path: string;
  readonly offset: number;
  readonly length: number;
}

type Found = { readonly path: string; readonly status: EntryStatus };

/** A local file or folder as a content. It holds the list; the data stays in the files. */
export class SourceListing {
  readonly #reader: FolderReader;
  readonly #top: string;
  readonly #sources = new Map<string, Uint8Array | readonly FileRange[]>();
  readonly #sizes = new Map<string, number>();

  readonly name: ContentName;
  readonly type: "file" | "folder";
  /** Of the file, or of the top of the folder. */
  readonly mode: number;
  /** The number of files and links. */
  readonly files: number;
  /** The encoded entries. */
  readonly list: Uint8Array;
  /** What was listed. Names that are not UTF-8 are missing from the content. */
  readonly tree: ListedTree;

  /** Reads all files. Raises `UsageError`. */
  constructor(reader: FolderReader, path: string, options: SourceOptions) {
    this.#reader = reader;
    try {
      this.#top = reader.realPath(path) ?? path;
      const found = this.#walk(options);
      const folders = found.filter(({ status }) => status.type === "directory")
        .map(({ path }) => joinEntryPath(this.#top, path));
      this.tree = { top: this.#top, folders, exclude: options.exclude ?? [] };
      const size = found.reduce((sum, { status }) => sum + sizeOfFile(status), 0);
      const maxBytes = Math.min(options.maxBytes, CONTENT_MAX_BYTES);
      if (size > maxBytes) {
        const remedy = size > CONTENT_MAX_BYTES ? "divide it" : options.remedy;
        throw new HostError(`it is ${size} bytes long; maximum ${bytesText(maxBytes)}: ${remedy}`);
      }
      this.type = found[0]!.status.type === "file" ? "file" : "folder";
      this.mode = found[0]!.status.mode;
      this.files = found.filter(({ status }) => status.type !== "directory").length;
      const entries = this.#readEntries(found);
      const data = this.pieces;
      const groups = splitAfter(entries, ({ path }) => weightOf("part", path) < 1 / PART_ENTRIES);
      const parts = groups.flatMap((group) => cutIntoPieces(concat(group.map(encodeListEntry))));
      this.list = concat(parts);
      if (this.list.length > LIST_MAX_BYTES) {
        throw new HostError(`its list is over ${bytesText(LIST_MAX_BYTES)} long: divide it`);
      }
      const records = [...parts.map((part) => this.#keep(part)), ...data];
      const index = splitAfter(
        records,
        ({ digest }, count) =>
          digest.startsWith("00") || (count + 1) * INDEX_RECORD_BYTES > PIECE_BYTES,
      ).map((group) => this.#keep(encodeIndex(group)).digest);
      const root = this.#keep(encodeRoot({ type: this.type, parts: parts.length, index }));
      this.name = { list: root.digest, size };
    } catch (cause) {
      if (!(cause instanceof HostError)) throw cause;
      throw new UsageError(`cannot send ${JSON.stringify(path)}: ${cause.message}`, { cause });
    }
  }

  /** All pieces, each once; the root is the last. */
  get pieces(): PieceRecord[] {
    return Array.from(this.#sizes, ([digest, size]) => ({ digest, size }));
  }

  /** Reads a piece into `buffer`. Raises `UsageError` if its files have changed. */
  read(digest: string, buffer: Uint8Array): Uint8Array {
    const source = this.#sources.get(digest)!;
    if (source instanceof Uint8Array) return source;
    const what = `cannot send ${JSON.stringify(this.#top)}`;
    let filled = 0;
    try {
      for (const range of source) filled += this.#readRange(range, buffer.subarray(filled)).length;
    } catch (cause) {
      if (!(cause instanceof HostError)) throw cause;
      throw new UsageError(`${what}: ${cause.message}`, { cause });
    }
    const piece = buffer.subarray(0, filled);
    if (digestOfPiece(piece) === digest) return piece;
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
        throw new HostError(`it has over ${FOLDER_ENTRIES_MAX} entries: divide it, or pack it`);
      }
      if (status.type !== "directory") return;
      for (const name of this.#reader.names(whole).sort()) {
        const inner = joinEntryPath(path, name);
        if (!isExcluded(inner)) visit(inner);
      }
    };
    visit("");
    return found;
  }

  #readEntries(found: readonly Found[]): ListEntry[] {
    const [buffer, pack] = [new Uint8Array(PIECE_BYTES), new Uint8Array(PIECE_BYTES)];
    let packed: { readonly place: { piece: string }; readonly range: FileRange }[] = [];
    let filled = 0;
    const endPack = () => {
      if (packed.length === 0) return;
      const ranges = packed.map(({ range }) => range);
      const { digest } = this.#keep(pack.subarray(0, filled), ranges);
      for (const { place } of packed) place.piece = digest;
      [packed, filled] = [[], 0];
    };
    const entries = found.map(({ path, status }): ListEntry => {
      const { type, mode, sizeBytes: size, linkTarget } = status;
      if (type === "directory") return { type, path, mode };
      if (type === "symlink") return { type, path, target: linkTarget! };
      // A set-user-ID file would get the rights of the daemon's user.
      const file: FileEntry = { type: "file", path, mode: mode & 0o777, size, digests: [] };
      if (size === 0) return file;
      if (size > PACKED_MAX_BYTES || path === "") {
        const digests = Array.from({ length: Math.ceil(size / PIECE_BYTES) }, (_, index) => {
          const offset = index * PIECE_BYTES;
          const range = { path, offset, length: Math.min(PIECE_BYTES, size - offset) };
          return this.#keep(this.#readRange(range, buffer), [range]).digest;
        });
        this.#requireUnchanged({ path, status });
        return { ...file, digests };
      }
      if (filled + size > PIECE_BYTES) endPack();
      const [range, place] = [{ path, offset: 0, length: size }, { piece: "", offset: filled }];
      const digest = digestOfPiece(this.#readRange(range, pack.subarray(filled)));
      this.#requireUnchanged({ path, status });
      packed.push({ place, range });
      filled += size;
      if (weightOf("pack", path) < 1 / PACK_FILES) endPack();
      return { ...file, digests: [digest], pack: place };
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
    return useOnce(
      this.#reader.open(joinEntryPath(this.#top, path)),
      (file) => file.readAt(offset, buffer.subarray(0, length)),
    );
  }

  /** Notes a piece. Without `ranges`, it stays in memory. */
  #keep(piece: Uint8Array, ranges?: readonly FileRange[]): PieceRecord {
    const digest = digestOfPiece(piece);
    this.#sources.set(digest, ranges ?? piece);
    this.#sizes.set(digest, piece.length);
    return { digest, size: piece.length };
  }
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

function cutIntoPieces(bytes: Uint8Array): Uint8Array[] {
  return Array.from(
    { length: Math.ceil(bytes.length / PIECE_BYTES) },
    (_, index) => bytes.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES),
  );
}
