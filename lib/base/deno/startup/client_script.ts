/**
 * Chooses between the two bundled scripts of `gcheck`. Both are built from `cli.ts`, but the small one lacks the
 * check types and most commands (`scripts/build/small_client.ts`), and so starts faster.
 * @module
 */

/** The commands that the small script has. */
export const SMALL_CLIENT_COMMANDS: readonly string[] = [
  "deployments",
  "facts",
  "history",
  "keygen",
  "list-members",
  "results",
  "run",
  "status",
  "version",
];

/**
 * The name of the script for a command line and the value of `GOSSIPCHECK_CLUSTER`. It is the whole client
 * unless the small one is certain to be enough.
 */
export function chooseClientScript(
  args: readonly string[],
  clusterVariable?: string,
): "cli" | "small_cli" {
  // A command on several clusters verifies a token's permissions, which needs the check types.
  if (clusterVariable || args.some((word) => /^--?cluster\b/.test(word))) return "cli";
  return SMALL_CLIENT_COMMANDS.includes(findCommand(args)) ? "small_cli" : "cli";
}

/** Skips the leading flags whose end is known without the parser, and returns the next word. */
function findCommand([first = "", ...rest]: readonly string[]): string {
  if (/^--?\w[\w-]*=/.test(first)) return findCommand(rest);
  if (/^--?(server|token-file|ca-file)$/.test(first)) return findCommand(rest.slice(1));
  return first;
}
