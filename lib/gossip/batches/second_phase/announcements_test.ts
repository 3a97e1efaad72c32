import { assert, assertEquals } from "@std/assert";
import {
  batchOf,
  GossipRecorder,
  NONCE,
  pushOf,
  referenceOf,
} from "../../../../tests/support/fakes/gossip_recorder.ts";
import { lifetimeMs } from "../../../model/batch.ts";
import { decodeNotice, encodeNotice } from "../codec.ts";

const TEN = ["a", "b", "c", "d", "e", "f", "t", "u", "v", "w"];

/** A node that has got the first batch of `a`, by the push or by a fetch. */
function received({ bytes = 10, asked = false, roundTripMs = 0 } = {}) {
  const node = new GossipRecorder({ peers: TEN });
  node.datagrams = [];
  node.roundTripMs = roundTripMs;
  node.receive({ ...pushOf(batchOf("a", { body: new Uint8Array(bytes) }), "b"), asked });
  node.takeSends();
  return node;
}

/** The receivers of the announcements since the last call. */
function announcedTo(node: GossipRecorder): string[] {
  return node.datagrams!.splice(0).filter(({ message }) => message.type === "digest")
    .map(({ to }) => to);
}

/** The ids that a node adds to the packets of SWIM. */
function noticed(node: GossipRecorder, maxBytes = 1_300): readonly string[] {
  const message = node.machine.notice(maxBytes);
  if (message === undefined) return [];
  assert(message.length <= maxBytes);
  const { ids, cancelled } = decodeNotice(message);
  return [...ids, ...cancelled];
}

Deno.test("a batch that came by the push is announced in no packet of its own, and needs no timer", () => {
  const node = received();
  assertEquals([...node.running].map(({ type }) => type), ["advertise", "expire"]);
  assertEquals(node.datagrams, []);
});

Deno.test("fetched batches are announced together to two members, unless their push comes first", () => {
  const node = received({ asked: true });
  const [second, third] = [2, 3].map((number) => batchOf("a", { number }));
  for (const batch of [second!, third!]) node.receive({ ...pushOf(batch, "b"), asked: true });
  node.receive(pushOf(second!, "c"));
  node.takeSends();
  node.fireLast("announce");
  const ids = [third!.id, batchOf("a").id];
  const digest = { type: "digest", from: referenceOf("self"), compare: 0, ids, cancelled: [] };
  assertEquals<unknown>(node.datagrams!.map(({ message }) => message), [digest, digest]);
  assertEquals([new Set(announcedTo(node)).size, node.takeSends()], [2, []]);
});

Deno.test("a push gets more time if the batch is large or the round trip long, two seconds at most", () => {
  const delayMs = (options: Parameters<typeof received>[0]) =>
    Math.floor(received({ ...options, asked: true }).lastTimer("announce").delayMs);
  const sizes = [20_000, 100_000, 400_000, 2_000_000];
  assertEquals(sizes.map((bytes) => delayMs({ bytes })), [100, 200, 800, 2_000]);
  assertEquals([100, 2_000].map((roundTripMs) => delayMs({ roundTripMs })), [800, 2_000]);
});

Deno.test("if reports stop coming, the origin announces the batch once to the members without one", () => {
  const node = new GossipRecorder({ peers: ["a", "b", "c", "d"] });
  node.datagrams = [];
  const { id: batchId } = node.submit();
  const report = (name: string) =>
    node.receive({
      type: "report",
      from: referenceOf(name),
      nonce: NONCE,
      report: { batchId, node: name, state: "done", passed: true, report: Uint8Array.of(7) },
    });
  assert(node.timers().every(({ type }) => type !== "stragglers"), "checks may be slow");
  report("a");
  report("b");
  node.fireLast("stragglers");
  assertEquals(announcedTo(node), [], "a report has come meanwhile");
  node.fireLast("stragglers");
  assertEquals([node.nowMs, announcedTo(node)], [400, ["c", "d"]]);
  report("c");
  node.fireLast("stragglers");
  assertEquals(announcedTo(node), []);
});

Deno.test("many members without a report get the announcement 64 at a time, each once", () => {
  const peers = Array.from({ length: 151 }, (_, index) => `n${index}`);
  const node = new GossipRecorder({ peers });
  node.datagrams = [];
  const { id: batchId } = node.submit();
  const report = { batchId, node: "n0", state: "done", passed: true, report: NONCE } as const;
  node.receive({ type: "report", from: referenceOf("n0"), nonce: NONCE, report });
  const rounds = Array.from({ length: 4 }, () => {
    node.fireLast("stragglers");
    return announcedTo(node);
  });
  assertEquals(rounds.map(({ length }) => length), [64, 64, 22, 0]);
  assertEquals(rounds.flat(), peers.slice(1));
});

Deno.test("a member that lacks an announced batch asks for it, and another one if it gets no answer", () => {
  const node = new GossipRecorder({ peers: TEN });
  const digest = { type: "digest", compare: 0, ids: [batchOf("a").id], cancelled: [] } as const;
  node.receive({ ...digest, from: referenceOf("b") });
  const sends = node.takeSends({ ok: false }).map(({ to, message }) => [to, message.type]);
  assertEquals(sends, [["b", "want"]]);
  node.receive({ ...digest, from: referenceOf("c") });
  assertEquals(node.takeSends().map(({ to }) => to), ["c"]);
});

Deno.test("an id is in the packets of SWIM for ten seconds, once the push has had its time", () => {
  const node = received();
  const noticedAt = (nowMs: number) => {
    node.nowMs = nowMs;
    return noticed(node).length;
  };
  assertEquals([0, 99, 100, 10_099, 10_100].map(noticedAt), [0, 0, 1, 1, 0]);
});

Deno.test("packets of SWIM have the 64 newest ids, or as many as there is room for", () => {
  const node = new GossipRecorder({ peers: TEN });
  const ids = Array.from({ length: 70 }, (_, number) => batchOf("a", { number }).id);
  ids.forEach((_, number) => node.receive(pushOf(batchOf("a", { number }), "b")));
  node.nowMs += 100;
  assertEquals(noticed(node), ids.slice(6).reverse());
  const some = noticed(node, 400);
  assertEquals(some, ids.slice(-some.length).reverse());
  assert(some.length >= 10, `${some.length}`);
  assertEquals(noticed(node, 20), []);
});

Deno.test("a notice names a cancelled batch as such at once, and for ten seconds from then on", () => {
  const node = received();
  const [first, second] = [1, 2].map((number) => batchOf("a", { number }));
  node.receive(pushOf(second!, "b"));
  node.nowMs += 5_000;
  assertEquals(noticed(node), [second!.id, first!.id]);
  node.machine.cancel(first!.id);
  const notice = () => decodeNotice(node.machine.notice(1_300)!);
  assertEquals(notice(), { ids: [second!.id], cancelled: [first!.id] });
  node.nowMs += 9_999;
  assertEquals(notice(), { ids: [], cancelled: [first!.id] });
});

Deno.test("a node asks for what a notice names and it lacks, cancels what is cancelled, and drops a bad one", () => {
  const node = received();
  node.nowMs += 100;
  const [own, other] = [batchOf("a").id, batchOf("a", { number: 2 }).id];
  node.machine.receiveNotice(node.machine.notice(1_300)!, "c");
  node.machine.receiveNotice(encodeNotice({ ids: [other], cancelled: [own] }), "d");
  const want = { type: "want", from: referenceOf("self"), ids: [other] } as const;
  assertEquals(node.takeSends().map(({ to, message }) => [to, message]), [["d", want]]);
  assert(node.machine.isCancelled(own));
  node.takeEvents();
  node.machine.receiveNotice(Uint8Array.of(1), "c");
  node.expectEvents("dropped");
});

Deno.test("a cancellation that a notice brought first is still pushed on when its push comes", () => {
  const node = received();
  const { id: batchId } = batchOf("a");
  node.machine.receiveNotice(encodeNotice({ ids: [], cancelled: [batchId] }), "d");
  const cancel = { type: "cancel", from: referenceOf("b"), heads: [], batchId } as const;
  node.receive(cancel);
  assertEquals(node.takeSends({ type: "cancel" }).length, 5);
  node.receive(cancel);
  node.fireLast("announce");
  assertEquals([node.takeSends(), announcedTo(node)], [[], []]);
});

Deno.test("a notice does not name a batch that has expired", () => {
  const node = new GossipRecorder({ peers: TEN });
  const batch = batchOf("a");
  node.receive({ ...pushOf(batch, "b"), copies: [{ batch, ageMs: lifetimeMs(batch) - 2_000 }] });
  node.nowMs = 1_999;
  assertEquals(noticed(node), [batch.id]);
  node.nowMs = 2_000;
  assertEquals(noticed(node), []);
});
