import { assert, assertEquals } from "@std/assert";
import {
  batchOf,
  GossipRecorder,
  pushOf,
  referenceOf,
} from "../../tests/support/gossip_recorder.ts";
import { decodeNotice, encodeNotice } from "./codec.ts";
import { lifetimeMs } from "../batch/batch.ts";

const TEN = ["a", "b", "c", "d", "e", "f", "t", "u", "v", "w"];

/** A node that the push has missed, and that has fetched a batch. */
function received(options: { readonly bytes?: number } = {}) {
  const node = new GossipRecorder({ peers: TEN });
  const body = new Uint8Array(options.bytes ?? 10);
  node.receive({ ...pushOf(batchOf("a", { body }), "b"), asked: true });
  node.takeSends();
  return node;
}

Deno.test("new batches are announced together after one to two periods, to the next member and, if missed, another", () => {
  const node = received();
  assertEquals(node.lastTimer("announce").delayMs, 50);
  node.fireLast("announce");
  assertEquals(node.takeSends(), []);
  node.receive(pushOf(batchOf("a", { number: 2 }), "b"));
  node.takeSends();
  node.fireLast("announce");
  const first = node.takeSends({ type: "digest" });
  assertEquals(new Set(first.map(({ to }) => to)).size, 2);
  assertEquals(first[0]?.to, "t", "the next one by name");
  assert(
    first.every(({ message }) =>
      message.type === "digest" && message.ids.length === 1 && message.compare === 0
    ),
  );
  node.fireLast("announce");
  assertEquals(node.takeSends({ type: "digest" }).map(({ to }) => to), ["t"], "it was pushed");
  node.fireLast("announce");
  const timers = node.timers().filter(({ type }) => type === "announce");
  timers.forEach((timer) => node.machine.fire(timer));
  assertEquals(node.takeSends(), []);
  assertEquals(node.timers().filter(({ type }) => type === "announce").length, timers.length);
});

Deno.test("if a member does not acknowledge an announcement, the next ones are told, five in all", () => {
  const node = received();
  node.fireLast("announce");
  const told: string[][] = [];
  for (let round = 0; round < 7; round++) {
    node.fireLast("announce");
    told.push(node.holdSends().map(({ to }) => to));
  }
  assertEquals(told.map(([first]) => first), ["t", "u", "v", "w", "a", undefined, undefined]);
  assertEquals(told.flat().length, 10);
});

Deno.test("a large batch is announced later", () => {
  const delays = [20_000, 100_000, 400_000, 2_000_000].map((bytes) =>
    Math.floor(received({ bytes }).lastTimer("announce").delayMs)
  );
  assertEquals(delays, [50, 100, 400, 1_000]);
});

Deno.test("where messages take long, new batches are announced later, after a second at most", () => {
  for (const [latencyMs, expected] of [[100, 400], [2_000, 1_000]] as const) {
    const node = new GossipRecorder({ peers: TEN });
    // Enough for the average to settle.
    for (let number = 1; number < 30; number++) {
      node.receive(pushOf(batchOf("a", { number }), "b"));
      node.nowMs += latencyMs;
      node.takeSends();
    }
    node.fireLast("announce");
    assertEquals(Math.round(node.lastTimer("announce").delayMs), expected);
  }
});

Deno.test("a member that lacks an announced batch asks for it, and another one if it gets no answer", () => {
  const node = new GossipRecorder({ peers: TEN });
  const { id } = batchOf("a");
  const digest = { type: "digest", compare: 0, ids: [id], cancelled: [] } as const;
  node.receive({ ...digest, from: referenceOf("b") });
  assertEquals(node.takeSends({ ok: false }).map(({ to, message }) => [to, message.type]), [[
    "b",
    "want",
  ]]);
  node.receive({ ...digest, from: referenceOf("c") });
  assertEquals(node.takeSends().map(({ to }) => to), ["c"]);
});

/** The ids that a node adds to the packets of SWIM. */
function noticed(node: GossipRecorder, maxBytes = 1_300): readonly string[] {
  const message = node.machine.notice(maxBytes);
  if (message === undefined) return [];
  assert(message.length <= maxBytes);
  const { ids, cancelled } = decodeNotice(message);
  return [...ids, ...cancelled];
}

Deno.test("an id is in the packets of SWIM for ten seconds from its announcement on", () => {
  const node = received();
  const { id } = batchOf("a");
  node.fireLast("announce");
  assertEquals(noticed(node), []);
  node.fireLast("announce");
  assertEquals([noticed(node), noticed(node)], [[id], [id]]);
  node.nowMs += 9_999;
  assertEquals(noticed(node), [id]);
  node.nowMs += 1;
  assertEquals(noticed(node), []);
});

Deno.test("packets of SWIM have the 64 newest ids, or as many as there is room for", () => {
  const node = new GossipRecorder({ peers: TEN });
  const ids = Array.from({ length: 70 }, (_, number) => batchOf("a", { number }).id);
  ids.forEach((_, number) => node.receive(pushOf(batchOf("a", { number }), "b")));
  node.fireLast("announce");
  node.fireLast("announce");
  assertEquals(noticed(node), ids.slice(6).reverse());
  const some = noticed(node, 400);
  assertEquals(some, ids.slice(-some.length).reverse());
  assert(some.length >= 10, `${some.length}`);
  assertEquals(noticed(node, 20), []);
});

Deno.test("the last ack cancels the timer, and the next batch sets one again", () => {
  const node = received();
  const isCancelled = () => node.cancelled.has(node.lastTimer("announce").timer);
  node.fireLast("announce");
  node.fireLast("announce");
  for (const { id } of node.holdSends()) {
    assert(!isCancelled());
    node.machine.sent(id, true);
  }
  assert(isCancelled());
  node.receive(pushOf(batchOf("a", { number: 2 }), "b"));
  assert(!isCancelled());
});

Deno.test("a batch that was pushed or issued here is announced after 100 ms", () => {
  for (const isOrigin of [true, false]) {
    const node = new GossipRecorder({ peers: TEN });
    if (isOrigin) node.submit();
    else node.receive(pushOf(batchOf("a"), "b"));
    node.takeSends();
    node.fireLast("announce");
    node.fireLast("announce");
    assertEquals([node.nowMs, node.takeSends({ type: "digest" }).length], [100, 1]);
  }
});

Deno.test("a notice follows new batches and their ends, and names a cancelled one as such at once", () => {
  const node = new GossipRecorder({ peers: TEN });
  const [first, second] = [1, 2].map((number) => {
    const batch = batchOf("a", { number });
    node.receive(pushOf(batch, "b"));
    node.fireLast("announce");
    node.fireLast("announce");
    assertEquals(noticed(node).length, number);
    return batch.id;
  });
  node.machine.cancel(first!);
  const notice = () => decodeNotice(node.machine.notice(1_300)!);
  assertEquals(notice(), { ids: [second!], cancelled: [first!] });
  node.nowMs += 9_999;
  assertEquals(notice(), { ids: [second!], cancelled: [] });
});

Deno.test("a node asks for what a notice names and it lacks, cancels what is cancelled, and drops a bad one", () => {
  const node = received();
  node.fireLast("announce");
  node.fireLast("announce");
  node.takeSends();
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

Deno.test("a notice does not name a batch that has expired", () => {
  const node = new GossipRecorder({ peers: TEN });
  const batch = batchOf("a");
  const expiresAtMs = node.nowMs + 2_000;
  node.receive({ ...pushOf(batch, "b"), copies: [{ batch, ageMs: lifetimeMs(batch) - 2_000 }] });
  node.fireLast("announce");
  node.fireLast("announce");
  node.nowMs = expiresAtMs - 1;
  assertEquals(noticed(node), [batch.id]);
  node.nowMs = expiresAtMs;
  assertEquals(noticed(node), []);
});
