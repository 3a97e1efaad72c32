/**
 * Mounts a small or a read-only file system over a folder, in a mount namespace: of one daemon, with
 * which it ends, or of a `SmallDisk`, which outlives its daemons.
 * @module
 */
import { join } from "@std/path";
import type { CommandLine } from "../process.ts";

/** Whether this user can make a mount namespace. */
export function canMount(): boolean {
  try {
    return new Deno.Command("unshare", {
      args: ["--mount", "true"],
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).outputSync().success;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

/** Returns a function that changes a command line so that it sees `folder` on an empty disk of `bytes`. */
export function onSmallDisk(folder: string, bytes: number): (line: CommandLine) => CommandLine {
  return inMounts(`mount -t tmpfs -o size=${bytes},mode=700 none '${folder}'`);
}

/** Returns a function that changes a command line so that it sees `folder` read-only. */
export function onReadOnlyDisk(folder: string): (line: CommandLine) => CommandLine {
  return inMounts(`mount --bind '${folder}' '${folder}' && mount -o remount,ro,bind '${folder}'`);
}

/** Fills the disk that the process `pid` sees at `folder`. Call the returned function to free the space. */
export function fillDisk(pid: number, folder: string): () => void {
  const path = join(`/proc/${pid}/root`, folder, "fill");
  using file = Deno.openSync(path, { write: true, createNew: true });
  const block = new Uint8Array(4096);
  try {
    while (true) file.writeSync(block);
  } catch (error) {
    if (!/No space left/.test(String(error))) throw error;
  }
  return () => Deno.removeSync(path);
}

/** A small file system over a folder, for daemons that are killed and restarted on it. */
export class SmallDisk implements AsyncDisposable {
  readonly #holder: Deno.ChildProcess;
  readonly #folder: string;
  #free: (() => void) | undefined;

  /** Mounts an empty file system of `bytes` over `folder`. */
  static async mount(folder: string, bytes: number): Promise<SmallDisk> {
    const line = { program: "sh", args: ["-c", "echo mounted; exec cat"] };
    const { program, args } = onSmallDisk(folder, bytes)(line);
    const holder = new Deno.Command(program, {
      args: [...args],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    const reader = holder.stdout.getReader();
    if ((await reader.read()).done) throw new Error(`cannot mount a small disk over ${folder}`);
    reader.releaseLock();
    return new SmallDisk(holder, folder);
  }

  /** Takes a process that `mount` has started. */
  constructor(holder: Deno.ChildProcess, folder: string) {
    this.#holder = holder;
    this.#folder = folder;
  }

  /** The folder as processes see it that do not run on this disk. */
  get path(): string {
    return join(`/proc/${this.#holder.pid}/root`, this.#folder);
  }

  /** Changes a command line so that it runs on this disk. */
  readonly on = ({ program, args, ...rest }: CommandLine): CommandLine => {
    const directory = rest.directory ?? Deno.cwd();
    const namespace = `--mount=/proc/${this.#holder.pid}/ns/mnt`;
    return {
      ...rest,
      program: "nsenter",
      args: [namespace, "sh", "-c", 'cd "$0" && exec "$@"', directory, program, ...args],
    };
  };

  /** Fills the disk. */
  fill(): void {
    this.#free ??= fillDisk(this.#holder.pid, this.#folder);
  }

  /** Frees what `fill` took. */
  free(): void {
    this.#free?.();
    this.#free = undefined;
  }

  /** Unmounts it. To be called after its daemons have ended. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#holder.stdin.close();
    await this.#holder.stdout.cancel();
    await this.#holder.status;
  }
}

/** Runs a line in a mount namespace. `exec` keeps the process id, so that signals reach the program. */
export function inMounts(mount: string): (line: CommandLine) => CommandLine {
  return ({ program, args, ...rest }) => ({
    ...rest,
    program: "unshare",
    args: ["--mount", "/bin/sh", "-c", `${mount} && exec "$@"`, "sh", program, ...args],
  });
}
