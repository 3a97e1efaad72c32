/**
 * Decides whether the single executable runs as `gossipcheckd` or as `gcheck`.
 * @module
 */

/** The only argument with which a daemon starts its own executable as the writer. */
export const SERVE_WRITES = "--serve-writes";
/** Starts a writer for a single order. Detached repairs use it. */
export const WRITE_FILES = "--write-files";

/** The programs of gossipcheck. */
export type Program = "gossipcheckd" | "gcheck";

/** The one argument with which a daemon starts its own program, to read small files for a fetch. */
export const READ_FILES = "--read-files";

const HELPER_MODES = [READ_FILES, SERVE_WRITES, WRITE_FILES] as const;

/** An argument with which a daemon starts its own program as a helper process. */
export type HelperMode = typeof HELPER_MODES[number];

/** Whether the first argument of the program selects a helper process. */
export function isHelperMode(argument: string | undefined): argument is HelperMode {
  return HELPER_MODES.some((mode) => mode === argument);
}

/**
 * Returns the program that `argv[0]` names, with or without a folder, and its arguments. If `argv[0]` is any
 * other name, the first argument `daemon` selects `gossipcheckd`.
 */
export function calledProgram(
  calledAs: string,
  args: readonly string[],
): { readonly program: Program; readonly args: readonly string[] } {
  if (isHelperMode(args[0])) return { program: "gossipcheckd", args };
  const name = calledAs.slice(calledAs.lastIndexOf("/") + 1);
  if (name === "gossipcheckd" || name === "gcheck") return { program: name, args };
  return args[0] === "daemon"
    ? { program: "gossipcheckd", args: args.slice(1) }
    : { program: "gcheck", args };
}
