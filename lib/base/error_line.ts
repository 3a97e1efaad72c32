/**
 * Finds the line in a command's output that explains why the command has failed.
 * @module
 */

const ERROR_WORDS =
  /(?<!\b(?:0|no) )(?:error|fail|fatal|emerg|crit|panic|denied|refused|invalid|cannot|can't|could not|unable|not found|no such|timed out)/i;
/** The bounds keep a long line without letters from taking quadratic time. */
const HARMLESS =
  /^\W{0,16}(?:\S{1,255}: )?\W{0,16}(?:warn|warning|notice|note|info|hint|debug)\b|^\s|^\+/i;
const PROGRESS = /^(?:check|connect|load|runn|start|test|wait)ing\b|\.\.\.$/i;

/**
 * Returns the first line that names an error, or else the first line that is not a progress message. The
 * outputs are searched in order. Warnings, shell traces and indented lines are used only if there is no other
 * line. The result is empty if there is no output.
 *
 * For example, `findErrorLine("Warning: old syntax\n", "checking\nreplica is behind\n")` returns "replica is
 * behind".
 */
export function findErrorLine(...outputs: readonly string[]): string {
  const all = outputs.flatMap((text) => text.trim().split(/[\r\n]+/)).filter(Boolean);
  const telling = all.filter((line) => !HARMLESS.test(line));
  const line = all.find(namesError) ??
    telling.find((line) => !PROGRESS.test(line)) ?? telling.at(-1) ?? all[0];
  return line?.trim() ?? "";
}

/** Whether a line names an error, and is not a warning, a shell trace or an indented line. */
export function namesError(line: string): boolean {
  return ERROR_WORDS.test(line) && !HARMLESS.test(line);
}
