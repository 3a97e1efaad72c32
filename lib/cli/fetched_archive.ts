/**
 * Writes the files that one member sends for a folder or a pattern. Each file gets its final name only
 * when it is complete.
 * @module
 */
import { createHash, type Hash } from "node:crypto";
import { bytesText } from "../base/byte_size.ts";
import { HostError, WireError } from "../base/errors.ts";
import { FOLDER_ENTRIES_MAX } from "../model/artifact.ts";
import { ArchiveDecoder, type ArchiveRecord } from "../model/fetch_archive.ts";
import type { Download, DownloadFolder } from "../base/platform/downloads.ts";

/**
 * Unpacks an archive while it is downloaded. The member is not trusted, so paths and sizes are checked
 * here.
 */
export class FetchedArchive implements Download {
  readonly #folder: DownloadFolder;
  readonly #subfolder: string;
  readonly #maxBytes: number;
  readonly #decoder = new ArchiveDecoder();
  #open: { readonly download: Download; readonly hash: Hash; bytes: number } | undefined;
  #entries = 0;
  #arrivedBytes = 0;

  /** The number and total size of the complete files. */
  readonly whole = { files: 0, bytes: 0 };

  constructor(folder: DownloadFolder, subfolder: string, maxBytes: number) {
    this.#folder = folder;
    this.#subfolder = subfolder;
    this.#maxBytes = maxBytes;
  }

  write(data: Uint8Array): void {
    try {
      for (const record of this.#decoder.push(data)) this.#add(record);
    } catch (cause) {
      throw cause instanceof WireError ? new HostError(cause.message, { cause }) : cause;
    }
  }

  finish(): void {
    if (this.#open || !this.#decoder.isWhole) throw new HostError("the last file is cut off");
  }

  discard(): void {
    this.#open?.download.discard();
    this.#open = undefined;
  }

  #add(record: ArchiveRecord): void {
    const open = this.#open;
    if ("path" in record) {
      if (open || ++this.#entries > FOLDER_ENTRIES_MAX + 1) {
        throw new HostError("the member has sent too many files");
      }
      if (record.type === "directory") {
        return this.#folder.createDirectory(this.#subfolder, record.path);
      }
      const download = this.#folder.create(this.#subfolder, record.path);
      this.#open = { download, hash: createHash("sha256"), bytes: 0 };
    } else if (open === undefined) {
      throw new HostError("the member has sent data that belongs to no file");
    } else if (record.type === "data") {
      this.#arrivedBytes += record.data.length;
      if (this.#arrivedBytes > this.#maxBytes) {
        throw new HostError(`the member has sent more than -max-size ${bytesText(this.#maxBytes)}`);
      }
      open.bytes += record.data.length;
      open.hash.update(record.data);
      open.download.write(record.data);
    } else if (record.end.status !== "fetched") this.discard();
    else {
      if (open.hash.digest("hex") !== record.end.sha256) {
        throw new HostError(
          "the checksum of the received file does not match the member's: try again",
        );
      }
      open.download.finish(record.end.modifiedMs);
      this.whole.files++;
      this.whole.bytes += open.bytes;
      this.#open = undefined;
    }
  }
}
