/**
 * Finds the line that explains a failure in what a command has written.
 * @module
 */

const ERROR_WORDS =
  /(?<!\b(?:0|no) )(?:error|fail|fatal|emerg|crit|panic|denied|refused|invalid|cannot|can't|could not|unable|not found|no such|timed out)/i;
const HARMLESS = /^\W*(?:\S+: )?\W*(?:warn|warning|notice|note|info|hint|debug)\b|^\s|^\+/i;

/**
 * The first line that names an error, or else the last one; earlier outputs come before later ones.
 * Warnings, the traces of a shell and indented lines count only if there is no other line. Empty if
 * nothing was written.
 *
 *     findErrorLine("Warning: old syntax\n", "checking\nreplica is behind\n"); // "replica is behind"
 */
export function findErrorLine(...outputs: readonly string[]): string {
  const all = outputs.map((text) => text.split(/[\r\n]+/).filter((line) => line.trim() !== ""));
  const telling = all.map((lines) => lines.filter((line) => !HARMLESS.test(line)));
  const line = telling.flat().find((line) => ERROR_WORDS.test(line)) ??
    [...telling, ...all].find((lines) => lines.length > 0)?.at(-1);
  return line?.trim() ?? "";
}
