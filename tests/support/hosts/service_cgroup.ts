/**
 * Control groups of a service and of its scopes, as systemd makes them, and a program `systemd-run`
 * that uses them.
 * @module
 */
import { join } from "@std/path";
import { eventually } from "../process.ts";
import type { CommandLine } from "../process.ts";
import { canMount } from "../faults/small_disk.ts";

const MOUNTS = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"];

/** The folder of the control groups (version 2) of this machine; undefined if it cannot be used. */
function cgroupRoot(): string | undefined {
  return MOUNTS.find((mount) => {
    const probe = join(mount, `gossipcheck-probe-${crypto.randomUUID()}`);
    try {
      if (!Deno.statSync(join(mount, "cgroup.procs")).isFile) return false;
      Deno.mkdirSync(probe);
      Deno.removeSync(probe);
      return true;
    } catch {
      return false;
    }
  });
}

/** Whether a `ServiceCgroup` can be made here. */
export function canMakeService(): boolean {
  return canMount() && cgroupRoot() !== undefined;
}

/** A service that runs under what looks like systemd. Disposing of it kills all its processes. */
export class ServiceCgroup implements AsyncDisposable {
  readonly #root = join(cgroupRoot() ?? "", `gossipcheck-test-${crypto.randomUUID()}`);
  readonly #programs: string;

  /** Makes the control groups, and a `systemd-run` in `folder`, which fails if it is not `allowed`. */
  constructor(options: { readonly folder: string; readonly allowed: boolean }) {
    this.#programs = join(options.folder, "programs");
    for (const path of [this.#root, this.#service, this.#scope]) Deno.mkdirSync(path);
    Deno.mkdirSync(this.#programs);
    const script = options.allowed
      ? '[ "$1 $2 $3" = "--quiet --scope --" ] || exit 64\nshift 3\n' +
        `echo $$ > '${this.#scope}/cgroup.procs' && exec "$@"\n`
      : "echo 'Failed to start transient scope unit: Access denied' >&2\nexit 1\n";
    const path = join(this.#programs, "systemd-run");
    Deno.writeTextFileSync(path, `#!/bin/sh\n${script}`, { mode: 0o755 });
  }

  get #service(): string {
    return join(this.#root, "service");
  }

  get #scope(): string {
    return join(this.#root, "scope");
  }

  /** The ids of the processes in the scope. */
  get scoped(): readonly number[] {
    return processesIn(this.#scope);
  }

  /** Changes a command line so that it runs as the service, on a machine that systemd has booted. */
  wrap(line: CommandLine): CommandLine {
    const { program, args, environment, ...rest } = line;
    const start =
      `echo $$ > '${this.#service}/cgroup.procs' && mount -t tmpfs none /run/systemd && ` +
      'mkdir /run/systemd/system && exec "$@"';
    const path = `${this.#programs}:${Deno.env.get("PATH") ?? ""}`;
    return {
      ...rest,
      program: "unshare",
      args: ["--mount", "/bin/sh", "-c", start, "sh", program, ...args],
      environment: { ...environment, PATH: path },
    };
  }

  /** Stops the service as systemd does it: SIGTERM to all its processes, then SIGKILL to what is left. */
  async stop(ended: Promise<unknown>): Promise<void> {
    for (const pid of processesIn(this.#service)) kill(pid, "SIGTERM");
    await ended;
    await killAll(this.#service);
  }

  /** Kills all processes and removes the control groups. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const path of [this.#service, this.#scope]) {
      await killAll(path);
      // The threads of a killed process may outlast its entry in the list.
      await eventually(() => Deno.removeSync(path));
    }
    Deno.removeSync(this.#root);
  }
}

async function killAll(cgroup: string): Promise<void> {
  await eventually(() => {
    const pids = processesIn(cgroup);
    for (const pid of pids) kill(pid, "SIGKILL");
    if (pids.length > 0) throw new Error(`${pids.length} processes are left in ${cgroup}`);
  });
}

function processesIn(cgroup: string): number[] {
  const text = Deno.readTextFileSync(join(cgroup, "cgroup.procs"));
  return text.split("\n").filter((line) => line !== "").map(Number);
}

function kill(pid: number, signal: Deno.Signal): void {
  try {
    Deno.kill(pid, signal);
  } catch {
    // It has ended.
  }
}
