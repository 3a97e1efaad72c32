/**
 * The pending updates of zypper.
 * @module
 */
import type { ProbeContext } from "../../check_type.ts";
import { programError, runScript } from "../programs.ts";
import { listFiles, type Repository, repositoryOf, type UpdateManager } from "./manager.ts";

const SCRIPT = 'zypper --xmlout --non-interactive --no-refresh "$@"';
const CACHE = "/var/cache/zypp/raw";
/** Exit statuses of zypper(8) that are no errors: done, and no repository is defined. */
const SUCCESS = [0, 6];
/** States of a patch that is not applied; a locked one is unwanted. */
const MISSING = ["needed", "unwanted"];

/** zypper, of SUSE. Its security updates are patches, not packages. */
export const ZYPPER: UpdateManager = {
  name: "zypper",

  async repositories(context) {
    const [all, files] = await Promise.all([
      elements("repo", ["repos"], context),
      listFiles([CACHE], context),
    ]);
    return all.filter(({ enabled }) => enabled === "1").map(({ alias = "" }) => {
      const directory = `${CACHE}/${alias.replaceAll("/", "_")}/`;
      return repositoryOf(alias, files.filter(({ path }) => path.startsWith(directory)));
    });
  },

  async pending(repositories, context) {
    return namesOf(await elements("update", ["list-updates", ...only(repositories)], context));
  },

  async security(repositories, context) {
    // With XML output, zypper ignores --category.
    const args = ["list-patches", "--all", ...only(repositories)];
    const patches = await elements("update", args, context);
    return namesOf(
      patches.filter(({ category, status = "" }) =>
        category === "security" && MISSING.includes(status)
      ),
    );
  },
};

type Attributes = Readonly<Record<string, string>>;

/** Runs zypper and returns the attributes of the elements with this tag. */
async function elements(
  tag: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<Attributes[]> {
  const output = await runScript(SCRIPT, args, context);
  if (!SUCCESS.includes(output.code)) {
    const stderr = /<message type="error">(.*?)(?:<|$)/m.exec(output.stdout)?.[1] ?? output.stderr;
    throw programError("zypper cannot list the pending updates", { ...output, stderr });
  }
  return Array.from(
    output.stdout.matchAll(new RegExp(`<${tag} [^>]*>`, "g")),
    ([element]) =>
      Object.fromEntries(
        Array.from(element.matchAll(/([\w-]+)="([^"]*)"/g), (found) => found.slice(1)),
      ),
  );
}

/** Limits zypper to repositories with lists: it would download a missing list. */
function only(repositories: readonly Repository[]): string[] {
  return repositories.map(({ name }) => `--repo=${name}`);
}

function namesOf(updates: readonly Attributes[]): string[] {
  return [...new Set(updates.map(({ name = "" }) => name))];
}
