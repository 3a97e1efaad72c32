/**
 * Reads a file that may change during the read, and verifies that the bytes are one consistent version.
 *
 * A file is read up to the size that it had when it was opened, so that reading a growing log ends. If its
 * size or modification time has changed by then, the same range is read again and compared. A file that was
 * only appended to passes. A file that was replaced passes too, since the open file is unaffected.
 * @module
 */
import { createHash } from "node:crypto";
import { bytesText } from "../../base/byte_size.ts";
import { HostError } from "../../base/errors.ts";
import type { FetchEnd, WantedFile } from "../../model/fetch.ts";
import type { FileStatus, Host, HostCall, OpenFile } from "../../base/platform/host.ts";

/** The note for a file that was read completely, but whose path was replaced or removed during the read. */
export const REPLACED_MEANWHILE = "replaced or removed meanwhile; this is the earlier version";

/** The part of a host that a fetch reads. */
export type ReadableHost = Pick<Host, "fileStatus" | "openFile" | "realPath" | "list" | "inspect">;

const BLOCK_BYTES = 256 * 1024;
/** How many times opening is attempted if the file is replaced at that very moment. */
const OPEN_ATTEMPTS = 3;
/** The sizes of these files say nothing about their content. */
export const GENERATED: RegExp = /^\/(proc|sys)\//;

/** One reading of a file, block by block. Its methods reject with `HostError`. */
export class FileReader {
  readonly #host: ReadableHost;
  readonly #wanted: WantedFile;
  readonly #call: HostCall;
  readonly #file: OpenFile;
  readonly #status: FileStatus;
  readonly #isGenerated: boolean;
  readonly #hash = createHash("sha256");

  /** The number of bytes read so far. */
  position = 0;
  /** Set by the `next` that returns the last block. */
  end: FetchEnd | undefined;

  /** Opens a regular file; `undefined` if it does not exist. */
  static async open(
    host: ReadableHost,
    wanted: WantedFile,
    call: HostCall,
  ): Promise<FileReader | undefined> {
    const { path, maxBytes } = wanted;
    for (let attempt = 0; attempt < OPEN_ATTEMPTS; attempt++) {
      const status = await host.fileStatus(path, call);
      if (status === undefined) return undefined;
      if (status.type !== "file") {
        const remedy = status.type === "directory"
          ? ": archive it first, for example with gcheck run tar"
          : "";
        throw new HostError(`${path} is a ${status.type}; expected a regular file${remedy}`);
      }
      const isGenerated = GENERATED.test(await host.realPath(path, call) ?? "");
      if (!isGenerated && status.sizeBytes > maxBytes) throw tooLarge(wanted, status.sizeBytes);
      using cleanup = new DisposableStack();
      const file = cleanup.adopt(await host.openFile(path, call), (file) => file?.close());
      if (file === undefined) continue;
      // The size must be that of the file that is open.
      if (!isGenerated && !isSameFile(status, await host.fileStatus(path, call))) continue;
      cleanup.move();
      return new FileReader({ host, wanted, call, file, status, isGenerated });
    }
    throw new HostError(`${path} was replaced each time that it was opened: try again`);
  }

  /** Made by `open`. */
  constructor(parts: {
    host: ReadableHost;
    wanted: WantedFile;
    call: HostCall;
    file: OpenFile;
    status: FileStatus;
    isGenerated: boolean;
  }) {
    this.#host = parts.host;
    this.#wanted = parts.wanted;
    this.#call = parts.call;
    this.#file = parts.file;
    this.#status = parts.status;
    this.#isGenerated = parts.isGenerated;
  }

  /** The number of bytes that will be read; 0 if the file is read until it ends. */
  get sizeBytes(): number {
    return this.#isGenerated ? 0 : this.#status.sizeBytes;
  }

  /** The next block. Closes the file after the last one. */
  async next(): Promise<Uint8Array> {
    const { sizeBytes } = this;
    const length = Math.min(BLOCK_BYTES, (sizeBytes || Infinity) - this.position);
    const block = await fill(this.#file, new Uint8Array(length));
    this.position += block.length;
    if (block.length < length && sizeBytes > 0) throw this.#changed("shrank");
    if (this.position > this.#wanted.maxBytes) throw tooLarge(this.#wanted);
    this.#hash.update(block);
    if (block.length < length || this.position === sizeBytes) {
      this.close();
      const sha256 = this.#hash.digest("hex");
      const reason = this.#isGenerated ? undefined : await this.#verify(sha256);
      const { modifiedMs = -1 } = this.#status;
      const hasTime = !this.#isGenerated && modifiedMs >= 0;
      this.end = { status: "fetched", sha256, reason, ...(hasTime && { modifiedMs }) };
    }
    return block;
  }

  /** Closes the file. */
  close(): void {
    this.#file.close();
  }

  /**
   * Verifies the copy. Returns a note if the file has changed in a harmless way, and undefined if it has not
   * changed.
   */
  async #verify(sha256: string): Promise<string | undefined> {
    const before = this.#status;
    const { path } = this.#wanted;
    const after = await this.#host.fileStatus(path, this.#call);
    if (!isSameFile(before, after)) return REPLACED_MEANWHILE;
    if (after.sizeBytes === before.sizeBytes && after.modifiedMs === before.modifiedMs) {
      return undefined;
    }
    if (await this.#digestAgain() !== sha256) throw this.#changed("was rewritten");
    return after.sizeBytes > this.position
      ? "grew meanwhile; the new bytes are left out"
      : undefined;
  }

  /** The SHA-256 of the first `position` bytes that the file has now. */
  async #digestAgain(): Promise<string> {
    const hash = createHash("sha256");
    const buffer = new Uint8Array(BLOCK_BYTES);
    const file = await this.#host.openFile(this.#wanted.path, this.#call);
    try {
      for (let rest = this.position; file !== undefined && rest > 0;) {
        const count = await file.read(buffer.subarray(0, Math.min(rest, buffer.length)));
        if (count === undefined) break;
        hash.update(buffer.subarray(0, count));
        rest -= count;
      }
    } finally {
      file?.close();
    }
    return hash.digest("hex");
  }

  #changed(how: string): HostError {
    return new HostError(
      `${this.#wanted.path} ${how} while it was read: try again, or fetch a copy of it`,
    );
  }
}

function isSameFile(before: FileStatus, after: FileStatus | undefined): after is FileStatus {
  return after !== undefined && after.identity === before.identity;
}

/** Reads until the buffer is full or the file ends. Returns the part that was filled. */
async function fill(file: OpenFile, buffer: Uint8Array): Promise<Uint8Array> {
  let filled = 0;
  while (filled < buffer.length) {
    const count = await file.read(buffer.subarray(filled));
    if (count === undefined) break;
    filled += count;
  }
  return buffer.subarray(0, filled);
}

function tooLarge({ path, maxBytes }: WantedFile, sizeBytes?: number): HostError {
  const size = sizeBytes === undefined ? "too long" : `${sizeBytes} bytes long`;
  return new HostError(`${path} is ${size}; maximum ${bytesText(maxBytes)}: raise -max-size`);
}
