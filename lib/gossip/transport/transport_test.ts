import { assertEquals } from "@std/assert";
import { Schedule, SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { decodeLinkHeader, encodeLinkHeader } from "./header.ts";
import { encodeFragmentAck } from "./fragments.ts";
import type { OutgoingMessage } from "./send_queue.ts";
import { Transport } from "./transport.ts";
import type { LinkPeer } from "./types.ts";

const TO = { name: "b", address: { host: "10.0.0.2", port: 3505 } };
const [OWN_SESSION, PEER_SESSION] = ["a".repeat(16), "b".repeat(16)];

/** The transport of `a`, whose messages begin with their version, and what it does in its order. */
function bench(changes: Partial<LinkPeer> = {}) {
  const schedule = new Schedule();
  const happened: string[] = [];
  const verifications: ((over: "udp" | "tcp" | undefined) => void)[] = [];
  const nowMs = () => schedule.nowMs;
  const transport = new Transport({
    peers: {
      self: { name: "a" },
      peer: () => ({ state: "alive", session: PEER_SESSION, ...changes }),
    },
    session: OWN_SESSION,
    settings: {
      sendTimeoutMs: 10_000,
      maxSends: 16,
      maxSendsPerPeer: 16,
      maxSendBytes: Infinity,
      maxSendBytesPerPeer: Infinity,
      maxQueuedSends: 16,
      maxQueuedBytes: Infinity,
    },
    members: {
      sendUserPacket: (_, payload) => happened.push(decodeLinkHeader(payload).header.kind),
      verify: (_, done) => verifications.push(done),
      streamWorked() {},
      streamFailed() {},
    },
    timers: schedule,
    clock: { nowMs, wallMs: nowMs },
    random: new SeededRandom(1),
    packetRoomBytes: () => 1_350,
    versionOf: (message) => message[0]!,
    openStream: () => {
      happened.push("stream");
      return () => happened.push("closed");
    },
    deliver() {},
    drop() {},
    sessionChanged() {},
  });
  const send = (more: Partial<OutgoingMessage> = {}) =>
    transport.send({
      to: TO,
      message: Uint8Array.of(3),
      done: (ok) => happened.push(`done ${ok}`),
      ...more,
    });
  const acknowledge = (sequence: number) => {
    const sessions = { toSession: OWN_SESSION, fromSession: PEER_SESSION };
    const header = encodeLinkHeader({ kind: "fragment_ack", from: "b", sequence, ...sessions });
    transport.receivePacket(TO.address, Uint8Array.of(...header, ...encodeFragmentAck("complete")));
  };
  return { transport, schedule, happened, verifications, send, acknowledge };
}

Deno.test("a member is sent a message only if it publishes that it reads its version", () => {
  const cases = [
    [{}, 3, true],
    [{}, 4, false],
    [{ protocol: 3 }, 4, false],
    [{ protocol: 5 }, 4, true],
  ] as const;
  for (const [peer, version, isSent] of cases) {
    const { transport, schedule, happened, send } = bench(peer);
    const message = Uint8Array.of(version);
    assertEquals(transport.sendDatagram("b", message), isSent);
    send({ message });
    schedule.pass(1);
    assertEquals(happened, isSent ? ["datagram", "fragment"] : ["done false"]);
  }
});

Deno.test("a member is sent no kind of link message that it cannot read", () => {
  const { transport, schedule, happened, send } = bench({ protocol: 2 });
  const message = Uint8Array.of(2);
  assertEquals(transport.sendDatagram("b", message), false);
  assertEquals(transport.notice("b", 100, () => message), undefined);
  send({ message });
  schedule.pass(1);
  assertEquals(happened, ["done false"]);
});

Deno.test("an unverified member gets a message the way that it has answered, and none if it has not", () => {
  const cases = [
    ["udp", 0, "fragment"],
    ["tcp", 0, "stream"],
    [undefined, 0, "done false"],
    ["udp", 10_001, "done false"],
  ] as const;
  for (const [over, afterMs, expected] of cases) {
    const peer = { unverified: true };
    const { schedule, happened, verifications, send } = bench(peer);
    send();
    schedule.pass(afterMs);
    assertEquals(happened, []);
    peer.unverified = over === undefined;
    verifications[0]!(over);
    assertEquals(happened, [expected]);
  }
});

Deno.test("an answer does not count for another unverified member that has taken the name meanwhile", () => {
  const { happened, verifications, send } = bench({ unverified: true });
  send();
  verifications[0]!("udp");
  assertEquals(happened, ["done false"]);
});

Deno.test("a small message is overdue after two retransmission timeouts, unless it is acknowledged", () => {
  const { schedule, happened, send, acknowledge } = bench();
  const overdue = () => happened.push("overdue");
  send({ overdue });
  schedule.pass(199);
  assertEquals(happened.splice(0), ["fragment", "fragment"]);
  schedule.pass(1);
  acknowledge(1);
  assertEquals(happened.splice(0), ["overdue", "done true"]);
  send({ overdue });
  acknowledge(2);
  send({ overdue, message: new Uint8Array(10_000) });
  schedule.pass(5_000);
  assertEquals(happened, ["fragment", "done true", "stream"]);
});

Deno.test("a member that was never measured has the timeout of all members, at least 100 ms", () => {
  for (const [roundTripMs, own, other] of [[1, 60, 100], [90, 270, 270]] as const) {
    const { transport, schedule, send, acknowledge } = bench();
    send();
    schedule.pass(roundTripMs);
    acknowledge(1);
    const found = [transport.roundTripMs, transport.timeoutMs("b"), transport.timeoutMs("c")];
    assertEquals(found, [roundTripMs, own, other]);
  }
});

Deno.test("a distant member is measured after a few messages, and then gets each one once", () => {
  const { schedule, happened, send, acknowledge } = bench();
  const packets = [1, 2, 3, 4, 5, 6].map((sequence) => {
    send();
    schedule.pass(300);
    acknowledge(sequence);
    return happened.splice(0).length - 1;
  });
  assertEquals(packets.slice(-2), [1, 1]);
});

Deno.test("a withdrawn message is sent no more, in packets, on a stream or after a verification", () => {
  const large = new Uint8Array(9_000).fill(3);
  const cases = [
    [{}, {}, ["fragment", "dropped"]],
    [{}, { message: large }, ["stream", "closed", "dropped"]],
    [{ unverified: true }, {}, ["dropped"]],
  ];
  for (const [peer, message, expected] of cases) {
    const { transport, schedule, happened, verifications, send } = bench(peer);
    let isAbandoned = false;
    const note = (what: string) => () => happened.push(what);
    send({
      ...message,
      isAbandoned: () => isAbandoned,
      dropped: note("dropped"),
      overdue: note("overdue"),
    });
    transport.withdrawAbandoned();
    assertEquals(transport.pending, 1);
    isAbandoned = true;
    transport.withdrawAbandoned();
    peer.unverified = false;
    verifications[0]?.("udp");
    schedule.pass(60_000);
    assertEquals([happened, transport.pending], [expected, 0]);
  }
});
