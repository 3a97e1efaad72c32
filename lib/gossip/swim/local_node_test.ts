/** CRCs by protocol version, and delegate versions of a node that leaves. */
import { assertEquals } from "@std/assert";
import { aliveOf, Recorder } from "../../../tests/sim/simulator/recorder.ts";
import { MESSAGE_TYPE } from "../wire/messages.ts";

Deno.test("packets have a CRC only if the receiver supports protocol version 5", () => {
  for (const max of [4, 5]) {
    const me = Recorder.among(0);
    me.hear(1, aliveOf(1, { versions: [1, max, 2, 0, 0, 0] }));
    me.nextPing();
    const type = me.takePacket("ping").bytes[0];
    assertEquals(type === MESSAGE_TYPE.hasCrc, max === 5, `version ${max}`);
  }
});

Deno.test("the sequence number of a ping is random but for its last byte, and new", () => {
  for (const [next, upper] of [[0, 0], [0.5, 0x800000], [1 - 2 ** -24, 0xffffff]] as const) {
    const random = { next: () => next, bytes: (length: number) => new Uint8Array(length) };
    const me = new Recorder({ random, changes: { tcpPings: false } });
    me.machine.start();
    me.hear(1, aliveOf(1));
    const sequences = Array.from({ length: 3 }, () => {
      const { sequence } = me.nextPing();
      me.hear(1, { type: "ack", sequence, payload: new Uint8Array() });
      return sequence;
    });
    assertEquals(sequences.map((sequence) => sequence >>> 8), [upper, upper, upper]);
    assertEquals(new Set(sequences).size, 3);
  }
});

Deno.test("a node that leaves does not adopt another delegate version", () => {
  const me = Recorder.among(0, { gossipIntervalMs: 60_000 });
  const versions = [1, 5, 2, 0, 5, 0] as const;
  for (let number = 1; number <= 30; number++) me.hear(number, aliveOf(number, { versions }));
  me.machine.leave(20_000);
  me.hear(1, aliveOf(40, { versions: [1, 5, 2, 2, 5, 4] }));
  const self = me.machine.self();
  assertEquals([self.versions[5], self.incarnation, self.state], [0, 1, "left"]);
});
