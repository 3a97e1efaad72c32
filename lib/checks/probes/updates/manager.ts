/**
 * The interface of the programs that install updates, and what their implementations share.
 * @module
 */
import type { ProbeContext } from "../../check_type.ts";
import { linesOf, programError, runScript } from "../programs.ts";

/** An enabled repository of packages. */
export interface Repository {
  readonly name: string;
  /** Time since its list of packages was refreshed; `undefined` if the host has no list of it. */
  readonly ageMs: number | undefined;
  /** Whether it marks updates as security updates, or might if the host had its list. */
  readonly hasSecurity: boolean;
}

/** A program that installs updates. All methods reject with `HostError`. */
export interface UpdateManager {
  readonly name: string;
  /** The repositories that the manager uses. */
  repositories(context: ProbeContext): Promise<readonly Repository[]>;
  /** The packages that an upgrade from these repositories, which have lists, would replace. */
  pending(repositories: readonly Repository[], context: ProbeContext): Promise<readonly string[]>;
  /** The packages that lack a security fix, even if they are held; absent if it cannot know. */
  security?(repositories: readonly Repository[], context: ProbeContext): Promise<readonly string[]>;
}

/** Runs a script and returns its stdout. Rejects with `HostError` unless it exits with 0. */
export async function ask(
  manager: string,
  script: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<string> {
  const output = await runScript(script, args, context);
  if (output.code === 0) return output.stdout;
  throw programError(`${manager} cannot list the pending updates`, output);
}

/** The first group of each match of a global expression, without repetitions. */
export function captures(text: string, expression: RegExp): string[] {
  return [...new Set(Array.from(text.matchAll(expression), ([, first = ""]) => first))];
}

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
  if (output.code !== 0) throw programError("the lists of packages cannot be read", output);
  const [now, ...lines] = linesOf(output.stdout);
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
