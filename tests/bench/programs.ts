/**
 * Start, memory and rest of the programs, beside an empty program of the same runtime.
 * @module
 */
import { join } from "@std/path";
import { startCluster, TestCluster } from "../support/cluster.ts";
import type { GossipcheckNode } from "../support/gossipcheck_node.ts";
import { type CommandLine, mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { pause } from "../support/soak_batches.ts";
import { processorMsOf } from "../support/soak_gauge.ts";
import { type Figure, median, type Section } from "./figure.ts";

const STARTS = 15;
const MEMBERS = 100;
/** How long processor time at rest is measured. */
const REST_MS = 20_000;
/** Members settle before their rest is measured: first push/pulls, collected garbage. */
const SETTLE_MS = 30_000;

/** An empty program, the floor of every start. */
export class EmptyProgram implements AsyncDisposable {
  readonly #directory: string;
  readonly #line: CommandLine;

  /** Takes what `make` has made. */
  constructor(made: { directory: string; line: CommandLine }) {
    this.#directory = made.directory;
    this.#line = made.line;
  }

  /** Makes it as the programs are made: an executable if they are, else a module for Deno. */
  static async make(): Promise<EmptyProgram> {
    const directory = Deno.makeTempDirSync({ prefix: "gossipcheck-empty-" });
    const module = join(directory, "empty.js");
    const executable = join(directory, "empty");
    Deno.writeTextFileSync(module, "");
    const isCompiled = commandOf("gcheck", []).program !== Deno.execPath();
    const deno = Deno.env.get("DENO_COMPILE") ?? Deno.execPath();
    if (isCompiled) {
      const args = ["compile", "--quiet", "--no-config", `--output=${executable}`, module];
      await mustRun({ program: deno, args });
    }
    const line = isCompiled
      ? { program: executable, args: [] }
      : { program: Deno.execPath(), args: ["run", "--no-config", module] };
    return new EmptyProgram({ directory, line });
  }

  /** Runs it once; returns the time from its start to its end, in milliseconds. */
  time(): Promise<number> {
    return timeOf(() => mustRun(this.#line));
  }

  /** The median time of `start` and its own, taken in turn: the speed of a shared machine changes. */
  async beside(start: (round: number) => Promise<unknown>): Promise<Omit<Figure, "what">> {
    const [times, floors]: [number[], number[]] = [[], []];
    for (let round = 0; round < STARTS; round++) {
      floors.push(await this.time());
      times.push(await timeOf(() => start(round)));
    }
    const floor = { what: "an empty program", value: median(floors) };
    return { value: median(times), unit: "ms", floor };
  }

  /** Removes it. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.#directory, { recursive: true });
  }
}

async function timeOf(run: () => Promise<unknown>): Promise<number> {
  const startedAtMs = performance.now();
  await run();
  return performance.now() - startedAtMs;
}

/** The section `programs`. */
export const PROGRAMS: Section = {
  name: "programs",
  measure: async (tell) => {
    await using empty = await EmptyProgram.make();
    const version = commandOf("gcheck", ["version"]);
    tell({ what: "gcheck version", ...await empty.beside(() => mustRun(version)) });
    {
      await using cluster = new TestCluster();
      const start = await empty.beside((round) => cluster.add(`start${round}`, { join: [] }));
      tell({ what: "daemon, from its start until it listens", ...start });
    }
    {
      await using alone = await startCluster({ size: 1 });
      await pause(SETTLE_MS);
      tellMemory({ nodes: alone.nodes, where: "alone" });
    }
    await using many = await startCluster({ size: MEMBERS });
    await pause(SETTLE_MS);
    tellMemory({ nodes: many.nodes, where: `among ${MEMBERS} members` });
    const before = many.nodes.map(({ pid }) => processorMsOf(pid));
    await pause(REST_MS);
    const used = many.nodes.map(({ pid }, index) => processorMsOf(pid) - (before[index] ?? 0));
    const total = used.reduce((sum, each) => sum + each, 0);
    tell({
      what: `processor time at rest among ${MEMBERS} members`,
      value: 100 * total / REST_MS / MEMBERS,
      unit: "%",
    });

    function tellMemory({ nodes, where }: { nodes: readonly GossipcheckNode[]; where: string }) {
      const memory = nodes.map(({ pid }) => memoryOf(pid));
      const resident = median(memory.map(({ residentMb }) => residentMb));
      const own = median(memory.map(({ ownMb }) => ownMb));
      tell({ what: `resident memory of a daemon ${where}`, value: resident, unit: "MB" });
      tell({ what: `own memory of a daemon ${where}`, value: own, unit: "MB" });
    }
  },
};

/** Resident memory, and the part of it that no other process shares, in MB. */
function memoryOf(pid: number): { residentMb: number; ownMb: number } {
  const rollup = Deno.readTextFileSync(`/proc/${pid}/smaps_rollup`);
  const mbOf = (field: string) =>
    Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(rollup)?.[1]) / 1024;
  return { residentMb: mbOf("Rss"), ownMb: mbOf("Pss_Anon") };
}
