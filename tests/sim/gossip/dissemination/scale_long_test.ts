/** One batch among hundreds of nodes that know each other, and the charts of such runs. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { parseXml } from "../../../../lib/base/npm/xpath.ts";
import { GossipWorld } from "../../simulator/gossip_world.ts";
import { type BurstOptions, measureBurst } from "../../burst.ts";
import { drawChart } from "../../chart.ts";
import { treeDepth } from "../../scale.ts";

const NODES = 300;

async function burst(options: Partial<BurstOptions> = {}) {
  const figures = await measureBurst({ nodes: NODES, seed: 1, loss: 0, dying: 0, ...options });
  return { ...figures, lastMs: figures.reachedMs.at(-1)! };
}

Deno.test(`${NODES} nodes get one copy each, and no result is lost at the origin`, async () => {
  const { reachedMs, resultsMs, lastMs, ...figures } = await burst();
  assertEquals([reachedMs.length, resultsMs.length], [NODES, NODES]);
  assertEquals([figures.copies, figures.originOverflows, figures.connections], [1, 0, 0]);
  assertLess(lastMs, 12);
  assertLess(resultsMs.at(-1)!, 200);
});

Deno.test("a small batch costs a member four packets: push, ack, report, confirmation", async () => {
  // Five seconds, so that a late packet would be counted; anti-entropy would add its own.
  using world = new GossipWorld({ seed: 1, nodes: 50, settings: { advertiseIntervalMs: 1e12 } });
  await world.pass(1_000);
  const before = { ...world.network.traffic };
  const { id } = await world.node(0).submit();
  await world.pass(5_000);
  const { packets, streams } = world.network.traffic;
  assert(world.node(0).allDone(id));
  assertEquals([(packets - before.packets) / 49, streams - before.streams], [4, 0]);
});

Deno.test("the origin gets the results of 600 nodes in fewer packets, also if relays are killed", async () => {
  const figures = await burst({ nodes: 600 });
  assertEquals([figures.resultsMs.length, figures.originOverflows], [600, 0]);
  assertLess(figures.originPeakPackets, 400);
  assertLess(figures.packetsPerNode, 5);
  assertLess(figures.resultsMs.at(-1)!, 150);
  const killed = await burst({ nodes: 600, dying: 0.1 });
  assertEquals(killed.resultsMs.length, 540);
  assertLess(killed.resultsMs.at(-1)!, 5_000);
});

Deno.test("every node that lives gets the batch when others are killed, and when packets are lost", async () => {
  const killed = await burst({ dying: 0.1 });
  assertEquals([killed.reachedMs.length, killed.resultsMs.length], [270, 270]);
  assertLess(killed.lastMs, 3_000);
  assertLess((await burst({ loss: 0.05 })).lastMs, 3_000);
});

Deno.test("the push tree is as deep as its fan-out makes it", () => {
  const depths = [1, 2, 6, 7, 31, 32, 10_000].map((nodes) => treeDepth(nodes, 5));
  assertEquals(depths, [0, 1, 1, 2, 2, 3, 6]);
});

Deno.test("a chart is valid SVG: values stand between the ticks, outside of them at the ends", () => {
  const chart = drawChart({
    title: "a < b & c",
    x: { label: "nodes", ticks: [1, 10, 100], logarithmic: true },
    y: { label: "ms", ticks: [0, 50] },
    series: [{ name: "measured", points: [[1, 0], [10, 25], [1_000, 80]] }],
  });
  const elements = (tag: string) =>
    parseXml(chart).root.children.filter(({ name }) => name === tag);
  assertEquals(elements("title")[0].text, "a < b & c");
  const marks = elements("circle").map(({ attributes: { cx, cy } }) => [cx, cy].map(Number));
  const [[left, bottom], middle, [right, top]] = marks;
  assertEquals(middle, [(left + right) / 2, (top + bottom) / 2]);
  assert(left < right && top < bottom);
});
