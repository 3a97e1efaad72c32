/**
 * The command line of `gcheck`: its settings, the rules between its flags and commands, and its
 * help.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { nearWord } from "../base/near_word.ts";
import type { RolloutOptions } from "../model/progress.ts";
import type { Target } from "../model/target.ts";
import {
  CLIENT_FLAGS,
  type ClientFlagTable,
  flagsOf,
  KEYGEN_FLAGS,
  takesFlag,
} from "./client_flags.ts";
import { failureCount, rolloutOptions } from "./rollout_flags.ts";
import { type CommandName, COMMANDS, type WorkingCommand } from "./command_table.ts";
import {
  type CommandLine,
  firstArgument,
  parseFlags,
  type TextRequest,
} from "../config/command_line.ts";
import { reportFormat } from "../status/formats/registry.ts";
import { checkScheduleLine } from "./schedule_flags.ts";
import { checkTokenLine } from "./access/token_flags.ts";
import { checkSilenceLine } from "./silence_flags.ts";
import type { SettingsOf } from "../config/flag_table.ts";
import { commandHelp, type HelpRequest, programHelp, versionText } from "../config/help.ts";

/** The fields that the flags of `gcheck` fill: each comes from an entry of `CLIENT_FLAGS`. */
export type ClientFlagSettings = SettingsOf<typeof CLIENT_FLAGS>;

/** The fields that are combined into `target` and `rollout`. */
export type CombinedField = "where" | "targetNodes" | "batchSize" | "maxFailures" | "stageDelayMs";

/** The settings of `gcheck`: its command, its arguments and the values of its flags. */
export interface ClientSettings extends Omit<ClientFlagSettings, CombinedField> {
  readonly command: WorkingCommand;
  /** The id of a batch, or its start; for `keys`, the step. */
  readonly argument?: string;
  /** The fingerprint of a key. */
  readonly secondArgument?: string;
  /** For `run`: a shell command, or a program and its arguments. For `add`: a type and names. */
  readonly words?: readonly string[];
  /** True if `--` precedes the words: flags among them are then meant for their command. */
  readonly wordsAreVerbatim?: true;
  /** True if `-server` was given: it then wins over a variable and a cluster. */
  readonly namesServer?: true;
  /** Whether -timeout was given: `results ID` then waits for what is missing. */
  readonly waitsForMissing: boolean;
  /** For `schedule`: `-max-failures`, if it was given. */
  readonly haltAfter?: number;
  /** The members that run the batch. */
  readonly target: Target;
  /** Stages, and the failures that end the roll-out; absent if all members start at once. */
  readonly rollout?: RolloutOptions;
}

/** Parses the command line of `gcheck`. Raises `UsageError` that names the flag or argument. */
export function parseClientArguments(args: readonly string[]): ClientSettings | HelpRequest {
  const parsed = parseClientFlags(args);
  const [word, ...rest] = parsed.positional;
  if (parsed.request !== undefined) {
    return { help: parsed.request === "help" ? clientHelp(word) : versionText("gcheck") };
  }
  const command = readCommand(word);
  const { argument: expected, takesSecondArgument, takesWords, summary } = COMMANDS[command];
  const most = expected === undefined ? 0 : takesWords ? Infinity : takesSecondArgument ? 2 : 1;
  const [argument, secondArgument] = takesWords ? [] : rest.slice(0, most);
  const stray = rest[most];
  if (stray !== undefined) {
    throw new UsageError(`unexpected argument ${JSON.stringify(stray)} after ${command}`);
  }
  if (command === "version") return { help: versionText("gcheck") };
  if (command === "help") return { help: clientHelp(argument) };
  checkFlagsOf(command, { given: parsed.given, flags: CLIENT_FLAGS });
  checkCombinations(command, parsed);
  checkOutput(command, parsed.settings, rest);
  const hasScript = parsed.settings.scriptFile !== undefined;
  if (expected?.startsWith("[") === false && !hasScript && (rest[0] ?? "") === "") {
    throw new UsageError(`command ${command} needs ${expected}: ${summary}`);
  }
  return {
    command,
    ...(argument === undefined ? {} : { argument }),
    ...(secondArgument === undefined ? {} : { secondArgument }),
    ...(takesWords && { words: rest }),
    ...(takesWords && parsed.hasTerminator && { wordsAreVerbatim: true }),
    ...(command === "schedule" && parsed.given.has("max-failures") &&
      { haltAfter: failureCount(parsed.settings.maxFailures) }),
    ...(parsed.given.has("server") && { namesServer: true }),
    waitsForMissing: parsed.given.has("timeout"),
    ...combined(parsed.settings),
  };
}

/** `-sign` is a switch for `keygen` and takes a value elsewhere, so the command is read first. */
function parseClientFlags(args: readonly string[]): CommandLine<typeof CLIENT_FLAGS> | TextRequest {
  const isKeygen = firstArgument(args, KEYGEN_FLAGS) === "keygen";
  return isKeygen
    ? parseFlags(args, KEYGEN_FLAGS)
    : parseFlags(args, CLIENT_FLAGS, { verbatimAfter: "run" });
}

/** Raises `UsageError` if a flag was given that only other commands use. */
export function checkFlagsOf(
  command: WorkingCommand,
  { given, flags }: { readonly given: ReadonlySet<string>; readonly flags: ClientFlagTable },
): void {
  for (const [name, { commands, ignoredElsewhere = false }] of Object.entries(flags)) {
    if (ignoredElsewhere || !given.has(name) || commands.includes(command)) continue;
    throw new UsageError(`flag -${name} does not apply to ${command}: leave it out`);
  }
}

/** Raises `UsageError` if a flag lacks another one, or the command lacks a flag. */
function checkCombinations(
  command: WorkingCommand,
  { settings, given, positional }: CommandLine<typeof CLIENT_FLAGS>,
): void {
  if (command === "token") checkTokenLine(positional.slice(1), given);
  if (command === "silence") checkSilenceLine(positional.slice(1), given);
  if (command === "schedule") checkScheduleLine(positional.slice(1), given);
  else if (given.has("max-failures") && !given.has("batch-size")) {
    throw new UsageError("flag -max-failures needs -batch-size: give both, or leave it out");
  }
  if (given.has("stage-delay") && !given.has("batch-size")) {
    throw new UsageError("flag -stage-delay needs -batch-size: give both, or leave it out");
  }
  if (given.has("watch") && given.has("quiet")) {
    throw new UsageError("flag -watch shows every change: leave out -quiet");
  }
  if (given.has("sleep") && !given.has("retry-timeout")) {
    throw new UsageError("flag -sleep needs -retry-timeout: give both, or leave it out");
  }
  if (command === "keygen" && given.has("name") && settings.signKeyFile === undefined) {
    throw new UsageError("flag -name needs -sign: a cluster key has no name");
  }
  if (takesFlag(command, "no-wait") && given.has("strict") && given.has("no-wait")) {
    throw new UsageError("flag -strict needs results: leave out -no-wait, or give it to results");
  }
  if (command === "results" && given.has("strict") && positional[1] === undefined) {
    throw new UsageError("flag -strict needs the results of one batch: give its id");
  }
  if (command === "results" && given.has("since") && positional[1] !== undefined) {
    throw new UsageError("flag -since selects from the list of batches: leave it or the id out");
  }
  const { files = [], variableFiles = [], keyFile, signKeyFile } = settings;
  if (settings.follows && (!settings.wait || settings.quiet)) {
    const other = settings.wait ? "-quiet" : "-no-wait";
    throw new UsageError(`flags -follow and ${other} exclude each other: leave one out`);
  }
  if (command === "copy" && positional[1] === "-" && signKeyFile === "-") {
    throw new UsageError("the source and -sign both read stdin: give one of them a file");
  }
  const inputs = {
    file: files,
    vars: variableFiles,
    "key-file": [keyFile],
    sign: [signKeyFile],
    script: [settings.scriptFile],
    stdin: settings.sendsStdin ? ["-"] : [],
  };
  const readers = Object.entries(inputs).filter(([, paths]) => paths.includes("-"))
    .map(([name]) => `-${name}`);
  if (readers.length > 1) {
    throw new UsageError(
      `flags ${readers.join(" and ")} both read stdin: give one of them a file`,
    );
  }
  if (command === "add" && (files.length > 1 || files.includes("-"))) {
    throw new UsageError("flag -file: add writes to one file, or to stdout without the flag");
  }
  if (
    takesFlag(command, "file") && command !== "add" && command !== "schedule" && files.length === 0
  ) {
    throw new UsageError(`command ${command} needs checks: give -file FILE, or -file - for stdin`);
  }
}

/** Raises `UsageError` if `-quiet` or the format needs a report, and the command prints none. */
function checkOutput(
  command: WorkingCommand,
  { output, quiet, wait }: ClientFlagSettings,
  args: readonly string[],
): void {
  if (!takesFlag(command, "output") || (reportFormat(output).isGeneral && !quiet)) return;
  const needs = `flag ${quiet ? "-quiet" : `-output ${output}`} needs the results of checks`;
  if (!takesFlag(command, "quiet")) {
    throw new UsageError(`${needs}: ${command} has the formats text, json and jsonl`);
  }
  if (!wait) throw new UsageError(`${needs}: leave out -no-wait, or give it to results`);
  if (command === "results" && args.length === 0) {
    throw new UsageError(`${needs}: give the id of a batch`);
  }
}

/** Combines flags into `target` and `rollout`; the other fields are unchanged. */
function combined(
  { where, targetNodes, batchSize, maxFailures, stageDelayMs, ...others }: ClientFlagSettings,
): Omit<ClientFlagSettings, CombinedField> & Pick<ClientSettings, "target" | "rollout"> {
  return {
    ...others,
    target: {
      ...(where !== undefined && { where }),
      ...(targetNodes && { nodes: targetNodes }),
    },
    // A dry run changes nothing, and a stopped roll-out would hide the results of later stages.
    ...(batchSize && !others.dryRun &&
      { rollout: rolloutOptions(batchSize, maxFailures, stageDelayMs) }),
  };
}

/** The help of `gcheck`, or that of one of its commands. Raises `UsageError` for an unknown one. */
export function clientHelp(command?: string): string {
  if (command !== undefined) {
    const flags = flagsOf(command, command === "keygen" ? KEYGEN_FLAGS : CLIENT_FLAGS);
    return commandHelp(flags, { name: command, command: COMMANDS[readCommand(command)] });
  }
  return programHelp(CLIENT_FLAGS, {
    summary: "Sends checks and actions to the members of a cluster and shows their results.",
    usage: "gcheck [flags] COMMAND",
    commands: COMMANDS,
  });
}

function readCommand(word: string | undefined): CommandName {
  const names = Object.keys(COMMANDS) as CommandName[];
  if (word === undefined) {
    throw new UsageError(`no command given: expected ${names.join(", ")}`);
  }
  const found = names.find((name) => name === word);
  if (found !== undefined) return found;
  const shown = JSON.stringify(word);
  const nearest = nearWord(word, names);
  const hint = nearest === undefined
    ? `expected ${names.join(", ")}`
    : `the nearest known one is ${nearest}`;
  throw new UsageError(`unknown command ${shown}: ${hint}`);
}
