/**
 * Measures one batch in a large cluster: how soon the members have it, how soon the origin has their
 * results, and what that costs.
 * @module
 */
import { ConvergedCluster, type ConvergedNode } from "./simulator/converged_cluster.ts";
import type { Capacity } from "./simulator/capacity.ts";
import { SeededRandom } from "./simulator/time.ts";

/**
 * Hosts with 1 Gbit/s. A packet takes a daemon about 0.1 ms, and 2.3 kB of Linux's default receive
 * buffer of 208 KiB (`lib/gossip/transport/congestion.ts`); a connection takes as long as ten packets
 * (`lib/gossip/transport/link.ts`).
 */
export const HOST: Capacity = {
  bytesPerMs: 125_000,
  packetMs: 0.1,
  segmentMs: 0.3,
  bufferPackets: 92,
};

/** A situation to measure. */
export interface BurstOptions {
  readonly nodes: number;
  readonly seed: number;
  /** Probability that a packet is lost. */
  readonly loss: number;
  /** Share of the members that are killed when a tenth of all have the batch. */
  readonly dying: number;
}

/** What one batch took. Times are in virtual milliseconds since its issue, in ascending order. */
export interface BurstFigures extends BurstOptions {
  /** When each member that lives got the batch. */
  readonly reachedMs: readonly number[];
  /** When the origin had each result of a member that lives. */
  readonly resultsMs: readonly number[];
  /** Copies of the batch that were sent, over the number of members that got one. */
  readonly copies: number;
  /** What a node sent on average until the origin had all results, in packets and on connections. */
  readonly packetsPerNode: number;
  readonly bytesPerNode: number;
  /** Connections that were opened, since packets got no answer. */
  readonly connections: number;
  /** The most packets that came to the origin in a tenth of a second. */
  readonly originPeakPackets: number;
  /** Packets that were lost at the origin, since its receive buffer was full. */
  readonly originOverflows: number;
}

/** What is measured must happen within this. */
const WITHIN_MS = 300_000;
/** The origin's packets are counted this often, and over that many counts. */
const STEP_MS = 10;
const PEAK_STEPS = 10;

/** Issues one batch to all members. Rejects if not all that live get it and report. */
export async function measureBurst(options: BurstOptions): Promise<BurstFigures> {
  const { nodes, seed, loss, dying } = options;
  const reached = new Map<ConvergedNode, number>();
  const results = new Map<string, number>();
  let copies = 0;
  let issuedAtMs = 0;
  const cluster = new ConvergedCluster({
    nodes,
    seed,
    onMessage: (_, type) => type === "batch" && copies++,
    onEvent: (node, event) => {
      const afterMs = cluster.nowMs - issuedAtMs;
      if (event.type === "batch_accepted") reached.set(node, afterMs);
      if (event.type === "progress" && event.progress.state === "done") {
        results.set(event.node, afterMs);
      }
    },
  });
  const { network } = cluster;
  network.quality = { ...network.quality, loss };
  network.capacity = HOST;
  await cluster.pass(1_000);
  const before = { ...network.traffic };
  const [origin, ...others] = cluster.nodes;
  issuedAtMs = cluster.nowMs;
  origin!.submit();
  while (dying > 0 && reached.size < nodes / 10) await cluster.pass(0.1);
  const living = new Set(cluster.nodes);
  const random = new SeededRandom(`dying ${seed}`);
  while (living.size > nodes * (1 - dying)) {
    const victim = random.pick(others);
    victim.kill();
    living.delete(victim);
  }
  const counts = [0];
  const done = () => [...living].every((node) => reached.has(node) && results.has(node.peer.name));
  while (results.size < living.size || !done()) {
    if (cluster.nowMs - issuedAtMs > WITHIN_MS) {
      throw new Error(`only ${reached.size} of ${living.size} members got the batch, seed ${seed}`);
    }
    await cluster.pass(STEP_MS);
    counts.push(origin!.host.queues.received);
  }
  const timesOf = <K>(all: ReadonlyMap<K, number>, keys: Iterable<K>) =>
    [...keys].map((key) => all.get(key)!).sort((one, other) => one - other);
  const { packets, packetBytes, streams, streamBytes } = network.traffic;
  return {
    ...options,
    reachedMs: timesOf(reached, living),
    resultsMs: timesOf(results, [...living].map(({ peer }) => peer.name)),
    copies: copies / (reached.size - 1),
    packetsPerNode: (packets - before.packets) / nodes,
    bytesPerNode: (packetBytes - before.packetBytes + streamBytes - before.streamBytes) / nodes,
    connections: streams - before.streams,
    originPeakPackets: Math.max(
      ...counts.map((count, index) => count - counts[Math.max(0, index - PEAK_STEPS)]!),
    ),
    originOverflows: origin!.host.queues.overflows,
  };
}

/** The value that this share of them does not exceed; `sorted` is in ascending order. */
export function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.ceil(sorted.length * share) - 1]!;
}
