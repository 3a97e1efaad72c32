import { assertEquals } from "@std/assert";
import { aliveOf, Recorder } from "../../tests/support/world_recorder.ts";

Deno.test("a ping verifies a member only by an ack with its number from the address of the member", () => {
  const me = Recorder.among(1);
  me.hear(1, aliveOf(2));
  const verifies = ({ from, wrongBy }: { from: number; wrongBy: number }) => {
    let calls = 0;
    me.machine.verify("peer-2", () => calls++);
    const sequence = me.sent("ping").at(-1)!.message.sequence ^ wrongBy;
    const ack = { type: "ack", sequence: sequence >>> 0, payload: new Uint8Array() } as const;
    me.hear(from, ack);
    me.hear(from, ack);
    return [calls, me.machine.isUnverified("peer-2")];
  };
  assertEquals(verifies({ from: 1, wrongBy: 0 }), [0, true]);
  assertEquals(verifies({ from: 2, wrongBy: 0x100 }), [0, true]);
  assertEquals(verifies({ from: 2, wrongBy: 0 }), [1, false]);
});
