/**
 * Removes what Deno adds to its own environment. On a host without Node.js, `deno run` puts a directory with a
 * stand-in for `node` on the PATH, which checks and actions must not find.
 * @module
 */

/** That directory is in Deno's cache, which may be anywhere. */
const STAND_IN_DIRECTORY = /\/node_compat_bin$/;

/** A value of PATH without that directory; `undefined` if the host has set none. */
export function restorePath(path: string | undefined): string | undefined {
  const directories = path?.split(":").filter((each) => !STAND_IN_DIRECTORY.test(each));
  return directories?.length ? directories.join(":") : undefined;
}

/** The variables as they were before Deno started. */
export function restoreEnvironment(
  { PATH, DENO_NODE_SHIM_ACTIVE: _, ...others }: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const path = restorePath(PATH);
  return path === undefined ? others : { ...others, PATH: path };
}
