/** How soon nodes that the burst has missed get a batch, and what it costs to find out that none has. */
import { assertEquals, assertLess } from "@std/assert";
import type { BatchId } from "../../../../lib/model/id.ts";
import { decodeGossip } from "../../../../lib/gossip/batches/codec.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../../../../lib/gossip/batches/settings.ts";
import { LAN_SETTINGS } from "../../../../lib/gossip/swim/config.ts";
import { submissionOf } from "../../../support/samples/batches.ts";
import { GossipWorld } from "../../simulator/gossip_world.ts";
import { seeds } from "../../../support/seeds.ts";
import { World, type WorldNode } from "../../simulator/world.ts";
import { idleAntiEntropyBytes } from "../../idle_anti_entropy.ts";

/** Time to ask for a batch and to get it. */
const FETCH_MS = 50;
/** How soon after a node's next ping it has a batch that it has missed. */
const HEALED_MS = LAN_SETTINGS.probeIntervalMs + FETCH_MS;

/** Whole nodes that know each other, of which the first issues a batch. */
async function cluster(seed: number): Promise<{ world: World; nodes: WorldNode[] }> {
  const world = new World({ seed, key: new Uint8Array(32) });
  const nodes = world.addCluster(50);
  await world.passUntil(() => world.converged(), { withinMs: 60_000 });
  await world.pass(5_000);
  return { world, nodes };
}

/** How long it takes until all running nodes have a batch. */
async function untilAllHave(id: BatchId, world: World): Promise<number> {
  const all = () => world.running.every(({ dissemination }) => dissemination.hasSeen(id));
  return await world.passUntil(all, { withinMs: 60_000, stepMs: 5 }) ?? Infinity;
}

/** Kills the first members that an origin pushes a batch to, before they pass it on. */
function killChildren(nodes: readonly WorldNode[], options: { readonly count: number }): void {
  const [origin, ...others] = nodes;
  let left = options.count;
  for (const node of others) {
    const { dissemination } = node;
    const receive = dissemination.receive.bind(dissemination);
    dissemination.receive = (message, from) => {
      const isPush = from === origin!.name && decodeGossip(message).type === "batch";
      if (isPush && left-- > 0) node.kill();
      else receive(message, from);
    };
  }
}

Deno.test("a member dies between its ack and its push, and nobody reports: the notices take two probe intervals at most", async () => {
  for (const seed of seeds(3)) {
    const { world, nodes } = await cluster(seed);
    killChildren(nodes, { count: 1 });
    const { id } = nodes[0]!.dissemination.submit(submissionOf());
    assertLess(await untilAllHave(id, world), 2 * HEALED_MS, `seed ${seed}`);
    assertEquals(world.running.length, nodes.length - 1);
  }
});

Deno.test("all members that an origin pushes a batch to die: the others have it within two probe intervals", async () => {
  const { world, nodes } = await cluster(1);
  killChildren(nodes, { count: DEFAULT_GOSSIP_SETTINGS.gossipGroup });
  const { id } = nodes[0]!.dissemination.submit(submissionOf());
  assertLess(await untilAllHave(id, world), 2 * HEALED_MS);
  assertEquals(world.running.length, nodes.length - DEFAULT_GOSSIP_SETTINGS.gossipGroup);
});

Deno.test("a node that was cut off in the burst has the batch a probe interval after it is back", async () => {
  for (const seed of seeds(3)) {
    const { world, nodes } = await cluster(seed);
    const [away, ...others] = nodes.toReversed();
    world.network.partition([[away!.address], others.map(({ address }) => address)]);
    const { id } = nodes[0]!.dissemination.submit(submissionOf());
    // Longer than anybody tries to push the batch or to announce it.
    await world.pass(6_000);
    assertEquals(world.running.filter((node) => !node.dissemination.hasSeen(id)), [away]);
    world.network.heal();
    assertLess(await untilAllHave(id, world), HEALED_MS, `seed ${seed}`);
  }
});

Deno.test("members below dead ones, and below members that refuse a batch, have it within half a second", async () => {
  for (const seed of seeds(5)) {
    const refuses = (name: string) => Number(name.slice(1)) % 5 === 1;
    const admit = (_: unknown, name: string) => refuses(name) ? { reason: "no" } : undefined;
    using world = new GossipWorld({ seed, nodes: 50, admit, runMs: () => 10 });
    for (const index of [2, 12, 22]) world.node(index).kill();
    const { id } = await world.node(0).submit();
    const others = [...world.nodes.values()].filter(({ name, machine }) =>
      machine && !refuses(name)
    );
    await world.passUntil(() => others.every(({ machine }) => machine!.hasSeen(id)), 500);
  }
});

Deno.test("nodes that remember the same 2,000 batches send 200 bytes each in a round to find out", async () => {
  assertLess(await idleAntiEntropyBytes(), 200);
});
