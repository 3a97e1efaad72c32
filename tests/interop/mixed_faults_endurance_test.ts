/** Cut links in clusters of our nodes and bare memberlist nodes. */
import { assertEquals } from "@std/assert";
import type { ClusterNode } from "../support/cluster_node.ts";
import { buildGoTool, missingForGo } from "../support/go_tools.ts";
import type { GossipcheckNode } from "../support/gossipcheck_node.ts";
import { MixedCluster } from "./support/mixed_cluster.ts";
import { missingForNetwork, type Protocol } from "../support/hosts/namespaces.ts";
import { eventually } from "../support/process.ts";

const missing = await missingForNetwork() ?? await missingForGo();
const ignore = missing !== undefined;
const because = ignore ? ` (skipped, this machine lacks ${missing})` : "";

/** Longer than nodes gossip to the dead, so that the halves do not find each other by chance. */
const PARTITION_MS = 45_000;
const REUNION_MS = 60_000;
const FAILURE_MS = 60_000;
/** A node rarely uses TCP to a member that UDP reaches. */
const NOTICE_MS = 120_000;

/** Until the halves are cut off from each other, no node may have held another one failed. */
const STEPS: Readonly<Record<string, (cluster: MixedCluster) => Promise<void>>> = {
  "a member that only udp reaches is listed as degraded and not failed": (cluster) =>
    blockProtocol(cluster, { blocked: "tcp", works: "udp" }),
  "a member that only tcp reaches is listed as degraded and not failed": (cluster) =>
    blockProtocol(cluster, { blocked: "udp", works: "tcp" }),
  "a link that works one way fails nobody": cutOneWay,
  "two halves find each other again within a minute": splitAndJoin,
};

Deno.test({
  name: `cut links between our nodes and bare memberlist nodes${because}`,
  ignore,
}, async (test) => {
  const peer = await buildGoTool("peer");
  await using cluster = await MixedCluster.start({ peer, bare: 2, ours: 4 });
  for (const [name, step] of Object.entries(STEPS)) await test.step(name, () => step(cluster));
});

async function blockProtocol(
  cluster: MixedCluster,
  { blocked, works }: { readonly blocked: Protocol; readonly works: "tcp" | "udp" },
): Promise<void> {
  const [others, victim] = [cluster.ours.slice(0, -1), cluster.ours.at(-1)];
  if (victim === undefined) throw new RangeError("the cluster has no node of ours");
  const everyoneElse = cluster.hostsOf([...cluster.bare, ...others]);
  const cut = { from: cluster.hostsOf([victim]), to: everyoneElse, protocols: [blocked] };
  const noticed = async (change: Promise<void>, as: "tcp" | "udp" | undefined) => {
    const since = new Map(others.map((node) => [node, node.events.all.length]));
    await change;
    for (const node of others) {
      await untilListsDegraded(node, { name: victim.name, as, since: since.get(node) ?? 0 });
    }
    assertEquals(failuresSeenBy(cluster.nodes), []);
  };
  await noticed(cluster.network.cut(cut), works);
  await noticed(cluster.network.heal(cut), undefined);
}

async function cutOneWay(cluster: MixedCluster): Promise<void> {
  const [deaf, mute] = [cluster.ours.slice(0, 1), cluster.ours.slice(1, 2)];
  const cut = { from: cluster.hostsOf(mute), to: cluster.hostsOf(deaf), oneWay: true };
  await cluster.network.cut(cut);
  await new Promise((resolve) => setTimeout(resolve, PARTITION_MS));
  assertEquals(failuresSeenBy(cluster.nodes), []);
  await cluster.network.heal(cut);
}

async function splitAndJoin(cluster: MixedCluster): Promise<void> {
  const left = [...cluster.bare.slice(0, 1), ...cluster.ours.slice(0, 2)];
  const right = [...cluster.bare.slice(1), ...cluster.ours.slice(2)];
  const cut = { from: cluster.hostsOf(left), to: cluster.hostsOf(right) };

  await cluster.network.cut(cut);
  await Promise.all([
    untilHoldsFailed(left, right),
    untilHoldsFailed(right, left),
    new Promise((resolve) => setTimeout(resolve, PARTITION_MS)),
  ]);
  await cluster.network.heal(cut);
  await cluster.untilAllSee(cluster.names, { timeoutMs: REUNION_MS });
}

async function untilHoldsFailed(
  nodes: readonly ClusterNode[],
  gone: readonly ClusterNode[],
): Promise<void> {
  await Promise.all(
    nodes.flatMap((node) =>
      gone.map(({ name }) => node.waitFor("failed", { name, timeoutMs: FAILURE_MS }))
    ),
  );
}

async function untilListsDegraded(
  node: GossipcheckNode,
  { name, as, since }: {
    readonly name: string;
    readonly as: "udp" | "tcp" | undefined;
    readonly since: number;
  },
): Promise<void> {
  // Before the log reports a change the node need not be asked: each question starts a program.
  await node.events.wait((seen) => seen.event === "member_degraded" && seen.name === name, {
    what: `change of how ${node.name} reaches ${name}`,
    timeoutMs: NOTICE_MS,
    since,
  });
  await eventually(async () => {
    const seen = (await node.members()).get(name);
    assertEquals([seen?.state, seen?.degraded], ["alive", as]);
  }, { timeoutMs: NOTICE_MS, intervalMs: 1000 });
}

function failuresSeenBy(nodes: readonly ClusterNode[]): string[] {
  return nodes.flatMap((node) =>
    node.events.all.filter(({ event }) => event === "failed")
      .map(({ name }) => `${node.name} held ${name} failed`)
  );
}
