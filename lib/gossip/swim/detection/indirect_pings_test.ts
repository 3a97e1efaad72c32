import { assertEquals } from "@std/assert";
import { addressOf, aliveOf, Recorder } from "../../../../tests/sim/simulator/recorder.ts";

Deno.test("broadcasts piggyback on the ping for another member, and on the ack that is passed on", () => {
  const me = Recorder.among(2);
  me.machine.streamWorked("peer-1");
  me.machine.streamWorked("peer-2");
  me.hear(1, aliveOf(3));
  const told = () =>
    me.sent("alive").filter(({ message }) => message.name === "peer-3").map(({ to }) => to);
  me.packets.length = 0;
  me.hear(1, {
    type: "indirectPing",
    sequence: 7,
    target: addressOf(2),
    targetName: "peer-2",
    wantsNack: false,
    source: { name: "peer-1", address: addressOf(1) },
  });
  assertEquals(told(), [addressOf(2)]);
  const { sequence } = me.sent("ping")[0]!.message;
  me.hear(2, { type: "ack", sequence, payload: new Uint8Array() });
  assertEquals(told(), [addressOf(2), addressOf(1)]);
});
