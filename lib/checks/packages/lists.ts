/**
 * Reads the age of the package index, and whether a repository marks security updates.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, runScript } from "../probes/programs.ts";
import type { Repository } from "./manager.ts";

/** An index that is older than this does not prove that no update is pending. */
export const LIST_MAX_AGE_MS = 7 * 86_400_000;

/** A file of the package index. */
export interface ListFile {
  readonly path: string;
  readonly ageMs: number;
  /** Whether it is the index of a repository that marks security updates. */
  readonly hasSecurity: boolean;
}

/**
 * Prints the current time, and then a line for each file below the arguments. It uses the ctime, because some
 * managers set the mtime to the server's. apt names security archives in their Release files; rpm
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

/** Describes the repository that has these index files. Its age is the age of the newest file. */
export function repositoryOf(name: string, files: readonly ListFile[]): Repository {
  if (files.length === 0) return { name, ageMs: undefined, hasSecurity: true };
  const ageMs = Math.min(...files.map((file) => file.ageMs));
  return { name, ageMs, hasSecurity: files.some((file) => file.hasSecurity) };
}
