import { assertEquals } from "@std/assert";
import { encodeMeta } from "../../gossip/swim/meta.ts";
import type { Member } from "../../gossip/swim/types.ts";
import { MembershipPeers } from "./membership_peers.ts";
import { MembershipTable } from "../../gossip/swim/members.ts";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";

const MEMBER: Member = {
  name: "web",
  address: { host: "10.0.0.1", port: 3505 },
  meta: encodeMeta(new Map()),
  state: "alive",
  incarnation: 1,
  stateSinceMs: 0,
  versions: [1, 5, 2, 0, 0, 0],
};

/** What dissemination sees of a member besides its name, its address, its state and its metadata. */
function marks(changes: Partial<Member>, isUnverified = false) {
  const member = { ...MEMBER, ...changes };
  const peers = new MembershipPeers({
    self: () => ({ ...MEMBER, name: "me" }),
    members: () => [member],
    member: () => member,
    isUnverified: () => isUnverified,
  });
  const { degraded, unheard, unverified } = peers.peer("web") ?? {};
  assertEquals([...peers.peers()], [peers.peer("web")]);
  return { degraded, unheard, unverified };
}

Deno.test("a member is marked as unheard until it has said something since the start", () => {
  const none = { degraded: undefined, unheard: undefined, unverified: false };
  assertEquals(marks({}), none);
  assertEquals(marks({ incarnation: 0 }), { ...none, unheard: true });
  assertEquals(marks({ degraded: "udp" }, true), { ...none, degraded: "udp", unverified: true });
});

Deno.test("the peers follow each change of the table, and of what is verified", () => {
  const table = new MembershipTable({ random: new SeededRandom(1) });
  const self = table.add({ ...MEMBER, name: "me" }, { self: true });
  const peers = new MembershipPeers({
    self: () => self.member,
    members: () => table.members(),
    member: (name) => table.get(name)?.member,
    isUnverified: (name) => !table.get(name)?.verified,
  });
  const seen = () => peers.peers().map(({ state, unverified }) => [state, unverified]);
  assertEquals(seen(), []);
  const record = table.add(MEMBER);
  assertEquals(seen(), [["alive", true]]);
  record.verified = true;
  assertEquals(seen(), [["alive", false]]);
  table.update(record, { ...MEMBER, state: "dead" });
  assertEquals(seen(), [["dead", false]]);
  table.remove(record);
  assertEquals(seen(), []);
});
