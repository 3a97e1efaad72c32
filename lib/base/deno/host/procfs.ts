/**
 * Parses files of Linux procfs (`Documentation/filesystems/proc.rst` of the kernel).
 * @module
 */
import { HostError } from "../../errors.ts";

/**
 * Defines the shell function `run`, for a program that reads files of processes. Such a program fails for a
 * process that has ended. Any other failure ends the script, since the list would be incomplete.
 */
export const RUN_READER = `run() {
    "$@" 2>/dev/null
    status=$?
    [ $status -lt 126 ] || exit $status
  }`;

/** The error for a procfs that does not even show the process that reads it. */
export function noProcfs(): HostError {
  return new HostError("/proc cannot be read; process_running needs Linux procfs");
}

/** What `/proc/PID/stat` says. */
export interface ProcessStat {
  readonly name: string;
  readonly parentPid: number;
  readonly sessionId: number;
  readonly hasTerminal: boolean;
  readonly isKernelThread: boolean;
  /** Whether its main thread has exited, and has not been reaped yet. */
  readonly isZombie: boolean;
  /** The number of its threads, including a main thread that has exited. */
  readonly threads: number;
}

/** The parts of `/proc/PID/stat` that select a process. */
export interface StatSummary {
  readonly pid: number;
  readonly name: string;
  readonly parentPid: number;
  /** Whether it lives on in other threads. */
  readonly hasEndedMainThread: boolean;
}

const ZOMBIE_STATES = "ZXx";
/** The fields 1 to 4 and 20 of a `stat` file. A name is too short to imitate the fields between them. */
const STAT_SUMMARY = /(\d+) \((.{0,64}?)\) (\S) (\d+)(?: -?\d+){15} (\d+)[^\n]*\n/gs;

/** `PF_KTHREAD` of the kernel's `include/linux/sched.h`. */
const KERNEL_THREAD_FLAG = 0x0020_0000;

/** Parses `/proc/PID/stat`; `undefined` if it is empty, since the process ended or is hidden. */
export function parseStat(text: string): ProcessStat | undefined {
  // The name may contain any character, also parentheses; what follows contains none.
  const [, name, rest] = text.match(/^\d+ \((.*)\) (\S .*)\s*$/s) ?? [];
  if (name === undefined || rest === undefined) return undefined;
  const fields = rest.split(" ");
  const [state = "", parentPid, , sessionId, terminal, , flags] = fields;
  return {
    name,
    parentPid: Number(parentPid),
    sessionId: Number(sessionId),
    hasTerminal: Number(terminal) !== 0,
    isKernelThread: Math.floor(Number(flags) / KERNEL_THREAD_FLAG) % 2 === 1,
    isZombie: ZOMBIE_STATES.includes(state),
    threads: Number(fields[17] ?? 1),
  };
}

/** Parses the `stat` files of many processes, one after the other. */
export function parseStatSummaries(text: string): StatSummary[] {
  return Array.from(text.matchAll(STAT_SUMMARY), (match) => ({
    pid: Number(match[1]),
    name: match[2]!,
    parentPid: Number(match[4]),
    hasEndedMainThread: ZOMBIE_STATES.includes(match[3]!) && Number(match[5]) > 1,
  }));
}

/**
 * Parses the lines of `/proc/PID/status` that are needed. `inContainer` is whether the process has
 * a pid in a further namespace; absent before Linux 4.1.
 */
export function parseStatus(text: string): { uid?: number; inContainer?: boolean } {
  const uid = text.match(/^Uid:\t\d+\t(\d+)/m)?.[1];
  const pids = text.match(/^NSpid:((?:\s+\d+)+)$/m)?.[1]?.trim().split(/\s+/);
  return {
    ...(uid !== undefined && { uid: Number(uid) }),
    ...(pids !== undefined && { inContainer: pids.length > 1 }),
  };
}

/**
 * Whether procfs hides the processes of other users. Process 1 always exists, so if it cannot be read,
 * processes are hidden. If process 1 belongs to this program's user, it is always readable, and the mount
 * option `hidepid` decides instead. Root sees all processes regardless of that option.
 */
export function hidesOthers(
  { mounts, ownStatus, initStatus }: {
    /** `/proc/mounts` */
    mounts: string;
    /** `/proc/PID/status` of this program. */
    ownStatus: string | undefined;
    /** `/proc/1/status`; absent if it cannot be read. */
    initStatus: string | undefined;
  },
): boolean {
  if (initStatus === undefined || ownStatus === undefined) return true;
  const { uid } = parseStatus(ownStatus);
  if (uid === 0 || uid !== parseStatus(initStatus).uid) return false;
  const option = mounts.split("\n").findLast((line) => line.split(" ")[1] === "/proc")
    ?.match(/[ ,]hidepid=(\w+)/)?.[1];
  return option !== undefined && option !== "0" && option !== "off";
}
