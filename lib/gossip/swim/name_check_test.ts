/** Nodes with one name: which one joins, and which conflicts are known. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  addressOf,
  aliveOf,
  nodeOf,
  pushPullOf,
  Recorder,
} from "../../../tests/sim/simulator/recorder.ts";
import type { PushPullNode } from "../wire/messages.ts";

/** A machine whose name the node at address 3 has, as peer 1 lists it. */
function contested(changes: Partial<PushPullNode> = {}): Recorder {
  const me = new Recorder({});
  me.machine.start();
  me.machine.join([addressOf(1)]);
  reply(me, changes);
  return me;
}

/** Peer 1 answers a join. */
function reply(me: Recorder, changes: Partial<PushPullNode> = {}): void {
  const other = nodeOf(3, { name: "me", incarnation: 7, ...changes });
  me.machine.receiveReply(
    me.takeExchange("join").exchange,
    pushPullOf([nodeOf(1), other]),
  );
}

function pingTo(me: Recorder, number: number) {
  const ping = me.sent("ping").find(({ to }) => to.host === addressOf(number).host);
  if (ping === undefined) throw new Error(`no ping to ${number}`);
  return ping.message;
}

function ack(me: Recorder, number: number): void {
  const { sequence } = pingTo(me, number);
  me.hear(number, { type: "ack", sequence, payload: new Uint8Array() });
}

Deno.test("a node whose name a live member has knows no members, and is certain once that answers", () => {
  const me = contested();
  const { reason } = me.expectEvent("join_failed");
  assertEquals(
    reason,
    'the name "me" belongs to the member at 10.0.0.3:7946, which is alive',
  );
  assertEquals(me.machine.size, 1);
  assertEquals(pingTo(me, 3).targetName, "me");
  me.rejectEvent("name_taken");
  ack(me, 3);
  assertEquals(me.expectEvent("name_taken").address, addressOf(3));
  ack(me, 3);
  me.rejectEvent("name_taken");
});

Deno.test("a node whose name is in use learns of no members from gossip", () => {
  const early = new Recorder({});
  early.machine.start();
  early.machine.join([addressOf(1)]);
  // The member's packet about the conflict may come before its reply to the join.
  early.hear(1, aliveOf(3, { name: "me", incarnation: 7 }));
  for (const me of [contested(), early]) {
    // The ack of the node that has the name carries its broadcasts.
    me.hear(3, aliveOf(2));
    assertEquals(me.machine.size, 1);
    me.rejectEvent("member_joined");
  }
});

Deno.test("a node that has members goes on learning of others if an intruder claims its name", () => {
  const me = Recorder.among(1);
  me.hear(3, aliveOf(3, { name: "me", incarnation: 9 }));
  me.hear(1, aliveOf(2));
  assertEquals(me.machine.member("peer-2")?.state, "alive");
});

Deno.test("a node joins once the entry that has its name has failed, left or is its own", () => {
  const changes: Partial<PushPullNode>[] = [
    { state: "dead" },
    { state: "left" },
    { address: addressOf(250) },
    { name: "peer-3" },
  ];
  for (const change of changes) {
    const me = contested({ state: "suspect" });
    assertEquals(me.machine.size, 1);
    me.pass(10_000);
    reply(me, change);
    me.expectEvent("join_succeeded");
    me.rejectEvent("name_taken");
  }
});

Deno.test("a node that was accepted once does not end, whatever its name conflicts with later", () => {
  const me = contested({ name: "peer-3" });
  me.clear();
  me.hear(3, aliveOf(3, { name: "me", incarnation: 9 }));
  ack(me, 3);
  me.rejectEvent("name_taken");
  assertEquals(me.machine.conflict("me"), addressOf(3));
});

Deno.test("if no ping gets through, a name is in use after members listed it for three minutes", () => {
  const me = contested();
  for (let passedMs = 0; passedMs < 170_000; passedMs += 1_000) {
    me.pass(1_000);
    while (me.exchanges.some(({ exchange }) => exchange.purpose === "join")) reply(me);
  }
  me.rejectEvent("name_taken");
  for (let passedMs = 0; passedMs < 60_000; passedMs += 1_000) {
    me.pass(1_000);
    while (me.exchanges.some(({ exchange }) => exchange.purpose === "join")) reply(me);
  }
  me.expectEvent("name_taken");
});

Deno.test("a node that reaches itself at the other address declares that entry left", () => {
  const me = contested();
  const ping = pingTo(me, 3);
  me.clear();
  me.hear(3, ping);
  assertEquals(me.sent("ack"), []);
  const [dead] = me.sent("dead");
  assertEquals(dead?.to, addressOf(1));
  assertEquals(dead?.message, { type: "dead", name: "me", incarnation: 7, from: "me" });
  assertEquals(me.machine.self().incarnation, 8);
  me.rejectEvent("name_taken");
});

Deno.test("a conflict is known while both nodes answer, and no longer", () => {
  const me = Recorder.among(2);
  me.hear(1, aliveOf(9, { name: "peer-2", incarnation: 5 }));
  assertEquals(me.machine.conflict("peer-2"), undefined);
  ack(me, 9);
  assertEquals(me.machine.conflict("peer-2"), undefined);
  ack(me, 2);
  assertEquals(me.machine.conflict("peer-2"), addressOf(9));
  me.passAnswered(60_000);
  assertEquals(me.machine.conflict("peer-2"), addressOf(9));
  me.passAnswered(21_000, { silent: 9 });
  assertEquals(me.machine.conflict("peer-2"), undefined);
  assertEquals(me.fired.filter(({ type }) => type === "name_check").length > 10, true);
  me.fired.length = 0;
  me.passAnswered(60_000);
  assertEquals(me.fired.filter(({ type }) => type === "name_check"), []);
});

Deno.test("a failed member at another address is no conflict: it is the same machine, or it lost its name", () => {
  const me = Recorder.among(2);
  me.pass(3_000);
  me.hear(1, { type: "dead", name: "peer-2", incarnation: 1, from: "peer-1" });
  me.clear();
  me.hear(1, aliveOf(9, { name: "peer-2", incarnation: 5 }));
  assertEquals(me.sent("ping"), []);
});

Deno.test("at most 64 conflicts are checked, so that forged messages cause few packets", () => {
  const me = Recorder.among(100);
  for (let number = 1; number <= 100; number++) {
    me.hear(1, aliveOf(200, { name: `peer-${number}`, incarnation: 5 }));
  }
  assertEquals(me.sent("ping").filter(({ to }) => to.host === addressOf(200).host).length, 64);
});

Deno.test("the reason names a suspect holder too", () => {
  const me = contested({ state: "suspect" });
  assertStringIncludes(me.expectEvent("join_failed").reason, "which is suspect");
});
