/**
 * Serves chunks to another member over one stream.
 * @module
 */
import { StreamError } from "../base/errors.ts";
import type { BulkChannel } from "../cluster/streams/bulk_streams.ts";
import { CHUNK_BYTES, DIGEST_BYTES } from "../model/artifact.ts";
import { within } from "../runtime/on_abort.ts";
import type { Timers } from "../runtime/runtime.ts";
import { ASKED_MAX, CHUNK_FRAME } from "./methods.ts";
import { ArtifactLost } from "./chunk_puller.ts";

/** A relay that is waiting for a chunk sends a keep-alive at this interval. */
const WAITING_MS = 1_000;

/** The chunks that a stream may get. */
export interface ServedChunks {
  /** Resolves with whether the chunk belongs to the artifact and is stored. Rejects with `HostError`. */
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
  const answer = async (digest: string, obtained: Promise<number>) => {
    while (!await within(obtained, WAITING_MS, timers)) await channel.send(CHUNK_FRAME.waiting);
    const kind = await obtained;
    if (kind !== CHUNK_FRAME.chunk) return await channel.send(kind);
    const chunk = await chunks.read(digest, buffer).catch(() => undefined);
    await channel.send(chunk ? kind : CHUNK_FRAME.lacking, chunk);
  };
  let answered = Promise.resolve();
  let open = 0;
  for (;;) {
    const { data } = await channel.receive();
    // Allow twice the maximum: the caller may receive an answer, and ask again, before `send` resolves here.
    if (data.length !== DIGEST_BYTES || ++open > 2 * ASKED_MAX) {
      throw new StreamError("a member sent an invalid request for chunks");
    }
    const digest = data.toHex();
    // Start pulling each requested chunk immediately, so that a chain of relays stays busy.
    const obtained = chunks.obtain(digest).then(
      (isHeld) => isHeld ? CHUNK_FRAME.chunk : CHUNK_FRAME.lacking,
      (error) => error instanceof ArtifactLost ? CHUNK_FRAME.lost : CHUNK_FRAME.unable,
    );
    answered = answered.then(() => answer(digest, obtained)).then(
      () => void open--,
      () => channel[Symbol.dispose](),
    );
  }
}
