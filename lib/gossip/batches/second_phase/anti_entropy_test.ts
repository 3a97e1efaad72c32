/** The bounds of anti-entropy, each at the bound and one past it. */
import { assert, assertEquals } from "@std/assert";
import { testId } from "../../../../tests/support/samples/batches.ts";
import {
  batchOf,
  GossipRecorder,
  peerOf,
  pushOf,
  referenceOf,
} from "../../../../tests/support/fakes/gossip_recorder.ts";
import type { OutgoingMessage } from "../../transport/send_queue.ts";
import { AntiEntropy } from "./anti_entropy.ts";
import { decodeGossip } from "../codec.ts";
import { idSums } from "./digests.ts";
import { BatchHistory } from "../history.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../settings.ts";

const MINUTE = 60_000;

/** Anti-entropy alone, of a node with the members a and b. */
function make(options: { random?: number; maxBatches?: number } = {}) {
  const clock = { now: 0, nowMs: () => clock.now, wallMs: () => clock.now };
  const sent: OutgoingMessage[] = [];
  const transport = {
    send: (outgoing: OutgoingMessage) => sent.push(outgoing) > 0,
    sendDatagram: () => false,
    timeoutMs: () => 100,
    isSlow: () => false,
    roundTripMs: 0,
    pending: 0,
    busy: false,
  };
  const effects = { setTimer: () => () => {}, persist() {}, emit() {} };
  const settings = DEFAULT_GOSSIP_SETTINGS;
  const peers = [peerOf("a"), peerOf("b")];
  const context = {
    settings,
    peers: {
      self: peerOf("self"),
      peers: () => peers.values(),
      peer: (name: string) => peers.find((peer) => peer.name === name),
    },
    effects,
    clock,
    random: { next: () => options.random ?? 0, bytes: (length: number) => new Uint8Array(length) },
    transport,
    ages: { nowMs: clock.nowMs, waitedMs: () => 0 },
    admit: () => undefined,
    madeAtMs: 0,
  };
  const { maxIds, maxBatchBytes: maxBytes } = settings;
  const { maxBatches = settings.maxBatches } = options;
  const history = new BatchHistory({ maxIds, maxBatches, maxBytes, clock, seed: 1 });
  const antiEntropy = new AntiEntropy(context, {
    history,
    downloads: { isArriving: () => false },
    runs: { listOutlived: () => [] },
  });
  const messages = () => sent.splice(0).map(({ message }) => decodeGossip(message));
  const wanted = () => messages().flatMap((message) => message.type === "want" ? message.ids : []);
  const digest = (from: string, ids: readonly string[]) =>
    antiEntropy.takeDigest({
      type: "digest",
      from: referenceOf(from),
      compare: 0,
      ids,
      cancelled: [],
    });
  return { antiEntropy, clock, digest, history, messages, wanted };
}

Deno.test("a refused batch is asked of the same member again after five minutes", () => {
  const { antiEntropy, clock, digest, wanted } = make();
  antiEntropy.refused(testId(1), referenceOf("a"));
  clock.now += 5 * MINUTE - 1;
  digest("a", [testId(1)]);
  assertEquals(wanted(), []);
  clock.now += 1;
  digest("a", [testId(1)]);
  assertEquals(wanted(), [testId(1)]);
});

Deno.test("20,000 refusals are remembered", () => {
  const { antiEntropy, digest, wanted } = make();
  for (let number = 0; number < 20_000; number++) {
    antiEntropy.refused(testId(number), referenceOf("a"));
  }
  digest("a", [testId(0), testId(1)]);
  assertEquals(wanted(), []);
  antiEntropy.refused(testId(20_000), referenceOf("a"));
  digest("a", [testId(0), testId(1)]);
  assertEquals(wanted(), [testId(0)]);
});

Deno.test("20,000 batches are asked for at a time, each of one member for five seconds", () => {
  const { clock, digest, wanted } = make();
  const ids = Array.from({ length: 20_000 }, (_, number) => testId(number));
  digest("a", ids.slice(0, 19_999));
  assertEquals(wanted().length, 19_999);
  digest("b", [testId(50_000), testId(50_001)]);
  assertEquals(wanted(), [testId(50_000)]);
  digest("b", [testId(50_001)]);
  assertEquals(wanted(), []);
  clock.now += 4_999;
  digest("b", [testId(0), testId(50_001)]);
  assertEquals(wanted(), []);
  clock.now += 1;
  digest("b", [testId(0), testId(50_001)]);
  assertEquals(wanted(), [testId(0), testId(50_001)]);
});

Deno.test("a batch that has come frees its place among those asked for", () => {
  const { antiEntropy, digest, wanted } = make();
  digest("a", Array.from({ length: 20_000 }, (_, number) => testId(number)));
  wanted();
  antiEntropy.came(testId(7));
  digest("b", [testId(50_000), testId(50_001)]);
  assertEquals(wanted(), [testId(50_000)]);
});

Deno.test("a member is greeted with a probability of the fan-out by the number of members", () => {
  // Five of ten nodes: those whose random number is below a half.
  for (const [random, greets] of [[0.49, true], [0.5, false]] as const) {
    const { antiEntropy, history, messages } = make({ random });
    history.keep({ batch: batchOf("a"), ageMs: 0 }, { cancelled: false, released: false });
    antiEntropy.greet(referenceOf("a"), 10);
    const [greeting] = messages();
    assertEquals(greeting?.type === "sums", greets);
  }
});

Deno.test("a node without batches greets only as many members as its fan-out", () => {
  const { antiEntropy, messages } = make();
  for (let aliveMembers = 1; aliveMembers <= 100; aliveMembers++) {
    antiEntropy.greet(referenceOf("a"), aliveMembers);
  }
  assertEquals(messages().length, 5);
});

Deno.test("a digest names the 20,000 newest batches", () => {
  const { antiEntropy, history, messages } = make({ maxBatches: 30_000 });
  const batch = batchOf("a");
  for (let number = 0; number <= 20_000; number++) {
    const copy = { batch: { ...batch, id: testId(number) }, ageMs: 0 };
    history.keep(copy, { cancelled: number % 2 === 0, released: true });
  }
  antiEntropy.takeSums({ type: "sums", from: referenceOf("a"), sums: idSums([]) });
  const [digest] = messages();
  assert(digest?.type === "digest");
  assertEquals([digest.ids.length, digest.cancelled.length], [10_000, 10_000]);
  assertEquals([digest.cancelled[0], digest.ids[9_999]], [testId(20_000), testId(1)]);
});

/** A node that holds the batches of these numbers. */
function holding(...numbers: readonly number[]): GossipRecorder {
  const node = new GossipRecorder({ peers: ["a", "b", "self"] });
  for (const number of numbers) node.receive(pushOf(batchOf("a", { number }), "b"));
  node.takeSends();
  return node;
}

/** Lets one node begin a round and both answer; returns the types of all messages. */
function round(one: GossipRecorder, other: GossipRecorder): string[] {
  const types: string[] = [];
  one.fireLast("advertise");
  for (let [from, to] = [one, other];; [from, to] = [to, from]) {
    const sent = from.takeSends().map(({ message }) => message);
    if (sent.length === 0) return types;
    types.push(...sent.map(({ type }) => type));
    sent.forEach((message) => to.receive(message));
  }
}

Deno.test("in a round a node compares sums with one member, and ids only if they differ", () => {
  const numbers = Array.from({ length: 300 }, (_, number) => number);
  const full = holding(...numbers);
  assertEquals(round(full, holding(...numbers.toReversed())), ["sums"]);
  const begins = holding(...numbers.slice(1));
  assertEquals(round(begins, full), ["sums", "digest", "want", "batch"]);
  const answers = holding(...numbers.slice(1));
  assertEquals(round(full, answers), ["sums", "digest", "digest", "want", "batch"]);
  for (const node of [begins, answers]) assertEquals(node.machine.status().batches, 300);
});

Deno.test("of two nodes that differ each gets what it misses, batches and cancellations", () => {
  const [one, other] = [holding(1, 2, 3), holding(3, 4)];
  const idOf = (number: number) => batchOf("a", { number }).id;
  one.machine.cancel(idOf(3));
  one.takeSends();
  round(one, other);
  for (const node of [one, other]) {
    assertEquals(node.machine.status().batches, 4);
    assert(node.machine.isCancelled(idOf(3)));
  }
  assertEquals(round(other, one), ["sums"]);
});
