/**
 * Finds the line that explains a failure in what a command has written.
 * @module
 */

const ERROR_WORDS =
  /(?<!\b(?:0|no) )(?:error|fail|fatal|emerg|crit|panic|denied|refused|invalid|cannot|can't|could not|unable|not found|no such|timed out)/i;
/** The bounds keep a long line without letters from taking quadratic time. */
const HARMLESS =
  /^\W{0,16}(?:\S{1,255}: )?\W{0,16}(?:warn|warning|notice|note|info|hint|debug)\b|^\s|^\+/i;
const PROGRESS = /^(?:check|connect|load|runn|start|test|wait)ing\b|\.\.\.$/i;

/**
 * The first line that names an error, or else the first one that reports no progress; earlier outputs
 * come before later ones.
 * Warnings, the traces of a shell and indented lines count only if there is no other line. Empty if
 * nothing was written.
 *
 *     findErrorLine("Warning: old syntax\n", "checking\nreplica is behind\n"); // "replica is behind"
 */
export function findErrorLine(...outputs: readonly string[]): string {
  const all = outputs.flatMap((text) => text.trim().split(/[\r\n]+/)).filter(Boolean);
  const telling = all.filter((line) => !HARMLESS.test(line));
  const line = all.find(namesError) ??
    telling.find((line) => !PROGRESS.test(line)) ?? telling.at(-1) ?? all[0];
  return line?.trim() ?? "";
}

/** Whether a line names an error, and is no warning, trace or indented line. */
export function namesError(line: string): boolean {
  return ERROR_WORDS.test(line) && !HARMLESS.test(line);
}
