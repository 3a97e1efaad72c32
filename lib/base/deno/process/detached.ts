/**
 * Detached actions are shell commands that outlive the daemon, such as a command that restarts or upgrades
 * it. Each has a folder in the state directory, where its shell records that it runs and how it ended. The
 * current or the next session of the daemon finds the action there.
 * @module
 */
import { join } from "@std/path";
import { errorText, HostError } from "../../errors.ts";
import { quoteWord } from "../../quote.ts";
import {
  type DetachedActions,
  type DetachedResult,
  type DetachedStart,
  type DetachedWait,
  LAST_OUTPUT_BYTES,
} from "../../platform/host.ts";
import type { WriterAnswer } from "../../platform/writer.ts";
import { isShellOf, runHelper, spawnSession } from "../host/helper.ts";
import { endMarked, markOf, markScript } from "./marked_processes.ts";
import { ACTION_NAME } from "./action_shells.ts";
import { startTimer } from "../runtime.ts";
import { readUptime, readUserId } from "../startup/own_process.ts";
import { RESET_OOM_SCORE } from "./oom_score.ts";

/** The interval at which the record of an action is polled. */
const POLL_MS = 250;
/** The number of polls between two inspections of the process table, each of which starts a helper. */
const POLLS_PER_INSPECTION = 20;
/** How long the shell of an action may take to record itself. After that, it must not start the command. */
const RECORD_MS = 60_000;
/** The same for an action of an earlier session, which has probably ended before it started the shell. */
const EARLIER_RECORD_MS = 5_000;
/** Maximum size of the files `process`, `status` and `rest`. */
const RECORD_MAX_BYTES = 256;
/** Maximum size of the file `answer`. */
const ANSWER_MAX_BYTES = 64 * 1024;
/** Runs a script or a command, its first argument. */
const RUN_SCRIPT = 'eval "$1"';
/** The command is in no command line: every user can read those, and systemd-run logs its own. */
const RUN_COMMAND = 'set --; eval "unset GOSSIPCHECK_COMMAND; $GOSSIPCHECK_COMMAND"';
/** `$0` of the shell that waits for a detached action. */
const SHELL_NAME = "gossipcheck-detached";
/** Id of a detached action: a batch's id and a number. It is the name of its folder. */
const ID = /^[0-9A-Z]{26}-\d{1,4}$/;

/** The output file grows to between this size and twice as much. That is more than the part that is kept. */
const OUTPUT_KIB = 128;

/**
 * Reads all of stdin, even if the disk is full. Writes its start to `output` as it arrives, its end to `last`, and the
 * number of bytes that `output` lacks to `rest`. It uses `dd`, which writes all that it reads: a `cat` that hits a
 * limit loses its buffer, and the `tee` of uutils 0.8 ends after a short read. The `dd` of uutils truncates a file
 * that is its stdout, so it gets a pipe.
 */
const SAVE_OUTPUT = `
size=0
while [ "$size" -lt ${
  OUTPUT_KIB * 1024
} ] && dd bs=1024 count=${OUTPUT_KIB} 2>/dev/null | cat >>output; do
  before=$size size=$(wc -c <output)
  [ "$size" -gt "$before" ] || break
done
{ cat output; LC_ALL=C dd bs=4096 2>copied || cat; } | { tail -c ${LAST_OUTPUT_BYTES} >last || cat >/dev/null; }
sed -n 's/ byte.*//p' copied >rest.new
mv rest.new rest
`;

/**
 * Runs a detached action. `$1` is this script, `$2` the folder, `$3` the script that runs the command, and
 * `$4` the mark of all its processes.
 * - Under systemd, it first moves into its own scope, since stopping a service kills its whole control group.
 * - It records itself before it starts the command, in a file that can be created only once. It therefore
 *   starts nothing if the daemon has already given up on it.
 * - Its working directory is the folder, whose path changes if the machine is renamed. The command runs in
 *   the daemon's working directory.
 * - SIGTERM ends the command, and the shell still records how it ended.
 * - Background processes of the command keep running, and delay the record by at most 2 s.
 */
const SCRIPT = `
${RESET_OOM_SCORE}
mark=$4
${markScript("$mark")}
if [ -z "$5" ] && [ -d /run/systemd/system ] && command -v systemd-run >/dev/null; then
  systemd-run --quiet --scope -- /bin/sh -c 'eval "$1"' "$0" "$1" "$2" "$3" "$4" scope
  [ -e "$2/process" ] && exit
fi
trap : HUP INT TERM
from=$PWD
cd "$2" || exit
identify() { set -- \${1##*) }; echo "$$ $3 \${20} $(cat /proc/sys/kernel/random/boot_id) $mark"; }
read -r stat </proc/$$/stat && identify "$stat" >process.new || exit
ln process.new process || exit
{
  trap : HUP INT TERM
  (cd "$from"; exec /bin/sh -c 'eval "$1"' ${ACTION_NAME} "$3" </dev/null 2>&1)
  code=$?
  exec >/dev/null
  n=0
  while [ ! -e rest ] && [ $n -lt 20 ]; do sleep 0.1 || sleep 1; n=$((n + 1)); done
  echo "exit $code" >status.new && mv status.new status
} | {
  exec 3<&0
  { trap "" HUP INT TERM XFSZ
    ${SAVE_OUTPUT}
  } <&3 3<&- &
}
`;

/** Whether the process with the id `$1` is the one that started at `$2` after the boot `$3`. */
const INSPECT_SCRIPT = `
pid=$1 start=$2 boot=$3
[ "$boot" = "$(cat /proc/sys/kernel/random/boot_id)" ] || exit 1
{ read -r stat <"/proc/$pid/stat"; } 2>/dev/null || exit 1
set -- \${stat##*) }
[ "$1" != Z ] && [ "\${20}" = "$start" ]
`;

/** Whether a command line is that of a shell of a detached action, or of a subshell of it. */
export function isDetachedShell(commandLine: string): boolean {
  return [SHELL_NAME, ACTION_NAME].some((name) => isShellOf(commandLine, `${RUN_SCRIPT} ${name} `));
}

/** The process of a detached action, as its shell has recorded it. */
interface RecordedProcess {
  readonly pid: string;
  readonly group: string;
  /** Start time in clock ticks since the boot: with the pid and the boot id it is unique. */
  readonly start: string;
  readonly boot: string;
  /** The mark of all processes that the action has started. */
  readonly mark: string;
  /** When it was recorded by the clock of the file system, in Unix milliseconds. */
  readonly recordedMs: number;
}

/** Clock ticks in a second, as procfs counts them (`USER_HZ`): the same on all architectures of Deno. */
const TICKS_PER_SECOND = 100;

/** The detached actions of one node. */
export class DenoDetachedActions implements DetachedActions {
  readonly #root: string;
  readonly #environment: Readonly<Record<string, string>>;
  /** The actions whose shells this session has started, until it waits for them. */
  readonly #started = new Set<string>();

  /**
   * `directory` is in the node's state directory; it is created when it is needed. `environment` is
   * that of all actions.
   */
  constructor(
    options: { readonly directory: string; readonly environment: Readonly<Record<string, string>> },
  ) {
    this.#root = options.directory;
    this.#environment = options.environment;
  }

  /** Starts an action, once for an id. Rejects with `HostError`. */
  async start(id: string, start: DetachedStart): Promise<void> {
    const { command, environment, inputs = {}, hasAnswer } = start;
    const folder = this.#folder(id);
    let openInputs = "";
    try {
      await Deno.mkdir(this.#root, { recursive: true, mode: 0o700 });
      await mustBeOwnDirectory(this.#root);
      await Deno.mkdir(folder, { mode: 0o700 });
      for (const [descriptor, bytes] of Object.entries(inputs)) {
        const path = join(folder, `input${descriptor}`);
        await Deno.writeFile(path, bytes, { mode: 0o600 });
        const word = quoteWord(path);
        openInputs += `exec ${descriptor}<${word} && rm ${word} || exit; `;
      }
      if (hasAnswer) openInputs += `exec 8>${quoteWord(join(folder, "answer"))}; `;
    } catch (cause) {
      if (cause instanceof HostError) throw cause;
      if (cause instanceof Deno.errors.AlreadyExists) {
        throw new HostError(`${folder} exists: this action was started before`, { cause });
      }
      throw new HostError(`${folder} cannot be created: ${errorText(cause)}`, { cause });
    }
    const args = [SCRIPT, folder, RUN_COMMAND, markOf(crypto.randomUUID())];
    const own = { GOSSIPCHECK_COMMAND: openInputs + command, GOSSIPCHECK_PID: String(Deno.pid) };
    const child = spawnSession(["-c", RUN_SCRIPT, SHELL_NAME, ...args], {
      env: { ...this.#environment, ...environment, ...own },
      stdin: "null",
      stdout: "null",
    });
    // The child may outlive this process. Until then, await its status so that it leaves no zombie.
    child.unref();
    child.status.catch(() => {});
    this.#started.add(id);
  }

  /**
   * Waits until an action has ended, even if an earlier session of the daemon started it. If `leave` aborts
   * first, resolves with `undefined`, and the action keeps running. Never rejects.
   */
  async wait(id: string, options: DetachedWait): Promise<DetachedResult | undefined> {
    const folder = this.#folder(id);
    const sinceMs = performance.now();
    const recordMs = this.#started.delete(id) ? RECORD_MS : EARLIER_RECORD_MS;
    let ranMs: number | undefined;
    for (let poll = 0;; poll++) {
      const result = await this.#findResult(folder, options);
      if (result !== undefined) return result;
      if (options.leave.aborted) return undefined;
      const process = await recordedProcess(folder);
      // The running time before this call is known only to within a second. From now on it is measured
      // exactly.
      ranMs ??= process && ranForMs(process) - (performance.now() - sinceMs);
      const nowRanMs = ranMs === undefined ? 0 : ranMs + performance.now() - sinceMs;
      const end = endAsked(nowRanMs, options);
      if (process === undefined) {
        const late = performance.now() - sinceMs > recordMs;
        if ((late || end !== undefined) && await claim(folder)) return { type: "not_started" };
      } else {
        const isInspected = end === "timed_out" || poll % POLLS_PER_INSPECTION === 0;
        if (end !== "aborted" && isInspected && !await runs(process)) {
          return await this.#findResult(folder, options) ??
            { ...await resultOf(folder, { process, options }), end: { type: "interrupted" } };
        }
        if (end !== undefined) {
          if (end === "timed_out") await options.beforeTimeout?.();
          const survivors = await runs(process) ? await endMarked(process) : undefined;
          const ended = { type: end, ...(survivors !== undefined && { survivors }) };
          return { ...await resultOf(folder, { process, options }), end: ended };
        }
      }
      await pause([options.leave, options.signal]);
    }
  }

  /** Removes the record of an action that has ended. Never rejects. */
  async remove(id: string): Promise<void> {
    await Deno.remove(this.#folder(id), { recursive: true }).catch(() => {});
  }

  /** Removes the records of all other actions. Never rejects. */
  async keepOnly(ids: ReadonlySet<string>): Promise<void> {
    try {
      for await (const { name } of Deno.readDir(this.#root)) {
        if (ID.test(name) && !ids.has(name)) await this.remove(name);
      }
    } catch {
      // There are none.
    }
  }

  #folder(id: string): string {
    if (!ID.test(id)) {
      throw new RangeError(`${JSON.stringify(id)} is not the id of a detached action`);
    }
    return join(this.#root, id);
  }

  /** The result of an action, if it is recorded. */
  async #findResult(folder: string, options: DetachedWait): Promise<DetachedResult | undefined> {
    const status = await readRecord(join(folder, "status"));
    if (status === undefined) return undefined;
    const [, code] = /^exit (\d{1,3})\n$/.exec(status.text) ?? [];
    const process = await recordedProcess(folder);
    const endedMs = status.modifiedMs;
    const result = await resultOf(folder, { process, options, endedMs });
    return {
      ...result,
      end: code === undefined ? { type: "interrupted" } : { type: "exited", code: Number(code) },
    };
  }
}

/** Whether the action is to be ended, and why. */
function endAsked(
  ranMs: number,
  { signal, timeoutMs }: DetachedWait,
): "aborted" | "timed_out" | undefined {
  if (signal?.aborted) return "aborted";
  return ranMs >= timeoutMs ? "timed_out" : undefined;
}

/** How long ago a process of this boot started. The wall clock may have been set meanwhile. */
function ranForMs({ start }: RecordedProcess): number {
  return Math.max(0, (readUptime() - Number(start) / TICKS_PER_SECOND) * 1_000);
}

async function resultOf(
  folder: string,
  { process, options, endedMs = Date.now() }: {
    readonly process: RecordedProcess | undefined;
    readonly options: DetachedWait;
    readonly endedMs?: number;
  },
): Promise<Omit<Extract<DetachedResult, { type: "ended" }>, "end">> {
  const limit = options.outputLimitBytes;
  const output = await readOwnFile(join(folder, "output"), limit);
  const rest = /^\s*(\d{1,15})\n$/.exec((await readRecord(join(folder, "rest")))?.text ?? "")?.[1];
  const { bytes = new Uint8Array(), size = 0 } = output ?? {};
  const last = size > limit
    ? await readOwnFile(join(folder, "last"), LAST_OUTPUT_BYTES)
    : undefined;
  const answer = await readAnswer(folder);
  return {
    type: "ended",
    ...answer && { answer },
    output: new TextDecoder().decode(bytes),
    droppedBytes: Math.max(0, size - limit) + Number(rest ?? 0),
    ...(last && last.size > 0 && { lastOutput: new TextDecoder().decode(last.bytes) }),
    durationMs: process === undefined ? 0 : durationOf(process, endedMs),
  };
}

async function readAnswer(folder: string): Promise<WriterAnswer | undefined> {
  const found = await readOwnFile(join(folder, "answer"), ANSWER_MAX_BYTES);
  try {
    return found && JSON.parse(new TextDecoder().decode(found.bytes));
  } catch {
    // The writer was killed, or the disk was full.
    return undefined;
  }
}

/** The time between the start record and the end record, corrected if the clock was set in between. */
function durationOf(process: RecordedProcess, endedMs: number): number {
  const shownMs = Math.round(endedMs - process.recordedMs);
  const mostMs = Math.round(ranForMs(process)) + 1_000;
  return shownMs >= 0 && shownMs <= mostMs ? shownMs : mostMs;
}

async function recordedProcess(folder: string): Promise<RecordedProcess | undefined> {
  const found = await readRecord(join(folder, "process"));
  const match = /^(\d{1,10}) (\d{1,10}) (\d{1,20}) ([0-9a-f-]{36}) (\d{1,16})\n$/.exec(
    found?.text ?? "",
  );
  if (found === undefined || match === null) return undefined;
  const [, pid = "", group = "", start = "", boot = "", mark = ""] = match;
  return { pid, group, start, boot, mark, recordedMs: found.modifiedMs };
}

/**
 * Creates the record in the shell's place, so that the shell will not start the command. Returns false if the
 * shell has recorded itself first.
 */
async function claim(folder: string): Promise<boolean> {
  try {
    await Deno.writeTextFile(join(folder, "process"), "given up\n", {
      createNew: true,
      mode: 0o600,
    });
    return true;
  } catch (error) {
    if (!(error instanceof Deno.errors.AlreadyExists)) return true;
    return await recordedProcess(folder) === undefined;
  }
}

async function runs({ pid, start, boot }: RecordedProcess): Promise<boolean> {
  try {
    const args = [pid, start, boot];
    return (await runHelper(INSPECT_SCRIPT, { args, outputLimitBytes: 1024 })).code === 0;
  } catch {
    // No helper can be started now. Assume that the process still runs, and check again later.
    return true;
  }
}

async function readRecord(path: string): Promise<{ text: string; modifiedMs: number } | undefined> {
  const found = await readOwnFile(path, RECORD_MAX_BYTES);
  if (found === undefined) return undefined;
  return { text: new TextDecoder().decode(found.bytes), modifiedMs: found.modifiedMs };
}

/**
 * Reads the start of a regular file of this user, without following a link: `undefined` if it does
 * not exist or is something else.
 */
async function readOwnFile(
  path: string,
  maxBytes: number,
): Promise<{ bytes: Uint8Array; size: number; modifiedMs: number } | undefined> {
  try {
    const named = await Deno.lstat(path);
    if (!named.isFile || named.uid !== readUserId()) return undefined;
    using file = await Deno.open(path);
    const info = await file.stat();
    if (info.ino !== named.ino || info.dev !== named.dev) return undefined;
    const bytes = new Uint8Array(maxBytes);
    let filled = 0;
    while (filled < maxBytes) {
      const count = await file.read(bytes.subarray(filled));
      if (count === null) break;
      filled += count;
    }
    const modifiedMs = info.mtime?.getTime() ?? Date.now();
    return { bytes: bytes.subarray(0, filled), size: info.size, modifiedMs };
  } catch {
    return undefined;
  }
}

/** Raises `HostError` unless the path is a directory of this user that no other user can write to. */
async function mustBeOwnDirectory(path: string): Promise<void> {
  const { isDirectory, uid, mode } = await Deno.lstat(path);
  if (isDirectory && uid === readUserId() && ((mode ?? 0) & 0o022) === 0) return;
  throw new HostError(
    `${path} is not a directory that only this user can write to; move it away`,
  );
}

/** Waits a moment, or until a signal aborts that has not aborted yet. */
async function pause(signals: readonly (AbortSignal | undefined)[]): Promise<void> {
  const over = Promise.withResolvers<void>();
  const cancelTimer = startTimer(POLL_MS, over.resolve);
  const wake = () => over.resolve();
  for (const signal of signals) signal?.addEventListener("abort", wake);
  await over.promise;
  cancelTimer();
  for (const signal of signals) signal?.removeEventListener("abort", wake);
}
