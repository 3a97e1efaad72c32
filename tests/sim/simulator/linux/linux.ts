/**
 * A simulated Linux host: a shell, some programs and systemd, on the files of a `MemoryFolders`.
 * @module
 */
import type { ShellOptions, ShellResult } from "../../../../lib/base/platform/host.ts";
import type { MemoryFolders } from "../../../support/fakes/memory_folders.ts";
import type { DaemonWorld, WorldDaemon } from "../daemons.ts";
import { WALL_START_MS } from "../host.ts";
import type { Schedule } from "../time.ts";
import { KILLED, type Program, type ProgramCall, runScript } from "./shell.ts";
import { journalctl, systemctl } from "./systemctl.ts";
import { Systemd, UNIT_FOLDER } from "./systemd.ts";
import { isArchiving } from "../machine.ts";

/** The time that a script or an order of the writer takes to start. */
const SPAWN_MS = 20;
const NEVER = new AbortController().signal;

/** One host. A test adds its own programs. */
export class SimulatedLinux {
  readonly systemd: Systemd = new Systemd(this);
  readonly programs: Record<string, Program> = listPrograms(this);
  /** Is called when a unit has changed its state, or the writer has ended an order. */
  onChange: () => void = () => {};
  /** Is called before the writer begins an order with these kinds of steps. */
  onOrder: (kinds: readonly string[]) => void = () => {};
  /** If true, a script that needs a temporary file for its input fails. */
  isTmpFull = false;

  constructor(readonly time: Schedule, readonly folders: MemoryFolders) {
    folders.wallMs = () => Math.floor(this.wallMs());
    folders.put(UNIT_FOLDER, { type: "directory", mode: 0o755 });
    folders.put("/run/systemd/system", { type: "directory", mode: 0o755 });
  }

  /** Makes a new one the host of a daemon. The machine still carries out the actions of `repaired`. */
  static under(member: WorldDaemon, world: DaemonWorld): SimulatedLinux {
    const linux = new SimulatedLinux(world.network.schedule, member.machine.folders);
    linux.#serve(member, world);
    return linux;
  }

  wallMs(): number {
    return WALL_START_MS + this.time.nowMs;
  }

  /** Resolves a link at the end of a path. */
  follow(path: string): string {
    return this.folders.status(path)?.linkTarget ?? path;
  }

  read(path: string): string | undefined {
    if (path === "/proc/uptime") return `${(this.time.nowMs - this.systemd.bootedMs) / 1_000} 0\n`;
    return this.folders.text(this.follow(path));
  }

  write(path: string, text: string): void {
    this.folders.put(this.follow(path), text);
  }

  /** Runs a script, and resolves with its exit code. */
  run(script: string, call: Partial<ProgramCall> = {}): Promise<number> {
    const quiet = { args: [], environment: {}, input: "", print() {}, printError() {} };
    return runScript(this, script, { ...quiet, signal: NEVER, ...call });
  }

  /** Resolves with 0 after a time, or with `KILLED` when the signal aborts. */
  sleep(ms: number, signal?: AbortSignal): Promise<number> {
    if (signal?.aborted) return Promise.resolve(KILLED);
    return new Promise((resolve) => {
      if (ms < Infinity) this.time.after(ms, () => resolve(0));
      if (signal !== NEVER) signal?.addEventListener("abort", () => resolve(KILLED));
    });
  }

  #serve({ machine, host }: WorldDaemon, world: DaemonWorld): void {
    const inspect = machine.inspect.bind(machine);
    const runShell = machine.runShell.bind(machine);
    const endRepairs = machine.endRepairs.bind(machine);
    const fileStatus = machine.fileStatus.bind(machine);
    const running = new Map<AbortController, string>();
    const report = (error: unknown) => {
      world.fail(error);
      return 127;
    };
    const never = new Promise<never>(() => {});

    machine.realPath = (path) => Promise.resolve(this.folders.realPath(this.follow(path)));
    machine.fileStatus = async (path, call) =>
      this.folders.status(call?.follow === false ? path : this.follow(path)) ??
        await fileStatus(path, call);
    machine.inspect = async (script, call) => {
      // Only systemd is simulated, and not logind.
      const isSimulated = /systemctl|journalctl/.test(script) && !script.includes("busctl");
      if (!isSimulated) return await inspect(script, call);
      const { process } = host;
      let output = "";
      await this.sleep(SPAWN_MS);
      const print = (text: string) => {
        output += text;
      };
      const code = await this.run(script, { args: call?.args ?? [], print }).catch(report);
      return host.process === process ? { code, output } : never;
    };
    machine.runShell = async (command, options) => {
      if (this.isTmpFull && Object.keys(options.inputs ?? {}).length > 0) {
        const output = "mktemp: No space left on device\n";
        return { end: { type: "exited", code: 1 }, output, droppedBytes: 0 };
      }
      if (/^(?:write-files|repair) /.test(command) || isArchiving(command)) {
        return await runShell(command, options);
      }
      const processes = new AbortController();
      running.set(processes, options.id);
      return await this.#runAction(command, options, { processes, report })
        .finally(() => running.delete(processes));
    };
    machine.endRepairs = (ids) => {
      const ended = ids && [...ids];
      for (const [processes, id] of running) if (ended?.includes(id) ?? true) processes.abort();
      endRepairs(ended);
    };
    machine.beforeOrder = async (kinds) => {
      const { boots } = machine;
      this.onOrder(kinds);
      await this.sleep(SPAWN_MS);
      if (machine.boots !== boots) await never;
    };
    machine.afterOrder = () => this.onChange();
    machine.writerPrograms.ask = async (script, { args = [] } = {}) => {
      let output = "";
      const print = (text: string) => {
        output += text;
      };
      return { status: await this.run(script, { args, print }).catch(report), output };
    };
  }

  async #runAction(
    command: string,
    options: ShellOptions,
    { processes, report }: { processes: AbortController; report: (error: unknown) => number },
  ): Promise<ShellResult> {
    const { environment, separateErrors } = options;
    const { signal } = processes;
    const abort = () => processes.abort("aborted");
    const cancel = this.time.after(options.timeoutMs, () => processes.abort("timed_out"));
    options.signal?.addEventListener("abort", abort);
    const written = { stdout: "", stderr: "" };
    const printTo = (stream: "stdout" | "stderr") => (text: string) => {
      written[separateErrors ? stream : "stdout"] += text;
      options.onOutput?.(new TextEncoder().encode(text), stream);
    };
    const call = { environment, signal, print: printTo("stdout"), printError: printTo("stderr") };
    const code = await this.sleep(SPAWN_MS, signal) || await this.run(command, call).catch(report);
    cancel();
    options.signal?.removeEventListener("abort", abort);
    const type = signal.reason === "timed_out" ? "timed_out" : "aborted";
    return {
      end: signal.aborted ? { type } : { type: "exited", code },
      output: written.stdout,
      droppedBytes: 0,
      ...separateErrors && { errors: { output: written.stderr, droppedBytes: 0 } },
    };
  }
}

function listPrograms(linux: SimulatedLinux): Record<string, Program> {
  const printing = (text: (call: ProgramCall) => string): Program => (call) => {
    call.print(text(call));
    return 0;
  };
  const splitLines = (text: string) => text.match(/.*\n|.+/g) ?? [];
  return {
    ...Object.fromEntries([":", "true", "cd", "umask"].map((name) => [name, () => 0])),
    false: () => 1,
    "[": ({ args }) => Number(!isTrue(linux, args.slice(0, -1))),
    test: ({ args }) => Number(!isTrue(linux, args)),
    command: ({ args: [, name] }) => Number(!(name! in linux.programs)),
    sleep: ({ args, signal }) => linux.sleep(1_000 * Number(args[0]), signal),
    sh: (call) => linux.run(call.args[1]!, { ...call, args: call.args.slice(3) }),
    // No simulated program hangs.
    timeout: (call) =>
      linux.run('"$@"', { ...call, args: call.args.slice(call.args[0] === "-s" ? 3 : 1) }),
    echo: printing(({ args }) => `${args.join(" ")}\n`),
    printf: printing(({ args }) => formatAll(args)),
    date: printing(() => `${Math.floor(linux.wallMs() / 1_000)}\n`),
    cat: printing(({ args, input }) => args.map((path) => linux.read(path)).join("") || input),
    head: printing(({ args, input }) => splitLines(input).slice(0, Number(args[1])).join("")),
    tail: printing(({ args, input }) => splitLines(input).slice(-Number(args[1])).join("")),
    rm: ({ args }) => Number(!args.every((path) => linux.folders.entries.delete(path))),
    ln({ args: [, linkTarget, path] }) {
      linux.folders.put(path!, { type: "symlink", mode: 0o777, linkTarget });
      return 0;
    },
    systemctl: (call) => systemctl(linux.systemd, call),
    journalctl: (call) => journalctl(linux.systemd, call),
  };
}

function isTrue(linux: SimulatedLinux, args: readonly string[]): boolean {
  const [first = "", second = "", third] = args;
  if (first === "!") return !isTrue(linux, args.slice(1));
  if (second === "=" || second === "!=") return (first === third) === (second === "=");
  if (first === "-z" || first === "-n") return (second === "") === (first === "-z");
  if (first === "-L") return linux.follow(second) !== second;
  const type = linux.folders.status(linux.follow(second))?.type;
  // The simulated daemon is root.
  if (first === "-w") return type !== undefined;
  const result = { "-e": !!type, "-d": type === "directory", "-f": type === "file" }[first];
  if (result === undefined) throw new Error(`test ${args.join(" ")} is not simulated`);
  return result;
}

/** As `printf`, which repeats its format until no argument is left. */
function formatAll([format = "", ...values]: readonly string[]): string {
  const template = format.replaceAll("\\n", "\n")
    .replace(/\\(\d{3})/g, (_, octal) => String.fromCharCode(parseInt(octal, 8)));
  let text = "";
  do text += template.replaceAll("%s", () => values.shift() ?? ""); while (
    values.length > 0 && template.includes("%s")
  );
  return text;
}
