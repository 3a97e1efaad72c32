/**
 * Pulls the chunks of one artifact from other members, both for this node and for the members that it relays
 * to.
 *
 * It uses one stream at a time. The window of outstanding requests is the number of chunks that arrive in
 * half a second. On a slow link, other messages between the nodes are therefore not queued behind much data.
 * The small chunks that arrive between two bursts of requests are stored together, as one _run_.
 * @module
 */
import { HostError, StreamError } from "../../base/errors.ts";
import type { BulkChannel, BulkService } from "../../gossip/streams/bulk_streams.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { digestOfChunk } from "../../model/artifact.ts";
import { pause, within } from "../../base/platform/on_abort.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import { ASKED_MAX, CHUNK_FRAME, HOLDS_CHUNK, PULL_CHUNKS } from "./methods.ts";
import { type ChunkSource, SourceChoice } from "./source_choice.ts";

const ASKED_MIN = 2;
const WINDOW_MS = 500;
/** More chunks are requested when the outstanding requests have fallen to this share of the window. */
const REFILL_SHARE = 0.75;
/** A chunk of this size ends a run, and so is stored without a copy. */
const SMALL_CHUNK_BYTES = 64 * 1024;
/** So does a chunk that took this long: the next one will be late too, and other members may wait for this one. */
const SLOW_CHUNK_MS = 5;
/** An idle stream stays open for this time. */
const LINGER_MS = 2_000;
/** The rate of a source is measured over this time. */
const REVIEW_MS = 3_000;
/** A source counts as slow if the currently wanted chunks would take longer than this. */
const SLOW_MS = 4_000;
/** The puller gives up on a relay that sends no chunk for this time. */
const STALL_MS = 30_000;
/** Sources that fail are tried again for this time. */
const PATIENCE_MS = 60_000;
const RETRY_MS = 1_000;
/** Members that a search asks at once. */
const SEARCHED_AT_ONCE = 16;

/** Raised if none of the members that are up has a wanted chunk. */
export class ArtifactLost extends HostError {
  constructor() {
    super("no member that is up has the artifact: deploy the file again, or repeat the copy");
  }
}

export interface ChunkPullerOptions {
  readonly list: string;
  readonly calls: Pick<PeerCalls, "call">;
  readonly bulk: Pick<BulkService, "open">;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns the current result of `listSources`. */
  readonly sources: () => readonly ChunkSource[];
  /** All other members that are up and may hold chunks. */
  readonly others: () => readonly string[];
  /** False after a start, while `others` may lack members that are up. */
  readonly knowsMembers: () => boolean;
  /** Stores verified chunks, by their digests. Rejects with `HostError`. */
  readonly store: (chunks: ReadonlyMap<string, Uint8Array>) => Promise<void>;
  readonly closing: AbortSignal;
}

interface WantedChunk extends PromiseWithResolvers<void> {
  /** The members that have answered that they lack the chunk. */
  readonly lacking: Set<string>;
  /** Whether a relay has searched all members for it. */
  isSearched: boolean;
}

/** Pulls the chunks of one artifact. */
export class ChunkPuller {
  readonly #options: ChunkPullerOptions;
  /** In the order in which they were wanted. */
  readonly #wanted = new Map<string, WantedChunk>();
  /** The members that a search has found. */
  readonly #found = new Set<string>();
  /** The wanted chunks of the present run, which are verified but not yet stored. */
  #arrived = new Map<string, Uint8Array>();
  #choice = new SourceChoice();
  #isRunning = false;
  #progressMs = 0;
  #onWanted = () => {};

  constructor(options: ChunkPullerOptions) {
    this.#options = options;
  }

  /** Resolves when a chunk is stored. Rejects with `HostError`, such as `ArtifactLost`. */
  pull(digest: string): Promise<void> {
    const wanted = this.#wanted.get(digest) ??
      { ...Promise.withResolvers<void>(), lacking: new Set<string>(), isSearched: false };
    this.#wanted.set(digest, wanted);
    this.#onWanted();
    if (!this.#isRunning) void this.#run();
    return wanted.promise;
  }

  async #run(): Promise<void> {
    const { clock, closing } = this.#options;
    this.#isRunning = true;
    this.#choice = new SourceChoice();
    this.#progressMs = clock.nowMs();
    while (this.#wanted.size > 0) {
      try {
        if (closing.aborted) throw new HostError("this node is stopping");
        await this.#advance();
      } catch (error) {
        for (const { reject } of this.#wanted.values()) reject(error);
        this.#wanted.clear();
        this.#arrived.clear();
      }
    }
    this.#isRunning = false;
  }

  /** Makes one attempt to get the chunk that has been waiting longest. Rejects if no attempt is left. */
  async #advance(): Promise<void> {
    const { clock, timers, closing, sources, others, knowsMembers } = this.#options;
    const [digest, wanted] = this.#wanted.entries().next().value!;
    const found = [...this.#found.intersection(new Set(others()))];
    const open = [...sources(), ...found.map((name) => ({ name, relays: false }))]
      .filter(({ name, relays }) => !wanted.lacking.has(name) && !(relays && wanted.isSearched));
    const [source, next] = this.#choice.rank(open, clock.nowMs());
    if (clock.nowMs() - this.#progressMs > PATIENCE_MS && open.length > 0 && !source) {
      const names = open.slice(0, 3).map(({ name }) => name).join(", ");
      throw new HostError(`cannot get the artifact over TCP from ${names}: try again`);
    }
    if (source !== undefined) {
      if (clock.nowMs() - this.#progressMs <= 2 * PATIENCE_MS) return await this.#use(source, next);
      throw new HostError(`no chunk of the artifact has arrived from ${source.name}: try again`);
    }
    const mayMissMembers = !knowsMembers() && clock.nowMs() - this.#progressMs <= PATIENCE_MS;
    if (!wanted.isSearched && await this.#search(digest, wanted)) return;
    wanted.isSearched ||= !mayMissMembers;
    if (open.length > 0 || mayMissMembers) return await pause(RETRY_MS, timers, closing);
    // Without this chunk, the others are of no use.
    throw new ArtifactLost();
  }

  /** Asks all members for a chunk. Resolves with whether a new source was found. */
  async #search(digest: string, { lacking }: WantedChunk): Promise<boolean> {
    const asked = this.#options.others().filter((name) =>
      !lacking.has(name) && !this.#found.has(name)
    );
    for (let at = 0; at < asked.length; at += SEARCHED_AT_ONCE) {
      const group = asked.slice(at, at + SEARCHED_AT_ONCE);
      const holds = await Promise.all(group.map((name) => this.#holds(name, digest)));
      for (const [index, name] of group.entries()) if (holds[index]) this.#found.add(name);
      if (holds.includes(true)) return true;
    }
    return false;
  }

  async #holds(name: string, chunk: string): Promise<boolean> {
    const { calls, list } = this.#options;
    const result = await calls.call(name, HOLDS_CHUNK, { list, chunk });
    return result.ok && result.response;
  }

  /** Pulls from a source for as long as that is the best choice. */
  async #use(source: ChunkSource, next: ChunkSource | undefined): Promise<void> {
    const { bulk, list, clock } = this.#options;
    using channel = await bulk.open(source.name, PULL_CHUNKS, { list, relays: source.relays });
    const hasWorked = channel && await this.#exchange(channel, source, next).catch((error) => {
      if (!(error instanceof StreamError)) throw error;
    });
    await this.#storeArrived();
    if (!hasWorked) this.#choice.failed(source.name, clock.nowMs());
  }

  /** Resolves with false if the source has failed. */
  async #exchange(channel: BulkChannel, source: ChunkSource, next?: ChunkSource): Promise<boolean> {
    const { clock, timers } = this.#options;
    const asked = new Set<string>();
    /** The arrival times of the chunks of the last `WINDOW_MS`. */
    const arrivals: number[] = [];
    let period = { sinceMs: clock.nowMs(), chunks: 0 };
    let chunkMs = clock.nowMs();
    for (;;) {
      while (arrivals[0]! < clock.nowMs() - WINDOW_MS) arrivals.shift();
      const window = Math.min(ASKED_MAX, ASKED_MIN + arrivals.length);
      // Send requests in bursts, since each write wakes the source.
      if (asked.size <= REFILL_SHARE * window) {
        await this.#storeArrived();
        await this.#askUpTo(window, { channel, source, asked });
      }
      const [digest] = asked;
      if (digest === undefined) {
        if (this.#wanted.size > 0) return true;
        await within(
          new Promise<void>((resolve) => {
            this.#onWanted = resolve;
          }),
          LINGER_MS,
          timers,
        );
        if (this.#wanted.size === 0) return true;
        chunkMs = clock.nowMs();
        this.#progressMs = chunkMs;
        period = { sinceMs: chunkMs, chunks: 0 };
        continue;
      }
      const { kind, data } = await channel.receive();
      const wanted = this.#wanted.get(digest)!;
      if (kind !== CHUNK_FRAME.chunk) await this.#storeArrived();
      if (kind === CHUNK_FRAME.chunk && digestOfChunk(data) === digest) {
        const endsRun = data.length >= SMALL_CHUNK_BYTES ||
          clock.nowMs() - chunkMs >= SLOW_CHUNK_MS;
        this.#arrived.set(digest, endsRun ? data : new Uint8Array(data));
        if (endsRun) await this.#storeArrived();
        chunkMs = clock.nowMs();
        this.#progressMs = chunkMs;
        arrivals.push(chunkMs);
        period.chunks++;
      } else if (kind === CHUNK_FRAME.lacking || kind === CHUNK_FRAME.lost) {
        wanted.lacking.add(source.name);
        wanted.isSearched ||= kind === CHUNK_FRAME.lost;
      } else if (kind !== CHUNK_FRAME.waiting || clock.nowMs() - chunkMs > STALL_MS) return false;
      if (kind !== CHUNK_FRAME.waiting) asked.delete(digest);
      const tookMs = clock.nowMs() - period.sinceMs;
      if (tookMs < REVIEW_MS) continue;
      if (await this.#shouldLeave(source, next, period.chunks / tookMs)) return true;
      period = { sinceMs: clock.nowMs(), chunks: 0 };
    }
  }

  /** Ends the present run. */
  async #storeArrived(): Promise<void> {
    const run = this.#arrived;
    if (run.size === 0) return;
    this.#arrived = new Map();
    await this.#options.store(run);
    for (const digest of run.keys()) {
      this.#wanted.get(digest)!.resolve();
      this.#wanted.delete(digest);
    }
  }

  /** Asks for the chunks that have been wanted longest, until `asked` has `window` of them. */
  async #askUpTo(
    window: number,
    { channel, source, asked }: { channel: BulkChannel; source: ChunkSource; asked: Set<string> },
  ): Promise<void> {
    const digests: Uint8Array[] = [];
    for (const [digest, { lacking }] of this.#wanted) {
      if (asked.size >= window) break;
      if (asked.has(digest) || lacking.has(source.name)) continue;
      asked.add(digest);
      digests.push(Uint8Array.fromHex(digest));
    }
    await channel.sendEach(CHUNK_FRAME.chunk, digests);
  }

  /** Whether to change the source. `rate` is in chunks a millisecond. */
  async #shouldLeave(source: ChunkSource, next: ChunkSource | undefined, rate: number) {
    const choice = this.#choice;
    if (!choice.measured(rate)) return true;
    const last = [...this.#wanted.keys()].at(-1);
    if (!next || !last || !choice.mayLeave || this.#wanted.size < rate * SLOW_MS) return false;
    // Switch only if a relay already has the last wanted chunk. Otherwise the slow link is further up the
    // tree. The origin has every chunk, so it is not asked.
    const isAhead = await this.#holds(source.name, last) ||
      (next.relays && await this.#holds(next.name, last));
    if (isAhead) choice.leave(source.name, rate);
    return isAhead;
  }
}
