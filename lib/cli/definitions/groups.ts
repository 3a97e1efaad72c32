/**
 * The commands of `gcheck`, by group. To add one, add its definition to a group, its code to
 * `../commands/`, and a row to `../command_code.ts`.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { findCommandSynonym, suggestCommand } from "../synonyms.ts";
import { ACCESS_COMMANDS } from "./access.ts";
import { BATCH_COMMANDS } from "./batches.ts";
import { CHECK_FILE_COMMANDS } from "./check_files.ts";
import { CLUSTER_COMMANDS } from "./cluster.ts";
import type { Commands, Merged } from "./command.ts";
import { DEPLOY_COMMANDS } from "./deploy.ts";
import { SECRET_COMMANDS } from "./secrets.ts";
import { WATCH_COMMANDS } from "./watching.ts";

const CHANGING = {
  ...DEPLOY_COMMANDS,
  ...BATCH_COMMANDS,
  ...SECRET_COMMANDS,
  ...CHECK_FILE_COMMANDS,
};
const MANAGING = { ...CLUSTER_COMMANDS, ...ACCESS_COMMANDS };

/** The groups by their headings in help. */
export const COMMAND_GROUPS: Readonly<Record<string, Commands>> = {
  "Change servers, and write checks": CHANGING,
  "Monitor servers": WATCH_COMMANDS,
  "Manage the cluster, and get help": MANAGING,
};

/** All commands, each with the exact types of its flags. */
const DEFINITIONS = { ...CHANGING, ...WATCH_COMMANDS, ...MANAGING };

/** The same commands, for a lookup by any string. */
export const COMMANDS: Commands = DEFINITIONS;

/** The name of a command. */
export type CommandName = keyof typeof DEFINITIONS;

/** The flags of a command, or those of any of several commands. */
export type DefinedFlags<Name extends CommandName = CommandName> = Merged<
  typeof DEFINITIONS[Name]["flags"]
>;

/** The name of the command that has this name or alias; undefined if there is none. */
export function findCommand(word: string): string | undefined {
  return Object.keys(COMMANDS).find((name) =>
    name === word || COMMANDS[name]!.aliases?.includes(word)
  );
}

/** The commands that have a subcommand of this name. For `rollback`, these are `secret` and `schedule`. */
export function commandsWithStep(word: string): string[] {
  return Object.keys(COMMANDS).filter((name) => Object.hasOwn(COMMANDS[name]!.steps ?? {}, word));
}

/** As `findCommand`, but raises `UsageError` if there is none. */
export function readCommand(word: string | undefined): string {
  const found = findCommand(word ?? "");
  if (found !== undefined) return found;
  const expected = '"gcheck help" lists the commands';
  if (word === undefined) throw new UsageError(`no command given: ${expected}`);
  const helps = commandsWithStep(word).map((name) => `"gcheck help ${name}"`).join(" or ");
  const hint = findCommandSynonym(word) ??
    (helps === "" ? undefined : `it is a subcommand; see ${helps}`) ??
    suggestCommand(word, Object.keys(COMMANDS)) ?? expected;
  throw new UsageError(`unknown command ${JSON.stringify(word)}: ${hint}`);
}

/** Whether a command uses a flag. */
export function takesFlag(command: string, name: keyof DefinedFlags): boolean {
  return Object.hasOwn(COMMANDS[command]!.flags, name);
}
