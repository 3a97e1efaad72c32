/**
 * The definition of a command of `gcheck`. Parsing, help, completion, the manual page, the reference
 * and the permissions of the process follow from it.
 *
 * @example
 * ```ts ignore
 * cancel: defineCommand({
 *   brief: "stop a batch",
 *   summary: "stop a batch on every node",
 *   details: "Exit status: …",
 *   examples: ["cancel 01JG"],
 *   argument: "ID",
 *   completes: "batches",
 *   flags: ASKING,
 *   run: async (context) => (await import("../commands/cancel.ts")).cancel(context),
 * }),
 * ```
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { CommandText } from "../../config/help.ts";
import { reportFormat } from "../../status/formats/registry.ts";
import type { ClientFlagSettings, FlagName } from "../client_flags.ts";
import type { CommandContext } from "../commands/context.ts";
import type { NameKind } from "../completion/cluster_names.ts";

/** A parsed command line. */
export interface TypedLine {
  /** The name of the command. */
  readonly name: string;
  /** The arguments after it; the first one is its step, if it has steps. */
  readonly args: readonly string[];
  readonly given: ReadonlySet<FlagName>;
  readonly settings: ClientFlagSettings;
}

/** A subcommand, such as `add` of `schedule`. */
export interface Step {
  /** Its required argument, as an error names it: `the NAME of a schedule`. */
  readonly needs?: string;
  /** Whether it takes an optional argument. */
  readonly mayHaveArgument?: true;
  /** What to type in place of an argument that it does not take. */
  readonly instead?: string;
  /** What Tab offers for its argument. */
  readonly completes?: NameKind;
  /** Its flags beyond those of the command. Steps that do not name one of them refuse it. */
  readonly flags?: readonly FlagName[];
}

/** A command of `gcheck`. */
export interface Command extends CommandText {
  /** For the overview of `gcheck help`: at most 24 characters. */
  readonly brief: string;
  /** The rest of `gcheck help COMMAND`. */
  readonly details: string;
  /** Command lines after `gcheck`: at least one, and one for each step. */
  readonly examples: readonly string[];
  /** Other names that are accepted. */
  readonly aliases?: readonly string[];
  /** The most arguments, a step included. With `Infinity` they become `words` of the settings. */
  readonly maxArguments: number;
  /** What Tab offers for its argument. */
  readonly completes?: NameKind | "files";
  readonly steps?: Readonly<Record<string, Step>>;
  /** In the order of its help. */
  readonly flags: readonly FlagName[];
  /** Whether it starts processes and writes files; otherwise it gives up these permissions. */
  readonly permissions?: { readonly processes?: true; readonly files?: true };
  /** Raises `UsageError` if the flags and arguments do not go together. The step is valid. */
  readonly validate?: (line: TypedLine) => void;
  /** Loads its code, runs it and returns the exit status. Absent for `help` and `version`. */
  readonly run?: (context: CommandContext) => Promise<number>;
}

/** Commands by name, in the order of help. */
export type Commands = Readonly<Record<string, Command>>;

/** Completes a definition: steps add to the placeholder of the argument, and to the flags. */
export function defineCommand(
  command: Omit<Command, "maxArguments"> & Partial<Pick<Command, "maxArguments">>,
): Command {
  const { steps, argument, flags } = command;
  if (steps === undefined) return { maxArguments: argument === undefined ? 0 : 1, ...command };
  return {
    maxArguments: 2,
    ...command,
    argument: `${Object.keys(steps).join("|")} ${argument ?? ""}`.trim(),
    flags: [...new Set([...flagsOfSteps(steps), ...flags])],
  };
}

/** Raises `UsageError` unless the line names a step, with that step's argument and flags. */
export function checkStep(
  steps: Readonly<Record<string, Step>>,
  { name, args: [word = "", argument], given }: TypedLine,
): void {
  if (!Object.hasOwn(steps, word)) {
    const what = word ? `unknown step ${JSON.stringify(word)}` : `command ${name} needs a step`;
    throw new UsageError(`${what}: expected ${Object.keys(steps).join(", ")}`);
  }
  const { needs, mayHaveArgument, instead, flags = [] } = steps[word]!;
  const step = `${name} ${word}`;
  if (needs && !argument) throw new UsageError(`${step} needs ${needs}`);
  if (!needs && !mayHaveArgument && argument !== undefined) {
    const hint = instead ? `: use "${instead}"` : "";
    throw new UsageError(`unexpected argument ${JSON.stringify(argument)} after ${step}${hint}`);
  }
  const unused = flagsOfSteps(steps).find((flag) => given.has(flag) && !flags.includes(flag));
  if (unused) throw new UsageError(`flag -${unused} does not apply to ${step}: leave it out`);
}

/** The flags that only some steps of a command take. */
export function flagsOfSteps(steps: Readonly<Record<string, Step>>): FlagName[] {
  return Object.values(steps).flatMap(({ flags = [] }) => flags);
}

/** Raises `UsageError` without `-file`. */
export function requireChecks({ name, given }: TypedLine): void {
  if (given.has("file")) return;
  throw new UsageError(`command ${name} needs checks: give -file FILE, or -file - for stdin`);
}

/** Raises `UsageError` with the remedy if `-quiet` or the format needs a report on checks. */
export function refuseReportFlags({ output, quiet }: ClientFlagSettings, remedy: string): void {
  if (reportFormat(output).isGeneral && !quiet) return;
  const flag = quiet ? "-quiet" : `-output ${output}`;
  throw new UsageError(`flag ${flag} needs the results of checks: ${remedy}`);
}

/** The flags that select the format of the output. */
export const OUTPUT = ["output", "o"] as const;

/** The flags of every command that asks a daemon. */
export const ASKING = ["server", "cluster", "ca-file", "token-file", "timeout", ...OUTPUT] as const;

/** The flags of every command that reads check files. */
export const READING = ["file", "format", "var", "vars", "vars-inline"] as const;
