/**
 * Makes SIGUSR1 and SIGUSR2 harmless. Log rotation sends them to many daemons. They get handlers instead of
 * `SIG_IGN`, which the programs that the daemon starts would inherit.
 *
 * `deno run` also opens a debugger port on SIGUSR1, whatever listeners there are, and has no flag against that.
 * @module
 */
import process from "node:process";
import { openCLibrary } from "../startup/c_library.ts";

/** The signals that are ignored. */
export const USER_SIGNALS = ["SIGUSR1", "SIGUSR2"] as const;
/** SIGUSR1 or SIGUSR2. */
export type UserSignal = typeof USER_SIGNALS[number];

const SYMBOLS = {
  signal: { parameters: ["i32", "pointer"], result: "pointer" },
  /** The address of alarm(2). */
  alarm: { type: "pointer" },
} as const;
/** The number of SIGUSR1 on x86-64 and ARM64. */
const SIGUSR1 = 10;
/** Deno opens the port at about the time when it calls the listeners, so it is closed repeatedly. */
const CLOSE_AFTER_MS = [0, 1, 5, 20, 100, 500, 2_000];

/** Calls `onSignal` for each of the signals. Call it before the permission `ffi` is revoked. */
export function ignoreUserSignals(onSignal: (signal: UserSignal) => void = () => {}): void {
  for (const signal of USER_SIGNALS) Deno.addSignalListener(signal, () => onSignal(signal));
  if (Deno.build.standalone) return;
  const libc = openCLibrary(SYMBOLS);
  if (libc === undefined) return Deno.addSignalListener("SIGUSR1", closeDebugger);
  // If Deno never gets SIGUSR1, the port does not open at all. JavaScript cannot be a handler, but alarm(2)
  // can: it takes the signal's number as seconds, so SIGALRM reports the signal 10 s later.
  Deno.addSignalListener("SIGALRM", () => onSignal("SIGUSR1"));
  libc.signal(SIGUSR1, libc.alarm);
}

function closeDebugger(): void {
  const inspector = process.getBuiltinModule("node:inspector");
  for (const delayMs of CLOSE_AFTER_MS) setTimeout(() => inspector.close(), delayMs);
}
