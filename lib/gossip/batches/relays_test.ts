import { assert, assertEquals, assertLess, assertThrows } from "@std/assert";
import {
  batchOf,
  GossipRecorder,
  NONCE,
  pushOf,
  referenceOf,
} from "../../../tests/support/fakes/gossip_recorder.ts";
import { WireError } from "../../base/errors.ts";
import { decodeGossip, encodeGossip } from "./codec.ts";
import type { GossipMessage, ReportMessage } from "./messages.ts";

const DONE = { state: "done", passed: true, report: Uint8Array.of(7) } as const;
const MANY = Array.from({ length: 600 }, (_, index) => `n${index}`);

function reportOf(node: string, batchId: string): ReportMessage {
  return {
    type: "report",
    nonce: NONCE,
    from: referenceOf(node),
    report: { batchId, node, ...DONE },
  };
}

/** Messages that a member wants pooled with what others send to the same member. */
function pooledOf(messages: readonly Uint8Array[], to = "origin"): GossipMessage {
  const carried = messages.map((message) => ({ to: referenceOf(to), message }));
  return { type: "relay", from: referenceOf("a"), pooled: true, carried };
}

/** A node of a large cluster that has just sent its report on a batch of `n0` for the first time. */
function reporter({ datagrams }: Partial<Pick<GossipRecorder, "datagrams">> = {}) {
  const node = new GossipRecorder({ peers: MANY });
  node.datagrams = datagrams;
  const batch = batchOf("n0");
  node.receive(pushOf(batch, "n1"));
  node.takeSends();
  node.machine.report(batch.id, DONE);
  assertEquals(node.holdSends(), []);
  node.fireLast("report_retry");
  return { node, batch };
}

Deno.test("a relay sends what comes for a member within a moment in one message", () => {
  const node = new GossipRecorder({ peers: ["a", "b", "origin", "other"] });
  node.receive(pooledOf([Uint8Array.of(1)]));
  node.receive(pooledOf([Uint8Array.of(2), Uint8Array.of(3)]));
  assertEquals(node.takeSends(), []);
  const { delayMs } = node.lastTimer("pool");
  assert(delayMs > 1 && delayMs < 50, `${delayMs} ms`);
  node.fireLast("pool");
  const [sent, ...others] = node.takeSends();
  assertEquals([sent?.to, others], ["origin", []]);
  const messages = [Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3)];
  const from = referenceOf("self");
  assertEquals(sent?.message, { type: "relayed", from, pooled: true, messages });
  node.receive(pooledOf([Uint8Array.of(4)]));
  node.receive(pooledOf([Uint8Array.of(5)], "other"));
  for (const timer of node.timers()) if (timer.type === "pool") node.fire(timer);
  assertEquals(node.takeSends().map(({ to }) => to), ["origin", "other"]);
});

Deno.test("the origin confirms pooled reports in one message through the relay, which divides it", () => {
  const origin = new GossipRecorder({ peers: ["a", "b", "relay"] });
  const { id } = origin.submit();
  origin.takeSends();
  const messages = ["a", "b"].map((name) => encodeGossip(reportOf(name, id)));
  origin.receive({ type: "relayed", from: referenceOf("relay"), pooled: true, messages });
  assertEquals(["a", "b"].map((name) => origin.machine.progress(id)?.get(name)), [DONE, DONE]);
  assertEquals(origin.takeSends(), []);
  origin.fireLast("pool");
  const [sent, ...others] = origin.takeSends();
  assertEquals([sent?.to, others], ["relay", []]);
  const relay = new GossipRecorder({ peers: ["a", "b", "origin"] });
  relay.receive(sent!.message);
  const passedOn = relay.takeSends();
  assertEquals(passedOn.map(({ to }) => to), ["a", "b"]);
  for (const { to, message } of passedOn) {
    assert(message.type === "relayed" && message.messages.length === 1);
    const confirm = decodeGossip(message.messages[0]!);
    assert(confirm.type === "confirm");
    assertEquals([confirm.node, confirm.nonce], [to, NONCE]);
  }
});

Deno.test("in a large cluster a report goes through a relay first, and directly if nobody confirms it", () => {
  const { node, batch } = reporter();
  const [first] = node.takeSends();
  assert(first?.message.type === "relay" && first.message.pooled);
  assertEquals(first.message.carried.map(({ to }) => to.name), ["n0"]);
  // The relay has acknowledged it, and kept it to itself.
  assertLess(node.lastTimer("report_retry").delayMs, 2_600);
  node.fireLast("report_retry");
  assertEquals(node.takeSends().map(({ to, message }) => [to, message.type]), [["n0", "report"]]);
  node.fireLast("report_retry");
  const [third] = node.takeSends();
  assert(third?.message.type === "relay" && !third.message.pooled);
  node.takeEvents();
  const confirm = { type: "confirm", from: referenceOf("n0"), batchId: batch.id } as const;
  node.confirm({ ...confirm, node: "self", state: "done" });
  node.expectEvents("report_confirmed");
});

Deno.test("a pooled report and its confirmation are one datagram each for the member", () => {
  const { node, batch } = reporter({ datagrams: [] });
  const [{ to, message }] = node.datagrams! as [{ to: string; message: GossipMessage }];
  assert(to !== "n0" && message.type === "relay" && message.pooled);
  const relay = new GossipRecorder({ peers: ["n0", "member"] });
  relay.datagrams = [];
  const carried = [true, false].map((datagram) => (
    { to: referenceOf("member"), message: Uint8Array.of(1), datagram }
  ));
  relay.receive({ type: "relay", from: referenceOf("n0"), pooled: false, carried });
  assertEquals([relay.datagrams.length, relay.takeSends().length], [1, 1]);
  // Without a confirmation it is pooled once more, over the link.
  assertEquals([node.takeSends(), node.lastTimer("report_retry").delayMs], [[], 300]);
  node.fireLast("report_retry");
  const [again] = node.takeSends();
  assert(again?.message.type === "relay" && again.message.pooled);
  const confirm = { type: "confirm", from: referenceOf("n0"), batchId: batch.id } as const;
  node.confirm({ ...confirm, node: "self", state: "done" });
  assertEquals(node.machine.status().reports, 0);
});

Deno.test("a report whose relay does not answer goes to the origin at once", () => {
  const { node } = reporter();
  assertEquals(node.takeSends({ ok: false }).map(({ message }) => message.type), ["relay"]);
  assertLess(node.lastTimer("report_retry").delayMs, 300);
  node.fireLast("report_retry");
  assertEquals(node.takeSends().map(({ to, message }) => [to, message.type]), [["n0", "report"]]);
});

Deno.test("a relay that lies can neither confirm what it has not got nor spoil other reports", () => {
  const origin = new GossipRecorder({ peers: ["a", "b", "relay"] });
  const { id } = origin.submit();
  origin.takeSends();
  origin.takeEvents();
  const relayed = { type: "relayed", from: referenceOf("relay"), pooled: true } as const;
  const messages = [
    Uint8Array.of(0xc1),
    encodeGossip({ type: "cancel", from: referenceOf("a"), heads: [], batchId: id }),
    encodeGossip({ ...relayed, messages: [encodeGossip(reportOf("b", id))] }),
    encodeGossip({ ...reportOf("stranger", id) }),
    encodeGossip({ ...reportOf("a", id), from: referenceOf("b") }),
    encodeGossip(reportOf("a", id)),
  ];
  origin.receive({ ...relayed, messages });
  const dropped = Array.from({ length: 5 }, () => "dropped" as const);
  origin.expectEvents(...dropped, "progress");
  assertEquals(origin.machine.progress(id)?.get("b"), { state: "pending" });

  const { node, batch } = reporter();
  node.takeEvents();
  const forged = { batchId: batch.id, node: "self", state: "done", nonce: NONCE } as const;
  const confirm = encodeGossip({ type: "confirm", from: referenceOf("n0"), ...forged });
  node.receive({ type: "relayed", from: referenceOf("n5"), pooled: true, messages: [confirm] });
  node.expectEvents();
  assertEquals(node.machine.status().reports, 1);
});

Deno.test("pools are bounded: in bytes, in messages, and in number", () => {
  const node = new GossipRecorder({ peers: ["a", "origin", ...MANY, ...MANY.map((n) => `${n}x`)] });
  const large = new Uint8Array(3_000);
  node.receive(pooledOf([large, large, large]));
  // Two fit into one message, and the third one waits.
  const [full] = node.takeSends();
  assert(full?.message.type === "relayed");
  assertEquals(full.message.messages.length, 2);
  node.fireLast("pool");
  assertEquals(node.takeSends().length, 1);
  const empty = Array.from({ length: 100 }, () => new Uint8Array(0));
  for (let count = 0; count < 3; count++) node.receive(pooledOf(empty));
  assertEquals(node.takeSends().length, 2);
  node.fireLast("pool");
  node.takeSends();
  for (const name of node.peers.keys()) node.receive(pooledOf([Uint8Array.of(1)], name));
  const atOnce = node.takeSends().length;
  assertEquals(atOnce, node.peers.size - 1_000);
});

Deno.test("messages for no other member are dropped together, and the others are passed on", () => {
  const node = new GossipRecorder({ peers: ["a", "b"] });
  const carried = ["x", "self", "b", "y"].map((name) => ({
    to: referenceOf(name),
    message: Uint8Array.of(1),
  }));
  node.receive({ type: "relay", from: referenceOf("a"), pooled: false, carried });
  const [dropped] = node.expectEvents("dropped");
  assert(dropped?.type === "dropped" && dropped.detail.startsWith("3 messages"));
  assertEquals(node.takeSends().map(({ to }) => to), ["b"]);
});

Deno.test("a message to or from a relay carries 1 to 100 others", () => {
  for (const count of [0, 101]) {
    const messages = Array.from({ length: count }, () => Uint8Array.of(1));
    const relayed = { type: "relayed", from: referenceOf("a"), pooled: true, messages } as const;
    for (const message of [relayed, pooledOf(messages)]) {
      assertThrows(() => decodeGossip(encodeGossip(message)), WireError);
    }
  }
});
