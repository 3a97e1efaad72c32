/**
 * Finds file names that are not UTF-8. Deno cannot open such a file, and its directory listing either omits
 * the name (2.6.8) or replaces some of its bytes (2.9.6). A shell script therefore does the search.
 * @module
 */
import { HostError } from "./errors.ts";
import { compileExclusions } from "./path_patterns.ts";
import { printable } from "./printable.ts";
import { utf8Length } from "./utf8.ts";

/** The bytes of one character, in octal (RFC 3629, section 4). */
const CHARACTER = String.raw`[\001-\177]|[\302-\337]T|\340[\240-\277]T|[\341-\354\356\357]TT|` +
  String.raw`\355[\200-\237]T|\360[\220-\277]TT|[\361-\363]TTT|\364[\200-\217]TT`;

/** Prints a line for each such path. In its arguments, backslashes and line feeds are escaped. */
const SCRIPT = String.raw`command -v tr >/dev/null || exit 127
for folder; do
  case $folder in *\\*) folder=$(printf '%b/' "$folder"); folder=${"${folder%/}"} ;; esac
  printf '%s\0' "$folder"/*[!\ -~]* "$folder"/.*[!\ -~]*
done | tr '\n\000' '?\n' |
  grep -avE "$(printf '^(${CHARACTER.replaceAll("T", String.raw`[\200-\277]`)})*$')"`;

/** Half of Linux's limit for one argument. An inspection receives all its arguments joined into one. */
const ARGUMENTS_MAX_BYTES = 64 * 1024;

/** Runs a script of `/bin/sh` in the C locale, as `Host.inspect` does. */
export type Inspect = (
  script: string,
  args: readonly string[],
) => Promise<{ readonly code: number; readonly output: string }>;

/**
 * Lists the paths of non-UTF-8 names directly in `folders`, which must be absolute. In the result, U+FFFD
 * replaces invalid bytes, and `?` replaces a line feed. Rejects with `HostError`.
 */
export async function findUndecodablePaths(
  folders: Iterable<string>,
  inspect: Inspect,
): Promise<string[]> {
  const groups: string[][] = [];
  let room = 0;
  for (const folder of folders) {
    const argument = folder.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
    const bytes = utf8Length(argument) + 1;
    if (bytes > room) {
      groups.push([]);
      room = ARGUMENTS_MAX_BYTES;
    }
    groups.at(-1)!.push(argument);
    room -= bytes;
  }
  const found: string[][] = [];
  for (const group of groups) {
    const { code, output } = await inspect(SCRIPT, group);
    if (code > 1) {
      throw new HostError(`cannot look for names that are not UTF-8: tr or grep exited ${code}`);
    }
    found.push(output.split("\n").filter(Boolean));
  }
  return found.flat();
}

/** The error message for a path whose name is not UTF-8. */
export function describeUndecodable(path: string): string {
  const slash = path.lastIndexOf("/");
  const folder = path.slice(0, slash) || "/";
  const name = path.slice(slash + 1);
  return printable(`${folder} contains a name that is not UTF-8 ("${name}"): rename or exclude it`);
}

/** The folders that a walk has listed. */
export interface ListedTree {
  readonly top: string;
  /** Absolute paths: `top`, and folders below it. */
  readonly folders: readonly string[];
  readonly exclude: readonly string[];
}

/** Rejects with `HostError` if one of the folders contains a non-UTF-8 name that is not excluded. */
export async function requireDecodableNames(
  { top, folders, exclude }: ListedTree,
  inspect: Inspect,
): Promise<void> {
  const paths = await findUndecodablePaths(folders, inspect);
  const isExcluded = compileExclusions(exclude);
  const path = paths.find((path) => !isExcluded(path.slice(top.length + 1)));
  if (path !== undefined) throw new HostError(describeUndecodable(path));
}
