/**
 * Files, processes and the shell of this host on Deno, for checks and actions. Needs `--allow-read`
 * (a check may name any path) and `--allow-run=/bin/sh`; a method that lacks its permission rejects
 * with a `HostError` that names the permission.
 * @module
 */
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { resolve } from "@std/path";
import { HostError } from "../errors.ts";
import type {
  Computation,
  FileStatus,
  FileStatusCall,
  FileSystem,
  Host,
  HostCall,
  Inspection,
  InspectionCall,
  OpenFile,
  ProcessList,
  ShellOptions,
  ShellResult,
} from "../host.ts";
import { DenoAccounts } from "./accounts.ts";
import { ActionShells, type ActionShellsOptions } from "./action_shells.ts";
import { fileStatusOf } from "./file_status.ts";
import { FileCalls } from "./file_calls.ts";
import { FollowedFile } from "./followed_file.ts";
import {
  FileReaders,
  fileStatusThroughHelper,
  fileSystemThroughHelper,
  isGuardedPath,
  isLocalThroughHelper,
  isNoText,
  realPathThroughHelper,
} from "./helper_files.ts";
import { Computer } from "./host/computer.ts";
import { Gathered } from "./gathered.ts";
import { mayStart, SHELL } from "./helper.ts";
import { Inspections } from "./inspections.ts";
import { KernelTexts } from "./kernel_texts.ts";
import { listProcesses } from "./processes.ts";
import { DenoTimers } from "./runtime.ts";
import { DenoServices } from "./services.ts";
import { runAction } from "./shell.ts";
import { SMALL_FILE_MAX_BYTES, SmallFiles } from "./small_files.ts";

/** From this length on, a file is read so much faster without a process that it pays to ask where it is. */
const LARGE_FILE_BYTES = 8 * 1024 * 1024;

/** The host that this program runs on. */
export class DenoHost implements Host {
  /** The network services that checks look at. */
  readonly services: DenoServices = new DenoServices();
  /** The users and groups of this host. */
  readonly accounts: DenoAccounts = new DenoAccounts({ mayAsk: mayRunShell });
  readonly #processes = new Gathered<void, ProcessList>({
    most: Infinity,
    answer: async (questions) => new Array(questions.length).fill(await listProcesses()),
  });
  readonly #timers = new DenoTimers();
  readonly #calls = new FileCalls(this.#timers);
  readonly #readers = new FileReaders();
  readonly #inspections = new Inspections();
  readonly #kernelTexts = new KernelTexts(this.#inspections);
  readonly #smallFiles = new SmallFiles();
  readonly #computer = new Computer();
  readonly #shells: ActionShells;

  /** Starts no process yet. */
  constructor(options: ActionShellsOptions) {
    this.#shells = new ActionShells(options);
  }

  /** The status of the file at `path`; `undefined` if it does not exist. Rejects with `HostError`. */
  fileStatus(path: string, call: FileStatusCall = {}): Promise<FileStatus | undefined> {
    const { follow = true } = call;
    const direct = async () => {
      const status = await (follow ? Deno.stat(path) : Deno.lstat(path));
      return fileStatusOf(status, status.isSymlink ? await Deno.readLink(path) : undefined);
    };
    const helper = (absolute: string, signal: AbortSignal) =>
      fileStatusThroughHelper(absolute, { signal, follow });
    return this.#look(path, { call, direct, helper });
  }

  /**
   * The real path of a file, all symbolic links resolved; `undefined` if it does not exist. Rejects
   * with `HostError`.
   */
  realPath(path: string, call: HostCall = {}): Promise<string | undefined> {
    const direct = () => Deno.realPath(path);
    return this.#look(path, { call, direct, helper: realPathThroughHelper });
  }

  /** The file system of the file at `path`. Rejects with `HostError`. */
  fileSystem(path: string, call: HostCall = {}): Promise<FileSystem | undefined> {
    return this.#look(path, { call, helper: fileSystemThroughHelper });
  }

  /**
   * Opens a regular file for reading; `undefined` if it does not exist. Rejects with `HostError`. A
   * helper process opens and reads it: Deno opens files (2.6.8), or resolves symbolic links before
   * it opens them (2.9.6), in the thread of the event loop, so that the whole program would wait for
   * a file system that does not answer. Large files on a disk of this host are read directly, which
   * takes half the time.
   */
  async openFile(path: string, call: HostCall = {}): Promise<OpenFile | undefined> {
    const real = await this.realPath(path, call);
    if (real === undefined) return undefined;
    if (isNoText(real)) {
      throw new HostError(`${path} is memory or a stream of the kernel; expected a regular file`);
    }
    // The real path of /proc/self is that of a helper that has ended.
    const target = isGuardedPath(real) ? path : real;
    const status = await this.fileStatus(target, call);
    if (status === undefined) return undefined;
    if (status.type !== "file") {
      throw new HostError(`${path} is a ${status.type}; expected a regular file`);
    }
    const small = await this.#openSmall(target, { status, call });
    if (small !== undefined) return small;
    const file = await this.#open(target, { status, call });
    return file && new FollowedFile(file, { path, call, timers: this.#timers });
  }

  /** Lists the processes of the host. Rejects with `HostError`. */
  async processes(call: HostCall = {}): Promise<ProcessList> {
    const processes = await this.#processes.ask(undefined, call);
    if (call.signal?.aborted) throw new HostError("listing processes was aborted");
    return processes;
  }

  /** The text of a file of /proc or /sys. Rejects with `HostError`. */
  kernelText(path: string, call: HostCall = {}): Promise<string | undefined> {
    return this.#kernelTexts.read(path, call);
  }

  /** Runs a script that looks at the host. Rejects with `HostError`. */
  inspect(script: string, call: InspectionCall = {}): Promise<Inspection> {
    return this.#inspections.ask(script, call);
  }

  /** Runs a command with `/bin/sh` in its own session; see `runAction`. */
  runShell(command: string, options: ShellOptions): Promise<ShellResult> {
    return runAction(command, { ...options, shells: this.#shells });
  }

  /** Runs a computation, in a worker thread if it is costly. Rejects with `HostError`. */
  compute<I, O>(
    computation: Computation<I, O>,
    input: I,
    steps: number,
    call: HostCall = {},
  ): Promise<O> {
    return this.#computer.compute(computation, input, steps, call);
  }

  /** Runs a small piece of work when the event loop has time for it. */
  pace<T>(work: () => T | Promise<T>): Promise<T> {
    return this.#computer.pace(work);
  }

  /** A file whose length is 0 may be one that a file system makes while it is read. */
  async #openSmall(
    path: string,
    { status, call }: { readonly status: FileStatus; readonly call: HostCall },
  ): Promise<OpenFile | undefined> {
    const isSmall = status.sizeBytes > 0 && status.sizeBytes <= SMALL_FILE_MAX_BYTES;
    if (!isSmall || isGuardedPath(path) || !mayRunShell()) return undefined;
    return await this.#smallFiles.open(resolve(path), call);
  }

  /** A node that may start no process has no other way than to open each file itself. */
  async #open(
    path: string,
    { status, call }: { readonly status: FileStatus; readonly call: HostCall },
  ): Promise<OpenFile | undefined> {
    const opensItself = !isGuardedPath(path) && (!mayRunShell() ||
      status.sizeBytes >= LARGE_FILE_BYTES &&
        await this.#look(path, { call, helper: isLocalThroughHelper }));
    return await this.#look<OpenFile>(path, {
      call,
      helper: (absolute, signal) => this.#readers.open(absolute, signal),
      discard: (late) => late.close(),
      ...(opensItself && { direct: () => openDirectly(path) }),
    });
  }

  /** Resolves with `undefined` if the path does not exist. Rejects with `HostError`. */
  async #look<T>(path: string, { call, direct, helper, discard }: Look<T>): Promise<T | undefined> {
    const common = {
      path,
      discard: (late: T | undefined) => {
        if (late !== undefined) discard?.(late);
      },
    };
    const viaHelper = { ...common, helper: (signal: AbortSignal) => helper(resolve(path), signal) };
    try {
      if (direct === undefined) return await this.#calls.run(viaHelper, call);
      const ways = mayRunShell() ? viaHelper : common;
      return await this.#calls.run<T | undefined>({ ...ways, inThread: true, direct }, call);
    } catch (error) {
      if (isMissing(error)) return undefined;
      if (isGuarded(error)) return await this.#calls.run(viaHelper, call);
      throw error instanceof HostError ? error : hostError(path, error);
    }
  }
}

/** How to look at a path: in a thread of Deno, or through a helper process with its absolute path. */
interface Look<T> {
  readonly call: HostCall;
  readonly direct?: () => Promise<T>;
  readonly helper: (path: string, signal: AbortSignal) => Promise<T | undefined>;
  readonly discard?: (late: T) => void;
}

/** A file that threads of Deno read. */
class DirectFile implements OpenFile {
  readonly #file: FileHandle;
  readonly #path: string;
  #reading: Promise<unknown> | undefined;

  constructor(file: FileHandle, path: string) {
    this.#file = file;
    this.#path = path;
  }

  async read(buffer: Uint8Array): Promise<number | undefined> {
    const reading = this.#file.read(buffer, 0, buffer.length, null);
    this.#reading = reading;
    try {
      return (await reading).bytesRead || undefined;
    } catch (error) {
      throw hostError(this.#path, error);
    } finally {
      this.#reading = undefined;
    }
  }

  /** While a read has not returned, the file system may not answer, and closing may block. */
  close(): void {
    const close = () => this.#file.close().catch(() => {});
    if (this.#reading === undefined) void close();
    else void this.#reading.then(close, close);
  }
}

async function openDirectly(path: string): Promise<OpenFile> {
  // To open a FIFO, which may have replaced the file, would wait for its writer.
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  if ((await file.stat()).isFile()) return new DirectFile(file, path);
  await file.close();
  throw new HostError(`${path} was replaced while it was opened`);
}

/** Whether checks may be answered by a shell. */
function mayRunShell(): boolean {
  return mayStart(SHELL);
}

/** Whether a path does not exist, or a parent of it is not a directory. */
function isMissing(error: unknown): boolean {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  return code === "ENOENT" || code === "ENOTDIR";
}

/** Whether Deno refuses a path in spite of `--allow-read`: /proc, /sys and most of /dev. */
function isGuarded(error: unknown): boolean {
  return error instanceof Deno.errors.NotCapable &&
    Deno.permissions.querySync({ name: "read" }).state === "granted";
}

function hostError(path: string, cause: unknown): HostError {
  if (cause instanceof Deno.errors.NotCapable) {
    return new HostError(`${path} cannot be read: grant --allow-read`, { cause });
  }
  if (cause instanceof Deno.errors.PermissionDenied) {
    return new HostError(`${path} cannot be read: permission denied`, { cause });
  }
  const reason = cause instanceof Error ? cause.message.split("\n")[0] : String(cause);
  return new HostError(`${path} cannot be read: ${reason}`, { cause });
}
