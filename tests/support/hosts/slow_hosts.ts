/**
 * Daemons on hosts of their own, whose uplinks have a given rate.
 * @module
 */
import { formatKeyringFile } from "../../../lib/gossip/wire/keyring.ts";
import { nodeName, startAll, TestCluster } from "../cluster.ts";
import { type CommandLine, mustRun } from "../process.ts";
import { randomBytes } from "../trees.ts";
import { TestNetwork } from "./namespaces.ts";

/** A cluster on such hosts. Each member has a folder of its name in that of the cluster. */
export interface SlowHosts {
  readonly cluster: TestCluster;
  readonly network: TestNetwork;
  /** Runs a command line on the host with a number. */
  readonly on: (index: number, line: CommandLine) => CommandLine;
  /** What the first host has sent so far. */
  readonly sentBytes: () => Promise<number>;
}

/** Starts the hosts. `wrap` changes the command line of the daemon with a number. */
export async function startSlowHosts(
  stack: AsyncDisposableStack,
  { size, mbits, flags = () => [], wrap = (_index, line) => line }: {
    readonly size: number;
    /** Default: no limit. */
    readonly mbits?: number | undefined;
    /** Further flags of all daemons. */
    readonly flags?: (network: TestNetwork) => readonly string[];
    readonly wrap?: (index: number, line: CommandLine) => CommandLine;
  },
): Promise<SlowHosts> {
  const network = stack.use(await TestNetwork.create(size));
  const cluster = stack.use(new TestCluster());
  const on = (index: number, line: CommandLine) => network.on(network.host(index), line);
  const names = Array.from({ length: size }, (_, index) => nodeName(index));
  Deno.writeTextFileSync(cluster.path("key"), formatKeyringFile([randomBytes(32)]), {
    mode: 0o600,
  });
  const allFlags = [`-keyring-file=${cluster.path("key")}`, ...flags(network)];
  await startAll(names, async (name) => {
    const index = names.indexOf(name);
    const args = `qdisc add dev eth0 root tbf rate ${mbits}mbit burst 128k latency 50ms`.split(" ");
    if (mbits !== undefined) await mustRun(on(index, { program: "tc", args }));
    Deno.mkdirSync(cluster.path(name));
    await cluster.add(name, {
      bind: `${network.host(index).address}:7946`,
      flags: allFlags,
      wrap: (line) => on(index, wrap(index, line)),
    });
  });
  cluster.nodes.sort((a, b) => a.name < b.name ? -1 : 1);
  await cluster.together();
  const counter = { program: "cat", args: ["/sys/class/net/eth0/statistics/tx_bytes"] };
  const sentBytes = async () => Number(await mustRun(on(0, counter)));
  return { cluster, network, on, sentBytes };
}
