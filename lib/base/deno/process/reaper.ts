/**
 * Reaps orphans if this program is process 1 of a container. The kernel makes process 1 the parent of every
 * orphan, such as the background processes of an action, and an orphan that has exited stays a zombie until
 * process 1 waits for it. The runtime waits only for its own children, so this module calls waitpid(2) from
 * the C library.
 * @module
 */
import { openCLibrary } from "../startup/c_library.ts";
import { isOwnChild } from "./own_children.ts";

const SYMBOLS = {
  waitid: { parameters: ["i32", "u32", "buffer", "i32"], result: "i32" },
  waitpid: { parameters: ["i32", "pointer", "i32"], result: "i32" },
} as const;

// waitid(2) and waitpid(2) of Linux.
const P_ALL = 0;
const WNOHANG = 1;
const WEXITED = 4;
const WNOWAIT = 0x01000000;
/** `sizeof(siginfo_t)`, and the offset of `si_pid` in it on 64-bit machines. */
const SIGINFO_BYTES = 128;
const SI_PID_OFFSET = 16;

/** Time between two sweeps. */
const SWEEP_MS = 1_000;

/** The functions of the C library that a reaper calls. */
export interface WaitCalls {
  /** The id of a child that has ended and was not waited for; 0 if there is none. */
  readonly endedChild: () => number;
  /** Waits for a child that has ended. */
  readonly wait: (pid: number) => void;
}

/**
 * Opens the C library, and revokes the permission to open libraries. Call it during startup, before reading
 * any input. Returns `undefined` if this program is not process 1, or if the library cannot be opened.
 */
export function openWaitCalls(): WaitCalls | undefined {
  try {
    return Deno.pid === 1 ? openLibrary() : undefined;
  } finally {
    Deno.permissions.revokeSync({ name: "ffi" });
  }
}

function openLibrary(): WaitCalls | undefined {
  const symbols = openCLibrary(SYMBOLS);
  return symbols && {
    endedChild: () => {
      const info = new Uint8Array(SIGINFO_BYTES);
      const failed = symbols.waitid(P_ALL, 0, info, WEXITED | WNOHANG | WNOWAIT) !== 0;
      return failed ? 0 : new DataView(info.buffer).getInt32(SI_PID_OFFSET, true);
    },
    wait: (pid) => void symbols.waitpid(pid, null, WNOHANG),
  };
}

/**
 * Reaps the orphans that have exited. Stops at the first exited process that this program has started itself.
 */
export function reapOrphans({ endedChild, wait }: WaitCalls): number {
  let reaped = 0;
  while (true) {
    const pid = endedChild();
    // A child of this program is left to the runtime, which is about to wait for it.
    if (pid <= 0 || isOwnChild(pid)) break;
    wait(pid);
    reaped++;
  }
  return reaped;
}

/** Reaps orphans every second, for ever. */
export function keepReaping(calls: WaitCalls): void {
  setInterval(() => reapOrphans(calls), SWEEP_MS);
}
