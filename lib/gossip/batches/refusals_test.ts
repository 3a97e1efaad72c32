import { assert, assertEquals } from "@std/assert";
import {
  batchOf,
  GossipRecorder,
  NONCE,
  peerOf,
  pushOf,
  referenceOf,
  relayedOf,
} from "../../../tests/support/fakes/gossip_recorder.ts";
import type { Batch } from "../../model/batch.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { REFUSAL_REASON_MAX_BYTES } from "../../base/limits.ts";
import { encodeGossip } from "./codec.ts";
import type { RefusalMessage } from "./messages.ts";
import type { Refusal } from "./types.ts";

const WHY: Refusal = { reason: "why, /etc/keys", toOrigin: "why" };

/** A node that refuses every batch of others. */
function refusing(
  options: { peers?: readonly string[]; refusal?: Refusal } = {},
): GossipRecorder {
  const { peers = ["a", "b", "c"], refusal = WHY } = options;
  return new GossipRecorder({ peers, machine: { admit: () => refusal } });
}

/** Whom the node told what since the last call. */
function told(node: GossipRecorder, options: { ok?: boolean } = {}): string[] {
  return node.takeSends(options).map(({ to, message }) =>
    message.type === "refusal" ? `${to} ${message.reason}` : `${to} ${message.type}`
  );
}

function refusalOf(
  { id: batchId, signature }: Batch,
  { from, ...changes }: { from: string } & Partial<Omit<RefusalMessage, "from">>,
) {
  const reason = `${from} does not trust it`;
  return {
    type: "refusal",
    from: referenceOf(from),
    batchId,
    signature,
    reason,
    ...changes,
  } as const;
}

/** The origin of a batch, `self`, with the members `a` and `b`. */
function origin(changes: Parameters<GossipRecorder["submit"]>[0] = {}) {
  const node = new GossipRecorder({ peers: ["a", "b"] });
  const batch = node.submit({ expiresInMs: 60_000, ...changes });
  node.takeSends();
  node.takeEvents();
  const progress = (name: string): MemberProgress | undefined =>
    node.machine.progress(batch.id)?.get(name);
  return { node, batch, progress };
}

function reportOf(
  { id: batchId }: Batch,
  { from, state }: { from: string; state: "running" | "done" },
) {
  const fields = { batchId, node: from, state, passed: true };
  const bytes = state === "done" ? Uint8Array.of(1) : new Uint8Array();
  return {
    type: "report",
    nonce: NONCE,
    from: referenceOf(from),
    report: { ...fields, report: bytes },
  } as const;
}

Deno.test("the origin of a refused batch is told why, once, for all copies of it", () => {
  const node = refusing();
  const batch = batchOf("a", { signature: Uint8Array.of(1, 2) });
  node.receive(pushOf(batch, "b"));
  const [sent, ...others] = node.takeSends();
  assertEquals(others, []);
  assertEquals(
    [sent?.to, sent?.message],
    ["a", {
      ...{ type: "refusal", from: referenceOf("self"), batchId: batch.id },
      ...{ signature: Uint8Array.of(1, 2), reason: "why" },
    }],
  );
  for (const from of ["a", "b", "c"]) node.receive(pushOf(batch, from));
  assertEquals(told(node), []);
  // By then the origin may have forgotten it.
  node.nowMs += 60_000;
  node.receive(pushOf(batch, "c"));
  assertEquals(told(node), ["a why"]);
});

Deno.test("a refusal that was not delivered is sent again a few times, with back-off", () => {
  const node = refusing();
  node.receive(pushOf(batchOf("a"), "b"));
  const delays: number[] = [];
  for (let attempt = 1; attempt < 6; attempt++) {
    // Another copy does not add a refusal.
    node.receive(pushOf(batchOf("a"), "c"));
    assertEquals(told(node, { ok: false }), ["a why"]);
    assertEquals(told(node), []);
    delays.push(node.lastTimer("refusal_retry").delayMs);
    node.fireLast("refusal_retry");
  }
  assert(delays.every((delayMs, index) => delayMs > 1.2 * (delays[index - 1] ?? 0)), `${delays}`);
  const timers = node.timers().length;
  assertEquals(told(node, { ok: false }), ["a why"]);
  assertEquals(node.timers().length, timers, "the last attempt");
  // Then only another copy is answered.
  node.receive(pushOf(batchOf("a"), "c"));
  assertEquals(told(node), ["a why"]);
  node.receive(pushOf(batchOf("a"), "c"));
  for (const timer of node.timers()) if (timer.type === "refusal_retry") node.fire(timer);
  assertEquals(told(node), [], "delivered, and every timer is stale");
});

Deno.test("an origin that is failed for the moment is told when it is alive again", () => {
  const node = refusing();
  node.peers.set("a", peerOf("a", { state: "dead" }));
  node.receive(pushOf(batchOf("a"), "b"));
  assertEquals(told(node), []);
  node.peers.set("a", peerOf("a", { state: "suspect" }));
  node.fireLast("refusal_retry");
  assertEquals(told(node), ["a why"]);
});

Deno.test("only a few refusals are sent again at a time, so that a flood is not amplified", () => {
  const node = refusing();
  for (let number = 0; number < 100; number++) {
    node.receive(pushOf(batchOf("a", { number }), "b"));
    node.takeSends({ ok: false });
  }
  const retries = node.timers().filter(({ type }) => type === "refusal_retry");
  assertEquals(retries.length, 8);
});

Deno.test("nobody is told who is not a gossipcheck member, or if the batch is for others", () => {
  const node = refusing();
  node.peers.set("foreign", peerOf("foreign", { runsGossipcheck: false }));
  for (const [number, name] of ["foreign", "stranger", "self"].entries()) {
    node.receive(pushOf(batchOf(name, { number }), "b"));
  }
  node.receive(pushOf(batchOf("a", { target: { nodes: ["b", "other-*"] } }), "b"));
  assertEquals(told(node), []);
  assertEquals(node.timers().filter(({ type }) => type === "refusal_retry"), []);
});

Deno.test("a copy that is not what its origin issued, or is refused for now only, is not answered", () => {
  const forged = refusing({ refusal: { reason: "its signature is false" } });
  forged.receive(pushOf(batchOf("a"), "b"));
  assertEquals(told(forged), []);
  forged.expectEvents("batch_refused");

  const busy = new GossipRecorder({
    peers: ["a", "b"],
    settings: { originBurst: 1, maxBatches: 1, originBatchesPerSecond: 1 },
  });
  for (let number = 0; number < 4; number++) {
    busy.receive(pushOf(batchOf("a", { number, target: { nodes: ["self"] } }), "b"));
  }
  assert(busy.takeEvents().some(({ type }) => type === "batch_refused"));
  assertEquals(busy.takeSends({ type: "refusal" }), []);
});

Deno.test("a flood of forged batches is answered by fewer messages and bytes than it has", () => {
  const reason = "é".repeat(3_000);
  const node = refusing({ refusal: { reason: "too long", toOrigin: reason } });
  let [copies, received] = [0, 0];
  for (let round = 0; round < 30; round++) {
    for (let number = 0; number < 100; number++) {
      // Different sizes: most are smaller than the refusal would be.
      const body = new Uint8Array(number * 7);
      const message = pushOf(batchOf("a", { number, body }), "b");
      node.receive(message);
      received += encodeGossip(message).length;
      copies++;
    }
  }
  const sends = node.takeSends();
  assertEquals(
    sends.map(({ to, message }) => `${to} ${message.type}`),
    sends.map(() => "a refusal"),
  );
  const bytes = sends.reduce((sum, { request }) => sum + request.message.length, 0);
  assert(sends.length > 0 && sends.length <= 64, `${sends.length} under way to one origin`);
  assert(sends.length < copies && bytes < received, `${bytes} for ${received}`);
  for (const { request, message } of sends) {
    assert(message.type === "refusal");
    const number = Number(message.batchId.slice(-3));
    const copy = pushOf(batchOf("a", { number, body: new Uint8Array(number * 7) }), "b");
    assert(request.message.length <= encodeGossip(copy).length);
    assert(new TextEncoder().encode(message.reason).length <= REFUSAL_REASON_MAX_BYTES);
    assert(reason.startsWith(message.reason));
  }
});

Deno.test("an answer with many batches is not answered by more than it has either", () => {
  const node = refusing();
  const copies = Array.from({ length: 50 }, (_, number) => ({
    batch: batchOf("a", { number }),
    ageMs: 0,
  }));
  const message = { ...pushOf(batchOf("a"), "b"), asked: true, copies };
  node.receive(message);
  const bytes = node.takeSends().reduce((sum, { request }) => sum + request.message.length, 0);
  assert(bytes > 0 && bytes <= encodeGossip(message).length);
});

Deno.test("refusals to one origin that takes none do not keep others from being told", () => {
  const node = refusing();
  for (let number = 0; number < 100; number++) node.receive(pushOf(batchOf("a", { number }), "b"));
  // None of those to a has ended.
  const underWay = node.holdSends().length;
  node.receive(pushOf(batchOf("c", { number: 200 }), "b"));
  assertEquals(node.holdSends().map(({ to }) => to), ["c"]);
  assert(underWay > 0 && underWay <= 64);
});

Deno.test("at the origin a refusal ends the wait for a member, and is durable", () => {
  const { node, batch, progress } = origin();
  node.receive(reportOf(batch, { from: "self", state: "done" }));
  node.takeEvents();
  node.takeRecords();
  node.receive(refusalOf(batch, { from: "a" }));
  const refused = { state: "refused", reason: "a does not trust it" } as const;
  assertEquals(progress("a"), refused);
  assertEquals(node.takeEvents(), [
    { type: "progress", batchId: batch.id, node: "a", progress: refused },
  ]);
  assertEquals(node.takeRecords(), [
    { type: "progress", batchId: batch.id, node: "a", progress: refused },
  ]);
  // Its failing later changes nothing, and a second refusal does not either.
  node.peers.set("a", peerOf("a", { state: "dead" }));
  node.machine.memberChanged("a");
  node.receive(refusalOf(batch, { from: "a", reason: "another" }));
  assertEquals(progress("a"), refused);
  node.expectEvents();
});

Deno.test("a report replaces a refusal, and a refusal never replaces a report", () => {
  const { node, batch, progress } = origin();
  node.receive(refusalOf(batch, { from: "a" }));
  node.receive(reportOf(batch, { from: "a", state: "running" }));
  assertEquals(progress("a"), { state: "running" });
  node.receive(refusalOf(batch, { from: "a" }));
  assertEquals(progress("a"), { state: "running" });
  node.receive(reportOf(batch, { from: "a", state: "done" }));
  assertEquals(progress("a")?.state, "done");
  node.receive(refusalOf(batch, { from: "a" }));
  assertEquals(progress("a")?.state, "done");

  node.receive(refusalOf(batch, { from: "b" }));
  node.receive(reportOf(batch, { from: "b", state: "done" }));
  assertEquals(progress("b")?.state, "done");
});

Deno.test("a refusal counts only from a member that was asked, about the batch that was sent, and directly", () => {
  const { node, batch, progress } = origin({ target: { nodes: ["a"] } });
  const bad: readonly RefusalMessage[] = [
    // Its member got a copy that somebody had changed or signed.
    refusalOf(batch, { from: "a", signature: Uint8Array.of(1) }),
    refusalOf(batch, { from: "b" }),
    refusalOf(batch, { from: "stranger" }),
    refusalOf(batchOf("self", { number: 7 }), { from: "a" }),
    refusalOf(batchOf("b", { number: 8 }), { from: "a" }),
  ];
  for (const message of bad) {
    node.receive(message);
    const [dropped] = node.expectEvents("dropped");
    assertEquals(dropped?.type === "dropped" && dropped.reason, "unexpected");
  }
  // In another member's name, and carried by a relay, which could have made it up.
  node.machine.receive(encodeGossip(refusalOf(batch, { from: "a" })), "b");
  node.receive(relayedOf("b", refusalOf(batch, { from: "a" })));
  node.expectEvents("dropped", "dropped");
  assertEquals(progress("a"), { state: "pending" });
});

Deno.test("a roll-out stops at a member that refuses, in its stage and not before", () => {
  for (const size of [1, 2]) {
    const node = new GossipRecorder({ peers: ["a", "b", "c", "d", "e"] });
    const rollout = { size: { type: "count", count: size }, maxFailures: 0 } as const;
    const batch = node.submit({ expiresInMs: 60_000, rollout });
    const states = () =>
      [...node.machine.progress(batch.id) ?? []].map(([name, { state }]) => [
        name,
        state,
      ]);
    const order = states().map(([name]) => String(name));
    // In the second stage of size 1 or 2, and not this node, which cannot refuse its own batch.
    const at = order.findIndex((name, index) => index >= size && name !== "self");
    const refuser = String(order[at]);
    node.receive(refusalOf(batch, { from: refuser }));
    assertEquals(states().filter(([, state]) => state !== "pending"), [[refuser, "refused"]]);
    const stageEnd = (Math.floor(at / size) + 1) * size;
    for (const name of order.slice(0, stageEnd)) {
      if (name !== refuser) node.receive(reportOf(batch, { from: name, state: "done" }));
    }
    const expected = order.map((name, index) => [
      name,
      name === refuser ? "refused" : index < stageEnd ? "done" : "skipped",
    ]);
    assertEquals(states(), expected);
    assert(node.takeEvents().some(({ type }) => type === "rollout_stopped"));
  }
});
