/** What a new node asks for and spreads, and when another push/pull is due. */
import { assert, assertEquals } from "@std/assert";
import {
  addressOf,
  aliveOf,
  nodeOf,
  pushPullOf,
  Recorder,
} from "../../../tests/sim/simulator/recorder.ts";
import type { PushPullNode } from "../wire/messages.ts";
import { encodeMeta } from "./meta.ts";

const TEN = Array.from({ length: 10 }, (_, index) => nodeOf(index + 1));

/** A node that has just joined ten others. */
function joined(): Recorder {
  const me = new Recorder({});
  me.machine.start();
  me.machine.join([addressOf(1)]);
  me.machine.receiveReply(me.takeExchange("join").exchange, pushPullOf(TEN));
  me.clear();
  return me;
}

function pushPulls(me: Recorder): number {
  return me.exchanges.filter(({ exchange }) => exchange.purpose === "push_pull").length;
}

Deno.test("a new node opens another push/pull soon, with itself as the only member", () => {
  const me = joined();
  me.passAnswered(1_500);
  const { request } = me.takeExchange("push_pull");
  assert(request.type === "pushPull");
  assertEquals(request.nodes.map(({ name }) => name), ["me"]);
});

Deno.test("packets that arrive do not postpone that push/pull", () => {
  const me = joined();
  for (let passedMs = 0; passedMs < 1_500; passedMs += 100) {
    me.hear(1, aliveOf(1));
    me.pass(100);
  }
  assertEquals(pushPulls(me), 1);
});

Deno.test("a push/pull without new members is not followed by another one soon", () => {
  const me = joined();
  me.passAnswered(1_500);
  me.machine.receiveReply(me.takeExchange("push_pull").exchange, pushPullOf(TEN));
  me.passAnswered(10_000);
  assertEquals(pushPulls(me), 0);
});

Deno.test("after five probe intervals a node sends its full state", () => {
  const me = joined();
  me.passAnswered(120_000);
  const requests = me.exchanges.flatMap(({ request }) =>
    request.type === "pushPull" ? [request.nodes.length] : []
  );
  assertEquals([requests[0], requests.at(-1)], [1, 11]);
});

Deno.test("a node is new until five probe intervals have passed since it joined", () => {
  for (const [ms, members] of [[4_999, 1], [5_000, 11]] as const) {
    const me = joined();
    me.pass(ms);
    me.clear();
    me.machine.join([addressOf(50)]);
    const { request } = me.takeExchange("join");
    assertEquals(request.type === "pushPull" && request.nodes.length, members, `${ms} ms`);
  }
});

Deno.test("a push/pull that brought more than one in a hundred new members is followed by another", () => {
  for (const [members, expected] of [[100, 0], [101, 1]] as const) {
    const me = Recorder.among(99);
    me.passAnswered(4_000);
    me.machine.join([addressOf(1)]);
    const all = Array.from({ length: members }, (_, index) => nodeOf(index + 1));
    me.machine.receiveReply(me.takeExchange("join").exchange, pushPullOf(all));
    me.clear();
    me.passAnswered(2_000);
    assertEquals(pushPulls(me), expected, `${members + 1} members`);
  }
});

Deno.test("a cluster that has grown by more than half without a push/pull requires one", () => {
  for (const [members, expected] of [[149, 0], [150, 1]] as const) {
    const me = Recorder.among(99);
    me.passAnswered(4_000);
    me.stream(1, pushPullOf([nodeOf(1)]));
    me.clear();
    for (let number = 100; number <= members; number++) me.hear(1, aliveOf(number));
    me.exchanges.length = 0;
    me.passAnswered(2_000);
    assertEquals(pushPulls(me), expected, `${members + 1} members`);
  }
});

Deno.test("the first member that a node hears of is asked for its state soon", () => {
  const me = Recorder.among(1);
  me.passAnswered(2_000);
  assertEquals(pushPulls(me), 1);
});

Deno.test("a new node does not rebroadcast the members that it learns, other nodes do", () => {
  const names = (me: Recorder) => {
    me.pass(1_000);
    return new Set(me.sent("alive").map(({ message }) => message.name));
  };
  assertEquals(names(joined()), new Set(["me"]));
  const other = Recorder.among(2, { pushPullIntervalMs: 1_000 });
  other.passAnswered(2_000);
  const { exchange } = other.takeExchange("push_pull");
  other.machine.receiveReply(exchange, pushPullOf([nodeOf(1), nodeOf(2), nodeOf(3)]));
  assert(names(other).has("peer-3"));
});

Deno.test("one push/pull rebroadcasts at most 32 suspect messages", () => {
  const me = Recorder.among(60);
  me.pass(3_000);
  for (let number = 1; number <= 40; number++) {
    me.hear(60, { type: "dead", name: `peer-${number}`, incarnation: 1, from: "peer-60" });
  }
  me.pass(20_000);
  me.clear();
  me.stream(60, pushPullOf(Array.from({ length: 40 }, (_, index) => nodeOf(index + 1))));
  assertEquals(me.sent("suspect").length, 40, "each gets the message about itself");
  me.packets.length = 0;
  me.pass(1_000);
  const names = me.sent("suspect").map(({ message }) => message.name);
  const failed = Array.from({ length: 40 }, (_, index) => `peer-${index + 1}`);
  assertEquals(failed.filter((name) => names.includes(name)).length, 32);
});

Deno.test("members that run gossipcheck are listed with this node's delegate version, others are not", () => {
  const me = new Recorder({});
  me.machine.start();
  const meta = encodeMeta(new Map());
  const ours = [1, 5, 2, 0, 5, 0] as const;
  me.hear(1, aliveOf(1, { meta, versions: ours }));
  me.hear(2, aliveOf(2, { versions: ours }));
  me.hear(3, aliveOf(3, { meta, versions: [1, 5, 2, 0, 1, 0] }));
  me.hear(6, aliveOf(6, { versions: ours }));
  me.hear(6, { type: "dead", name: "peer-6", incarnation: 1, from: "peer-6" });
  const serf = nodeOf(4, { versions: [1, 5, 2, 2, 5, 4] });
  const versionsIn = (nodes: readonly PushPullNode[]) => {
    const reply = me.stream(4, pushPullOf(nodes, true));
    assert(reply?.type === "pushPull");
    return Object.fromEntries(reply.nodes.map(({ name, versions }) => [name, versions[5]]));
  };
  assertEquals(versionsIn([nodeOf(5, { meta, versions: ours })])["peer-1"], 0);
  me.hear(3, { type: "dead", name: "peer-3", incarnation: 1, from: "peer-3" });
  const listed = versionsIn([serf]);
  me.hear(7, aliveOf(7, { meta, versions: [1, 5, 2, 4, 5, 5] }));
  assertEquals(versionsIn([serf])["peer-7"], 4, "the lowest version that it speaks");
  assertEquals([listed["me"], listed["peer-1"], listed["peer-2"]], [4, 4, 0]);
  assertEquals([listed["peer-3"], listed["peer-6"]], [4, 4]);
  assertEquals(me.machine.member("peer-1")?.versions[5], 0);
});
