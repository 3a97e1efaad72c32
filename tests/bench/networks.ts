/**
 * Batches through a network of several hosts, each a network namespace: with packet loss or delay,
 * and bytes on the wire.
 * @module
 */
import { nodeName, TestCluster } from "../support/cluster.ts";
import { missingForGo } from "../support/go_tools.ts";
import { missingForNetwork, TestNetwork } from "../support/hosts/namespaces.ts";
import type { CommandLine } from "../support/process.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { measureRounds, REST_MS, ROUNDS, runRound, SETTLE_MS } from "./bursts.ts";
import { median, type Section } from "./figure.ts";
import { makeEmptyProgram } from "./floors.ts";

const HOSTS = 50;
const GROUP = 2;
const LOSS_PERCENT = 10;
/** Daemons that start at the same time. */
const STARTS_AT_ONCE = 2;
/** Size of the batch whose bytes are counted. */
const LARGE_BYTES = 512 * 1024;
/** Size of the action of each of its checks. */
const PART_BYTES = 4 * 1024;
/** The cluster of `latency`, which has the default fan-out. */
const DISTANT_HOSTS = 20;
/** Round-trip times between any two of its hosts. */
const LATENCIES_MS = [0, 40, 150];

/** The section `networks`. */
export const NETWORKS: Section = {
  name: "networks",
  missing: missingForNetwork,
  measure: async (tell) => {
    await using empty = await makeEmptyProgram();
    await using network = await TestNetwork.create(HOSTS);
    await using cluster = await startOn(network, [`-gossip-group=${GROUP}`]);
    await pause(SETTLE_MS);
    const beforeBytes = await receivedBytes(network);
    await cluster.check(cluster.writeChecks("large.json", largeChecks()));
    const bytes = await receivedBytes(network) - beforeBytes;
    tell({
      what: `bytes on the wire for a batch of ${LARGE_BYTES >> 10} KiB, ${HOSTS} nodes`,
      value: bytes,
      unit: "B",
      floor: { what: "once to each other node", value: (HOSTS - 1) * LARGE_BYTES },
    });
    await network.setLoss([{ percent: LOSS_PERCENT }]);
    const of = `${HOSTS} nodes, group ${GROUP}, ${LOSS_PERCENT} % loss`;
    await measureRounds(cluster, { of, fanOut: GROUP, empty, tell });
  },
};

/** The section `latency`. */
export const LATENCY: Section = {
  name: "latency",
  missing: async () => await missingForNetwork() ?? await missingForGo(),
  measure: async (tell) => {
    await using network = await TestNetwork.create(DISTANT_HOSTS);
    await using cluster = await startOn(network, []);
    await pause(SETTLE_MS);
    const lastMs = LATENCIES_MS.map((): number[] => []);
    // The latencies take turns, so that a change in the speed of the machine affects all alike.
    for (let round = 0; round < ROUNDS * LATENCIES_MS.length; round++) {
      const index = round % LATENCIES_MS.length;
      await network.setDelay({ delayMs: LATENCIES_MS[index]! / 2 });
      await pause(REST_MS);
      lastMs[index]!.push((await runRound(cluster, round)).lastMs);
    }
    const floor = { what: "no delay", value: median(lastMs[0]!) };
    for (const [index, latencyMs] of LATENCIES_MS.entries()) {
      const what = `last action, ${DISTANT_HOSTS} nodes, ${latencyMs} ms apart, median`;
      tell({ what, value: median(lastMs[index]!), unit: "ms", floor });
    }
  },
};

async function startOn(network: TestNetwork, flags: readonly string[]): Promise<TestCluster> {
  await using starting = new AsyncDisposableStack();
  const cluster = starting.use(new TestCluster({ flags: [...flags, "-insecure"] }));
  const hosts = [...network.hosts.entries()];
  const startSome = async () => {
    while (hosts.length > 0) {
      const [index, host] = hosts.shift()!;
      const wrap = (line: CommandLine) => network.on(host, line);
      await cluster.add(nodeName(index), {
        bind: `${host.address}:7946`,
        wrap,
      });
    }
  };
  // The first one alone: the others join through it.
  const rest = hosts.splice(1);
  await startSome();
  hosts.push(...rest);
  await Promise.all(Array.from({ length: STARTS_AT_ONCE }, startSome));
  await cluster.together();
  starting.move();
  return cluster;
}

/** Checks that pass, with long actions that do not compress. */
function largeChecks(): Record<string, unknown> {
  return Object.fromEntries(Array.from({ length: LARGE_BYTES / PART_BYTES }, (_, index) => {
    const text = crypto.getRandomValues(new Uint8Array(PART_BYTES * 3 / 4)).toBase64();
    return [`part${index}`, { type: "file_exists", path: "/", action: `: ${text}` }];
  }));
}

/** What all hosts have received so far, by the counters of their network devices. */
async function receivedBytes(network: TestNetwork): Promise<number> {
  const counters = await Promise.all(network.hosts.map(async (host) => {
    const line = { program: "cat", args: ["/sys/class/net/eth0/statistics/rx_bytes"] };
    const { program, args } = network.on(host, line);
    const { stdout } = await new Deno.Command(program, { args: [...args] }).output();
    return Number(new TextDecoder().decode(stdout));
  }));
  return counters.reduce((sum, each) => sum + each, 0);
}
