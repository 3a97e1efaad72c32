/** Interoperation with Serf. */
import { assert, assertEquals } from "@std/assert";
import { encode } from "@std/msgpack";
import {
  addressOf,
  aliveOf,
  nodeOf,
  pushPullOf,
  Recorder,
} from "../../../tests/sim/simulator/recorder.ts";
import { decode } from "../../base/npm/msgpack_decode.ts";
import type { Versions } from "../wire/messages.ts";
import { encodeMeta } from "./meta.ts";
import { encodeLinkHeader, type LinkKind } from "../transport/header.ts";
import { inSerfCluster, isSerfMessage, lamportTimeOf, leaveIntent } from "./serf.ts";

const SERF: Versions = [1, 5, 2, 2, 5, 4];

function stateOf(value: Parameters<typeof encode>[0]): Uint8Array {
  return new Uint8Array([2, ...encode(value)]);
}

Deno.test("Serf's Lamport time is read from user state; it is 0 if missing or invalid", () => {
  const state = {
    EventLTime: 9,
    Events: [],
    LTime: 41,
    LeftMembers: ["a"],
    StatusLTimes: { a: 3 },
  };
  assertEquals(lamportTimeOf(stateOf(state)), 41);
  assertEquals(lamportTimeOf(stateOf({ LTime: 1 })), 1);
  assertEquals(lamportTimeOf(stateOf({ LTime: 0 })), 0);
  for (const bad of [{}, { LTime: -1 }, { LTime: "4" }, { LTime: 1.5 }, [1], "LTime", null]) {
    assertEquals(lamportTimeOf(stateOf(bad)), 0, JSON.stringify(bad));
  }
  for (const bytes of [[], [2], [2, 0xc1], [3, ...encode(state)], [2, 0xdf, 255, 255, 255, 255]]) {
    assertEquals(lamportTimeOf(new Uint8Array(bytes)), 0, `${bytes.slice(0, 6)}`);
  }
});

Deno.test("user state of Serf is read up to a megabyte", () => {
  const empty = stateOf({ LTime: 5, Events: "x".repeat(70_000) }).length - 70_000;
  const longest = stateOf({ LTime: 5, Events: "x".repeat(1024 * 1024 - empty) });
  assertEquals([longest.length, lamportTimeOf(longest)], [1024 * 1024, 5]);
  const longer = stateOf({ LTime: 5, Events: "x".repeat(1024 * 1024 - empty + 1) });
  assertEquals(lamportTimeOf(longer), 0);
});

Deno.test("a list in the user state has 100,000 entries at most", () => {
  const withEntries = (count: number) => stateOf({ LTime: 5, Events: Array(count).fill(null) });
  assertEquals(lamportTimeOf(withEntries(100_000)), 5);
  assertEquals(lamportTimeOf(withEntries(100_001)), 0);
});

Deno.test("messages of Serf are told from those between nodes of gossipcheck", () => {
  const joinIntent = new Uint8Array([1, ...encode({ LTime: 3, Node: "web" })]);
  assertEquals([leaveIntent("web", 7), joinIntent].map(isSerfMessage), [true, true]);
  const sessions = { toSession: "8".repeat(16), fromSession: "8".repeat(16) };
  for (const kind of ["message", "message_ack", "fragment", "fragment_ack"] as LinkKind[]) {
    const header = encodeLinkHeader({ kind, ...sessions, from: "web", sequence: 1 });
    assertEquals(isSerfMessage(header), false, kind);
  }
  assertEquals(isSerfMessage(new Uint8Array()), false);
});

Deno.test("a leave intent has Serf's type, its Lamport time and the node's name", () => {
  const [type, ...body] = leaveIntent("web", 7);
  assertEquals(type, 0);
  assertEquals(decode(Uint8Array.from(body)), { LTime: 7, Node: "web", Prune: false });
});

Deno.test("a Serf cluster is recognized by the delegate version", () => {
  const current = [0, 1, 2, 4, 5];
  assertEquals(
    current.map((version) => inSerfCluster([1, 5, 2, 0, 5, version])),
    [false, false, true, true, true],
  );
});

Deno.test("in a Serf cluster leave broadcasts Serf's leave intent before the dead message", () => {
  const me = Recorder.among(0);
  me.machine.join([nodeOf(1).address]);
  const reply = {
    ...pushPullOf([nodeOf(1, { versions: SERF })]),
    userState: stateOf({ LTime: 7 }),
  };
  me.machine.receiveReply(me.takeExchange("join").exchange, reply);
  me.hear(1, aliveOf(2, { versions: SERF }));
  me.passAnswered(2_000);
  me.machine.leave(5_000);
  const intent = leaveIntent("me", 8);
  assertEquals(me.sent("user")[0]?.message.payload, intent);
  assertEquals(me.sent("dead"), []);
  assertEquals(me.machine.self().state, "alive");
  me.pass(3_000);
  const kinds = me.packets.flatMap(({ messages }) => messages.map(({ type }) => type));
  assert(kinds.lastIndexOf("user") < kinds.indexOf("dead"), kinds.join());
  me.expectEvent("left");
});

Deno.test("every Serf agent gets the leave intent first, however many other members there are", () => {
  const me = Recorder.among(0);
  const meta = encodeMeta(new Map());
  for (let number = 1; number <= 40; number++) {
    me.hear(1, aliveOf(number, { versions: SERF, ...(number > 2 && { meta }) }));
  }
  me.passAnswered(5_000);
  me.machine.leave(5_000);
  const hosts = me.sent("user").map(({ to }) => to.host);
  for (const agent of [1, 2]) assert(hosts.includes(addressOf(agent).host), hosts.join());
  assertEquals(me.sent("dead"), []);
});

Deno.test("without other members there is no leave intent, even if Serf was there", () => {
  const me = Recorder.among(0);
  me.hear(1, aliveOf(1, { versions: SERF }));
  me.hear(1, { type: "dead", name: "peer-1", incarnation: 1, from: "peer-1" });
  assertEquals(me.machine.self().versions[5], 4);
  me.machine.leave(5_000);
  me.expectEvent("left");
});

Deno.test("Serf's leave intent takes half of the timeout at most", () => {
  const me = Recorder.among(0, { gossipIntervalMs: 60_000 });
  for (let number = 1; number < 30; number++) me.hear(1, aliveOf(number, { versions: SERF }));
  me.clear();
  me.machine.leave(1_000);
  me.pass(490);
  assertEquals(me.sent("dead"), []);
  me.pass(20);
  assert(me.sent("dead").length > 0);
  me.rejectEvent("left");
  me.pass(500);
  me.expectEvent("left");
});
