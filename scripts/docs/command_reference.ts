/**
 * The pages in docs/reference/commands/ and the generated parts of gcheck.md and flags.md, from the
 * definitions of the commands of `gcheck`.
 * @module
 */
import { join } from "@std/path";
import type { ClientFlagTable, Command } from "../../lib/cli/definitions/command.ts";
import { ROLE_FLAGS } from "../../lib/cli/definitions/deploy.ts";
import { NO_DAEMON } from "../../lib/cli/definitions/exit_codes.ts";
import { COMMAND_GROUPS, COMMANDS } from "../../lib/cli/definitions/groups.ts";
import { SHARED_FLAGS } from "../../lib/cli/definitions/shared_flags.ts";
import { flagListMarkdown, toMarkdown, withArgument } from "../../lib/base/flags/help.ts";
import { table } from "./references.ts";

/** The commands that each page of the guide explains. */
const GUIDES: Readonly<Record<string, readonly string[]>> = {
  "[Plan and deploy](../../guide/deploy.md)": ["plan", "deploy", "deployments", "rollback"],
  "[Write check files](../../guide/roles.md#write-check-files)": [
    "check",
    "add",
    "validate",
    "local-check",
  ],
  "[Run commands](../../guide/commands.md)": ["run", "results", "cancel"],
  "[Copy files and releases](../../guide/copy.md)": ["copy"],
  "[Fetch files](../../guide/copy.md#fetch-files)": ["fetch"],
  "[Patch and reboot](../../guide/patch.md)": ["patch", "reboot"],
  "[Roll out a one-off change](../../guide/commands.md#roll-out-a-one-off-change)": [
    "check",
    "pause",
    "resume",
    "cancel",
  ],
  "[Manage secrets](../../guide/secrets.md)": ["secret"],
  "[Monitor with schedules](../../guide/schedules.md)": ["schedule", "status", "history"],
  "[Keep a fleet file in git](../../guide/fleet-file.md)": ["deploy"],
  "[Send schedules without a plan](../deploys.md#send-schedules-without-a-plan-apply)": ["apply"],
  "[Silences and maintenance](../../guide/silences.md)": [
    "silence",
    "maintenance",
    "ack",
    "accept",
  ],
  "[Get alerts](../../guide/alerts.md)": ["notify"],
  "[Web UI](../../guide/web-ui.md)": ["ui"],
  "[Choose members](../../guide/targets.md)": ["list-members", "facts", "tags"],
  "[Start a cluster](../../guide/cluster.md)": ["init", "join", "join-token", "leave", "forget"],
  "[Give access](../../guide/access.md)": ["token", "connect"],
  "[Secure the cluster](../../guide/access.md#secure-the-cluster)": ["keys", "keygen"],
  "[Templates](../templates.md)": ["render"],
  "[Goss files](../goss.md)": ["convert"],
};

/** Terms that a page links at their first use: a regular expression, and the page that explains the term. */
const TERMS: Readonly<Record<string, string>> = {
  "members?": "concepts.md#member",
  "batch(?:es)?": "concepts.md#batch",
  "schedules?": "concepts.md#schedule",
  "checks": "concepts.md#check",
  "repairs?": "concepts.md#repair",
  "actions?": "concepts.md#repair",
  "a role": "concepts.md#role",
  "drift": "concepts.md#drift",
  "canary": "concepts.md#plan-and-deploy",
  "secrets?": "concepts.md#secret",
  "fleet file": "fleet-file.md",
  "roll-outs?": "commands.md#roll-out-a-one-off-change",
  "silenced": "silences.md",
  "receivers?": "alerts.md#receivers",
  "tags and facts": "targets.md",
  "admin token": "access.md",
  "repair limits": "schedules.md#repair-limits",
  "health endpoints?": "../reference/metrics.md",
  "Goss files?": "../reference/goss.md",
};

/** A part of a long list of flags. */
interface FlagSection {
  readonly heading: string;
  readonly introduction?: string;
  readonly flags: readonly string[];
}

/** The sections of the commands that send a batch. */
const BATCH_SECTIONS: readonly FlagSection[] = [
  { heading: "Select the members", flags: ["target", "nodes", "failed-of", "alive-only", "limit"] },
  {
    heading: "Change a few members at a time",
    introduction: "A roll-out changes the members in groups, which are called stages, and stops " +
      "if the change fails.",
    flags: ["batch-size", "max-failures", "stage-delay", "healthy", "healthy-timeout", "drain"],
  },
  {
    heading: "Send the batch and wait for results",
    flags: ["dry-run", "expires", "no-wait", "quiet", "timeout"],
  },
];

/** The section of `plan` and `deploy`. */
const ROLE_SECTION: FlagSection = {
  heading: "Settings of the schedule",
  introduction: "These flags apply only if FILE is a role. In a fleet file, you set them as keys " +
    "of each schedule instead.",
  flags: Object.keys(ROLE_FLAGS),
};

/** A table for each group of commands, with links to their pages. */
export function commandIndex(): string {
  return Object.entries(COMMAND_GROUPS).map(([heading, commands]) => {
    const rows = Object.entries<Command>(commands)
      .map(([name, { summary }]) => [`[\`${name}\`](commands/${name}.md)`, summary]);
    return `### ${heading}\n\n${table(["command", "what it does"], rows)}`;
  }).join("\n\n");
}

/** The flags that every command accepts. */
export function commonFlags(): string {
  const flags = Object.entries<ClientFlagTable[string]>(SHARED_FLAGS);
  return flagListMarkdown(Object.fromEntries(flags.filter(([, flag]) => flag.ignoredElsewhere)));
}

/** The names of a command's flags, without the common flags that it describes in the usual way. */
function listOwnFlags({ flags }: Command): string[] {
  const shared: ClientFlagTable = SHARED_FLAGS;
  return Object.keys(flags).filter((name) =>
    !shared[name]?.ignoredElsewhere || shared[name].meaning !== flags[name]!.meaning
  );
}

function renderFlag({ flags }: Command, name: string): string {
  return flagListMarkdown({ [name]: flags[name]! });
}

/** Maps each description of a flag to the commands that have it. */
const FLAG_USES: ReadonlyMap<string, readonly { command: string; flag: string }[]> = Map.groupBy(
  Object.entries<Command>(COMMANDS).flatMap(([name, command]) =>
    listOwnFlags(command).map((flag) => ({ command: name, flag, text: renderFlag(command, flag) }))
  ),
  ({ text }) => text,
);

/** A section for each flag that several commands describe in the same words. */
export function sharedFlags(): string {
  const shared = [...FLAG_USES].filter(([, uses]) => uses.length > 1);
  const byFlag = Map.groupBy(shared, ([, uses]) => uses[0]!.flag);
  return [...byFlag.keys()].sort().flatMap((flag) => [
    `## -${flag}\n`,
    ...byFlag.get(flag)!.map(([text, uses], index, all) =>
      `For ${uses.map(({ command }) => `\`${command}\``).join(", ")}:${
        describeVariant(text, all[index - 1]?.[0])
      }`
    ),
  ]).join("\n");
}

/** A flag's description, or only its default if the previous description has the same words up to there. */
function describeVariant(text: string, previous = ""): string {
  const [meaning, byDefault] = text.split(" Default: ");
  const isSame = meaning === previous.split(" Default: ")[0];
  return isSame ? ` the same. Default: ${byDefault}` : `\n\n${text}`;
}

/** Describes a flag in full if only this command has it. A shared flag gets one line and a link. */
function listFlags(command: Command, names: readonly string[]): string {
  return names.map((name) => {
    const full = renderFlag(command, name);
    if (FLAG_USES.get(full)!.length === 1) return full;
    const flag = command.flags[name]!;
    const head = "value" in flag ? `-${name} ${flag.value.placeholder}` : `-${name}`;
    return `- [**\`${head}\`**](../flags.md#-${name}) ${toSentence(flag.brief)}\n`;
  }).join("").trim();
}

/** Lists the flags of a section, whose heading says what they are for. The shared ones are only linked. */
function listSectionFlags(command: Command, names: readonly string[]): string {
  const shared = names.filter((name) => FLAG_USES.get(renderFlag(command, name))!.length > 1);
  const links = shared.map((name) => `[\`-${name}\`](../flags.md#-${name})`).join(", ");
  return [
    listFlags(command, names.filter((name) => !shared.includes(name))),
    links && `Shared flags: ${links}.`,
  ]
    .filter(Boolean).join("\n\n");
}

function toSentence(phrase: string): string {
  return toMarkdown(`${phrase.charAt(0).toUpperCase()}${phrase.slice(1)}.`);
}

/** The whole page of each command, by its path in the project. */
export function commandPages(): Map<string, string> {
  return new Map(
    Object.entries(COMMANDS)
      .map(([name, command]) => [`docs/reference/commands/${name}.md`, renderPage(name, command)]),
  );
}

function renderPage(name: string, command: Command): string {
  const { summary, details, exitCodes, examples, aliases } = command;
  const guides = Object.keys(GUIDES).filter((link) => GUIDES[link]!.includes(name));
  const exitRows = Object.entries(exitCodes ?? {}).map(([code, text]) => [
    code,
    text === NO_DAEMON ? "[No access to the daemon](../gcheck.md#exit-codes)." : toMarkdown(text),
  ]);
  const page = [
    `# gcheck ${name}`,
    toSentence(summary),
    "```text\n" + `gcheck [flags] ${withArgument(name, command)}\n` + "```",
    aliases && `Aliases: \`${aliases.join("`, `")}\`.`,
    toMarkdown(details).replace(/^(?!- ).+\n(?=- )/gm, "$&\n"),
    guides.length > 0 && `Introduction: ${guides.join(" and ")}.`,
    // Without a heading, so that a search for "exit code" finds the page that explains them all.
    exitCodes && table(["exit code", "meaning"], exitRows),
    "## Examples",
    ["```sh", ...examples.map((example) => `gcheck ${example}`), "```"].join("\n"),
    ...describeFlags(command),
  ].filter(Boolean).join("\n\n");
  return "<!-- deno-fmt-ignore-file -->\n" +
    `<!-- Generated from lib/cli/definitions/. -->\n\n${linkTerms(page)}\n`;
}

/** The command's own flags, in sections. A common flag is listed if the command describes it differently. */
function describeFlags(command: Command): string[] {
  const own = listOwnFlags(command);
  const sections = listSections(command, own);
  return [
    "## Flags",
    `${own.length > 0 ? "See also" : "Only"} the [common flags](../gcheck.md#common-flags).`,
    listFlags(command, own.filter((name) => !sections.some(({ flags }) => flags.includes(name)))),
    ...sections.flatMap(({ heading, introduction = "", flags }) => [
      `### ${heading}`,
      introduction,
      listSectionFlags(command, flags),
    ]),
  ];
}

/** The sections for some of the flags `own`. A flag that only some subcommands take is listed under those. */
function listSections(
  { flags, steps = {}, describesSchedule }: Command,
  own: string[],
): readonly FlagSection[] {
  if ("failed-of" in flags) return BATCH_SECTIONS;
  if (describesSchedule && "prune" in flags) return [ROLE_SECTION];
  const findSubcommands = (flag: string) =>
    new Intl.ListFormat("en-GB").format(
      Object.keys(steps).filter((step) => steps[step]!.flags?.[flag]).map((step) => `\`${step}\``),
    );
  return Array.from(Map.groupBy(own, findSubcommands))
    .filter(([subcommands]) => subcommands !== "")
    .map(([subcommands, flags]) => ({ heading: `Only for ${subcommands}`, flags }));
}

/** Links the first use of each term. Code, headings and existing links are left alone. */
function linkTerms(page: string): string {
  // The longest pattern comes first, so that "repair limits" wins over "repair".
  const unlinked = new Map(Object.entries(TERMS).sort(([a], [b]) => b.length - a.length));
  const terms = [...unlinked.keys()].join("|");
  const skipped = /```[^]*?```|`[^`]*`|^#.*|\[[^\]]*\]\([^)]*\)|\{\{.*?\}\}/.source;
  return page.replace(
    new RegExp(`${skipped}|(?<![\\w-])(${terms})(?![\\w-])`, "gm"),
    (text, term) => {
      const found = term &&
        unlinked.entries().find(([pattern]) => new RegExp(`^${pattern}$`).test(term));
      if (!found) return text;
      unlinked.delete(found[0]);
      return `[${text}](${join("../../guide", found[1])})`;
    },
  );
}
