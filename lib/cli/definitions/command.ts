/**
 * The definition of a command of `gcheck`. Parsing, help, completion, the manual page, the reference
 * and the permissions of the process follow from it, and so does the type of the settings. Its code
 * is in `../commands/`, and `../command_code.ts` joins the two. That code takes a
 * `ContextOf<"cancel">`, whose settings have only the common fields and those of its own flags.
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
 *     wait: {
 *       field: "waits",
 *       brief: "wait for the members",
 *       on: true, // The flag takes no value, and sets its field to this.
 *       meaning: "Return when all members have stopped.",
 *     },
 *     ...shared("sign", "v"),
 *     ...ASKING,
 *     timeout: { ...ASKING.timeout, meaning: "How long to wait for the members." },
 *   },
 * }),
 * ```
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { Flag, FlagTable, SettingsOf } from "../../base/flags/flag_table.ts";
import type { CommandText } from "../../base/flags/help.ts";
import type { RolloutOptions } from "../../model/progress.ts";
import { reportFormat } from "../../model/views/formats/registry.ts";
import type { NameKind } from "../completion/name_kinds.ts";
import { adviseWithout, suggestStep } from "../synonyms.ts";
import type { ExitCodes } from "./exit_codes.ts";

/** Flags of `gcheck` by name, in the order of help. */
export type ClientFlagTable = Readonly<
  Record<
    string,
    Flag & {
      /** What the flag does, in the few words that fit one line of `gcheck help COMMAND`. */
      readonly brief: string;
      /** Whether commands that do not use the flag ignore it, so that a shell alias can include it. */
      readonly ignoredElsewhere?: true;
    }
  >
>;

/** Merges a union of flag tables into one table type that has all their flags. */
export type Merged<Tables> = { readonly [Name in FlagNames<Tables>]: FlagNamed<Tables, Name> };

/** The names in any table of a union. A plain `keyof` would give only the names that all tables have. */
type FlagNames<Tables> = Tables extends unknown ? keyof Tables : never;

/** The flag of this name, from those tables of a union that have it. */
type FlagNamed<Tables, Name extends PropertyKey> = Tables extends
  { readonly [_ in Name]: infer Found extends Flag } ? Found : never;

/** A parsed command line of a command with these flags. */
export interface TypedLine<Flags extends FlagTable = FlagTable> {
  /** The name of the command. */
  readonly name: string;
  /** The arguments after the command. If the command has subcommands, the first is the subcommand. */
  readonly args: readonly string[];
  readonly given: Pick<ReadonlySet<keyof Flags>, "has">;
  readonly settings: SettingsOf<Flags>;
}

/** A subcommand, such as `add` of `schedule`. The code calls subcommands "steps". */
export interface Step {
  /** Describes its required argument for an error message, such as `the NAME of a schedule`. */
  readonly needs?: string;
  /** Whether it takes an optional argument. */
  readonly mayHaveArgument?: true;
  /** The hint for a user who gives an argument although the subcommand takes none. */
  readonly instead?: string;
  /** What Tab offers for its argument. */
  readonly completes?: NameKind;
  /** Overrides `onClusters` of the command. */
  readonly onClusters?: Command["onClusters"];
  /** Flags in addition to the command's flags. A subcommand that does not list such a flag rejects it. */
  readonly flags?: ClientFlagTable;
}

/** A command of `gcheck`. */
export interface Command extends CommandText {
  /** For the overview of `gcheck help`: at most 24 characters. */
  readonly brief: string;
  /** The description for `gcheck help COMMAND` and for the reference, in the markup of `base/flags/help.ts`. */
  readonly details: string;
  readonly exitCodes?: ExitCodes;
  /** Example command lines, without the word `gcheck`. There is at least one, and one for each subcommand. */
  readonly examples: readonly string[];
  /** Other names that are accepted. */
  readonly aliases?: readonly string[];
  /**
   * The maximum number of arguments, including the subcommand. With `Infinity`, they become
   * `settings.words`.
   */
  readonly maxArguments: number;
  /** What Tab offers for its argument. */
  readonly completes?: NameKind | "files";
  readonly steps?: Readonly<Record<string, Step>>;
  /**
   * Its flags, in the order of help. Flags that have the same name in two commands must fill the same
   * field.
   */
  readonly flags: ClientFlagTable;
  /** Set if its arguments are another program's command line. The flags of `gcheck` end where that begins. */
  readonly takesCommandLine?: true;
  /** A flag that can take the place of its required argument. */
  readonly argumentFlag?: string;
  /** The error for an extra argument, if that argument may be a secret. The usual error would quote it. */
  readonly argumentRefusal?: string;
  /** Set if its batch is always a roll-out, by default of one member at a time. */
  readonly rollout?: Pick<RolloutOptions, "reboots" | "patches">;
  /**
   * Set if `-max-failures`, `-healthy` and `-drain` are settings of a schedule, not of a batch's roll-out.
   */
  readonly describesSchedule?: true;
  /** Set if its stages are those of a deployment. `-stage-delay` is then how long it watches a stage. */
  readonly watchesStages?: true;
  /**
   * Set if `-cluster` may select several clusters. A `question` (a read-only command) continues if the
   * files of one cluster cannot be read. A `change` does not.
   */
  readonly onClusters?: "question" | "change";
  /** Set if, without a target, it applies to the member that `gcheck` is connected to. */
  readonly defaultsToOwnNode?: true;
  /** Set if it has `-output csv`, although it has no report on checks. */
  readonly hasRows?: true;
  /** Set if SIGTERM interrupts it as Control-C does, so that the log of a cancelled pipeline says how to go on. */
  readonly advisesOnSigterm?: true;
  /** Whether it starts processes and writes files; otherwise it gives up these permissions. */
  readonly permissions?: { readonly processes?: true; readonly files?: true };
  /**
   * Raises `UsageError` for an invalid combination of flags and arguments. The subcommand is already
   * checked.
   */
  readonly validate?: (line: TypedLine) => void;
}

/** Commands by name, in the order of help. */
export type Commands = Readonly<Record<string, Command>>;

/** The flags of a command and of all its steps. */
type AllFlags<Flags, Steps> = Merged<
  Flags | Extract<Steps[keyof Steps], { readonly flags: unknown }>["flags"]
>;

/** The input of `defineCommand`. Here `flags` does not yet include the flags of the subcommands. */
interface Definition<Flags, Steps>
  extends Omit<Command, "maxArguments" | "flags" | "steps" | "validate"> {
  readonly maxArguments?: number;
  readonly flags: Flags;
  readonly steps?: Steps;
  readonly validate?: (line: TypedLine<AllFlags<Flags, Steps>>) => void;
}

/** Builds a command from its definition. Adds the subcommands to its usage, and their flags to its flags. */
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

/** Raises `UsageError` if the subcommand is missing or unknown, or has the wrong argument or flags. */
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
  const [misplaced] =
    Object.entries(flagsOfSteps(steps)).find(([flag, { ignoredElsewhere }]) =>
      given.has(flag) && !(flag in flags) && !ignoredElsewhere
    ) ?? [];
  if (misplaced) {
    throw new UsageError(
      `flag -${misplaced} does not apply to ${step}: ${adviseWithout(misplaced, name)}`,
    );
  }
}

/** The flags that only some subcommands of a command take. */
export function flagsOfSteps(steps: Readonly<Record<string, Step>>): ClientFlagTable {
  return Object.assign({}, ...Object.values(steps).map(({ flags }) => flags));
}

/** Raises `UsageError` if `flag` is given without `needed`. */
export function checkNeededFlag<Name extends string>(
  given: { has(name: Name): boolean },
  flag: NoInfer<Name>,
  needed: NoInfer<Name>,
): void {
  if (!given.has(flag) || given.has(needed)) return;
  throw new UsageError(`flag -${flag} needs -${needed}: give both, or leave it out`);
}

/** Raises `UsageError` without `-file`. */
export function requireChecks(
  { name, given }: { readonly name: string; readonly given: Pick<ReadonlySet<"file">, "has"> },
): void {
  if (given.has("file")) return;
  throw new UsageError(`command ${name} needs checks: give -file FILE, or -file - for stdin`);
}

/**
 * For output that is not a report on checks: raises `UsageError`, ending in `remedy`, if `-quiet` or a
 * format such as JUnit was given.
 */
export function refuseReportFlags(
  { output, quiet }: { readonly output: string; readonly quiet?: boolean },
  remedy: string,
): void {
  if (reportFormat(output).isGeneral && !quiet) return;
  const flag = quiet ? "-quiet" : `-output ${output}`;
  throw new UsageError(`flag ${flag} needs the results of checks: ${remedy}`);
}

/** Raises `UsageError` if `-diff` is combined with a format other than text. */
export function requireTextForDiff(
  { settings: { showsFiles, output } }: {
    readonly settings: { readonly output: string; readonly showsFiles?: boolean };
  },
): void {
  if (!showsFiles || output === "text") return;
  throw new UsageError(`flag -diff cannot be used with -output ${output}: leave one out`);
}
