/**
 * Checks of the types `log` and `command` with `value`, whose outcomes follow the letters of a story
 * as those of the other checks do. In each third story they take the place of two of those.
 * @module
 */
import type { WorldMachine } from "../../simulator/machine.ts";

const LOG_PATH = "/var/log/app.log";
/** A log has no warnings: the letter `w` writes an error with other words. */
const WORDS = { f: "payment refused", w: "disk quota" };

/** The checks by their names. A line counts only in the run that reads it. */
export const MEASURED_CHECKS = {
  app: { type: "log", path: LOG_PATH, regex: "ERROR", within: "1s" },
  disk: { type: "command", command: "lag", value: "<60", warn: { value: "<10" } },
};

/** The words of the line in the reason of a result, if it has one. */
export function findWords(reason = ""): string | undefined {
  return /"ERROR ([a-z ]+) at /.exec(reason)?.[1];
}

/** Gives a machine the log and the command. `letterOf` says how the next run of a check ends. */
export function addMeasured(
  machine: WorldMachine,
  { letterOf, nowMs }: { letterOf(check: string): "p" | "w" | "f"; nowMs(): number },
): void {
  Object.assign(machine.services.clock, { nowMs, wallMs: nowMs });
  let [text, writtenMs] = ["started\n", -1];
  let [lastLetter, tag] = ["", ""];
  machine.files.set(LOG_PATH, text);
  const realPath = machine.realPath.bind(machine);
  machine.realPath = (path) => {
    const letter = letterOf("app");
    // Each line has another number, which is no news.
    if (path === LOG_PATH && letter !== "p" && writtenMs !== nowMs()) {
      writtenMs = nowMs();
      // Words that return while the check fails are not new, so each change has words of its own.
      if (letter !== lastLetter) {
        tag = `${writtenMs}`.replace(/\D/g, "").replace(/\d/g, (at) => "klmnopqrst"[+at]!);
      }
      lastLetter = letter;
      text += `ERROR ${WORDS[letter]} ${tag} ${tag} at ${writtenMs}\n`;
      machine.files.set(LOG_PATH, text);
    }
    return realPath(path);
  };
  const runShell = machine.runShell.bind(machine);
  machine.runShell = (command, options) => {
    if (options.environment["GOSSIPCHECK_COMMAND"] !== "lag") return runShell(command, options);
    const value = { p: 0, w: 10, f: 60 }[letterOf("disk")] + Math.floor(nowMs() / 1_000) % 10;
    return Promise.resolve({
      end: { type: "exited", code: 0 },
      output: `${value}\n`,
      droppedBytes: 0,
      errors: { output: `${options.environment["GOSSIPCHECK_COMMAND_ID"]}\n`, droppedBytes: 0 },
    });
  };
}
