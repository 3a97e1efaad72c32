/**
 * What has happened to a unit of systemd: how long it has run, whether it is in a crash loop, and how
 * its last run ended. systemd keeps only the present run, and forgets that at a reboot or when it
 * unloads the unit. So the journal and the node's own memory are asked too.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { ProbeContext } from "../check_type.ts";
import { findPeriodMs, isCrashLoop, LOOP_OVER_MS, mayBeInCrashLoop } from "./crash_loop.ts";
import { nonBlankLines } from "./programs.ts";

/** Properties of a unit, as `systemctl show` prints them in UTC; `Uptime` is that of the machine. */
export type UnitProperties = Readonly<Record<string, string | undefined>>;

/** The properties that this module reads. */
export const HISTORY_PROPERTIES: readonly string[] = [
  "NRestarts",
  "ActiveEnterTimestamp",
  "ActiveEnterTimestampMonotonic",
  "ActiveExitTimestampMonotonic",
  "InactiveEnterTimestamp",
  "InvocationID",
  "ExecMainCode",
  "ExecMainStartTimestampMonotonic",
  "ExecMainExitTimestamp",
  "ExecMainExitTimestampMonotonic",
  "ExecMainStatus",
  "SuccessExitStatus",
  "RemainAfterExit",
  "Result",
  "Type",
  "Unit",
];

/** Ids of the messages of systemd (sd-messages.h). */
export const MESSAGE_IDS = {
  restartScheduled: "5eb03494b6584870a536b337290809b3",
  success: "7ad2d189f7e94e70a38c781354912448",
  failure: "d9b373ed55a64feb8242e02dbe79a49c",
  starting: "7d4958e842da4a758f6c1cdc7b36dcc5",
  started: "39f53479d3a045ac8e11786248231fbf",
  stopping: "de5b426a63be47a7b6ac3eaac82e2f6f",
  stopped: "9d1aaa27d60140bd96365438aad20286",
  processExit: "98e322203f7a4ed290d09fe03c09fe15",
} as const;
const STEPS = [
  MESSAGE_IDS.starting,
  MESSAGE_IDS.started,
  MESSAGE_IDS.stopping,
  MESSAGE_IDS.stopped,
];

/** Results of runs that did not end by themselves, although systemd may call them a success. */
const [STOPPED, KILLED, CUT_OFF] = ["a stop", "signal", "a reboot"];
/** The signals of Linux from 1 on. */
const SIGNALS = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM".split(" ");
/** `CLD_KILLED` and `CLD_DUMPED` in `ExecMainCode`. */
const KILLED_CODES = ["2", "3"];

/** Prints the newest messages with the ids from $2 on that the first process wrote of the unit $1. */
const MESSAGES_SCRIPT = `
  unit=$1
  shift
  journalctl --quiet --no-pager --output=json --lines=20 _PID=1 "UNIT=$unit" "$@" 2>/dev/null
`;
const RESTARTS_SCRIPT = 'sleep 1; systemctl show -p NRestarts -- "$1"';

/** How long a running unit has run; `undefined` if systemd does not say. */
export function uptimeMs(unit: UnitProperties, context: ProbeContext): number | undefined {
  // Prefer the wall clock. /proc/uptime includes time in suspend, and in some containers it is the
  // container's.
  const byWall = context.host.services.clock.wallMs() - timeOf(unit.ActiveEnterTimestamp);
  if (byWall >= 0) return byWall;
  const ms = 1_000 * Number(unit.Uptime) - Number(unit.ActiveEnterTimestampMonotonic) / 1_000;
  return Number.isNaN(ms) ? undefined : Math.max(0, ms);
}

/**
 * Whether systemd keeps restarting a running unit. `NRestarts` has no timestamps, so they are read from the
 * journal. If the journal has none, a recently started unit is watched until it restarts again or is stable.
 */
export async function isInCrashLoop(unit: UnitProperties, context: ProbeContext): Promise<boolean> {
  const restarts = Number(unit.NRestarts);
  const ranMs = uptimeMs(unit, context) ?? Infinity;
  if (!(restarts >= 2 && mayBeInCrashLoop(ranMs))) return false;
  const periodMs = findPeriodMs(await messagesOf(unit, [MESSAGE_IDS.restartScheduled], context));
  if (periodMs !== undefined) return isCrashLoop(periodMs, ranMs);
  const watchMs = Math.min(LOOP_OVER_MS - ranMs, (context.timeoutMs ?? CHECK_TIMEOUT_MS) / 2);
  for (let watchedMs = 0; watchedMs < watchMs; watchedMs += 1_000) {
    context.stalled?.();
    const { output } = await context.host.inspect(RESTARTS_SCRIPT, {
      ...context,
      args: [unit.Id!],
    });
    if (Number(/^NRestarts=(\d+)/m.exec(output)?.[1]) > restarts) return true;
  }
  return false;
}

/** How a run of a unit ended. */
export interface UnitRun {
  /** In Unix milliseconds. */
  readonly endedMs: number;
  /** `success`, or how it failed, such as `exit-code`. */
  readonly result: string;
  /** The id that systemd has given the run. */
  readonly invocation?: string | undefined;
}

/** The last run of a unit that has ended, in any boot; `undefined` if none is recorded. */
export async function lastRun(
  unit: UnitProperties,
  context: ProbeContext,
): Promise<UnitRun | undefined> {
  const memory = context.memory?.shared<UnitRun>(`unit ${unit.Id}`);
  const logged = await lastLoggedRun(unit, context);
  const nowMs = context.host.services.clock.wallMs();
  const remembered = memory?.read();
  const last = [logged, (remembered?.endedMs ?? 0) <= nowMs && remembered, shownRun(unit)]
    .filter((run) => !!run)
    .reduce<UnitRun | undefined>((a, b) => a === undefined || replaces(b, a) ? b : a, undefined);
  if (last !== undefined) await memory?.write(last);
  return last;
}

/**
 * Whether `run`, from a later source, replaces `other`. For different runs, the newer one wins. For the same
 * run, the earlier source wins, since `reset-failed` changes what systemd shows. The exceptions are a stop, a
 * signal or a reboot, which the journal may not record correctly.
 */
function replaces(run: UnitRun, other: UnitRun): boolean {
  if (!run.invocation || run.invocation !== other.invocation) return run.endedMs > other.endedMs;
  return other.result === CUT_OFF ||
    (other.result === "success" && [STOPPED, KILLED].includes(run.result));
}

function shownRun(unit: UnitProperties): UnitRun | undefined {
  const { ActiveState: state = "", Result: result = "failed", InvocationID: invocation } = unit;
  // It may have failed before its main command.
  const failedMs = state === "failed" ? timeOf(unit.InactiveEnterTimestamp) : NaN;
  if (!Number.isNaN(failedMs)) return { endedMs: failedMs, result, invocation };
  const endedMs = timeOf(unit.ExecMainExitTimestamp);
  // A unit that is running again shows the result `success`, and one with several commands may not be done.
  // If a condition skipped the start, the times belong to an earlier run.
  if (Number.isNaN(endedMs) || state.endsWith("activating") || result === "exec-condition") {
    return undefined;
  }
  return { endedMs, result: result === "success" ? findHiddenResult(unit) : result, invocation };
}

/** How the main process has ended, if systemd shows a success. */
function findHiddenResult(unit: UnitProperties): string {
  const stopUs = Number(unit.ActiveExitTimestampMonotonic);
  const wasRunning = Number(unit.ExecMainStartTimestampMonotonic) < stopUs &&
    stopUs < Number(unit.ExecMainExitTimestampMonotonic);
  if (wasRunning) return STOPPED;
  if (KILLED_CODES.includes(unit.ExecMainCode ?? "")) return KILLED;
  const wasReset = unit.ExecMainStatus !== "0" && !unit.SuccessExitStatus;
  return wasReset ? "exit-code" : "success";
}

async function lastLoggedRun(
  unit: UnitProperties,
  context: ProbeContext,
): Promise<UnitRun | undefined> {
  // Query the ends separately, so that many skipped starts cannot push the last end out of the results.
  const [ends, steps, boot] = await Promise.all([
    messagesOf(unit, [MESSAGE_IDS.success, MESSAGE_IDS.failure], context),
    messagesOf(unit, STEPS, context),
    context.host.kernelText("/proc/sys/kernel/random/boot_id", context),
  ]);
  const all = [...steps, ...ends].sort((a, b) => a.atMs - b.atMs);
  const runs = Map.groupBy(all, (message) => message.invocation ?? message);
  return [...runs.values()]
    .map((messages) => judgeMessages(messages, unit, boot?.trim().replaceAll("-", "")))
    .findLast((run) => run !== undefined);
}

/** How a run has ended, by its messages; `undefined` if it has not, or if they do not say. */
function judgeMessages(
  messages: readonly UnitMessage[],
  unit: UnitProperties,
  boot: string | undefined,
): UnitRun | undefined {
  const find = (id: string) => messages.find((message) => message.id === id);
  const end = ({ atMs, invocation }: UnitMessage, result: string) => (
    { endedMs: atMs, result, invocation }
  );
  const [failure, success, started] = [
    MESSAGE_IDS.failure,
    MESSAGE_IDS.success,
    MESSAGE_IDS.started,
  ].map(find);
  if (failure !== undefined) return end(failure, failure.result ?? "failed");
  // A start that a condition has skipped has the same message id as a finished start, so check the text.
  const hasStarted = started !== undefined && /^(?:Finished|Started) /.test(started.text);
  if (hasStarted && unit.RemainAfterExit === "yes") {
    // Such a unit logs its success only when it is stopped, so count the end of its start.
    return ["oneshot", "forking"].includes(unit.Type ?? "") ? end(started, "success") : undefined;
  }
  if (success !== undefined) {
    // If a unit is stopped while it is starting, systemd logs "stopped" without "stopping".
    const wasStopped = find(MESSAGE_IDS.stopping) ??
      (!started && find(MESSAGE_IDS.starting) && find(MESSAGE_IDS.stopped));
    return end(success, wasStopped ? STOPPED : "success");
  }
  if (hasStarted && unit.Type === "oneshot") return end(started, "success");
  const last = messages.at(-1)!;
  const isStarting = !started && find(MESSAGE_IDS.starting);
  const isOpen = last.invocation !== undefined && (hasStarted || isStarting);
  return isOpen && boot !== undefined && last.boot !== boot ? end(last, CUT_OFF) : undefined;
}

/** A message of systemd about a unit. */
export interface UnitMessage {
  readonly id: string;
  /** Absent for a unit of a user. */
  readonly unit?: string | undefined;
  readonly atMs: number;
  readonly text: string;
  readonly result: string | undefined;
  readonly invocation: string | undefined;
  readonly boot: string | undefined;
  /** The exit code or the signal of a process that has failed. */
  readonly exitStatus: string | undefined;
  /** How that process has ended: `exited`, `killed` or `dumped`. */
  readonly exitKind?: string | undefined;
  /** The setting that has started that process, such as `ExecStart`. */
  readonly command?: string | undefined;
}

/** The name of a signal of Linux, such as `SIGSEGV`, or else its number. */
export function nameSignal(number: number): string {
  const name = SIGNALS[number - 1];
  return name ? `SIG${name}` : String(number);
}

/** The oldest first; none if the journal cannot be read. */
async function messagesOf(
  unit: UnitProperties,
  ids: readonly string[],
  context: ProbeContext,
): Promise<UnitMessage[]> {
  const args = [unit.Id!, ...ids.map((id) => `MESSAGE_ID=${id}`)];
  const { code, output } = await context.host.inspect(MESSAGES_SCRIPT, { ...context, args });
  return parseUnitMessages(code === 0 ? output : "");
}

/**
 * The arguments of `journalctl` that select the log of a system unit. `--unit` misses why systemd could not execute a
 * program, if that process has ended before journald has looked up its unit.
 */
export function listUnitMatches(unit: string): string[] {
  const ofRoot = ["UNIT", "COREDUMP_UNIT"].flatMap((field) => ["+", "_UID=0", `${field}=${unit}`]);
  return [`_SYSTEMD_UNIT=${unit}`, ...ofRoot];
}

/** The shell commands that print the last lines which a system unit has logged since the Unix time in `$since`. */
export function printUnitLog(quotedUnit: string, lines: number): string {
  return `journalctl --sync 2>/dev/null
journalctl -q -o cat --since "@$since" ${
  listUnitMatches(quotedUnit).join(" ")
} 2>/dev/null | tail -n ${lines}`;
}

/** Parses what `systemctl show` prints for one unit. */
export function parseUnitProperties(block: string): UnitProperties {
  return Object.fromEntries(Array.from(block.matchAll(/^(\w+)=(.*)$/gm), ([, ...pair]) => pair));
}

/** Parses the output of `journalctl --output=json`. */
export function parseUnitMessages(output: string): UnitMessage[] {
  return nonBlankLines(output).map((line) => {
    const entry = JSON.parse(line);
    return {
      id: entry.MESSAGE_ID,
      unit: entry.UNIT,
      atMs: Math.floor(Number(entry.__REALTIME_TIMESTAMP) / 1_000),
      text: String(entry.MESSAGE),
      result: entry.UNIT_RESULT,
      invocation: entry.INVOCATION_ID ?? entry.USER_INVOCATION_ID,
      exitStatus: entry.EXIT_STATUS,
      exitKind: entry.EXIT_CODE,
      command: entry.COMMAND,
      boot: entry._BOOT_ID,
    };
  });
}

/** Reads `Sun 2026-12-27 14:00:05 UTC`; NaN for a time that is not set. */
export function timeOf(text = ""): number {
  const [, day, time] = /(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC$/.exec(text) ?? [];
  return day === undefined ? NaN : Date.parse(`${day}T${time}Z`);
}
