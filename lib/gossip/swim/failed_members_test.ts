/** Members from before a restart, and those that left while this node did not see it. */
import { assert, assertEquals } from "@std/assert";
import {
  addressOf,
  aliveOf,
  nodeOf,
  pushPullOf,
  Recorder,
} from "../../../tests/sim/simulator/recorder.ts";
import type { PushPullNode } from "../wire/messages.ts";
import { decodeMeta, encodeMeta } from "./meta.ts";

function former(index: number, goneMs: number) {
  const { name, address, meta } = nodeOf(index);
  return { name, address, meta, goneMs };
}

Deno.test("members from before a restart are failed until they are heard of", () => {
  const me = new Recorder({});
  const day = 24 * 3_600_000;
  me.machine.restore([former(1, 0), former(2, 0), former(3, 0), former(4, day + 1)]);
  me.machine.start();
  const states = () =>
    [...me.machine.members()].slice(1).map(({ name, state }) => `${name} ${state}`);
  assertEquals(states(), ["peer-1 dead", "peer-2 dead", "peer-3 dead"]);
  me.machine.join([addressOf(1)]);
  const { exchange, request } = me.takeExchange("join");
  assert(request.type === "pushPull");
  // The other node says what it knows of each of them: one is alive, one has left.
  assertEquals(request.nodes.map(({ name }) => name), ["me", "peer-1", "peer-2", "peer-3"]);
  me.machine.receiveReply(exchange, pushPullOf([nodeOf(1), nodeOf(2, { state: "left" })]));
  assertEquals(states(), ["peer-1 alive", "peer-2 left", "peer-3 dead"]);
  assertEquals(me.expectEvent("member_joined").member.name, "peer-1");
  // It may have restarted at another address.
  me.hear(1, aliveOf(3, { address: addressOf(9) }));
  assertEquals(states()[2], "peer-3 alive");
});

Deno.test("a member that left before a restart stays listed, but no other node is told so", () => {
  const me = new Recorder({});
  me.machine.restore([
    { ...former(2, 0), left: true },
    { ...former(3, 25 * 3_600_000), left: true },
  ]);
  me.machine.start();
  const states = () => [...me.machine.members()].map(({ name, state }) => `${name} ${state}`);
  assertEquals(states(), ["me alive", "peer-2 left"]);
  const reply = me.stream(1, pushPullOf([nodeOf(1), nodeOf(2, { state: "dead", incarnation: 0 })]));
  assert(reply?.type === "pushPull");
  assertEquals(reply.nodes.filter(({ name }) => name === "peer-2"), []);
  me.hear(2, aliveOf(2));
  assert(states().includes("peer-2 alive"));
});

Deno.test("a node that holds a member failed is told that it left, however long ago", () => {
  const me = new Recorder({});
  me.machine.start();
  me.hear(1, aliveOf(1), aliveOf(2));
  me.hear(2, { type: "dead", name: "peer-2", incarnation: 1, from: "peer-2" });
  me.passAnswered(120_000);
  const told = (state: PushPullNode["state"]) => {
    const reply = me.stream(1, pushPullOf([nodeOf(1), nodeOf(2, { state, incarnation: 0 })]));
    assert(reply?.type === "pushPull");
    return reply.nodes.find(({ name }) => name === "peer-2")?.state;
  };
  assertEquals(told("dead"), "left");
  assertEquals(told("left"), undefined);
});

Deno.test("a new node is told of members that have failed or left, also at second hand", () => {
  const me = Recorder.among(3);
  me.pass(3_000);
  me.hear(1, { type: "dead", name: "peer-2", incarnation: 1, from: "peer-1" });
  me.hear(3, { type: "dead", name: "peer-3", incarnation: 1, from: "peer-3" });
  me.pass(3_600_000);
  const reply = me.stream(7, pushPullOf([nodeOf(7)], true));
  assert(reply?.type === "pushPull");
  assertEquals(reply.nodes.find(({ name }) => name === "peer-2")?.state, "dead");
  assertEquals(reply.nodes.find(({ name }) => name === "peer-3")?.state, "left");

  const fresh = new Recorder({});
  fresh.machine.start();
  fresh.machine.join([addressOf(1)]);
  const dead = { state: "dead" } as const;
  // One of them has the address of a member.
  const failed = [
    nodeOf(2, dead),
    nodeOf(6, { ...dead, incarnation: 0 }),
    nodeOf(3, { state: "left" }),
    nodeOf(4, { ...dead, address: addressOf(1) }),
  ];
  fresh.machine.receiveReply(
    fresh.takeExchange("join").exchange,
    pushPullOf([nodeOf(1), ...failed]),
  );
  assertEquals([2, 6, 3].map((number) => fresh.state(number)), ["dead", "dead", "left"]);
  assertEquals(fresh.machine.member("peer-4"), undefined);
  // What it says of it has incarnation 0, so that any other message about it wins.
  const asked = fresh.stream(8, pushPullOf([nodeOf(8)], true));
  assert(asked?.type === "pushPull");
  assertEquals(asked.nodes.find(({ name }) => name === "peer-2")?.incarnation, 0);
  fresh.pass(60_000);
  // Later it learns of no failed member that it has not known.
  fresh.stream(1, pushPullOf([nodeOf(1), nodeOf(5, dead)]));
  assertEquals(fresh.machine.member("peer-5"), undefined);
});

Deno.test("a node learns the last tags of a member that has left, also if gossip of that came first", () => {
  const withRole = (role: string) => ({ meta: encodeMeta(new Map([["role", role]])) });
  for (const hasRestarted of [true, false]) {
    const me = new Recorder({});
    if (hasRestarted) me.machine.restore([{ ...former(2, 0), ...withRole("web") }]);
    me.machine.start();
    if (!hasRestarted) me.hear(1, aliveOf(2, withRole("web")));
    me.hear(1, { type: "dead", name: "peer-2", incarnation: 5, from: "peer-2" });
    // The first and the last of these nodes have missed the change too.
    for (const role of ["web", "db", "web"]) {
      const left = nodeOf(2, { state: "left", incarnation: 5, ...withRole(role) });
      me.stream(1, pushPullOf([nodeOf(1), left]));
    }
    assertEquals(decodeMeta(me.machine.member("peer-2")!.meta).tags.get("role"), "db");
  }
});
