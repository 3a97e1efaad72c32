/**
 * Reads a folder, or the files that match a pattern, as one sequence of bytes (`lib/model/fetch_archive.ts`).
 *
 * Small files are read in groups. A large file, or a file that has changed since the listing, is read by a
 * `FileReader`. If a file cannot be read, the fetch fails, but the other files are still sent.
 * @module
 */
import { keepSome } from "../../base/lists.ts";
import { createHash } from "node:crypto";
import { bytesText } from "../../base/byte_size.ts";
import { HostError } from "../../base/errors.ts";
import { freeBytes } from "../../base/free_bytes.ts";
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import { compileExclusions, matchesName, splitAtWildcard } from "../../base/path_patterns.ts";
import { describeUndecodable, findUndecodablePaths } from "../../base/undecodable_names.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { OwnFileError } from "../../checks/confined_host.ts";
import { FOLDER_ENTRIES_MAX, joinEntryPath, splitEntryPath } from "../../model/artifact.ts";
import type { FetchEnd, WantedFile } from "../../model/fetch.ts";
import { type ArchiveRecord, encodeArchiveRecord } from "../../model/fetch_archive.ts";
import type { ReadSmallFiles, SmallFile } from "../../base/platform/folders.ts";
import type { FileStatus, FileStatusCall, HostCall } from "../../base/platform/host.ts";
import { FileReader, GENERATED, type ReadableHost, REPLACED_MEANWHILE } from "./file_reader.ts";

/** Maximum number of files that a reason lists. */
const NAMED_FILES_MAX = 3;
/** Files up to this size are small. */
const SMALL_MAX_BYTES = 256 * 1024;
/** Maximum number of small files in one group. */
const GROUP_FILES = 2_000;
/** Maximum total size of the small files in one group. */
const GROUP_BYTES = 4 * 1024 * 1024;
/** With fewer files, reading them one by one is faster than starting the helper that reads a group. */
const GROUP_MIN_FILES = 8;

/** The files of a member as one transfer may read them. The calls reject with `OwnFileError` for a file of the daemon. */
export interface ReadableFiles {
  hostFor(path: string): ReadableHost;
  /**
   * Like `Host.fileStatus`. Also returns the resolved path (`real`) if `readSmallFiles` may read the file.
   */
  locate(
    path: string,
    call: FileStatusCall,
  ): Promise<{ readonly status?: FileStatus | undefined; readonly real?: string }>;
  readonly readSmallFiles?: ReadSmallFiles | undefined;
}

/** A path on the member, and its path in the archive. */
interface Listed {
  readonly from: string;
  readonly path: string;
}

interface ListedEntry extends Listed {
  readonly isDirectory: boolean;
  readonly small?: SmallFile | undefined;
}

/** One reading of several files. It has the interface of `FileReader`. */
export class ArchiveReader {
  readonly #files: ReadableFiles;
  readonly #wanted: WantedFile;
  readonly #call: HostCall;
  readonly #isExcluded: (path: string) => boolean;
  readonly #hash = createHash("sha256");
  readonly #listed: ListedEntry[] = [];
  /** The folders that were listed, each with a predicate that selects the wanted names. */
  readonly #folders = new Map<string, (name: string) => boolean>();
  readonly #failures: string[] = [];
  readonly #notes: string[] = [];
  readonly #records = this.#readAll();
  #file: FileReader | undefined;
  #looks = 0;
  #listedBytes = 0;

  /** Not known, since files may change. */
  readonly sizeBytes = 0;
  position = 0;
  end: FetchEnd | undefined;

  /** Lists the files; `undefined` if nothing matches. Rejects with `HostError`. */
  static async open(
    files: ReadableFiles,
    wanted: WantedFile,
    call: HostCall,
  ): Promise<ArchiveReader | undefined> {
    const reader = new ArchiveReader(files, wanted, call);
    await reader.#list();
    await reader.#noteUndecodable();
    const isEmpty = reader.#listed.length + reader.#failures.length + reader.#notes.length === 0;
    return isEmpty ? undefined : reader;
  }

  /** Made by `open`. */
  constructor(files: ReadableFiles, wanted: WantedFile, call: HostCall) {
    this.#files = files;
    this.#wanted = wanted;
    this.#call = call;
    this.#isExcluded = compileExclusions(wanted.exclude ?? []);
  }

  /** The next record; no bytes at the end. */
  async next(): Promise<Uint8Array> {
    const { value: record } = await this.#records.next();
    if (record) {
      const block = encodeArchiveRecord(record);
      if (record.type === "data") freeBytes(record.data);
      this.#hash.update(block);
      this.position += block.length;
      return block;
    }
    const hasFailed = this.#failures.length > 0;
    const all = hasFailed ? this.#failures : this.#notes;
    const { text } = truncateUtf8(
      keepSome(all, NAMED_FILES_MAX).join("; "),
      REASON_MAX_BYTES,
    );
    const sha256 = this.#hash.digest("hex");
    this.end = { status: hasFailed ? "error" : "fetched", sha256, ...(text && { reason: text }) };
    return new Uint8Array();
  }

  /** Closes the file that is being read. */
  close(): void {
    this.#file?.close();
  }

  async #list(): Promise<void> {
    const { path: whole, isPattern } = this.#wanted;
    const last = whole.split("/").findLast(Boolean) ?? "root";
    if (!isPattern) return await this.#visit({ from: whole, path: last }, "");
    const { folder, names } = splitAtWildcard(whole);
    let found: Listed[] = [{ from: folder, path: "" }];
    for (const pattern of names) {
      const next: Listed[] = [];
      for (const { from, path } of found) {
        const isDirectory = (await this.#locate(from, true))?.status?.type === "directory";
        const isWanted = (name: string) =>
          (!name.startsWith(".") || pattern.startsWith(".")) && matchesName(pattern, name) &&
          !this.#isExcluded(joinEntryPath(path, name));
        for (const name of isDirectory ? await this.#names(from, isWanted) : []) {
          next.push({ from: joinEntryPath(from, name), path: joinEntryPath(path, name) });
        }
      }
      found = next;
    }
    for (const each of found) await this.#visit(each, each.path, true);
  }

  /**
   * Lists a path recursively. Exclusions are matched against `inner`. A link is followed only if the user
   * named it or the pattern matched it.
   */
  async #visit({ from, path }: Listed, inner: string, follow = inner === ""): Promise<void> {
    const { status, real } = await this.#locate(from, follow) ?? {};
    if (status === undefined) return;
    const isDirectory = status.type === "directory";
    if (!isDirectory && status.type !== "file") {
      return void this.#notes.push(`${from} is a ${status.type}, and is left out`);
    }
    const isSmall = !isDirectory && status.sizeBytes <= SMALL_MAX_BYTES && real !== undefined &&
      !GENERATED.test(real);
    this.#listed.push({
      from,
      path,
      isDirectory,
      small: isSmall ? { path: real, status } : undefined,
    });
    if (!isDirectory) {
      this.#listedBytes += status.sizeBytes;
      return this.#requireRoom(this.#listedBytes);
    }
    const isWanted = (name: string) => !this.#isExcluded(joinEntryPath(inner, name));
    for (const name of await this.#names(from, isWanted)) {
      const below = joinEntryPath(inner, name);
      await this.#visit({ from: joinEntryPath(from, name), path: `${path}/${name}` }, below);
    }
  }

  async #locate(path: string, follow: boolean) {
    if (++this.#looks > FOLDER_ENTRIES_MAX + 1) {
      throw new HostError(
        `${this.#wanted.path} has over ${FOLDER_ENTRIES_MAX} entries: name fewer`,
      );
    }
    return await this.#attempt(
      path,
      this.#files.locate(path, { ...this.#call, follow }),
    );
  }

  async #names(path: string, isWanted: (name: string) => boolean): Promise<string[]> {
    const names = await this.#attempt(path, this.#files.hostFor(path).list(path, this.#call));
    if (names !== undefined) this.#folders.set(path, isWanted);
    return names?.filter(isWanted).sort() ?? [];
  }

  /** Reports each wanted name that is not UTF-8 as a file that cannot be read. */
  async #noteUndecodable(): Promise<void> {
    const { path: whole } = this.#wanted;
    const finding = findUndecodablePaths(
      this.#folders.keys(),
      (script, args) => this.#files.hostFor(whole).inspect(script, { ...this.#call, args }),
    );
    for (const path of await this.#attempt(whole, finding) ?? []) {
      const { folder, name } = splitEntryPath(path);
      if (this.#folders.get(folder)?.(name) ?? true) this.#failures.push(describeUndecodable(path));
    }
    this.#folders.clear();
  }

  async *#readAll(): AsyncGenerator<ArchiveRecord, void, undefined> {
    const { maxBytes } = this.#wanted;
    let bytes = 0;
    let copies = new Map<SmallFile, Uint8Array | undefined>();
    for (const [index, { from, path, isDirectory, small }] of this.#listed.entries()) {
      if (isDirectory) {
        yield { type: "directory", path };
        continue;
      }
      if (small && !copies.has(small)) copies = await this.#readSmallFiles(index);
      const copy = small && copies.get(small);
      if (copy !== undefined) {
        bytes += copy.length;
        this.#requireRoom(bytes);
        yield* makeRecords(path, copy, small!.status);
        continue;
      }
      const opening = FileReader.open(
        this.#files.hostFor(from),
        { path: from, maxBytes },
        this.#call,
      );
      const file = await this.#attempt(
        from,
        opening.then((file) => {
          if (file === undefined) this.#notes.push(`${from} was removed meanwhile`);
          return file;
        }),
      );
      this.#file = file;
      if (file === undefined) continue;
      if (this.#call.signal?.aborted) return file.close();
      yield { type: "file", path };
      while (!file.end) {
        const data = await this.#attempt(from, file.next());
        if (data === undefined) break;
        bytes += data.length;
        this.#requireRoom(bytes);
        yield { type: "data", data };
      }
      file.close();
      this.#file = undefined;
      if (file.end?.reason) {
        const { reason } = file.end;
        this.#notes.push(`${from} ${reason === REPLACED_MEANWHILE ? "was " : ""}${reason}`);
      }
      yield { type: "end", end: file.end ?? { status: "error" } };
    }
  }

  /** Reads the next group of small files, starting at this index of the listing. */
  async #readSmallFiles(start: number): Promise<Map<SmallFile, Uint8Array | undefined>> {
    const group: SmallFile[] = [];
    let bytes = 0;
    for (const { small } of this.#listed.slice(start, start + GROUP_FILES)) {
      if (small === undefined) continue;
      group.push(small);
      bytes += small.status.sizeBytes;
      if (bytes >= GROUP_BYTES) break;
    }
    const copies = group.length < GROUP_MIN_FILES
      ? []
      : await this.#files.readSmallFiles?.(group, this.#call.signal);
    return new Map(group.map((file, index) => [file, copies?.[index]]));
  }

  #requireRoom(bytes: number): void {
    const { path, maxBytes } = this.#wanted;
    if (bytes <= maxBytes) return;
    throw new HostError(
      `${path} has over ${bytesText(maxBytes)}: raise -max-size, or give -exclude`,
    );
  }

  /**
   * Awaits `work`, and records a failure for the path if it rejects. Rejects itself only if the transfer has
   * ended or the error is unexpected.
   */
  async #attempt<T>(path: string, work: Promise<T>): Promise<T | undefined> {
    try {
      return await work;
    } catch (error) {
      if (!(error instanceof HostError) || this.#call.signal?.aborted) throw error;
      const isOwn = error instanceof OwnFileError;
      this.#failures.push(
        isOwn ? `${path} belongs to the daemon or to a process` : error.message,
      );
      return undefined;
    }
  }
}

/** The records of a file that has been read whole. */
function makeRecords(
  path: string,
  data: Uint8Array,
  { modifiedMs = -1 }: FileStatus,
): ArchiveRecord[] {
  const sha256 = createHash("sha256").update(data).digest("hex");
  return [
    { type: "file", path },
    { type: "data", data },
    { type: "end", end: { status: "fetched", sha256, ...(modifiedMs >= 0 && { modifiedMs }) } },
  ];
}
