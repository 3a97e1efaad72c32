import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { VERSION } from "../base/version.ts";
import { CLIENT_FLAGS } from "./client_flags.ts";
import { parseClientArguments } from "./client_settings.ts";
import { introHelp } from "./client_help.ts";
import { topicHelp } from "./help_topics.ts";
import { COMMANDS } from "./definitions/groups.ts";
import { DAEMON_SETTINGS } from "../daemon/config/settings_table.ts";
import { parseDaemonArguments } from "../../tests/support/daemon_arguments.ts";
import { FILE, integerBetween, LABEL } from "../base/flags/value_kinds.ts";
import type { FlagTable } from "../base/flags/flag_table.ts";
import { flagListMarkdown, programHelp } from "../base/flags/help.ts";

Deno.test("every usual spelling of the help and version flags works", () => {
  for (const args of [["-h"], ["-help"], ["--help"], ["-bind", ":1", "-h"]]) {
    const asked = parseDaemonArguments(args);
    assert("help" in asked);
    for (const name of Object.keys(DAEMON_SETTINGS)) {
      assertStringIncludes(asked.help, `  -${name}`);
    }
    assert(asked.help.split("\n").every((line) => line.length <= 80), "wider than 80 columns");
    assertEquals(asked.help.split("\n\n")[2].match(/(?<=^ {2}-)\S+/gm), [
      "bind",
      "cli-bind",
      "gossip-group",
      "no-cli",
      "peers",
    ]);
    const indented = asked.help.match(/^ .*[^…\n]$/gm);
    assertEquals(indented.length === Object.keys(DAEMON_SETTINGS).length, args.includes("-h"));
  }
  for (const args of [["-h"], ["-help"], ["--help"]]) {
    const asked = parseClientArguments(args);
    assert("help" in asked);
    for (const name of [...Object.keys(COMMANDS), "-file", "-server"]) {
      assertStringIncludes(asked.help, `\n  ${name} `);
    }
    assert(asked.help.split("\n").length < 70, "too long");
  }
  for (const args of [["help", "results"], ["results", "-h"], ["-help", "results"]]) {
    const asked = parseClientArguments(args);
    assert("help" in asked);
    assertStringIncludes(asked.help, "Usage: gcheck [flags] results [ID]");
  }
  for (const args of [["version"], ["-version"], ["--version"]]) {
    assertEquals(parseClientArguments(args), { help: `gcheck ${VERSION}\n` });
  }
  assertEquals(JSON.parse(helpOf("version", "-o", "json")), { version: VERSION });
  assertEquals(parseDaemonArguments(["-version"]), { help: `gossipcheckd ${VERSION}\n` });
  assertEquals(parseDaemonArguments(["-h=false"]), parseDaemonArguments([]));
});

/** Flags of every kind: with a range, with a phrase as default, without any, and a switch. */
const FLAGS = {
  n: {
    field: "n",
    value: integerBetween({ least: 0, most: 9 }),
    default: "3",
    meaning: "How often.",
    tradeOff: "More is more.",
  },
  place: { field: "place", value: FILE, unset: "the state directory", meaning: "Where it is|was." },
  label: { field: "label", value: LABEL, default: "", meaning: "Its label." },
  quick: { field: "quick", on: true, meaning: "Be quick." },
} as const satisfies FlagTable;

Deno.test("help has two columns, and its lines have 80 at most", () => {
  const words = "word ".repeat(12);
  const helpOf = (meaning: string) =>
    programHelp(
      { ...FLAGS, quick: { ...FLAGS.quick, meaning } },
      { summary: "It does.", usage: "it [flags]" },
    ).split("\n");
  const lines = helpOf(`${words}12345 ends here.`);
  assertEquals(lines, [
    "It does.",
    "",
    "Usage: it [flags]",
    "",
    "Flags (-name X, -name=X, --name X and --name=X mean the same):",
    "  -n N         How often. More is more. Range: 0 to 9. Default: 3.",
    "  -place FILE  Where it is|was. Default: the state directory.",
    "  -label TEXT  Its label. Default: none.",
    `  -quick       ${words}12345`,
    "               ends here. Default: off.",
    "",
  ]);
  assertEquals(lines[8]?.length, 80);
  assertEquals(helpOf(`${words}123456 ends here.`).slice(8), [
    `  -quick       ${words.trimEnd()}`,
    "               123456 ends here. Default: off.",
    "",
  ]);
});

function helpOf(...args: string[]): string {
  const asked = parseClientArguments(args);
  assert("help" in asked);
  return asked.help;
}

Deno.test("gcheck help names every command on one screen", () => {
  const lines = helpOf("help").trimEnd().split("\n");
  assert(lines.length < 24 && lines.every((line) => line.length <= 80));
  for (const [name, { brief }] of Object.entries(COMMANDS)) {
    if (["help", "version", "completion"].includes(name)) assertStringIncludes(lines.at(-1), name);
    else assertStringIncludes(lines.join("\n").replace(/ +/g, " "), ` ${name} ${brief}`);
  }
  assertMatch(lines[0], /^Configuration management and monitoring/);
  assertEquals(lines.join("\n").match(/(?<=\* )\w+/g), [
    "plan",
    "deploy",
    "run",
    "status",
    "init",
  ]);
});

Deno.test("help lists schedule and apply after the everyday commands", () => {
  const listed = /^ {2}(deploy|status|history|silence|schedule|apply) /gm;
  const names = Array.from(helpOf("-h").matchAll(listed), ([, name]) => name);
  assertEquals(names.slice(-2), ["schedule", "apply"]);
});

Deno.test("plain gcheck leads to plan, deploy, status and run", () => {
  const named = introHelp().match(/(?<=^ {2}gcheck )\S+/gm);
  assertEquals(named.slice(0, 4), ["plan", "deploy", "status", "run"]);
  assertEquals(named.filter((name) => !(name in COMMANDS)), []);
  assert(introHelp().split("\n").every((line) => line.length <= 80));
});

Deno.test("the help of a command has valid examples, then its own flags, then the common ones", () => {
  for (const [name, { examples, flags }] of Object.entries(COMMANDS)) {
    const help = helpOf("help", name);
    assert(help.split("\n").slice(0, 3).includes(`  gcheck ${examples[0]}`), name);
    assert(help.split("\n").every((line) => line.length <= 80), name);
    for (const flag in flags) assertStringIncludes(help, `\n  -${flag}`);
    for (const example of ["help", "version"].includes(name) ? [] : examples) {
      const words = example.split(/ [|<>] /)[0].match(/'[^']*'|\S+/g);
      assertEquals(
        parseClientArguments(words.map((word) => word.replaceAll("'", ""))).command,
        name,
      );
    }
  }
  const help = helpOf("help", "copy");
  assert(/^Flags:\n +-mode [^]*^Common flags:[^]*^ +-server /m.test(help));
  assertEquals(helpOf("help", "ls"), helpOf("list-members", "-h"));
});

Deno.test("the help of a command has one line for each flag, and -help all that there is to say", () => {
  for (const [name, { flags }] of Object.entries(COMMANDS)) {
    const lists = helpOf("help", name).split("\n\n").filter((part) =>
      /^(Common f|F)lags:/.test(part)
    );
    const lines = lists.flatMap((list) => list.trimEnd().split("\n").slice(1));
    assertEquals(lines.length, Object.keys(flags).length, name);
    assertEquals(lines.filter((line) => line.endsWith("…")), [], name);
  }
  assertMatch(
    helpOf("help", "reboot"),
    /^ {2}-boot-timeout DURATION +how long .* \(default 10m\)$/m,
  );
  const full = helpOf("run", "--help").replace(/\s+/g, " ");
  assertMatch(full, /-target CONDITIONS .*? all conditions must match\..* -nodes /);
});

Deno.test("the help of a step has an example and the flags of that step only", () => {
  for (const [name, { steps = {} }] of Object.entries(COMMANDS)) {
    for (const step of Object.keys(steps)) {
      const examples = helpOf("help", name, step).match(/^ {2}gcheck \S+ \S+/gm);
      assertEquals(new Set(examples), new Set([`  gcheck ${name} ${step}`]));
      assertEquals(helpOf(name, step, "-h"), helpOf("help", name, step));
    }
  }
  const flags = helpOf("help", "schedule", "rollback").split("Common flags")[0].match(
    /^ {2}-\S+/gm,
  );
  assertEquals(flags, [
    "  -batch-size",
    "  -stage-delay",
    "  -ignore",
    "  -judge-all",
    "  -force",
    "  -dry-run",
    "  -comment",
  ]);
});

Deno.test("a flag is described as it applies to the command, and the reference has all cases", () => {
  const textOf = (...args: string[]) => helpOf(...args).replace(/\s+/g, " ");
  assertMatch(
    textOf("tags", "-help"),
    /-nodes [^]*?values. Default: the member that gcheck is connected to. -alive-only/,
  );
  assertMatch(
    textOf("schedule", "-help"),
    /-max-failures \S+ Halt the ([^.]*\. ){3}Default: no limit\./,
  );
  assertMatch(
    textOf("check", "-help"),
    /-max-failures \S+ With -batch-size([^.]*\. ){5}Default: 0\. -/,
  );
  assertStringIncludes(textOf("ls", "-help"), "Format: text, json or jsonl.");
  assertStringIncludes(
    topicHelp("flags").replace(/\s+/g, " "),
    "For token: How long the token is valid. Default: never.",
  );
});

Deno.test("flags of the same name fill the same field, which other commands get with its default", () => {
  const filling = ({ field, default: given, off }) => [field, given, off];
  for (const [command, { flags }] of Object.entries(COMMANDS)) {
    for (const name in flags) {
      assertEquals(filling(flags[name]), filling(CLIENT_FLAGS[name]), `${command} -${name}`);
    }
  }
});

Deno.test("the list of flags has a line for each, with its default", () => {
  assertEquals(flagListMarkdown(FLAGS).split("\n"), [
    "- **`-n N`** How often. More is more. Range: 0 to 9. Default: `3`.",
    "- **`-place FILE`** Where it is|was. Default: the state directory.",
    "- **`-label TEXT`** Its label. Default: none.",
    "- **`-quick`** Be quick. Default: off.",
    "",
  ]);
});

Deno.test("a description with code and a list is rendered for Markdown and for a terminal", () => {
  const meaning = "Like -n, for `a*` or `'b c'`, but not *:\n- `x` is fast.\n- `y` is slow.";
  const flags = { quick: { ...FLAGS.quick, meaning } };
  assertEquals(flagListMarkdown(flags).split("\n"), [
    "- **`-quick`** Like `-n`, for `a*` or `'b c'`, but not \\*:",
    "  - `x` is fast.",
    "  - `y` is slow.",
    "",
    "  Default: off.",
    "",
  ]);
  assertEquals(programHelp(flags, { summary: "", usage: "" }).split("\n").slice(5), [
    `  -quick  Like -n, for "a*" or 'b c', but not *:`,
    '            - "x" is fast.',
    '            - "y" is slow.',
    "          Default: off.",
    "",
  ]);
});

Deno.test("the help of a command explains its exit codes itself, and has no backticks", () => {
  for (const name of Object.keys(COMMANDS)) {
    const help = helpOf(name, "-help");
    assert(!help.includes("`"), name);
    if (name !== "help" && name !== "version") assertMatch(help, /^Exit codes:\n {2}0 {2}\w/m);
  }
});

Deno.test("the reference has an item for every flag", () => {
  for (const flags of [DAEMON_SETTINGS, CLIENT_FLAGS]) {
    const lines = flagListMarkdown(flags).trimEnd().split(/\n(?=- )/);
    assertEquals(lines.length, Object.keys(flags).length);
    for (const name of Object.keys(flags)) {
      assert(lines.some((line) => line.startsWith(`- **\`-${name}`)), name);
    }
  }
});

Deno.test("the version is that of deno.json", () => {
  const url = new URL("../../deno.json", import.meta.url);
  assertEquals(VERSION, JSON.parse(Deno.readTextFileSync(url)).version);
});
