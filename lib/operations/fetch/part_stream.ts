/**
 * Carries the `file.read` calls of a large transfer on one stream, which avoids a new buffer and a new
 * connection for each part. If no stream is available, ordinary calls are used.
 * @module
 */
import { StreamError, WireError } from "../../base/errors.ts";
import { freeBytes } from "../../base/free_bytes.ts";
import { boolean, decodeMessage, encodeMessage } from "../../base/msgpack_codec.ts";
import {
  type BulkChannel,
  type BulkMethod,
  defineBulkMethod,
} from "../../gossip/streams/bulk_streams.ts";
import { within } from "../../base/platform/on_abort.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import { type PartAnswer, type PartRequest, READ_PART } from "./methods.ts";

/** The caller sends each request in one frame. An answer has two frames: its header, and then its data. */
export const STREAM_PARTS: BulkMethod<boolean> = {
  ...defineBulkMethod("file.stream", boolean),
  needsTrust: "request",
};

const NO_DATA = new Uint8Array();

/** The member's end: answers until the stream ends, and then rejects with `StreamError`. */
export async function answerParts(
  channel: BulkChannel,
  read: (request: PartRequest) => Promise<PartAnswer>,
): Promise<void> {
  for (;;) {
    const frame = (await channel.receive()).data.slice();
    const answer = await read(
      decodeMessage(frame, { codec: READ_PART.request, what: "a request" }),
    );
    const isPart = answer.type === "part";
    await channel.send(
      0,
      encodeMessage(READ_PART.response, isPart ? { ...answer, data: NO_DATA } : answer),
    );
    if (!isPart) continue;
    await channel.send(0, answer.data);
    freeBytes(answer.data);
  }
}

/** The origin's end. */
export class PartStream {
  readonly #channel: BulkChannel;
  readonly #timers: Timers;
  #sent: Promise<unknown> = Promise.resolve();
  #received: Promise<unknown> = Promise.resolve();

  isOpen = true;

  constructor(channel: BulkChannel, timers: Timers) {
    this.#channel = channel;
    this.#timers = timers;
  }

  /** Requests a part. If the stream fails or is too slow, closes it and resolves with undefined. */
  async ask(request: PartRequest, timeoutMs: number): Promise<PartAnswer | undefined> {
    const sent = this.#sent
      .then(() => this.#channel.send(0, encodeMessage(READ_PART.request, request)));
    this.#sent = sent;
    const answer = Promise.all([this.#received, sent]).then(() => this.#receive());
    this.#received = answer;
    try {
      if (await within(answer, timeoutMs, this.#timers)) return await answer;
    } catch (error) {
      if (!(error instanceof StreamError || error instanceof WireError)) throw error;
    }
    this.close();
    return undefined;
  }

  close(): void {
    this.isOpen = false;
    this.#channel[Symbol.dispose]();
  }

  async #receive(): Promise<PartAnswer> {
    const { data: frame } = await this.#channel.receive();
    const answer = decodeMessage(frame, { codec: READ_PART.response, what: "an answer" });
    if (answer.type !== "part") return answer;
    return { ...answer, data: (await this.#channel.receive()).data.slice() };
  }
}
