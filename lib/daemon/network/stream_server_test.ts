/** What goes over TCP between nodes, at both ends, in memory and virtual time. */
import type { NodeReference } from "../../base/address.ts";
import { assert, assertEquals, assertInstanceOf, assertStringIncludes } from "@std/assert";
import { MemoryNetwork } from "../../../tests/support/fakes/memory_network.ts";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { newSession } from "../../gossip/transport/header.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../../gossip/batches/settings.ts";
import type { Peer, PeerView } from "../../gossip/batches/types.ts";
import {
  DECOMPRESSION_WINDOW_MS,
  STREAM_DEADLINE_MS,
  STREAMS_MAX_BYTES,
  STREAMS_MAX_PER_HOST,
} from "../../base/limits.ts";
import type { ByteStream } from "../../base/platform/runtime.ts";
import type { Exchange } from "../../gossip/swim/types.ts";
import { Envelope } from "../../gossip/wire/envelope.ts";
import { Keyring } from "../../gossip/wire/keyring.ts";
import type { StreamMessage } from "../../gossip/wire/messages.ts";
import { Drops } from "./drops.ts";
import { DisseminationHost } from "./dissemination_host.ts";
import { StreamServer } from "./stream_server.ts";
import { SwimHost } from "./swim_host.ts";

const AT = { host: "127.0.0.1", port: 7000 };
const PING: StreamMessage = { type: "ping", sequence: 7, targetName: "a" };
const ACK: StreamMessage = { type: "ack", sequence: 7, payload: new Uint8Array() };
const log = { write() {} };
const random = { next: () => 0.5, bytes: (length: number) => new Uint8Array(length) };

/** A server that acks pings and takes what its gossip host does, on a network of its own. */
function bench(options: { bufferBytes?: number; key?: Uint8Array; label?: string } = {}) {
  const envelope = envelopeWith(options.key, { label: options.label ?? "" });
  const network = new MemoryNetwork({ bufferBytes: options.bufferBytes ?? 1000 });
  const time = new VirtualTime();
  const received: StreamMessage[] = [];
  const drops = new Drops({ log, timers: time });
  const peer = gossipEnd("peer", { envelope, network, time, drops });
  const server = new StreamServer({
    listener: network.listenStreams(AT),
    envelope,
    timers: time,
    drops,
    onMessage: (from, message) => {
      received.push(message);
      if (message.type === "user") {
        return peer.host.receiveStream(from, message.payload);
      }
      return message.type === "ping" ? envelope.sealStream(ACK) : undefined;
    },
  });
  const running = server.run();
  const close = async () => {
    server.close();
    await running;
  };
  const reasons = () => Object.fromEntries([...drops.counts()].filter(([, count]) => count > 0));
  return { envelope, network, time, drops, received, peer, reasons, close };
}

type Bench = ReturnType<typeof bench>;

function envelopeWith(
  key: Uint8Array | undefined,
  { label = "", compress = false } = {},
): Envelope {
  const keyring = key && new Keyring({ keys: [key] });
  return new Envelope({ label, keyring, random, compress });
}

/** Everybody's session. */
const SESSIONS = new Map(
  ["me", "peer", "deaf"].map((name, index) => [
    name,
    newSession({ bytes: (length) => new Uint8Array(length).fill(index) }),
  ]),
);

function peersOf(self: string): PeerView {
  const peerOf = (name: string): Peer => ({
    name,
    address: AT,
    state: "alive",
    runsGossipcheck: true,
    tags: new Map(),
    ...(SESSIONS.has(name) ? { session: SESSIONS.get(name)! } : {}),
  });
  return { self: peerOf(self), peers: () => [], peer: peerOf };
}

/** What both ends of the gossip between nodes share. */
interface GossipSetting {
  readonly envelope: Envelope;
  readonly network: MemoryNetwork;
  readonly time: VirtualTime;
  readonly drops: Drops;
}

/** One end. */
function gossipEnd(name: string, { envelope, network, time, drops }: GossipSetting) {
  const sent: [number, boolean][] = [];
  const reachable: [string, boolean][] = [];
  const taken: [string, Uint8Array][] = [];
  const packets: [string, Uint8Array][] = [];
  const host = new DisseminationHost({
    network,
    timers: time,
    envelope,
    drops,
    random,
    settings: { ...DEFAULT_GOSSIP_SETTINGS, sendTimeoutMs: 1_000 },
    clock: time,
    peers: peersOf(name),
    session: SESSIONS.get(name)!,
    members: {
      verify() {},
      sendUserPacket: (to, payload) => packets.push([to, payload]) > 0,
      streamWorked: (to) => void reachable.push([to, true]),
      streamFailed: (to) => void reachable.push([to, false]),
    },
    store: { keep() {} },
    onEvent: () => {},
    onSession: () => {},
  });
  host.dissemination.receive = (message, from) => void taken.push([from!, message]);
  const send = (id: number, to: NodeReference, message: Uint8Array) =>
    host.transport.send({ to, message, done: (ok) => sent.push([id, ok]) });
  return { host, send, sent, reachable, taken, packets };
}

function swimHost({ network, time, envelope }: Bench) {
  const calls: [Exchange, StreamMessage | string][] = [];
  const socket = {
    local: AT,
    send() {},
    receive: () => Promise.resolve(undefined),
    close() {},
  };
  const host = new SwimHost({
    socket,
    network,
    timers: time,
    envelope,
    machine: {
      fire() {},
      receiveReply: (exchange, message) => void calls.push([exchange, message]),
      exchangeFailed: (exchange, reason) => void calls.push([exchange, reason]),
    },
    onEvent: () => {},
  });
  return { host, calls };
}

const PEER: NodeReference = { name: "peer", address: AT };
const EXCHANGE: Exchange = { id: 1, purpose: "ping", to: AT };

async function connect(network: MemoryNetwork): Promise<ByteStream> {
  return await network.connect(AT, { timeoutMs: 1000 });
}

Deno.test("an exchange brings its one reply", async () => {
  const setting = bench();
  const { host, calls } = swimHost(setting);
  host.openExchange(EXCHANGE, setting.envelope.sealStream(PING), 500);
  assertEquals(calls, [], "never from inside the call");
  await setting.time.pass(0);
  assertEquals(calls, [[EXCHANGE, ACK]]);
  await setting.close();
});

Deno.test("an exchange that is refused, unanswered or late fails once, with a reason", async () => {
  const setting = bench();
  const { host, calls } = swimHost(setting);
  const nowhere = { ...EXCHANGE, id: 2, to: { ...AT, port: 1 } };
  host.openExchange(nowhere, new Uint8Array(1), 500);
  await settle();
  const silent = setting.network.listenStreams({ ...AT, port: 7001 });
  const late = { ...EXCHANGE, id: 3, to: silent.local };
  host.openExchange(late, new Uint8Array(5000), 500);
  await setting.time.pass(499);
  assertEquals(calls.map(([{ id }]) => id), [2]);
  await setting.time.pass(1);
  assertEquals(calls.map(([{ id }]) => id), [2, 3]);
  assertStringIncludes(String(calls[1]?.[1]), "within 500 ms");
  await setting.close();
});

Deno.test("a send is done when the peer has taken it and closed", async () => {
  const setting = bench();
  const { send, sent, reachable } = gossipEnd("me", setting);
  const message = new Uint8Array(10_000).fill(3);
  send(1, PEER, message);
  assertEquals(sent, []);
  await setting.time.pass(0);
  assertEquals([sent, reachable], [[[1, true]], [["peer", true]]]);
  assertEquals(setting.peer.taken, [["me", message]]);
  await setting.close();
});

Deno.test("with a label the message has it and the reply has not", async () => {
  const setting = bench({ label: "blue" });
  const { send, sent } = gossipEnd("me", setting);
  send(1, PEER, new Uint8Array(10_000));
  await setting.time.pass(0);
  assertEquals([sent, setting.peer.taken.length, setting.reasons()], [[[1, true]], 1, {}]);
  await setting.close();
});

Deno.test("a peer that takes no bytes, or takes them and says nothing, fails its own send alone", async () => {
  const setting = bench();
  const { send, sent, packets } = gossipEnd("me", setting);
  const deaf = {
    name: "deaf",
    address: setting.network.listenStreams({ ...AT, port: 7001 }).local,
  };
  send(1, deaf, new Uint8Array(50_000));
  send(2, deaf, new Uint8Array(10));
  send(3, PEER, new Uint8Array(50_000));
  await setting.time.pass(0);
  assertEquals(sent, [[3, true]]);
  await setting.time.pass(1000);
  // Streams failed, so packets have their turn, and nobody answers those either.
  assertEquals(sent, [[3, true]]);
  assertEquals([...new Set(packets.map(([to]) => to))], ["deaf"]);
  await setting.time.pass(7000);
  assertEquals(sent.toSorted(), [[1, false], [2, false], [3, true]]);
  await setting.close();
});

Deno.test("a message that was captured and comes again is not taken, not answered, and counted", async () => {
  const setting = bench();
  const { send } = gossipEnd("me", setting);
  send(1, PEER, new Uint8Array(10_000));
  await setting.time.pass(0);
  const [captured] = setting.received;
  const again = await connect(setting.network);
  await again.write(setting.envelope.sealStream(captured!));
  assertEquals(await again.read(new Uint8Array(1)), undefined);
  assertEquals([setting.peer.taken.length, setting.reasons()], [1, { replayed: 1 }]);
  await setting.close();
});

Deno.test("after close nothing is called back", async () => {
  const setting = bench();
  const swim = swimHost(setting);
  const gossip = gossipEnd("me", setting);
  swim.host.openExchange(EXCHANGE, setting.envelope.sealStream(PING), 500);
  gossip.send(1, PEER, new Uint8Array(1));
  swim.host.close();
  gossip.host.close();
  swim.host.setTimer(1, { type: "probe", generation: 1 });
  await setting.time.pass(1000);
  assertEquals([swim.calls, gossip.sent], [[], []]);
  await setting.close();
});

Deno.test("bad bytes close their connection, are counted, and reach no machine", async () => {
  const setting = bench();
  const bad = await connect(setting.network);
  await bad.write(new Uint8Array([99, 1, 2, 3]));
  assertEquals(await bad.read(new Uint8Array(1)), undefined);
  assertEquals(setting.reasons(), { unknown_type: 1 });
  assertEquals(setting.received, []);
  await setting.close();
});

Deno.test("no key, a wrong key and noise: the connection closes at once, without a byte", async () => {
  const setting = bench({ key: new Uint8Array(32).fill(1) });
  const message: StreamMessage = { type: "user", payload: new Uint8Array(100) };
  const wrong = envelopeWith(new Uint8Array(32).fill(2)).sealStream(message);
  const sayings: [string, Uint8Array][] = [
    ["not_encrypted", envelopeWith(undefined).sealStream(message)],
    ["not_encrypted", envelopeWith(undefined).sealStream(PING)],
    ["not_encrypted", new Uint8Array(wrong.length).fill(99)],
    ["not_decryptable", wrong],
    ["not_decryptable", wrong.map((byte, index) => index < 6 ? byte : byte ^ 5)],
  ];
  const counts: Record<string, number> = {};
  for (const [reason, bytes] of sayings) {
    const stream = await connect(setting.network);
    await stream.write(bytes);
    assertEquals(await stream.read(new Uint8Array(1)), undefined, reason);
    counts[reason] = (counts[reason] ?? 0) + 1;
    assertEquals([setting.time.nowMs(), setting.reasons()], [0, counts]);
  }
  const friend = await connect(setting.network);
  await friend.write(setting.envelope.sealStream(PING));
  assert(await friend.read(new Uint8Array(1)) !== undefined);
  await setting.close();
});

Deno.test("a message byte by byte is a message; a connection without a word is nothing", async () => {
  const setting = bench();
  const check = await connect(setting.network);
  check.close();
  const slow = await connect(setting.network);
  for (const byte of setting.envelope.sealStream(PING)) {
    await slow.write(new Uint8Array([byte]));
    await settle();
  }
  const buffer = new Uint8Array(100);
  const count = await slow.read(buffer);
  assertEquals(buffer.subarray(0, count), setting.envelope.sealStream(ACK));
  assertEquals([setting.received.length, setting.reasons()], [1, {}]);
  await setting.close();
});

Deno.test("a connection that ends within a message is counted", async () => {
  const setting = bench();
  const cut = await connect(setting.network);
  await cut.write(setting.envelope.sealStream(PING).subarray(0, -1));
  cut.close();
  await settle();
  assertEquals([setting.received.length, setting.reasons()], [0, { truncated: 1 }]);
  await setting.close();
});

Deno.test("a connection that dribbles is closed at the deadline", async () => {
  const setting = bench();
  const slow = await connect(setting.network);
  const bytes = setting.envelope.sealStream({ type: "user", payload: new Uint8Array(100) });
  for (let index = 0; index < 9; index++) {
    await slow.write(bytes.subarray(index, index + 1));
    await setting.time.pass(STREAM_DEADLINE_MS / 10);
  }
  assertEquals(setting.reasons(), {});
  await setting.time.pass(STREAM_DEADLINE_MS / 10);
  assertEquals(setting.reasons(), { timed_out: 1 });
  assertInstanceOf(await slow.write(new Uint8Array(1)).catch((error) => error), Error);
  await setting.close();
});

Deno.test("one host has so many connections, and its oldest silent one makes room for its next", async () => {
  const setting = bench();
  const open = await Promise.all(
    Array.from({ length: STREAMS_MAX_PER_HOST }, () => connect(setting.network)),
  );
  await settle();
  const next = await connect(setting.network);
  assertEquals(await open[0]?.read(new Uint8Array(1)), undefined);
  assertEquals(setting.reasons(), { too_many: 1 });
  for (const stream of [next, open[1]]) {
    await stream?.write(setting.envelope.sealStream(PING));
    assert(await stream?.read(new Uint8Array(1)) !== undefined);
  }
  await setting.close();
});

Deno.test("unfinished messages take so much memory in all, and the oldest large one is given up", async () => {
  const setting = bench({ bufferBytes: STREAMS_MAX_BYTES });
  const payload = new Uint8Array(STREAMS_MAX_BYTES / 5);
  const whole = setting.envelope.sealStream({ type: "user", payload });
  const [small, ...large] = await Promise.all([..."123456"].map(() => connect(setting.network)));
  await small?.write(whole.subarray(0, 1000));
  for (const stream of large) {
    await stream.write(whole.subarray(0, -1));
    await settle();
  }
  assertEquals(setting.reasons(), { too_many: 1 });
  assertEquals(await large[0]?.read(new Uint8Array(1)), undefined);
  await small?.write(whole.subarray(1000));
  await large[1]?.write(whole.subarray(-1));
  await settle();
  assertEquals(setting.received.length, 2);
  await setting.close();
});

Deno.test("the limit for unfinished messages is exact, also after others have come", async () => {
  const setting = bench({ bufferBytes: STREAMS_MAX_BYTES });
  const [before, last, ...full] = await Promise.all(
    [..."123456"].map(() => connect(setting.network)),
  );
  await before?.write(setting.envelope.sealStream(PING));
  const payload = new Uint8Array(STREAMS_MAX_BYTES / 5);
  const bytes = setting.envelope.sealStream({ type: "user", payload }).subarray(0, -1);
  for (const stream of full) await stream.write(bytes);
  const length = STREAMS_MAX_BYTES - full.length * bytes.length;
  await last?.write(bytes.subarray(0, length));
  await settle();
  assertEquals(setting.reasons(), {});
  await last?.write(bytes.subarray(length, length + 1));
  await settle();
  assertEquals(setting.reasons(), { too_many: 1 });
  await setting.close();
});

Deno.test("compressed messages together take so much memory in ten seconds", async () => {
  const setting = bench({ bufferBytes: 100_000 });
  const message = { type: "user", payload: new Uint8Array(7 * 2 ** 20) } as const;
  const compressing = envelopeWith(undefined, { compress: true });
  const sealed = compressing.sealStream(message, { compress: true });
  assert(sealed.length < 100_000);
  const send = async () => {
    const stream = await connect(setting.network);
    await stream.write(sealed);
    await settle();
    stream.close();
  };
  for (let count = 0; count < 8; count++) await send();
  assertEquals(setting.received.length, 5);
  assertEquals(setting.reasons()["too_many"], 3);
  await setting.time.pass(DECOMPRESSION_WINDOW_MS);
  await send();
  assertEquals(setting.received.length, 6);
  await setting.close();
});
