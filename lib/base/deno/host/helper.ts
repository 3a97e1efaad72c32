/**
 * Runs helper scripts with `/bin/sh`. Helpers do the work that Deno's permissions do not allow, and work that
 * may have to be killed. Needs `--allow-run=/bin/sh`. Helpers start faster if `/usr/bin/setsid` or
 * `/bin/setsid` is allowed too.
 * @module
 */
import { HostError, ProcessError, TransientError } from "../../errors.ts";
import { BoundedOutput } from "../process/bounded_output.ts";
import { exists } from "../storage/exists.ts";
import { recordChild } from "../process/own_children.ts";
import { startTimer } from "../runtime.ts";
import { restorePath } from "../startup/host_environment.ts";
import { RESET_OOM_SCORE } from "../process/oom_score.ts";

/** The program that runs all others. */
export const SHELL_PATH = "/bin/sh";
/** Where util-linux and BusyBox have setsid(1), which starts a program in a session of its own. */
const SETSID = ["/usr/bin/setsid", "/bin/setsid"] as const;
/** How the command line of a shell begins, before and after setsid(1) has executed it. */
const BEFORE_SCRIPT = [
  `${SHELL_PATH} -c `,
  ...SETSID.map((setsid) => `${setsid} ${SHELL_PATH} -c `),
];
/**
 * Defines `end_group SIGNAL PID`, which signals the process group of a shell that leads a session. If the
 * shell has no group of its own yet, it signals only the shell.
 */
export const END_GROUP =
  'end_group() { { kill -s "$1" -- "-$2" || kill -s "$1" "$2"; } 2>/dev/null; }';
/** Runs a helper script from the environment, so that the command line is short. */
const HELPER_SCRIPT = 'eval "$GOSSIPCHECK_HELPER"';
/** `$0` of the shell of a helper. */
const HELPER_NAME = "gossipcheck-helper";
/** Timeout of a helper. */
const HELPER_TIMEOUT_MS = 20_000;
/** Helpers do not start in the directory of the daemon, which may be on a file system that hangs. */
const IN_ROOT = { cwd: "/" } as const;
/**
 * The complete environment of a helper, apart from its script and variables. This program's own environment
 * may contain `LD_*` variables, with which Deno refuses to start a process. `PATH` is read while the module
 * loads, before the program gives up that permission.
 */
const ENVIRONMENT = { PATH: helperPath(), LC_ALL: "C" };
/** The exit code of a helper that lacks a program. The helper prints the name of that program. */
const NO_PROGRAM = 125;

/**
 * The standard directories come first, since the `PATH` of this program may lead through a file system
 * that hangs. The last one is that of NixOS, whose services get a short `PATH`.
 */
function helperPath(): string {
  const mayRead = Deno.permissions.querySync({ name: "env", variable: "PATH" }).state === "granted";
  const own = ((mayRead && restorePath(Deno.env.get("PATH"))) || "").split(":")
    .filter((directory) => directory.startsWith("/"));
  const standard = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];
  return [...new Set([...standard, ...own, "/run/current-system/sw/bin"])].join(":");
}

/** Result of a helper script. */
export interface HelperOutput {
  readonly pid: number;
  readonly stdout: Uint8Array<ArrayBuffer>;
  /** Exit code. */
  readonly code: number;
}

export interface HelperOptions {
  /** `$1`, `$2`, …; every user of the host can see them. */
  readonly args?: readonly string[];
  /** Variables of its environment, which other users cannot see. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Its stdin. Default: none. */
  readonly input?: Uint8Array;
  /**
   * The programs that the script needs. If one is missing, the script does not run, and the error names the
   * program.
   */
  readonly programs?: readonly string[];
  /** Default: 20 s. */
  readonly timeoutMs?: number;
  /** Maximum length of stdout. */
  readonly outputLimitBytes: number;
  /** If it aborts, the script and its children are killed. */
  readonly signal?: AbortSignal;
}

/**
 * Runs a helper script, and resolves with its output. Rejects with `HostError` if the script cannot be
 * started, lacks a program, times out, is aborted or writes more than `outputLimitBytes`. After an abort, it
 * rejects only once the script has ended.
 */
export async function runHelper(script: string, options: HelperOptions): Promise<HelperOutput> {
  const { signal, outputLimitBytes, programs = [], timeoutMs = HELPER_TIMEOUT_MS } = options;
  const checks = programs.map((name) =>
    `command -v ${name} >/dev/null || { printf ${name}; exit ${NO_PROGRAM}; }\n`
  );
  const child = spawnHelper(checks.join("") + script, options);
  const output = new BoundedOutput(child.stdout, { limitBytes: outputLimitBytes });
  const onAbort = () => void killGroup(child);
  signal?.addEventListener("abort", onAbort);
  try {
    if (signal?.aborted) onAbort();
    const done = Promise.all([child.status, output.ended]);
    const isInTime = await settledWithin(done, timeoutMs);
    if (signal?.aborted) {
      await child.status;
      throw helperError("was aborted");
    }
    if (!isInTime) {
      await killGroup(child);
      throw helperError(`timed out after ${timeoutMs / 1_000} s`, TransientError);
    }
    const { code, signal: endedBy } = await child.status;
    if (endedBy === "SIGKILL") throw helperError("was killed", ProcessError);
    if (output.droppedBytes > 0) throw helperError(`wrote over ${outputLimitBytes} bytes`);
    const stdout = output.bytes();
    const printed = code === NO_PROGRAM ? new TextDecoder().decode(stdout) : "";
    if (programs.includes(printed)) throw missingProgram(printed);
    return { pid: child.pid, stdout, code };
  } finally {
    signal?.removeEventListener("abort", onAbort);
    await output.close();
  }
}

/**
 * Starts a helper script in a session of its own. The caller must read its output. Raises
 * `HostError`.
 */
export function spawnHelper(
  script: string,
  { args = [], variables = {}, input, isStdinPiped }:
    & Pick<HelperOptions, "args" | "variables" | "input">
    & { readonly isStdinPiped?: boolean },
): Deno.ChildProcess {
  const env = { ...ENVIRONMENT, ...variables, GOSSIPCHECK_HELPER: RESET_OOM_SCORE + script };
  const child = spawnSession(argumentsOf(args), {
    ...IN_ROOT,
    env,
    stdin: input || isStdinPiped ? "piped" : "null",
  });
  // Ignore write errors. If the script does not read all its input, its output or exit code shows that.
  if (input) ReadableStream.from([input]).pipeTo(child.stdin).catch(() => {});
  return child;
}

/**
 * Runs a helper script and returns its output; `undefined` if it fails or no shell can be started. It blocks
 * without a timeout, so use it only during startup.
 */
export function runHelperSync(script: string, args: readonly string[]): string | undefined {
  const stdio = { stdin: "null", stdout: "piped", stderr: "null" } as const;
  const env = { ...ENVIRONMENT, GOSSIPCHECK_HELPER: script };
  try {
    workingDirectory();
    const options = { ...IN_ROOT, ...stdio, args: argumentsOf(args), env, clearEnv: true };
    const { success, stdout } = new Deno.Command(SHELL_PATH, options).outputSync();
    return success ? new TextDecoder().decode(stdout) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Reads small files under /proc and /sys, and returns their texts in order. The text is empty if a file
 * cannot be read, or if no shell can be started. It blocks, so use it only during startup.
 */
export function readThroughShellSync(paths: readonly string[]): string[] {
  // A null character follows each text.
  const script = 'for file; do cat "$file"; printf "\\0"; done';
  const texts = (runHelperSync(script, paths) ?? "").split("\0");
  return paths.map((_, index) => texts[index] ?? "");
}

function argumentsOf(args: readonly string[]): string[] {
  return ["-c", HELPER_SCRIPT, HELPER_NAME, ...args];
}

/** Whether a command line is that of a helper, or of a subshell of it. */
export function isHelper(commandLine: string): boolean {
  return isShellOf(commandLine, `${HELPER_SCRIPT} ${HELPER_NAME}`);
}

/**
 * Whether a command line belongs to a shell from `spawnShell` or `spawnSession` whose script and arguments
 * begin with `start`. It also matches while setsid(1) has not executed the shell yet.
 */
export function isShellOf(commandLine: string, start: string): boolean {
  return BEFORE_SCRIPT.some((before) =>
    commandLine.startsWith(before) && commandLine.startsWith(start, before.length)
  );
}

/** Options of a shell: its whole environment is `env`. */
export type SpawnOptions = Deno.CommandOptions & { readonly env: Record<string, string> };

/**
 * Like `spawnShell`, but starts the shell in its own session. It uses setsid(1) if that exists and may be
 * run. Deno's `detached` would copy the page tables of the daemon, which blocks the daemon many times longer
 * than an ordinary start.
 */
export function spawnSession(args: string[], options: SpawnOptions): Deno.ChildProcess {
  const setsid = mayStart(SHELL_PATH) ? SETSID.find(mayStart) : undefined;
  return setsid === undefined
    ? spawnShell(args, { ...options, detached: true })
    : spawn(setsid, { ...options, args: [SHELL_PATH, ...args] });
}

/** Whether a program exists and may be started. A container image may lack even the shell. */
export function mayStart(command: string): boolean {
  return exists(command) &&
    Deno.permissions.querySync({ name: "run", command }).state === "granted";
}

/**
 * Starts the shell; its stdout is a pipe by default, its stderr goes nowhere. Raises `HostError`.
 */
export function spawnShell(args: string[], options: SpawnOptions): Deno.ChildProcess {
  return spawn(SHELL_PATH, { ...options, args });
}

function spawn(program: string, options: SpawnOptions): Deno.ChildProcess {
  try {
    const stdio = { stdout: "piped", stderr: "null" } as const;
    workingDirectory();
    const child = new Deno.Command(program, { ...stdio, ...options, clearEnv: true }).spawn();
    recordChild(child);
    return child;
  } catch (cause) {
    if (!(cause instanceof Error)) throw cause;
    const advice = cause instanceof Deno.errors.NotCapable ? " (grant --allow-run=/bin/sh)" : "";
    const message = cause instanceof Deno.errors.NotFound
      ? "this system has none"
      : cause.message.split("\n")[0];
    throw new ProcessError(`${SHELL_PATH} cannot be started: ${message}${advice}`, { cause });
  }
}

/**
 * Returns the working directory. If it was deleted, changes to `/`, because Deno cannot start a process in a
 * deleted directory.
 */
export function workingDirectory(): string {
  try {
    return Deno.cwd();
  } catch {
    Deno.chdir("/");
    return "/";
  }
}

/** Kills one process with SIGKILL, if it has not ended yet. */
export function killQuietly(child: Deno.ChildProcess): void {
  try {
    child.kill("SIGKILL");
  } catch {
    // It has ended already.
  }
}

/**
 * Kills a helper and its children. A further helper does it, since `Deno.kill(-pid)` needs
 * permission to run all programs.
 */
async function killGroup(child: Deno.ChildProcess): Promise<void> {
  try {
    const args = [String(child.pid)];
    const { status } = spawnHelper(`${END_GROUP}; end_group KILL "$1"`, { args });
    await settledWithin(status, HELPER_TIMEOUT_MS);
  } catch {
    // No helper can be started: at least the shell itself is killed.
  }
  killQuietly(child);
}

/** Whether the promise settled within `timeoutMs`. Ignores a rejection. */
export async function settledWithin(
  promise: Promise<unknown>,
  timeoutMs: number,
): Promise<boolean> {
  const late = Promise.withResolvers<boolean>();
  const cancelTimer = startTimer(timeoutMs, () => late.resolve(false));
  const settled = promise.then(() => true, () => true);
  try {
    return await Promise.race([settled, late.promise]);
  } finally {
    cancelTimer();
  }
}

/** The error for a program that a helper does not find. */
export function missingProgram(name: string): HostError {
  return new HostError(`${name} is not installed, or not in the PATH of this program`);
}

function helperError(what: string, Kind = HostError): HostError {
  return new Kind(`a helper script of ${SHELL_PATH} ${what}`);
}
