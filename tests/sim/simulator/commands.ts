/**
 * Answers the `command` checks of a simulated machine.
 * @module
 */
import type { ShellResult } from "../../../lib/base/platform/host.ts";
import type { WorldMachine } from "./machine.ts";

/** Lets `answer` give the exit code of each run of a command. Without one, the command hangs. */
export function answerCommand(
  machine: WorldMachine,
  line: string,
  answer: () => number | undefined,
): void {
  const runShell = machine.runShell.bind(machine);
  machine.runShell = (command, options) => {
    if (options.environment.GOSSIPCHECK_COMMAND !== line) return runShell(command, options);
    const { promise, resolve } = Promise.withResolvers<ShellResult>();
    const errors = { output: `${options.id}\n`, droppedBytes: 0 };
    const end = (end: ShellResult["end"]) => resolve({ end, output: "", droppedBytes: 0, errors });
    const code = answer();
    if (code !== undefined) end({ type: "exited", code });
    options.signal?.addEventListener("abort", () => end({ type: "aborted" }));
    return promise;
  };
}
