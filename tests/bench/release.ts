/**
 * The sections that compare with an earlier release: two clusters of the same size run at once and get
 * their batches in turn, so that a change in the speed of the machine affects both alike.
 * @module
 */
import { basename, join } from "@std/path";
import { formatKeyringFile } from "../../lib/gossip/wire/keyring.ts";
import { startCluster, type TestCluster } from "../support/cluster.ts";
import type { CommandLine } from "../support/process.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { randomBytes } from "../support/trees.ts";
import { type BurstCluster, REST_MS, ROUNDS, runRound, SETTLE_MS } from "./bursts.ts";
import { readCpuMs } from "./cpu_time.ts";
import { type Figure, median, type Section } from "./figure.ts";
import { meanProcessorMs, memoryMb } from "./programs.ts";
import { writeAppliedRole } from "./writes.ts";

/** Daemons give back the memory of their start and of their batches within this time. */
const MEMORY_SETTLE_MS = 30_000;

/** The section `bursts`. `release`: the folder with `gossipcheckd` and `gcheck` of the earlier release. */
export function burstsBeside(release: string, clusters: readonly BurstCluster[]): Section {
  return {
    name: "bursts",
    missing: missingExecutables,
    measure: async (tell) => {
      for (const cluster of clusters) await compare(release, cluster, tell);
    },
  };
}

/** The section `keyless`: the CPU time of a batch, with child processes, on members with neither a key nor `-insecure`. */
export function keylessBeside(release: string | undefined): Section {
  return {
    name: "keyless",
    missing: () => release ? missingExecutables() : Promise.resolve("--release=FOLDER"),
    async measure(tell) {
      const options = { size: 5, flags: ["-insecure=false"] };
      await using released = await startCluster({ ...options, wrap: () => ofRelease(release!) });
      await using current = await startCluster(options);
      await pause(SETTLE_MS);
      const [ours, theirs] = [sideOf(current), sideOf(released)];
      for (let round = 0; round < ROUNDS; round++) {
        for (const side of round % 2 === 0 ? [ours, theirs] : [theirs, ours]) {
          const beforeMs = readCpuMs(side.cluster);
          await runRound(side.cluster, round);
          await pause(REST_MS);
          side.processorMs += (readCpuMs(side.cluster) - beforeMs) / options.size / ROUNDS;
        }
      }
      const what = "CPU time of a daemon and its children for a batch, 5 nodes";
      const floor = { what: "the release", value: theirs.processorMs };
      tell({ what, value: ours.processorMs, unit: "ms", floor });
    },
  };
}

/** The section `release`: the own memory of a daemon, and the times of usual commands. */
export function programsBeside(
  release: string | undefined,
  { size = 5, runs = 31 }: {
    readonly size?: number | undefined;
    readonly runs?: number | undefined;
  },
): Section {
  return {
    name: "release",
    missing: () => release ? missingExecutables() : Promise.resolve("--release=FOLDER"),
    async measure(tell) {
      await using released = await startCluster({ size, wrap: () => ofRelease(release!) });
      await using current = await startCluster({ size });
      const figure = (what: string, unit: Figure["unit"], of: (cluster: TestCluster) => number) =>
        tell({
          what,
          value: of(current),
          unit,
          floor: { what: "the release", value: of(released) },
        });
      const memory = async (when: string) => {
        await pause(MEMORY_SETTLE_MS);
        figure(`own memory of a daemon ${when}`, "MB", (cluster) => memoryMb(cluster, "Pss_Anon"));
      };
      await memory(`among ${size} members`);
      const time = async (what: string, args: string[]) => {
        const times = new Map<TestCluster, number[]>([[current, []], [released, []]]);
        for (let round = 0; round < runs; round++) {
          for (const cluster of round % 2 === 0 ? [current, released] : [released, current]) {
            const startedMs = performance.now();
            const { code, stderr } = await cluster.origin.gcheck(args);
            times.get(cluster)!.push(performance.now() - startedMs);
            if (code !== 0) throw new Error(`${what} has exited with ${code}: ${stderr}`);
          }
        }
        figure(`${what}, median of ${runs}`, "ms", (cluster) => median(times.get(cluster)!));
      };
      await time("gcheck version", ["version"]);
      await time("gcheck run true", ["run", "true"]);
      await time("a role of 50 files with nothing to do", ["check", writeAppliedRole(current)]);
      await memory("after these batches");
    },
  };
}

/** What a comparison with a release lacks. */
export function missingExecutables(): Promise<string | undefined> {
  const isCompiled = Deno.env.get("GOSSIPCHECKD") && Deno.env.get("GCHECK");
  return Promise.resolve(isCompiled ? undefined : "executables in GOSSIPCHECKD and GCHECK");
}

/** Changes a command line so that it runs the program of the release in this folder. */
export function ofRelease(release: string): (line: CommandLine) => CommandLine {
  return (line) => ({ ...line, program: join(Deno.realPathSync(release), basename(line.program)) });
}

async function compare(
  release: string,
  { size, group }: BurstCluster,
  tell: (figure: Figure) => void,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const key = Deno.makeTempFileSync();
  stack.defer(() => Deno.remove(key));
  Deno.writeTextFileSync(key, formatKeyringFile([randomBytes(32)]));
  const options = { size, flags: [`-gossip-group=${group}`, `-keyring-file=${key}`] };
  await using released = await startCluster({ ...options, wrap: () => ofRelease(release) });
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
      what: `${what}, ${size} nodes with a key, group ${group}`,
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
