/** Which members a submission is for, and which submissions are refused. */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { submissionOf } from "../../../tests/support/samples/batches.ts";
import {
  GossipRecorder,
  peerOf,
  referenceOf,
} from "../../../tests/support/fakes/gossip_recorder.ts";
import type { Amount } from "../../model/amount.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { UsageError } from "../../base/errors.ts";
import { BATCH_BODY_MAX_BYTES } from "../../base/limits.ts";

const PENDING: MemberProgress = { state: "pending" };

/** The members a to f: c suspect, d failed, e left, f without gossipcheck. */
function make(): GossipRecorder {
  const node = new GossipRecorder({ peers: ["a", "b"] });
  node.peers.set("c", peerOf("c", { state: "suspect" }));
  node.peers.set("d", peerOf("d", { state: "dead" }));
  node.peers.set("e", peerOf("e", { state: "left" }));
  node.peers.set("f", peerOf("f", { runsGossipcheck: false }));
  return node;
}

function membersOf(changes: Parameters<typeof submissionOf>[0]): Record<string, MemberProgress> {
  const node = make();
  return Object.fromEntries(node.machine.progress(node.submit(changes).id) ?? []);
}

const FAILED: MemberProgress = { state: "unreached", memberState: "dead" };
const LEFT_OUT: MemberProgress = { state: "skipped", reason: "not_alive" };
const ONE_BY_ONE = { size: { type: "count", count: 1 }, maxFailures: 9 } as const;

Deno.test("a batch for all is for every member that runs gossipcheck and has not left", () => {
  assertEquals(membersOf({}), { self: PENDING, a: PENDING, b: PENDING, c: PENDING, d: FAILED });
  const named = membersOf({ target: { nodes: ["?"] } });
  assertEquals(named, { a: PENDING, b: PENDING, c: PENDING, d: FAILED });
});

Deno.test("a member that is named and failed or left counts as unreached", () => {
  const left: MemberProgress = { state: "unreached", memberState: "left" };
  assertEquals(membersOf({ target: { nodes: ["e", "a", "d", "a"] } }), {
    a: PENDING,
    e: left,
    d: FAILED,
  });
  assertEquals(membersOf({ target: { nodes: ["d"] } }), { d: FAILED });
  assertEquals(membersOf({ target: { nodes: ["e"] } }), { e: left });
});

Deno.test("members that are not alive are left out on request", () => {
  const expected = { self: PENDING, a: PENDING, b: PENDING, c: LEFT_OUT, d: LEFT_OUT };
  assertEquals(membersOf({ aliveOnly: true }), expected);
  assertEquals(membersOf({ aliveOnly: true, rollout: ONE_BY_ONE }), expected);
  const limit = { type: "count", count: 9 } as const;
  assertEquals(membersOf({ aliveOnly: true, limit }), expected);
});

Deno.test("a sample is drawn among the alive members, and filled up with the others", () => {
  const limit = (amount: Amount) =>
    Object.entries(membersOf({ target: { nodes: ["a", "b", "c", "d", "e"] }, limit: amount }));
  const drawn = (amount: Amount) =>
    limit(amount).filter(([, { state }]) => state !== "skipped").map(([name]) => name);
  assertEquals(drawn({ type: "count", count: 9 }).sort(), ["a", "b", "c", "d"]);
  assertEquals(drawn({ type: "count", count: 3 }).sort(), ["a", "b", "c"]);
  assertEquals(drawn({ type: "count", count: 2 }).sort(), ["a", "b"]);
  assertEquals(drawn({ type: "percent", percent: 25 }).length, 1);
  assertEquals(limit({ type: "count", count: 2 }).slice(2), [["c", LEFT_OUT], ["d", LEFT_OUT]]);
});

Deno.test("stages are in random order, with suspect and failed members last", () => {
  const firsts = new Set<string>();
  for (let seed = 0; seed < 60; seed++) {
    const node = new GossipRecorder({ peers: ["a", "b"], seed });
    node.peers.set("d", peerOf("d", { state: "dead" }));
    node.peers.set("c", peerOf("c", { state: "suspect" }));
    const { id } = node.submit({ target: { nodes: ["*"] }, rollout: ONE_BY_ONE });
    const names = [...node.machine.progress(id)!.keys()];
    assertEquals(names.slice(0, 3).sort(), ["a", "b", "self"]);
    assertEquals(names.slice(3), ["c", "d"]);
    firsts.add(names[0]!);
  }
  assertEquals([...firsts].sort(), ["a", "b", "self"]);
});

const REFUSED: readonly (readonly [Parameters<typeof submissionOf>[0], string])[] = [
  [{ target: { nodes: ["z"] } }, 'no member is named "z"'],
  [{ target: { nodes: ["a", "z"] } }, 'no member is named "z"'],
  [{ target: { nodes: ["f"] } }, 'member "f" does not run gossipcheck'],
  [{ target: { nodes: ["z*"] } }, "the target names no member; list-members shows them all"],
  [{ target: { nodes: ["d"] }, aliveOnly: true }, "the target names no member that is alive"],
  [{ body: new Uint8Array(BATCH_BODY_MAX_BYTES + 1) }, "2097153 bytes long; maximum 2097152"],
  [{ expiresInMs: -1 }, "the expiry of -1 ms must be a whole number"],
  [{ expiresInMs: 0.5 }, "the expiry of 0.5 ms must be a whole number"],
  [{ expiresInMs: 2 ** 53 }, "the expiry of 9007199254740992 ms must be a whole number"],
];

Deno.test("a submission that cannot be what was meant is refused, and nothing is sent", () => {
  for (const [changes, message] of REFUSED) {
    const node = make();
    assertThrows(() => node.machine.submit(submissionOf(changes)), UsageError, message);
    assertEquals([node.takeSends(), node.takeEvents()], [[], []]);
  }
});

Deno.test("a batch has this node as its origin, its times and a body of maximum size", () => {
  const node = make();
  node.nowMs = 12.7;
  const { origin, issuedAtMs, expiresAtMs, body, held } = node.submit({
    body: new Uint8Array(BATCH_BODY_MAX_BYTES),
    expiresInMs: 1,
  });
  assertEquals(origin, referenceOf("self"));
  assertEquals([issuedAtMs, expiresAtMs, held], [1_000_012, 1_000_013, false]);
  assertEquals(body.length, BATCH_BODY_MAX_BYTES);
  assertEquals(node.submit({ expiresInMs: 0 }).expiresAtMs, 0);
  const sampled = node.submit({ limit: { type: "count", count: 1 } });
  assert(sampled.held);
});
