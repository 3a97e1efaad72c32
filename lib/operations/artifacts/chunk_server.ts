/**
 * Serves chunks to another member over one stream.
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
  /** Undefined if the chunk is gone. Rejects with `HostError`. */
  read(digest: string, buffer: Uint8Array): Promise<Uint8Array | undefined>;
}

/** Serves until the stream ends, and then rejects with `StreamError`. */
export async function serveChunks(
  channel: BulkChannel,
  chunks: ServedChunks,
  timers: Timers,
): Promise<void> {
  const buffer = new Uint8Array(CHUNK_BYTES);
  const reply = async (digest: string, obtaining: Promise<FrameKind>) => {
    while (!await within(obtaining, WAITING_MS, timers)) await channel.send(CHUNK_FRAME.waiting);
    const kind = await obtaining;
    if (kind !== CHUNK_FRAME.chunk) return await channel.send(kind);
    const chunk = await chunks.read(digest, buffer).catch(() => undefined);
    await channel.send(chunk ? kind : CHUNK_FRAME.lacking, chunk);
  };
  // Each reply waits for the one before it. That keeps the order of the requests, and lets all share one buffer.
  let lastReply = Promise.resolve();
  let unanswered = 0;
  for (;;) {
    const { data } = await channel.receive();
    unanswered++;
    // Allow twice the maximum: the caller may receive an answer, and ask again, before `send` resolves here.
    if (data.length !== DIGEST_BYTES || unanswered > 2 * ASKED_MAX) {
      throw new StreamError("a member sent an invalid request for chunks");
    }
    const digest = data.toHex();
    // Start pulling each requested chunk immediately, so that a chain of relays stays busy.
    const obtaining = obtainChunk(chunks, digest);
    lastReply = lastReply.then(() => reply(digest, obtaining)).then(
      () => void unanswered--,
      () => channel[Symbol.dispose](),
    );
  }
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
