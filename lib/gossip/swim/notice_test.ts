/** The application's notices in packets that go to members anyway. */
import { assert, assertEquals } from "@std/assert";
import { aliveOf, Recorder } from "../../../tests/sim/simulator/recorder.ts";
import { PACKET_MAX_BYTES } from "../../base/limits.ts";
import type { PacketMessage } from "../wire/messages.ts";

/** A machine that knows three members, and how much room each notice had. */
function withNotices() {
  const asked: [to: string, maxBytes: number][] = [];
  const me = new Recorder({
    notice: (to, maxBytes) => {
      asked.push([to, maxBytes]);
      return to === "peer-1" ? new Uint8Array(maxBytes).fill(7) : undefined;
    },
  });
  me.machine.start();
  for (let number = 1; number <= 3; number++) me.hear(number, aliveOf(number));
  return { me, asked };
}

const isNotice = (message: PacketMessage) => message.type === "user" && message.payload[0] === 7;

Deno.test("acks and gossip to a member have its notice, which fills the packet; pings have none", () => {
  const { me, asked } = withNotices();
  const source = { name: "peer-1", address: aliveOf(1).address };
  me.passAnswered(10_000);
  me.clear();
  me.hear(1, { type: "ping", sequence: 5, targetName: "me", source });
  me.hear(2, aliveOf(4));
  me.pass(3_000);
  const kinds = new Set<string>();
  for (const { to, messages, bytes } of me.packets) {
    const { type } = messages[0]!;
    const expected = to.host === source.address.host && !/ping/i.test(type);
    assert(bytes.length <= PACKET_MAX_BYTES);
    assertEquals(messages.filter(isNotice).length, expected ? 1 : 0, type);
    if (to.host === source.address.host) kinds.add(type);
  }
  assert(["ping", "ack", "alive"].every((type) => kinds.has(type)), [...kinds].join());
  assert(asked.some(([to]) => to === "peer-2"));
});

Deno.test("the application's own packets have no notice", () => {
  const { me, asked } = withNotices();
  asked.length = 0;
  me.clear();
  assert(me.machine.sendUserPacket("peer-1", Uint8Array.of(1)));
  assertEquals([asked, me.packets.flatMap(({ messages }) => messages).filter(isNotice)], [[], []]);
});
