/**
 * The dependencies of the commands of `gcheck`. `run_client.ts` passes real ones, tests pass fakes.
 * @module
 */
import type { Check, CheckResult } from "../../model/check.ts";
import type { LoadOptions } from "../../checks/language/files/load.ts";
import type { NamedThing, PresentCheck } from "../../checks/present_state.ts";
import type { RequestSource } from "../../daemon/api/client.ts";
import type { Reply } from "../../daemon/api/protocol.ts";
import type { UsageError } from "../../base/errors.ts";
import type { DownloadFolder, NewFiles } from "../../base/platform/downloads.ts";
import type {
  Address,
  ByteStream,
  Clock,
  Random,
  StreamListener,
  Timers,
} from "../../base/platform/runtime.ts";
import type { BatchReport } from "../../model/views/batch_report.ts";
import type { ArrivedResults } from "../../model/views/report_format.ts";
import type { TextOptions } from "../../model/views/text/table.ts";
import type { SigningAgent } from "../access/signing_agent.ts";
import type { ClientSettings, CommonSettings, SettingsFor, SettingsWith } from "../client_flags.ts";
import type { CommandName } from "../definitions/groups.ts";
import type { ServerAddress } from "../flag_values.ts";
import type { SourceFiles } from "../source_files.ts";
import type { OnQueued } from "../../daemon/api/client_connection.ts";

/** Sends requests to a daemon; `Client` of `lib/daemon/api` implements it. */
export interface Requester {
  /**
   * Sends one request and yields its replies. A request given as a function is built when the
   * daemon is known. Raises `UnreachableError`, `signal`'s reason, or an error of that function.
   */
  request(
    request: RequestSource,
    options: { signal: AbortSignal; onQueued?: OnQueued },
  ): AsyncIterable<Reply>;
}

/** Connects a port of this host with one of the member that `ssh` has logged in to. */
export interface PortForwarding {
  /** Listens on this host. Raises `AddressError`. */
  readonly listen: (address: Address) => StreamListener;
  /** Connects to an address as the member sees it. Rejects with `UnreachableError`. */
  readonly connect: (address: Address) => Promise<ByteStream>;
}

/** The file that `add` adds to. */
export interface ExtendedFile {
  /** Its content; undefined if there is none. Rejects with `UsageError`. */
  read(path: string): Promise<Uint8Array | undefined>;
  /** Truncates it to `keptBytes` and appends `text`. Raises `HostError`. */
  extend(path: string, change: { readonly keptBytes: number; readonly text: string }): void;
}

/** Runs checks on this host, with `Runner` of `lib/checks`. */
export interface LocalRunner {
  /** Runs the checks in parallel, without actions. Aborting skips those not started yet. */
  run(checks: readonly Check[], options: {
    signal: AbortSignal;
    /** Called with each result as soon as it is known. */
    onResult: (result: CheckResult) => void;
  }): Promise<readonly CheckResult[]>;
  /** Generates a check from the current state of a file, service or other item, with `presentCheck`. */
  describe(thing: NamedThing): Promise<PresentCheck>;
}

/** The output of a command that has no report on a batch, such as a list of members. */
export interface Output {
  /** For people; ends in a newline. */
  text(options: TextOptions): string;
  /** For `-output json`. */
  readonly document: unknown;
  /** For `-output jsonl`. Default: the document on one line. */
  readonly lines?: readonly unknown[];
  /** For `-output csv`, in a command that `hasRows`: the heads, and then the rows. */
  rows?(): readonly (readonly string[])[];
}

/** The parts of the context that differ between clusters. `settings.cluster` is the cluster's name. */
export type ClusterAccess<Settings extends CommonSettings = ClientSettings> = Pick<
  CommandContext<Settings>,
  "settings" | "client" | "agent" | "findServer" | "findForwarding"
>;

/** Takes the output of a command on one of several clusters, to be joined with that of the others. */
export interface ClusterCollector {
  results(arrived: readonly ArrivedResults[]): void;
  report(report: BatchReport): void;
  output(output: Output): void;
  /** Receives a function that describes the progress of a transfer. */
  progress?(describe: () => string): void;
}

/** The context of a command's own code, such as `ContextOf<"run">`. It has only that command's flags. */
export type ContextOf<Name extends CommandName> = CommandContext<SettingsFor<Name>>;

/** The context of shared code that reads some flags if the command has them: `ContextWith<"dryRun">`. */
export type ContextWith<Field extends keyof ClientSettings> = CommandContext<SettingsWith<Field>>;

/** The settings and dependencies of a command. By default, it has only the settings of every command. */
export interface CommandContext<Settings extends CommonSettings = CommonSettings> {
  readonly settings: Settings;
  /** Writes to stdout. Raises an error if stdout is closed. */
  readonly print: (text: string) => void;
  /** Writes to stderr. */
  readonly printError: (text: string) => void;
  /** To be called when `-force` has lifted a refusal. */
  readonly onWaived?: () => void;
  /** Whether stdout is a terminal with colors. */
  readonly color: boolean;
  /** Whether stdout is a terminal. */
  readonly terminal: boolean;
  /** The width of the terminal of stdout; undefined if it is none. */
  readonly columns: number | undefined;
  /** As in `TextOptions`. Absent for a pipe, and for several clusters. */
  readonly completeHints?: ((text: string) => string) | undefined;
  /** Reads the present height of that terminal, if it is known. */
  readonly readHeight?: () => number | undefined;
  /** Whether stdin and stderr are terminals: a person is watching. */
  readonly interactive: boolean;
  /** Whether to print everything without truncation (`-v`). */
  readonly verbose: boolean;
  /** Whether stderr is a terminal that can redraw a line. */
  readonly live: boolean;
  /** For ages and elapsed time. */
  readonly clock: Clock;
  /** For `-timeout` and the progress line. */
  readonly timers: Timers;
  /**
   * Aborts at the first Control-C. The handler is installed when this property is first read; until then,
   * Control-C ends the program. A command should therefore read it only after it has read all its input.
   */
  readonly interrupted: AbortSignal;
  readonly client: Requester;
  /** The daemon that `client` asks now, if the file of the cluster lists several. */
  readonly findServer?: (() => ServerAddress) | undefined;
  /** The forwarding to the member of that daemon, if it is reached through `ssh`. */
  readonly findForwarding?: (() => PortForwarding | undefined) | undefined;
  /** Present if `-cluster` selects several; `client` is then not to be used. */
  readonly clusters?: readonly ClusterAccess<Settings>[];
  /** Present while the command runs on one of several clusters. */
  readonly collector?: ClusterCollector;
  readonly runner: LocalRunner;
  /**
   * Loads check files. Rejects with `CheckFileError` with every problem, and with `UsageError` if one
   * cannot be read.
   */
  readonly loadChecks: (options: LoadOptions) => Promise<readonly Check[]>;
  /** Converts the check files to the text of one YAML file. Rejects as `loadChecks` does. */
  readonly convertChecks: (options: LoadOptions) => Promise<string>;
  readonly checkFile: ExtendedFile;
  /**
   * Reads a file of at most `maxBytes`, or stdin for `-`; `mode` is that of a regular file. Rejects
   * with `UsageError`, which ends with `remedy` if the file is longer.
   */
  readonly readInput: (
    path: string,
    maxBytes: number,
    remedy?: string,
  ) => Promise<{ readonly bytes: Uint8Array; readonly mode?: number }>;
  /** The large files and folders of this command. */
  readonly sourceFiles: () => Promise<SourceFiles>;
  /** Gives up the permission that reading a further source folder would need. */
  readonly onSourcesRead?: () => void;
  /** For `run`: whether stdin is a pipe, or a regular file that is not empty, and of which nothing has been read. */
  readonly unreadInput?: "file" | "pipe" | undefined;
  /** Asks the person at the terminal, if `interactive`. Resolves with false after Control-C or `withdrawn`. */
  readonly confirm?: (question: string, withdrawn?: AbortSignal) => Promise<boolean>;
  /** As `confirm`, for a question that follows Control-C. A second Control-C ends the program. */
  readonly confirmAfterInterrupt?: (question: string) => Promise<boolean>;
  /** Reads a file with a secret, or stdin for `-`. Raises `UsageError`. */
  readonly readSecret: (path: string) => Promise<string>;
  /** The stored entries that were verified, or that the user is asked about (`stored_entries.ts`). */
  readonly reviewedEntries?: Map<string, Promise<void>>;
  /** ssh-agent, or why there is none; absent without `-sign`. */
  readonly agent?: SigningAgent | UsageError;
  /**
   * Creates a file with a secret, readable by this user only. Raises `UsageError`, also if it
   * exists.
   */
  readonly createSecret: (path: string, text: string) => void;
  /** Creates a directory and its parents, unless they exist. Raises `UsageError`. */
  readonly createFolder: (path: string) => void;
  /** Opens the folder of `fetch`, and creates it if need be. Rejects with `UsageError`. */
  readonly openDownloadFolder: (path: string) => Promise<DownloadFolder>;
  /** Reads a variable of the environment of `gcheck`. */
  readonly variable?: (name: string) => string | undefined;
  /** The name of the local user, for the sender of a batch. */
  readonly user: () => string;
  /** For keys and batch ids. */
  readonly random: Random;
  /** The place of a file in its git checkout. Call it before `onSourcesRead`. */
  readonly locateFile?: (path: string) => Promise<{ path: string; commit?: string }>;
  /** Loads the functions with which `add -repair` saves files. */
  readonly openNewFiles?: () => Promise<NewFiles>;
}
