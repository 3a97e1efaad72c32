/**
 * Serves chunks to another member over one stream. Small chunks that are ready are read together, and sent in one
 * write.
 * @module
 */
import { StreamError } from "../../base/errors.ts";
import type { BulkChannel } from "../../gossip/streams/bulk_streams.ts";
import { CHUNK_BYTES, DIGEST_BYTES } from "../../model/artifact.ts";
import { within } from "../../base/platform/on_abort.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import { ASKED_MAX, CHUNK_FRAME } from "./methods.ts";
import { ArtifactLost } from "./chunk_puller.ts";

/** A relay that is waiting for a chunk sends a keep-alive at this interval. */
const WAITING_MS = 1_000;

type FrameKind = typeof CHUNK_FRAME[keyof typeof CHUNK_FRAME];

/** The chunks that a stream may get. */
export interface ServedChunks {
  /** Resolves with whether the chunk belongs to the artifact and is stored. Rejects with `ArtifactLost` or `HostError`. */
  obtain(digest: string): Promise<boolean>;
  /** The size of a stored chunk; 0 if it is gone. */
  size(digest: string): number;
  /** Undefined if the chunk is gone. Rejects with `HostError`. */
  read(digest: string, buffer: Uint8Array): Promise<Uint8Array | undefined>;
}

/** A request that has no answer yet. */
interface ChunkRequest {
  readonly digest: string;
  readonly obtaining: Promise<FrameKind>;
  isStored: boolean;
}

/** Serves until the stream ends, and then rejects with `StreamError`. */
export async function serveChunks(
  channel: BulkChannel,
  chunks: ServedChunks,
  timers: Timers,
): Promise<void> {
  const buffer = new Uint8Array(CHUNK_BYTES);
  const queue: ChunkRequest[] = [];
  const reply = async (first: ChunkRequest) => {
    if (queue[0] !== first) return;
    while (!await within(first.obtaining, WAITING_MS, timers)) {
      await channel.send(CHUNK_FRAME.waiting);
    }
    const kind = await first.obtaining;
    const run = kind === CHUNK_FRAME.chunk ? await readRun(queue, chunks, buffer) : [];
    if (run.length > 0) await channel.sendEach(kind, run);
    else await channel.send(kind === CHUNK_FRAME.chunk ? CHUNK_FRAME.lacking : kind);
    queue.splice(0, Math.max(1, run.length));
  };
  // Each reply waits for the one before it. That keeps the order of the requests, and lets all share one buffer.
  let lastReply = Promise.resolve();
  for (;;) {
    const { data } = await channel.receive();
    // Allow twice the maximum: the caller may receive an answer, and ask again, before `send` resolves here.
    if (data.length !== DIGEST_BYTES || queue.length >= 2 * ASKED_MAX) {
      throw new StreamError("a member sent an invalid request for chunks");
    }
    const digest = data.toHex();
    // Start pulling each requested chunk immediately, so that a chain of relays stays busy.
    const obtaining = obtainChunk(chunks, digest).then((kind) => {
      request.isStored = kind === CHUNK_FRAME.chunk;
      return kind;
    });
    const request: ChunkRequest = { digest, obtaining, isStored: false };
    queue.push(request);
    lastReply = lastReply.then(() => reply(request)).catch(() => channel[Symbol.dispose]());
  }
}

/** Reads the first requests of a queue, as far as their chunks are stored, intact, and fit into `buffer`. */
async function readRun(
  queue: readonly ChunkRequest[],
  chunks: ServedChunks,
  buffer: Uint8Array,
): Promise<Uint8Array[]> {
  const reads: Promise<Uint8Array | undefined>[] = [];
  let filled = 0;
  for (const { digest, isStored } of queue) {
    // One more byte shows a file that has grown.
    const end = filled + chunks.size(digest) + 1;
    if (!isStored || (filled > 0 && end > buffer.length)) break;
    reads.push(chunks.read(digest, buffer.subarray(filled, end)).catch(() => undefined));
    filled = end;
  }
  const run = await Promise.all(reads);
  const gap = run.indexOf(undefined);
  return run.slice(0, gap < 0 ? undefined : gap) as Uint8Array[];
}

/**
 * Resolves with the kind of the reply: `chunk` if this member has it now, `lacking` if it has not, `lost` if no
 * member has it, and `unable` after any other error.
 */
async function obtainChunk(chunks: ServedChunks, digest: string): Promise<FrameKind> {
  try {
    return await chunks.obtain(digest) ? CHUNK_FRAME.chunk : CHUNK_FRAME.lacking;
  } catch (error) {
    return error instanceof ArtifactLost ? CHUNK_FRAME.lost : CHUNK_FRAME.unable;
  }
}
