/**
 * Which of the two programs the executable `gossipcheck` is called as.
 * @module
 */

/** The one argument with which a daemon starts its own program as the writer. */
export const WRITE_FILES = "--write-files";
/** That of a daemon of 0.5.0, whose program may have been upgraded. */
export const WRITE_FOLDER = "--write-folder";

/** The programs of gossipcheck. */
export type Program = "gossipcheckd" | "gcheck";

/** The one argument with which a daemon starts its own program, to read small files for a fetch. */
export const READ_FILES = "--read-files";

/**
 * The program that the first word of a command line (`argv[0]`) names, with or without its folder,
 * and its arguments. By another name, the first argument `daemon` selects `gossipcheckd`.
 */
export function calledProgram(
  calledAs: string,
  args: readonly string[],
): { readonly program: Program; readonly args: readonly string[] } {
  if (args[0] === READ_FILES) return { program: "gossipcheckd", args };
  const name = calledAs.slice(calledAs.lastIndexOf("/") + 1);
  if (args[0] === WRITE_FILES || args[0] === WRITE_FOLDER) return { program: "gossipcheckd", args };
  if (name === "gossipcheckd" || name === "gcheck") return { program: name, args };
  return args[0] === "daemon"
    ? { program: "gossipcheckd", args: args.slice(1) }
    : { program: "gcheck", args };
}
