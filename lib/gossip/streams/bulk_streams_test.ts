import { assertEquals } from "@std/assert";
import { concat } from "@std/bytes";
import { BulkStreams } from "./bulk_streams.ts";

/** Two ends of a connection whose reads give at most `stepBytes`. */
function makeConnection(stepBytes: number) {
  const inboxes = [0, 1].map(() => ({ bytes: new Uint8Array(), wake() {} }));
  return inboxes.map((own, side) => ({
    async read(buffer: Uint8Array) {
      while (own.bytes.length === 0) {
        await new Promise((wake) => {
          own.wake = wake;
        });
      }
      const part = own.bytes.subarray(0, Math.min(stepBytes, buffer.length));
      buffer.set(part);
      own.bytes = own.bytes.subarray(part.length);
      return part.length;
    },
    write(bytes: Uint8Array) {
      const other = inboxes[1 - side];
      other.bytes = concat([other.bytes, bytes]);
      return Promise.resolve(other.wake());
    },
    close() {},
  }));
}

Deno.test("frames arrive whole and in order, however reads divide or join them", async () => {
  const contents = [0, 32, 32, 200_000, 1, 70_000, 70_000, 300_000, 5]
    .map((length, index) => new Uint8Array(length).fill(index + 1));
  for (const stepBytes of [23, 50_000, Infinity]) {
    const sent = stepBytes === 23 ? contents.slice(0, 3) : contents;
    const [near, far] = makeConnection(stepBytes);
    let answer;
    const streams = new BulkStreams({
      calls: {
        serve: (_, handler) => {
          answer = handler;
        },
        call: async () => ({ ok: true, response: await answer() }),
      },
      timers: { after: () => () => {} },
      random: { bytes: (length) => new Uint8Array(length) },
      connect: (_, message) => Promise.resolve(streams.adopt(far, message) && near),
    });
    streams.serve({}, () => Promise.resolve((channel) => channel.sendEach(7, sent)));
    const channel = await streams.open("peer", {}, {});
    for (const content of sent) {
      const { kind, data } = await channel.receive();
      assertEquals([kind, data.toHex() === content.toHex()], [7, true]);
    }
  }
});
