/**
 * Reads the age and the kind of the lists of packages that a package manager has downloaded.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, runScript } from "../probes/programs.ts";
import type { Repository } from "./manager.ts";

/** An older list does not prove that no update is pending. */
export const LIST_MAX_AGE_MS = 7 * 86_400_000;

/** A file in which a manager keeps a list of packages. */
export interface ListFile {
  readonly path: string;
  readonly ageMs: number;
  /** Whether it is the index of a repository that marks security updates. */
  readonly hasSecurity: boolean;
}

/**
 * Prints the time, then a line for each file below the arguments. Some managers give a list the
 * server's mtime, but all renew its ctime. apt names security archives in their Release files; rpm's
 * repositories list advisories in repomd.xml.
 */
const FILES_SCRIPT = `
  date +%s
  files() { find "$directory/" '(' -name packages -o -name partial ')' -prune -o ! -type d "$@"; }
  for directory; do
    [ -d "$directory" ] || continue
    files -exec stat -c '%Z %n' {} + || exit
    files '(' -name '*Release' -o -name repomd.xml ')' \\
      -exec grep -liE '^(Suite|Codename|Label):.*security|type="updateinfo"' {} +
  done
  exit 0
`;

/** The files below some directories, other than downloads. Rejects with `HostError`. */
export async function listFiles(
  directories: readonly string[],
  context: ProbeContext,
): Promise<ListFile[]> {
  const output = await runScript(FILES_SCRIPT, directories, context);
  if (output.code !== 0) throw programError("the package index cannot be read", output);
  const [now, ...lines] = nonBlankLines(output.stdout);
  const withSecurity = new Set(lines.filter((line) => line.startsWith("/")));
  return lines.flatMap((line) => {
    const [, changed, path] = /^(\d+) (.*)/.exec(line) ?? [];
    if (path === undefined) return [];
    const ageMs = 1_000 * Math.max(0, Number(now) - Number(changed));
    return [{ path, ageMs, hasSecurity: withSecurity.has(path) }];
  });
}

/** The repository whose lists are these files. It is as old as the newest of them. */
export function repositoryOf(name: string, files: readonly ListFile[]): Repository {
  if (files.length === 0) return { name, ageMs: undefined, hasSecurity: true };
  const ageMs = Math.min(...files.map((file) => file.ageMs));
  return { name, ageMs, hasSecurity: files.some((file) => file.hasSecurity) };
}
