/**
 * The programs whose figures are floors: an empty one, and a cluster of `minimal_daemon.ts`. They are
 * made as the measured programs are: executables if these are, else modules for Deno.
 * @module
 */
import { join } from "@std/path";
import { engineFlags } from "../../scripts/build/engine_flags.ts";
import { PATIENCE_MS } from "../support/process_events.ts";
import { type CommandLine, mustRun, TestProcess } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { type Figure, median } from "./figure.ts";
import type { MinimalBatch } from "./minimal_daemon.ts";

const STARTS = 31;
const LOOPBACK = { transport: "udp", hostname: "127.0.0.1" } as const;

/** An empty program, the floor of every start. */
export interface EmptyProgram extends AsyncDisposable {
  /** Runs it once; returns the time from its start to its end, in milliseconds. */
  time(): Promise<number>;
  /** The median time of `start` and its own, taken in turn: the speed of a shared machine changes. */
  beside(start: (round: number) => Promise<unknown>): Promise<Omit<Figure, "what">>;
}

/** Makes the empty program; disposing of it removes it. */
export async function makeEmptyProgram(): Promise<EmptyProgram> {
  await using stack = new AsyncDisposableStack();
  const line = await makeProgram(temporaryFolder(stack), { source: "", flags: [] });
  const time = () => timeOf(() => mustRun(line));
  const beside: EmptyProgram["beside"] = async (start) => {
    const [times, floors]: [number[], number[]] = [[], []];
    for (let round = 0; round < STARTS; round++) {
      floors.push(await time());
      times.push(await timeOf(() => start(round)));
    }
    const floor = { what: "an empty program", value: median(floors) };
    return { value: median(times), unit: "ms", floor };
  };
  return Object.assign(stack.move(), { time, beside });
}

/** Minimal daemons on the loopback interface. */
export interface MinimalCluster extends AsyncDisposable {
  readonly nodes: readonly TestProcess[];
  /** Resolves when all have run the action. */
  run(batch: Pick<MinimalBatch, "action" | "fanOut">): Promise<void>;
}

/** Starts `size` minimal daemons; disposing of the cluster ends them. */
export async function startMinimalCluster(size: number): Promise<MinimalCluster> {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  const { program, args } = await makeProgram(folder, {
    source: Deno.readTextFileSync(new URL("minimal_daemon.ts", import.meta.url)),
    flags: ["--allow-all", "--unstable-net", "--no-check", "--no-code-cache", ...engineFlags()],
  });
  const [nodes, ports]: [TestProcess[], number[]] = [[], []];
  while (nodes.length < size) {
    const journal = join(folder, `journal${nodes.length}`);
    const node = stack.use(new TestProcess({ program, args: [...args, journal] }));
    nodes.push(node);
    ports.push(Number(await node.stdout.wait(() => true, { what: "its port" })));
  }
  const run: MinimalCluster["run"] = async (batch) => {
    const socket = Deno.listenDatagram({ ...LOOPBACK, port: 0 });
    const deadline = setTimeout(() => socket.close(), PATIENCE_MS);
    const clientPort = (socket.addr as Deno.NetAddr).port;
    const text = JSON.stringify({ ...batch, ports, clientPort } satisfies MinimalBatch);
    await socket.send(new TextEncoder().encode(text), { ...LOOPBACK, port: ports[0]! });
    for (const _ of nodes) await socket.receive();
    clearTimeout(deadline);
    socket.close();
  };
  return Object.assign(stack.move(), { nodes, run });
}

function temporaryFolder(stack: AsyncDisposableStack): string {
  const folder = Deno.makeTempDirSync({ prefix: "gossipcheck-floor-" });
  return stack.adopt(folder, () => Deno.remove(folder, { recursive: true }));
}

async function makeProgram(
  folder: string,
  { source, flags }: { source: string; flags: readonly string[] },
): Promise<CommandLine> {
  const [module, executable] = [join(folder, "floor.ts"), join(folder, "floor")];
  Deno.writeTextFileSync(module, source);
  const args = ["--quiet", "--no-config", ...flags, module];
  const isCompiled = commandOf("gcheck", []).program !== Deno.execPath();
  if (!isCompiled) return { program: Deno.execPath(), args: ["run", ...args] };
  const deno = Deno.env.get("DENO_COMPILE") ?? Deno.execPath();
  await mustRun({ program: deno, args: ["compile", `--output=${executable}`, ...args] });
  return { program: executable, args: [] };
}

async function timeOf(run: () => Promise<unknown>): Promise<number> {
  const startedAtMs = performance.now();
  await run();
  return performance.now() - startedAtMs;
}
