/** An origin that is starved of processor time, while its members send it their reports. */
import { assertEquals, assertLess } from "@std/assert";
import { GossipWorld } from "../../simulator/gossip_world.ts";

const REPORT_BYTES = 4_000;

/** From now on the first node needs 100 ms for each packet or segment, and the others no time. */
function starveOrigin(world: GossipWorld): void {
  world.network.capacity = { bytesPerMs: 100_000, packetMs: 0, segmentMs: 0, bufferPackets: 90 };
  world.node(0).host.queues.extraMs = 100;
}

Deno.test("members back off from a starved origin, which still gets every report", async () => {
  using world = new GossipWorld({ seed: 1, nodes: 20, reportBytes: REPORT_BYTES });
  const origin = world.node(0);
  starveOrigin(world);
  const ids: string[] = [];
  while (ids.length < 10) {
    ids.push((await origin.submit()).id);
    await world.pass(3_000);
  }
  await world.passUntil(() => ids.every((id) => origin.allDone(id)), 300_000);
  for (const id of ids) assertEquals(world.runs(id), Array(20).fill(1));
  // This counts pushes, acks and both legs of a relayed report too.
  const { packetBytes, streamBytes } = world.network.traffic;
  assertLess((packetBytes + streamBytes) / (19 * ids.length * REPORT_BYTES), 13);
});

Deno.test("a slow origin that restarts gets the reports within two seconds", async () => {
  using world = new GossipWorld({ seed: 2, nodes: 5, reportBytes: REPORT_BYTES, runMs: () => 500 });
  const origin = world.node(0);
  const { id } = await origin.submit();
  await world.pass(200);
  origin.host.pause(60_000);
  await world.pass(9_000);
  origin.start();
  world.tell(origin.name);
  await world.passUntil(() => origin.allDone(id), 2_000);
  assertEquals(origin.machine!.progress(id)?.size, 5);
});
