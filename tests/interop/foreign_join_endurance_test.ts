/** Serf agents and bare memberlist nodes join clusters of several of our nodes, and stay. */
import { assertEquals } from "@std/assert";
import { type TestCluster, withCluster } from "../support/cluster.ts";
import type { ClusterNode } from "../support/cluster_node.ts";
import { GoPeer } from "./support/go_peer.ts";
import { missingForGo } from "../support/go_tools.ts";
import { foreignPrograms } from "./support/interop_kinds.ts";
import { eventually } from "../support/process.ts";
import { SerfAgent } from "./support/serf_agent.ts";

const missing = await missingForGo();
const ignore = missing !== undefined;
const because = ignore ? ` (skipped, this machine lacks ${missing})` : "";
/** Longer than a push/pull period of ours and of a LAN profile. */
const STAY_MS = 35_000;

/** Waits until each of these nodes sees exactly these members alive. */
async function allSee(nodes: readonly ClusterNode[], names: readonly string[]): Promise<void> {
  for (const node of nodes) {
    await eventually(async () => {
      const alive = [...await node.members()].filter(([, { state }]) => state === "alive");
      assertEquals(alive.map(([name]) => name).sort(), names.toSorted(), `seen by ${node.name}`);
    }, { timeoutMs: 60_000 });
  }
}

/** Members that one of these nodes has declared failed. */
function failures(nodes: readonly ClusterNode[]): string[] {
  return nodes.flatMap((node) =>
    node.events.all.filter(({ event }) => event === "failed").map(({ name }) => `${name}`)
  );
}

/** What our nodes have dropped as faulty: nothing that a foreign member sends is. */
function faults({ nodes }: TestCluster): unknown[] {
  return nodes.flatMap((node) =>
    node.events.all.map(({ fields }) => fields)
      .filter(({ event, level }) => event === "input_dropped" && level === "warn")
  );
}

/** Every one of our nodes reports, the foreign ones get no batch. */
async function checksPass(cluster: TestCluster): Promise<void> {
  const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
  const { states, code } = await cluster.check(file);
  assertEquals([states, code], [{ done: cluster.names }, 0]);
}

Deno.test({ name: `Serf agents join three of ours and stay${because}`, ignore }, async () => {
  const { serf: program } = await foreignPrograms();
  await withCluster({ size: 3, flags: [] }, async (cluster) => {
    await using first = await SerfAgent.start({
      program,
      name: "serf-1",
      join: [cluster.node(1).address],
    });
    await using second = await SerfAgent.start({
      program,
      name: "serf-2",
      join: [cluster.node(2).address],
    });
    const names = [...cluster.names, "serf-1", "serf-2"];
    const nodes = [...cluster.nodes, first, second];
    await allSee(nodes, names);
    await checksPass(cluster);
    const later = await cluster.add("n03");
    await allSee([...nodes, later], [...names, "n03"]);
    await new Promise((resolve) => setTimeout(resolve, STAY_MS));
    await allSee([...nodes, later], [...names, "n03"]);
    assertEquals(failures([...nodes, later]), []);
    await checksPass(cluster);
    await later.leave();
    cluster.nodes.pop();
    await allSee(nodes, names);
    assertEquals([failures(nodes), faults(cluster)], [[], []]);
  });
});

Deno.test({
  name:
    `a bare memberlist node joins three of ours and stays, also where Serf agents were${because}`,
  ignore,
}, async () => {
  const { serf, peer } = await foreignPrograms();
  await withCluster({ size: 3, flags: [] }, async (cluster) => {
    const serfAgent = await SerfAgent.start({
      program: serf,
      name: "serf-1",
      join: [cluster.origin.address],
    });
    await using _ = serfAgent;
    await allSee([...cluster.nodes, serfAgent], [...cluster.names, "serf-1"]);
    await serfAgent.leave();
    await allSee(cluster.nodes, cluster.names);
    await using bare = await GoPeer.start({
      program: peer,
      name: "bare",
      join: [cluster.node(2).address],
    });
    const nodes = [...cluster.nodes, bare];
    await allSee(nodes, [...cluster.names, "bare"]);
    await new Promise((resolve) => setTimeout(resolve, STAY_MS));
    await allSee(nodes, [...cluster.names, "bare"]);
    assertEquals(failures(nodes), []);
    await checksPass(cluster);
  });
});
