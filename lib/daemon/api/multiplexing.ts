/**
 * Several requests on one connection. Each frame then begins with the id of its request: 4 bytes,
 * big-endian, chosen by the client. A frame of the client that has only an id cancels that request.
 * @module
 */
import { WireError } from "../../base/errors.ts";
import type { FrameChannel } from "./channel.ts";
import type { Reply, Request } from "./protocol.ts";
import { REQUESTS } from "./requests.ts";

const ID_BYTES = 4;

/** Requests of one connection that a daemon handles at once. It reads further ones as these end. */
export const PARALLEL_REQUESTS_MAX = 32;

/** The payload that cancels a request. */
export const CANCEL = new Uint8Array();

/** An encoded request or reply, and the id of the request. */
export interface RequestFrame {
  readonly id: number;
  readonly payload: Uint8Array;
}

/** Sends and receives frames with request ids. */
export class RequestFrames {
  readonly #channel: FrameChannel;

  constructor(channel: FrameChannel) {
    this.#channel = channel;
  }

  /** Sends a frame; the one before must be sent. Rejects with `StreamError`. */
  send({ id, payload }: RequestFrame): Promise<void> {
    const bytes = new Uint8Array(ID_BYTES);
    new DataView(bytes.buffer).setUint32(0, id);
    return this.#channel.send(bytes, payload);
  }

  /** The next frame; undefined at the end of the stream. Rejects as `FrameChannel.receive` does. */
  async receive({ maxBytes }: { maxBytes: number }): Promise<RequestFrame | undefined> {
    const bytes = await this.#channel.receive({ maxBytes: maxBytes + ID_BYTES });
    if (bytes === undefined) return undefined;
    if (bytes.length < ID_BYTES) throw new WireError("truncated", "a frame has no request id");
    const id = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
    return { id, payload: bytes.subarray(ID_BYTES) };
  }
}

/** Whether this is the last reply to the request. */
export function isLastReply(request: Request, reply: Reply): boolean {
  if (request.type === "check" && !request.wait) return true;
  const early: readonly string[] = REQUESTS[request.type].replies ?? [];
  return !early.includes(reply.type);
}
