/**
 * The origin's end of `gcheck fetch`. It pulls files from the members, and passes them on to the client.
 *
 * A file is pulled in rounds of one window each. The window doubles after a quick round and halves after a
 * slow round, so that other messages between the nodes never wait long on a slow link.
 *
 * Invariants:
 * - The origin never stores a file. The next round starts only when the client has consumed the previous one,
 *   so a slow client slows the members down.
 * - A call may be lost or repeated without harm: a member buffers what the origin has not acknowledged.
 * - The member decides whether it serves a file (`fetch_access.ts`).
 * - A file that is rewritten while it is read fails, instead of arriving as a mix of two versions.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { isTooOld, TOO_OLD } from "../../base/features.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import type { CallResult, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { Batch } from "../../model/batch.ts";
import { FETCH_PART_BYTES, FETCH_WINDOW_BYTES, type FetchEnd } from "../../model/fetch.ts";
import { pause } from "../../base/platform/on_abort.ts";
import type { Clock, Random, Timers } from "../../base/platform/runtime.ts";
import { isUp } from "../../model/views/read_model.ts";
import type { FileServer } from "./file_server.ts";
import {
  END_TRANSFER,
  type PartAnswer,
  type PartRequest,
  READ_PART,
  TRANSFER_ID_BYTES,
} from "./methods.ts";
import { freeBytes } from "../../base/free_bytes.ts";
import type { BulkService } from "../../gossip/streams/bulk_streams.ts";
import { PartStream, STREAM_PARTS } from "./part_stream.ts";
import { memberStateName } from "../../model/progress.ts";

/** Members that one fetch asks at once. */
const MEMBERS_MAX = 32;
const FIRST_WINDOW_BYTES = 32 * 1024;
const LEAST_WINDOW_BYTES = 8 * 1024;
/** From this window size on, parts are sent over a stream. */
const STREAMED_WINDOW_BYTES = 128 * 1024;
/** A failed stream is reopened after this time. */
const STREAM_RETRY_MS = 20_000;
/**
 * Maximum total of all windows of one origin. It can be exceeded if every window is already at its minimum.
 */
const ALL_WINDOWS_BYTES = 2 * FETCH_WINDOW_BYTES;
const QUICK_ROUND_MS = 1_000;
const SLOW_ROUND_MS = 2_500;
/** Longer than the deadline of a stream between nodes. */
const CALL_TIMEOUT_MS = 12_000;
/** Pause after a round that has brought nothing. */
const RETRY_MS = 250;
/** The origin gives up on a member that answers only `wait` for this long. */
const WAIT_MAX_MS = 15 * 60_000;

/**
 * The next bytes of a member's file, or the end of the file. A part without bytes shows that the member is
 * still working.
 */
export type FileEvent =
  | {
    readonly type: "file_part";
    readonly node: string;
    readonly sizeBytes: number;
    /** Valid until the next event is taken. */
    readonly data: Uint8Array;
    readonly isArchive?: boolean | undefined;
  }
  | { readonly type: "file_end"; readonly node: string; readonly end: FetchEnd };

/** One fetch. */
export interface Pull {
  readonly order: Batch;
  /** A member that does not answer for this long is reported as unreachable. */
  readonly patienceMs: number;
  readonly signal: AbortSignal;
}

export interface FilePullerOptions {
  readonly calls: Pick<PeerCalls, "call">;
  readonly bulk: Pick<BulkService, "open">;
  readonly peers: PeerView;
  /** Serves the files of this node itself. */
  readonly server: Pick<FileServer, "read" | "end">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

/** The pull of one member's file. */
interface MemberTransfer extends Pull {
  readonly transfer: Uint8Array;
  stream?: PartStream | undefined;
  /** When a stream was last asked for. */
  openedMs: number;
}

/** Pulls files for the clients of one daemon. */
export class FilePuller {
  readonly #options: FilePullerOptions;
  /** The number of files that are being pulled, for all clients. */
  #active = 0;

  constructor(options: FilePullerOptions) {
    this.#options = options;
  }

  /**
   * Yields the events of all these members. The events of each member are in order. Ends when the signal
   * aborts.
   */
  async *pull(nodes: readonly string[], pull: Pull): AsyncGenerator<FileEvent, void, undefined> {
    const stop = new AbortController();
    const abort = () => stop.abort();
    pull.signal.addEventListener("abort", abort);
    const ready: { event: FileEvent; taken: () => void }[] = [];
    let wake = () => {};
    stop.signal.addEventListener("abort", () => wake());
    const emit = (event: FileEvent) =>
      new Promise<void>((taken) => {
        if (stop.signal.aborted) return taken();
        ready.push({ event, taken });
        wake();
      });
    const queue = nodes.values();
    const work = async () => {
      for (const node of queue) {
        if (stop.signal.aborted) return;
        const end = await this.#pullOne(node, { ...pull, signal: stop.signal }, emit);
        await emit({ type: "file_end", node, end });
      }
    };
    const workers = Promise.all(Array.from({ length: MEMBERS_MAX }, work));
    workers.then(abort, abort);
    try {
      while (!stop.signal.aborted && !pull.signal.aborted) {
        if (ready.length === 0) {
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
        } else {
          yield ready[0]!.event;
          ready.shift()!.taken();
        }
      }
      if (!pull.signal.aborted) await workers;
    } finally {
      pull.signal.removeEventListener("abort", abort);
      abort();
      for (const { taken } of ready) taken();
    }
  }

  async #pullOne(
    node: string,
    pull: Pull,
    emit: (event: FileEvent) => Promise<void>,
  ): Promise<FetchEnd> {
    const { peers, calls, server, random } = this.#options;
    const obstacle = this.#findObstacle(node);
    if (obstacle !== undefined) return obstacle;
    const transfer = random.bytes(TRANSFER_ID_BYTES);
    const state: MemberTransfer = { ...pull, transfer, openedMs: -Infinity };
    this.#active++;
    try {
      return await this.#runRounds(node, state, emit);
    } finally {
      this.#active--;
      state.stream?.close();
      if (node === peers.self.name) server.end(transfer);
      else void calls.call(node, END_TRANSFER, transfer);
    }
  }

  async #runRounds(
    node: string,
    state: MemberTransfer,
    emit: (event: FileEvent) => Promise<void>,
  ): Promise<FetchEnd> {
    const { clock, timers } = this.#options;
    const { order, patienceMs, signal, transfer } = state;
    let received = 0;
    let sizeBytes = 0;
    let window = FIRST_WINDOW_BYTES;
    let heardMs = clock.nowMs();
    let progressMs = clock.nowMs();
    while (!signal.aborted) {
      if (window >= STREAMED_WINDOW_BYTES) {
        const askedMs = clock.nowMs();
        await this.#openStream(node, state);
        heardMs += clock.nowMs() - askedMs;
      }
      const startMs = clock.nowMs();
      const before = received;
      const share = Math.floor(ALL_WINDOWS_BYTES / this.#active);
      window = Math.max(LEAST_WINDOW_BYTES, Math.min(window, share, FETCH_WINDOW_BYTES));
      const timeoutMs = Math.min(CALL_TIMEOUT_MS, heardMs + patienceMs - startMs);
      const common = {
        transfer,
        received,
        order: received === 0 ? order : undefined,
      };
      const round = splitRange(
        received,
        Math.min(window, Math.max(0, sizeBytes - received) || window),
      )
        .map((range) => ({
          ...range,
          result: this.#ask(node, { ...common, ...range }, timeoutMs, state.stream),
        }));
      for (const { offset, result: asked } of round) {
        const result = await asked;
        if (!result.ok && result.failure === "unsupported") {
          return { status: "refused", reason: TOO_OLD };
        }
        if (!result.ok || offset !== received) continue;
        const answer = result.response;
        if (answer.type === "failed") return answer.end;
        const { data = new Uint8Array(), end = undefined, isArchive = undefined } =
          answer.type === "part" ? answer : {};
        if (answer.type === "part") sizeBytes = answer.sizeBytes;
        received += data.length;
        await emit({ type: "file_part", node, sizeBytes, data, isArchive });
        // Free the data only if it has its own buffer. The data of a call shares the buffer of its message.
        if (data.length === data.buffer.byteLength) freeBytes(data);
        if (end !== undefined) return end;
        heardMs = clock.nowMs();
      }
      const tookMs = clock.nowMs() - startMs;
      if (tookMs > SLOW_ROUND_MS) window = Math.floor(window / 2);
      if (received > before) {
        if (tookMs < QUICK_ROUND_MS) window *= 2;
        progressMs = clock.nowMs();
        continue;
      }
      await pause(RETRY_MS, timers, signal);
      const obstacle = this.#findObstacle(node);
      if (obstacle !== undefined) return obstacle;
      if (clock.nowMs() - heardMs >= patienceMs) {
        return { status: "unreached", reason: `no answer for ${formatDuration(patienceMs)}` };
      }
      if (clock.nowMs() - progressMs >= WAIT_MAX_MS) {
        return { status: "error", reason: `no data for ${formatDuration(WAIT_MAX_MS)}` };
      }
    }
    return { status: "error", reason: "the client has ended the fetch" };
  }

  async #openStream(node: string, state: MemberTransfer): Promise<void> {
    const { peers, bulk, clock, timers } = this.#options;
    if (state.stream?.isOpen || clock.nowMs() - state.openedMs < STREAM_RETRY_MS) return;
    if (node === peers.self.name) return;
    const channel = await bulk.open(node, STREAM_PARTS, true);
    state.openedMs = clock.nowMs();
    state.stream = channel && new PartStream(channel, timers);
  }

  async #ask(
    node: string,
    request: PartRequest,
    ms: number,
    stream?: PartStream,
  ): Promise<CallResult<PartAnswer>> {
    const { peers, calls, server } = this.#options;
    if (stream?.isOpen) {
      const response = await stream.ask(request, ms);
      return response ? { ok: true, response } : { ok: false, failure: "unanswered" };
    }
    if (node !== peers.self.name) return await calls.call(node, READ_PART, request, ms);
    return { ok: true, response: await server.read(request) };
  }

  /** Why a member cannot be asked; undefined if it can. */
  #findObstacle(node: string): FetchEnd | undefined {
    const peer = this.#options.peers.peer(node);
    if (!isUp(peer)) {
      return { status: "unreached", reason: `it has ${memberStateName(peer?.state ?? "left")}` };
    }
    const reason = isTooOld(peer ?? {}) ? TOO_OLD : peer?.unsupported;
    return reason === undefined ? undefined : { status: "refused", reason };
  }
}

/** The ranges of the calls for `bytes` from `start` on. */
function splitRange(start: number, bytes: number): Pick<PartRequest, "offset" | "length">[] {
  return Array.from({ length: Math.ceil(bytes / FETCH_PART_BYTES) }, (_, index) => ({
    offset: start + index * FETCH_PART_BYTES,
    length: Math.min(FETCH_PART_BYTES, bytes - index * FETCH_PART_BYTES),
  }));
}
