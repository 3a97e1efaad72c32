/** What a stranger's packets make a daemon send to somebody else. */
import { assert, assertEquals, assertGreater } from "@std/assert";
import type { Address } from "../../../../lib/base/platform/runtime.ts";
import { encodeMessage } from "../../../../lib/gossip/wire/codec.ts";
import { Envelope } from "../../../../lib/gossip/wire/envelope.ts";
import type { PacketMessage } from "../../../../lib/gossip/wire/messages.ts";
import { startCluster } from "../../../support/cluster.ts";
import { SeededRandom } from "../../../sim/simulator/time.ts";

/** Longer than a daemon waits before it sends a nack or repeats an answer. */
const LISTEN_MS = 3_000;

/** A UDP socket that counts what it receives. */
class Socket implements Disposable {
  readonly #socket = Deno.listenDatagram({ hostname: "127.0.0.1", port: 0, transport: "udp" });
  /** Bytes received. */
  bytes = 0;

  constructor() {
    void this.#count();
  }

  get address(): Address {
    const { hostname, port } = this.#socket.addr as Deno.NetAddr;
    return { host: hostname, port };
  }

  async send(packet: Uint8Array, to: string): Promise<void> {
    const [hostname = "", port] = to.split(":");
    await this.#socket.send(packet, { hostname, port: Number(port), transport: "udp" });
  }

  async #count(): Promise<void> {
    for await (const [bytes] of this.#socket) this.bytes += bytes.length;
  }

  [Symbol.dispose](): void {
    this.#socket.close();
  }
}

Deno.test("a stranger's pings make a daemon send at most three times their bytes, and only back", async () => {
  await using cluster = await startCluster({ size: 2 });
  using attacker = new Socket();
  using victim = new Socket();
  const random = new SeededRandom("reflection");
  const envelope = new Envelope({ label: "", keyring: undefined, random, compress: false });
  const source = { name: "victim", address: victim.address };
  const all = (message: (index: number) => PacketMessage) =>
    envelope.sealPacket(Array.from({ length: 255 }, (_, index) => encodeMessage(message(index))));
  const packets = [
    all((sequence) => ({ type: "ping", sequence, targetName: "", source })),
    all((sequence) => ({
      type: "indirectPing",
      sequence,
      targetName: "victim",
      wantsNack: true,
      target: victim.address,
      source,
    })),
    all((index) => ({
      type: "suspect",
      name: cluster.origin.name,
      incarnation: 0,
      from: `${index}`,
    })),
  ];
  for (const packet of packets) await attacker.send(packet, cluster.origin.address);
  await new Promise((resolve) => setTimeout(resolve, LISTEN_MS));
  const sent = packets.reduce((sum, { length }) => sum + length, 0);
  assertEquals(victim.bytes, 0);
  assertGreater(attacker.bytes, 0);
  assert(attacker.bytes <= 3 * sent, `${attacker.bytes} bytes for ${sent}`);
});
