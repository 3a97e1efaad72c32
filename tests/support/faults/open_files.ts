/**
 * Starts programs with few file descriptors.
 * @module
 */
import type { CommandLine } from "../process.ts";

/** Returns how to change a command line so that the program starts with these limits on open files. */
export function withOpenFiles(
  { soft, hard }: { readonly soft: number; readonly hard: number },
): (line: CommandLine) => CommandLine {
  const script = `ulimit -Sn ${soft} && ulimit -Hn ${hard} && exec "$0" "$@"`;
  return (line) => ({
    ...line,
    program: "/bin/sh",
    args: ["-c", script, line.program, ...line.args],
  });
}
