/**
 * Frames of a connection after its handshake. If both ends have proven the token, each frame begins
 * with an HMAC-SHA256 of its sender, its sequence number and its content, so that a relay cannot
 * change, drop, repeat or reorder frames unnoticed.
 * @module
 */
import { createHmac } from "node:crypto";
import type { ByteStream } from "../../base/platform/runtime.ts";
import { WireError } from "../../base/errors.ts";
import { encodeFrame, readFrame } from "./frames.ts";
import { areEqual, type ClientEnd, type SessionSecrets } from "./proof.ts";
import { freeBytes } from "../../base/free_bytes.ts";

/** Length of the authentication code at the start of a frame. */
const CODE_BYTES = 32;

export interface ChannelOptions {
  /** Which end this is. */
  readonly self: ClientEnd;
  /** The token and nonces of the handshake; without a token, frames carry no HMAC. */
  readonly secrets?: SessionSecrets;
}

/** Sends and receives frames on a stream that it does not own. */
export class FrameChannel {
  readonly #stream: ByteStream;
  readonly #sent: FrameAuthenticator | undefined;
  readonly #received: FrameAuthenticator | undefined;

  constructor(stream: ByteStream, { self, secrets }: ChannelOptions) {
    this.#stream = stream;
    if (secrets === undefined) return;
    this.#sent = new FrameAuthenticator(secrets, self);
    this.#received = new FrameAuthenticator(secrets, self === "gcheck" ? "daemon" : "gcheck");
  }

  /** Sends the parts as one frame. Raises `StreamError`. */
  async send(...parts: readonly Uint8Array[]): Promise<void> {
    const frame = encodeFrame(...this.#sent ? [this.#sent.code(...parts)] : [], ...parts);
    await this.#stream.write(frame);
    freeBytes(frame);
  }

  /**
   * The next frame's payload of at most `maxBytes`; undefined at the end of the stream. Raises
   * `WireError` if the frame is not what the other end sent, and what `readFrame` raises.
   */
  async receive({ maxBytes }: { maxBytes: number }): Promise<Uint8Array | undefined> {
    const mac = this.#received;
    const added = mac === undefined ? 0 : CODE_BYTES;
    const frame = await readFrame(this.#stream, { maxBytes: maxBytes + added });
    if (frame === undefined || mac === undefined) return frame;
    const payload = frame.subarray(CODE_BYTES);
    if (!areEqual(frame.subarray(0, CODE_BYTES), mac.code(payload))) {
      throw new WireError("bad_checksum", "a message was changed on its way");
    }
    return payload;
  }
}

/** Computes the HMACs of one end's frames, in their order. */
class FrameAuthenticator {
  readonly #key: Uint8Array;
  readonly #sender: ClientEnd;
  #count = 0;

  constructor({ token, clientNonce, daemonNonce }: SessionSecrets, sender: ClientEnd) {
    const hmac = createHmac("sha256", token).update("gossipcheck client frames 2\0");
    this.#key = hmac.update(clientNonce).update(daemonNonce).digest();
    this.#sender = sender;
  }

  code(...parts: readonly Uint8Array[]): Uint8Array {
    const head = `${this.#sender} ${this.#count++}\0`;
    const hmac = createHmac("sha256", this.#key).update(head);
    for (const part of parts) hmac.update(part);
    return hmac.digest();
  }
}
