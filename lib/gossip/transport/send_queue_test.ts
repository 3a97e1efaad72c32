import { assert, assertEquals } from "@std/assert";
import { type OutgoingMessage, type SendLimits, SendQueue } from "./send_queue.ts";

const LIMITS: SendLimits = {
  maxSends: 512,
  maxSendsPerPeer: 16,
  maxSendBytes: Infinity,
  maxSendBytesPerPeer: Infinity,
  maxQueuedSends: Infinity,
  maxQueuedBytes: Infinity,
};

function make(limits: Partial<SendLimits>) {
  const begun: (OutgoingMessage & { id: number })[] = [];
  const drops: string[] = [];
  const clock = { ms: 0, nowMs: () => clock.ms };
  const sends = new SendQueue({
    clock,
    limits: { ...LIMITS, ...limits },
    transmit: (id, outgoing) => begun.push({ ...outgoing, id }),
    drop: (reason) => drops.push(reason),
  });
  const send = (label: string, done?: (ok: boolean) => void) =>
    sends.send({
      to: { name: label.slice(0, -1), address: { host: "10.0.0.1", port: 1 } },
      message: Uint8Array.of(Number(label.slice(-1))),
      ...(done === undefined ? {} : { done }),
    });
  const order = () => begun.map(({ to, message }) => `${to.name}${message[0]}`);
  return { sends, begun, drops, send, order, clock };
}

Deno.test("a peer that takes nothing holds up its own sends alone, and they go in order", () => {
  const { sends, begun, send, order } = make({ maxSendsPerPeer: 2 });
  for (let number = 0; number < 5; number++) send(`slow${number}`);
  send("fast0");
  assertEquals(order(), ["slow0", "slow1", "fast0"]);
  sends.sent(begun[0]!.id, true);
  sends.sent(begun[1]!.id, false);
  sends.sent(begun[1]!.id, false);
  assertEquals(order().slice(3), ["slow2", "slow3"]);
});

Deno.test("a peer that has taken one of its sends is not given more than there may be", () => {
  const { sends, begun, send, order } = make({ maxSendsPerPeer: 2 });
  for (const label of ["slow0", "slow1"]) send(label);
  sends.sent(begun[0]!.id, true);
  for (const label of ["slow2", "slow3"]) send(label);
  assertEquals(order(), ["slow0", "slow1", "slow2"]);
});

Deno.test("where there are places for few, peers take turns", () => {
  const { sends, begun, send, order } = make({ maxSends: 1 });
  for (let number = 0; number < 3; number++) {
    for (const name of ["a", "b", "c"]) send(`${name}${number}`);
  }
  for (let index = 0; index < 9; index++) sends.sent(begun[index]!.id, true);
  assertEquals(order(), ["a0", "b0", "c0", "a1", "b1", "c1", "a2", "b2", "c2"]);
  assertEquals(sends.pending, 0);
});

Deno.test("how it went is told once; ids that are not under way are nothing", () => {
  const { sends, begun, send } = make({});
  const told: boolean[] = [];
  send("a0", (ok) => told.push(ok));
  send("a1", (ok) => told.push(ok));
  sends.sent(99, true);
  sends.sent(begun[1]!.id, false);
  sends.sent(begun[0]!.id, true);
  sends.sent(begun[0]!.id, true);
  assertEquals(told, [false, true]);
});

Deno.test("what waits already is not put beside itself, and may wait again once it was sent", () => {
  const { sends, begun } = make({ maxSendsPerPeer: 1 });
  const to = { name: "a", address: { host: "10.0.0.1", port: 1 } };
  const send = (number: number) =>
    sends.send({ to, message: Uint8Array.of(number), key: `key ${number % 2}` });
  assertEquals([0, 1, 2, 3].map(send), [true, true, true, false]);
  assertEquals(sends.pending, 3);
  sends.sent(begun[0]!.id, true);
  assertEquals([4, 5].map(send), [false, true]);
  for (let index = 1; index < 4; index++) sends.sent(begun[index]!.id, true);
  assertEquals(begun.map(({ message }) => message[0]), [0, 1, 2, 5]);
});

Deno.test("what there is no room for is dropped and told; before that, busy says so", () => {
  for (const bound of [{ maxQueuedSends: 4 }, { maxQueuedBytes: 4 }]) {
    const { sends, drops, send } = make({ maxSendsPerPeer: 1, ...bound });
    for (let number = 0; number < 3; number++) assert(send(`a${number}`));
    assert(!sends.busy);
    assert(send("a3"));
    assert(sends.busy);
    assert(send("a4"));
    assert(!send("a5"));
    assertEquals(drops, ["too_many"]);
    assert(send("b0"));
    assertEquals(sends.pending, 6);
  }
});

Deno.test("what has left the queue makes room in it again, by number and by bytes", () => {
  for (const bound of [{ maxQueuedSends: 4 }, { maxQueuedBytes: 4 }]) {
    const { sends, begun, send } = make({ maxSendsPerPeer: 1, ...bound });
    for (let round = 0; round < 3; round++) {
      for (let number = 0; number < 5; number++) assert(send(`a${number}`), `round ${round}`);
      assert(sends.busy);
      assert(!send("a5"));
      while (sends.pending > 0) sends.sent(begun.at(-1)!.id, true);
      assert(!sends.busy);
    }
    assertEquals(begun.length, 15);
  }
});

Deno.test("messages under way may take all their bytes and no more, to one peer and in all", () => {
  for (const bound of [{ maxSendBytesPerPeer: 10 }, { maxSendBytes: 10 }]) {
    const { sends, begun } = make(bound);
    for (const bytes of [8, 2, 1]) {
      const to = { name: "a", address: { host: "10.0.0.1", port: 1 } };
      sends.send({ to, message: new Uint8Array(bytes) });
    }
    assertEquals(begun.map(({ message }) => message.length), [8, 2]);
    const full = make(bound);
    for (const bytes of [8, 3]) {
      const to = { name: "a", address: { host: "10.0.0.1", port: 1 } };
      full.sends.send({ to, message: new Uint8Array(bytes) });
    }
    assertEquals(full.begun.map(({ message }) => message.length), [8]);
  }
});

Deno.test("large messages have their bounds in bytes, and a first one always goes", () => {
  const { sends, begun } = make({ maxSendBytesPerPeer: 10, maxSendBytes: 15 });
  const send = (name: string, bytes: number) =>
    sends.send({
      to: { name, address: { host: "10.0.0.1", port: 1 } },
      message: new Uint8Array(bytes),
    });
  const underWay = () => begun.map(({ to, message }) => `${to.name} ${message.length}`);
  send("a", 8);
  send("a", 8);
  send("b", 8);
  send("b", 7);
  send("c", 7);
  assertEquals(underWay(), ["a 8", "c 7"], "b waits for bytes, and holds up nobody");
  sends.sent(begun[0]!.id, true);
  assertEquals(underWay().slice(2), ["a 8"]);
  sends.sent(begun[1]!.id, true);
  sends.sent(begun[2]!.id, true);
  assertEquals(underWay().slice(3), ["b 8"]);
  sends.sent(begun[3]!.id, true);
  assertEquals(underWay().slice(4), ["b 7"]);
  sends.sent(begun[4]!.id, true);
  send("d", 100);
  assertEquals(underWay().slice(5), ["d 100"]);
  assertEquals(sends.pending, 1);
});

Deno.test("a message is not sent after its deadline, and others are", () => {
  const { sends, begun, drops, clock, send, order } = make({ maxSendsPerPeer: 1 });
  const untilMs = 30_000;
  const to = { name: "a", address: { host: "10.0.0.1", port: 1 } };
  const done = () => assert(false, "it was never sent");
  send("a1");
  sends.send({ to, message: Uint8Array.of(2), untilMs });
  sends.send({ to, message: Uint8Array.of(3), untilMs, done });
  send("a4");
  clock.ms = 30_000;
  sends.sent(begun[0]?.id ?? 0, true);
  assertEquals(order(), ["a1", "a2"]);
  clock.ms++;
  sends.sent(begun[1]?.id ?? 0, false);
  assertEquals(order(), ["a1", "a2", "a4"]);
  assertEquals(sends.send({ to, message: Uint8Array.of(5), untilMs, done }), false);
  assertEquals(drops, [
    "timed_out",
    "timed_out",
  ]);
});

Deno.test("small messages that have waited share bundles, in their order and within the bounds", () => {
  const { sends, begun } = make({ maxSendsPerPeer: 1 });
  const to = { name: "a", address: { host: "10.0.0.1", port: 1 } };
  const ends: boolean[] = [];
  const bundled = new Map<Uint8Array, number[]>();
  const bundle = (messages: readonly Uint8Array[]) => {
    const message = new Uint8Array(1);
    bundled.set(message, messages.map(({ length }) => length));
    return message;
  };
  const lengths = [1, ...Array(101).fill(2), 0, 3_584, 3_584, 4, 7_169];
  for (const length of lengths) {
    const options = length === 0 ? {} : { bundle };
    sends.send({ to, message: new Uint8Array(length), ...options, done: (ok) => ends.push(ok) });
  }
  // The first bundle fails.
  for (const { id } of begun) sends.sent(id, id !== 2);
  const sent = begun.map(({ message }) => bundled.get(message) ?? message.length);
  assertEquals(sent, [1, Array(100).fill(2), 2, 0, [3_584, 3_584], 4, 7_169]);
  assertEquals(ends, lengths.map((_, index) => index === 0 || index > 100));
  assertEquals([sends.pending, sends.busy], [0, false]);
});

Deno.test("messages with priority have reserved room, and overtake others in their own order", () => {
  const { sends, send, order } = make({ maxSendsPerPeer: 1 });
  for (const label of ["a1", "a2"]) send(label);
  for (let number = 3; number <= 8; number++) {
    sends.send({ to: { name: "a" }, message: Uint8Array.of(number), hasPriority: true });
  }
  assertEquals(order().join(""), "a1a3a4a5a6");
  for (let id = 1; id <= 7; id++) sends.sent(id, true);
  assertEquals(order().slice(5), ["a7", "a8", "a2"]);
});
