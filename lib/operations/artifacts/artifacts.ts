/**
 * Stores, pulls and serves the artifacts of one node. An artifact is a large file or a folder. It is split
 * into chunks, which are named by their digests. The _store_ is the node's cache of chunks.
 *
 * The batch of a roll-out lasts for weeks, so its chunks are dropped earlier, when the roll-out ends. The
 * node still knows the artifact, and pulls and relays it again if the roll-out is resumed.
 *
 * Invariants:
 * - A node stores and serves only chunks of artifacts that an accepted batch or schedule refers to. For a
 *   limited time, it also keeps an artifact that it has just used, and the chunks that its own client has
 *   uploaded.
 * - A chunk is verified against its digest before it is stored.
 * - Up to three members, the _holders_, each store a complete replica of a schedule's artifact.
 * - A full store evicts the least recently used artifact. It never evicts an artifact for which this node is
 *   a holder, or that was used within `IN_USE_MS`.
 * - The store stays within its size limit, and leaves a reserve of its file system free.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { errorText, HostError, WireError } from "../../base/errors.ts";
import { rendezvous } from "../../base/rendezvous.ts";
import type { BulkService } from "../../gossip/streams/bulk_streams.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import {
  type ArtifactName,
  type ArtifactRoot,
  CHUNK_BYTES,
  type ChunkRecord,
  CHUNKS_MAX,
  decodeIndex,
  decodeRoot,
  digestOfChunk,
  LIST_MAX_BYTES,
  type MemberPull,
} from "../../model/artifact.ts";
import { onAbort, within } from "../../base/platform/on_abort.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import { ASKED_MAX, HOLDS_ALL, HOLDS_CHUNK, PULL_CHUNKS, TELL_PROGRESS } from "./methods.ts";
import { ChunkPuller } from "./chunk_puller.ts";
import { serveChunks } from "./chunk_server.ts";
import { ChunkStore, type ChunkStoreOptions } from "./chunk_store.ts";
import { listSources } from "./source_choice.ts";

/** Number of members that store a complete replica of a schedule's artifact. */
const HOLDERS = 3;
/** An artifact is kept for this time after its last use, even if nothing refers to it. */
const IN_USE_MS = 10 * 60_000;
/** After uploading its last chunk, the client has this time to send the batch or schedule. */
const UPLOAD_MS = 15 * 60_000;
/** How often a node drops unneeded chunks, and pulls the artifacts for which it is a holder. */
const TIDY_MS = 60_000;
/** How long a request for an unknown artifact waits. A member may ask just before the batch arrives here. */
const NAMING_MS = 2_000;
/** Parts of a list that are read at once. */
const PARALLEL_READS = 8;
/** Approximate maximum number of progress messages that the origin receives each second. */
const PROGRESS_RATE = 50;

/** A batch or a schedule that refers to an artifact. */
export interface ArtifactNaming {
  readonly artifact: ArtifactName;
  /** The node to which the client has sent the artifact. */
  readonly origin: string;
  /** Whether a member is in its target. */
  readonly targets: (member: string) => boolean;
  /** Whether it is a schedule. */
  readonly isLasting: boolean;
  /** Whether it is an earlier version. Members keep its chunks while they have room, and pull none. */
  readonly isSpare?: boolean;
  /** For a roll-out: whether it has ended, so that this node can drop the chunks. Never rejects. */
  readonly hasEnded?: (() => Promise<boolean>) | undefined;
}

/** What an artifact consists of. */
export interface ArtifactIndex {
  readonly type: ArtifactRoot["type"];
  /** The parts of the list, in order. */
  readonly parts: readonly ChunkRecord[];
  /** The size of each chunk, including the chunks of the root and the index. */
  readonly sizes: ReadonlyMap<string, number>;
}

export interface ArtifactsOptions extends Runtime, Omit<ChunkStoreOptions, "evict"> {
  readonly self: string;
  readonly calls: PeerCalls;
  readonly bulk: BulkService;
  /** The other members that are up and support the distribution of artifacts. */
  readonly others: () => readonly string[];
  /** False after a start, while `others` may lack members that are up. */
  readonly knowsMembers: () => boolean;
  /** All batches and schedules that currently refer to an artifact. */
  readonly namings: () => readonly ArtifactNaming[];
}

/** An artifact that a batch or schedule refers to, or that was used recently. */
interface KnownArtifact {
  readonly list: string;
  /** The batches and schedules that refer to it. If there are none any more, the last ones that did. */
  namings: readonly ArtifactNaming[];
  isNamed: boolean;
  usedMs: number;
  /** When its roll-outs were last asked whether they have ended. */
  askedMs?: number;
  readonly puller: ChunkPuller;
  /**
   * Cached while the artifact is referred to, since evicting another artifact may drop a shared root or index
   * chunk.
   */
  index?: ArtifactIndex | undefined;
  loading?: Promise<ArtifactIndex> | undefined;
  isReplicating?: boolean;
  /** The last logged reason why this node could not store its replica. */
  failure?: string | undefined;
}

/** Stores, pulls and serves artifacts. Its methods reject with `HostError`. */
export class Artifacts {
  readonly #options: ArtifactsOptions;
  readonly #known = new Map<string, KnownArtifact>();
  /** The chunks that clients have uploaded or offered, each with the time when they did. */
  readonly #uploaded = new Map<string, number>();
  #uploadMs = -Infinity;
  readonly #pulls = new BoundedMap<string, Map<string, MemberPull>>({ max: 16 });
  readonly #closing = new AbortController();
  #named = Promise.withResolvers<void>();
  #cancelTidy: (() => void) | undefined;

  readonly store: ChunkStore;

  constructor(options: ArtifactsOptions) {
    const { calls, bulk, timers } = options;
    this.#options = options;
    const store = new ChunkStore({ ...options, evict: (bytes) => this.#evict(bytes) });
    this.store = store;
    bulk.serve(PULL_CHUNKS, async ({ list, relays }) => {
      await within(this.#untilKnown(list), NAMING_MS, timers);
      const known = this.#known.get(list);
      if (known === undefined) return undefined;
      const obtain = (digest: string) => this.#obtain(known, digest, relays);
      const read = (digest: string, buffer: Uint8Array) => store.read(digest, buffer);
      const size = (digest: string) => store.size(digest);
      return (channel) => serveChunks(channel, { obtain, size, read }, timers);
    });
    calls.serve(HOLDS_CHUNK, async ({ list, chunk }) => {
      const known = this.#known.get(list);
      return known !== undefined && await this.#obtain(known, chunk, false);
    });
    calls.serve(HOLDS_ALL, async (list) => {
      const known = this.#known.get(list);
      if (known && await this.#isComplete(known)) return true;
      if (known && this.#isHolder(known)) void this.#replicate(known);
      return false;
    });
    calls.serve(TELL_PROGRESS, ({ list, ...progress }, node) => {
      if (!this.#known.has(list)) return false;
      const pulls = this.#pulls.get(list) ?? new Map<string, MemberPull>();
      this.#pulls.set(list, pulls.set(node, { node, ...progress }));
      return true;
    });
    void store.opened.then(() => store.bytes > 0 && this.#planTidy());
  }

  /**
   * Rereads which artifacts are referred to. Call it after each new batch or schedule that has an artifact.
   */
  refresh(): void {
    const { namings, clock, knowsMembers } = this.#options;
    const named = Map.groupBy(namings(), ({ artifact }) => artifact.list);
    for (const [list, all] of named) {
      const known = this.#known.get(list) ?? this.#add(list);
      known.namings = all;
    }
    for (const [list, known] of this.#known) {
      known.isNamed = named.has(list);
      // A node that knows only a few members would consider itself a holder of every artifact.
      if (knowsMembers() && this.#isHolder(known)) void this.#replicate(known);
      if (known.isNamed || clock.nowMs() - known.usedMs < IN_USE_MS) continue;
      this.#known.delete(list);
      this.#pulls.delete(list);
    }
    this.#named.resolve();
    this.#named = Promise.withResolvers();
    if (this.#known.size > 0) this.#planTidy();
  }

  /**
   * Handles a client's offer. Returns the indexes of the chunks that this node lacks, and makes room for
   * them. The offered chunks that it already has are protected from being dropped.
   */
  async offer(chunks: readonly ChunkRecord[]): Promise<number[]> {
    await this.store.opened;
    this.#keepUploaded(chunks.map(({ digest }) => digest));
    const lacking = new Set(await this.#findLacking(chunks.map(({ digest }) => digest)));
    const places = [...chunks.keys()].filter((index) => lacking.has(chunks[index]!.digest));
    await this.store.makeRoom(places.reduce((sum, index) => sum + chunks[index]!.size, 0));
    return places;
  }

  /** For a client: stores a chunk. */
  async upload(chunk: Uint8Array): Promise<void> {
    const digest = digestOfChunk(chunk);
    await this.store.opened;
    this.#keepUploaded([digest]);
    await this.store.put(digest, chunk);
  }

  /** For a client: the progress that members have reported for their pulls. */
  listPulls(list: string): MemberPull[] {
    return [...this.#pulls.get(list)?.values() ?? []];
  }

  /**
   * For a client: lists the other holders of a schedule's artifact, and which of them have a complete
   * replica.
   */
  async findCopies(
    list: string,
  ): Promise<{ holders: string[]; complete: string[]; isHere: boolean }> {
    const { self, calls } = this.#options;
    const holders = this.#listHolders(this.#use(list)).filter((name) => name !== self);
    const answers = await Promise.all(holders.map((name) => calls.call(name, HOLDS_ALL, list)));
    const complete = holders.filter((_, index) => answers[index]!.ok && answers[index]!.response);
    return { holders, complete, isHere: await this.#isComplete(this.#use(list)) };
  }

  /** The index of an artifact. */
  index({ list }: Pick<ArtifactName, "list">, signal: AbortSignal): Promise<ArtifactIndex> {
    return unlessAborted(this.#loadIndex(this.#use(list)), signal);
  }

  /** The encoded entries of an artifact. */
  async list(artifact: Pick<ArtifactName, "list">, signal: AbortSignal): Promise<Uint8Array> {
    const { parts } = await this.index(artifact, signal);
    await this.pull(artifact, parts.map(({ digest }) => digest), { signal });
    const list = new Uint8Array(parts.reduce((sum, { size }) => sum + size, 0));
    let end = 0;
    const places = parts.map(({ digest, size }) => {
      const at = end;
      end += size;
      return { digest, size, at };
    });
    const known = this.#use(artifact.list);
    const queue = places.values();
    const largest = parts.reduce((most, { size }) => Math.max(most, size), 0);
    await Promise.all(Array.from({ length: Math.min(PARALLEL_READS, parts.length) }, async () => {
      const buffer = new Uint8Array(largest + 1);
      for (const { digest, size, at } of queue) {
        list.set((await this.#read(known, digest, buffer)).subarray(0, size), at);
      }
    }));
    return list;
  }

  /** Pulls chunks of an artifact into the store. With `tells`, the progress is reported to the origin. */
  async pull(
    artifact: Pick<ArtifactName, "list">,
    digests: readonly string[],
    { signal, tells = false }: { readonly signal: AbortSignal; readonly tells?: boolean },
  ): Promise<void> {
    const { sizes } = await this.index(artifact, signal);
    if (!digests.every((digest) => sizes.has(digest))) {
      throw new HostError("the file list of the artifact names a chunk that is not in its index");
    }
    const known = this.#use(artifact.list);
    const lacking = await this.#findLacking([...new Set(digests)]);
    if (lacking.length === 0) return;
    const neededBytes = lacking.reduce((sum, digest) => sum + sizes.get(digest)!, 0);
    await this.store.makeRoom(neededBytes);
    const tell = tells ? this.#makeTeller(known, neededBytes) : undefined;
    const queue = lacking.values();
    let bytes = 0;
    let hasFailed = false;
    const work = async () => {
      for (const digest of queue) {
        if (signal.aborted || hasFailed) return;
        if (!this.store.has(digest)) await known.puller.pull(digest);
        if (tell === undefined) continue;
        bytes += sizes.get(digest)!;
        tell(bytes);
      }
    };
    tell?.(0);
    const workers = Promise.all(Array.from({ length: 2 * ASKED_MAX }, work));
    workers.catch(() => {
      hasFailed = true;
    });
    await unlessAborted(workers, signal);
  }

  /** Ends all pulls and timers. */
  close(): void {
    this.#closing.abort();
    this.#cancelTidy?.();
  }

  #add(list: string): KnownArtifact {
    const { self, clock } = this.#options;
    const puller = new ChunkPuller({
      ...this.#options,
      list,
      closing: this.#closing.signal,
      sources: () => listSources(self, this.#describeSpread(known)),
      store: (chunks) => {
        known.usedMs = clock.nowMs();
        return this.store.putAll(chunks);
      },
    });
    const known: KnownArtifact = {
      list,
      namings: [],
      isNamed: true,
      usedMs: clock.nowMs(),
      puller,
    };
    this.#known.set(list, known);
    return known;
  }

  #use(list: string): KnownArtifact {
    if (!this.#known.has(list)) this.refresh();
    const known = this.#known.get(list);
    if (known === undefined) {
      throw new HostError("the batch or schedule that uses the artifact has ended");
    }
    known.usedMs = this.#options.clock.nowMs();
    return known;
  }

  /** Resolves at once if the artifact is known, and otherwise after the next `refresh`. */
  async #untilKnown(list: string): Promise<void> {
    await this.store.opened;
    if (!this.#known.has(list)) this.refresh();
    if (!this.#known.has(list)) await this.#named.promise;
  }

  #describeSpread(known: KnownArtifact): Parameters<typeof listSources>[1] {
    const { self, others } = this.#options;
    const { list, namings } = known;
    const up = [self, ...others()];
    const origins = namings.map(({ origin }) => origin).filter((name) => up.includes(name));
    const holders = this.#listHolders(known);
    return {
      list,
      sizeBytes: namings[0]!.artifact.size,
      members: up.filter((name) =>
        holders.includes(name) || namings.some((one) => one.targets(name))
      ),
      holders: [...new Set([...origins.slice(0, HOLDERS), ...holders])],
    };
  }

  #listHolders({ list, namings, isNamed }: KnownArtifact): string[] {
    const { self, others } = this.#options;
    if (!isNamed || !namings.some(({ isLasting }) => isLasting)) return [];
    return rendezvous(list, [self, ...others()], HOLDERS);
  }

  async #isComplete(known: KnownArtifact): Promise<boolean> {
    await this.#listStored(known);
    return known.index?.sizes.keys().every((digest) => this.store.has(digest)) ?? false;
  }

  #isHolder(known: KnownArtifact): boolean {
    return known.namings.some(({ isLasting, isSpare }) => isLasting && !isSpare) &&
      this.#listHolders(known).includes(this.#options.self);
  }

  /** Pulls a complete replica of an artifact. Never rejects. */
  async #replicate(known: KnownArtifact): Promise<void> {
    if (known.isReplicating) return;
    known.isReplicating = true;
    const { artifact } = known.namings[0]!;
    const { signal } = this.#closing;
    try {
      const { sizes } = await this.#loadIndex(known);
      const lacking = [...sizes.keys()].filter((digest) => !this.store.has(digest));
      if (lacking.length > 0) await this.pull(artifact, lacking, { signal });
      known.failure = undefined;
    } catch (error) {
      const reason = errorText(error);
      if (signal.aborted || reason === known.failure) return;
      known.failure = reason;
      const message = "this node cannot store its replica of a schedule's artifact";
      this.#options.log.write("warn", "content_not_held", message, { reason });
    } finally {
      known.isReplicating = false;
    }
  }

  /**
   * Returns whether a chunk of an artifact is in the store. With `relays`, a missing chunk is pulled first.
   */
  async #obtain(known: KnownArtifact, digest: string, relays: boolean): Promise<boolean> {
    await this.store.opened;
    known.usedMs = this.#options.clock.nowMs();
    if (digest !== known.list) {
      const isOfArtifact = relays
        ? (await this.#loadIndex(known)).sizes.has(digest)
        : this.store.has(digest) && (await this.#listStored(known)).has(digest);
      if (!isOfArtifact) return false;
    }
    if (relays && !this.store.has(digest)) await known.puller.pull(digest);
    return this.store.has(digest);
  }

  #loadIndex(known: KnownArtifact): Promise<ArtifactIndex> {
    if (known.index !== undefined) return Promise.resolve(known.index);
    known.loading ??= readIndex(known.list, (digest) => this.#read(known, digest))
      .then((index) => {
        known.index = index;
        return index;
      })
      .finally(() => {
        known.loading = undefined;
      });
    return known.loading;
  }

  /** Lists the chunks of an artifact, as far as that is possible without asking another member. */
  async #listStored(known: KnownArtifact): Promise<Pick<ReadonlySet<string>, "has" | "keys">> {
    const seen = new Set<string>();
    const read = async (digest: string) => {
      const chunk = await this.store.read(digest);
      if (chunk === undefined) {
        throw new HostError("a chunk of the artifact's index is not in the cache");
      }
      seen.add(digest);
      return chunk;
    };
    known.index ??= await readIndex(known.list, read).catch(() => undefined);
    return known.index?.sizes ?? seen;
  }

  async #read(known: KnownArtifact, digest: string, buffer?: Uint8Array): Promise<Uint8Array> {
    await this.store.opened;
    const stored = await this.store.read(digest, buffer);
    if (stored === undefined) await known.puller.pull(digest);
    const chunk = stored ?? await this.store.read(digest, buffer);
    if (chunk === undefined) {
      throw new HostError("a chunk of the artifact is no longer in the cache");
    }
    return chunk;
  }

  async #findLacking(digests: readonly string[]): Promise<string[]> {
    let buffer: Uint8Array | undefined;
    const lacking: string[] = [];
    for (const digest of digests) {
      const isHeld = await this.store.verify(digest, () => {
        buffer ??= new Uint8Array(CHUNK_BYTES);
        return buffer;
      });
      if (!isHeld) lacking.push(digest);
    }
    return lacking;
  }

  #makeTeller({ list, namings }: KnownArtifact, neededBytes: number): (bytes: number) => void {
    const { calls, clock, others } = this.#options;
    const origin = namings.find(({ isLasting }) => !isLasting)?.origin;
    const intervalMs = 1_000 * Math.max(0.5, others().length / PROGRESS_RATE);
    let toldMs = -Infinity;
    return (bytes) => {
      if (origin === undefined || (bytes < neededBytes && clock.nowMs() - toldMs < intervalMs)) {
        return;
      }
      toldMs = clock.nowMs();
      void calls.call(origin, TELL_PROGRESS, { list, bytes, neededBytes });
    };
  }

  #keepUploaded(digests: readonly string[]): void {
    this.#uploadMs = this.#options.clock.nowMs();
    for (const digest of digests) this.#uploaded.set(digest, this.#uploadMs);
    this.#planTidy();
  }

  #planTidy(): void {
    if (this.#closing.signal.aborted) return;
    this.#cancelTidy ??= this.#options.timers.after(TIDY_MS, async () => {
      this.refresh();
      const ended = await this.#findEnded();
      for (const known of ended) known.index = undefined;
      await this.#dropAllBut([...this.#known.values()].filter((known) => !ended.has(known)));
      this.#cancelTidy = undefined;
      if (this.#known.size > 0 || this.store.bytes > 0) this.#planTidy();
    });
  }

  /** Finds the artifacts that are not in use, and that are referred to only by roll-outs that have ended. */
  async #findEnded(): Promise<Set<KnownArtifact>> {
    const nowMs = this.#options.clock.nowMs();
    const hasEnded = async (known: KnownArtifact) => {
      const { namings, usedMs, askedMs = -Infinity } = known;
      if (nowMs - usedMs < IN_USE_MS || !namings.every((each) => each.hasEnded)) return false;
      // If the root is gone, the other chunks have been dropped too.
      if (!this.store.has(known.list)) return true;
      if (nowMs - askedMs < IN_USE_MS) return false;
      known.askedMs = nowMs;
      return (await Promise.all(namings.map((each) => each.hasEnded!()))).every(Boolean);
    };
    const all = [...this.#known.values()];
    const answers = await Promise.all(all.map(hasEnded));
    return new Set(all.filter(({ usedMs }, index) => answers[index] && usedMs < nowMs));
  }

  async #evict(bytes: number): Promise<void> {
    const goal = this.store.bytes - bytes;
    const nowMs = this.#options.clock.nowMs();
    const spare = [...this.#known.values()]
      .filter((known) => !this.#isHolder(known) && nowMs - known.usedMs >= IN_USE_MS)
      .sort((a, b) => a.usedMs - b.usedMs);
    for (let count = 0; count <= spare.length && this.store.bytes > goal; count++) {
      const evicted = spare.slice(0, count);
      await this.#dropAllBut([...this.#known.values()].filter((known) => !evicted.includes(known)));
    }
  }

  /** Drops every chunk that belongs neither to one of these artifacts nor to an upload. Never rejects. */
  async #dropAllBut(kept: readonly KnownArtifact[]): Promise<void> {
    const { clock } = this.#options;
    const startMs = clock.nowMs();
    const unneeded = new Set(this.store.digests());
    const keep = async (known: KnownArtifact) => {
      for (const digest of (await this.#listStored(known)).keys()) {
        unneeded.delete(digest);
        // An upload after the last use may be for another artifact that shares the chunk, so it stays
        // protected.
        const isTaken = known.index !== undefined && this.#uploaded.get(digest)! <= known.usedMs;
        if (isTaken) this.#uploaded.delete(digest);
      }
    };
    for (const known of kept) await keep(known);
    for (const known of this.#known.values()) if (known.usedMs >= startMs) await keep(known);
    if (clock.nowMs() - this.#uploadMs > UPLOAD_MS) this.#uploaded.clear();
    await Promise.all(
      [...unneeded.difference(this.#uploaded)].map((each) => this.store.drop(each)),
    );
  }
}

/** Reads the root and the index of an artifact. Rejects with `HostError`. */
async function readIndex(
  list: string,
  read: (digest: string) => Promise<Uint8Array>,
): Promise<ArtifactIndex> {
  try {
    const rootChunk = await read(list);
    const root = decodeRoot(rootChunk);
    const sizes = new Map([[list, rootChunk.length]]);
    const records: ChunkRecord[] = [];
    for (const digest of root.index) {
      const chunk = await read(digest);
      sizes.set(digest, chunk.length);
      for (const record of decodeIndex(chunk)) records.push(record);
      if (records.length > CHUNKS_MAX) throw new HostError("the artifact has too many chunks");
    }
    for (const { digest, size } of records) sizes.set(digest, size);
    const parts = records.slice(0, root.parts);
    if (parts.reduce((sum, { size }) => sum + size, 0) > LIST_MAX_BYTES) {
      throw new HostError("the file list of the artifact is too long");
    }
    return { type: root.type, parts, sizes };
  } catch (cause) {
    throw cause instanceof WireError ? new HostError(cause.message, { cause }) : cause;
  }
}

/** Rejects with `HostError` as soon as the signal aborts. */
async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  const aborted = Promise.withResolvers<never>();
  const abort = () => aborted.reject(new HostError("the wait for the artifact was canceled"));
  const forget = onAbort(signal, abort);
  if (signal.aborted) abort();
  return await Promise.race([aborted.promise, work]).finally(forget);
}
