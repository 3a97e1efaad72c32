import { assertEquals, assertRejects } from "@std/assert";
import { PipeStream } from "../../base/deno/process/pipe_stream.ts";
import { StreamError } from "../../base/errors.ts";
import { encodeFrame } from "../../daemon/api/frames.ts";
import { CHUNK_BYTES, Tunnel, WINDOW_BYTES } from "./tunnel.ts";

function makePipes() {
  const [up, down] = [new TransformStream(), new TransformStream()];
  return [new PipeStream(down.readable, up.writable), new PipeStream(up.readable, down.writable)];
}

/** A laptop's end, and a function that opens a channel and resolves with both of its ends. */
function makeTunnel() {
  const [near, far] = makePipes();
  const laptop = new Tunnel(near);
  let accept;
  const member = new Tunnel(far, { accept: (channel) => accept(channel) });
  const open = () =>
    new Promise((resolve) => {
      const channel = laptop.open();
      accept = (other) => resolve([channel, other]);
    });
  return { laptop, member, open };
}

async function readAll(channel) {
  const [buffer, chunks] = [new Uint8Array(50_000), []];
  for (let count = await channel.read(buffer); count; count = await channel.read(buffer)) {
    chunks.push(buffer.slice(0, count));
  }
  return await new Blob(chunks).bytes();
}

Deno.test("a channel that is not read blocks its writer, and no other channel", async () => {
  const { laptop, open } = makeTunnel();
  const [[slow, slowFar], [fast, fastFar]] = [await open(), await open()];
  const bytes = new Uint8Array(WINDOW_BYTES + 100_000).map((_, index) => index % 251);
  let isWritten = false;
  const writing = slow.write(bytes).then(() => {
    isWritten = true;
    slow.close();
  });
  await fast.write(Uint8Array.of(7));
  fast.close();
  assertEquals([await readAll(fastFar), isWritten], [Uint8Array.of(7), false]);
  assertEquals((await readAll(slowFar)).toHex() === bytes.toHex(), true);
  await writing;
  laptop.close();
});

Deno.test("the end of the tunnel ends the reads and writes of its channels", async () => {
  const { laptop, member, open } = makeTunnel();
  const [channel] = await open();
  const reading = readAll(channel);
  const writing = assertRejects(() => channel.write(new Uint8Array(2 * WINDOW_BYTES)), StreamError);
  member.close();
  await Promise.all([laptop.ended, writing]);
  assertEquals([await reading, await readAll(laptop.open())], [new Uint8Array(), new Uint8Array()]);
});

Deno.test("a member that breaks the rules ends the tunnel", async () => {
  const frame = (type, id, size = 0) =>
    encodeFrame(Uint8Array.of(type, 0, 0, 0, id), new Uint8Array(size));
  const flood = Array(WINDOW_BYTES / CHUNK_BYTES + 1).fill(frame(2, 0, CHUNK_BYTES));
  const mistakes = [[frame(1, 9)], [frame(9, 0)], [frame(3, 0)], [frame(2, 0)], [encodeFrame()]];
  for (const frames of [...mistakes, [frame(2, 0, CHUNK_BYTES + 1)], flood]) {
    const [near, far] = makePipes();
    const laptop = new Tunnel(near);
    const channel = laptop.open();
    for (const each of frames) far.write(each).catch(() => {});
    await laptop.ended;
    await assertRejects(() => channel.write(Uint8Array.of(1)), StreamError);
  }
});
