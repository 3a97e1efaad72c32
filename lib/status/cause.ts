/**
 * Puts the cause of an outcome first, for people.
 * @module
 */

/** The reason of a command that has ended with an unexpected status, and has written why. */
const COMMAND_REASON =
  /^((?:last known: |flapping: )*)("(?:[^"\\]|\\.)*"): status is (\d+) \((.+)\), expected 0$/s;

/**
 * The cause in a reason, and what only says where it comes from. A command's own words are the cause:
 * `"lag.sh": status is 1 (340 s behind), expected 0` has the source `exit 1 of "lag.sh"`.
 */
export function splitReason(reason: string): { readonly cause: string; readonly source?: string } {
  const [, marks, command, status, line] = COMMAND_REASON.exec(reason) ?? [];
  if (line === undefined) return { cause: reason };
  return { cause: marks + line, source: `exit ${status} of ${command}` };
}

/** A reason with its cause first: `340 s behind (exit 1 of "lag.sh")`. */
export function withCauseFirst(reason: string): string {
  const { cause, source } = splitReason(reason);
  return source === undefined ? cause : `${cause} (${source})`;
}
