/** Sockets on the loopback interface. */
import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { AddressError, StreamError } from "../../errors.ts";
import type { ByteStream } from "../../platform/runtime.ts";
import { DenoNetwork } from "./network.ts";

const NETWORK = new DenoNetwork();
const TEXT = new TextEncoder();

/** An address with a port that nothing listens on. */
function closedPort(): { host: string; port: number } {
  const listener = NETWORK.listenStreams({ host: "127.0.0.1", port: 0 });
  listener.close();
  return { ...listener.local };
}

Deno.test("datagrams go between sockets, also from IPv4 to one of all interfaces", async () => {
  for (const [host, target] of [["127.0.0.1", "127.0.0.1"], ["::1", "::1"], ["::", "127.0.0.1"]]) {
    using cleanup = new DisposableStack();
    const open = (at: string) => {
      const socket = NETWORK.listenDatagrams({ host: at, port: 0 });
      cleanup.defer(() => socket.close());
      return socket;
    };
    const receiver = open(host!);
    const sender = open(target!);
    assertEquals(receiver.local.host, host);
    sender.send({ host: target!, port: receiver.local.port }, TEXT.encode("ping"));
    const ping = await receiver.receive();
    assertEquals(ping?.from, { host: target!, port: sender.local.port });
    assertEquals(new TextDecoder().decode(ping?.bytes), "ping");
    receiver.send(ping!.from, TEXT.encode("pong"));
    const pong = await sender.receive();
    assertEquals(new TextDecoder().decode(pong?.bytes), "pong");
  }
});

Deno.test("a datagram keeps its bytes when the next one comes, and may be of maximum size", async () => {
  using cleanup = new DisposableStack();
  const socket = NETWORK.listenDatagrams({ host: "127.0.0.1", port: 0 });
  cleanup.defer(() => socket.close());
  const large = new Uint8Array(65_507).fill(7);
  socket.send(socket.local, large);
  const first = await socket.receive();
  socket.send(socket.local, TEXT.encode("x"));
  await socket.receive();
  assertEquals(first?.bytes, large);
});

Deno.test("a closed socket receives nothing more and sends nothing; closing twice is no error", async () => {
  const socket = NETWORK.listenDatagrams({ host: "127.0.0.1", port: 0 });
  const waiting = socket.receive();
  socket.close();
  socket.close();
  assertEquals(await waiting, undefined);
  assertEquals(await socket.receive(), undefined);
  socket.send({ host: "127.0.0.1", port: 1 }, TEXT.encode("x"));
  const listener = NETWORK.listenStreams({ host: "127.0.0.1", port: 0 });
  const accepting = listener.accept();
  listener.close();
  listener.close();
  assertEquals(await accepting, undefined);
  assertEquals(await listener.accept(), undefined);
});

Deno.test("a stream carries all bytes both ways, and ends when the other end closes it", async () => {
  for (const host of ["127.0.0.1", "::1"]) {
    using cleanup = new DisposableStack();
    const listener = NETWORK.listenStreams({ host, port: 0 });
    cleanup.defer(() => listener.close());
    const accepting = listener.accept();
    const client = await NETWORK.connect(listener.local, { timeoutMs: 60_000 });
    const server = await accepting as ByteStream;
    cleanup.defer(() => client.close());
    cleanup.defer(() => server.close());
    assertEquals(client.remote, listener.local);
    assertEquals(server.remote.host, host);
    // Larger than the buffers of the kernel, so that one write takes only a part.
    const sent = Uint8Array.from({ length: 8_000_000 }, (_, index) => index % 251);
    const writing = client.write(sent).then(() => client.close());
    const received = new Uint8Array(sent.length + 1);
    let length = 0;
    while (true) {
      const count = await server.read(received.subarray(length));
      if (count === undefined) break;
      length += count;
    }
    await writing;
    assertEquals(length, sent.length);
    assert(received.subarray(0, length).every((byte, index) => byte === index % 251));
    const error = await assertRejects(() => client.read(new Uint8Array(1)), StreamError);
    assert(error.message.endsWith("(TCP): the connection was closed"), error.message);
    assert(error.message.startsWith("cannot read from "), error.message);
    await assertRejects(() => client.write(new Uint8Array(1)), StreamError, "cannot write to ");
  }
});

Deno.test("a connection that is refused or aborted is an error that says so", async () => {
  const to = closedPort();
  const refused = await assertRejects(
    () => NETWORK.connect(to, { timeoutMs: 60_000 }),
    StreamError,
  );
  const where = `cannot connect to 127.0.0.1:${to.port} (TCP)`;
  assertEquals(refused.message, `${where}: connection refused`);
  const aborted = await assertRejects(
    () => NETWORK.connect(to, { timeoutMs: 60_000, signal: AbortSignal.abort() }),
    StreamError,
  );
  assertEquals(aborted.message, `${where}: aborted`);
});

Deno.test("an address that cannot be listened on is an error that says why", () => {
  using cleanup = new DisposableStack();
  const stream = NETWORK.listenStreams({ host: "127.0.0.1", port: 0 });
  cleanup.defer(() => stream.close());
  const datagram = NETWORK.listenDatagrams({ host: "127.0.0.1", port: 0 });
  cleanup.defer(() => datagram.close());
  const used = "another program uses that port";
  assertEquals(
    assertThrows(() => NETWORK.listenStreams(stream.local), AddressError).message,
    `cannot listen on 127.0.0.1:${stream.local.port} (TCP): ${used}`,
  );
  assertEquals(
    assertThrows(() => NETWORK.listenDatagrams(datagram.local), AddressError).message,
    `cannot listen on 127.0.0.1:${datagram.local.port} (UDP): ${used}`,
  );
  const foreign = { host: "192.0.2.1", port: 0 };
  for (const listen of ["listenStreams", "listenDatagrams"] as const) {
    assertThrows(() => NETWORK[listen](foreign), AddressError, "this host has no such address");
  }
});

Deno.test("an IP address is its own resolution, localhost has one, and an unknown name an error", async () => {
  assertEquals(await NETWORK.resolve("192.0.2.7"), ["192.0.2.7"]);
  assertEquals(await NETWORK.resolve("2001:db8::7"), ["2001:db8::7"]);
  const local = await NETWORK.resolve("localhost");
  assert(local.length > 0 && local.every((address) => ["127.0.0.1", "::1"].includes(address)));
  assertEquals(new Set(local).size, local.length);
  // What cannot be a name never leaves this host.
  const error = await assertRejects(() => NETWORK.resolve("a..b"), AddressError);
  assertEquals(error.message, 'cannot resolve the name "a..b": no such name');
  assert(NETWORK.interfaceAddresses().includes("127.0.0.1"));
});

Deno.test("a busy listener lets 600 connections wait, more than the default of Deno", async () => {
  using cleanup = new DisposableStack();
  const listener = NETWORK.listenStreams({ host: "127.0.0.1", port: 0 });
  cleanup.defer(() => listener.close());
  for (let count = 0; count < 600; count++) {
    // It stays in the queue. Without room there, this rejects.
    (await NETWORK.connect(listener.local, { timeoutMs: 20_000 })).close();
  }
});
