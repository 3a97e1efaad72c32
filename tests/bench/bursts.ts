/**
 * Batches through clusters of real daemons: from the start of `gcheck` to the action of the last
 * node. The floor is as many shells that each stamp a file, started at once from one process, and
 * the start of an empty program.
 * @module
 */
import { join } from "@std/path";
import { startCluster, type TestCluster } from "../support/cluster.ts";
import { eventually } from "../support/process.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { type Figure, median, type Section } from "./figure.ts";
import { type EmptyProgram, makeEmptyProgram, startMinimalCluster } from "./floors.ts";
import { meanProcessorMs } from "./programs.ts";

/** Batches that each cluster gets. */
export const ROUNDS = 20;
/** A cluster by its size and fan-out. */
export interface BurstCluster {
  readonly size: number;
  readonly group: number;
}
/** The clusters that are measured. */
export const CLUSTERS: readonly BurstCluster[] = [
  { size: 20, group: 4 },
  { size: 50, group: 6 },
  { size: 50, group: 2 },
  { size: 100, group: 5 },
];
/** The members learn of each other, and V8 makes two full collections, 9 and 18 s after the start. */
export const SETTLE_MS = 30_000;
/** Between rounds, so that each finds a cluster at rest. */
export const REST_MS = 500;

/** The section `bursts`. */
export function bursts(clusters: readonly BurstCluster[]): Section {
  const measure: Section["measure"] = async (tell) => {
    await using empty = await makeEmptyProgram();
    for (const { size, group } of clusters) {
      const flags = [`-gossip-group=${group}`];
      await using cluster = await startCluster({ size, flags });
      await pause(SETTLE_MS);
      const of = `${size} nodes, group ${group}`;
      await measureRounds(cluster, { of, fanOut: group, empty, tell });
    }
  };
  return { name: "bursts", measure };
}

/** Sends batches through a cluster, one after another, and reports what they took. */
export async function measureRounds(
  cluster: TestCluster,
  { of, fanOut, empty, tell }: {
    of: string;
    fanOut: number;
    empty: EmptyProgram;
    tell: (figure: Figure) => void;
  },
): Promise<void> {
  const rounds: Round[] = [];
  const floors: number[] = [];
  let daemonsMs = 0;
  for (let round = 0; round < ROUNDS; round++) {
    floors.push(await shellsMs(cluster, round) + await empty.time());
    const beforeMs = meanProcessorMs(cluster);
    rounds.push(await runRound(cluster, round));
    await pause(REST_MS);
    daemonsMs += meanProcessorMs(cluster) - beforeMs;
  }
  const floor = { what: "shells and an empty program", value: median(floors) };
  const last = rounds.map(({ lastMs }) => lastMs);
  const overLast = median(rounds.map(({ lastMs, clientMs }) => clientMs / lastMs));
  tell({ what: `last action, ${of}, median`, value: median(last), unit: "ms", floor });
  tell({ what: `last action, ${of}, worst round`, value: Math.max(...last), unit: "ms", floor });
  tell({
    what: `all results at the client, ${of}, over the last action`,
    value: overLast,
    unit: "×",
  });
  const minimal = await minimalRounds(cluster, { fanOut, empty });
  tell({
    what: `processor time of a daemon for a batch, ${of}`,
    value: daemonsMs / ROUNDS,
    unit: "ms",
    floor: { what: "a minimal daemon", value: minimal.processorMs },
  });
  const what = `last action of ${cluster.nodes.length} minimal daemons on loopback, median`;
  tell({ what, value: minimal.lastMs, unit: "ms", floor });
}

/** The same rounds with as many minimal daemons, and the empty program in place of `gcheck`. */
async function minimalRounds(
  cluster: TestCluster,
  { fanOut, empty }: { fanOut: number; empty: EmptyProgram },
): Promise<{ lastMs: number; processorMs: number }> {
  await using minimal = await startMinimalCluster(cluster.nodes.length);
  const beforeMs = meanProcessorMs(minimal);
  const last: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const stamps = cluster.path(`minimal${round}`);
    Deno.mkdirSync(stamps);
    const startedAtMs = Date.now();
    await empty.time();
    await minimal.run({ fanOut, action: `${stampScript(stamps)}-$$` });
    last.push(await lastStampMs(stamps, minimal.nodes.length) - startedAtMs);
    await pause(REST_MS);
  }
  return { lastMs: median(last), processorMs: (meanProcessorMs(minimal) - beforeMs) / ROUNDS };
}

/** Times from the start of `gcheck`. */
interface Round {
  /** Until the action of the last node. */
  readonly lastMs: number;
  /** Until `gcheck` has ended with all results. */
  readonly clientMs: number;
}

/** Sends one batch whose action stamps a file on each node. */
export async function runRound(cluster: TestCluster, round: number): Promise<Round> {
  const stamps = cluster.path(`stamps${round}`);
  Deno.mkdirSync(stamps);
  const file = cluster.writeChecks(`round${round}.json`, {
    stamp: {
      type: "file_exists",
      path: join(stamps, "never-there"),
      action: `${stampScript(stamps)}-$GOSSIPCHECK_NODE`,
      recheck: "0",
    },
  });
  const startedAtMs = Date.now();
  const { report } = await cluster.check(file);
  const clientMs = Date.now() - startedAtMs;
  const silent = report.nodes.filter(({ state }) => state !== "done");
  if (silent.length > 0) throw new Error(`${silent.length} nodes did not report in round ${round}`);
  return { lastMs: await lastStampMs(stamps, cluster.nodes.length) - startedAtMs, clientMs };
}

/** Time in which shells, one for each node and started at once, stamp a file each. */
async function shellsMs(cluster: TestCluster, round: number): Promise<number> {
  const stamps = cluster.path(`floor${round}`);
  Deno.mkdirSync(stamps);
  const startedAtMs = Date.now();
  const shells = cluster.nodes.map(({ name }) => {
    const args = ["-c", `${stampScript(stamps)}-${name}`];
    return new Deno.Command("/bin/sh", { args, stdin: "null" }).spawn();
  });
  await Promise.all(shells.map(({ status }) => status));
  return await lastStampMs(stamps, cluster.nodes.length) - startedAtMs;
}

/** Creates a file whose name begins with the time, in Unix nanoseconds. */
function stampScript(directory: string): string {
  return `t=$(date +%s%N); : > '${directory}'/$t`;
}

async function lastStampMs(directory: string, count: number): Promise<number> {
  return await eventually(() => {
    const names = [...Deno.readDirSync(directory)].map(({ name }) => name);
    if (names.length !== count) throw new Error(`${names.length} of ${count} actions have run`);
    return Math.max(...names.map((name) => Number(name.split("-")[0]) / 1e6));
  });
}
