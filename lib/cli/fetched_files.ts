/**
 * Writes the files of a fetch as their parts arrive. Members are not trusted: the file name comes from the
 * command line, the member's name is escaped, and the size and checksum are verified here.
 * @module
 */
import { createHash, type Hash } from "node:crypto";
import { bytesText } from "../base/byte_size.ts";
import { HostError } from "../base/errors.ts";
import type { FetchEnd } from "../model/fetch.ts";
import type { Download, DownloadFolder } from "../base/platform/downloads.ts";
import type { FetchedFileRecord } from "../model/views/records/fetch_records.ts";
import { FetchedArchive } from "./fetched_archive.ts";

export interface FetchedFilesOptions {
  readonly folder: DownloadFolder;
  /** The path of that folder, as it was typed. */
  readonly folderPath: string;
  /** The name of each file or folder; empty for a pattern. */
  readonly name: string;
  readonly maxBytes: number;
}

/** A file whose transfer is in progress. */
interface Arriving {
  readonly download: Download;
  readonly hash: Hash;
  bytes: number;
  sizeBytes: number;
}

/**
 * The name of a member's folder: its name, with `%XX` for a slash, a percent sign, a control character
 * and a leading dot. Different members get different folders.
 */
export function memberFolder(node: string): string {
  return node.replace(
    /^\.|[/%\p{Cc}]/gu,
    (each) => each === "." ? "%2E" : encodeURIComponent(each),
  );
}

/** The files of one fetch. */
export class FetchedFiles {
  readonly #options: FetchedFilesOptions;
  readonly #arriving = new Map<string, Arriving>();
  readonly #ended = new Map<string, FetchedFileRecord>();
  /** The members that send several files. */
  readonly #archived = new Set<string>();
  #wholeBytes = 0;

  constructor(options: FetchedFilesOptions) {
    this.#options = options;
  }

  /** The result of each member whose transfer has ended, by name. */
  get ended(): ReadonlyMap<string, FetchedFileRecord> {
    return this.#ended;
  }

  /** The bytes received so far, and the total size of all files whose transfer has begun. */
  get progress(): { readonly bytes: number; readonly knownBytes: number } {
    let bytes = this.#wholeBytes;
    let knownBytes = this.#wholeBytes;
    for (const file of this.#arriving.values()) {
      bytes += file.bytes;
      knownBytes += Math.max(file.bytes, file.sizeBytes);
    }
    return { bytes, knownBytes };
  }

  /** Writes the next bytes of a member's file. If that fails, the member's transfer ends with an error. */
  add(node: string, data: Uint8Array, sizeBytes: number, isArchive = false): void {
    if (isArchive) this.#archived.add(node);
    if (data.length === 0) return;
    this.#step(node, (file) => {
      const { maxBytes } = this.#options;
      file.sizeBytes = sizeBytes;
      file.bytes += data.length;
      if (file.bytes > maxBytes && !isArchive) {
        throw new HostError(`the member has sent more than -max-size ${bytesText(maxBytes)}`);
      }
      file.hash.update(data);
      file.download.write(data);
    });
  }

  /** Gives a member's file its final name if it is complete, and otherwise removes it. */
  end(node: string, { status, reason, sha256, modifiedMs }: FetchEnd): void {
    if (status !== "fetched") return this.#fail(node, { status, reason });
    this.#step(node, ({ hash, download, bytes }) => {
      if (hash.digest("hex") !== sha256) {
        throw new HostError(
          "the checksum of the received file does not match the member's: try again",
        );
      }
      download.finish(modifiedMs);
      this.#arriving.delete(node);
      this.#wholeBytes += bytes;
      const got = download instanceof FetchedArchive ? download.whole : { bytes, sha256 };
      this.#ended.set(node, { node, status, reason, file: this.#pathOf(node), ...got });
    });
  }

  /** Removes the incomplete files. */
  close(): void {
    for (const { download } of this.#arriving.values()) download.discard();
    this.#arriving.clear();
    this.#options.folder.close();
  }

  #step(node: string, step: (file: Arriving) => void): void {
    if (this.#ended.has(node)) return;
    const { folder, name, maxBytes } = this.#options;
    try {
      const file = this.#arriving.get(node) ?? {
        download: this.#archived.has(node)
          ? new FetchedArchive(folder, memberFolder(node), maxBytes)
          : folder.create(memberFolder(node), name),
        hash: createHash("sha256"),
        bytes: 0,
        sizeBytes: 0,
      };
      this.#arriving.set(node, file);
      step(file);
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      this.#fail(node, { status: "error", reason: error.message });
    }
  }

  #fail(node: string, end: Pick<FetchEnd, "status" | "reason">): void {
    if (this.#ended.has(node)) return;
    const { folder, name } = this.#options;
    const download = this.#arriving.get(node)?.download;
    download?.discard();
    this.#arriving.delete(node);
    if (download instanceof FetchedArchive && download.whole.files > 0) {
      return void this.#ended.set(node, {
        node,
        ...end,
        file: this.#pathOf(node),
        ...download.whole,
      });
    }
    const isStale = folder.has(memberFolder(node), name);
    this.#ended.set(node, { node, ...end, ...(isStale && { stale_file: this.#pathOf(node) }) });
  }

  #pathOf(node: string): string {
    const { folderPath, name } = this.#options;
    return `${folderPath.replace(/\/+$/, "")}/${memberFolder(node)}${name && `/${name}`}`;
  }
}
