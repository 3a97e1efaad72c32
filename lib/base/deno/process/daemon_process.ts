/**
 * The daemon as a process: how errors and signals end it, and its duty as process 1.
 * @module
 */
import { handleUncaught } from "./uncaught_errors.ts";
import { StderrLog } from "../log.ts";
import { LogOutput } from "../log_output.ts";
import { keepReaping, type WaitCalls } from "./reaper.ts";
import { errorText, EXIT_CODE, explainPermission, GossipcheckError } from "../../errors.ts";
import { LOG_GRACE_MS } from "../../limits.ts";
import { withoutTokens } from "../../secret_paths.ts";

/** How the program says why it ends. */
export interface FailOptions {
  readonly output: LogOutput;
  /** Its counts of suppressed events are written before the error. */
  readonly log?: StderrLog;
  readonly showStack: boolean;
}

/** Prints an error as one line and exits with its status; an unknown error is an internal error. */
export async function fail(
  thrown: unknown,
  { output, log, showStack }: FailOptions,
): Promise<never> {
  log?.flush();
  const error = explainPermission(thrown);
  const known = error instanceof GossipcheckError;
  const message = withoutTokens(errorText(error));
  const line = known
    ? message
    : `internal error: ${message}; the daemon stops (-log-level debug prints the stack trace)`;
  output.write(`gossipcheckd: ${line}\n`);
  if (showStack && !known && error instanceof Error) output.write(`${error.stack}\n`);
  await output.close(LOG_GRACE_MS);
  Deno.exit(known ? error.exitCode : EXIT_CODE.failed);
}

/** Ends the program on an uncaught error of its own code, and logs those of libraries. */
export function watchUncaught(log: StderrLog, options: FailOptions): void {
  handleUncaught({
    own: (error) => void fail(error, options),
    foreign(error, place) {
      const message = `a library has failed, and the daemon goes on: ${errorText(error)}`;
      const stack = log.level === "debug" && error instanceof Error ? error.stack : undefined;
      const at = withoutTokens(stack ?? place ?? "unknown");
      log.write("error", "library_failed", withoutTokens(message), { at });
    },
  });
}

/** Resolves at the first SIGTERM or SIGINT; a second one exits at once. */
export function stopSignal(): Promise<void> {
  return new Promise((resolve) => {
    let asked = false;
    const stop = () => {
      if (asked) Deno.exit(EXIT_CODE.interrupted);
      asked = true;
      resolve();
    };
    Deno.addSignalListener("SIGTERM", stop);
    Deno.addSignalListener("SIGINT", stop);
  });
}

/** As process 1 of a container, the daemon is the parent of every orphan. */
export function reapAsFirstProcess(log: StderrLog, calls: WaitCalls | undefined): void {
  if (calls !== undefined) return keepReaping(calls);
  if (Deno.pid !== 1) return;
  const message =
    "cannot reap orphans as process 1, because the C library cannot be opened: start " +
    "the container with an init, such as docker run --init";
  log.write("warn", "orphans_not_reaped", message);
}
