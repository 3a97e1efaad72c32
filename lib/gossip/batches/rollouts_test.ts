/** Roll-outs at the origin, message by message. */
import { assert, assertEquals } from "@std/assert";
import {
  GossipRecorder,
  NONCE,
  peerOf,
  referenceOf,
} from "../../../tests/support/fakes/gossip_recorder.ts";
import type { Amount } from "../../model/amount.ts";
import type { BatchId } from "../../model/id.ts";
import type { GossipMessage } from "./messages.ts";

const NODES = ["a", "b", "c", "d"];
const ONE: Amount = { type: "count", count: 1 };

function make(options: { size?: Amount; maxFailures?: number; nodes?: readonly string[] } = {}) {
  const { size = ONE, maxFailures = 0, nodes = NODES } = options;
  const node = new GossipRecorder({ peers: [...new Set([...NODES, ...nodes])] });
  const { id } = node.submit({ target: { nodes }, rollout: { size, maxFailures } });
  node.takeEvents();
  return { node, id };
}

/** The members that were sent `start`, and how. */
function started(node: GossipRecorder): string[] {
  return node.takeSends().flatMap(({ to, message }) => {
    if (message.type === "start") return [to];
    if (message.type !== "relay") return [];
    return message.carried.map((carried) => `${carried.to.name} by relay`);
  });
}

function reportOf(
  node: string,
  { id: batchId, passed }: { id: BatchId; passed: boolean | "running" },
): GossipMessage {
  const running = passed === "running";
  const done = { state: "done", passed: passed === true, report: Uint8Array.of(7) } as const;
  const begun = { state: "running", passed: false, report: new Uint8Array(0) } as const;
  const from = referenceOf(node);
  return {
    type: "report",
    nonce: NONCE,
    from,
    report: { batchId, node, ...(running ? begun : done) },
  };
}

Deno.test("each member starts once the one before it has passed, in the order that was drawn", () => {
  const { node, id } = make();
  const order = [...node.machine.progress(id)!.keys()];
  assertEquals([...order].sort(), NODES);
  for (const name of order) {
    assertEquals(started(node), [name]);
    node.receive(reportOf(name, { id, passed: "running" }));
    assertEquals(started(node), []);
    node.receive(reportOf(name, { id, passed: true }));
  }
  assertEquals(started(node), []);
  const settled = node.takeEvents().filter(({ type }) => type === "batch_settled");
  assertEquals(settled.length, 1);
});

Deno.test("start is sent again, every second time through another member, until the member answers", () => {
  const { node, id } = make({ nodes: ["a"] });
  const ways = [started(node)];
  for (let attempt = 0; attempt < 3; attempt++) {
    node.fireLast("start_retry");
    ways.push(started(node));
  }
  assertEquals(ways, [["a"], ["a by relay"], ["a"], ["a by relay"]]);
  node.receive(reportOf("a", { id, passed: "running" }));
  node.takeSends();
  const timers = node.timers().length;
  node.fireLast("start_retry");
  assertEquals([started(node), node.timers().length], [[], timers]);
});

Deno.test("the delay between two starts doubles, and begins anew with each stage", () => {
  const { node, id } = make({ nodes: ["a", "b"] });
  const delay = () => node.lastTimer("start_retry").delayMs;
  const [first] = [...node.machine.progress(id)!.keys()];
  assert(delay() >= 1_500 && delay() <= 2_500, `${delay()} ms`);
  node.fireLast("start_retry");
  assert(delay() >= 3_000 && delay() <= 5_000, `${delay()} ms`);
  node.receive(reportOf(first!, { id, passed: true }));
  assert(delay() >= 1_500 && delay() <= 2_500, `${delay()} ms`);
});

Deno.test("an earlier timer of the roll-out does nothing once a later one is set", () => {
  const { node } = make({ nodes: ["a"] });
  const stale = node.lastTimer("start_retry").timer;
  node.fireLast("start_retry");
  node.takeSends();
  node.fire(stale);
  assertEquals(started(node), []);
});

Deno.test("a failure above the maximum stops the roll-out once and skips all who wait", () => {
  const { node, id } = make();
  const [first, ...others] = [...node.machine.progress(id)!.keys()];
  node.takeSends();
  node.receive(reportOf(first!, { id, passed: false }));
  const events = node.takeEvents();
  assertEquals(events.map(({ type }) => type), [
    "progress",
    "rollout_stopped",
    "progress",
    "progress",
    "progress",
    "batch_settled",
  ]);
  assertEquals(events[1], { type: "rollout_stopped", batchId: id, failures: 1 });
  for (const name of others) {
    const expected = { state: "skipped", reason: "rollout_stopped" } as const;
    assertEquals(node.machine.progress(id)?.get(name), expected);
  }
  assertEquals(started(node), []);
});

Deno.test("a roll-out to thousands can be stopped", () => {
  const { node, id } = make({ nodes: Array.from({ length: 3_000 }, (_, index) => `n${index}`) });
  const [first = ""] = node.machine.progress(id)!.keys();
  node.receive(reportOf(first, { id, passed: false }));
  const skipped = [...node.machine.progress(id)!.values()].filter(({ state }) =>
    state === "skipped"
  );
  assertEquals(skipped.length, 2_999);
});

Deno.test("as many failures as the maximum do not stop the roll-out", () => {
  const { node, id } = make({ maxFailures: 1 });
  const [first, second] = [...node.machine.progress(id)!.keys()];
  node.takeSends();
  node.receive(reportOf(first!, { id, passed: false }));
  assertEquals(started(node), [second]);
  node.receive(reportOf(second!, { id, passed: false }));
  const stopped = node.takeEvents().filter(({ type }) => type === "rollout_stopped");
  assertEquals(stopped, [{ type: "rollout_stopped", batchId: id, failures: 2 }]);
});

Deno.test("a stage goes to all its members; the next one waits for the slowest", () => {
  const { node, id } = make({ size: { type: "percent", percent: 50 } });
  const [first, second, third, fourth] = [...node.machine.progress(id)!.keys()];
  assertEquals(started(node).sort(), [first, second].sort());
  node.receive(reportOf(second!, { id, passed: true }));
  assertEquals(started(node), []);
  node.receive(reportOf(first!, { id, passed: true }));
  assertEquals(started(node).sort(), [third, fourth].sort());
});

Deno.test("a member that fails while it is waited for counts as a failure", () => {
  const { node, id } = make();
  const [first] = [...node.machine.progress(id)!.keys()];
  node.takeSends();
  node.peers.set(first!, peerOf(first!, { state: "dead" }));
  node.machine.memberChanged(first!);
  const stopped = node.takeEvents().filter(({ type }) => type === "rollout_stopped");
  assertEquals(stopped, [{ type: "rollout_stopped", batchId: id, failures: 1 }]);
});

Deno.test("a cancelled roll-out skips those who wait and lets the stage end", () => {
  const { node, id } = make();
  const [first, ...others] = [...node.machine.progress(id)!.keys()];
  node.takeSends();
  node.machine.cancel(id);
  assertEquals(node.machine.progress(id)?.get(first!), { state: "pending" });
  for (const name of others) {
    const expected = { state: "skipped", reason: "cancelled" } as const;
    assertEquals(node.machine.progress(id)?.get(name), expected);
  }
  node.takeSends();
  node.receive(reportOf(first!, { id, passed: true }));
  assertEquals(started(node), []);
});

Deno.test("this node starts without a message when its stage comes", () => {
  const node = new GossipRecorder({ peers: NODES });
  const size: Amount = { type: "count", count: 2 };
  node.submit({ target: { nodes: ["self", "a"] }, rollout: { size, maxFailures: 0 } });
  const released = () => node.takeEvents().filter(({ type }) => type === "batch_released").length;
  assertEquals([started(node), released()], [["a"], 1]);
  node.fireLast("start_retry");
  assertEquals([started(node), released()], [["a by relay"], 0]);
});
