/**
 * The shells of actions. A shell starts without its command, and reads the command from its stdin. The
 * command therefore appears in no process list, and a daemon can start the shell for the next action in
 * advance.
 * @module
 */
import { HostError } from "../../errors.ts";
import type { ShellOptions } from "../../platform/host.ts";
import type { Timers } from "../../platform/runtime.ts";
import { encodeUtf8 } from "../../utf8.ts";
import {
  isHelper,
  isShellOf,
  spawnHelper,
  spawnSession,
  workingDirectory,
} from "../host/helper.ts";
import { markScript } from "./marked_processes.ts";
import { RESET_OOM_SCORE } from "./oom_score.ts";

/**
 * The _drain_ of an action: a subshell that keeps the output pipe open for reading (descriptor 4), and reads
 * lines from the daemon (descriptor 3). An empty line ends the drain. Any other line is written to the pipe.
 *
 * If the daemon closes its end or dies, the drain discards the output until the last process that can write
 * to the pipe has ended. Background processes of the action therefore never get SIGPIPE, and cost the daemon
 * no descriptor.
 */
function drainScript(hasErrorPipe: boolean): string {
  const [open, write, copy] = hasErrorPipe
    ? ["5</proc/self/fd/2 ", 'printf %s "$line" >/proc/self/fd/5; ', "cat <&5 & "]
    : ["", "", ""];
  return `(trap "" HUP INT TERM PIPE; exec ${open}2>/dev/null 4</proc/self/fd/1 >&2; ` +
    '{ while read -r line <&3; do [ "$line" ] || exit; printf %s "$line" >/proc/self/fd/4; ' +
    `${write}done; ${copy}exec cat <&4; } & )`;
}

/**
 * The script of an action's shell. It waits for the line from `ActionShells.start`, and runs that action. It
 * exits if the line is incomplete. Stdout and stderr share one pipe, which preserves the order of the output.
 * The drain is not a child of the shell, so that `wait` does not wait for it. Without Linux procfs there is
 * no drain.
 *
 * The shell starts with `LC_ALL=C`, since loading a locale for setsid(1) takes 20% of the startup time.
 * Initially, `$1` is `=` followed by the action's value of `LC_ALL`, or is empty, and `$2` is a line feed.
 */
function shellScript(hasErrorPipe: boolean): string {
  return `exec ${hasErrorPipe ? "" : "2>&1 "}3<&0 </dev/null; ` +
    'read -r GOSSIPCHECK_START <&3 || exit; eval "$GOSSIPCHECK_START"; unset GOSSIPCHECK_START; ' +
    `if [ -p /proc/self/fd/1 ]; then ${drainScript(hasErrorPipe)}; fi; ` +
    `exec 3<&-; ${markScript("$1")}; ` +
    'if [ "$2" ]; then LC_ALL=${2#=}; else unset LC_ALL; fi; shift 2; eval "$1"';
}

/** Where an input is stored; the first that has room is used. A script may be what frees a full disk. */
const INPUT_DIRECTORIES = '"${TMPDIR:-/tmp}" /run /dev/shm';

/**
 * Copies the next bytes from the daemon into an unlinked temporary file, which leaves nothing behind, and
 * opens it for reading. Exits the shell if the file is incomplete. The bytes can be read only once, so zeros
 * first test whether a directory has room.
 */
function inputScript(descriptor: string, length: number): string {
  const file = `/proc/self/fd/${descriptor}`;
  const copy = (source: string) =>
    length === 0
      ? ""
      : `dd bs=${length} count=1 iflag=fullblock status=none ${source} >${file} && `;
  const refusal = `echo "cannot store ${length} bytes of input in any of" ${INPUT_DIRECTORIES} >&2`;
  return `for GOSSIPCHECK_START in ${INPUT_DIRECTORIES} ""; do ` +
    `[ "$GOSSIPCHECK_START" ] || { ${refusal}; exit 1; }; ` +
    "GOSSIPCHECK_START=$(TMPDIR=$GOSSIPCHECK_START mktemp 2>/dev/null) && " +
    `exec ${descriptor}<"$GOSSIPCHECK_START" && rm "$GOSSIPCHECK_START" && ` +
    `${copy("</dev/zero 2>/dev/null")}break; done; ` +
    `${copy("<&3")}[ $(wc -c <${file}) = ${length} ] || exit; `;
}

const ACTION_SCRIPT = shellScript(false);
/** For the commands of checks, whose stderr is a pipe of its own (descriptor 5 of the drain). */
const COMMAND_SCRIPT = shellScript(true);
/** `$0` of the shell of an action, in its error messages and in process lists. */
export const ACTION_NAME = "gossipcheck-action";
/** The script and `$0` of the shell that runs a writer; its further arguments are the writer's command. */
export const WRITER_SHELL: readonly string[] = [
  'eval "$GOSSIPCHECK_START"; unset GOSSIPCHECK_START; "$@"; exit',
  "gossipcheck-writer",
];
/** The variables whose values differ for each action. A shell receives them together with its command. */
const OWN_VARIABLE = /^GOSSIPCHECK_\w+$/;
/** Deno refuses to start a program with a variable of the dynamic linker, so the shell sets these itself. */
const OF_LINKER = /^(LD|DYLD)_\w*$/;

/** The spare shell starts this long after an action, so that it does not delay the report. */
const SPARE_AFTER_MS = 300;
/** A spare shell ends after this time without an action. */
const SPARE_IDLE_MS = 60_000;

/** Environment variables by name. */
export type Environment = Readonly<Record<string, string>>;

/** A shell in a session of its own. */
export interface ActionShell {
  /** The caller must read its stdout. */
  readonly child: Deno.ChildProcess;
  /** Its stdin, which the drain reads after the command. The caller must close it. */
  readonly input: WritableStreamDefaultWriter<Uint8Array>;
}

export interface ActionShellsOptions {
  /** The environment of all actions. */
  readonly environment: Environment;
  /** Timers for the spare shell. If they are absent, no spare shell is kept. */
  readonly spareTimers?: Timers | undefined;
}

/** Options of one action. */
export interface ActionStart {
  /** The mark of all the action's processes; see `marked_processes.ts`. */
  readonly mark: string;
  /** Added to the environment of all actions. */
  readonly environment: Environment;
  /** If true, stderr is a pipe of its own, which the caller must read too. */
  readonly separateErrors?: boolean;
  readonly inputs?: ShellOptions["inputs"];
}

/**
 * Starts actions. Repairs often come in series, so after an action one spare shell is kept for a minute. The
 * next action then starts without forking this program, and without starting two other programs.
 */
export class ActionShells {
  readonly #options: ActionShellsOptions;
  readonly #linkerExports: readonly string[];
  #spare: ActionShell & { readonly directory: string } | undefined;
  /** Cancels the timer that starts the spare shell, or ends it. */
  #cancelTimer = () => {};

  /** Starts no process before `start`. */
  constructor(options: ActionShellsOptions) {
    const { others, ofLinker } = splitLinkerVariables(options.environment);
    this.#options = { ...options, environment: others };
    this.#linkerExports = ofLinker.map(([name, value]) => exported(name, value));
  }

  /** Starts a command. Raises `HostError`. */
  start(command: string, start: ActionStart): ActionShell {
    const { mark, environment, separateErrors = false } = start;
    const inputs = Object.entries(start.inputs ?? {});
    const own = [RESET_OOM_SCORE, ...this.#linkerExports];
    const others: [string, string][] = [];
    for (const [name, value] of Object.entries(environment)) {
      if (OWN_VARIABLE.test(name)) own.push(exported(name, value));
      else others.push([name, value]);
    }
    own.push(...inputs.map(([descriptor, { length }]) => inputScript(descriptor, length)));
    const line = `${own.join("")}set -- ${mark} "$1" ${quoted(command)}\n`;
    const shell = (others.length === 0 && !separateErrors && this.#takeSpare()) ||
      this.#spawn(Object.fromEntries(others), separateErrors);
    // If the shell has ended, its status says why.
    for (const bytes of [encodeUtf8(line), ...inputs.map(([, input]) => input)]) {
      if (bytes.length > 0) shell.input.write(bytes).catch(() => {});
    }
    if (!separateErrors) void shell.child.status.then(() => this.#startSpareSoon());
    return shell;
  }

  /** Starts a helper script in the environment of actions. Its stdin and stdout are pipes. Raises `HostError`. */
  startPiped(script: string): Deno.ChildProcess {
    const variables = this.#options.environment;
    return spawnHelper(this.#linkerExports.join("") + script, {
      // `quoted` needs a line feed in `$2`.
      args: ["", "\n"],
      variables,
      isStdinPiped: true,
    });
  }

  #spawn(added: Environment, separateErrors = false): ActionShell {
    const { LC_ALL, ...env } = { ...this.#options.environment, ...added };
    const locale = LC_ALL === undefined ? "" : `=${LC_ALL}`;
    const script = separateErrors ? COMMAND_SCRIPT : ACTION_SCRIPT;
    const child = spawnSession(["-c", script, ACTION_NAME, locale, "\n"], {
      env: { ...env, LC_ALL: "C" },
      stdin: "piped",
      stderr: separateErrors ? "piped" : "null",
    });
    return { child, input: child.stdin.getWriter() };
  }

  #takeSpare(): ActionShell | undefined {
    this.#cancelTimer();
    if (this.#spare !== undefined && this.#spare.directory !== workingDirectory()) this.#endSpare();
    const spare = this.#spare;
    this.#spare = undefined;
    return spare;
  }

  #startSpareSoon(): void {
    const { spareTimers: timers } = this.#options;
    if (timers === undefined || this.#spare !== undefined) return;
    this.#cancelTimer();
    this.#cancelTimer = timers.after(SPARE_AFTER_MS, () => {
      try {
        const spare = { directory: workingDirectory(), ...this.#spawn({}) };
        this.#spare = spare;
        this.#cancelTimer = timers.after(SPARE_IDLE_MS, () => this.#endSpare());
        void spare.child.status.then(() => this.#spare === spare && this.#endSpare());
      } catch (error) {
        // The next action starts its own shell, or reports this error.
        if (!(error instanceof HostError)) throw error;
      }
    });
  }

  #endSpare(): void {
    this.#cancelTimer();
    this.#spare?.input.close().catch(() => {});
    this.#spare?.child.stdout.cancel().catch(() => {});
    this.#spare = undefined;
  }
}

/** Quotes a string as one shell word on one line, for `ACTION_SCRIPT`. Raises `HostError`. */
function quoted(text: string): string {
  // The shell would drop a NUL character, and so run a different command.
  if (text.includes("\0")) {
    throw new HostError("a command or its variables contain a NUL character");
  }
  return `'${text.replaceAll("'", "'\\''").replaceAll("\n", `'"$2"'`)}'`;
}

/**
 * Whether a command line belongs to a shell, or one of its subshells, that any gossipcheck program has
 * started. Process checks need this, because the arguments of such a shell may contain the text that they
 * search for.
 */
export function isOwnShell(commandLine: string): boolean {
  if (isShellOf(commandLine, `${WRITER_SHELL.join(" ")} `)) return true;
  return isHelper(commandLine) || [ACTION_SCRIPT, COMMAND_SCRIPT]
    .some((script) => isShellOf(commandLine, `${script} ${ACTION_NAME} `));
}

/** The variables with which a shell can be started, and those that it must set itself. */
export function splitLinkerVariables(
  environment: Environment,
): { readonly others: Environment; readonly ofLinker: readonly [string, string][] } {
  const variables = Object.entries(environment);
  return {
    others: Object.fromEntries(variables.filter(([name]) => !OF_LINKER.test(name))),
    ofLinker: variables.filter(([name]) => OF_LINKER.test(name)),
  };
}

function exported(name: string, value: string): string {
  return `export ${name}=${quoted(value)}; `;
}
