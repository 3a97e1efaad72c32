/** Members and this node at another address. */
import { assert, assertEquals } from "@std/assert";
import { addressOf, aliveOf, Recorder } from "../../../tests/sim/simulator/recorder.ts";
import type { Dead } from "../wire/messages.ts";
import { NODE_PROTOCOL } from "../../base/version.ts";
import { encodeMeta } from "./meta.ts";

/** The metadata of a process. */
function metaOf(session: string): Uint8Array {
  return encodeMeta(new Map(), { session, protocol: NODE_PROTOCOL });
}

Deno.test("a process that moved keeps its name at once; a new process at another address does not", () => {
  const me = Recorder.among(2);
  const meta = metaOf("0123456789abcdef");
  me.hear(3, aliveOf(3, { meta }));
  me.clear();
  me.hear(3, aliveOf(3, { meta, incarnation: 2, address: addressOf(33) }));
  assertEquals(me.expectEvent("member_updated").member.address, addressOf(33));
  me.hear(1, aliveOf(3, { meta, incarnation: 1 }));
  assertEquals([me.events, me.sent("suspect")], [[], []]);
  me.pass(3_000);
  const message: Dead = { type: "dead", name: "peer-3", incarnation: 2, from: "peer-9" };
  me.hear(19, message);
  me.expectEvent("member_failed");
  me.hear(3, aliveOf(3, { meta, incarnation: 4, address: addressOf(34) }));
  assertEquals(me.expectEvent("member_joined").member.address, addressOf(34));
  const other = metaOf("fedcba9876543210");
  me.hear(3, aliveOf(3, { meta: other, incarnation: 9, address: addressOf(35) }));
  me.expectEvent("name_conflict");
});

Deno.test("this node's new address is broadcast, and old messages about it are no conflict", () => {
  const me = Recorder.among(2);
  const meta = metaOf("0123456789abcdef");
  me.machine.updateMeta(meta);
  const { incarnation } = me.machine.self();
  me.machine.updateAddress(addressOf(251));
  assertEquals(me.machine.self().address, addressOf(251));
  assertEquals(me.machine.self().incarnation, incarnation + 1);
  me.clear();
  const old = { name: "me", meta, address: addressOf(250), incarnation };
  me.hear(1, aliveOf(1, old));
  assertEquals(me.events, []);
  me.pass(400);
  assert(me.sent("alive").some(({ message }) => message.address.host === addressOf(251).host));
  me.hear(1, aliveOf(1, { ...old, incarnation: incarnation + 1 }));
  me.expectEvent("refuted");
});
