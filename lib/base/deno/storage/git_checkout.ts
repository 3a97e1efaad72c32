/**
 * Finds a file's place in its git checkout.
 * @module
 */
import { basename, dirname, relative, resolve } from "@std/path";
import { HostError } from "../../errors.ts";
import { runHelper } from "../host/helper.ts";
import { isWithin } from "../../paths.ts";

/** git reads only a checkout of this user, of the one who has called sudo, or in `safe.directory`. It writes nothing. */
const SCRIPT = `export GIT_OPTIONAL_LOCKS=0; cd "$1" || exit
git rev-parse --show-toplevel --show-prefix --short HEAD || exit
git cat-file -e "HEAD:./$2" 2>/dev/null || echo untracked
git -c core.fsmonitor= status --porcelain --untracked-files=no | head -n 1
printf '\\0'
git -c core.fsmonitor= ls-files -z --full-name --recurse-submodules -- :/`;
/** The variables by which git finds its user and the configuration. Others may select another repository. */
const GIT_VARIABLE = /^(?:SUDO_UID|HOME|XDG_CONFIG_HOME|GIT_CONFIG_\w+)$/;
/** Enough for the names of a million files. */
const OUTPUT_MAX_BYTES = 128 * 1024 * 1024;

/** The other files from which the checks were made. */
export interface UsedFiles {
  /** Roles, variables, templates and small sources, as they were named. */
  readonly read?: readonly string[];
  /** The files of artifacts, by their real paths. */
  readonly listed?: readonly string[];
}

/**
 * The path within the checkout, and the commit. Outside one, or without git, the absolute path. The commit is
 * dirty if a tracked file has changed, or if a used file of the checkout is not tracked.
 */
export async function locateFile(
  typed: string,
  { read = [], listed = [] }: UsedFiles = {},
  environment: Readonly<Record<string, string | undefined>> = {},
): Promise<{ path: string; commit?: string }> {
  if (typed === "-") return { path: "stdin" };
  const path = resolve(typed);
  const variables = Object.entries(environment).filter(([name]) => GIT_VARIABLE.test(name)).map((
    [name, value = ""],
  ) => [name, value]);
  try {
    const { code, stdout } = await runHelper(SCRIPT, {
      args: [dirname(path), basename(path)],
      variables: Object.fromEntries(variables),
      outputLimitBytes: OUTPUT_MAX_BYTES,
    });
    const [head = "", ...names] = new TextDecoder().decode(stdout).split("\0");
    const [top = "", prefix, commit = "", changed] = head.split("\n");
    if (code !== 0 || !/^[0-9a-f]+$/.test(commit)) return { path };
    const tracked = new Set(names);
    const isUntracked = (file: string) => isWithin(file, top) && !tracked.has(relative(top, file));
    const isDirty = changed || [...read.flatMap(findRealPath), ...listed].some(isUntracked);
    return { path: prefix + basename(path), commit: isDirty ? `${commit}-dirty` : commit };
  } catch (error) {
    if (error instanceof HostError) return { path };
    throw error;
  }
}

/** Empty for what is not a file of any checkout, such as stdin or a pipe. */
function findRealPath(path: string): string[] {
  try {
    return [Deno.realPathSync(path)];
  } catch {
    return [];
  }
}
