/** Which addresses are contacted, and when. */
import { assert, assertEquals } from "@std/assert";
import {
  addressOf,
  aliveOf,
  nodeOf,
  pushPullOf,
  Recorder,
} from "../../../tests/sim/simulator/recorder.ts";

function started(): Recorder {
  const me = new Recorder({});
  me.machine.start();
  return me;
}

function joins(me: Recorder): number {
  return me.exchanges.filter(({ exchange }) => exchange.purpose === "join").length;
}

Deno.test("eight addresses are all contacted, nine are not", () => {
  for (const [count, contacted] of [[8, 8], [9, 4]] as const) {
    const me = started();
    me.machine.join(Array.from({ length: count }, (_, index) => addressOf(index + 1)));
    assertEquals(joins(me), contacted);
  }
});

Deno.test("an address that is a member's by now is not contacted again", () => {
  const me = started();
  me.machine.join([addressOf(1)]);
  me.machine.exchangeFailed(me.takeExchange("join").exchange, "refused");
  me.hear(1, aliveOf(1));
  me.passAnswered(30_000);
  assertEquals(joins(me), 0);
});

Deno.test("the address of a member that left is contacted again, as clusters may have split", () => {
  const me = Recorder.among(1, { reconnectIntervalMs: 1_000 });
  me.machine.rejoin([addressOf(7)]);
  me.machine.receiveReply(me.takeExchange("join").exchange, pushPullOf([nodeOf(7)]));
  me.hear(7, { type: "dead", name: "peer-7", incarnation: 1, from: "peer-7" });
  me.clear();
  me.passAnswered(20_000);
  const { exchange } = me.takeExchange("reconnect");
  assertEquals(exchange.to, addressOf(7));
});

Deno.test("an address that is this node's own is no member's, and is contacted once", () => {
  const me = started();
  me.machine.join([addressOf(1), addressOf(2)]);
  const [own, other] = [me.takeExchange("join"), me.takeExchange("join")];
  const { request } = own;
  assert(request.type === "pushPull");
  me.machine.receiveReply(own.exchange, pushPullOf(request.nodes));
  me.machine.exchangeFailed(other.exchange, "refused");
  assertEquals(me.events.map(({ type }) => type), ["join_failed"]);
  for (let second = 0; second < 60; second++) me.passAnswered(1_000);
  assert(joins(me) > 2);
  assert(me.exchanges.every(({ exchange }) => exchange.to === other.exchange.to));
});

/** A machine without jitter, and in which second each of the joins of the next minute begins. */
function exact(): { me: Recorder; joinSeconds: () => number[] } {
  const random = { next: () => 0.5, bytes: (length: number) => new Uint8Array(length) };
  const me = new Recorder({ random, changes: { reconnectIntervalMs: 3_600_000 } });
  me.machine.start();
  const joinSeconds = () => {
    const seconds: number[] = [];
    for (let second = 0; second <= 60; second++) {
      if (joins(me) > 0) seconds.push(second);
      me.exchanges.length = 0;
      me.passAnswered(1_000);
    }
    return seconds;
  };
  return { me, joinSeconds };
}

Deno.test("joins are repeated after 1, 2, 4, 8 and 16 s and then every 30 s", () => {
  const { me, joinSeconds } = exact();
  me.machine.join([addressOf(1)]);
  assertEquals(joinSeconds(), [0, 1, 3, 7, 15, 31]);
});

Deno.test("the first retry comes after exactly a second", () => {
  const { me } = exact();
  me.machine.join([addressOf(1)]);
  me.exchanges.length = 0;
  me.pass(999);
  assertEquals(joins(me), 0);
  me.pass(1);
  assertEquals(joins(me), 1);
});

Deno.test("1,024 addresses are kept to rejoin through, the oldest is evicted", () => {
  for (const [count, first] of [[1_024, 1_000], [1_025, 1_001]] as const) {
    const random = { next: () => 0, bytes: (length: number) => new Uint8Array(length) };
    const me = new Recorder({ random, changes: { reconnectIntervalMs: 1_000 } });
    me.machine.start();
    me.machine.rejoin(
      Array.from({ length: count }, (_, index) => ({ host: "10.0.0.1", port: 1_000 + index })),
    );
    me.pass(1_000);
    // With this random number the oldest address is drawn.
    assertEquals(me.takeExchange("reconnect").exchange.to.port, first);
  }
});

Deno.test("a node that restarts first contacts members that were alive, however many others are known", () => {
  const me = started();
  const addresses = Array.from({ length: 200 }, (_, index) => addressOf(index + 1));
  const likely = addresses.slice(100, 103);
  me.machine.rejoin(addresses, likely);
  const contacted = me.exchanges.map(({ exchange }) => exchange.to);
  assertEquals(contacted.length, 4);
  assertEquals(contacted.slice(0, 2).filter((address) => likely.includes(address)).length, 2);
});

Deno.test("another join begins the back-off anew", () => {
  const { me, joinSeconds } = exact();
  me.machine.join([addressOf(1)]);
  joinSeconds();
  me.machine.join([addressOf(2)]);
  assertEquals(joinSeconds().slice(0, 4), [0, 1, 3, 7]);
});

Deno.test("once a node was reached, the next attempt for the others comes soon again", () => {
  const { me, joinSeconds } = exact();
  me.machine.join([addressOf(1), addressOf(2)]);
  joinSeconds();
  me.machine.join([addressOf(1)]);
  const { exchange } = me.takeExchange("join");
  me.passAnswered(30_000);
  me.machine.receiveReply(exchange, pushPullOf([nodeOf(1)]));
  me.exchanges.length = 0;
  // The timer that was set before fires a second after the 31st, the next one 2 s later.
  assertEquals(joinSeconds().slice(0, 3), [1, 3, 7]);
});

Deno.test("a node that has lost all members rejoins after 1, 2, 4, 8 and 16 s", () => {
  const { me, joinSeconds } = exact();
  me.machine.join([addressOf(1)]);
  me.machine.receiveReply(me.takeExchange("join").exchange, pushPullOf([nodeOf(1)]));
  me.passAnswered(40_000);
  me.hear(1, { type: "dead", name: "peer-1", incarnation: 1, from: "peer-1" });
  me.exchanges.length = 0;
  assertEquals(joinSeconds(), [1, 3, 7, 15, 31]);
});

Deno.test("an address whose member has failed is still to be joined", () => {
  const { me, joinSeconds } = exact();
  me.machine.join([addressOf(1)]);
  for (const number of [1, 2]) me.hear(number, aliveOf(number));
  me.hear(1, { type: "dead", name: "peer-1", incarnation: 1, from: "peer-1" });
  assertEquals(me.state(1), "left");
  assertEquals(joinSeconds().slice(0, 3), [0, 1, 3]);
});

Deno.test("an address is sought until it was reached, others also if there is no member", () => {
  const me = started();
  assertEquals(me.machine.seeks([]), true);
  me.machine.join([addressOf(1)]);
  me.hear(2, aliveOf(2));
  assertEquals([1, 3].map((number) => me.machine.seeks([addressOf(number)])), [true, false]);
  me.hear(1, aliveOf(1));
  assertEquals(me.machine.seeks([addressOf(1)]), false);
});

Deno.test("a failed member is contacted with a probability of the failed ones by the others", () => {
  for (const [next, contacted] of [[0.49, 1], [0.5, 0]] as const) {
    const random = { next: () => next, bytes: (length: number) => new Uint8Array(length) };
    const me = new Recorder({ random, changes: { reconnectIntervalMs: 1_000 } });
    me.machine.start();
    // Two failed members and four others.
    for (const number of [1, 2, 3, 4, 5]) me.hear(number, aliveOf(number));
    me.pass(3_000);
    for (const number of [4, 5]) {
      me.hear(9, { type: "dead", name: `peer-${number}`, incarnation: 1, from: "peer-9" });
    }
    me.clear();
    me.pass(1_000);
    const reconnects = me.exchanges.filter(({ exchange }) => exchange.purpose === "reconnect");
    assertEquals(reconnects.length, contacted, `random number ${next}`);
  }
});

Deno.test("a stale timer of a join does nothing", () => {
  const me = started();
  me.machine.join([addressOf(1)]);
  me.pass(5_000);
  const timers = me.fired.filter(({ type }) => type === "rejoin");
  assert(timers.length > 1);
  me.clear();
  for (const timer of timers) me.machine.fire(timer);
  assertEquals(me.exchanges, []);
});

Deno.test("a node that leaves does not join again", () => {
  const me = Recorder.among(30, { gossipIntervalMs: 60_000 });
  me.machine.join([addressOf(40)]);
  me.clear();
  me.machine.leave(20_000);
  me.passAnswered(10_000);
  me.rejectEvent("left");
  assertEquals(joins(me), 0);
});

Deno.test("no timer is set if there is nothing to join", () => {
  const me = started();
  me.machine.join([]);
  me.machine.join([addressOf(250)]);
  me.pass(60_000);
  assertEquals(me.fired.filter(({ type }) => type === "rejoin"), []);
  me.machine.join([addressOf(1)]);
  me.machine.receiveReply(me.takeExchange("join").exchange, pushPullOf([nodeOf(1)]));
  me.passAnswered(60_000);
  assertEquals(me.fired.filter(({ type }) => type === "rejoin").length, 1);
});
