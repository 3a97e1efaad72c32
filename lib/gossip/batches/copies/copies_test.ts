/** What one node sends for a request, and what it does with offers and parts. */
import { assertEquals } from "@std/assert";
import {
  batchOf,
  GossipRecorder,
  peerOf,
  referenceOf,
} from "../../../../tests/support/fakes/gossip_recorder.ts";

const KIB = 1024;

/** A node with the members a and b, and with `old`, which does not read version 5. */
function makeNode() {
  const node = new GossipRecorder({ peers: ["old"] });
  for (const name of ["a", "b"]) node.peers.set(name, peerOf(name, { protocol: 5 }));
  return node;
}

/** A node that holds batches with bodies of these sizes. */
function holding(sizes: readonly number[]) {
  const node = makeNode();
  const batches = sizes.map((size, number) => batchOf("a", { number, body: new Uint8Array(size) }));
  const copies = batches.map((batch) => ({ batch, ageMs: 0 }));
  node.receive({ type: "batch", from: referenceOf("a"), asked: true, heads: [], copies });
  node.takeSends();
  const ids = batches.map(({ id }) => id);
  const want = (name: string) => node.receive({ type: "want", from: referenceOf(name), ids });
  return { node, ids, want };
}

/** The sizes of the bodies in each answer, as long as the member acknowledges them. */
function takeAnswers(node: GossipRecorder): (number[] | string)[] {
  const answers = node.takeSends().map(({ message }) =>
    message.type === "batch" ? message.copies.map(({ batch }) => batch.body.length) : message.type
  );
  return answers.length === 0 ? [] : [...answers, ...takeAnswers(node)];
}

Deno.test("an answer has 64 KiB and 500 batches; a larger batch is offered", () => {
  const { node, want } = holding([30 * KIB, 30 * KIB, 30 * KIB, 100 * KIB, 1]);
  want("b");
  assertEquals(takeAnswers(node), ["offer", [30 * KIB, 30 * KIB], [30 * KIB, 1]]);
  const many = holding(Array(501).fill(1));
  many.want("b");
  assertEquals(takeAnswers(many.node).map(({ length }) => length), [500, 1]);
});

Deno.test("a member gets one large answer at a time, however often it asks", () => {
  const { node, want } = holding([40 * KIB, 41 * KIB]);
  for (let count = 0; count < 3; count++) want("old");
  const [first, ...others] = node.holdSends();
  assertEquals(others, []);
  node.sent(first.id, true);
  assertEquals(takeAnswers(node), [[41 * KIB]]);
  want("old");
  assertEquals(node.takeSends({ ok: false }).length, 1);
  assertEquals(takeAnswers(node), []);
  want("old");
  assertEquals(takeAnswers(node), [[40 * KIB], [41 * KIB]]);
});

Deno.test("an answer that is withdrawn for a cancellation comes again with the flag, or without the batch", () => {
  for (const size of [1, 10 * KIB]) {
    const { node, ids, want } = holding([size, size]);
    want("b");
    want("old");
    const answers = node.holdSends();
    node.machine.cancel(ids[0]);
    assertEquals(node.withdrawn, answers.map(({ id }) => id));
    const sent = node.takeSends().filter(({ message }) => message.type !== "cancel");
    const contents = sent.map(({ to, message }) => [
      to,
      message.copies?.map(({ batch, cancelled = false }) => [batch.id, cancelled]) ??
        message.cancelled,
    ]);
    assertEquals(contents, [
      ["b", [[ids[0], true], [ids[1], false]]],
      ["old", [ids[0]]],
      ["old", [[ids[1], false]]],
    ]);
  }
});

/** A node to which members offer a batch of 100 KiB. */
function offered() {
  const node = makeNode();
  const batch = batchOf("a", { body: new Uint8Array(100 * KIB) });
  const { id: batchId, content, signature, origin: { address } } = batch;
  const offer = (name: string, changes = {}) => {
    const described = { batchId, contentBytes: content.length, address, signature, ...changes };
    node.receive({ type: "offer", from: referenceOf(name), asked: true, heads: [], ...described });
  };
  const requests = () => node.takeSends({ type: "want_part" });
  const answer = ({ to, message: { batchId, offset, length } }, changes = {}) => {
    const bytes = content.subarray(offset, offset + length);
    const part = { batchId, offset, bytes, ageMs: 0, cancelled: false, ...changes };
    node.receive({ type: "part", from: referenceOf(to), ...part });
  };
  return { node, batch, offer, requests, answer };
}

Deno.test("a download asks one member, continues at another, and takes age and flag from its last part", () => {
  const { node, batch, offer, requests, answer } = offered();
  offer("a");
  offer("b");
  node.machine.fetch([batch.id], "old");
  const [first, ...others] = node.takeSends();
  assertEquals([first.to, others], ["a", []]);
  answer(first);
  const [lost] = node.takeSends({ ok: false });
  node.fireLast("download");
  const [second] = requests();
  assertEquals([second.to, second.message.offset], ["b", 64 * KIB]);
  answer(lost);
  assertEquals(requests(), []);
  answer(second);
  node.expectEvents();
  answer(requests()[0], { ageMs: 7_000, cancelled: true });
  assertEquals(node.takeEvents(), [
    { type: "batch_accepted", batch, targeted: true, cancelled: true },
  ]);
  assertEquals(node.machine.ageMs(batch.id), 7_000);
});

Deno.test("a download whose source is suspect continues at a member that is alive", () => {
  const { node, batch, offer, requests, answer } = offered();
  offer("a");
  answer(requests()[0]);
  assertEquals(requests().map(({ to }) => to), ["a"]);
  node.peers.set("a", peerOf("a", { protocol: 5, state: "suspect" }));
  node.machine.fetch([batch.id], "b");
  assertEquals(node.takeSends({ type: "want" }).map(({ to }) => to), ["b"]);
  offer("a");
  assertEquals(requests(), []);
  offer("b");
  assertEquals(requests().map(({ to, message }) => [to, message.offset]), [["b", 64 * KIB]]);
});

Deno.test("a download without a part ends after a minute, and a later offer begins another", () => {
  const { node, offer, requests } = offered();
  offer("a");
  const lengths = [];
  for (let sent = requests(); sent.length > 0; sent = requests()) {
    lengths.push(sent[0].message.length / KIB);
    node.fireLast("download");
  }
  assertEquals([lengths, node.nowMs], [[64, 16, 12, 12, 12], 60_000]);
  node.expectEvents("dropped");
  offer("a");
  assertEquals(requests().length, 1);
});

Deno.test("a download is dropped if it is another batch, and takes no part that it has not asked for", () => {
  const { node, batch, offer, requests, answer } = offered();
  offer("a", { batchId: batchOf("a", { number: 2 }).id });
  const [first] = requests();
  answer({ ...first, to: "b" });
  answer(first, { offset: 1 });
  answer(first, { bytes: new Uint8Array(200 * KIB) });
  answer(first, { bytes: new Uint8Array(1) });
  assertEquals(requests(), []);
  answer(first);
  answer(requests()[0]);
  answer(requests()[0]);
  node.expectEvents("dropped");
  assertEquals(node.machine.hasSeen(batch.id), false);
});

Deno.test("eight downloads run at once, and the next begins when one ends", () => {
  const { node, offer, requests } = offered();
  const batches = Array.from({ length: 10 }, (_, number) => batchOf("a", { number }));
  for (const { id } of batches) offer("a", { batchId: id });
  assertEquals(requests().length, 8);
  const copies = [{ batch: batches[0], ageMs: 0 }];
  node.receive({ type: "batch", from: referenceOf("old"), asked: true, heads: [], copies });
  assertEquals(requests().map(({ message }) => message.batchId), [batches[8].id]);
});
