/**
 * The daemons of a demo, on the loopback interface of this machine.
 *
 * `GOSSIPCHECKD` and `GCHECK` name executables to use in place of the sources.
 * @module
 */
import { fromFileUrl, join } from "@std/path";
import { rm } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { print, printError } from "../print.ts";

/** Timeout for what a demo waits for; the daemons join in a few seconds. */
const WAIT_TIMEOUT_MS = 300_000;
const POLL_MS = 500;
/** The interval at which a long wait says that it goes on. */
const NOTICE_MS = 10_000;
/** Time between SIGTERM and SIGKILL for a daemon. */
const STOP_TIMEOUT_MS = 5_000;

/** How to start a program: an executable and the arguments before those of the program. */
interface Program {
  readonly executable: string;
  readonly prefix: readonly string[];
}

/** One daemon. */
export interface DemoNode {
  readonly name: string;
  readonly flags: readonly string[];
}

/** What `gcheck` has ended with. */
export interface Finished {
  readonly code: number;
  readonly output: string;
  readonly errors: string;
}

function program(options: { variable: string; set: string; main: string }): Program {
  const executable = Deno.env.get(options.variable);
  if (executable !== undefined && executable !== "") {
    return { executable: Deno.realPathSync(executable), prefix: [] };
  }
  const config = fromFileUrl(import.meta.resolve("../../deno.json"));
  const main = fromFileUrl(import.meta.resolve(`../../${options.main}`));
  return {
    executable: Deno.execPath(),
    prefix: ["run", "--quiet", `--config=${config}`, `--permission-set=${options.set}`, main],
  };
}

/** Finds ports that are free for UDP and TCP. */
function freePorts(count: number): number[] {
  const open: { close(): void }[] = [];
  const ports: number[] = [];
  while (ports.length < count) {
    const stream = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const { port } = stream.addr;
    open.push(stream);
    try {
      open.push(Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port }));
      ports.push(port);
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse)) throw error;
    }
  }
  for (const socket of open) socket.close();
  return ports;
}

/** The environment of both programs. */
const ENVIRONMENT = { NO_COLOR: "1" };

/** Running daemons. `gcheck` talks to the first one. */
export class DemoCluster {
  readonly #daemon = program({ variable: "GOSSIPCHECKD", set: "gossipcheckd", main: "main.ts" });
  readonly #client = program({ variable: "GCHECK", set: "gcheck", main: "cli.ts" });
  readonly #daemons = new Map<string, Deno.ChildProcess>();
  readonly #interrupted: AbortSignal;
  #hasLostDaemon = false;
  /** The folder of all files. */
  readonly directory: string = Deno.makeTempDirSync({ prefix: "gossipcheck-demo-" });
  /** Address where the first daemon listens for `gcheck`. */
  readonly server: string;

  /** Starts the daemons. `interrupted` aborts on Control-C. */
  constructor(nodes: readonly DemoNode[], interrupted: AbortSignal) {
    const [server = "", ...binds] = freePorts(nodes.length + 1).map((port) => `127.0.0.1:${port}`);
    this.#interrupted = interrupted;
    this.server = server;
    nodes.forEach(({ name, flags }, index) => {
      const place = index === 0 ? ["-cli-bind", server] : ["-no-cli", "-peers", binds[0]!];
      this.#start({ name, flags: ["-bind", binds[index]!, ...place, ...flags] });
    });
  }

  /** Runs the client. If it `isShown`, it writes to the demo's own output as it runs. */
  async gcheck(args: readonly string[], { isShown = false } = {}): Promise<Finished> {
    const stream = isShown ? "inherit" : "piped";
    const child = new Deno.Command(this.#client.executable, {
      args: [
        ...this.#client.prefix,
        "-server",
        this.server,
        `-timeout=${WAIT_TIMEOUT_MS}ms`,
        ...args,
      ],
      cwd: this.directory,
      env: ENVIRONMENT,
      stdin: "null",
      stdout: stream,
      stderr: stream,
      signal: this.#interrupted,
    }).spawn();
    const read = (name: "stdout" | "stderr") => isShown ? "" : new Response(child[name]).text();
    const [{ code }, output, errors] = await Promise.all([
      child.status,
      read("stdout"),
      read("stderr"),
    ]);
    this.#interrupted.throwIfAborted();
    return { code, output, errors };
  }

  /** Writes a check file and returns its path. */
  writeChecks(name: string, checks: object): string {
    const path = join(this.directory, name);
    Deno.writeTextFileSync(path, JSON.stringify(checks, null, 2) + "\n");
    return path;
  }

  /** Waits until a condition holds. Raises `Error`, which names `what`, if it does not in time. */
  async until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const deadline = performance.now() + WAIT_TIMEOUT_MS;
    let noticeAtMs = performance.now() + NOTICE_MS;
    while (!await holds()) {
      if (this.#hasLostDaemon) throw new Error("a daemon has ended unexpectedly");
      if (performance.now() > deadline) {
        throw new Error(`waited ${WAIT_TIMEOUT_MS / 1000} s in vain until ${what}`);
      }
      if (performance.now() > noticeAtMs) {
        print(`  still waiting until ${what}`);
        noticeAtMs = performance.now() + NOTICE_MS;
      }
      await this.pause(POLL_MS);
    }
  }

  /** Waits for a time; rejects on Control-C. */
  pause(durationMs: number): Promise<void> {
    return delay(durationMs, undefined, { signal: this.#interrupted });
  }

  /** Waits until the first daemon knows all others as alive. */
  untilJoined(): Promise<void> {
    let shown = 0;
    return this.until("all daemons have joined", async () => {
      const { output } = await this.gcheck(["-output", "json", "list-members"]);
      const alive = output.match(/"state":\s*"alive"/g)?.length ?? 0;
      if (alive > shown) print(`  ${alive} of ${this.#daemons.size} have joined`);
      shown = Math.max(shown, alive);
      return alive === this.#daemons.size;
    });
  }

  /** Ends a daemon as a crash would. */
  async kill(name: string): Promise<void> {
    const daemon = this.#daemons.get(name);
    this.#daemons.delete(name);
    daemon?.kill("SIGKILL");
    await daemon?.status;
  }

  /** Prints the logs of the daemons. */
  showLogs(): void {
    for (const name of this.#daemons.keys()) {
      const log = Deno.readTextFileSync(join(this.directory, `${name}.log`));
      if (log !== "") printError(`--- ${name}\n${log.trimEnd()}`);
    }
  }

  /** Stops the daemons and removes all files. */
  async close(): Promise<void> {
    await Promise.all(Array.from(this.#daemons.values(), stop));
    // A repair that was running may still write a file.
    await rm(this.directory, { recursive: true, maxRetries: 5 });
  }

  #start({ name, flags }: DemoNode): void {
    const state = join(this.directory, "state");
    const child = new Deno.Command(this.#daemon.executable, {
      args: [...this.#daemon.prefix, "-name", name, "-state-dir", state, ...flags],
      cwd: this.directory,
      env: ENVIRONMENT,
      stdin: "null",
      stdout: "null",
      stderr: "piped",
    }).spawn();
    const log = Deno.openSync(join(this.directory, `${name}.log`), { create: true, write: true });
    child.stderr.pipeTo(log.writable).catch(() => {});
    child.status.then(() => {
      this.#hasLostDaemon ||= this.#daemons.has(name);
    });
    this.#daemons.set(name, child);
  }
}

async function stop(daemon: Deno.ChildProcess): Promise<void> {
  try {
    daemon.kill("SIGTERM");
  } catch (error) {
    // It has ended already, as all daemons do on Control-C in a terminal.
    if (!(error instanceof TypeError)) throw error;
  }
  const timer = setTimeout(() => daemon.kill("SIGKILL"), STOP_TIMEOUT_MS);
  await daemon.status;
  clearTimeout(timer);
}

/** Starts daemons, calls `use` when they have joined, and then removes all files and processes. */
export async function withDemoCluster(
  { nodes, interrupted }: { nodes: readonly DemoNode[]; interrupted: AbortSignal },
  use: (cluster: DemoCluster) => Promise<void>,
): Promise<void> {
  print(`Starting ${nodes.length} daemons on 127.0.0.1.`);
  const cluster = new DemoCluster(nodes, interrupted);
  try {
    await cluster.untilJoined();
    await use(cluster);
  } catch (error) {
    if (!interrupted.aborted) cluster.showLogs();
    throw error;
  } finally {
    await cluster.close();
  }
}
