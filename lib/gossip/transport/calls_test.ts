import { assertEquals } from "@std/assert";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { boolean } from "../../base/msgpack_codec.ts";
import { decodeCall, encodeCall } from "./call_codec.ts";
import { Calls } from "./calls.ts";
import { SendQueue } from "./send_queue.ts";

Deno.test("a call that has timed out in the send queue is not sent", async () => {
  const time = new VirtualTime();
  const common = { clock: time, timers: time, random: new SeededRandom(1), drop() {} };
  const sent = [];
  const queue = new SendQueue({
    ...common,
    limits: { maxSends: 1, maxSendsPerPeer: 1, maxQueuedSends: 9 },
    transmit: (_, { message }) => sent.push(decodeCall(message).method),
  });
  const calls = new Calls({
    ...common,
    lag: { factor: 1 },
    peers: { self: { name: "a" }, peer: (name) => ({ name }) },
    transport: { send: (outgoing) => queue.send(outgoing), sendDatagram: () => false },
  });
  calls.supports = () => true;
  for (const [name, timeoutMs] of [["first", 500], ["expired", 500], ["wanted", 5_000]]) {
    void calls.call("b", { name, request: boolean, response: boolean }, true, timeoutMs);
  }
  await time.pass(600);
  queue.sent(1, true);
  assertEquals(sent, ["first", "wanted"]);
});

const PLAIN = { name: "plain", request: boolean, response: boolean };

/** Two nodes whose clocks are an hour apart. Their messages wait until `deliver`. */
function makePair() {
  const time = new VirtualTime();
  const make = (name: string, offsetMs: number) => {
    const node = { offsetMs, stalledMs: 0, factor: 1, sent: [] };
    const calls = new Calls({
      clock: { nowMs: () => time.nowMs() + node.offsetMs },
      timers: time,
      random: new SeededRandom(1),
      drop() {},
      stalledMs: () => node.stalledMs,
      lag: node,
      peers: { self: { name }, peer: (name) => ({ name, session: name, protocol: 4 }) },
      transport: { send: (outgoing) => node.sent.push(outgoing) > 0, sendDatagram: () => false },
    });
    return Object.assign(node, { calls });
  };
  const [a, b, runs] = [make("a", 0), make("b", 3_600_000), []];
  for (const method of [PLAIN, { ...PLAIN, name: "late", runsLate: true }]) {
    b.calls.serve(method, () => runs.push(method.name) > 0);
  }
  /** Calls `b`, which reads the call after a delay. Resolves with the numbers of runs and of answers. */
  const deliver = async (name: string, delayMs: number) => {
    void a.calls.call("b", { ...PLAIN, name }, true);
    await time.pass(delayMs);
    for (const { message } of a.sent.splice(0)) b.calls.receive(message, "a");
    await time.pass(1);
    return [runs.splice(0).length, b.sent.splice(0).map(({ done }) => done(true)).length];
  };
  return { time, a, b, deliver };
}

Deno.test("a stalled node serves a call only if its caller still waits, or its effect is wanted", async () => {
  const cases = [
    ["plain", 4_000, 1, [1, 1]],
    ["plain", 6_000, 1, [0, 0]],
    ["late", 6_000, 1, [
      1,
      0,
    ]],
    ["plain", 6_000, 2, [1, 1]],
  ];
  for (const [name, delayMs, factor, expected] of cases) {
    const { a, b, deliver } = makePair();
    await deliver("plain", 0);
    [a.factor, b.stalledMs] = [factor, 60_000];
    assertEquals(await deliver(name, delayMs), expected);
    assertEquals(b.calls.pending.served, 0);
  }
});

Deno.test("a caller whose clock has stood still is served, also by a node that keeps stalling", async () => {
  const { time, b, deliver } = makePair();
  await deliver("plain", 0);
  b.offsetMs += 60_000;
  assertEquals(await deliver("plain", 0), [1, 1]);
  b.stalledMs = 60_000;
  b.offsetMs += 60_000;
  await deliver("plain", 0);
  await time.pass(10_000);
  assertEquals(await deliver("plain", 0), [1, 1]);
});

Deno.test("a queued answer is abandoned at the deadline, unless an older caller has sent none", async () => {
  const { time, b } = makePair();
  for (const [id, deadline] of [{ sentMs: 0, remainingMs: 5_000 }, {}].entries()) {
    const call = { nonce: new Uint8Array(16).fill(id), body: Uint8Array.of(0xc3), datagram: false };
    b.calls.receive(encodeCall({ type: "call", method: "plain", ...call, ...deadline }), "a");
  }
  await time.pass(6_000);
  assertEquals(b.sent.map((each) => each.isAbandoned()), [true, false]);
  assertEquals(b.calls.pending.served, 1);
});

Deno.test("a call with priority is served although other calls have reached the bound", async () => {
  const { a, b, deliver } = makePair();
  b.calls.serve({ ...PLAIN, name: "hangs" }, () => new Promise(() => {}));
  b.calls.serve({ ...PLAIN, name: "alert", hasPriority: true }, () => true);
  for (let count = 0; count < 50; count++) {
    void a.calls.call("b", { ...PLAIN, name: "hangs" }, true);
  }
  assertEquals([await deliver("plain", 0), await deliver("alert", 0)], [[0, 0], [0, 1]]);
});
