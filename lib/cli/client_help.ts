/**
 * The help texts of `gcheck`, from the definitions of its commands.
 * @module
 */
import {
  definitionList,
  flagEntries,
  inCommand,
  programHelp,
  withArgument,
  wrap,
} from "../config/help.ts";
import { CLIENT_FLAGS, type FlagName } from "./client_flags.ts";
import { COMMAND_GROUPS, COMMANDS, flagsOf, takesFlag } from "./command_table.ts";
import { flagsOfSteps } from "./definitions/command.ts";

const USAGE = "gcheck [flags] COMMAND";
const NAME_WIDTH = 14;
const CELL_WIDTH = 40;

/** `gcheck help`: the commands by group, in two columns, so that they fit 24 lines of 80 columns. */
export function overviewHelp(): string {
  const groups = Object.entries(COMMAND_GROUPS).flatMap(([heading, commands]) => {
    const cells = Object.entries(commands).map(([name, { brief }]) =>
      `  ${name.padEnd(NAME_WIDTH)}${brief}`.padEnd(CELL_WIDTH)
    );
    const rows = Math.ceil(cells.length / 2);
    const left = cells.slice(0, rows);
    return [
      `${heading}:`,
      ...left.map((cell, row) => (cell + (cells[rows + row] ?? "")).trimEnd()),
    ];
  });
  const more = '"gcheck help COMMAND" has examples and flags';
  return [`Usage: ${USAGE}; ${more}`, ...groups, ""].join("\n");
}

/** `gcheck -help`: all commands and all flags. */
export function fullHelp(): string {
  return programHelp(CLIENT_FLAGS, {
    summary: "Sends checks and actions to the members of a cluster and shows their results.",
    usage: USAGE,
    commands: COMMANDS,
  });
}

/**
 * `gcheck help COMMAND [STEP]`: its examples and own flags, then its details and the common flags.
 * With a step, the examples and flags of the other steps are left out.
 */
export function commandHelp(name: string, word = ""): string {
  const command = COMMANDS[name]!;
  const { summary, details, examples, aliases, steps = {} } = command;
  const step = Object.hasOwn(steps, word) ? steps[word] : undefined;
  const ofOtherSteps = step
    ? flagsOfSteps(steps).filter((flag) => !step.flags?.includes(flag))
    : [];
  const flagList = (heading: string, { common }: { common: boolean }) => {
    const flags = Object.entries(flagsOf(name))
      .filter(([flag]) => !ofOtherSteps.includes(flag as FlagName))
      .filter(([, { ignoredElsewhere = false }]) => ignoredElsewhere === common)
      .map(([flag, text]) => [
        flag,
        flag === "output" && !takesFlag(name, "quiet")
          ? { ...text, meaning: "Format: text, json or jsonl." }
          : inCommand(name, text),
      ]);
    if (flags.length === 0) return [];
    return ["", heading, ...definitionList(flagEntries(Object.fromEntries(flags)))];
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
    ...wrap(details),
    ...flagList("Common flags:", { common: true }),
    "",
  ].join("\n");
}

function usageOf(name: string): string[] {
  const command = COMMANDS[name]!;
  const usage = `Usage: gcheck [flags] ${withArgument(name, command)}`;
  if (command.steps === undefined) return [usage];
  const steps = Object.keys(command.steps);
  return [usage.replace(steps.join("|"), "STEP"), `Steps: ${steps.join(", ")}`];
}
