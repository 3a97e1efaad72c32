/**
 * The definition of a command of `gcheck`. Parsing, help, completion, the manual page, the reference
 * and the permissions of the process follow from it, and so does the type of the settings. Its code
 * is in `../commands/`, and `../command_table.ts` loads it.
 *
 * @example
 * ```ts ignore
 * cancel: defineCommand({
 *   brief: "stop a batch",
 *   summary: "stop a batch on every node",
 *   details: "ID is the id of a batch, or a unique prefix of that id.",
 *   exitCodes: { 0: "The cancellation is being sent.", 4: NO_DAEMON },
 *   examples: ["cancel 01JG"],
 *   argument: "ID",
 *   completes: "batches",
 *   flags: {
 *     wait: { field: "waits", on: true, meaning: "Return when all members have stopped." },
 *     ...shared("sign", "v"),
 *     ...ASKING,
 *     timeout: { ...ASKING.timeout, meaning: "How long to wait for the members." },
 *   },
 * }),
 * ```
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { Flag, FlagTable, SettingsOf } from "../../config/flag_table.ts";
import type { CommandText } from "../../config/help.ts";
import type { RolloutOptions } from "../../model/progress.ts";
import { reportFormat } from "../../status/formats/registry.ts";
import type { NameKind } from "../completion/name_kinds.ts";
import { adviseWithout, suggestStep } from "../synonyms.ts";
import type { ExitCodes } from "./exit_codes.ts";

/** Flags of `gcheck` by name, in the order of help. */
export type ClientFlagTable = Readonly<
  Record<
    string,
    Flag & {
      /** Whether commands that do not use the flag ignore it, so that a shell alias can include it. */
      readonly ignoredElsewhere?: true;
    }
  >
>;

/** One table with the flags of a union of tables. */
export type Merged<Tables> = {
  readonly [Name in Tables extends unknown ? keyof Tables : never]: Tables extends
    { readonly [_ in Name]: infer F extends Flag } ? F : never;
};

/** A parsed command line of a command with these flags. */
export interface TypedLine<Flags extends FlagTable = FlagTable> {
  /** The name of the command. */
  readonly name: string;
  /** The arguments after it; the first one is its step, if it has steps. */
  readonly args: readonly string[];
  readonly given: Pick<ReadonlySet<keyof Flags>, "has">;
  readonly settings: SettingsOf<Flags>;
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
  /** As for a command. */
  readonly onClusters?: Command["onClusters"];
  /** Its flags beyond those of the command. Steps that do not name one of them refuse it. */
  readonly flags?: ClientFlagTable;
}

/** A command of `gcheck`. */
export interface Command extends CommandText {
  /** For the overview of `gcheck help`: at most 24 characters. */
  readonly brief: string;
  /** The description for `gcheck help COMMAND` and for the reference, in the markup of `config/help.ts`. */
  readonly details: string;
  readonly exitCodes?: ExitCodes;
  /** Command lines after `gcheck`: at least one, and one for each step. */
  readonly examples: readonly string[];
  /** Other names that are accepted. */
  readonly aliases?: readonly string[];
  /** The most arguments, a step included. With `Infinity` they become `words` of the settings. */
  readonly maxArguments: number;
  /** What Tab offers for its argument. */
  readonly completes?: NameKind | "files";
  readonly steps?: Readonly<Record<string, Step>>;
  /** In the order of its help. Flags of the same name in two commands must fill the same field. */
  readonly flags: ClientFlagTable;
  /** Set if its arguments are another program's command line, at which the flags of `gcheck` end. */
  readonly takesCommandLine?: true;
  /** Replaces the error that quotes an argument too many, if that may be a secret. */
  readonly argumentRefusal?: string;
  /** Set if its batch is always a roll-out, by default of one member at a time. */
  readonly rollout?: Pick<RolloutOptions, "reboots" | "patches">;
  /** Set if `-max-failures`, `-healthy` and `-drain` describe a schedule, and no roll-out. */
  readonly describesSchedule?: true;
  /** Set if it has stages also without `-batch-size`, and watches them for `-stage-delay`. */
  readonly hasDefaultStages?: true;
  /** Set if `-cluster` may select several. A question goes on without one whose files cannot be read. */
  readonly onClusters?: "question" | "change";
  /** Set if, without a target, it acts on the member that `gcheck` asks. */
  readonly defaultsToOwnNode?: true;
  /** Set if it has `-output csv`, although it has no report on checks. */
  readonly hasRows?: true;
  /** Whether it starts processes and writes files; otherwise it gives up these permissions. */
  readonly permissions?: { readonly processes?: true; readonly files?: true };
  /** Raises `UsageError` if the flags and arguments do not go together. The step is valid. */
  readonly validate?: (line: TypedLine) => void;
}

/** Commands by name, in the order of help. */
export type Commands = Readonly<Record<string, Command>>;

/** The flags of a command and of all its steps. */
type AllFlags<Flags, Steps> = Merged<
  Flags | Extract<Steps[keyof Steps], { readonly flags: unknown }>["flags"]
>;

/** A command as it is written: `flags` lacks those of its steps. */
interface Definition<Flags, Steps>
  extends Omit<Command, "maxArguments" | "flags" | "steps" | "validate"> {
  readonly maxArguments?: number;
  readonly flags: Flags;
  readonly steps?: Steps;
  readonly validate?: (line: TypedLine<AllFlags<Flags, Steps>>) => void;
}

/** Completes a definition: steps add to the placeholder of the argument, and to the flags. */
export function defineCommand<
  const Flags extends ClientFlagTable,
  const Steps extends Readonly<Record<string, Step>> = Record<never, never>,
>(
  definition: Definition<Flags, Steps>,
): Omit<Command, "flags"> & { readonly flags: AllFlags<Flags, Steps> };
export function defineCommand(command: Omit<Command, "maxArguments">): Command {
  const { steps, argument, flags } = command;
  if (steps === undefined) return { maxArguments: argument === undefined ? 0 : 1, ...command };
  return {
    maxArguments: 2,
    ...command,
    argument: `${Object.keys(steps).join("|")} ${argument ?? ""}`.trim(),
    flags: { ...flagsOfSteps(steps), ...flags },
  };
}

/** Raises `UsageError` unless the line names a step, with that step's argument and flags. */
export function checkStep(
  steps: Readonly<Record<string, Step>>,
  { name, args: [word = "", argument], given }: TypedLine,
): void {
  if (!Object.hasOwn(steps, word)) {
    const what = word
      ? `unknown subcommand ${JSON.stringify(word)}`
      : `command ${name} needs a subcommand`;
    const names = Object.keys(steps);
    throw new UsageError(
      `${what}: ${suggestStep(name, word, names) ?? `expected ${names.join(", ")}`}`,
    );
  }
  const { needs, mayHaveArgument, instead, flags = {} } = steps[word]!;
  const step = `${name} ${word}`;
  if (needs && !argument) throw new UsageError(`${step} needs ${needs}`);
  if (!needs && !mayHaveArgument && argument !== undefined) {
    const hint = instead ? `: use "${instead}"` : "";
    throw new UsageError(`unexpected argument ${JSON.stringify(argument)} after ${step}${hint}`);
  }
  const unused = Object.keys(flagsOfSteps(steps)).find((flag) =>
    given.has(flag) && !(flag in flags)
  );
  if (unused) {
    throw new UsageError(
      `flag -${unused} does not apply to ${step}: ${adviseWithout(unused, name)}`,
    );
  }
}

/** The flags that only some steps of a command take. */
export function flagsOfSteps(steps: Readonly<Record<string, Step>>): ClientFlagTable {
  return Object.assign({}, ...Object.values(steps).map(({ flags }) => flags));
}

/** Raises `UsageError` without `-file`. */
export function requireChecks(
  { name, given }: { readonly name: string; readonly given: Pick<ReadonlySet<"file">, "has"> },
): void {
  if (given.has("file")) return;
  throw new UsageError(`command ${name} needs checks: give -file FILE, or -file - for stdin`);
}

/** Raises `UsageError` with the remedy if `-quiet` or the format needs a report on checks. */
export function refuseReportFlags(
  { output, quiet }: { readonly output: string; readonly quiet?: boolean },
  remedy: string,
): void {
  if (reportFormat(output).isGeneral && !quiet) return;
  const flag = quiet ? "-quiet" : `-output ${output}`;
  throw new UsageError(`flag ${flag} needs the results of checks: ${remedy}`);
}

/** Raises `UsageError` if `-diff` is given with a format that has no place for differences. */
export function requireTextForDiff(
  { settings: { showsFiles, output } }: {
    readonly settings: { readonly output: string; readonly showsFiles?: boolean };
  },
): void {
  if (!showsFiles || output === "text") return;
  throw new UsageError(`flag -diff cannot be used with -output ${output}: leave one out`);
}
