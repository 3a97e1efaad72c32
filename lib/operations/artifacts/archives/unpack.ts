/**
 * Unpacks a tar or zip archive, or one compressed file. Its first bytes decide its format, not its name.
 * @module
 */
import { concat } from "@std/bytes";
import { bytesText } from "../../../base/byte_size.ts";
import { errorText, HostError } from "../../../base/errors.ts";
import { PATH_MAX_BYTES } from "../../../base/limits.ts";
import type { ScratchFile, SizedFile } from "../../../base/platform/url_files.ts";
import { TarReader } from "../../../base/npm/tar.ts";
import { type ZipFileEntry, ZipInput, ZipReader } from "../../../base/npm/zip.ts";
import { type ArchiveEntry, ArchiveTree } from "./archive_tree.ts";
import { COMPRESSIONS, readChunks } from "./decompress.ts";
import { expandSparseFile, RecentBytes, TAR_BLOCK_BYTES } from "./sparse_files.ts";

/** Maximum total size of the files of one archive. */
export const UNPACKED_MAX_BYTES: number = 4 * 2 ** 30;

/** Formats that are not unpacked, by their first bytes in hexadecimal digits. */
const OTHER_FORMATS: readonly (readonly [string, string])[] = [
  ["425a68", "compressed with bzip2"],
  ["04224d18", "compressed with lz4"],
  ["4c5a4950", "compressed with lzip"],
  ["377abcaf271c", "a 7z archive"],
  ["526172211a07", "a rar archive"],
  ["213c617263683e", "a deb package or an ar archive"],
  ["edabeedb", "an rpm package"],
];
const EXPECTED = "expected tar, zip, gzip, xz or zstd";
/** The methods of zip that the runtime can read: stored and deflate. */
const ZIP_METHODS = [0, 8];
/** The systems whose zip programs write Unix modes: Unix and macOS (APPNOTE.TXT, section 4.4.2). */
const ZIP_UNIX_SYSTEMS = [3, 19];

/**
 * Unpacks all files into `scratch`. A compressed file that is not an archive becomes a single entry named
 * `fileName`. Rejects with `HostError`, whose message calls the archive "it".
 */
export async function unpackArchive(
  archive: SizedFile,
  scratch: ScratchFile,
  { maxBytes = UNPACKED_MAX_BYTES, fileName = "file" }: {
    readonly maxBytes?: number;
    readonly fileName?: string;
  } = {},
): Promise<ArchiveTree> {
  const start = archive.readAt(0, new Uint8Array(8)).toHex();
  const other = OTHER_FORMATS.find(([magic]) => start.startsWith(magic))?.[1];
  if (other !== undefined) {
    throw new HostError(
      `it is ${other}; ${EXPECTED}: use a download in one of these formats, or unpack it into a local source`,
    );
  }
  const unpacker = new Unpacker(scratch, maxBytes);
  const isZip = /^504b0(?:304|506)/.test(start);
  const compression = COMPRESSIONS.find(({ magic }) => magic.test(start));
  try {
    if (isZip) await unpacker.readZip(archive);
    else if (compression) await unpacker.readCompressed(compression.decompress(archive), fileName);
    else if (!await unpacker.readTar(readChunks(archive))) {
      throw new Error("its end-of-archive marker is missing");
    }
    return unpacker.tree;
  } catch (cause) {
    if (cause instanceof HostError) throw cause;
    const what = isZip || compression || unpacker.hasEntries
      ? `a damaged archive (${errorText(cause).toLowerCase()})`
      : `not an archive; ${EXPECTED}. For a plain file, use file_equals without extract`;
    throw new HostError(`it is ${what}`, { cause });
  }
}

/** Whether data begins with a header of tar: it has the magic of ustar, or its checksum fits. */
function isTarHeader(head: Uint8Array): boolean {
  if (head.length < TAR_BLOCK_BYTES) return false;
  const block = head.slice(0, TAR_BLOCK_BYTES);
  const text = new TextDecoder("latin1").decode(block);
  if (text.startsWith("ustar", 257)) return true;
  const sum = block.fill(0x20, 148, 156).reduce((sum, byte) => sum + byte, 0);
  return parseInt(text.slice(148, 156), 8) === sum;
}

/** Counts the trailing zero bytes of a stream after `chunk`. `before` is the count before this chunk. */
function countLastZeros(chunk: Uint8Array, before: number): number {
  const last = chunk.findLastIndex((byte) => byte !== 0);
  return last < 0 ? before + chunk.length : chunk.length - 1 - last;
}

class Unpacker {
  readonly tree: ArchiveTree;
  readonly #scratch: ScratchFile;
  readonly #maxBytes: number;
  hasEntries = false;

  constructor(scratch: ScratchFile, maxBytes: number) {
    this.tree = new ArchiveTree(scratch);
    this.#scratch = scratch;
    this.#maxBytes = maxBytes;
  }

  /**
   * Reads decompressed data. The compression format detects truncation, so a tar archive in it needs no end
   * marker.
   */
  async readCompressed(
    input: AsyncIterable<Uint8Array>,
    fileName: string,
  ): Promise<void> {
    const chunks = input[Symbol.asyncIterator]();
    try {
      let head = new Uint8Array();
      while (head.length < TAR_BLOCK_BYTES) {
        const { done, value } = await chunks.next();
        if (done) break;
        head = concat([head, value]) as typeof head;
      }
      const whole = async function* () {
        yield head;
        yield* { [Symbol.asyncIterator]: () => chunks };
      };
      if (isTarHeader(head)) return void await this.readTar(whole());
      for await (const chunk of whole()) {
        this.#requireRoom(chunk.length);
        this.#scratch.append(chunk);
      }
      this.tree.isOneFile = true;
      this.tree.add(fileName, { type: "file", offset: 0, size: this.#scratch.sizeBytes });
    } finally {
      await chunks.return?.();
    }
  }

  /** Reads a tar archive, and returns whether it has its end marker. */
  async readTar(input: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<boolean> {
    // The tar reader accepts truncated input, so count the trailing zeros to detect the end marker, a block
    // of zeros.
    let zeros = 0;
    let zerosOfEntry = 0;
    const recent = new RecentBytes();
    const counted = async function* () {
      for await (const chunk of input) {
        zeros = countLastZeros(chunk, zeros);
        recent.add(chunk);
        yield chunk;
      }
    };
    const reader = new TarReader(counted(), { strict: true });
    let lastEnd = 0;
    for await (const entry of reader) {
      zerosOfEntry = 0;
      const { path, type, mode, size, linkpath: target = "" } = entry;
      this.hasEntries = true;
      this.#requireRoom(size);
      const padding = (TAR_BLOCK_BYTES - size % TAR_BLOCK_BYTES) % TAR_BLOCK_BYTES;
      const bodyStart = reader.parser.offset;
      const sparse = type === "SparseFile"
        ? recent.readSparseHeader(lastEnd, bodyStart)
        : undefined;
      lastEnd = bodyStart + size + padding;
      if (type === "File" || type === "OldFile" || type === "ContiguousFile" || sparse) {
        const offset = this.#scratch.sizeBytes;
        for await (const chunk of entry.body) {
          this.#scratch.append(chunk);
          zerosOfEntry = countLastZeros(chunk, zerosOfEntry);
        }
        zerosOfEntry += padding;
        const data = sparse ? this.#expand(offset, sparse.size) : { offset, size };
        this.tree.add(sparse?.path ?? path, { type: "file", mode, ...data });
      } else if (type === "Directory" || type === "GNUDumpDir") {
        this.tree.add(path, { type: "directory", mode });
      } else if (type === "SymbolicLink" || type === "Link") {
        this.tree.add(path, { type: type === "Link" ? "hard link" : "symlink", target });
      } else {
        const what = type === "SparseFile"
          ? "a sparse file in another format than pax 1.0"
          : "a device or a pipe";
        this.tree.add(path, { type: "unsupported", what });
      }
    }
    return zeros - zerosOfEntry >= TAR_BLOCK_BYTES;
  }

  /** Appends the content of the sparse file whose body was appended last. */
  #expand(bodyOffset: number, size: number): { offset: number; size: number } {
    this.#requireRoom(size);
    const offset = this.#scratch.sizeBytes;
    for (const chunk of expandSparseFile(this.#scratch, { bodyOffset, size })) {
      this.#scratch.append(chunk);
    }
    return { offset, size };
  }

  async readZip(archive: SizedFile): Promise<void> {
    // `ArchiveTree` validates the names, in the same way for zip and tar.
    const options = { useWebWorkers: false, filenameValidation: "tolerant" } as const;
    for await (
      const entry of new ZipReader(new FileInput(archive), options).getEntriesGenerator()
    ) {
      const isFromUnix = ZIP_UNIX_SYSTEMS.includes(entry.versionMadeBy >> 8);
      const mode = (isFromUnix && (entry.externalFileAttributes >>> 16 & 0o777)) || undefined;
      // PowerShell 5 writes backslashes as separators.
      const name = isFromUnix ? entry.filename : entry.filename.replaceAll("\\", "/");
      const isFolder = entry.directory || name.endsWith("/");
      this.tree.add(name, isFolder ? { type: "directory", mode } : await this.#unzip(entry, mode));
    }
  }

  async #unzip(entry: ZipFileEntry, mode: number | undefined): Promise<ArchiveEntry> {
    if (entry.encrypted) return { type: "unsupported", what: "an encrypted file" };
    if (!ZIP_METHODS.includes(entry.compressionMethod)) {
      return { type: "unsupported", what: "a file with a compression other than deflate" };
    }
    this.#requireRoom(entry.uncompressedSize);
    const offset = this.#scratch.sizeBytes;
    const write = (chunk: Uint8Array) => {
      // Check each chunk, since the size in the header may be wrong.
      this.#requireRoom(chunk.length);
      this.#scratch.append(chunk);
    };
    await entry.getData(new WritableStream({ write }));
    const size = this.#scratch.sizeBytes - offset;
    if (!entry.symlink) return { type: "file", mode, offset, size };
    const target = this.#scratch.readAt(offset, new Uint8Array(Math.min(size, PATH_MAX_BYTES + 1)));
    return { type: "symlink", target: new TextDecoder().decode(target) };
  }

  #requireRoom(bytes: number): void {
    if (this.#scratch.sizeBytes + bytes <= this.#maxBytes) return;
    throw new HostError(`its files are over ${bytesText(this.#maxBytes)} long when unpacked`);
  }
}

class FileInput extends ZipInput<SizedFile> {
  readonly #file: SizedFile;

  constructor(file: SizedFile) {
    super(file);
    this.#file = file;
    this.size = file.sizeBytes;
  }

  override readUint8Array(offset: number, length: number): Promise<Uint8Array> {
    const available = Math.max(0, Math.min(length, this.size - offset));
    return Promise.resolve(this.#file.readAt(offset, new Uint8Array(available)));
  }
}
