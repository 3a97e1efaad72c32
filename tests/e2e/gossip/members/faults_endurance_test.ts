/** Batches in a cluster whose network or clocks are faulty. */
import { assert, assertEquals } from "@std/assert";
import { print } from "../../../../scripts/print.ts";
import { FaultCluster } from "../../../support/faults/fault_cluster.ts";
import { missingForPreload } from "../../../support/faults/fault_preload.ts";
import { buildGoTool, missingForGo } from "../../../support/go_tools.ts";
import { type Cut, missingForNetwork } from "../../../support/hosts/namespaces.ts";

const missingGo = await missingForGo();
const missing = await missingForNetwork();
const ignore = missing !== undefined;
const because = ignore ? ` (skipped, this machine lacks ${missing})` : "";

const NODES = 20;
/** Timeout for the last node: several rounds of anti-entropy, some of them lost. */
const PATIENCE_MS = 180_000;
const PARTITION_MS = 60_000;
const HOUR_MS = 3_600_000;
const CLOCK_SHIFTS_MS = { n01: HOUR_MS, n02: -HOUR_MS, n03: HOUR_MS, n04: -HOUR_MS };
/** By then anti-entropy has offered each batch to every node. */
const SEVERAL_ROUNDS_MS = 20_000;

interface Step {
  readonly name: string;
  readonly missing?: string | undefined;
  readonly run: (cluster: FaultCluster) => Promise<void>;
}

/** The delay comes last: from then on every packet takes the way through the relay. */
const STEPS: readonly Step[] = [
  {
    name: "one-way links, a node that TCP alone reaches, and one that UDP alone reaches",
    run: useLimitedLinks,
  },
  { name: "a partition of 60 s with batches sent on both sides", run: splitAndJoin },
  {
    name: "clocks an hour fast and an hour slow, and batches that expire sooner",
    missing: missingForPreload(),
    run: expireByOtherClocks,
  },
  {
    name: "30 % loss, 100 ± 50 ms and duplicates: every batch runs once everywhere",
    missing: missingGo,
    run: loseAndDelay,
  },
];

Deno.test(
  { name: `batches in a cluster of ${NODES} nodes with faults${because}`, ignore },
  async (test) => {
    const peer = missingGo === undefined ? { peer: await buildGoTool("peer") } : {};
    const clocks = missingForPreload() === undefined ? { clockShiftsMs: CLOCK_SHIFTS_MS } : {};
    await using cluster = await FaultCluster.start({ size: NODES, ...peer, ...clocks });
    for (const [index, { name, missing, run }] of STEPS.entries()) {
      const because = missing === undefined ? "" : ` (skipped, this machine lacks ${missing})`;
      await test.step({
        name: name + because,
        ignore: missing !== undefined,
        fn: async () => {
          if (index > 0) await cluster.together();
          await run(cluster);
        },
      });
    }
  },
);

async function useLimitedLinks(cluster: FaultCluster): Promise<void> {
  const { batches, network } = cluster;
  const [from, to] = [cluster.hosts(["n00"]), cluster.hosts(["n01", "n02", "n03"])];
  const cuts: Cut[] = [{ from, to, oneWay: true }];
  for (const [name, protocol] of [["n19", "udp"], ["n18", "tcp"]] as const) {
    const [host] = cluster.hosts([name]);
    assert(host !== undefined);
    const others = network.hosts.filter((other) => other !== host);
    cuts.push({ from: [host], to: others, protocols: [protocol] });
  }
  for (const cut of cuts) await network.cut(cut);
  const sent = {
    "sent over one-way links": await batches.send(cluster.node("n00")),
    "sent to one that does not hear its origin": await batches.send(cluster.node("n01")),
    "sent by the one on UDP alone": await batches.send(cluster.node("n18")),
    "sent by the one on TCP alone": await batches.send(cluster.node("n19")),
  };
  await cluster.assertAllHome(sent, { timeoutMs: PATIENCE_MS });
  for (const cut of cuts) await network.heal(cut);
}

async function splitAndJoin(cluster: FaultCluster): Promise<void> {
  const { batches, network, names } = cluster;
  const right = names.slice(NODES / 2);
  const rest = network.hosts.filter((host) => !cluster.hosts(right).includes(host));
  const cut = { from: rest, to: cluster.hosts(right) };
  await network.cut(cut);
  const healed = pause(PARTITION_MS);
  const early = {
    "sent at the cut by n00": await batches.send(cluster.node("n00")),
    "sent at the cut by n19": await batches.send(cluster.node("n19")),
  };
  // By then each side lists the other one as failed.
  await pause(PARTITION_MS / 2);
  const late = {
    "sent amid the cut by n01": await batches.send(cluster.node("n01")),
    "sent amid the cut by n18": await batches.send(cluster.node("n18")),
  };
  await healed;
  const own = Object.values({ ...early, ...late }).flatMap((batch) => batches.runs(batch));
  assertEquals(own.length, 4 * NODES / 2, "each side ran its own batches");
  await network.heal(cut);
  const endedMs = performance.now();
  await cluster.assertAllHome({ ...early, ...late }, { timeoutMs: PATIENCE_MS });
  print(
    `    all results ${Math.round(performance.now() - endedMs)} ms after the cut ended`,
  );
}

async function expireByOtherClocks(cluster: FaultCluster): Promise<void> {
  const { batches, names } = cluster;
  const long = ["-expires=10m"];
  const awakeAll = {
    "by a right clock": await batches.send(cluster.node("n00"), long),
    "by a fast clock": await batches.send(cluster.node("n01"), long),
    "by a slow clock": await batches.send(cluster.node("n02"), long),
    "by a fast clock, for ever": await batches.send(cluster.node("n01"), ["-expires=never"]),
  };
  await cluster.assertAllHome(awakeAll, { timeoutMs: PATIENCE_MS });
  // These nodes are down when the batches are sent, and get them from others after their restart.
  for (const name of ["n03", "n04"]) await cluster.kill(name);
  const expired = await batches.send(cluster.node("n00"), ["-expires=20s"]);
  const sent = {
    "missed, by a right clock": await batches.send(cluster.node("n00"), long),
    "missed, by a fast clock": await batches.send(cluster.node("n01"), long),
    "missed, by a slow clock": await batches.send(cluster.node("n02"), long),
  };
  const awake = cluster.names;
  await pause(expired.sentAtMs + 25_000 - performance.now());
  const backMs = performance.now();
  for (const name of ["n03", "n04"]) await cluster.add(name);
  for (const [what, batch] of Object.entries(sent)) {
    await batches.untilHome(batch, { names, timeoutMs: PATIENCE_MS });
    const tookMs = Math.round(performance.now() - backMs);
    print(`    ${what}: all results ${tookMs} ms after the restart of the two nodes`);
  }
  await pause(SEVERAL_ROUNDS_MS);
  const all = [...Object.values(awakeAll), ...Object.values(sent)];
  const expected = new Map(all.map((batch) => [batch, names]));
  batches.assertRanOnce(expected.set(expired, awake));
}

async function loseAndDelay(cluster: FaultCluster): Promise<void> {
  const { batches, network } = cluster;
  await network.setDelay({ delayMs: 100, jitterMs: 50, duplicatePercent: 5 });
  await network.setLoss([{ percent: 30 }]);
  const sent = {
    "sent under loss by n00": await batches.send(cluster.node("n00")),
    "sent under loss by n07": await batches.send(cluster.node("n07")),
    "sent under loss by n19": await batches.send(cluster.node("n19")),
  };
  await cluster.assertAllHome(sent, { timeoutMs: PATIENCE_MS });
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
