/**
 * The member's end of `-server ssh://`: connects the channels of a tunnel to the daemon, or to its web UI.
 *
 * In the mode `login`, the relay authenticates to the daemon, and appears to the laptop as a daemon without a token.
 * The token thus never leaves the member.
 * @module
 */
import { GossipcheckError, UnreachableError, WireError } from "../../base/errors.ts";
import { CLIENT_FRAME_MAX_BYTES, CLIENT_HANDSHAKE_MAX_BYTES } from "../../base/limits.ts";
import type { Address, ByteStream } from "../../base/platform/runtime.ts";
import { FrameChannel } from "../../daemon/api/channel.ts";
import { decodeHandshake, encodeHandshake } from "../../daemon/api/codec.ts";
import type { Dialer } from "../../daemon/api/dialer.ts";
import { encodeFrame, readFrame } from "../../daemon/api/frames.ts";
import {
  CLIENT_PROTOCOL_NAME,
  CLIENT_PROTOCOL_VERSION,
  type Handshake,
  NONCE_BYTES,
} from "../../daemon/api/protocol.ts";
import {
  joinStreams,
  receiveRelayMessage,
  RELAY_ANSWER,
  RELAY_REQUEST,
  type RelayMode,
  sendRelayMessage,
} from "./relay_protocol.ts";
import { Tunnel } from "./tunnel.ts";

/** The dependencies of a relay. */
export interface RelayOptions {
  readonly mode: RelayMode;
  /** Connects to the member's daemon. */
  readonly dialer: Dialer;
  /** Connects to another address. Rejects with `GossipcheckError`. */
  readonly connect: (address: Address) => Promise<ByteStream>;
}

/** Serves a laptop until `stream` ends. */
export function serveRelay(stream: ByteStream, options: RelayOptions): Promise<void> {
  return new Tunnel(stream, { accept: (channel) => void serveChannel(channel, options) }).ended;
}

async function serveChannel(channel: ByteStream, options: RelayOptions): Promise<void> {
  const ended = new AbortController();
  try {
    const pass = await connectChannel(channel, options, ended.signal).catch(async (error) => {
      if (!(error instanceof GossipcheckError)) throw error;
      const { problem, reason } = error instanceof UnreachableError
        ? error
        : { problem: error.message, reason: undefined };
      await sendRelayMessage(channel, RELAY_ANSWER, { problem, reason });
      throw error;
    });
    await sendRelayMessage(channel, RELAY_ANSWER, {});
    await pass();
  } catch (error) {
    if (!(error instanceof GossipcheckError)) throw error;
  } finally {
    ended.abort();
    channel.close();
  }
}

/** Opens the connection that a channel asks for, until `signal` aborts. Resolves with the function that serves it. */
async function connectChannel(
  channel: ByteStream,
  { mode, dialer, connect }: RelayOptions,
  signal: AbortSignal,
): Promise<() => Promise<void>> {
  const { address } = await receiveRelayMessage(channel, RELAY_REQUEST);
  if (address !== undefined || mode === "token") {
    const stream = address ? await connect(address) : await dialer.connect(signal);
    signal.addEventListener("abort", () => stream.close());
    return () => joinStreams(channel, stream);
  }
  const { channel: daemon, daemon: { node, release, grant } } = await dialer.dial(signal);
  const { token, confinedTo } = await grant;
  return async () => {
    await answer(channel, "hello", {
      type: "hello",
      protocol: CLIENT_PROTOCOL_NAME,
      version: CLIENT_PROTOCOL_VERSION,
      // No proof depends on it.
      nonce: new Uint8Array(NONCE_BYTES),
      node,
      release,
    });
    await answer(channel, "proof", { type: "welcome", release, token, confinedTo });
    const laptop = new FrameChannel(channel, { self: "daemon" });
    await Promise.race([passFrames(laptop, daemon), passFrames(daemon, laptop)]);
  };
}

/** Waits for a message of the laptop's handshake, and answers it. */
async function answer(
  channel: ByteStream,
  expected: Handshake["type"],
  reply: Handshake,
): Promise<void> {
  const payload = await readFrame(channel, { maxBytes: CLIENT_HANDSHAKE_MAX_BYTES });
  if (payload === undefined || decodeHandshake(payload).type !== expected) {
    throw new WireError("unexpected", `gcheck has not sent its ${expected}`);
  }
  await channel.write(encodeFrame(encodeHandshake(reply)));
}

/** Ends with its source. A sink that has closed may still have sent its reason, so that is no error. */
async function passFrames(source: FrameChannel, sink: FrameChannel): Promise<void> {
  while (true) {
    const frame = await source.receive({ maxBytes: 2 * CLIENT_FRAME_MAX_BYTES });
    if (frame === undefined) return;
    await sink.send(frame).catch(() => {});
  }
}
