/** Large batches on slow links, and cancellations that race with the copies of their batches. */
import { assert, assertAlmostEquals, assertEquals, assertLess } from "@std/assert";
import { type GossipNode, GossipWorld } from "../../simulator/gossip_world.ts";

const MEGABYTE = 1_000_000;
const MINUTE = 60_000;
/** The highest version of the protocol that release 0.10.0 reads. */
const OLD_PROTOCOL = 4;

function downgrade(world: GossipWorld, node: GossipNode): void {
  node.protocol = OLD_PROTOCOL;
  node.start();
  world.tell(node.name);
}

const wasCancelledAt = (node: GossipNode) => node.of("batch_cancelled").length > 0;

for (const kilobits of [1_000, 100, 30]) {
  Deno.test(`a megabyte crosses a link of ${kilobits} kbit/s once, and keeps its age`, async () => {
    using world = new GossipWorld({ seed: kilobits, nodes: 4 });
    const [origin, slow] = [world.node(0), world.node(3)];
    world.network.limitRate(slow.host.address, kilobits / 8);
    const { id } = await origin.submit({ body: new Uint8Array(MEGABYTE) });
    const leastMs = MEGABYTE / (kilobits / 8);
    // A member whose next batch waits for this one asks a random member each second.
    let tookMs = 0;
    for (; !slow.runs.has(id) && tookMs < 2 * leastMs; tookMs += 1_000) {
      slow.machine.fetch([id]);
      await world.pass(1_000);
    }
    assertLess(tookMs, 1.2 * leastMs + 1_000);
    assertLess(world.network.traffic.streamBytes, 3.2 * MEGABYTE);
    assertAlmostEquals(slow.machine.ageMs(id), origin.machine.ageMs(id), 500);
    await world.passUntil(() => origin.allDone(id), 5_000);
    assertEquals(world.runs(id), [1, 1, 1, 1]);
  });
}

Deno.test("a large batch goes down a tree, and is transferred once for each member", async () => {
  using world = new GossipWorld({ seed: 1, nodes: 20, settings: { gossipGroup: 2 } });
  await world.pass(1_000);
  const { id } = await world.node(0).submit({ body: new Uint8Array(MEGABYTE / 5) });
  await world.pass(90);
  assertEquals(world.runs(id), Array(20).fill(1));
  assertLess(world.network.traffic.streamBytes, 19.2 * MEGABYTE / 5);
});

Deno.test("a download continues at another member if its source dies, and after a cut", async () => {
  using world = new GossipWorld({ seed: 2, nodes: 3 });
  const [origin, slow] = [world.node(0), world.node(2)];
  world.network.limitRate(slow.host.address, 125);
  const { id } = await origin.submit({ body: new Uint8Array(2 * MEGABYTE) });
  await world.pass(5_000);
  world.cutOff(slow);
  await world.pass(20_000);
  world.network.heal();
  await world.pass(10_000);
  origin.kill();
  world.setState(origin, "dead");
  await world.passUntil(() => slow.runs.has(id), MINUTE);
  assertLess(world.network.traffic.streamBytes, 5 * MEGABYTE);
});

for (const [release, state] of [["this", "cancelled"], ["the last", "skipped:cancelled"]]) {
  Deno.test(`a member of ${release} release that was cut off starts no batch that was cancelled meanwhile`, async () => {
    for (const bytes of [10, 5_000, 20_000, 200_000]) {
      for (const cutMs of [150, 500, 900, 3_000]) {
        using world = new GossipWorld({ seed: cutMs, nodes: 3 });
        const [origin, away] = [world.node(0), world.node(2)];
        if (release !== "this") downgrade(world, away);
        // Its connections are still being opened when the cancellation comes.
        world.network.quality = { ...world.network.quality, delayMs: 30 };
        world.network.cutPackets(away.host.address);
        const { id } = await origin.submit({ body: new Uint8Array(bytes) });
        await world.pass(20);
        origin.machine.cancel(id);
        await world.pass(cutMs);
        world.network.heal();
        await world.pass(MINUTE);
        const what = `${bytes} bytes, ${cutMs} ms`;
        assertEquals(away.runs.size, 0, what);
        assertEquals(away.machine.hasSeen(id), release === "this", what);
        assertEquals(origin.states(id)[away.name], state, what);
      }
    }
  });
}

Deno.test("a download that is cancelled at any point runs nothing, also if the cancellation is lost", async () => {
  for (const afterMs of [100, 2_000, 5_000, 7_900]) {
    using world = new GossipWorld({ seed: 3, nodes: 2 });
    const [origin, slow] = [world.node(0), world.node(1)];
    world.network.limitRate(slow.host.address, 125);
    const { id } = await origin.submit({ body: new Uint8Array(MEGABYTE) });
    await world.pass(afterMs);
    world.cutOff(slow);
    origin.machine.cancel(id);
    await world.pass(12_000);
    world.network.heal();
    await world.passUntil(() => origin.allDone(id), 2 * MINUTE);
    assertEquals(slow.runs.size, 0);
  }
});

/** A batch has expired while `away` runs it, and is cancelled while that member is cut off. */
async function cancelWhileAway(settings = {}) {
  const world = new GossipWorld({ seed: 4, nodes: 3, runMs: () => 60 * MINUTE, settings });
  const [origin, away] = [world.node(0), world.node(2)];
  const { id } = await origin.submit({ expiresInMs: 4_000, target: { nodes: [away.name] } });
  await world.pass(MINUTE);
  world.cutOff(away);
  assert(origin.machine.cancel(id));
  await world.pass(MINUTE);
  assert(!wasCancelledAt(away));
  return { world, origin, away, id };
}

/** Members of the last release do not ask for the expired batches that they run. */
const WITHOUT_ASKING = { advertiseIntervalMs: 1_000 * MINUTE };

Deno.test("a member that runs an expired batch learns of its cancellation from a restarted peer", async () => {
  const { world, origin, away } = await cancelWhileAway();
  using _ = world;
  origin.kill();
  world.setState(origin, "dead");
  world.node(1).kill();
  world.node(1).start();
  world.network.heal();
  await world.passUntil(() => wasCancelledAt(away), 25_000);
});

Deno.test("a restarted origin sends the cancellation of an expired batch to a member that returns", async () => {
  const { world, origin, away } = await cancelWhileAway({ ...WITHOUT_ASKING, gossipGroup: 0 });
  using _ = world;
  world.setState(away, "dead");
  origin.kill();
  origin.start();
  world.network.heal();
  world.setState(away, "alive");
  await world.passUntil(() => wasCancelledAt(away), 1_000);
});

Deno.test("a cancellation can be repeated, through any member", async () => {
  for (const through of [0, 1]) {
    const { world, away, id } = await cancelWhileAway(WITHOUT_ASKING);
    using _ = world;
    world.network.heal();
    await world.pass(MINUTE);
    assert(!wasCancelledAt(away));
    world.node(through).machine.cancel(id);
    await world.passUntil(() => wasCancelledAt(away), 1_000);
  }
});
