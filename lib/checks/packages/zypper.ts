/**
 * The queries of the package manager zypper. Its changes are in `zypper_changes.ts`.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, type ProgramOutput, runScript } from "../probes/programs.ts";
import { listFiles, repositoryOf } from "./lists.ts";
import { captures, inScope, type PackageManager, readHolds, type Repository } from "./manager.ts";
import { listKernels, REMOVABLE, SYSTEM_PACKAGES } from "./rpm.ts";
import { isExcluded } from "./exclusion.ts";
import { UNNEEDED, ZYPPER_CHANGES } from "./zypper_changes.ts";
import { HELD } from "./zypper_locks.ts";

const ZYPPER_SCRIPT = 'zypper --xmlout --non-interactive --no-refresh "$@"';
/** A patch conflicts with the old versions of its packages: `openssl.x86_64 < 3.1-2`. */
const PATCHES_SCRIPT = 'zypper --non-interactive --no-refresh info --conflicts --type patch "$@"';
const ZYPPER_CACHE = "/var/cache/zypp/raw";
/** Exit codes of zypper(8) that are no errors: done, no repository is defined, and nothing found. */
const ZYPPER_SUCCESS = [0, 6, 104];
/** The exit code if another process has zypper's lock, and how long one attempt waits for it. */
const ZYPPER_LOCKED = 7;
const LOCK_ATTEMPT_MS = 3_000;
/** States of a patch that is not applied; a locked one is unwanted. */
const MISSING_PATCH = ["needed", "unwanted"];

/** zypper, of SUSE. Its security updates are patches, not packages. */
export const ZYPPER: PackageManager = {
  name: "zypper",

  async repositories(context) {
    const [all, files] = await Promise.all([
      zypperElements("repo", ["repos"], context),
      listFiles([ZYPPER_CACHE], context),
    ]);
    return all.filter(({ enabled }) => enabled === "1").map(({ alias = "" }) => {
      const directory = `${ZYPPER_CACHE}/${alias.replaceAll("/", "_")}/`;
      return repositoryOf(alias, files.filter(({ path }) => path.startsWith(directory)));
    });
  },

  async pending({ repositories }, context) {
    return listUpdateNames(
      await zypperElements("update", ["list-updates", ...zypperOnly(repositories)], context),
    );
  },

  async versions({ repositories }, context) {
    const args = ["list-updates", ...zypperOnly(repositories)];
    return new Map(
      (await zypperElements("update", args, context)).map((
        { name = "", edition, "edition-old": old = "" },
      ) => [name, `${old} -> ${edition}`.trim()]),
    );
  },

  async security(scope, context) {
    // With XML output, zypper ignores --category.
    const args = ["list-patches", "--all", ...zypperOnly(scope.repositories)];
    const missing = listUpdateNames((await zypperElements("update", args, context))
      .filter(({ category, status = "" }) =>
        category === "security" && MISSING_PATCH.includes(status)
      ));
    if (scope.exclude.length === 0 || missing.length === 0) return missing;
    const updates = ["list-updates", "--all", ...zypperOnly(scope.repositories)];
    const excluded = listUpdateNames(await zypperElements("update", updates, context))
      .filter((name) => isExcluded(name, scope.exclude));
    const infos = await askZypper(PATCHES_SCRIPT, [
      ...zypperOnly(scope.repositories),
      ...missing,
    ], context);
    const blocked = infos.split(/^(?=Name *:)/m).filter((info) =>
      captures(info, /\s(\S+?)(?:\.\w+)? < \S+$/gm).some((name) => excluded.includes(name))
    ).flatMap((info) => captures(info, /^Name *: (\S+)/g));
    return missing.filter((name) => !blocked.includes(name));
  },

  async unneeded(scope, context) {
    const script = `${UNNEEDED} ${REMOVABLE} unneeded >"$work/all" && removable <"$work/all"`;
    return nonBlankLines(await askZypper(...inScope(script, scope), context));
  },

  async offersSystem(repositories, context) {
    const args = [
      "search",
      "--details",
      "--provides",
      "--match-exact",
      ...zypperOnly(repositories),
    ];
    return (await zypperElements("solvable", [...args, ...SYSTEM_PACKAGES], context))
      .some(({ repository = "" }) => !repository.startsWith("(System"));
  },

  kernels: { list: listKernels, advice: '"zypper purge-kernels" removes the old ones' },
  changes: ZYPPER_CHANGES,
  holds: async (context) => readHolds("zypper", await queryZypper(`${HELD} held`, [], context)),
};

type Attributes = Readonly<Record<string, string>>;

/**
 * Runs a script that queries zypper. Even a query takes zypper's lock, so checks that run side by side must wait
 * for each other. This waits for about half of the check's timeout, in short attempts, because zypper's own
 * pauses grow. Rejects with `HostError` if the lock stays taken.
 */
export async function queryZypper(
  script: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<ProgramOutput> {
  const waiting = `export ZYPP_LOCK_TIMEOUT=${LOCK_ATTEMPT_MS / 1_000}; ${script}`;
  let leftMs = (context.timeoutMs ?? CHECK_TIMEOUT_MS) / 2;
  while (true) {
    const output = await runScript(waiting, args, context);
    if (output.code !== ZYPPER_LOCKED) return output;
    leftMs -= LOCK_ATTEMPT_MS;
    if (leftMs <= 0) throw makeQueryError(output);
  }
}

/** The stdout of a query. Rejects with `HostError` unless it exits with 0. */
async function askZypper(...query: Parameters<typeof queryZypper>): Promise<string> {
  const output = await queryZypper(...query);
  if (output.code !== 0) throw makeQueryError(output);
  return output.stdout;
}

function makeQueryError(output: ProgramOutput): Error {
  const stderr = /<message type="error">(.*?)(?:<|$)/m.exec(output.stdout)?.[1] ?? output.stderr;
  return programError("zypper cannot list the pending updates", { ...output, stderr });
}

/** Runs zypper and returns the attributes of the elements with this tag. */
async function zypperElements(
  tag: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<Attributes[]> {
  const output = await queryZypper(ZYPPER_SCRIPT, args, context);
  if (!ZYPPER_SUCCESS.includes(output.code)) throw makeQueryError(output);
  return Array.from(
    output.stdout.matchAll(new RegExp(`<${tag} [^>]*>`, "g")),
    ([element]) =>
      Object.fromEntries(
        Array.from(element.matchAll(/([\w-]+)="([^"]*)"/g), (found) => found.slice(1)),
      ),
  );
}

/** Limits zypper to the repositories that have an index, since it would download a missing one. */
function zypperOnly(repositories: readonly Repository[]): string[] {
  return repositories.map(({ name }) => `--repo=${name}`);
}

function listUpdateNames(updates: readonly Attributes[]): string[] {
  return [...new Set(updates.map(({ name = "" }) => name))];
}
