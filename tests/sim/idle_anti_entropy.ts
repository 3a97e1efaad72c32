/**
 * The traffic of anti-entropy if no node misses a batch.
 * @module
 */
import { assertEquals } from "@std/assert";
import { DEFAULT_GOSSIP_SETTINGS } from "../../lib/gossip/batches/settings.ts";
import { makeBatch, testId } from "../support/samples/batches.ts";
import { GossipWorld } from "./simulator/gossip_world.ts";

/** Bytes that a node sends in a round if all remember the same 2,000 batches. */
export async function idleAntiEntropyBytes(): Promise<number> {
  const nodes = 10;
  using world = new GossipWorld({ seed: 1, nodes, onEvent() {} });
  const copies = Array.from({ length: 2_000 }, (_, number) => ({
    batch: makeBatch({ id: testId(number), target: { where: "no=1" } }),
    ageMs: 0,
  }));
  const { name, host: { address } } = world.node(0);
  const message = { type: "batch", from: { name, address }, asked: true, heads: [] } as const;
  for (const node of world.nodes.values()) {
    node.receive({ ...message, copies: copies.slice(0, 1_000) });
    node.receive({ ...message, copies: copies.slice(1_000) });
  }
  await world.pass(10_000);
  const bytes = () => world.network.traffic.packetBytes + world.network.traffic.streamBytes;
  const beforeBytes = bytes();
  const rounds = 10;
  await world.pass(rounds * DEFAULT_GOSSIP_SETTINGS.advertiseIntervalMs);
  assertEquals(world.node(0).machine?.status().batches, 2_000);
  return (bytes() - beforeBytes) / nodes / rounds;
}
