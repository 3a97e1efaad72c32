import { assert, assertEquals } from "@std/assert";
import { testId } from "../../tests/support/batches.ts";
import { MemoryNetwork } from "../../tests/support/memory_network.ts";
import { settle, VirtualTime } from "../../tests/support/virtual_time.ts";
import { StoreError } from "../errors.ts";
import type { DurableRecord, Peer } from "../gossip/types.ts";
import type { Recorded } from "../journal/batch_store.ts";
import { newSession } from "../link/header.ts";
import { Envelope } from "../wire/envelope.ts";
import { Drops } from "./drops.ts";
import { GossipHost } from "./gossip_host.ts";
import { StreamReader } from "../wire/stream_reader.ts";
import { readMessage } from "./stream_io.ts";

const AT = { host: "127.0.0.1", port: 7000 };
const RECORD: DurableRecord = { type: "cancelled", batchId: testId(1) };

const random = { next: () => 0.5, bytes: (length: number) => new Uint8Array(length) };
const envelope = new Envelope({ label: "", keyring: undefined, random, compress: false });

/** A host whose journal answers when the test says so, with what reaches the machine in its order. */
function bench(more: Partial<Peer> = {}) {
  const time = new VirtualTime();
  const network = new MemoryNetwork();
  const happened: string[] = [];
  const kept: { readonly record: unknown; readonly done: Recorded | undefined }[] = [];
  /** Each answers a ping over UDP. */
  const pings: (() => void)[] = [];
  const session = newSession(random);
  const peer = (name: string): Peer => ({
    ...{ name, address: AT, state: "alive", runsGossipcheck: true, tags: new Map(), session },
    ...more,
  });
  const host = new GossipHost({
    ...{ network, timers: time, clock: time, random, session },
    envelope,
    drops: new Drops({ log: { write: (_, event) => happened.push(event) }, timers: time }),
    peers: { self: peer("me"), peers: () => [], peer },
    members: {
      sendUserPacket: () => happened.push("packet") > 0,
      verify: (_, verified) =>
        pings.push(() => {
          more = {};
          verified();
        }),
      streamWorked() {},
      streamFailed() {},
    },
    machine: {
      fire: ({ type }) => happened.push(`timer ${type}`),
      sent: (id, ok) => happened.push(`sent ${id} ${ok}`),
      persisted: (token, failure) => happened.push(`persisted ${token} ${failure ?? "durable"}`),
      receive() {},
      receiveNotice() {},
      notice: () => undefined,
    },
    store: { keep: (record, done) => void kept.push({ record, done }) },
    onEvent: ({ type }) => happened.push(`event ${type}`),
    onSession() {},
  });
  return { host, time, network, happened, kept, pings };
}

Deno.test("the journal's answer to a record reaches the machine with the record's token", () => {
  const { host, happened, kept } = bench();
  host.persist(RECORD, 7);
  host.persist(RECORD, 8);
  assertEquals(kept.map(({ record }) => record), [RECORD, RECORD]);
  assertEquals(happened, []);
  kept[0]?.done?.(undefined);
  kept[1]?.done?.(new StoreError("the disk is full"));
  assertEquals(happened, ["persisted 7 durable", "persisted 8 the disk is full"]);
});

Deno.test("a record that the machine does not wait for is not waited for", () => {
  const { host, kept } = bench();
  host.persist(RECORD, undefined);
  assertEquals(kept, [{ record: RECORD, done: undefined }]);
});

Deno.test("sends, timers and events do not wait for the journal", async () => {
  const { host, happened, network, time } = bench();
  const listener = network.listenStreams(AT);
  host.persist(RECORD, 1);
  const to = { name: "n1", address: AT };
  host.send({ id: 1, to, message: new Uint8Array(10_000), timeoutMs: 1_000 });
  host.setTimer(5, { type: "expire", generation: 1 });
  host.emit({ type: "batch_expired", batchId: testId(1) });
  const stream = await listener.accept();
  assert(await stream?.read(new Uint8Array(100)) !== undefined);
  await time.pass(5);
  assertEquals(happened, ["event batch_expired", "timer expire"]);
  host.close();
  listener.close();
  stream?.close();
  await settle();
});

Deno.test("a peer that closes without an answer has refused the message, and sent nothing bad", async () => {
  const { host, time, network, happened } = bench();
  const listener = network.listenStreams(AT);
  const to = { name: "peer", address: AT };
  host.send({ id: 1, to, message: new Uint8Array(10_000), timeoutMs: 1_000 });
  const stream = await listener.accept();
  stream?.close();
  await time.pass(1);
  assertEquals(happened, ["sent 1 false"]);
  host.close();
  listener.close();
});

Deno.test("after close no answer of the journal reaches the machine", () => {
  const { host, happened, kept } = bench();
  host.persist(RECORD, 1);
  host.close();
  kept[0]?.done?.(undefined);
  assertEquals(happened, []);
});

Deno.test("an unverified member gets a message only after it has answered a ping with its number", async () => {
  for (const wrongBy of [0, 1]) {
    const { host, time, network, happened, pings } = bench({ unverified: true });
    const listener = network.listenStreams(AT);
    const received: string[] = [];
    const serve = async () => {
      for (let stream; (stream = await listener.accept()) !== undefined; stream.close()) {
        const message = await readMessage(stream, { reader: new StreamReader({ envelope }) });
        received.push(message!.type);
        if (message?.type !== "ping") continue;
        const ack = { sequence: message.sequence + wrongBy, payload: new Uint8Array() };
        await stream.write(envelope.sealStream({ type: "ack", ...ack }, { reply: true }));
      }
    };
    const served = serve();
    host.send({
      id: 1,
      to: { name: "n1", address: AT },
      message: Uint8Array.of(1),
      timeoutMs: 1_000,
    });
    await time.pass(299);
    assertEquals(received, [], "the ping over UDP has its time");
    await time.pass(1);
    assertEquals(received, wrongBy === 0 ? ["ping", "user"] : ["ping"]);
    assertEquals(happened, ["sent 1 false"]);
    pings[0]!();
    await settle();
    assertEquals(happened, ["sent 1 false"], "a late ack over UDP sends nothing again");
    host.close();
    listener.close();
    await served;
  }
});

Deno.test("an unverified member that answers over UDP gets the message in a packet, if that is in time", async () => {
  for (const [ms, expected] of [[100, "packet"], [101, "sent 1 false"]] as const) {
    const { host, time, happened, pings } = bench({ unverified: true });
    host.send({
      id: 1,
      to: { name: "n1", address: AT },
      message: Uint8Array.of(1),
      timeoutMs: 100,
    });
    await time.pass(ms);
    assertEquals(happened, []);
    pings[0]!();
    await settle();
    assertEquals(happened, [expected]);
    host.close();
  }
});
