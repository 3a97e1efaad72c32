/**
 * Puts the cause of an outcome first, for people.
 * @module
 */

/** The reason of a command that has ended with an unexpected status, and has written why. */
const COMMAND_REASON =
  /^((?:last known: |flapping: )*)("(?:[^"\\]|\\.)*"): status is (\d+) \((.+)\), expected 0$/s;

/** How dash, bash and BusyBox begin their own errors in the shell that runs a command. */
const SHELL_PREFIX = /^gossipcheck-action: (?:(?:line )?\d+: |eval: ){0,3}/gm;

/** An output in which the errors of the shell begin with `sh:`, and do not show how it was started. */
export function withPlainShellName(output: string): string {
  return output.replace(SHELL_PREFIX, "sh: ");
}

/**
 * The cause in a reason, and what only says where it comes from. A command's own words are the cause:
 * `"lag.sh": status is 1 (340 s behind), expected 0` has the source `exit 1 of "lag.sh"`.
 */
export function splitReason(reason: string): { readonly cause: string; readonly source?: string } {
  const [, marks, command, status, line] = COMMAND_REASON.exec(reason) ?? [];
  if (line === undefined) return { cause: reason };
  return { cause: marks + withPlainShellName(line), source: `exit ${status} of ${command}` };
}

/** A reason with its cause first: `340 s behind (exit 1 of "lag.sh")`. */
export function withCauseFirst(reason: string): string {
  const { cause, source } = splitReason(reason);
  return source === undefined ? cause : `${cause} (${source})`;
}
