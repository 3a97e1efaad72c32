/**
 * The size-limited cache of chunks on the disk of one node.
 * @module
 */
import { bytesText } from "../../base/byte_size.ts";
import { HostError } from "../../base/errors.ts";
import { CHUNK_BYTES, digestOfChunk } from "../../model/artifact.ts";
import type { ChunkFiles } from "../../base/platform/folders.ts";
import type { FileSystem } from "../../base/platform/host.ts";
import type { Clock } from "../../base/platform/runtime.ts";

/** A chunk is compared with its digest again if it is used after this time. */
const VERIFIED_MS = 10 * 60_000;
/** The store leaves 5% of its file system free, or this many bytes if that is less. */
const RESERVE_MAX_BYTES = 2 ** 30;
/** The free space is looked up again after this many bytes. */
const SPACE_STEP_BYTES = 64 * 2 ** 20;
/** The free space is also looked up again after this time. */
const SPACE_STEP_MS = 10_000;

export interface ChunkStoreOptions {
  readonly files: ChunkFiles;
  readonly clock: Clock;
  readonly maxBytes: number;
  /** The file system of the store; undefined if it is not known. */
  readonly fileSystem: () => Promise<Pick<FileSystem, "totalBytes" | "availableBytes"> | undefined>;
  /** Evicts chunks that are not currently needed. If possible, it frees at least this many bytes. */
  readonly evict: (bytes: number) => Promise<void>;
}

/** Stores chunks by their digests. The methods reject with `HostError`. */
export class ChunkStore {
  readonly #options: ChunkStoreOptions;
  readonly #held = new Map<string, { readonly size: number; verifiedMs: number }>();
  /** The write or removal that is in progress for each chunk. */
  readonly #changing = new Map<string, Promise<void>>();
  #bytes = 0;
  #space = { bytes: 0, untilMs: 0 };
  #makingRoom: Promise<unknown> = Promise.resolve();

  /** Resolves when the chunks of earlier sessions are known. Never rejects. */
  readonly opened: Promise<void>;

  constructor(options: ChunkStoreOptions) {
    this.#options = options;
    this.opened = options.files.list().then((sizes) => {
      for (const [digest, size] of sizes) {
        this.#held.set(digest, { size, verifiedMs: -Infinity });
        this.#bytes += size;
      }
    }, () => {});
  }

  /** The size of all chunks. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The digests of all chunks. */
  digests(): string[] {
    return [...this.#held.keys()];
  }

  /** Whether there is a file for a chunk. It may be damaged. */
  has(digest: string): boolean {
    return this.#held.has(digest);
  }

  /** The size of a chunk's file; 0 if there is none. */
  size(digest: string): number {
    return this.#held.get(digest)?.size ?? 0;
  }

  /**
   * Whether a chunk is stored and intact. It is read again unless it was verified recently. A damaged chunk
   * is dropped.
   */
  async verify(digest: string, buffer: () => Uint8Array): Promise<boolean> {
    const held = this.#held.get(digest);
    return held !== undefined && (this.#isFresh(held) || !!await this.read(digest, buffer()));
  }

  /** Reads a chunk into a buffer that has room for it; undefined if it is missing or damaged. */
  async read(
    digest: string,
    buffer?: Uint8Array,
  ): Promise<Uint8Array | undefined> {
    const held = this.#held.get(digest);
    if (held === undefined) return undefined;
    const chunk = await this.#options.files.read(
      digest,
      buffer ?? new Uint8Array(Math.min(held.size, CHUNK_BYTES) + 1),
    );
    if (chunk?.length === held.size && this.#isFresh(held)) return chunk;
    if (chunk === undefined || digestOfChunk(chunk) !== digest) return void await this.drop(digest);
    held.verifiedMs = this.#options.clock.nowMs();
    return chunk;
  }

  /** Makes the next use of each chunk verify it. */
  distrust(): void {
    for (const held of this.#held.values()) held.verifiedMs = -Infinity;
  }

  /** Stores a chunk that the caller has verified. */
  async put(digest: string, chunk: Uint8Array): Promise<void> {
    const { files, clock } = this.#options;
    if (this.has(digest)) return;
    await this.makeRoom(chunk.length);
    this.#space.bytes -= chunk.length;
    await this.#change(digest, async () => {
      if (this.has(digest)) return;
      await files.write(digest, chunk).catch(async (error) => {
        await files.remove(digest).catch(() => {});
        throw error;
      });
      this.#held.set(digest, { size: chunk.length, verifiedMs: clock.nowMs() });
      this.#bytes += chunk.length;
    });
  }

  /** Stores verified chunks at once, by their digests. */
  async putAll(chunks: ReadonlyMap<string, Uint8Array>): Promise<void> {
    const lacking = [...chunks].filter(([digest]) => !this.has(digest));
    if (lacking.length > 1) {
      await this.makeRoom(lacking.reduce((sum, [, it]) => sum + it.length, 0));
    }
    await Promise.all(lacking.map(([digest, chunk]) => this.put(digest, chunk)));
  }

  /** Removes a chunk. Never rejects. */
  drop(digest: string): Promise<void> {
    this.#bytes -= this.#held.get(digest)?.size ?? 0;
    this.#held.delete(digest);
    return this.#change(digest, () => this.#options.files.remove(digest)).catch(() => {});
  }

  /** The maximum size of the cache. */
  get maxBytes(): number {
    return this.#options.maxBytes;
  }

  /** Makes room for this many more bytes, by eviction if necessary. Rejects if they do not fit. */
  makeRoom(bytes: number): Promise<void> {
    const made = this.#makingRoom.then(async () => {
      const shortage = await this.#findShortage(bytes);
      if (shortage === undefined) return;
      await this.#options.evict(shortage.bytes);
      const { why } = await this.#findShortage(bytes) ?? {};
      if (why) throw new HostError(`no room for ${bytesText(bytes)} of the artifact: ${why}`);
    });
    this.#makingRoom = made.catch(() => {});
    return made;
  }

  async #findShortage(bytes: number): Promise<{ bytes: number; why: string } | undefined> {
    const { maxBytes, fileSystem, clock, files } = this.#options;
    const excess = this.#bytes + bytes - maxBytes;
    if (excess > 0) {
      const why = `the cache of this node contains ${bytesText(this.#bytes)} that is in use; ` +
        `maximum ${bytesText(maxBytes)}: raise its -max-store-size`;
      return { bytes: excess, why };
    }
    if (bytes <= this.#space.bytes && clock.nowMs() < this.#space.untilMs) return undefined;
    const { totalBytes = 0, availableBytes = Infinity } = await fileSystem() ?? {};
    const reserve = Math.min(RESERVE_MAX_BYTES, Math.floor(totalBytes / 20));
    const room = availableBytes - reserve;
    this.#space = {
      bytes: Math.min(room, SPACE_STEP_BYTES),
      untilMs: clock.nowMs() + SPACE_STEP_MS,
    };
    if (bytes <= room) return undefined;
    const why = `the disk of ${files.directory} has ${bytesText(availableBytes)} free, of which ` +
      `${bytesText(reserve)} must stay free: free some space`;
    return { bytes: bytes - room, why };
  }

  #isFresh({ verifiedMs }: { readonly verifiedMs: number }): boolean {
    return this.#options.clock.nowMs() - verifiedMs < VERIFIED_MS;
  }

  #change(digest: string, step: () => Promise<void>): Promise<void> {
    const changed = (this.#changing.get(digest) ?? Promise.resolve()).then(step);
    const ended: Promise<void> = changed.catch(() => {}).then(() => {
      if (this.#changing.get(digest) === ended) this.#changing.delete(digest);
    });
    this.#changing.set(digest, ended);
    return changed;
  }
}
