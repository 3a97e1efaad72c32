/**
 * Formats help texts and the reference in docs from the tables of flags and commands.
 *
 * Descriptions are written in a small subset of Markdown: backticks around commands and literal values,
 * line breaks between paragraphs, and `- ` before each item of a list. Flags need no backticks.
 * @module
 */
import { COMMIT, VERSION } from "../version.ts";
import type { Flag, FlagTable } from "./flag_table.ts";

/** The user asked for help or the version. The caller prints the text and exits with code 0. */
export interface HelpRequest {
  /** The text to print, ending in a newline. */
  readonly help: string;
}

/** A command as lists show it. */
export interface CommandText {
  /** What it does, in one line. */
  readonly summary: string;
  /** The placeholder of its arguments, in brackets if optional; absent if it has none. */
  readonly argument?: string;
}

/** The parts of a program's help other than its flags. */
export interface ProgramText {
  /** What the program does, one sentence. */
  readonly summary: string;
  /** Its command line, such as `gcheck [flags] COMMAND`. */
  readonly usage: string;
  /** The flags that a new user needs, each with a brief description. They are listed first. */
  readonly basicFlags?: Readonly<Record<string, string>>;
}

const WIDTH = 80;
/** A longer command or flag gets a line of its own. */
const HEAD_MAX = 23;

/** The help text of a program, which `-help` prints. */
export function programHelp(flags: FlagTable, text: ProgramText): string {
  const basic = Object.entries(text.basicFlags ?? {})
    .map(([name, brief]) => briefFlagLine(name, flags[name]!, brief));
  const lines = [
    text.summary,
    "",
    `Usage: ${text.usage}`,
    ...(basic.length === 0 ? [] : ["", "Basic flags:", ...basic]),
    "",
    "Flags (-name X, -name=X, --name X and --name=X mean the same):",
    ...definitionList(flagEntries(flags)),
  ];
  return lines.join("\n") + "\n";
}

/** The version text, which `-version` prints: `gcheck 1.2.3 (commit 1a2b3c4)`. */
export function versionText(program: string): string {
  return `${program} ${VERSION}${COMMIT === undefined ? "" : ` (commit ${COMMIT})`}\n`;
}

/** A program's flags as a Markdown list for the reference, ending in a newline. */
export function flagListMarkdown(flags: FlagTable): string {
  return Object.entries(flags).map(([name, flag]) => {
    const shown = isTyped(flag) ? `\`${defaultText(flag)}\`` : defaultText(flag);
    // Without an empty line, the text after a nested list would continue its last item.
    const text = toMarkdown(describeFlag(flag, shown)).replace(/\n(?!- )/g, "\n\n")
      .replace(/\n(?=.)/g, "\n  ");
    return `- **\`${withPlaceholder(name, flag)}\`** ${text}\n`;
  }).join("");
}

/** Converts a description to Markdown: flags become code, and `*` and `<` are escaped. */
export function toMarkdown(description: string): string {
  return description.replace(
    /`[^`]*`|(?<![\w/-])(-[a-z]+(?:-[a-z]+)*)|([*<])/g,
    (text, flag, special) => flag ? `\`${flag}\`` : special ? `\\${special}` : text,
  );
}

/** Converts a description for a terminal. Backticks become quotes, unless the code contains quotes. */
export function toPlainText(description: string): string {
  return description.replace(/`([^`]*)`/g, (_, code) => /["']/.test(code) ? code : `"${code}"`);
}

/** The first sentence of a description, in plain text and without its full stop. */
export function firstSentence(description: string): string {
  return toPlainText(description).split(/\.(?:\s|$)/)[0]!;
}

/** A term of a help text, and its description. */
export interface HelpEntry {
  readonly head: string;
  readonly body: string;
}

/** Each flag with its placeholder, and its description with its default. */
export function flagEntries(flags: FlagTable): HelpEntry[] {
  return Object.entries(flags).map(([name, flag]) => ({
    head: withPlaceholder(name, flag),
    body: toPlainText(describeFlag(flag, defaultText(flag))),
  }));
}

/**
 * One line on a flag: `brief`, or else the start of its meaning, and its default if that is a value
 * that a user could type and there is room.
 */
export function briefFlagLine(name: string, flag: Flag, brief?: string): string {
  const head = `  ${withPlaceholder(name, flag)}  `.padEnd(HEAD_MAX + 4);
  const sentence = firstSentence(flag.meaning).replace(
    /^.(?=[a-z ])/,
    (c) => c.toLowerCase(),
  );
  const [text, rest] = wrap(brief ?? sentence, WIDTH - head.length - 1);
  const line = `${head}${text}${rest === undefined ? "" : "…"}`;
  const shown = defaultText(flag);
  const withDefault = `${line} (default ${shown})`;
  return (isTyped(flag) || /^\d\w*$/.test(shown)) && shown !== "0" && withDefault.length <= WIDTH
    ? withDefault
    : line;
}

function withPlaceholder(name: string, flag: Flag): string {
  return "value" in flag ? `-${name} ${flag.value.placeholder}` : `-${name}`;
}

/** The name of a command, with the placeholder of its arguments. */
export function withArgument(name: string, { argument }: CommandText): string {
  return argument === undefined ? name : `${name} ${argument}`;
}

/** The meaning of a flag, followed by its trade-off, its range and its default. */
function describeFlag(flag: Flag, shownDefault: string): string {
  const range = "value" in flag && flag.value.range !== undefined
    ? `Range: ${flag.value.range}.`
    : undefined;
  const repeats = "value" in flag && flag.value.join !== undefined
    ? flag.value.repeated ?? "You can repeat this flag to add more values."
    : undefined;
  const short = flag.shorthand &&
    `Short form${"value" in flag ? ` for ${flag.shorthand.text}` : ""}: -${flag.shorthand.name}.`;
  const rest = [flag.tradeOff, short, range, repeats, `Default: ${shownDefault}.`].filter(Boolean)
    .join(
      " ",
    );
  const separator = flag.meaning.includes("\n") ? "\n" : " ";
  return `${flag.meaning}${separator}${rest}${flag.note ?? ""}`;
}

function defaultText(flag: Flag): string {
  if (!("value" in flag)) return flag.isOnByDefault ? "on" : "off";
  if ("unset" in flag) return flag.unset;
  return flag.default === "" ? "none" : flag.default;
}

/** Whether the default is a value that a user could type, and not a phrase. */
function isTyped(flag: Flag): boolean {
  return "default" in flag && flag.default !== "" && !("unset" in flag);
}

/** Two columns: each head, and its body wrapped beside it; below it if the head is long. */
export function definitionList(entries: readonly HelpEntry[]): string[] {
  const fitting = entries.map(({ head }) => head.length).filter((length) => length <= HEAD_MAX);
  const column = Math.max(0, ...fitting) + 4;
  return entries.flatMap(({ head, body }) => {
    const lines = wrapParagraphs(body, WIDTH - column);
    if (head.length > HEAD_MAX) lines.unshift("");
    return lines.map((line, index) => ((index === 0 ? `  ${head}` : "").padEnd(column) + line));
  });
}

/** Wraps each line of a text separately. The items of a list are indented. */
export function wrapParagraphs(text: string, width: number = WIDTH): string[] {
  return text.split("\n").flatMap((paragraph) =>
    paragraph.startsWith("- ")
      ? wrap(paragraph.slice(2), width - 4).map((line, index) => (index ? "    " : "  - ") + line)
      : wrap(paragraph, width)
  );
}

/** Breaks a text into lines between its words. */
export function wrap(text: string, width: number = WIDTH): string[] {
  const lines: string[] = [];
  let line = "";
  for (const word of text.split(" ")) {
    if (line !== "" && line.length + 1 + word.length > width) {
      lines.push(line);
      line = word;
    } else line = line === "" ? word : `${line} ${word}`;
  }
  return [...lines, line];
}
