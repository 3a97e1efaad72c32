/**
 * Files, processes and the shell of this host on Deno, for checks and actions. Needs `--allow-read` (a check
 * may name any path) and `--allow-run=/bin/sh`.
 *
 * Invariants:
 * - A hanging file system delays only the checks that use it, and never blocks the event loop
 *   (`stall_guard.ts`). Only with `mayBlock`, a large run makes blocking calls (`nearby_files.ts`).
 * - Costly computations run in worker threads, and cheap ones in time slices (`computer.ts`).
 * - Batched requests are not cached: each answer is newer than its request (`batcher.ts`).
 * - This process never opens a file on which it has a lock, since closing it would release the lock
 *   (`locked_files.ts`).
 * - A method that lacks a Deno permission rejects with a `HostError` that names the permission.
 * @module
 */
import { HostError } from "../../errors.ts";
import type {
  Computation,
  FileStatus,
  FileStatusCall,
  FileSurvey,
  FileSystem,
  Host,
  HostCall,
  Inspection,
  InspectionCall,
  OpenCall,
  OpenFile,
  OrderResult,
  ProcessCall,
  ProcessList,
  ShellOptions,
  ShellResult,
} from "../../platform/host.ts";
import type { ByteStream } from "../../platform/runtime.ts";
import { KERNEL_TEXTS_MAX_BYTES } from "../../limits.ts";
import { DenoAccounts } from "./accounts.ts";
import { ActionShells, type ActionShellsOptions } from "../process/action_shells.ts";
import { Batcher } from "./batcher.ts";
import { killQuietly, mayStart, settledWithin, SHELL_PATH } from "./helper.ts";
import { BatchedHelper, END_FRAME } from "./batched_helper.ts";
import { Computer } from "./computer.ts";
import { DenoFileSurvey } from "./file_survey.ts";
import { HostFiles, PRINT_FILES } from "./files.ts";
import { NearbyFiles } from "./nearby_files.ts";
import { listProcesses } from "./processes.ts";
import { DenoServices } from "../net/services.ts";
import { PipeStream } from "../process/pipe_stream.ts";
import { runAction } from "../process/shell.ts";
import { Writers } from "../process/writers.ts";
import { CheckBurst } from "./check_burst.ts";
import { DenoTimers } from "../runtime.ts";

/** Output of the inspections of one helper; the packages of a large host take 2 MiB. */
const INSPECTIONS_MAX_BYTES = 32 * 1024 * 1024;

/** How long a survey waits while further checks keep starting. Commands in between cause gaps. */
const SURVEY_WAIT = { maxMs: 500, gapMs: 25 } as const;

/** How long a script may go on after its pipes were closed. */
const PIPES_GRACE_MS = 1_000;

/** Runs an inspection once for each argument, whose lines become the arguments of the inspection. */
const INSPECT_EACH = `
  lines='
'
  for request; do
    (
      IFS=$lines
      set -f
      set -- $request
      set +f
      unset IFS
      eval "$GOSSIPCHECK_SCRIPT"
    )
    ${END_FRAME}
  done
  exit 0
`;

/** Exit code of `PRINT_ONE_FILE` if the file does not exist. */
const MISSING = 3;
const PRINT_ONE_FILE = `[ -e "$1" ] || exit ${MISSING}; cat -- "$1"`;

/** Options of `DenoHost`. */
export interface DenoHostOptions extends ActionShellsOptions {
  /** Starts a writer; only a daemon has one. */
  readonly writerCommand?: readonly string[];
  /** Whether the event loop may wait for the disk that holds `/`. A daemon's must not. */
  readonly mayBlock?: boolean;
}

/** The host that this program runs on; `Host` documents the methods. */
export class DenoHost implements Host {
  /** The network services that checks look at. */
  readonly services: DenoServices = new DenoServices();
  /** The users and groups of this host. */
  readonly accounts: DenoAccounts = new DenoAccounts({ mayAsk: () => mayStart(SHELL_PATH) });
  readonly #burst = new CheckBurst({ nowMs: () => performance.now() }, new DenoTimers());
  readonly #gather = () => this.#burst.awaitEnd();
  readonly #nearby: NearbyFiles | undefined;
  readonly #files: HostFiles;
  /** Examines files in batches. */
  readonly survey: FileSurvey;
  readonly #processes = new Batcher<ProcessCall["words"], ProcessList>({
    most: Infinity,
    answer: async (requests) => {
      const isSelective = requests.every((words) => words !== undefined);
      const list = await listProcesses(isSelective ? requests.flat() : undefined);
      return requests.map(() => list);
    },
  });
  readonly #kernelTexts = new BatchedHelper({
    ...PRINT_FILES,
    requestsMax: 1_000,
    outputLimitBytes: KERNEL_TEXTS_MAX_BYTES,
    gather: this.#gather,
  });
  /** By script. Only check types have scripts, so there are few. */
  readonly #inspections = new Map<string, BatchedHelper>();
  readonly #computer = new Computer();
  readonly #shells: ActionShells;
  readonly #writers: Writers;

  constructor(options: DenoHostOptions) {
    this.#nearby = options.mayBlock ? new NearbyFiles() : undefined;
    this.#files = new HostFiles({ gather: this.#gather, nearby: this.#nearby });
    this.survey = new DenoFileSurvey(this.#files, () => this.#burst.awaitEnd(SURVEY_WAIT));
    this.#shells = new ActionShells(options);
    this.#writers = new Writers({
      command: options.writerCommand ?? [],
      environment: options.environment,
      runShell: (command, shell) => this.runShell(command, shell),
    });
  }

  /** The status of a file. */
  fileStatus(path: string, call: FileStatusCall = {}): Promise<FileStatus | undefined> {
    return this.#files.status(path, call);
  }

  /** The real path of a file. */
  realPath(path: string, call: HostCall = {}): Promise<string | undefined> {
    return this.#files.realPath(path, call);
  }

  /** The file system of a file. */
  fileSystem(path: string, call: HostCall = {}): Promise<FileSystem | undefined> {
    return this.#files.fileSystem(path, call);
  }

  /** Opens a regular file for reading. */
  openFile(path: string, call: OpenCall = {}): Promise<OpenFile | undefined> {
    return this.#files.open(path, call);
  }

  /** The names in a directory. */
  list(path: string, call: HostCall = {}): Promise<readonly string[] | undefined> {
    return this.#files.list(path, call);
  }

  /** Lists the processes of the host. */
  async processes(call: ProcessCall = {}): Promise<ProcessList> {
    const processes = await this.#shared(this.#processes.ask(call.words, call));
    if (call.signal?.aborted) throw new HostError("listing processes was aborted");
    return processes;
  }

  /** The text of a file of /proc or /sys, which Deno refuses to read without `--allow-all`. */
  async kernelText(path: string, call: HostCall = {}): Promise<string | undefined> {
    const frame = await this.#shared(this.#kernelTexts.ask(path, call));
    if (frame.output.length > 0) return frame.text;
    // The file is empty, missing or unreadable.
    const { code, output } = await this.inspect(PRINT_ONE_FILE, { ...call, args: [path] });
    if (code === MISSING) return undefined;
    if (code === 0) return output;
    throw new HostError(`${path} cannot be read: permission denied or an I/O error`);
  }

  /** Runs a script that examines the host. */
  async inspect(script: string, call: InspectionCall = {}): Promise<Inspection> {
    const { args = [] } = call;
    if (args.some((argument) => argument === "" || argument.includes("\n"))) {
      throw new TypeError("an argument of an inspection must be a single, non-empty line");
    }
    const helper = this.#inspections.get(script) ?? new BatchedHelper({
      text: INSPECT_EACH,
      variables: { GOSSIPCHECK_SCRIPT: script },
      requestsMax: 100,
      outputLimitBytes: INSPECTIONS_MAX_BYTES,
      gather: this.#gather,
    });
    this.#inspections.set(script, helper);
    const frame = await this.#shared(helper.ask(args.join("\n"), call));
    return { code: frame.code, output: frame.text };
  }

  /** Runs a command with `/bin/sh` in its own session. */
  runShell(command: string, options: ShellOptions): Promise<ShellResult> {
    this.#nearby?.stop();
    return runAction(command, { ...options, shells: this.#shells });
  }

  /** Starts a script, and returns its stdin and stdout. */
  openPipes(script: string): ByteStream {
    const child = this.#shells.startPiped(script);
    return new PipeStream(child.stdout, child.stdin, async () => {
      if (!await settledWithin(child.status, PIPES_GRACE_MS)) killQuietly(child);
    });
  }

  /** Gives an order to a writer. */
  runWriter(order: object, options: ShellOptions): Promise<OrderResult> {
    return this.#writers.run(order, options);
  }

  /** Runs a computation, in a worker thread if it is costly. */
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
    return this.#computer.pace(() => {
      this.#burst.noteStart();
      return work();
    });
  }

  /** Delivers a shared answer to the checks one at a time, since thousands of them may go on to parse it. */
  async #shared<T>(answer: Promise<T>): Promise<T> {
    const value = await answer;
    return await this.#computer.inTurn(() => value);
  }
}
