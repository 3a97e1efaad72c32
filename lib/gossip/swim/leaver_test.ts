/** A node that leaves tells the others, and waits neither for nothing nor without an end. */
import { assert, assertEquals } from "@std/assert";
import { addressOf, nodeOf, pushPullOf, Recorder } from "../../../tests/sim/simulator/recorder.ts";

function started(): Recorder {
  const me = new Recorder({});
  me.machine.start();
  return me;
}

Deno.test("leave broadcasts the dead message, and then emits left", () => {
  const me = Recorder.among(5);
  me.machine.leave(5_000);
  assertEquals(me.machine.self().state, "left");
  me.rejectEvent("left");
  me.pass(2_000);
  me.expectEvent("left");
  const sent = me.sent("dead").filter(({ message }) => message.from === "me");
  assert(sent.length >= 4, `${sent.length} times`);
  me.hear(1, { type: "suspect", name: "me", incarnation: 1, from: "peer-1" });
  me.rejectEvent("refuted");
});

Deno.test("leave ends after its timeout, and at once without other members", () => {
  const alone = started();
  alone.machine.leave(5_000);
  alone.expectEvent("left");
  const me = Recorder.among(30, { gossipIntervalMs: 60_000 });
  me.machine.leave(700);
  me.pass(650);
  me.rejectEvent("left");
  me.pass(100);
  me.expectEvent("left");
  me.machine.leave(700);
  me.pass(1_000);
  me.rejectEvent("left");
});

Deno.test("a node that leaves while it joins tells those who replied", () => {
  const me = started();
  me.machine.join([addressOf(1)]);
  const { exchange } = me.takeExchange("join");
  me.machine.leave(5_000);
  me.rejectEvent("left");
  me.machine.receiveReply(exchange, pushPullOf([nodeOf(1)]));
  me.pass(2_000);
  me.expectEvent("left");
  assertEquals(me.sent("dead")[0]?.message, {
    type: "dead",
    name: "me",
    incarnation: 1,
    from: "me",
  });
});

Deno.test("a node that leaves does not wait for a join that failed, nor long for one without an end", () => {
  for (const replies of [true, false]) {
    const me = started();
    me.machine.join([addressOf(1)]);
    const { exchange } = me.takeExchange("join");
    me.machine.leave(5_000);
    if (replies) me.machine.exchangeFailed(exchange, "refused");
    else me.pass(1_001);
    me.expectEvent("left");
  }
});
