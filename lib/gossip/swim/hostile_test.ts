/** Hostile and malformed input. */
import { assert, assertEquals } from "@std/assert";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import {
  addressOf,
  aliveOf,
  nodeOf,
  pushPullOf,
  Recorder,
} from "../../../tests/sim/simulator/recorder.ts";
import { encodeMessage } from "../wire/codec.ts";
import type { PacketMessage } from "../wire/messages.ts";

const SAMPLES: readonly PacketMessage[] = [
  {
    type: "ping",
    sequence: 7,
    targetName: "me",
    source: { name: "peer-1", address: addressOf(1) },
  },
  {
    type: "indirectPing",
    sequence: 8,
    target: addressOf(2),
    targetName: "peer-2",
    wantsNack: true,
  },
  { type: "ack", sequence: 9, payload: new Uint8Array(3) },
  { type: "nack", sequence: 9 },
  { type: "suspect", name: "peer-2", incarnation: 1, from: "peer-1" },
  { type: "dead", name: "peer-2", incarnation: 1, from: "peer-1" },
  aliveOf(3, { incarnation: 2 }),
  { type: "user", payload: new Uint8Array(5) },
];

function mutated(bytes: Uint8Array, random: SeededRandom): Uint8Array {
  const copy = bytes.slice(0, random.chance(0.2) ? random.below(bytes.length + 1) : bytes.length);
  for (let flips = random.below(4); flips > 0 && copy.length > 0; flips--) {
    const at = random.below(copy.length);
    copy[at] = copy[at]! ^ (1 << random.below(8));
  }
  return copy;
}

Deno.test("mutated packets raise nothing, and invalid ones are dropped", () => {
  const random = new SeededRandom("hostile");
  const me = Recorder.among(5);
  let dropped = 0;
  for (let packet = 0; packet < 30_000; packet++) {
    const parts = Array.from(
      { length: 1 + random.below(3) },
      () => encodeMessage(random.pick(SAMPLES)),
    );
    me.machine.receivePacket(addressOf(1), mutated(me.envelope.sealPacket(parts), random));
    dropped += me.events.filter(({ type }) => type === "dropped").length;
    if (packet % 100 === 0) me.pass(50);
    me.clear();
  }
  assert(dropped > 5_000, `${dropped} dropped`);
  assert(me.machine.self().state === "alive");
});

Deno.test("a packet with one invalid part changes nothing", () => {
  const me = Recorder.among(2);
  const good = encodeMessage(aliveOf(9));
  const bad = encodeMessage(aliveOf(8)).slice(0, -3);
  me.machine.receivePacket(addressOf(1), me.envelope.sealPacket([good, bad]));
  me.expectEvent("dropped");
  me.rejectEvent("member_joined");
  assertEquals(me.state(9), undefined);
});

Deno.test("a flood of suspect messages about this node causes a bounded number of answers", () => {
  const me = Recorder.among(2);
  for (let accuser = 0; accuser < 5_000; accuser++) {
    me.hear(1, { type: "suspect", name: "me", incarnation: 0, from: `stranger-${accuser}` });
  }
  me.pass(2_000);
  assert(me.sent("alive").length < 200, `${me.sent("alive").length} answers`);
  assertEquals(me.machine.self().incarnation, 1);
});

Deno.test("a flood of stale alive messages causes one answer per probe interval", () => {
  const me = Recorder.among(3);
  me.hear(2, { type: "dead", name: "peer-2", incarnation: 1, from: "peer-2" });
  me.clear();
  for (let time = 0; time < 1_000; time++) me.hear(1, aliveOf(2));
  assertEquals(me.sent("dead").filter(({ to }) => to.host === "10.0.0.2").length, 1);
});

Deno.test("a push/pull with thousands of new members fills the table to its maximum only", () => {
  const me = Recorder.among(1, { membersMax: 1_000 });
  const nodes = Array.from(
    { length: 3_000 },
    (_, index) => nodeOf(1, { name: `stranger-${index}` }),
  );
  me.stream(1, pushPullOf(nodes));
  assertEquals([...me.machine.members()].length, 1_000);
  assertEquals(me.expectEvent("dropped").reason, "too_many");
});

/** Bytes that were sent to an address. */
function bytesTo(me: Recorder, host: string): number {
  return me.packets.filter(({ to }) => to.host === host)
    .reduce((sum, { bytes }) => sum + bytes.length, 0);
}

Deno.test("without a key, an ack goes to the sender of the packet and not to the address in the ping", () => {
  const me = Recorder.among(3);
  const source = { name: "peer-2", address: addressOf(2) };
  me.hear(1, { type: "ping", sequence: 7, targetName: "me", source });
  const [ack] = me.sent("ack");
  assertEquals(ack?.to, addressOf(1));
  assertEquals(bytesTo(me, addressOf(2).host), 0);
});

Deno.test("without a key, no packet causes answers of more than three times its bytes", () => {
  const victim = addressOf(99);
  const alive = aliveOf(99, { name: "ghost", address: victim });
  const floods: Record<string, PacketMessage[]> = {
    pings: Array.from({ length: 255 }, (_, sequence) => ({
      type: "ping",
      sequence,
      targetName: "me",
      source: { name: "victim", address: victim },
    })),
    "short pings": Array.from({ length: 255 }, (_, sequence) => ({
      type: "ping",
      sequence,
      targetName: "",
    })),
    "indirect pings": Array.from({ length: 255 }, (_, sequence) => ({
      type: "indirectPing",
      sequence,
      target: victim,
      targetName: "ghost",
      wantsNack: true,
    })),
    "suspect messages": Array.from({ length: 255 }, (_, index) => ({
      type: "suspect",
      name: "me",
      incarnation: 1,
      from: `n${index}`,
    })),
    "conflicting alive messages": Array.from({ length: 200 }, (_, index) => ({
      ...aliveOf(1 + index % 100, { name: `peer-${1 + index % 100}`, incarnation: 5 }),
      address: victim,
    })),
  };
  for (const [what, messages] of Object.entries(floods)) {
    const me = Recorder.among(100);
    me.machine.updateMeta(new Uint8Array(512));
    me.hear(98, alive);
    me.clear();
    const parts = messages.map((message) => encodeMessage(message));
    const packet = me.envelope.sealPacket(parts);
    for (const from of [victim, addressOf(98)]) me.machine.receivePacket(from, packet);
    const sent = me.packets.reduce((sum, { bytes }) => sum + bytes.length, 0);
    assert(sent <= 2 * 3 * packet.length, `${what}: ${sent} bytes for ${2 * packet.length}`);
    // What a timer sends later: nacks, and repeated answers.
    me.clear();
    me.pass(600);
    const later = me.packets.filter(({ messages: [first] }) =>
      first?.type === "nack" || first?.type === "ack"
    ).reduce((sum, { bytes }) => sum + bytes.length, 0);
    assert(sent + later <= 2 * 3 * packet.length, `${what}: ${later} bytes more`);
  }
});

Deno.test("only an ack to a ping that nobody else received verifies an address", () => {
  for (const forged of [true, false]) {
    const me = Recorder.among(3);
    const { to, number, sequence } = me.nextPing();
    me.pass(500);
    const [request] = me.sent("indirectPing");
    const known = forged ? request!.message.sequence : sequence;
    me.hear(number, { type: "ack", sequence: known, payload: new Uint8Array() });
    me.machine.updateMeta(new Uint8Array(512));
    me.clear();
    const ping: PacketMessage = { type: "ping", sequence: 7, targetName: "me" };
    me.machine.receivePacket(to, me.envelope.sealPacket([encodeMessage(ping)]));
    // The ack carries the broadcast of the metadata only to an address that is verified.
    assertEquals(bytesTo(me, to.host) > 512, !forged);
  }
});

Deno.test("without a key, a refutation that is too long for an answer follows the ack of a ping", () => {
  const me = Recorder.among(3);
  me.machine.updateMeta(new SeededRandom(1).bytes(512));
  me.clear();
  me.hear(1, { type: "suspect", name: "me", incarnation: 5, from: "peer-1" });
  assertEquals(me.sent("alive"), []);
  const [ping] = me.sent("ping");
  assertEquals(ping?.to, addressOf(1));
  me.hear(1, { type: "ack", sequence: ping!.message.sequence, payload: new Uint8Array() });
  assertEquals(me.sent("alive").map(({ to, message }) => [to, message.incarnation]), [[
    addressOf(1),
    6,
  ]]);
  assertEquals(me.events.filter(({ type }) => type === "dropped"), []);
});

Deno.test("without a key, a refutation for which no answer has room is gossiped, and is no fault", () => {
  for (const from of ["peer-1", "stranger"]) {
    const me = Recorder.among(10);
    me.machine.updateMeta(new SeededRandom(1).bytes(512));
    me.clear();
    // The broadcasts that piggyback on the ack use up the limit.
    const ping = { type: "ping", sequence: 1, targetName: "" } as const;
    me.hear(from === "stranger" ? 99 : 1, ping, {
      type: "suspect",
      name: "me",
      incarnation: 5,
      from,
    });
    assertEquals(me.events.filter(({ type }) => type === "dropped"), [], from);
    me.pass(1_000);
    assert(me.sent("alive").some(({ message }) => message.incarnation === 6), from);
  }
});
