/** What strangers can do to a cluster without a key who speak its protocol: their cost is bounded. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { NODE_PROTOCOL } from "../../../../lib/base/version.ts";
import { newSession } from "../../../../lib/gossip/transport/header.ts";
import { encodeMeta } from "../../../../lib/gossip/swim/meta.ts";
import { encodeMessage } from "../../../../lib/gossip/wire/codec.ts";
import { Envelope } from "../../../../lib/gossip/wire/envelope.ts";
import type { Alive, StreamMessage } from "../../../../lib/gossip/wire/messages.ts";
import { startCluster, type TestCluster } from "../../../support/cluster.ts";
import { residentBytes } from "../../../support/faults/storm.ts";
import { SeededRandom } from "../../../sim/simulator/time.ts";

const ignore = Deno.build.os !== "linux";
const random = new SeededRandom("strangers");
const envelope = new Envelope({ label: "", keyring: undefined, random, compress: true });

/** Members that one address may invent, and the two that exist. */
const MEMBERS_MAX = 1_024 + 2;
/** What one message may take decompressed, and as much garbage. */
const MEMORY_MAX_BYTES = 150 * 2 ** 20;

/** A member that does not exist, at an address of its own where nobody listens. */
function invented(index: number): Alive {
  const host = `127.${1 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}`;
  return {
    type: "alive",
    name: `ghost-${index}`,
    address: { host, port: 9 },
    incarnation: 1,
    ...{
      meta: encodeMeta(new Map(), { session: newSession(random), protocol: NODE_PROTOCOL }),
      versions: [1, 5, 5, 0, 5, 0],
    },
  };
}

/** Sends `count` alive messages in packets, as fast as the daemon reads them. */
async function invent(cluster: TestCluster, count: number): Promise<void> {
  const [hostname = "", port] = cluster.origin.address.split(":");
  const to = { transport: "udp", hostname, port: Number(port) } as const;
  const socket = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port: 0 });
  using _closing = { [Symbol.dispose]: () => socket.close() };
  for (let index = 0; index < count;) {
    const parts = Array.from({ length: 8 }, () => encodeMessage(invented(index++)));
    await socket.send(envelope.sealPacket(parts), to);
    if (index % 400 !== 0) continue;
    const ping = encodeMessage({ type: "ping", sequence: index, targetName: "n00" });
    await socket.send(envelope.sealPacket([ping]), to);
    await socket.receive();
  }
}

/** Sends a message on a stream, and reads until the daemon closes it. */
async function sendStream(cluster: TestCluster, bytes: Uint8Array): Promise<void> {
  const [hostname = "", port] = cluster.origin.address.split(":");
  using stream = await Deno.connect({ hostname, port: Number(port) });
  try {
    for (let at = 0; at < bytes.length;) at += await stream.write(bytes.subarray(at));
    while (await stream.read(new Uint8Array(65_536)) !== null);
  } catch {
    // The daemon closed the connection early.
  }
}

Deno.test(
  { name: "strangers without a key cost bounded memory, and stop no batch", ignore },
  async (test) => {
    await using cluster = await startCluster({ size: 2 });
    const { origin } = cluster;
    // Until the first one has pinged the second one.
    await cluster.check(cluster.writeStampCheck());
    const before = residentBytes(origin.pid);
    let most = before;
    const timer = setInterval(() => {
      most = Math.max(most, residentBytes(origin.pid));
    }, 20);
    using _watch = { [Symbol.dispose]: () => clearInterval(timer) };

    await test.step("messages of 30 KB that are 38 MB decompressed", async () => {
      const message: StreamMessage = {
        type: "pushPull",
        join: false,
        nodes: [],
        userState: new Uint8Array(38_000_000),
      };
      const bytes = envelope.sealStream(message, { compress: true });
      assertLess(bytes.length, 40_000);
      await Promise.all(Array.from({ length: 40 }, () => sendStream(cluster, bytes)));
      assertLess(most - before, MEMORY_MAX_BYTES);
    });

    await test.step("20,000 members that do not exist", async () => {
      await invent(cluster, 20_000);
      const nodes = Array.from({ length: 3_000 }, (_, index) => {
        return { ...invented(100_000 + index), state: "alive" } as const;
      });
      const pushPull = {
        type: "pushPull",
        join: false,
        nodes,
        userState: new Uint8Array(),
      } as const;
      await sendStream(cluster, envelope.sealStream(pushPull, { compress: false }));
      const members = await origin.members();
      assert(members.size > 500 && members.size <= MEMBERS_MAX, `${members.size} members`);
      for (const name of cluster.names) assertEquals(members.get(name)?.state, "alive");
      assertLess(most - before, MEMORY_MAX_BYTES);

      const since = cluster.stamps().length;
      const file = cluster.writeStampCheck();
      const sent = await origin.gcheck([`-file=${file}`, "-no-wait", "-output=json", "check"]);
      const { batch } = JSON.parse(sent.stdout);
      const reached = await cluster.results(
        batch,
        ({ states }) => assertEquals(states["done"], cluster.names),
      );
      assertEquals(reached.result("n01", "stamp")?.action?.code, 0);
      assertEquals(cluster.stamps().length, since + 2);
    });
  },
);
