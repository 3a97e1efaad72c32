/**
 * The flags of all commands of `gcheck`, and the settings that they fill. A command line is parsed with
 * the flags of all commands, so that an error can say that a flag exists but does not apply. If commands
 * define a flag differently, the definition of the given command is used.
 * @module
 */
import type { FlagTable, SettingsOf } from "../base/flags/flag_table.ts";
import type { RolloutOptions } from "../model/progress.ts";
import type { Target } from "../model/target.ts";
import {
  type CommandName,
  COMMANDS,
  type DefinedFlags,
  findCommand,
} from "./definitions/groups.ts";
import { SHARED_FLAGS } from "./definitions/shared_flags.ts";
import type { ServerAddress } from "./flag_values.ts";

/**
 * All flags. A shared flag has its shared definition, and any other flag that of the first command with
 * it.
 */
export const CLIENT_FLAGS = gatherFlags() as
  & Omit<DefinedFlags, keyof typeof SHARED_FLAGS>
  & typeof SHARED_FLAGS;

/** The flags with which a line of a command is parsed. */
export function flagsFor(command: string | undefined): typeof CLIENT_FLAGS {
  return { ...CLIENT_FLAGS, ...command && COMMANDS[command]!.flags };
}

/**
 * Finds the command in a command line; undefined if there is none. Flags may come before the command, so
 * `readFirst` needs a flag table to know which flags take a value. It returns the first other argument.
 */
export function findCommandOfLine(
  readFirst: (flags: FlagTable) => string | undefined,
): string | undefined {
  const read = (flags: FlagTable) => findCommand(readFirst(flags) ?? "");
  const common: FlagTable = CLIENT_FLAGS;
  // For example, `-sign` is a switch for `keygen`, but takes a value in all other commands.
  const hasOwnSyntax = (name: string) =>
    Object.entries(COMMANDS[name]!.flags)
      .some(([flag, own]) => "value" in own !== "value" in common[flag]!);
  return Object.keys(COMMANDS).find((name) =>
    hasOwnSyntax(name) && read(flagsFor(name)) === name
  ) ??
    read(common);
}

function gatherFlags(): object {
  const own = new Map<string, unknown>();
  for (const { flags } of Object.values(COMMANDS)) {
    for (const name in flags) {
      if (!own.has(name) && !(name in SHARED_FLAGS)) own.set(name, flags[name]);
    }
  }
  return { ...Object.fromEntries(own), ...SHARED_FLAGS };
}

/** The fields that the flags of `gcheck` fill: each comes from an entry of `CLIENT_FLAGS`. */
export type ClientFlagSettings = SettingsOf<typeof CLIENT_FLAGS>;

/** The fields that are combined into `target` and `rollout`. */
export type CombinedField = "where" | "targetNodes" | "batchSize" | "maxFailures" | "stageDelayMs";

type SharedFlag = typeof SHARED_FLAGS[keyof typeof SHARED_FLAGS];

/** The fields of the flags that every command accepts. */
type CommonField = Extract<SharedFlag, { ignoredElsewhere: true }>["field"];

/** The settings that every command has: its arguments, its connection, its target and its output. */
export interface CommonSettings extends Pick<ClientFlagSettings, CommonField> {
  /** The canonical name of the command, even if an alias was typed. */
  readonly command: string;
  /** The first argument: the id of a batch, a name, or the subcommand. */
  readonly argument?: string;
  /** The argument of a subcommand, or the destination of `copy` or `fetch`. */
  readonly secondArgument?: string;
  /** For `run`: a shell command, or a program and its arguments. For `add`: a type and names. */
  readonly words?: readonly string[];
  /** True if `--` precedes the words: flags among them are then meant for their command. */
  readonly wordsAreVerbatim?: true;
  /** True if `-server` was given: it then wins over a variable and a cluster. */
  readonly namesServer?: true;
  /** True if `cluster` is the one of `gcheck connect`. */
  readonly isDefaultCluster?: true;
  /** `-ca-file` and `-token-file` as they were typed, for the commands that messages suggest. */
  readonly credentialFlags?: readonly string[];
  /** The daemons of the cluster's file, if it lists several; `server` is the first. */
  readonly servers?: readonly ServerAddress[];
  /** Whether -timeout was given: `gcheck` then waits for a busy daemon, and `results ID` for what is missing. */
  readonly waitsForMissing: boolean;
  /** The members that run the batch. */
  readonly target: Target;
}

/** All that the parser can fill. The code of a command sees only its part, `SettingsFor`. */
export interface ClientSettings
  extends CommonSettings, Omit<ClientFlagSettings, CombinedField | CommonField> {
  /** For a command that `describesSchedule`: `-max-failures`, if it was given. */
  readonly haltAfter?: number;
  /** For a command that `watchesStages`: `-stage-delay`, if it was given. */
  readonly watchMs?: number | undefined;
  /** Stages, and the failures that end the roll-out; absent if all members start at once. */
  readonly rollout?: RolloutOptions;
}

/** The settings of `-stage-delay` and `-canary-watch`, which exclude each other. */
export type WatchSetting = "watchMs" | "canaryWatchMs";

/** Those settings of the command line, or if it has neither, the `others`. */
export function chooseWatchSettings(
  given: Pick<ClientSettings, WatchSetting>,
  others: Pick<ClientSettings, WatchSetting>,
): Pick<ClientSettings, WatchSetting> {
  const { watchMs, canaryWatchMs } = (given.watchMs ?? given.canaryWatchMs) === undefined
    ? others
    : given;
  return { watchMs, canaryWatchMs };
}

/** The settings that the parser derives from a flag, by the name of the flag. */
interface DerivedFields {
  "batch-size": "rollout";
  "max-failures": "haltAfter";
  "stage-delay": "watchMs";
}

type FieldIn<Flags> = Flags extends FlagTable
  ? Flags[keyof Flags]["field"] | DerivedFields[keyof Flags & keyof DerivedFields]
  : never;

/** The names of the settings that the flags of a command fill, or those of any of several commands. */
export type CommandField<Name extends CommandName> =
  & FieldIn<DefinedFlags<Name>>
  & keyof ClientSettings;

/** For code that many commands share: the common settings, and `Field` if the command has its flag. */
export type SettingsWith<Field extends keyof ClientSettings> =
  & CommonSettings
  & Partial<Pick<ClientSettings, Field>>;

/** The settings of a command. With several names, a setting that only some of them have is optional. */
export type SettingsFor<Name extends CommandName> =
  & { readonly command: Name }
  & SettingsWith<CommandField<Name>>
  & (Name extends unknown ? Pick<ClientSettings, CommandField<Name>> : never);
