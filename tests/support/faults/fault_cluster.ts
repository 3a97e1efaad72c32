/**
 * Runs clusters of our daemons, and of one bare memberlist node if Go is installed, each in its own
 * network namespace.
 * @module
 */
import { print } from "../../../scripts/print.ts";
import { FaultBatches, type SentBatch } from "./fault_batches.ts";
import { preloading, writePreload } from "./fault_preload.ts";
import { GoPeer } from "../../interop/support/go_peer.ts";
import { nodeName, startAll, TestCluster } from "../cluster.ts";
import type { GossipcheckNode } from "../gossipcheck_node.ts";
import { type NetworkHost, TestNetwork } from "../hosts/namespaces.ts";
import { type CommandLine, eventually } from "../process.ts";
import { runs } from "../programs.ts";

/** How to start a cluster. */
export interface FaultClusterOptions {
  /** Number of our daemons. */
  readonly size: number;
  /** The built `tests/interop/go/peer`, for one bare memberlist node; by default there is none. */
  readonly peer?: string;
  /** Clock offsets in milliseconds, by node name. */
  readonly clockShiftsMs?: Readonly<Record<string, number>>;
}

/** A cluster in its own network. Disposing of it kills the nodes and removes the network. */
export class FaultCluster implements AsyncDisposable {
  readonly #options: FaultClusterOptions;
  readonly #cluster = new TestCluster({ flags: ["-advertise-interval=5s", "-insecure"] });
  #bare: GoPeer | undefined;
  /** The network. Our nodes run on its first hosts. */
  readonly network: TestNetwork;
  /** Sends batches and follows them. */
  readonly batches: FaultBatches;

  /** Takes what `start` has made. */
  constructor(options: FaultClusterOptions & { network: TestNetwork }) {
    this.#options = options;
    this.network = options.network;
    this.batches = new FaultBatches({ directory: this.#cluster.directory });
  }

  /** Starts a cluster and waits until every node sees every other one. */
  static async start(options: FaultClusterOptions): Promise<FaultCluster> {
    const network = await TestNetwork.create(options.size + (options.peer === undefined ? 0 : 1));
    const cluster = new FaultCluster({ ...options, network });
    try {
      await cluster.#startAll();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Our daemons, sorted by name. */
  get nodes(): readonly GossipcheckNode[] {
    return this.#cluster.nodes.toSorted((a, b) => a.name < b.name ? -1 : 1);
  }

  /** The sorted names of our daemons. */
  get names(): string[] {
    return this.#cluster.names;
  }

  /** The hosts of these nodes; by default of all nodes, including the bare one. */
  hosts(
    names: readonly string[] = this.network.hosts.map((_, index) => nodeName(index)),
  ): NetworkHost[] {
    return names.map((name) => this.network.host(Number(name.slice(1))));
  }

  /** Our daemon of this name. */
  node(name: string): GossipcheckNode {
    const node = this.nodes.find((node) => node.name === name);
    if (node === undefined) throw new RangeError(`the cluster runs no node ${name}`);
    return node;
  }

  /** Kills a daemon with SIGKILL. */
  async kill(name: string): Promise<void> {
    const node = this.node(name);
    await node[Symbol.asyncDispose]();
    this.#cluster.nodes.splice(this.#cluster.nodes.indexOf(node), 1);
  }

  /** Starts a daemon; if it ran before, with the state that it had. */
  async add(name: string): Promise<GossipcheckNode> {
    const [host] = this.hosts([name]);
    if (host === undefined) throw new RangeError(`the network has no host for ${name}`);
    const shiftMs = this.#options.clockShiftsMs?.[name] ?? 0;
    const preload = shiftMs === 0 ? undefined : this.#writeClock(name, shiftMs);
    const wrap = (line: CommandLine) => {
      const daemon = runs(line, "gossipcheckd");
      return this.network.on(host, daemon && preload ? preloading(line, preload) : line);
    };
    const seeds = [this.#bare, ...this.nodes].slice(0, 2).filter((seed) => seed !== undefined);
    const join = seeds.map(({ address }) => address);
    return await this.#cluster.add(name, { wrap, bind: `${host.address}:7946`, join });
  }

  /** Waits until every one of our nodes lists all of them as alive. */
  async together(): Promise<void> {
    const expected = this.names.join(" ");
    for (const node of this.nodes) {
      await eventually(async () => {
        const alive = Array.from((await node.members()).values())
          .filter(({ state, runsGossipcheck }) => state === "alive" && runsGossipcheck);
        const seen = alive.map(({ name }) => name).sort().join(" ");
        if (seen !== expected) throw new Error(`${node.name} lists as alive ${seen}`);
      }, { intervalMs: 1_000 });
    }
  }

  /**
   * Waits until the origin of each batch has the results of all `names`, by default of all nodes.
   * Prints how long that took, and asserts that every node ran every batch once.
   */
  async assertAllHome(
    sent: Readonly<Record<string, SentBatch>>,
    options: { readonly timeoutMs: number; readonly names?: readonly string[] },
  ): Promise<void> {
    const names = options.names ?? this.names;
    await Promise.all(
      Object.entries(sent).map(async ([what, batch]) => {
        const tookMs = await this.batches.untilHome(batch, { names, timeoutMs: options.timeoutMs });
        print(`    ${what}: ${names.length} results after ${Math.round(tookMs)} ms`);
      }),
    );
    this.batches.assertRanOnce(new Map(Object.values(sent).map((batch) => [batch, names])));
  }

  /** Kills all nodes and removes the network and the folder. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster[Symbol.asyncDispose]();
    await this.#bare?.[Symbol.asyncDispose]();
    await this.network[Symbol.asyncDispose]();
  }

  async #startAll(): Promise<void> {
    const { size, peer: program } = this.#options;
    const names = Array.from({ length: size }, (_, index) => nodeName(index));
    if (program !== undefined) {
      const host = this.network.host(size);
      const wrap = (line: CommandLine) => this.network.on(host, line);
      const bind = `${host.address}:7946`;
      this.#bare = await GoPeer.start({ program, name: nodeName(size), bind, wrap });
    }
    await startAll(names, (name) => this.add(name));
    await this.together();
  }

  #writeClock(name: string, shiftMs: number): string {
    const path = this.#cluster.path(`clock-${name}.ts`);
    writePreload(path, { module: "fault_clock.ts", call: "shiftClock", argument: shiftMs });
    return path;
  }
}
