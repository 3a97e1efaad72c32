/**
 * Parses the command line of `gcheck`, and checks the rules between flags that several commands have.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { COMMIT, VERSION } from "../base/version.ts";
import { firstArgument, parseFlags } from "../config/command_line.ts";
import { type HelpRequest, versionText } from "../config/help.ts";
import {
  CLIENT_FLAGS,
  type ClientFlagSettings,
  type ClientSettings,
  type CombinedField,
  KEYGEN_FLAGS,
} from "./client_flags.ts";
import { commandHelp, fullHelp, overviewHelp } from "./client_help.ts";
import { COMMANDS, commandsWithStep, readCommand, takesFlag } from "./definitions/groups.ts";
import {
  checkStep,
  type ClientFlagTable,
  refuseReportFlags,
  type TypedLine,
} from "./definitions/command.ts";
import { failureCount, rolloutOptions } from "./flag_values.ts";

/** A command line that was parsed with the flags of all commands. */
interface Line extends TypedLine<typeof CLIENT_FLAGS> {
  readonly given: ReadonlySet<keyof typeof CLIENT_FLAGS>;
}

/** Parses the command line of `gcheck`. Raises `UsageError` that names the flag or argument. */
export function parseClientArguments(words: readonly string[]): ClientSettings | HelpRequest {
  // `-sign` is a switch for `keygen` and takes a value elsewhere, so the command is read first.
  const parsed = firstArgument(words, KEYGEN_FLAGS) === "keygen"
    ? parseFlags(words, KEYGEN_FLAGS)
    : parseFlags(words, CLIENT_FLAGS, { verbatimAfter: "run" });
  const [word, ...args] = parsed.positional;
  if (parsed.request !== undefined) {
    if (parsed.request === "version") return { help: versionText("gcheck") };
    return helpOn(parsed.positional, words.includes("-h") ? overviewHelp : fullHelp);
  }
  const name = readCommand(word);
  const { maxArguments, steps } = COMMANDS[name]!;
  if (name === "help" && args.length === 2 && commandsWithStep(args[1]!).includes(args[0]!)) {
    return helpOn(args, overviewHelp);
  }
  if (args.length > maxArguments) throw unexpectedArgument(name, args[maxArguments]!);
  if (name === "version") {
    if (!["json", "jsonl"].includes(parsed.settings.output)) return { help: versionText("gcheck") };
    return { help: `${JSON.stringify({ version: VERSION, commit: COMMIT })}\n` };
  }
  if (name === "help") return helpOn(args, overviewHelp);
  if (args[0] === "ls" && steps?.list) args[0] = "list";
  const { hasTerminator } = parsed;
  const { given, settings } = COMMANDS[name]!.argument === "[FILE]" && args.length > 0
    ? withFile(parsed, name, args.pop()!)
    : parsed;
  checkLine({ name, args, given, settings });
  const [argument, secondArgument] = args;
  return {
    command: name,
    ...(maxArguments === Infinity
      ? { words: args, ...(hasTerminator && { wordsAreVerbatim: true }) }
      : {
        ...(argument !== undefined && { argument }),
        ...(secondArgument !== undefined && { secondArgument }),
      }),
    ...(name === "schedule" && given.has("max-failures") &&
      { haltAfter: failureCount(settings.maxFailures) }),
    ...(given.has("server") && { namesServer: true }),
    waitsForMissing: given.has("timeout"),
    ...combined(name, settings),
  };
}

/** The flags as if an argument were the value of `-file`. */
function withFile(
  { given, settings }: Pick<Line, "given" | "settings">,
  name: string,
  path: string,
): Pick<Line, "given" | "settings"> {
  if (given.has("file")) throw unexpectedArgument(name, path);
  return { given: new Set([...given, "file" as const]), settings: { ...settings, files: [path] } };
}

function helpOn([command, step]: readonly string[], general: () => string): HelpRequest {
  return { help: command === undefined ? general() : commandHelp(readCommand(command), step) };
}

/** The error for an argument too many. It names the flag that was probably left out. */
function unexpectedArgument(name: string, argument: string): UsageError {
  // The argument may be the token, which is a secret.
  if (name === "join") {
    return new UsageError("join takes no argument: it reads the token from stdin");
  }
  const flag = COMMANDS[name]!.maxArguments > 0
    ? undefined
    : (["file", "nodes"] as const).find((flag) => takesFlag(name, flag));
  const hint = flag === undefined
    ? `see "gcheck help ${name}"`
    : `${flag === "file" ? "a check file needs" : "names of members need"} the flag -${flag}`;
  return new UsageError(`unexpected argument ${JSON.stringify(argument)} after ${name}: ${hint}`);
}

/** Raises `UsageError` unless the line is as the definition of its command says. */
function checkLine(line: Line): void {
  const { name, args, given, settings } = line;
  const { argument, summary, steps, validate } = COMMANDS[name]!;
  const flags: ClientFlagTable = CLIENT_FLAGS;
  const unused = [...given].find((flag) =>
    !flags[flag]!.ignoredElsewhere && !takesFlag(name, flag)
  );
  if (unused) {
    const isArgument = argument?.match(/\w+/)?.[0] === unused.toUpperCase();
    const hint = isArgument ? `write "gcheck ${name} ${argument}"` : "leave it out";
    throw new UsageError(`flag -${unused} does not apply to ${name}: ${hint}`);
  }
  if (steps) checkStep(steps, line);
  checkCombinations(line);
  checkStdin(settings);
  validate?.(line);
  if (takesFlag(name, "output") && !takesFlag(name, "quiet")) {
    const { hasRows } = COMMANDS[name]!;
    const formats = hasRows ? "text, json, jsonl and csv" : "text, json and jsonl";
    if (!hasRows || settings.output !== "csv") {
      refuseReportFlags(settings, `${name} has the formats ${formats}`);
    }
  }
  if (!settings.wait) refuseReportFlags(settings, "leave out -no-wait, or give it to results");
  if (argument?.startsWith("[") === false && !args[0] && !given.has("script")) {
    throw new UsageError(`command ${name} needs ${argument}: ${summary}`);
  }
}

/** Each flag, and the one that it needs in commands that take both. */
const NEEDED_FLAGS = [
  ["max-failures", "batch-size"],
  ["stage-delay", "batch-size"],
  ["drain", "healthy"],
  ["healthy-timeout", "healthy"],
  ["sleep", "retry-timeout"],
] as const;

function checkCombinations({ name, given, settings }: Line): void {
  for (const [flag, needed] of NEEDED_FLAGS) {
    // The others have rules of their own for a schedule: `checkScheduleFlags`.
    if (name === "schedule" && flag !== "stage-delay" && flag !== "sleep") continue;
    if (!given.has(flag) || given.has(needed) || !takesFlag(name, needed)) continue;
    if (needed === "batch-size" && goesOneByOne(name, settings)) continue;
    throw new UsageError(`flag -${flag} needs -${needed}: give both, or leave it out`);
  }
  if (given.has("o") && given.has("output")) {
    throw new UsageError("flag -o is short for -output: give one of them");
  }
  if (given.has("strict") && given.has("no-wait")) {
    throw new UsageError("flag -strict needs results: leave out -no-wait, or give it to results");
  }
  if (settings.comparesOutputs && (!settings.wait || settings.follows)) {
    const other = settings.wait ? "-follow" : "-no-wait";
    throw new UsageError(`flags -same and ${other} exclude each other: leave one out`);
  }
  if (settings.follows && (!settings.wait || settings.quiet)) {
    const other = settings.wait ? "-quiet" : "-no-wait";
    throw new UsageError(`flags -follow and ${other} exclude each other: leave one out`);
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

/** Whether a batch is a roll-out also without `-batch-size`. */
function goesOneByOne(command: string, { healthy }: Pick<ClientFlagSettings, "healthy">): boolean {
  // For a schedule, -healthy guards its repairs.
  if (command === "schedule") return false;
  return command === "reboot" || command === "patch" || healthy !== undefined;
}

/** Combines flags into `target` and `rollout`; the other fields are unchanged. */
function combined(
  command: string,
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
        ...(command === "reboot" && { reboots: true }),
        // Also without a reboot, an upgrade may restart the origin.
        ...(command === "patch" && { reboots: true, patches: true }),
      },
    }),
  };
}
