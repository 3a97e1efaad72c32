/**
 * The section `bursts` beside an earlier release: two clusters of the same size run at once and get
 * their batches in turn, so that a change in the speed of the machine affects both alike.
 * @module
 */
import { basename, join } from "@std/path";
import { startCluster, type TestCluster } from "../support/cluster.ts";
import type { CommandLine } from "../support/process.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { type BurstCluster, REST_MS, ROUNDS, runRound, SETTLE_MS } from "./bursts.ts";
import { type Figure, median, type Section } from "./figure.ts";
import { meanProcessorMs, memoryMb } from "./programs.ts";

/** `release`: the folder with `gossipcheckd` and `gcheck` of the earlier release. */
export function burstsBeside(release: string, clusters: readonly BurstCluster[]): Section {
  return {
    name: "bursts",
    missing: () => {
      const isCompiled = Deno.env.get("GOSSIPCHECKD") && Deno.env.get("GCHECK");
      return Promise.resolve(isCompiled ? undefined : "executables in GOSSIPCHECKD and GCHECK");
    },
    measure: async (tell) => {
      for (const cluster of clusters) await compare(Deno.realPathSync(release), cluster, tell);
    },
  };
}

async function compare(
  release: string,
  { size, group }: BurstCluster,
  tell: (figure: Figure) => void,
): Promise<void> {
  const options = { size, flags: [`-gossip-group=${group}`] };
  const ofRelease = (line: CommandLine) => ({
    ...line,
    program: join(release, basename(line.program)),
  });
  await using released = await startCluster({ ...options, wrap: () => ofRelease });
  await using current = await startCluster(options);
  await pause(SETTLE_MS);
  const [ours, theirs] = [sideOf(current), sideOf(released)];
  for (let round = 0; round < ROUNDS; round++) {
    for (const side of round % 2 === 0 ? [ours, theirs] : [theirs, ours]) {
      const beforeMs = meanProcessorMs(side.cluster);
      side.lastMs.push((await runRound(side.cluster, round)).lastMs);
      await pause(REST_MS);
      side.processorMs += (meanProcessorMs(side.cluster) - beforeMs) / ROUNDS;
    }
  }
  const figure = (what: string, unit: Figure["unit"], valueOf: (side: Side) => number) =>
    tell({
      what: `${what}, ${size} nodes, group ${group}`,
      value: valueOf(ours),
      unit,
      floor: { what: "the release", value: valueOf(theirs) },
    });
  figure("processor time of a daemon for a batch", "ms", ({ processorMs }) => processorMs);
  figure("last action, median", "ms", ({ lastMs }) => median(lastMs));
  figure("last action, worst round", "ms", ({ lastMs }) => Math.max(...lastMs));
  figure("own memory of a daemon", "MB", ({ cluster }) => memoryMb(cluster, "Pss_Anon"));
}

/** One of the two clusters, and what its rounds took. */
interface Side {
  readonly cluster: TestCluster;
  readonly lastMs: number[];
  processorMs: number;
}

function sideOf(cluster: TestCluster): Side {
  return { cluster, lastMs: [], processorMs: 0 };
}
