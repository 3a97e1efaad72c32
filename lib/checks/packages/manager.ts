/**
 * The interface of a package manager, which `updates`, `package` and `gcheck patch` share. Queries are
 * methods. Changes are shell functions, because they must keep running if the daemon stops; `script.ts`
 * combines them into one program.
 *
 * Invariants:
 * - Queries use the host's existing package index and change nothing. Only `hiddenUpdates` uses the network.
 * - Every change goes through `PACKAGE_SCRIPT`, which waits for the lock and never asks a question.
 * - An installation or a removal is resolved first, and refused if it would downgrade a package or remove one
 *   that no check names. A dry run uses the same resolver.
 * - Configuration files that the administrator has edited are kept, except by `purge`.
 * - `exclude` is applied through options and temporary files, never through holds that could be left behind.
 * - Only a check with the field `hold` changes the hold of a package.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, type ProgramOutput, runScript } from "../probes/programs.ts";

/** An enabled repository of packages. */
export interface Repository {
  readonly name: string;
  /** Time since its index was refreshed; `undefined` if the host has no index of it. */
  readonly ageMs: number | undefined;
  /** Whether it marks security updates. Assumed to be true if the host has no index of it. */
  readonly hasSecurity: boolean;
}

/** The repositories and packages that a query covers. */
export interface UpdateScope {
  /** The repositories to query. The host has an index of each. */
  readonly repositories: readonly Repository[];
  /** The names of the repositories that did not answer the last refresh. */
  readonly unavailable: readonly string[];
  /** Patterns of the packages that must not be changed. The result of a query may still include them. */
  readonly exclude: readonly string[];
}

/** A program that installs packages. All methods reject with `HostError`. */
export interface PackageManager {
  readonly name: string;
  /** The repositories that the manager uses. */
  repositories(context: ProbeContext): Promise<readonly Repository[]>;
  /** The packages that an upgrade would replace. */
  pending(scope: UpdateScope, context: ProbeContext): Promise<readonly string[]>;
  /** By pending package, `OLD -> NEW`, or `-> NEW` if the manager does not print the installed version. */
  versions?(scope: UpdateScope, context: ProbeContext): Promise<ReadonlyMap<string, string>>;
  /** The packages that lack a security fix, even if they are held; absent if it cannot know. */
  security?(scope: UpdateScope, context: ProbeContext): Promise<readonly string[]>;
  /** Names the pins that keep some of these packages from being upgraded, each in a few words. */
  describePins?(names: readonly string[], context: ProbeContext): Promise<readonly string[]>;
  /** What an installation has left unfinished, each in a few words; absent if it cannot know. */
  unfinished?(context: ProbeContext): Promise<readonly string[]>;
  /** The packages that the operation `autoremove` would remove; absent without `changes`. */
  unneeded?(scope: UpdateScope, context: ProbeContext): Promise<readonly string[]>;
  /** The lines of the shell function `held`; absent without `changes`. */
  holds?(context: ProbeContext): Promise<readonly string[]>;
  /** Lists the installed kernels, and says how to remove the old ones; absent without `changes`. */
  readonly kernels?: {
    list(context: ProbeContext): Promise<readonly string[]>;
    readonly advice: string;
  };
  /** Whether one of these repositories belongs to the distribution itself. Only dnf and zypper need this. */
  offersSystem?(repositories: readonly Repository[], context: ProbeContext): Promise<boolean>;
  /**
   * Describes updates that the package index does not show, and what to do; `undefined` if there are none.
   */
  hiddenUpdates?(context: ProbeContext): Promise<string | undefined>;
  /**
   * Defines a shell function for each of these; absent if gossipcheck changes nothing with this manager.
   * They run programs by `step`, and read `$work`, `$exclude` and `$unavailable` (see `SCOPE`).
   * It also sets `$proxy_setting` to the place where the manager is given a proxy.
   *
   * - `refresh`: renews all lists.
   * - `find_unavailable`: after a failed `refresh`, renews what it can and prints the other repositories.
   *   A further line may give the cause (`CHANGED_RELEASE`).
   * - `finish`: finishes an interrupted installation, as far as it can.
   * - `upgrade`, and `upgrade_security NAME…` with the answer of `security`. They remove no package of `$keep`.
   * - `resolve`: writes to `$work/plan` what `transact` would do, as `install|downgrade|remove NAME
   *   ARCHITECTURE VERSION`. It ends with `refuse_with` (see `RESOLVER`) if there is no solution.
   *   Both leave out the packages of `$omitted`, if the manager can.
   * - `dependents`: prints the packages that need one of `$removals`.
   * - `transact`: installs `$installs`, removes `$removals`, and purges `$purges`, which are among them.
   * - `mark NAME…`: marks packages as manually installed.
   * - `held`: prints each package that is on hold, followed by a version if the hold names one.
   * - `hold NAME…` and `unhold NAME…`. `ignore_holds NAME…` acts like `unhold`, but only for this script.
   * - `hold_missing NAME…`: `hold` for packages that are not installed. `$work/holds` has the earlier holds.
   * - `can_hold`: refuses if the manager lacks a plugin for that.
   * - `autoremove`: removes the packages of `unneeded`.
   * - `installed`: prints the name and version of each package.
   */
  readonly changes?: string;
}

/**
 * Shell commands that make the folder `$work`, and turn off the expansion of patterns: `$exclude` has
 * some, separated by blanks. `$unavailable` has a repository in each line.
 */
export const SCOPE = `
  work=$(mktemp -d) || exit
  trap 'rm -rf "$work"' EXIT
  trap 'exit 143' HUP INT TERM
  set -f
`;

/** A script that has the variables of `SCOPE`, and its first arguments. */
export function inScope(
  script: string,
  { exclude, unavailable }: UpdateScope,
): readonly [script: string, args: readonly string[]] {
  // An argument must be one line that is not empty.
  return [
    `exclude=\${1#=} unavailable=$(printf %s "\${2#=}" | tr '\\t' '\\n'); shift 2; ${SCOPE} ${script}`,
    [`=${exclude.join(" ")}`, `=${unavailable.join("\t")}`],
  ];
}

/** The temporary file in which apt builds its cache. `apt-get update` removes those of other processes. */
const APT_CACHE_DRAFT = /pkgcache\.bin\.\w/;
const QUERY_ATTEMPTS = 3;

/** Like `runScript`, but repeats a query of apt that a concurrent refresh of the index has made fail. */
export async function runQuery(
  script: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<ProgramOutput> {
  for (let attempt = 1;; attempt++) {
    const output = await runScript(script, args, context);
    const hasLostCache = output.code !== 0 && APT_CACHE_DRAFT.test(output.stderr);
    if (!hasLostCache || attempt === QUERY_ATTEMPTS) return output;
  }
}

/** Runs a script and returns its stdout. Rejects with `HostError` unless it exits with 0. */
export async function ask(
  manager: string,
  script: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<string> {
  const output = await runQuery(script, args, context);
  if (output.code === 0) return output.stdout;
  throw programError(`${manager} cannot list the pending updates`, output);
}

/** The lines that the shell function `held` has printed. Raises `HostError` if it has failed. */
export function readHolds(manager: string, output: ProgramOutput): string[] {
  if (output.code === 0) return nonBlankLines(output.stdout);
  throw programError(`${manager} cannot list the packages on hold`, output);
}

/** The first group of each match of a global expression, without repetitions. */
export function captures(text: string, expression: RegExp): string[] {
  return [...new Set(Array.from(text.matchAll(expression), ([, first = ""]) => first))];
}
