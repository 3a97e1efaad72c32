/** When a node gossips, and when it rests. */
import { assert, assertEquals } from "@std/assert";
import { aliveOf, Recorder } from "../../../tests/sim/simulator/recorder.ts";

/** Number of rounds of gossip in ten seconds in which all peers answer. */
function rounds(me: Recorder): number {
  const before = me.fired.length;
  me.passAnswered(10_000);
  return me.fired.slice(before).filter(({ type }) => type === "gossip").length;
}

Deno.test("a node that has told all it knows gossips no more until there is news", () => {
  const me = Recorder.among(4);
  me.passAnswered(10_000);
  assertEquals(rounds(me), 0);
  me.clear();
  me.machine.updateMeta(new Uint8Array([1]));
  me.pass(200);
  assert(me.sent("alive").length > 0, "the news is sent within a gossip interval");
  assert(rounds(me) > 0);
  assertEquals(rounds(me), 0);
});

Deno.test("a node alone does not gossip until it has a member", () => {
  const me = Recorder.among(0);
  assertEquals([rounds(me) <= 1, rounds(me)], [true, 0]);
  me.hear(1, aliveOf(1));
  me.pass(200);
  const names = new Set(me.sent("alive").map(({ message }) => message.name));
  assertEquals([...names].sort(), ["me", "peer-1"]);
});

Deno.test("a node at rest that is accused answers the accuser three times", () => {
  const me = Recorder.among(4);
  assertEquals([rounds(me) > 0, rounds(me)], [true, 0]);
  me.hear(1, aliveOf(1));
  me.clear();
  me.hear(1, { type: "suspect", name: "me", incarnation: 0, from: "peer-1" });
  me.pass(1_000);
  const answers = me.sent("alive").filter(({ to }) => to.host === "10.0.0.1");
  assertEquals(answers.length, 3);
});
