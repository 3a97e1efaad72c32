/**
 * The pending updates of dnf and yum.
 * @module
 */
import type { ProbeContext } from "../../check_type.ts";
import { ask, captures, listFiles, repositoryOf, type UpdateManager } from "./manager.ts";

/** Where dnf 4, dnf 5 and yum keep their lists. */
const CACHES = ["/var/cache/dnf", "/var/cache/libdnf5", "/var/cache/yum"];

/** The directory of a repository: dnf's has a hash after the id. */
const REPOSITORY_ID =
  /^\/var\/cache\/(?:\w+\/+([^/]+)-[0-9a-f]{16}\/repodata|yum\/+(?:[^/]+\/){2}([^/]+))\//;

/** Options that show the updates of excluded and locked packages too. */
const WITH_HELD = ["--setopt=disable_excludes=all,*", "--disableplugin=versionlock"];

/** dnf or its predecessor yum, of Red Hat and Fedora. */
export function dnf(name: "dnf" | "yum"): UpdateManager {
  const run = async (args: readonly string[], context: ProbeContext) => {
    // check-update exits with 100 if there are updates.
    const script = `${name} -q -C "$@"; status=$?; [ $status = 100 ] || exit $status`;
    return await ask(name, script, args, context);
  };
  const updates = async (args: readonly string[], context: ProbeContext) =>
    captures(await run(["check-update", ...args], context), /^([^\s:]+)\.\w+(?: |$)/gm);
  const only = (repositories: readonly { readonly name: string }[]) => [
    "--disablerepo=*",
    ...repositories.map((each) => `--enablerepo=${each.name}`),
    // Otherwise a damaged list is skipped without a message.
    "--setopt=*.skip_if_unavailable=0",
  ];
  return {
    name,
    async repositories(context) {
      const [list, files] = await Promise.all([
        run(["repolist"], context),
        listFiles(CACHES, context),
      ]);
      const idOf = (path: string) => REPOSITORY_ID.exec(path)?.slice(1).join("");
      // Plugins print before the header. yum marks an id with ! or *, and appends the architecture.
      const [, table = ""] = list.split(/^repo id .*/m);
      return captures(table, /^(?!repolist:)[!*]?([^\s/]+)/gm)
        .map((id) => repositoryOf(id, files.filter(({ path }) => idOf(path) === id)));
    },
    pending: (repositories, context) => updates(only(repositories), context),
    security: (repositories, context) =>
      updates(["--security", ...WITH_HELD, ...only(repositories)], context),
  };
}
