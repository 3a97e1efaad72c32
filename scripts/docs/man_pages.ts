/**
 * The manual pages gcheck(1), gossipcheck-checks(5) and gossipcheckd(8) in man(7), from the tables of
 * flags, commands and check types.
 * @module
 */
import { VERSION } from "../../lib/base/version.ts";
import { CHECK_TYPES } from "../../lib/checks/registry.ts";
import { exitCodeEntries, referenceFlags } from "../../lib/cli/client_help.ts";
import { COMMANDS } from "../../lib/cli/definitions/groups.ts";
import { type HelpBlock, TOPIC_BLOCKS, typeBlocks } from "../../lib/cli/help_topics.ts";
import type { FlagTable } from "../../lib/base/flags/flag_table.ts";
import { flagEntries, toPlainText } from "../../lib/base/flags/help.ts";
import { DAEMON_SETTINGS, DEFAULT_CONFIG_FOLDER } from "../../lib/daemon/config/settings_table.ts";

const SPELLINGS = "-name X, -name=X, --name X and --name=X mean the same.";
const LINE_MAX_LENGTH = 78;

/** The pages by their paths below share/man, such as `man1/gcheck.1`; they show `date`. */
export function manPages(date: Date): Map<string, string> {
  const page = (name: string, section: number, lines: readonly string[]): [string, string] => {
    const day = date.toISOString().slice(0, 10);
    const title = `.TH ${name.toUpperCase()} ${section} ${day} "gossipcheck ${VERSION}"`;
    return [`man${section}/${name}.${section}`, [title, ".nh", ".ad l", ...lines, ""].join("\n")];
  };
  return new Map([
    page("gcheck", 1, clientPage()),
    page("gossipcheck-checks", 5, checksPage()),
    page("gossipcheckd", 8, daemonPage()),
  ]);
}

function clientPage(): string[] {
  const commands = Object.entries(COMMANDS).flatMap(([name, command]) => {
    const { argument, summary, details, exitCodes = {}, examples, aliases } = command;
    const flags = Object.keys(command.flags).map((flag) => `-${flag}`);
    return [
      ...item(
        `${name} ${argument ?? ""}`,
        `${capitalized(summary)}. ${toPlainText(details)}`,
      ),
      ...exitCodeEntries(exitCodes)
        .flatMap(({ head, body }) => [".br", ...text(`Exit code ${head}: ${body}`)]),
      ...aliases ? [".IP", ...text(`Aliases: ${aliases.join(", ")}.`)] : [],
      ...examples.flatMap((example) => [".IP", ...text(`Example: gcheck ${example}`)]),
      ...flags.length === 0 ? [] : [".IP", ...text(`Flags: ${flags.join(", ")}.`)],
    ];
  });
  return [
    ".SH NAME",
    "gcheck \\- run checks and repairs on the members of a cluster",
    ".SH SYNOPSIS",
    "\\fBgcheck\\fR [\\fIflags\\fR] \\fIcommand\\fR [\\fIargument\\fR ...]",
    ".SH DESCRIPTION",
    ...text(
      "gcheck gives checks, commands and schedules to one gossipcheckd, which spreads them to " +
        "the members of its cluster, and shows their results. Flags may stand before or after " +
        `the command. ${SPELLINGS}`,
    ),
    ".SH COMMANDS",
    ...commands,
    ".SH OPTIONS",
    ...options(referenceFlags()),
    ".SH EXIT STATUS",
    ...item("0", "Every check passed or was repaired, or the command did its work."),
    ...item("1", "A check failed or could not be decided, or a member refused."),
    ...item("2", "Bad usage or a bad file; nothing was sent."),
    ...item("3", "A member is failed or suspect, or did not report in time."),
    ...item("4", "The daemon cannot be reached, refuses, or is too old for the command."),
    ...item("130", "Control-C; a batch that was sent continues."),
    ".SH EXAMPLES",
    ...item("gcheck check web.yaml -target role=web", "Check and repair the web servers."),
    ...item(
      "gcheck schedule add web -file web.yaml -every 1m",
      "Do so on all members each minute.",
    ),
    ...item("gcheck status", "Show what fails, where and since when."),
    ".SH SEE ALSO",
    ".BR gossipcheck-checks (5),",
    ".BR gossipcheckd (8)",
  ];
}

function checksPage(): string[] {
  return [
    ".SH NAME",
    "gossipcheck-checks \\- the check files of gcheck",
    ".SH DESCRIPTION",
    ...blocks(TOPIC_BLOCKS.checks()),
    ".SH TYPES",
    ...CHECK_TYPES.flatMap((type) => [`.SS ${type.name}`, ...blocks(typeBlocks(type))]),
    ".SH MATCHERS",
    ...blocks(TOPIC_BLOCKS.matchers()),
    ".SH TARGETS",
    ...blocks(TOPIC_BLOCKS.targets()),
    ".SH SEE ALSO",
    ".BR gcheck (1)",
  ];
}

/** The text below a heading, which begins a paragraph by itself. */
function blocks(all: readonly HelpBlock[]): string[] {
  return all.flatMap((block, index) => {
    if (typeof block === "string") return [...index === 0 ? [] : [".PP"], ...text(block)];
    if ("entries" in block) return block.entries.flatMap(({ head, body }) => item(head, body));
    return [".IP", ".nf", ...block.example.split("\n").map((line) => `\\&${escaped(line)}`), ".fi"];
  });
}

function daemonPage(): string[] {
  return [
    ".SH NAME",
    "gossipcheckd \\- the daemon on each member of a gossipcheck cluster",
    ".SH SYNOPSIS",
    "\\fBgossipcheckd\\fR [\\fIflags\\fR]",
    ".SH DESCRIPTION",
    ...text(
      "gossipcheckd joins a cluster, passes checks on to the other members, runs them, repairs " +
        `what fails, and reports. It stays in the foreground and logs to stderr. ${SPELLINGS}`,
    ),
    ".SH OPTIONS",
    ...options(DAEMON_SETTINGS),
    ".SH SIGNALS",
    ...item("SIGHUP", "Reload the configuration. If it is bad, the previous one stays in effect."),
    ...item("SIGTERM", "Leave the cluster and stop; so does SIGINT."),
    ...item("SIGUSR1", "Logged and ignored; so is SIGUSR2."),
    ".SH FILES",
    ...item(`${DEFAULT_CONFIG_FOLDER}/config.yaml`, "The configuration."),
    ...item(`${DEFAULT_CONFIG_FOLDER}/config.d/`, "Further files of it, in the order of names."),
    ...item("/var/lib/gossipcheck/", "The state, if the daemon runs as root."),
    ".SH EXIT STATUS",
    ...item("0", "Stopped by a signal."),
    ...item("1", "The state cannot be opened, or an internal error."),
    ...item("2", "Bad usage, or an address that cannot be used."),
    ...item("5", "A live member has this member's name, or another machine wrote its state."),
    ...item("130", "A second signal."),
    ".SH SEE ALSO",
    ".BR gcheck (1)",
  ];
}

function options(flags: FlagTable): string[] {
  return flagEntries(flags).flatMap(({ head, body }) => item(head, body));
}

/** A tagged paragraph; the first word of the tag is bold. */
function item(tag: string, body: string): string[] {
  const lines = body.split(/\n+/).flatMap((
    line,
    index,
  ) => [...index ? [".br"] : [], ...text(line)]);
  return [".TP", escaped(tag.trim()).replace(/^\S+/, "\\fB$&\\fR"), ...lines];
}

/** Lines of text. `\&` keeps a line that begins with a dot or a quote from being a request. */
function text(words: string): string[] {
  const lines = escaped(words).match(new RegExp(`\\S.{0,${LINE_MAX_LENGTH - 3}}(?= |$)|\\S+`, "g"));
  return (lines ?? []).map((line) => line.replace(/^\./, "\\&."));
}

/** Escapes what roff would interpret or typeset, so that examples can be copied. */
function escaped(words: string): string {
  const names: Readonly<Record<string, string>> = {
    "\\": "\\e",
    "-": "\\-",
    "'": "\\(aq",
    "`": "\\(ga",
    "~": "\\(ti",
    "^": "\\(ha",
    "…": "...",
  };
  return words.replace(/[\\'`~^-]|[^ -~]/gu, (character) => {
    const code = character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0");
    return names[character] ?? `\\[u${code}]`;
  });
}

function capitalized(words: string): string {
  return words.charAt(0).toUpperCase() + words.slice(1);
}
