import { assertEquals } from "@std/assert";
import { peerOf, referenceOf } from "../../tests/support/gossip_recorder.ts";
import { SeededRandom } from "../../tests/support/world_time.ts";
import { decodeGossip } from "./codec.ts";
import {
  currentReference,
  dropUnexpected,
  type GossipContext,
  retryDelayMs,
  selfReference,
  sendVia,
} from "./context.ts";
import { DurableRecords } from "./durable_records.ts";
import { Sends } from "./sends.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "./settings.ts";
import type { GossipEvent, SendRequest } from "./types.ts";

/** A context in which one message to each peer is under way and all others wait. */
function make() {
  const begun: SendRequest[] = [];
  const events: GossipEvent[] = [];
  const effects: GossipContext["effects"] = {
    send: (request) => begun.push(request),
    setTimer: () => () => {},
    sendDatagram: () => false,
    persist: () => {},
    emit: (event) => events.push(event),
  };
  const settings = { ...DEFAULT_GOSSIP_SETTINGS, maxSendsPerPeer: 1 };
  const self = peerOf("self");
  const clock = { nowMs: () => 0, wallMs: () => 0 };
  const sends = new Sends({ settings, effects, clock });
  const context: GossipContext = {
    settings,
    peers: {
      self,
      peers: () => [peerOf("a")].values(),
      peer: (name) => name === "a" ? peerOf("a") : undefined,
    },
    effects,
    clock,
    random: new SeededRandom(1),
    sends,
    records: new DurableRecords({ effects }),
    madeAtMs: 0,
  };
  return { context, begun, events, sends };
}

const MESSAGE = Uint8Array.of(1, 2, 3);

Deno.test("sendVia sends a message as it is, or in a relay message to the relay", () => {
  const { context, begun, sends } = make();
  const told: boolean[] = [];
  const done = (ok: boolean) => told.push(ok);
  const to = referenceOf("b");
  assertEquals(sendVia(context, { to, message: MESSAGE, relay: undefined, done }), true);
  assertEquals(sendVia(context, { to, message: MESSAGE, relay: referenceOf("a"), done }), true);
  assertEquals(begun.map((request) => request.to.name), ["b", "a"]);
  assertEquals(begun[0]?.message, MESSAGE);
  assertEquals(decodeGossip(begun[1]!.message), {
    type: "relay",
    from: referenceOf("self"),
    pooled: false,
    carried: [{ to, message: MESSAGE }],
  });
  sends.sent(begun[0]!.id, true);
  sends.sent(begun[1]!.id, false);
  assertEquals(told, [true, false]);
});

Deno.test("of messages with one key one waits for each way, of messages without a key all do", () => {
  const { context, sends } = make();
  const send = (options: { relayed: boolean; key?: string }) =>
    sendVia(context, {
      to: referenceOf("a"),
      message: MESSAGE,
      relay: options.relayed ? referenceOf("b") : undefined,
      ...(options.key === undefined ? {} : { key: options.key }),
    });
  // The first to each peer does not wait.
  const begun = [send({ relayed: false }), send({ relayed: true })];
  const keyed = [false, false, true, true].map((relayed) => send({ relayed, key: "k" }));
  const others = [send({ relayed: false, key: "l" })];
  const without = [false, false, true].map((relayed) => send({ relayed }));
  assertEquals(begun, [true, true]);
  assertEquals(keyed, [true, false, true, false]);
  assertEquals(others, [true]);
  assertEquals(without, [true, true, true]);
  assertEquals(sends.pending, 8);
});

Deno.test("a node that the membership knows has its address from there", () => {
  const { context } = make();
  const moved = { name: "a", address: { host: "10.9.9.9", port: 1 } };
  assertEquals(currentReference(context.peers, moved), referenceOf("a"));
  const unknown = { name: "z", address: { host: "10.9.9.9", port: 1 } };
  assertEquals(currentReference(context.peers, unknown), unknown);
  assertEquals(selfReference(context.peers), referenceOf("self"));
});

Deno.test("retries wait from two seconds to a minute", () => {
  const { context } = make();
  for (const [attempt, least, most] of [[0, 1_000, 3_000], [30, 30_000, 90_000]] as const) {
    const delayMs = retryDelayMs(context, attempt);
    assertEquals(delayMs >= least && delayMs <= most, true, `${delayMs} ms`);
  }
});

Deno.test("a message that was not expected is counted, with its sender and what was wrong", () => {
  const { context, events } = make();
  dropUnexpected(context, { from: "a", detail: "an ack of nothing" });
  assertEquals(events, [
    { type: "dropped", reason: "unexpected", from: "a", detail: "an ack of nothing" },
  ]);
});
