/**
 * One TCP connection to another node from its opening to its end, and reading one message from one.
 * @module
 */
import { formatAddress } from "../../base/address.ts";
import { StreamError } from "../../base/errors.ts";
import type { Address, ByteStream, Network, Timers } from "../../base/platform/runtime.ts";
import type { StreamReader } from "../../gossip/wire/stream_reader.ts";
import type { StreamMessage } from "../../gossip/wire/messages.ts";

/** Size of the first read: most messages fit into it. */
const FIRST_READ_BYTES = 1024;
/** Size of later reads, for a sender that filled the first one. */
const LATER_READ_BYTES = 65_536;

/** A connection to open. */
export interface Dial {
  readonly network: Network;
  readonly timers: Timers;
  readonly to: Address;
  /** Deadline from the call to the end of `use`. */
  readonly timeoutMs: number;
  /** Deadline until the connection is open. Default: `timeoutMs`. */
  readonly connectTimeoutMs?: number;
  /**
   * Withdraws what `use` sends: resets the connection, as the deadline then does too. If that is not open yet,
   * `use` is not called.
   */
  readonly signal?: AbortSignal;
}

/**
 * Opens a connection, calls `use` with it, and closes it when `use` has ended or at the deadline.
 * Rejects with `StreamError`, or with what `use` rejects with.
 */
export async function withStream<T>(
  { network, timers, to, timeoutMs, connectTimeoutMs = timeoutMs, signal }: Dial,
  use: (stream: ByteStream) => Promise<T>,
): Promise<T> {
  let late = false;
  let stream: ByteStream | undefined;
  const giveUp = (): void => {
    // Otherwise the kernel would deliver the message when the network returns, and nobody could withdraw it.
    if (signal !== undefined) stream?.discardOnClose?.();
    stream?.close();
  };
  const cancel = timers.after(timeoutMs, () => {
    late = true;
    giveUp();
  });
  signal?.addEventListener("abort", giveUp);
  try {
    stream = await network.connect(to, { timeoutMs: Math.min(connectTimeoutMs, timeoutMs) });
    if (late) throw new StreamError("connected after the deadline");
    if (signal?.aborted) throw new StreamError("the message was withdrawn");
    return await use(stream);
  } catch (error) {
    if (!late) throw error;
    throw new StreamError(
      `${formatAddress(to)} (TCP) did not answer within ${Math.round(timeoutMs)} ms`,
      { cause: error },
    );
  } finally {
    cancel();
    stream?.close();
  }
}

/** How a message is read. */
export interface ReadOptions {
  readonly reader: StreamReader;
  /** Called with the number of bytes of each read. */
  readonly onRead?: (count: number) => void;
}

/**
 * Reads one message; `undefined` if the stream ended before a whole one. Rejects with `StreamError`
 * and `WireError`.
 */
export async function readMessage(
  stream: ByteStream,
  { reader, onRead }: ReadOptions,
): Promise<StreamMessage | undefined> {
  let buffer = new Uint8Array(FIRST_READ_BYTES);
  for (;;) {
    const count = await stream.read(buffer);
    if (count === undefined) return undefined;
    onRead?.(count);
    reader.push(buffer.subarray(0, count));
    const message = reader.take();
    if (message !== undefined) return message;
    if (count === FIRST_READ_BYTES) buffer = new Uint8Array(LATER_READ_BYTES);
  }
}
