/**
 * Serves pieces to another member over one stream.
 * @module
 */
import { StreamError } from "../base/errors.ts";
import type { BulkChannel } from "../cluster/streams/bulk_streams.ts";
import { DIGEST_BYTES, PIECE_BYTES } from "../model/content.ts";
import { within } from "../runtime/on_abort.ts";
import type { Timers } from "../runtime/runtime.ts";
import { ASKED_MAX, PIECE_FRAME } from "./methods.ts";
import { ContentLost } from "./piece_puller.ts";

/** A relay that is waiting for a piece sends a keep-alive at this interval. */
const WAITING_MS = 1_000;

/** The pieces that a stream may get. */
export interface ServedPieces {
  /** Resolves with whether the piece belongs to the content and is stored. Rejects with `HostError`. */
  obtain(digest: string): Promise<boolean>;
  /** Undefined if the piece is gone. Rejects with `HostError`. */
  read(digest: string, buffer: Uint8Array): Promise<Uint8Array | undefined>;
}

/** Serves until the stream ends, and then rejects with `StreamError`. */
export async function servePieces(
  channel: BulkChannel,
  pieces: ServedPieces,
  timers: Timers,
): Promise<void> {
  const buffer = new Uint8Array(PIECE_BYTES);
  const answer = async (digest: string, obtained: Promise<number>) => {
    while (!await within(obtained, WAITING_MS, timers)) await channel.send(PIECE_FRAME.waiting);
    const kind = await obtained;
    if (kind !== PIECE_FRAME.piece) return await channel.send(kind);
    const piece = await pieces.read(digest, buffer).catch(() => undefined);
    await channel.send(piece ? kind : PIECE_FRAME.lacking, piece);
  };
  let [answered, open] = [Promise.resolve(), 0];
  for (;;) {
    const { data } = await channel.receive();
    // Allow twice the maximum: the caller may receive an answer, and ask again, before `send` resolves here.
    if (data.length !== DIGEST_BYTES || ++open > 2 * ASKED_MAX) {
      throw new StreamError("a member sent an invalid request for chunks");
    }
    const digest = data.toHex();
    // Start pulling each requested piece immediately, so that a chain of relays stays busy.
    const obtained = pieces.obtain(digest).then(
      (isHeld) => isHeld ? PIECE_FRAME.piece : PIECE_FRAME.lacking,
      (error) => error instanceof ContentLost ? PIECE_FRAME.lost : PIECE_FRAME.unable,
    );
    answered = answered.then(() => answer(digest, obtained)).then(
      () => void open--,
      () => channel[Symbol.dispose](),
    );
  }
}
