/**
 * The commands of `gcheck`, by group. To add one, add its definition to a group, and its code to
 * `commands/`.
 * @module
 */
import { EXIT_STATUS, UsageError } from "../base/errors.ts";
import { inFlag } from "../base/flag_errors.ts";
import { nearWord } from "../base/near_word.ts";
import { mustCompile } from "../model/target.ts";
import { CLIENT_FLAGS, type ClientFlagTable, type FlagName, KEYGEN_FLAGS } from "./client_flags.ts";
import type { CommandContext } from "./commands/context.ts";
import { Interrupted } from "./commands/interrupted.ts";
import { ACCESS_COMMANDS } from "./definitions/access.ts";
import { BATCH_COMMANDS } from "./definitions/batches.ts";
import { CHECK_FILE_COMMANDS } from "./definitions/check_files.ts";
import { CLUSTER_COMMANDS } from "./definitions/cluster.ts";
import type { Commands } from "./definitions/command.ts";
import { WATCH_COMMANDS } from "./definitions/watching.ts";

/** The groups by their headings in help. */
export const COMMAND_GROUPS: Readonly<Record<string, Commands>> = {
  "Act on the members": BATCH_COMMANDS,
  "Watch them": WATCH_COMMANDS,
  "Write checks, without a daemon": CHECK_FILE_COMMANDS,
  "Manage the cluster, and get help": { ...CLUSTER_COMMANDS, ...ACCESS_COMMANDS },
};

/** All commands by name. */
export const COMMANDS: Commands = Object.assign({}, ...Object.values(COMMAND_GROUPS));

/** The name of the command that has this name or alias; undefined if there is none. */
export function findCommand(word: string): string | undefined {
  return Object.keys(COMMANDS).find((name) =>
    name === word || COMMANDS[name]!.aliases?.includes(word)
  );
}

/** The commands that have a step of this name, as `schedule` has `rollback`. */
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
  if (helps !== "") {
    throw new UsageError(`unknown command "${word}": it is a step of a command; see ${helps}`);
  }
  const nearest = nearWord(word, Object.keys(COMMANDS));
  const hint = nearest === undefined ? expected : `the nearest known one is ${nearest}`;
  throw new UsageError(`unknown command ${JSON.stringify(word)}: ${hint}`);
}

/** The flags that a command uses, in the order of its help. */
export function flagsOf(command: string): ClientFlagTable {
  const table = command === "keygen" ? KEYGEN_FLAGS : CLIENT_FLAGS;
  return Object.fromEntries(COMMANDS[command]!.flags.map((name) => [name, table[name]]));
}

/** Whether a command uses a flag. */
export function takesFlag(command: string, name: FlagName): boolean {
  return COMMANDS[command]!.flags.includes(name);
}

/** Runs the command that the settings name. Returns the exit status; raises `GossipcheckError`. */
export async function runCommand(context: CommandContext): Promise<number> {
  const { command, target } = context.settings;
  inFlag("-target", () => mustCompile(target));
  try {
    return await COMMANDS[command]!.run!(context);
  } catch (error) {
    const isUnsigned = error instanceof Error && error.message.includes("it is not signed by ");
    if (isUnsigned && takesFlag(command, "sign")) error.message += ": give -sign KEYFILE";
    if (!(error instanceof Interrupted)) throw error;
    if (error.message !== "") context.printError(`gcheck: ${error.message}\n`);
    return EXIT_STATUS.interrupted;
  }
}
