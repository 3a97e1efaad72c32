/**
 * The command lines of both programs: an executable that a variable names (`GOSSIPCHECKD`,
 * `GCHECK`), else Deno with the bundle in the folder that `GOSSIPCHECK_BUNDLE` names, else Deno with
 * the sources. The bundle starts in half of the processor time.
 * @module
 */
import { fromFileUrl, join } from "@std/path";
import { engineFlags } from "../../scripts/build/engine_flags.ts";
import type { CommandLine } from "./process.ts";

/** The folder of the project. */
export const PROJECT: string = fromFileUrl(new URL("../../", import.meta.url));

const PROGRAMS = {
  gossipcheckd: { main: "main", variable: "GOSSIPCHECKD" },
  gcheck: { main: "cli", variable: "GCHECK" },
} as const;

/** One of the two programs. */
export type Program = keyof typeof PROGRAMS;

/** The command line of a program, under its permission set. */
export function commandOf(program: Program, args: readonly string[]): CommandLine {
  const executable = Deno.env.get(PROGRAMS[program].variable) ?? "";
  const common = { directory: PROJECT, environment: { NO_COLOR: "1" } };
  if (executable !== "") return { program: Deno.realPathSync(executable), args, ...common };
  const run = ["run", "--quiet", ...engineFlags(), `-P=${program}`, moduleOf(program)];
  return { program: Deno.execPath(), args: [...run, ...args], ...common };
}

/** Whether Deno runs this program in a command line. */
export function runs(line: CommandLine, program: Program): boolean {
  return line.args.includes(moduleOf(program));
}

/** The same command line, with another working directory than the folder of the project. */
export function elsewhere(line: CommandLine, directory: string): CommandLine {
  if (line.args[0] !== "run") return { ...line, directory };
  const args = withModules(line.args, (program) => join(PROJECT, moduleOf(program)));
  return { ...line, args: ["run", `--config=${PROJECT}deno.json`, ...args.slice(1)], directory };
}

/** The same command line with the sources of a copy of the project. */
export function fromSources(line: CommandLine, directory: string): CommandLine {
  return { ...line, directory, args: withModules(line.args, sourceOf) };
}

/** The module that Deno runs; its path is relative to the project. */
function moduleOf(program: Program): string {
  const bundle = Deno.env.get("GOSSIPCHECK_BUNDLE") ?? "";
  return bundle === "" ? sourceOf(program) : join(bundle, `${program}.js`);
}

function sourceOf(program: Program): string {
  return `${PROGRAMS[program].main}.ts`;
}

function withModules(args: readonly string[], module: (program: Program) => string): string[] {
  const names = new Map(
    (["gossipcheckd", "gcheck"] as const).map((program) => [moduleOf(program), module(program)]),
  );
  return args.map((word) => names.get(word) ?? word);
}
