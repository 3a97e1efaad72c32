import { OWNER } from "../../operations/security/tokens/caller.ts";
import { assert, assertEquals, assertStrictEquals, assertStringIncludes } from "@std/assert";
import { checkBatch, testId } from "../../../tests/support/samples/batches.ts";
import {
  answerTo,
  ask,
  CHECK,
  done,
  FAIL,
  HandlerBench,
  memberNamed,
  ORDER,
  PASS,
  PRESENCE,
  progressIn,
  STATE,
} from "../../../tests/support/fakes/handler_bench.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import type { Batch } from "../../model/batch.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { encodeReply } from "./codec.ts";
import type { Reply } from "./protocol.ts";
import { BusyError, RefusedError, UsageError } from "../../base/errors.ts";
import type { GossipEvent } from "../../gossip/batches/types.ts";
import { CLIENT_FRAME_MAX_BYTES, REPORT_BODY_MAX_BYTES } from "../../base/limits.ts";
import { encodeMeta } from "../../gossip/swim/meta.ts";

const ID = testId(0);
const RESULTS = { type: "results", batchId: ID } as const;

Deno.test("check: accepted with all members, then progress, then settled", async () => {
  const bench = new HandlerBench();
  const { replies, ended } = ask(bench.handler, CHECK);
  await settle();
  assertEquals(replies, [
    { type: "accepted", batchId: ID, nodes: ["me", "b", "c"] },
    { type: "state", state: STATE },
  ]);
  bench.move("b", { state: "running" });
  await settle();
  bench.move("b", done(FAIL));
  bench.move("me", done(PASS));
  bench.move("c", { state: "unreached", memberState: "dead" });
  bench.settleBatch();
  await ended;
  assertEquals(replies.slice(2), [
    { type: "progress", members: [{ node: "b", state: "running" }] },
    {
      type: "progress",
      members: [
        { node: "b", ...done(FAIL) },
        { node: "me", ...done(PASS) },
        { node: "c", state: "unreached", memberState: "dead" },
      ],
    },
    { type: "settled" },
  ]);
});

Deno.test("check: progress from before the first read is sent as well", async () => {
  const { handler, collected } = new HandlerBench();
  const iterator = handler.handle(CHECK, new AbortController().signal, OWNER);
  const replies = [await iterator.next()];
  for (const name of ["me", "b", "c"]) collected.get(ID)?.set(name, done(PASS));
  handler.notice({ type: "progress", batchId: ID, node: "me", progress: done(PASS) });
  handler.notice({ type: "batch_settled", batchId: ID });
  while (true) {
    const reply = await iterator.next();
    if (reply.done) break;
    replies.push(reply);
  }
  assertEquals(replies.map(({ value }) => value?.type), [
    "accepted",
    "state",
    "progress",
    "settled",
  ]);
});

Deno.test("check: without wait, accepted is the last reply, and names the members that are not alive", async () => {
  const { handler } = new HandlerBench();
  const replies = await answerTo(handler, { ...CHECK, wait: false });
  assertEquals(replies.map(({ type }) => type), ["accepted"]);
  const members = [memberNamed("me"), memberNamed("b", { state: "suspect" })];
  const other = new HandlerBench({ members });
  assertEquals(await answerTo(other.handler, { ...CHECK, wait: false }), [{
    type: "accepted",
    batchId: ID,
    nodes: ["me", "b"],
    missing: [{ node: "b", state: "unreached", memberState: "suspect" }],
    state: STATE,
  }]);
});

Deno.test("check: a suspect member is unreached while it is waited for, and pending when it is trusted", async () => {
  const members = [memberNamed("me"), memberNamed("b", { state: "suspect" })];
  const bench = new HandlerBench({ members });
  const asking = ask(bench.handler, CHECK);
  await settle();
  members[1] = memberNamed("b");
  bench.move("b", { state: "pending" });
  await settle();
  members[1] = memberNamed("b", { state: "suspect" });
  bench.move("b", { state: "running" });
  await settle();
  bench.move("b", done(PASS));
  bench.settleBatch();
  await asking.ended;
  assertEquals(
    progressIn(asking.replies).map(({ state }) => state),
    ["unreached", "pending", "unreached", "done"],
  );
});

Deno.test("check: a client that disconnects ends only its own replies", async () => {
  const bench = new HandlerBench();
  const client = ask(bench.handler, CHECK);
  await settle();
  client.abort.abort();
  await client.ended;
  assertEquals(client.replies.map(({ type }) => type), ["accepted", "state"]);
  bench.move("b", done(PASS));
  bench.settleBatch();
  assertEquals(progressIn(await answerTo(bench.handler, RESULTS))[1], { node: "b", ...done(PASS) });
});

Deno.test("check: a report is sent unchanged, also one that cannot be decoded", async () => {
  const bench = new HandlerBench();
  const asking = ask(bench.handler, CHECK);
  await settle();
  const report = new Uint8Array([0xc1]);
  bench.move("b", { state: "done", passed: false, report });
  await settle();
  asking.abort.abort();
  await asking.ended;
  const [reply] = asking.replies.slice(2);
  const progress = reply?.type === "progress" ? reply.members[0] : undefined;
  assertEquals(progress, { node: "b", state: "done", passed: false, report });
  assertStrictEquals(progress?.state === "done" && progress.report, report);
});

const REFUSED = [
  { name: "a bad target", error: new UsageError("no such target"), code: "bad_request" },
  { name: "too many batches", error: new BusyError("too many batches"), code: "busy" },
  { name: "a rule of the node", error: new RefusedError("it is not signed"), code: "refused" },
] as const;
for (const { name, error, code } of REFUSED) {
  Deno.test(`check: refused for ${name}`, async () => {
    const bench = new HandlerBench();
    bench.refusal = error;
    assertEquals(await answerTo(bench.handler, CHECK), [
      { type: "error", code, message: error.message },
    ]);
  });
}

Deno.test("check: a stopping daemon refuses batches", async () => {
  const { handler, submitted } = new HandlerBench();
  handler.stop();
  const [reply] = await answerTo(handler, CHECK);
  assertEquals([reply?.type === "error" && reply.code, submitted.length], ["busy", 0]);
});

Deno.test("results: for a batch of another origin, only the report of this node", async () => {
  const { handler, known, store, collected } = new HandlerBench();
  await answerTo(handler, { ...CHECK, wait: false });
  collected.clear();
  // Its own batch, of which it has lost the results: it names no node to ask.
  const { origin: _, ...state } = { ...STATE, partial: true };
  assertEquals(await answerTo(handler, RESULTS), [
    { type: "accepted", batchId: ID, nodes: [] },
    { type: "state", state },
    { type: "settled" },
  ]);
  for (const results of [PASS, FAIL]) {
    const { passed, report } = done(results);
    // `passed` of the record is ignored: it is computed from the report.
    store.keep({ type: "finished", batch: known[0] as Batch, passed: !passed, report });
    assertEquals(await answerTo(handler, RESULTS), [
      { type: "accepted", batchId: ID, nodes: ["me"] },
      { type: "state", state },
      { type: "progress", members: [{ node: "me", state: "done", passed, report }] },
      { type: "settled" },
    ]);
  }
});

Deno.test("results: the report of this node is sent unchanged, also if it cannot be decoded", async () => {
  const members = [memberNamed("me"), memberNamed("origin")];
  const { handler, store } = new HandlerBench({ members });
  const report = new Uint8Array([0xc1]);
  store.keep({ type: "finished", batch: checkBatch({ id: ID }), passed: true, report });
  const replies = await answerTo(handler, RESULTS);
  assertEquals(replies.filter(({ type }) => type === "progress"), [
    { type: "progress", members: [{ node: "me", state: "done", passed: false, report }] },
  ]);
  // The batch has expired here; its origin is still known.
  const state = { origin: "origin", partial: true, target: {}, cancelled: false };
  assertEquals(replies[1], { type: "state", state });
});

Deno.test("results: with wait, what is missing follows until the batch is settled", async () => {
  const bench = new HandlerBench({ members: [memberNamed("me"), memberNamed("b")] });
  await answerTo(bench.handler, { ...CHECK, wait: false });
  bench.move("me", done(PASS));
  const asking = ask(bench.handler, { type: "results", batchId: ID, wait: true });
  await settle();
  assertEquals(asking.replies.map(({ type }) => type), [
    "accepted",
    "state",
    "progress",
  ]);
  bench.move("b", done(FAIL));
  bench.settleBatch();
  await asking.ended;
  assertEquals(asking.replies.slice(3), [
    { type: "progress", members: [{ node: "b", ...done(FAIL) }] },
    { type: "settled" },
  ]);
  const settled = await answerTo(bench.handler, { type: "results", batchId: ID, wait: true });
  assertEquals(settled.at(-1), { type: "settled" });
});

Deno.test("cancel: says that a batch had ended if nothing of it could still be stopped", async () => {
  const cases: readonly (readonly [MemberProgress, boolean, Reply])[] = [
    [{ state: "pending" }, false, { type: "done" }],
    [{ state: "running" }, true, { type: "done" }],
    [{ state: "unreached", memberState: "dead" }, false, { type: "done" }],
    [done(PASS), false, { type: "done", ended: { reason: "reported", reported: 2 } }],
    [{ state: "skipped", reason: "not_targeted" }, false, {
      type: "done",
      ended: { reason: "reported", reported: 1 },
    }],
    [{ state: "skipped", reason: "not_alive" }, false, { type: "done" }],
    [{ state: "unreached", memberState: "dead" }, true, {
      type: "done",
      ended: { reason: "expired", reported: 1 },
    }],
  ];
  for (const [progress, expired, expected] of cases) {
    const bench = new HandlerBench({ members: [memberNamed("me"), memberNamed("b")] });
    await answerTo(bench.handler, { ...CHECK, wait: false });
    bench.move("me", done(PASS));
    bench.move("b", progress);
    if (expired) bench.known.length = 0;
    assertEquals(await answerTo(bench.handler, { type: "cancel", batchId: ID }), [expected]);
    assertEquals(await answerTo(bench.handler, { type: "cancel", batchId: ID }), [{
      type: "done",
    }]);
  }
});

Deno.test("results and cancel: an unknown batch is an error that names it", async () => {
  const { handler, cancelled } = new HandlerBench();
  const unknown = testId(7);
  for (const type of ["results", "cancel"] as const) {
    const [reply] = await answerTo(handler, { type, batchId: unknown });
    assertEquals(reply?.type === "error" && reply.code, "unknown_batch");
    assertStringIncludes(reply?.type === "error" ? reply.message : "", `"${unknown}"`);
  }
  await answerTo(handler, { ...CHECK, wait: false });
  for (const _ of ["once", "again"]) {
    assertEquals(await answerTo(handler, { type: "cancel", batchId: ID }), [{ type: "done" }]);
  }
  assertEquals(cancelled, [ID]);
  const [, state] = await answerTo(handler, RESULTS);
  assertEquals(state, { type: "state", state: { ...STATE, cancelled: true } });
});

Deno.test("results: a skipped member has its reason", async () => {
  const bench = new HandlerBench({ members: [memberNamed("me"), memberNamed("b")] });
  await answerTo(bench.handler, { ...CHECK, wait: false });
  bench.move("b", { state: "skipped", reason: "cancelled" });
  const replies = await answerTo(bench.handler, RESULTS);
  assertEquals(progressIn(replies)[1], { node: "b", state: "skipped", reason: "cancelled" });
});

Deno.test("check: order, limit and roll-out are passed on unchanged", async () => {
  const limit = { type: "percent", percent: 50 } as const;
  const rollout = { size: { type: "count", count: 1 }, maxFailures: 0 } as const;
  const { content } = checkBatch({ id: ID, issuedAtMs: 3 });
  const signed = { type: "signed", content, signature: new Uint8Array(96) } as const;
  const unsigned = { ...ORDER, target: { nodes: ["b"] }, expiresInMs: 7 };
  for (const order of [unsigned, signed]) {
    for (const more of [{}, { limit }, { rollout }, { limit, rollout }]) {
      const { handler, submitted } = new HandlerBench();
      await answerTo(handler, { ...CHECK, order, ...more, wait: false });
      assertEquals(submitted, [{ order, ...more }]);
      assertStrictEquals(submitted[0]?.order, order);
    }
  }
});

Deno.test("check: the state is sent when the stage changes", async () => {
  const bench = new HandlerBench();
  const rollout = { size: { type: "count", count: 1 }, maxFailures: 0 } as const;
  const { replies, ended } = ask(bench.handler, { ...CHECK, rollout });
  await settle();
  bench.move("me", done(PASS));
  await settle();
  bench.move("b", done(FAIL));
  bench.move("c", { state: "skipped", reason: "rollout_stopped" });
  bench.settleBatch();
  await ended;
  const sent = replies.flatMap((reply) => reply.type === "state" ? [reply.state.rollout] : []);
  const stages = { stages: 3, maxFailures: 0 };
  assertEquals(sent, [
    { stage: 1, failures: 0, stopped: false, ...stages },
    { stage: 2, failures: 0, stopped: false, ...stages },
    { stage: 2, failures: 1, stopped: true, ...stages },
  ]);
});

Deno.test("results: the signer of a batch is named as in the trusted keys", async () => {
  const { handler } = new HandlerBench({ signerOf: () => "ada" });
  await answerTo(handler, { ...CHECK, wait: false });
  const [, state] = await answerTo(handler, RESULTS);
  assertEquals(state, { type: "state", state: { ...STATE, signer: "ada" } });
});

Deno.test("members: state, tags, whether it runs gossipcheck, and whether it is this daemon", async () => {
  const { handler } = new HandlerBench({
    members: [
      memberNamed("me", { meta: encodeMeta(new Map([["role", "web"]]), PRESENCE) }),
      memberNamed("failed", { state: "dead", meta: new Uint8Array([1]), degraded: "udp" }),
    ],
  });
  const address = { host: "192.0.2.1", port: 3505 };
  assertEquals(await answerTo(handler, { type: "members" }), [
    {
      type: "members",
      members: [
        {
          name: "me",
          address,
          state: "alive",
          tags: { role: "web" },
          runsGossipcheck: true,
          self: true,
        },
        {
          name: "failed",
          address,
          state: "failed",
          tags: {},
          runsGossipcheck: false,
          self: false,
          degraded: "udp",
        },
      ],
    },
    { type: "settled" },
  ]);
});

Deno.test("members: however many there are, no reply is too long", async () => {
  const meta = encodeMeta(new Map([["role", "x".repeat(480)]]));
  const members = Array.from(
    { length: 10_000 },
    (_, index) => memberNamed(`${index}`.padStart(255, "n"), { meta }),
  );
  const replies = await answerTo(new HandlerBench({ members }).handler, { type: "members" });
  assertEquals(replies.pop(), { type: "settled" });
  const names = replies.flatMap((reply) => {
    assert(encodeReply(reply).length < 2 ** 20);
    return reply.type === "members" ? reply.members.map(({ name }) => name) : [];
  });
  assertEquals(names, members.map(({ name }) => name));
});

Deno.test("results: those of many members share replies, none of which is too long", async () => {
  const members = Array.from({ length: 2_500 }, (_, index) => memberNamed(`n${index}`));
  const bench = new HandlerBench({ members });
  await answerTo(bench.handler, { ...CHECK, wait: false });
  const report = new Uint8Array(REPORT_BODY_MAX_BYTES);
  for (const name of ["n0", "n1", "n2"]) bench.move(name, { state: "done", passed: true, report });
  const replies = await answerTo(bench.handler, RESULTS);
  assertEquals(progressIn(replies).map(({ node }) => node), members.map(({ name }) => name));
  assertEquals(
    replies.flatMap((reply) => reply.type === "progress" ? [reply.members.length] : []),
    [1, 1, 1, 1_000, 1_000, 497],
  );
  assert(replies.every((reply) => encodeReply(reply).length <= CLIENT_FRAME_MAX_BYTES));
});

Deno.test("events of batches without followers are ignored", async () => {
  const { handler } = new HandlerBench();
  const before = await answerTo(handler, RESULTS);
  const batch = checkBatch();
  const batchId = batch.id;
  const events: GossipEvent[] = [
    { type: "batch_settled", batchId },
    { type: "progress", batchId, node: "b", progress: { state: "pending" } },
    { type: "batch_expired", batchId },
    { type: "batch_accepted", batch, targeted: true, cancelled: false },
    { type: "batch_not_stored", batchId, reason: "the disk is full" },
  ];
  for (const event of events) handler.notice(event);
  assertEquals(await answerTo(handler, RESULTS), before);
});

Deno.test("checks are issued as they were sent", async () => {
  const { handler, known } = new HandlerBench();
  await answerTo(handler, { ...CHECK, wait: false });
  assertEquals(known[0]?.body, ORDER.body);
});
