/**
 * Parses files of Linux procfs (`Documentation/filesystems/proc.rst` of the kernel).
 * @module
 */

/** What `/proc/PID/stat` says. */
export interface ProcessStat {
  readonly name: string;
  readonly parentPid: number;
  readonly sessionId: number;
  readonly hasTerminal: boolean;
  readonly isKernelThread: boolean;
  /** Whether it has exited, but its parent has not reaped it yet. */
  readonly isZombie: boolean;
}

/** `PF_KTHREAD` of the kernel's `include/linux/sched.h`. */
const KERNEL_THREAD_FLAG = 0x0020_0000;

/** Parses `/proc/PID/stat`; `undefined` if it is empty, since the process ended or is hidden. */
export function parseStat(text: string): ProcessStat | undefined {
  // The name may contain any character, also parentheses; what follows contains none.
  const [, name, rest] = text.match(/^\d+ \((.*)\) (\S .*)\s*$/s) ?? [];
  if (name === undefined || rest === undefined) return undefined;
  const [state = "", parentPid, , sessionId, terminal, , flags] = rest.split(" ");
  return {
    name,
    parentPid: Number(parentPid),
    sessionId: Number(sessionId),
    hasTerminal: Number(terminal) !== 0,
    isKernelThread: Math.floor(Number(flags) / KERNEL_THREAD_FLAG) % 2 === 1,
    isZombie: "ZXx".includes(state),
  };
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
