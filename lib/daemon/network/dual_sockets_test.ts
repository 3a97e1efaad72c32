import { assertEquals } from "@std/assert";
import type { Address, Datagram, DatagramSocket } from "../../base/platform/runtime.ts";
import { DualDatagrams } from "./dual_sockets.ts";

/** A socket that gives what the test queues. */
class QueueSocket implements DatagramSocket {
  readonly local: Address;
  readonly sent: Address[] = [];
  receives = 0;
  readonly #queue: Datagram[] = [];
  #waiting: ((datagram: Datagram | undefined) => void) | undefined;
  #closed = false;

  constructor(host: string) {
    this.local = { host, port: 1 };
  }
  push(byte: number): void {
    const datagram = { from: this.local, bytes: Uint8Array.of(byte) };
    if (this.#waiting === undefined) this.#queue.push(datagram);
    else this.#waiting(datagram);
    this.#waiting = undefined;
  }
  send(to: Address): void {
    this.sent.push(to);
  }
  receive(): Promise<Datagram | undefined> {
    this.receives++;
    const next = this.#queue.shift();
    if (next !== undefined || this.#closed) return Promise.resolve(next);
    return new Promise((resolve) => {
      this.#waiting = resolve;
    });
  }
  close(): void {
    this.#closed = true;
    this.#waiting?.(undefined);
  }
}

Deno.test("datagrams of both sockets are received, each once and in order", async () => {
  const [ipv6, ipv4] = [new QueueSocket("::"), new QueueSocket("0.0.0.0")];
  const dual = new DualDatagrams({ ipv6, ipv4 });
  assertEquals(dual.local, ipv6.local);
  for (const byte of [1, 2, 3]) ipv4.push(byte);
  const received: number[] = [];
  const take = async () => received.push((await dual.receive())?.bytes[0] ?? -1);
  for (let count = 0; count < 3; count++) await take();
  const waiting = take();
  ipv6.push(4);
  await waiting;
  ipv6.push(5);
  ipv4.push(6);
  await take();
  await take();
  assertEquals(received.slice(0, 4), [1, 2, 3, 4]);
  assertEquals(received.slice(4).sort(), [5, 6]);
});

Deno.test("a silent socket is asked once, however much the other receives", async () => {
  const [ipv6, ipv4] = [new QueueSocket("::"), new QueueSocket("0.0.0.0")];
  const dual = new DualDatagrams({ ipv6, ipv4 });
  for (let count = 0; count < 1_000; count++) {
    ipv4.push(count % 256);
    await dual.receive();
  }
  assertEquals(ipv6.receives, 1);
});

Deno.test("an address is sent to by the socket of its family, and close ends a waiting receive", async () => {
  const [ipv6, ipv4] = [new QueueSocket("::"), new QueueSocket("0.0.0.0")];
  const dual = new DualDatagrams({ ipv6, ipv4 });
  const [one, two] = [{ host: "10.0.0.1", port: 1 }, { host: "fd00::1", port: 2 }];
  dual.send(one, new Uint8Array());
  dual.send(two, new Uint8Array());
  assertEquals([ipv4.sent, ipv6.sent], [[one], [two]]);
  const waiting = dual.receive();
  dual.close();
  assertEquals(await waiting, undefined);
  assertEquals(await dual.receive(), undefined);
});
