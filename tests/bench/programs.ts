/**
 * Start, memory and rest of the programs, beside an empty program and a minimal daemon of the same runtime.
 * @module
 */
import { startCluster, TestCluster } from "../support/cluster.ts";
import { mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { processorMsOf } from "../support/faults/soak_gauge.ts";
import { median, type Section } from "./figure.ts";
import { makeEmptyProgram, startMinimalCluster } from "./floors.ts";

const MEMBERS = 100;
/** What a minimal daemon does at rest is the same in every cluster. */
const MINIMAL_MEMBERS = 20;
/** How long processor time at rest is measured. */
const REST_MS = 20_000;
/** Members settle before their rest is measured: first push/pulls, collected garbage. */
const SETTLE_MS = 30_000;

/** The section `programs`. */
export const PROGRAMS: Section = {
  name: "programs",
  measure: async (tell) => {
    await using empty = await makeEmptyProgram();
    const version = commandOf("gcheck", ["version"]);
    tell({ what: "gcheck version", ...await empty.beside(() => mustRun(version)) });
    {
      await using cluster = await startCluster({ size: 3 });
      const list = commandOf("gcheck", [`-server=${cluster.origin.clientAddress}`, "list-members"]);
      tell({ what: "gcheck list-members", ...await empty.beside(() => mustRun(list)) });
    }
    {
      await using cluster = new TestCluster();
      const start = await empty.beside((round) => cluster.add(`start${round}`, { join: [] }));
      tell({ what: "daemon, from its start until it listens", ...start });
    }
    for (const size of [1, MEMBERS]) {
      await using cluster = await startCluster({ size });
      await using minimal = await startMinimalCluster(MINIMAL_MEMBERS);
      if (size > 1) await minimal.run({ action: "", fanOut: MINIMAL_MEMBERS });
      await pause(SETTLE_MS);
      const where = size > 1 ? `among ${size} members` : "alone";
      for (const [kind, field] of [["resident", "Rss"], ["own", "Pss_Anon"]] as const) {
        const floor = { what: "a minimal daemon", value: memoryMb(minimal, field) };
        const value = memoryMb(cluster, field);
        tell({ what: `${kind} memory of a daemon ${where}`, value, unit: "MB", floor });
      }
      if (size === 1) continue;
      const [value, least] = await Promise.all([restPercent(cluster), restPercent(minimal)]);
      const floor = { what: "a minimal daemon", value: least };
      tell({ what: `processor time at rest ${where}`, value, unit: "%", floor });
    }
  },
};

/** Daemons of either kind. */
export interface Daemons {
  readonly nodes: readonly { readonly pid: number }[];
}

/** The processor time that a daemon has used since its start, on average. */
export function meanProcessorMs({ nodes }: Daemons): number {
  return nodes.reduce((sum, { pid }) => sum + processorMsOf(pid), 0) / nodes.length;
}

async function restPercent(daemons: Daemons): Promise<number> {
  const beforeMs = meanProcessorMs(daemons);
  await pause(REST_MS);
  return 100 * (meanProcessorMs(daemons) - beforeMs) / REST_MS;
}

/** The median of resident memory (`Rss`), or of the part of it that no other process shares. */
export function memoryMb({ nodes }: Daemons, field: "Rss" | "Pss_Anon"): number {
  return median(nodes.map(({ pid }) => {
    const rollup = Deno.readTextFileSync(`/proc/${pid}/smaps_rollup`);
    return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(rollup)?.[1]) / 1024;
  }));
}
