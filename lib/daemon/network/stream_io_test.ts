import { assertEquals, assertRejects } from "@std/assert";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { StreamError } from "../../base/errors.ts";
import type { ByteStream, Network } from "../../base/platform/runtime.ts";
import { Envelope } from "../../gossip/wire/envelope.ts";
import type { StreamMessage } from "../../gossip/wire/messages.ts";
import { StreamReader } from "../../gossip/wire/stream_reader.ts";
import { readMessage, withStream } from "./stream_io.ts";

const TO = { host: "192.0.2.1", port: 7 };
const random = { next: () => 0, bytes: (length: number) => new Uint8Array(length) };
const envelope = new Envelope({ label: "", keyring: undefined, random, compress: false });

/** A stream of these bytes, and the size of each read of it. */
function streamOf(bytes: Uint8Array, options: { mostPerRead?: number } = {}) {
  const { mostPerRead = Infinity } = options;
  const sizes: number[] = [];
  const state = { closed: false };
  let rest = bytes;
  const stream: ByteStream = {
    remote: TO,
    read(buffer) {
      sizes.push(buffer.length);
      const count = Math.min(rest.length, buffer.length, mostPerRead);
      buffer.set(rest.subarray(0, count));
      rest = rest.subarray(count);
      return Promise.resolve(count === 0 ? undefined : count);
    },
    write: () => Promise.resolve(),
    close: () => {
      state.closed = true;
    },
  };
  return { stream, sizes, state };
}

Deno.test("a message is read in chunks of 1 KiB, and of 64 KiB once one of them was filled", async () => {
  const message: StreamMessage = { type: "user", payload: new Uint8Array(100_000) };
  const bytes = envelope.sealStream(message);
  const counts: number[] = [];
  const fast = streamOf(bytes);
  const reader = new StreamReader({ envelope });
  const onRead = (count: number) => void counts.push(count);
  assertEquals(await readMessage(fast.stream, { reader, onRead }), message);
  assertEquals(fast.sizes, [1_024, 65_536, 65_536]);
  assertEquals(counts, [1_024, 65_536, bytes.length - 1_024 - 65_536]);
  const slow = streamOf(bytes.subarray(0, 3_000), { mostPerRead: 1_000 });
  const none = await readMessage(slow.stream, { reader: new StreamReader({ envelope }) });
  assertEquals([none, slow.sizes], [undefined, [1_024, 1_024, 1_024, 1_024]]);
});

/** A network whose connection opens when the test says so, and the timeouts that it was given. */
function dial(options: { connectTimeoutMs?: number } = {}) {
  const time = new VirtualTime();
  const timeouts: number[] = [];
  const opened = Promise.withResolvers<ByteStream>();
  const network = {
    connect: (_to: unknown, { timeoutMs }: { timeoutMs: number }) => {
      timeouts.push(timeoutMs);
      return opened.promise;
    },
  } as unknown as Network;
  const given = { network, timers: time, to: TO, timeoutMs: 1_000, ...options };
  return { given, opened, time, timeouts };
}

Deno.test("a connection is closed after its use, and has the shorter of its two timeouts to open", async () => {
  for (const [connectTimeoutMs, expected] of [[undefined, 1_000], [300, 300], [5_000, 1_000]]) {
    const { given, opened, time, timeouts } = dial(
      connectTimeoutMs === undefined ? {} : { connectTimeoutMs },
    );
    const { stream, state } = streamOf(new Uint8Array(0));
    opened.resolve(stream);
    assertEquals(await withStream(given, () => Promise.resolve(7)), 7);
    assertEquals([timeouts, state.closed, time.pending], [[expected], true, 0]);
  }
});

Deno.test("at the deadline the connection is closed, and the error says so", async () => {
  const { given, opened, time } = dial();
  const { stream, state } = streamOf(new Uint8Array(0));
  const use = Promise.withResolvers<void>();
  stream.close = () => {
    state.closed = true;
    use.reject(new StreamError("closed"));
  };
  opened.resolve(stream);
  const rejected = assertRejects(
    () => withStream(given, () => use.promise),
    StreamError,
    "192.0.2.1:7 (TCP) did not answer within 1000 ms",
  );
  await time.pass(999);
  assertEquals(state.closed, false);
  await time.pass(1);
  assertEquals(state.closed, true);
  await rejected;
});

Deno.test("a connection that opens after the deadline is closed unused", async () => {
  const { given, opened, time } = dial();
  let used = false;
  const use = () => {
    used = true;
    return Promise.resolve();
  };
  const rejected = assertRejects(
    () => withStream(given, use),
    StreamError,
    "did not answer within 1000 ms",
  );
  await time.pass(1_000);
  const { stream, state } = streamOf(new Uint8Array(0));
  opened.resolve(stream);
  await rejected;
  await settle();
  assertEquals([used, state.closed], [false, true]);
});

Deno.test("a message that is withdrawn, or late, is discarded with its connection", async () => {
  for (const end of ["withdrawn", "late", "sent"]) {
    const { given, opened, time } = dial();
    const { stream } = streamOf(new Uint8Array(0));
    const use = Promise.withResolvers<void>();
    const calls: string[] = [];
    stream.discardOnClose = () => void calls.push("discard");
    stream.close = () => {
      calls.push("close");
      use.resolve();
    };
    opened.resolve(stream);
    const withdrawal = new AbortController();
    const sending = withStream({ ...given, signal: withdrawal.signal }, () => use.promise);
    await settle();
    if (end === "withdrawn") withdrawal.abort();
    else if (end === "late") await time.pass(1_000);
    else use.resolve();
    await sending;
    assertEquals(calls[0], end === "sent" ? "close" : "discard", end);
  }
});
