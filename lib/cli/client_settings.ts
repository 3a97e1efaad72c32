/**
 * Parses the command line of `gcheck`, and checks the rules that hold for all commands. The rules
 * between the flags of one command are in its definition.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { COMMIT, VERSION } from "../base/version.ts";
import {
  findNearFlag,
  firstArgument,
  parseFlags,
  UnknownFlagError,
} from "../base/flags/command_line.ts";
import { type HelpRequest, versionText } from "../base/flags/help.ts";
import {
  CLIENT_FLAGS,
  type ClientFlagSettings,
  type ClientSettings,
  type CombinedField,
  findCommandOfLine,
  flagsFor,
} from "./client_flags.ts";
import { commandHelp, overviewHelp, usageHelp } from "./client_help.ts";
import {
  COMMANDS,
  commandsWithStep,
  findCommand,
  readCommand,
  takesFlag,
} from "./definitions/groups.ts";
import {
  checkStep,
  type ClientFlagTable,
  type Command,
  flagsOfSteps,
  refuseReportFlags,
  type TypedLine,
} from "./definitions/command.ts";
import { failureCount, rolloutOptions } from "./flag_values.ts";
import { adviseWithout, suggestFlag } from "./synonyms.ts";

/** A command line that was parsed with the flags of all commands. */
interface Line extends TypedLine<typeof CLIENT_FLAGS> {
  readonly given: ReadonlySet<keyof typeof CLIENT_FLAGS>;
}

/** Parses the command line of `gcheck`. Raises `UsageError` that names the flag or argument. */
export function parseClientArguments(words: readonly string[]): ClientSettings | HelpRequest {
  const parsed = parseLine(words);
  const [word, ...args] = parsed.positional;
  if (parsed.request !== undefined) {
    if (parsed.request === "version") return { help: versionText("gcheck") };
    if (word === undefined) return { help: usageHelp() };
    return helpOn(parsed.positional, { isFull: !words.includes("-h") });
  }
  if (word === undefined && parsed.given.has("file")) {
    throw new UsageError(
      'no command given: add "check" to run the file on the members, or "local-check" to run it here',
    );
  }
  if (findCommand(word ?? "") === undefined) refuseSplitNodes(word, words);
  const name = readCommand(word);
  const command = COMMANDS[name]!;
  const { maxArguments, steps } = command;
  if (name === "help" && args.length === 2 && commandsWithStep(args[1]!).includes(args[0]!)) {
    return helpOn(args);
  }
  if (args.length > maxArguments) {
    for (const argument of args) refuseSplitNodes(argument, words);
    throw unexpectedArgument(name, args[maxArguments]!);
  }
  if (name === "version") {
    if (!["json", "jsonl"].includes(parsed.settings.output)) return { help: versionText("gcheck") };
    return { help: `${JSON.stringify({ version: VERSION, commit: COMMIT })}\n` };
  }
  if (name === "help" && !mayBeTopic(args[0])) return helpOn(args);
  if (args[0] === "ls" && steps?.list) args[0] = "list";
  const { hasTerminator } = parsed;
  const takesFiles = command.argument?.startsWith("[FILE");
  const { given, settings } = takesFiles && args.length > 0
    ? withFiles(parsed, name, args.length === 1 ? args.splice(0) : args)
    : parsed;
  checkLine({ name, args, given, settings }, words);
  const [argument, secondArgument] = args;
  const credentialFlags = ["ca-file", "token-file"]
    .flatMap((flag) => parsed.texts.get(flag)?.map((path) => `-${flag}=${path}`) ?? []);
  return {
    command: name,
    ...(maxArguments === Infinity && (!takesFiles || args.length > 0)
      ? { words: args, ...(hasTerminator && { wordsAreVerbatim: true }) }
      : {
        ...(argument !== undefined && { argument }),
        ...(secondArgument !== undefined && { secondArgument }),
      }),
    ...(command.describesSchedule && given.has("max-failures") &&
      { haltAfter: failureCount(settings.maxFailures) }),
    ...(command.watchesStages && given.has("stage-delay") && { watchMs: settings.stageDelayMs }),
    ...(given.has("server") && { namesServer: true }),
    ...(credentialFlags.length > 0 && { credentialFlags }),
    waitsForMissing: given.has("timeout"),
    ...combined(command, takesFlag(name, "sign") ? settings : withoutKey(settings)),
  };
}

/** For a command that ignores `-sign`: it must neither read the key nor ask the agent. */
function withoutKey({ signKeyFile: _, ...others }: ClientFlagSettings): ClientFlagSettings {
  return others;
}

/** Parses the flags. The error for an unknown one suggests only a flag of the line's command. */
function parseLine(words: readonly string[]) {
  try {
    return parseFlags(words, ...syntaxOf(words));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const isUnknown = error instanceof UnknownFlagError;
    // A word after a flag may be that flag's value, so only the first word is certain to be a command.
    const name = words[0]!.startsWith("-")
      ? words.map(findCommand).find(Boolean)
      : (isUnknown ? readCommand : findCommand)(words[0]!);
    if (name === undefined) throw error;
    if (!isUnknown) throw findForeignFlag(name, words) ?? explainLimit(name, words) ?? error;
    const hint = hintForFlag(error.flag, name, words) ??
      findNearFlag(error.flag, flagsOfLine(name, words));
    throw new UnknownFlagError(error.flag, hint ?? `"gcheck help ${name}" shows its flags`);
  }
}

/** The error for a flag that belongs to another command. It is more useful than an error about the value. */
function findForeignFlag(name: string, words: readonly string[]): UsageError | undefined {
  const own = Object.entries<ClientFlagTable[string]>(flagsFor(name))
    .filter(([flag, { ignoredElsewhere }]) => ignoredElsewhere || flag in COMMANDS[name]!.flags);
  try {
    const verbatim = COMMANDS[name]!.takesCommandLine ? { verbatimAfter: name } : {};
    parseFlags(words, Object.fromEntries(own), verbatim);
  } catch (error) {
    const isForeign = error instanceof UnknownFlagError && Object.hasOwn(CLIENT_FLAGS, error.flag);
    if (isForeign) return inapplicableFlag(error.flag, name, words);
  }
  return undefined;
}

/** The error for `-limit` with the name of a member, as Ansible takes it. */
function explainLimit(name: string, words: readonly string[]): UsageError | undefined {
  const hint = /^[a-z*]/i.test(findFlagValue("limit", words) ?? "") &&
    hintForFlag("limit", name, words);
  return hint
    ? new UsageError(`flag -limit takes a number, for a random sample: ${hint}`)
    : undefined;
}

/** Raises `UsageError` if a stray word follows the value of `-nodes`, and looks like the name of a host. */
function refuseSplitNodes(stray: string | undefined, words: readonly string[]): void {
  const nodes = findFlagValue("nodes", words);
  if (nodes === undefined || stray === undefined || !/^[\w.-]*\d$/.test(stray)) return;
  const before = words[words.indexOf(stray) - 1];
  if (before !== nodes && !before?.endsWith(`=${nodes}`)) return;
  throw new UsageError(
    `unexpected argument "${stray}" after -nodes: separate the names of members with commas`,
  );
}

/** The word after a flag, or after its `=`. */
function findFlagValue(flag: string, words: readonly string[]): string | undefined {
  const parts = words.flatMap((word) => /^(-[^=]+)=(.*)/s.exec(word)?.slice(1) ?? word);
  const at = parts.findIndex((word) => word === `-${flag}` || word === `--${flag}`);
  return at === -1 ? undefined : parts[at + 1];
}

function inapplicableFlag(flag: string, name: string, words: readonly string[]): UsageError {
  const hint = hintForFlag(flag, name, words) ?? adviseWithout(flag, name);
  return new UsageError(`flag -${flag} does not apply to ${name}: ${hint}`);
}

/** A hint for a flag that the command does not have; undefined if the command has no equivalent. */
function hintForFlag(flag: string, name: string, words: readonly string[]): string | undefined {
  const { argument } = COMMANDS[name]!;
  const meansArgument =
    argument?.match(/\w+/)?.[0] === (flag === "f" ? "FILE" : flag.toUpperCase());
  const flags = Object.keys(flagsOfLine(name, words));
  const synonym = suggestFlag(flag, { command: name, flags }, findFlagValue(flag, words));
  return synonym ?? (meansArgument ? `write "gcheck ${name} ${argument}"` : undefined);
}

/** The flags that a command takes. If `words` contain a subcommand, only the flags of that subcommand. */
function flagsOfLine(name: string, words: readonly string[]): ClientFlagTable {
  const { flags, steps = {} } = COMMANDS[name]!;
  const step = words.find((word) => Object.hasOwn(steps, word));
  if (step === undefined) return flags;
  const ofSteps = flagsOfSteps(steps);
  return Object.fromEntries(
    Object.entries(flags).filter(([flag]) => !(flag in ofSteps) || steps[step]!.flags?.[flag]),
  );
}

/** The flags of the line's command, and where they end. */
function syntaxOf(words: readonly string[]) {
  const name = findCommandOfLine((flags) => firstArgument(words, flags));
  const flags = flagsFor(name);
  const isVerbatim = name !== undefined && COMMANDS[name]!.takesCommandLine;
  return [flags, isVerbatim ? { verbatimAfter: firstArgument(words, flags)! } : {}] as const;
}

/** The flags as if the arguments were the values of `-file`. */
function withFiles(
  { given, settings }: Pick<Line, "given" | "settings">,
  name: string,
  files: readonly string[],
): Pick<Line, "given" | "settings"> {
  if (given.has("file")) throw unexpectedArgument(name, files[0]!);
  return {
    given: new Set([...given, "file" as const]),
    settings: { ...settings, files: [...files] },
  };
}

/** Whether the command `help` must look the word up among the topics and check types. */
function mayBeTopic(word: string | undefined): boolean {
  return word !== undefined && !findCommand(word) && commandsWithStep(word).length === 0;
}

function helpOn([command, step]: readonly string[], { isFull = false } = {}): HelpRequest {
  if (command === undefined) return { help: overviewHelp() };
  return { help: commandHelp(readCommand(command), step, { isFull }) };
}

/** The error for an extra argument. It names the flag that the user has probably left out. */
function unexpectedArgument(name: string, argument: string): UsageError {
  const { argumentRefusal, maxArguments } = COMMANDS[name]!;
  if (argumentRefusal !== undefined) return new UsageError(argumentRefusal);
  const isFile = /\.(?:ya?ml|jsonc?|toml)$/.test(argument) && takesFlag(name, "file");
  const flag = maxArguments > 0
    ? isFile && COMMANDS[name]!.steps ? "file" : undefined
    : (["file", "nodes"] as const).find((flag) => takesFlag(name, flag));
  const hint = flag === undefined
    ? `see "gcheck help ${name}"`
    : `${flag === "file" ? "a check file needs" : "names of members need"} the flag -${flag}`;
  return new UsageError(`unexpected argument ${JSON.stringify(argument)} after ${name}: ${hint}`);
}

/** Validates a command line against the definition of its command. Raises `UsageError`. */
function checkLine(line: Line, words: readonly string[]): void {
  const { name, args, given, settings } = line;
  const { argument, argumentFlag, summary, steps, validate } = COMMANDS[name]!;
  const flags: ClientFlagTable = CLIENT_FLAGS;
  const unused = [...given].find((flag) =>
    !flags[flag]!.ignoredElsewhere && !takesFlag(name, flag)
  );
  if (unused) throw inapplicableFlag(unused, name, words);
  if (steps) checkStep(steps, line);
  if (given.has("o") && given.has("output")) {
    throw new UsageError("flag -o is short for -output: give one of them");
  }
  checkStdin(settings);
  validate?.(line);
  if (takesFlag(name, "output") && !takesFlag(name, "quiet")) {
    const { hasRows } = COMMANDS[name]!;
    const formats = hasRows ? "text, json, jsonl and csv" : "text, json and jsonl";
    if (!hasRows || settings.output !== "csv") {
      refuseReportFlags(settings, `${name} has the formats ${formats}`);
    }
  }
  const hasArgument = args[0] || [...given].some((flag) => flag === argumentFlag);
  if (argument?.startsWith("[") === false && !hasArgument) {
    throw new UsageError(`command ${name} needs ${argument}: ${summary}`);
  }
}

function checkStdin(settings: ClientFlagSettings): void {
  const { files = [], variableFiles = [], keyFile, signKeyFile } = settings;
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
}

/** Whether a batch is rolled out to one member at a time even without `-batch-size`. */
function goesOneByOne(command: Command, { healthy }: Pick<ClientFlagSettings, "healthy">): boolean {
  return command.rollout !== undefined || (healthy !== undefined && !command.describesSchedule);
}

/** Combines flags into `target` and `rollout`; the other fields are unchanged. */
function combined(
  command: Command,
  { where, targetNodes, batchSize, maxFailures, stageDelayMs, ...others }: ClientFlagSettings,
): Omit<ClientFlagSettings, CombinedField> & Pick<ClientSettings, "target" | "rollout"> {
  const { healthy } = others;
  const sizes = batchSize ??
    (goesOneByOne(command, others) && [{ type: "count", count: 1 } as const]);
  return {
    ...others,
    target: {
      ...(where !== undefined && { where }),
      ...(targetNodes && { nodes: targetNodes }),
    },
    // A dry run changes nothing, and a stopped roll-out would hide the results of later stages.
    ...(sizes && !others.dryRun && {
      rollout: {
        ...rolloutOptions(sizes, maxFailures, stageDelayMs),
        ...(healthy !== undefined && { healthy }),
        ...command.rollout,
      },
    }),
  };
}
