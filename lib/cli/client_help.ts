/**
 * The help texts of `gcheck`, from the definitions of its commands.
 * @module
 */
import type { Flag, FlagTable } from "../base/flags/flag_table.ts";
import {
  briefFlagLine,
  definitionList,
  flagEntries,
  type HelpEntry,
  toPlainText,
  withArgument,
  wrap,
  wrapParagraphs,
} from "../base/flags/help.ts";
import { CLIENT_FLAGS } from "./client_flags.ts";
import { COMMAND_GROUPS, COMMANDS, takesFlag } from "./definitions/groups.ts";
import { type Commands, flagsOfSteps } from "./definitions/command.ts";
import type { ExitCodes } from "./definitions/exit_codes.ts";

const USAGE = "gcheck [flags] COMMAND";
const ABOUT = "Configuration management and monitoring for Linux servers";
/** The commands that the overview marks for a new user. */
const FIRST_COMMANDS = ["init", "run", "plan", "deploy", "status"];
/** The commands that the overview names only in its last line. */
const IN_USAGE = ["completion", "help", "version"];
/** The flags that `gcheck -help` shows. */
const BASIC_FLAGS = {
  file: "the check file, in YAML, JSON or TOML",
  server: "the daemon to connect to",
  target: "select members by tags or facts, such as role=web",
  nodes: "select members by name",
  output: "text, json or another format",
};
const NAME_WIDTH = 14;
const CELL_WIDTH = 40;

/** Plain `gcheck`: the commands of daily use, and where to find the others. */
export function introHelp(): string {
  const list = (...rows: [string, string][]) =>
    rows.map(([line, text]) => `  ${`gcheck ${line}`.padEnd(24)}${text}`);
  return [
    `${ABOUT}.`,
    "",
    `Usage: ${USAGE}`,
    "",
    "Main commands:",
    ...list(
      ["plan FILE", "show what a role or fleet file would change"],
      ["deploy FILE", "roll it out, canary first; roll back on failure"],
      ["status", "show the checks that are failing now"],
      ["run COMMAND", "run a shell command on all servers"],
    ),
    "",
    "First steps:",
    ...list(
      ["init", "start a new cluster on this server"],
      ["join", "add this server to a cluster"],
    ),
    "",
    "Help:",
    ...list(
      ["help", "list all commands"],
      ["help COMMAND", "show the examples and flags of a command"],
      ["help topics", "read about check files, roles, targets and alerts"],
    ),
    "",
  ].join("\n");
}

/**
 * `gcheck help`: what the program is, and the commands by group in two columns. With a prompt after it,
 * it fits 24 lines of 80 columns.
 */
export function overviewHelp(): string {
  const [acting = {}, ...others] = Object.values<Commands>(COMMAND_GROUPS);
  const groups = [acting, Object.assign({}, ...others) as Commands].flatMap((commands) => {
    const cells = Object.entries(commands).filter(([name]) => !IN_USAGE.includes(name))
      .map(([name, { brief }]) => {
        const mark = FIRST_COMMANDS.includes(name) ? "*" : " ";
        return `${mark} ${name.padEnd(NAME_WIDTH)}${brief}`.padEnd(CELL_WIDTH);
      });
    const rows = Math.ceil(cells.length / 2);
    const left = cells.slice(0, rows);
    return left.map((cell, row) => (cell + (cells[rows + row] ?? "")).trimEnd());
  });
  const more = "gcheck help COMMAND|topics, version, completion";
  return [`${ABOUT}. Start with a *:`, ...groups, `Usage: ${USAGE}; ${more}`, ""].join("\n");
}

/** All flags, for `gcheck help flags` and the manual page. Each has a note on the commands in which it differs. */
export function referenceFlags(): FlagTable {
  return Object.fromEntries(
    Object.entries<Flag>(CLIENT_FLAGS).map((
      [name, flag],
    ) => [name, { ...flag, note: exceptionsText(name, flag) }]),
  );
}

function exceptionsText(name: string, usual: Flag): string {
  const unsetText = (flag: Flag) => "unset" in flag ? flag.unset : undefined;
  const exceptions = Object.entries(COMMANDS).flatMap(([command, { flags }]) => {
    const flag = flags[name] ?? usual;
    const meaning = flag.meaning === usual.meaning ? undefined : flag.meaning;
    const unset = unsetText(flag) === unsetText(usual) ? undefined : unsetText(flag);
    return meaning ?? unset ? [{ command, meaning, unset }] : [];
  });
  const groups = Map.groupBy(exceptions, ({ meaning, unset }) => `${meaning} ${unset}`);
  return Array.from(groups.values(), (group) => {
    const commands = group.map(({ command }) => command).join(", ");
    const { meaning, unset } = group[0]!;
    if (meaning === undefined) return ` Default for ${commands}: ${unset}.`;
    return ` For ${commands}: ${meaning}${unset === undefined ? "" : ` Default: ${unset}.`}`;
  }).join("");
}

/** `gcheck -h` and `-help`: one line for each command, in groups, and for each basic flag. */
export function usageHelp(): string {
  const flags: FlagTable = CLIENT_FLAGS;
  return [
    `${ABOUT}.`,
    "",
    `Usage: ${USAGE}`,
    "",
    ...Object.entries(COMMAND_GROUPS).flatMap(([heading, commands]) => [
      `${heading}:`,
      ...Object.entries(commands).map(([name, { brief }]) =>
        `  ${name.padEnd(NAME_WIDTH)}${brief}`
      ),
      "",
    ]),
    "Basic flags (-name and --name mean the same):",
    ...Object.entries(BASIC_FLAGS).map(([name, brief]) => briefFlagLine(name, flags[name]!, brief)),
    "",
    '"gcheck help COMMAND" shows the examples and flags of a command.',
    '"gcheck help flags" lists all flags, and "gcheck help topics" the other topics.',
    "",
  ].join("\n");
}

/**
 * The text of `gcheck help COMMAND [SUBCOMMAND]`: examples, own flags, details, exit codes and common
 * flags. If `word` is a subcommand, the examples and flags of the other subcommands are left out. Each
 * flag gets one line, or its full description if `isFull` is set.
 */
export function commandHelp(name: string, word = "", { isFull = false } = {}): string {
  const command = COMMANDS[name]!;
  const { summary, details, exitCodes, examples, aliases, steps = {} } = command;
  const step = Object.hasOwn(steps, word) ? steps[word] : undefined;
  const ofOtherSteps = step
    ? Object.keys(flagsOfSteps(steps)).filter((flag) => !step.flags?.[flag])
    : [];
  const flagList = (heading: string, { common }: { common: boolean }) => {
    const flags = Object.entries(command.flags)
      .filter(([flag]) => !ofOtherSteps.includes(flag))
      .filter(([, { ignoredElsewhere = false }]) => ignoredElsewhere === common)
      .map(([flag, text]) =>
        flag === "output" && !takesFlag(name, "quiet")
          ? { flag, text: { ...text, meaning: "Format: text, json or jsonl." } }
          : { flag, text, brief: text.brief }
      );
    if (flags.length === 0) return [];
    const lines = isFull
      ? definitionList(flags.flatMap(({ flag, text }) => flagEntries({ [flag]: text })))
      : flags.map(({ flag, text, brief }) => briefFlagLine(flag, text, brief));
    return ["", heading, ...lines];
  };
  return [
    ...wrap(`${summary.charAt(0).toUpperCase()}${summary.slice(1)}:`),
    ...examples.filter((example) => !step || example.split(" ")[1] === word)
      .map((example) => `  gcheck ${example}`),
    "",
    ...usageOf(name),
    ...aliases ? [`Aliases: ${aliases.join(", ")}`] : [],
    ...flagList(step ? `Flags of ${word}:` : "Flags:", { common: false }),
    "",
    ...wrapParagraphs(toPlainText(details)),
    ...exitCodes ? ["", "Exit codes:", ...definitionList(exitCodeEntries(exitCodes))] : [],
    ...flagList("Common flags:", { common: true }),
    ...isFull || Object.keys(command.flags).length === 0
      ? []
      : ["", `"gcheck ${name}${step ? ` ${word}` : ""} -help" explains each flag in full.`],
    "",
  ].join("\n");
}

/** Each exit code with its meaning, in plain text. */
export function exitCodeEntries(exitCodes: ExitCodes): HelpEntry[] {
  return Object.entries(exitCodes).map(([head, meaning]) => ({ head, body: toPlainText(meaning) }));
}

function usageOf(name: string): string[] {
  const command = COMMANDS[name]!;
  const usage = `Usage: gcheck [flags] ${withArgument(name, command)}`;
  if (command.steps === undefined) return [usage];
  const steps = Object.keys(command.steps);
  return [
    usage.replace(steps.join("|"), "SUBCOMMAND"),
    ...wrap(`Subcommands: ${steps.join(", ")}`),
  ];
}
