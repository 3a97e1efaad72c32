/**
 * Fake dependencies of the commands of `gcheck`: a daemon that follows a script, virtual time, and
 * recorded output.
 * @module
 */
import type { Check, CheckResult } from "../../../lib/model/check.ts";
import { encodeReport, type Report, reportPassed } from "../../../lib/model/report.ts";
import { yamlOf } from "../../../lib/checks/language/files/extend.ts";
import { loadChecks, loadWritten } from "../../../lib/checks/language/files/load.ts";
import { presentCheck } from "../../../lib/checks/present_state.ts";
import { Prober } from "../../../lib/checks/probe.ts";
import { UnreachableError, UsageError } from "../../../lib/base/errors.ts";
import type { CommandContext } from "../../../lib/cli/commands/context.ts";
import { dispatchCommand } from "../../../lib/cli/dispatch.ts";
import { parseClientArguments } from "../../../lib/cli/client_settings.ts";
import type { Reply, Request } from "../../../lib/daemon/api/protocol.ts";
import { Counter } from "./api_server.ts";
import { FakeHost } from "./fake_host.ts";
import { settle, VirtualTime } from "./virtual_time.ts";
import { SourceFiles } from "../../../lib/cli/source_files.ts";
import { MemoryFolders } from "./memory_folders.ts";

/**
 * A step of the fake daemon: sends a reply, waits until the request is aborted (`"wait"`), or
 * raises an error.
 */
export type ScriptStep = Reply | "wait" | Error;

/** Options of `CommandBench`. */
export interface BenchOptions {
  /** The steps of the daemon for each request, in order. */
  readonly script?: readonly (readonly ScriptStep[])[];
  readonly file?: string;
  /** The content of every secret file. */
  readonly secret?: string;
  readonly live?: boolean;
  readonly interactive?: boolean;
  /** The answer to a question after Control-C. */
  readonly answer?: boolean;
  /** The outcomes of local checks, by check name; default `pass`. */
  readonly outcomes?: Readonly<Record<string, CheckResult["outcome"]>>;
}

/** The daemon's reply about a member that has reported. */
export function answered(node: string, report: Report): Reply {
  const passed = reportPassed(report);
  return {
    type: "progress",
    members: [{ node, state: "done", passed, report: encodeReport(report) }],
  };
}

/** Runs commands of `gcheck` with fakes, and records what they do. */
export class CommandBench {
  readonly time: VirtualTime = new VirtualTime();
  readonly requests: Request[] = [];
  /** What `add` looks at. */
  readonly host: FakeHost = new FakeHost();
  /** The files that `add` reads and writes, by path. */
  readonly files: Map<string, Uint8Array> = new Map();
  /** The secret files that it created, by path. */
  readonly created: Record<string, string> = {};
  readonly #options: BenchOptions;
  readonly #random = new Counter();
  readonly #interrupt = new AbortController();
  stdout = "";
  stderr = "";

  constructor(options: BenchOptions = {}) {
    this.#options = options;
  }

  /** Runs a command line; returns the exit code. */
  async run(...args: string[]): Promise<number> {
    const settings = parseClientArguments(args);
    if ("help" in settings) throw new TypeError("the command line asks for help");
    const { file = "{}", live = false } = this.#options;
    const access = {
      read: () => Promise.resolve(new TextEncoder().encode(file)),
      list: () => Promise.resolve(undefined),
    };
    const context: CommandContext = {
      settings,
      print: (text) => {
        this.stdout += text;
      },
      printError: (text) => {
        this.stderr += text;
      },
      color: false,
      terminal: false,
      columns: undefined,
      interactive: this.#options.interactive ?? false,
      verbose: settings.verbose,
      live,
      clock: this.time,
      timers: this.time,
      interrupted: this.#interrupt.signal,
      client: {
        request: (source, { signal }) =>
          typeof source === "function"
            ? this.#answerLater(source({ node: "desk", release: "0.2.0" }), signal)
            : this.#answer(source, signal),
      },
      runner: {
        run: (checks, options) => this.#probe(checks, options),
        describe: (thing) => {
          const { time: clock, host } = this;
          return presentCheck(thing, new Prober({ host, clock, timers: clock }));
        },
      },
      checkFile: {
        read: (path) => Promise.resolve(this.files.get(path)),
        extend: (path, { keptBytes, text }) => {
          const kept = this.files.get(path)?.subarray(0, keptBytes) ?? new Uint8Array();
          this.files.set(path, new Uint8Array([...kept, ...new TextEncoder().encode(text)]));
        },
      },
      loadChecks: (request) => loadChecks(request, access),
      convertChecks: async (request) => yamlOf(await loadWritten(request, access)),
      createSecret: (path, text) => {
        if (path in this.created) throw new UsageError(`${path} cannot be made`);
        this.created[path] = text;
      },
      sourceFiles: () =>
        Promise.resolve(
          new SourceFiles(new MemoryFolders(), () => Promise.resolve({ code: 1, output: "" })),
        ),
      readInput: () => Promise.resolve({ bytes: new TextEncoder().encode(file) }),
      confirmAfterInterrupt: () => Promise.resolve(this.#options.answer ?? false),
      user: () => "ada",
      random: this.#random,
      readSecret: () => Promise.resolve(this.#options.secret ?? ""),
    };
    return await dispatchCommand(context);
  }

  /** Sends Control-C when the command waits. */
  async interrupt(): Promise<void> {
    await settle();
    this.#interrupt.abort();
  }

  async *#answerLater(
    request: Request | Promise<Request>,
    signal: AbortSignal,
  ): AsyncGenerator<Reply> {
    yield* this.#answer(await request, signal);
  }

  async *#answer(request: Request, signal: AbortSignal): AsyncGenerator<Reply> {
    // The scripts have the replies to the requests of any daemon, so this one lacks the shortcuts.
    if (request.type === "results" && request.idStart !== undefined) {
      throw new UnreachableError("the daemon is too old", { reason: "version" });
    }
    const steps = this.#options.script?.[this.requests.length] ?? [];
    this.requests.push(request);
    for (const step of steps) {
      await Promise.resolve();
      signal.throwIfAborted();
      if (step instanceof Error) throw step;
      if (step !== "wait") {
        yield step;
        continue;
      }
      await new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
      signal.throwIfAborted();
    }
  }

  /** The last check is the first one that is decided. */
  async #probe(
    checks: readonly Check[],
    options: { signal: AbortSignal; onResult: (result: CheckResult) => void },
  ): Promise<CheckResult[]> {
    const results: CheckResult[] = [];
    for (const { name } of checks.toReversed()) {
      await settle();
      const outcome: CheckResult["outcome"] = options.signal.aborted
        ? { status: "skipped", reason: "interrupted" }
        : this.#options.outcomes?.[name] ?? { status: "pass" };
      const result = { check: name, outcome, durationMs: 1 };
      options.onResult(result);
      results.unshift(result);
    }
    return results;
  }
}
