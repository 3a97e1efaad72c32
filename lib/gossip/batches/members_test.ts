/** What a change of a member does to the results that the origin waits for. */
import { assertEquals } from "@std/assert";
import {
  GossipRecorder,
  NONCE,
  peerOf,
  referenceOf,
} from "../../../tests/support/fakes/gossip_recorder.ts";
import type { MemberProgress } from "../../model/progress.ts";
import type { Peer } from "./types.ts";

const PENDING: MemberProgress = { state: "pending" };
const WEB = { tags: new Map([["role", "web"]]) };

function make(options: { held?: boolean } = {}) {
  const node = new GossipRecorder({ peers: [] });
  for (const name of ["a", "b"]) node.peers.set(name, peerOf(name, WEB));
  const target = { where: "role=web" };
  const limit = { limit: { type: "count", count: 9 } } as const;
  const { id } = node.submit({ target, ...(options.held === true && limit) });
  const change = (name: string, changes: Partial<Peer> | undefined) => {
    if (changes === undefined) node.peers.delete(name);
    else node.peers.set(name, peerOf(name, { ...WEB, ...changes }));
    node.machine.memberChanged(name);
    return node.machine.progress(id)?.get(name);
  };
  return { node, id, change };
}

Deno.test("a member that fails, leaves or is forgotten is unreached, a suspect one is waited for", () => {
  const changes: readonly (readonly [Partial<Peer> | undefined, MemberProgress])[] = [
    [{ state: "suspect" }, PENDING],
    [{ state: "dead" }, { state: "unreached", memberState: "dead" }],
    [{ state: "left" }, { state: "unreached", memberState: "left" }],
    [undefined, { state: "unreached", memberState: "dead" }],
  ];
  for (const [changed, expected] of changes) {
    const { change } = make();
    assertEquals(change("a", changed), expected);
  }
});

Deno.test("a member that comes back is waited for again, one that comes anew as well", () => {
  const { change } = make();
  change("a", { state: "dead" });
  assertEquals(change("a", {}), PENDING);
  assertEquals(change("c", {}), PENDING);
  assertEquals(change("d", { tags: new Map([["role", "db"]]) }), undefined);
  assertEquals(change("e", { runsGossipcheck: false }), undefined);
  assertEquals(change("f", { state: "dead" }), undefined);
});

Deno.test("a sample does not grow, and waits again for a member of it that comes back", () => {
  const { change } = make({ held: true });
  change("a", { state: "dead" });
  assertEquals(change("a", {}), PENDING);
  assertEquals(change("c", {}), undefined);
});

Deno.test("a member that is waited for is told of again when it is suspected or trusted", () => {
  const { node, id, change } = make();
  node.takeEvents();
  const told = { type: "progress", batchId: id, node: "a", progress: PENDING } as const;
  for (const state of ["suspect", "alive"] as const) {
    change("a", { state });
    assertEquals(node.takeEvents(), [told]);
  }
  change("c", { ...WEB, state: "dead" });
  assertEquals(node.takeEvents(), []);
});

Deno.test("a member that a restart made unheard of is waited for a while, and then failed", () => {
  const node = new GossipRecorder({ peers: ["a"] });
  node.machine.start();
  node.nowMs = 1;
  node.peers.set("b", peerOf("b", { state: "dead", unheard: true }));
  const { id } = node.submit({});
  assertEquals(node.machine.progress(id)?.get("b"), PENDING);
  node.fireLast("expire");
  const unreached = { state: "unreached", memberState: "dead" } as const;
  assertEquals(node.machine.progress(id)?.get("b"), unreached);
  const later = node.submit({}).id;
  assertEquals(node.machine.progress(later)?.get("b"), unreached);
});

Deno.test("a member that is not selected any more is skipped, unless it runs the batch already", () => {
  const { node, id, change } = make();
  const running = {
    batchId: id,
    state: "running",
    passed: false,
    report: new Uint8Array(0),
  } as const;
  node.receive({
    type: "report",
    nonce: NONCE,
    from: referenceOf("b"),
    report: { ...running, node: "b" },
  });
  const skipped: MemberProgress = { state: "skipped", reason: "not_targeted" };
  assertEquals(change("a", { tags: new Map() }), skipped);
  assertEquals(change("b", { tags: new Map() }), { state: "running" });
});

Deno.test("a member that reported stays reported, whatever becomes of it", () => {
  const { node, id, change } = make();
  const done = { state: "done", passed: true, report: Uint8Array.of(7) } as const;
  node.receive({
    type: "report",
    nonce: NONCE,
    from: referenceOf("a"),
    report: { batchId: id, node: "a", ...done },
  });
  assertEquals(change("a", { state: "dead" }), done);
  assertEquals(change("a", {}), done);
});
