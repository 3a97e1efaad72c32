/** Tests of nodes that run detached actions: they may be away for a while. */
import { assert, assertEquals } from "@std/assert";
import {
  batchOf,
  GossipRecorder,
  NONCE,
  peerOf,
  pushOf,
  referenceOf,
} from "../../../tests/support/fakes/gossip_recorder.ts";
import type { GossipMessage } from "./messages.ts";
import type { MemberProgress } from "../../model/progress.ts";

const DONE = { state: "done", passed: true, report: Uint8Array.of(7) } as const;
const HOUR_MS = 3_600_000;

/** An origin with a batch on which the member `a` has said that it may be away for an hour. */
function origin(changes: { readonly held?: boolean } = {}) {
  const node = new GossipRecorder({ peers: ["a", "b"] });
  const rollout = { rollout: { size: { type: "count", count: 1 }, maxFailures: 0 } } as const;
  const { id } = node.submit(changes.held ? rollout : {});
  const report = (more: Partial<(GossipMessage & { type: "report" })["report"]> = {}) => {
    const empty = { passed: false, report: new Uint8Array(0) };
    node.receive({
      type: "report",
      nonce: NONCE,
      from: referenceOf("a"),
      report: { batchId: id, node: "a", state: "detached", ...empty, awayMs: HOUR_MS, ...more },
    });
  };
  const change = (state: "alive" | "dead" | "left" | "unknown") => {
    if (state === "unknown") node.peers.delete("a");
    else node.peers.set("a", peerOf("a", { state }));
    node.machine.memberChanged("a");
  };
  const a = () => node.machine.progress(id)?.get("a");
  return { node, id, report, change, a };
}

Deno.test("a member that runs a detached action is waited for while it is away, and counted when it reports", () => {
  for (const gone of ["dead", "left"] as const) {
    const { node, report, change, a } = origin();
    report();
    const away: MemberProgress = { state: "running", awayMs: HOUR_MS };
    assertEquals(a(), away);
    change(gone);
    node.nowMs += HOUR_MS - 1;
    node.fireLast("expire");
    assertEquals(a(), away);
    change("alive");
    node.nowMs += HOUR_MS;
    node.fireLast("expire");
    assertEquals(a(), away, "it is back, and runs");
    report({ ...DONE });
    assertEquals(a(), DONE);
  }
});

Deno.test("a member that is forgotten while it is away is no longer waited for", () => {
  const { report, change, a } = origin();
  report();
  change("dead");
  change("unknown");
  assertEquals(a(), { state: "unreached", memberState: "dead" });
});

Deno.test("a member that does not come back in time is unreached, and a late report still counts", () => {
  const { node, report, change, a } = origin();
  report();
  change("left");
  node.nowMs += HOUR_MS;
  node.fireLast("expire");
  assertEquals(a(), { state: "unreached", memberState: "left" });
  report({ ...DONE });
  assertEquals(a(), DONE);
});

Deno.test("a late running report does not take back that a member may be away; a new detached one moves the limit", () => {
  const { node, report, change, a } = origin();
  report();
  report({ state: "running" });
  assertEquals(a(), { state: "running", awayMs: HOUR_MS });
  node.nowMs += HOUR_MS / 2;
  report();
  change("dead");
  node.nowMs += HOUR_MS - 1;
  node.fireLast("expire");
  assertEquals(a()?.state, "running");
  node.nowMs += 1;
  node.fireLast("expire");
  assertEquals(a()?.state, "unreached");
});

Deno.test("an origin that restarts waits for as long again", () => {
  const { id: batchId } = batchOf("self");
  const members = new Map<string, MemberProgress>([["a", { state: "running", awayMs: HOUR_MS }]]);
  const collections = [{ batchId, target: {}, held: false, members }];
  const restored = {
    resumed: [],
    seen: [batchId],
    batches: [],
    cancelled: [],
    collections,
    reports: [],
  };
  const node = new GossipRecorder({ peers: [], machine: { restored } });
  node.nowMs += HOUR_MS - 1;
  node.fireLast("expire");
  assertEquals(node.machine.progress(batchId)?.get("a")?.state, "running");
  node.nowMs += 1;
  node.fireLast("expire");
  assertEquals(node.machine.progress(batchId)?.get("a"), {
    state: "unreached",
    memberState: "dead",
  });
});

Deno.test("detached is sent at once and again until it is confirmed, which is told; then done follows", () => {
  const node = new GossipRecorder({ peers: ["a", "b"] });
  const { id } = batchOf("a");
  node.receive(pushOf(batchOf("a"), "a"));
  node.takeSends();
  node.machine.report(id, { state: "running" });
  node.machine.report(id, { state: "detached", awayMs: 5 });
  const sent = () => node.takeSends({ type: "report" }).map(({ message }) => message);
  const [message] = sent();
  assert(message?.type === "report");
  const empty = { passed: false, report: new Uint8Array(0) };
  assertEquals(message.report, {
    batchId: id,
    node: "self",
    state: "detached",
    ...empty,
    awayMs: 5,
  });
  node.fireLast("report_retry");
  node.fireLast("report_retry");
  assertEquals(sent().length, 1);
  node.takeEvents();
  const confirm = { type: "confirm", from: referenceOf("a"), batchId: id, node: "self" } as const;
  node.confirm({ ...confirm, state: "running" });
  node.expectEvents();
  node.confirm({ ...confirm, state: "detached" });
  node.expectEvents("detached_confirmed");
  node.fireLast("report_retry");
  assertEquals(sent(), []);
  node.machine.report(id, DONE);
  assertEquals(sent().length, 1);
  node.machine.report(id, { state: "detached", awayMs: 5 });
  assertEquals(sent(), []);
  node.confirm({ ...confirm, state: "done" });
  node.expectEvents("report_confirmed");
});

Deno.test("the origin knows at once that it may be away itself", () => {
  const node = new GossipRecorder({ peers: ["a"] });
  const { id } = node.submit();
  node.takeEvents();
  node.machine.report(id, { state: "detached", awayMs: 5 });
  node.answerJournal();
  assertEquals(node.machine.progress(id)?.get("self"), { state: "running", awayMs: 5 });
  assert(node.takeEvents().some(({ type }) => type === "detached_confirmed"));
  node.machine.report(id, DONE);
  node.answerJournal();
  assertEquals(node.machine.progress(id)?.get("self"), DONE);
});

Deno.test("a node that resumes a batch reports to its origin, also if the batch has expired meanwhile", () => {
  const { id: batchId } = batchOf("a");
  const resumed = [{ batchId, origin: referenceOf("a") }];
  const restored = {
    resumed,
    seen: [batchId],
    batches: [],
    cancelled: [],
    collections: [],
    reports: [],
  };
  const node = new GossipRecorder({ peers: ["a"], machine: { restored } });
  node.machine.report(batchId, DONE);
  assertEquals(node.takeSends({ type: "report" }).map(({ to }) => to), ["a"]);
});

/** A node that has sent the origin `a` a report on a wait, which is not acknowledged yet. */
function waiting() {
  const node = new GossipRecorder({ peers: ["a"] });
  const { id } = batchOf("a");
  node.receive(pushOf(batchOf("a"), "a"));
  node.takeSends();
  node.machine.report(id, { state: "detached", awayMs: 0, waitsFor: "a free slot" });
  const [first] = node.holdSends();
  return { node, id, first };
}

Deno.test("the report on a wait is withdrawn when the wait ends", () => {
  const { node, id, first } = waiting();
  node.machine.report(id, { state: "detached", awayMs: 0 });
  assertEquals(node.withdrawn, [first.id]);
  assertEquals(node.takeSends().map(({ message }) => message.report.waitsFor), [undefined]);
});

Deno.test("an origin that has restarted learns again what a member waits for", () => {
  const { node, id, first } = waiting();
  node.sent(first.id, true);
  const confirmed = { from: referenceOf("a"), batchId: id, node: "self", state: "detached" };
  node.confirm({ type: "confirm", ...confirmed });
  node.peers.set("a", peerOf("a", { session: "2" }));
  node.machine.memberChanged("a");
  node.fireLast("report_retry");
  const reports = node.takeSends({ type: "report" });
  assertEquals(reports.map(({ message }) => message.report.waitsFor), ["a free slot"]);
});
