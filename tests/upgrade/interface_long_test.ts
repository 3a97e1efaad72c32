/** The commands, flags, exports and JSON fields of the last release are still there. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { runCommand } from "../support/process.ts";
import type { Program } from "../support/programs.ts";
import {
  CURRENT,
  type Help,
  helpOf,
  type Programs,
  type Sources,
  testSources,
} from "./programs.ts";
import { testOutput } from "./records.ts";
import { RELEASES } from "./releases.ts";
import { anonymous, assertStillStated, parseOutput, statementsOf } from "./statements.ts";

const LAST = { releases: RELEASES.slice(-1) };

/** Whether each flag takes a value. */
type Flags = Record<string, boolean>;

testOutput("the flags of gossipcheckd %s are accepted", {
  id: "daemon_flags",
  produce: async (release) => Object.fromEntries((await helpOf(release, "gossipcheckd")).flags),
}, async (flags) => {
  assert(Object.keys(flags).length > 10, "the help of the release was not understood");
  await assertKnown("gossipcheckd", [], flags);
  assertListed(flags, await helpOf(CURRENT, "gossipcheckd"));
});

/** The help of this version by command. */
const COMMAND_HELP = new Map<string, Help>();

testOutput("the commands and flags of gcheck %s are accepted", {
  id: "client_flags",
  produce: readClientFlags,
}, async ({ flags, byCommand }, _version, test) => {
  const commands = Object.keys(byCommand);
  const isUnderstood = commands.length > 5 && Object.keys(flags).length > 10;
  assert(isUnderstood, "the help of the release was not understood");
  await assertKnown("gcheck", ["check"], flags);
  const present = await helpOf(CURRENT, "gcheck");
  assertEquals(commands.filter((command) => !present.commands.includes(command)), []);
  for (const [command, before] of Object.entries(byCommand)) {
    await test.step(command, async () => {
      const after = COMMAND_HELP.get(command) ?? await helpOf(CURRENT, "gcheck", ["help", command]);
      COMMAND_HELP.set(command, after);
      assertListed(before, after);
    });
  }
});

async function readClientFlags(release: Programs) {
  const { commands, flags } = await helpOf(release, "gcheck");
  const byCommand: Record<string, Flags> = {};
  for (const command of commands) {
    const help = await helpOf(release, "gcheck", ["help", command]);
    byCommand[command] = Object.fromEntries(help.flags);
  }
  return { flags: Object.fromEntries(flags), byCommand };
}

/** A program names the first flag that it does not know, before it looks at any value. */
async function assertKnown(program: Program, args: string[], flags: Flags): Promise<void> {
  const words = Object.entries(flags).map(([flag, hasValue]) => hasValue ? `${flag}=1` : flag);
  const line = CURRENT.command(program, [...args, ...words, "-no-such-flag"]);
  const { code, stderr } = await runCommand(line);
  assertStringIncludes(stderr, "unknown flag -no-such-flag");
  assertEquals(code, 2);
}

function assertListed(flags: Flags, help: Help): void {
  const lost = Object.entries(flags).filter(([flag, hasValue]) =>
    help.flags.get(flag) !== hasValue
  );
  assertEquals(lost.map(([flag]) => flag), []);
}

testSources("what the modules of %s export is still exported", async (release) => {
  for (const module of ["main.ts", "cli.ts", "gossipcheck.ts"]) {
    const source = await Deno.readTextFile(join(release.directory, module)).catch(() => "");
    const names = Array.from(
      source.matchAll(/^export (?:async )?\w+ (\w+)/gm),
      ([, name]) => name!,
    );
    if (source !== "") await Deno.stat(join(CURRENT.directory, module));
    if (names.length === 0) continue;
    const exported = await import(`../../${module}`);
    assertEquals(names.filter((name) => !(name in exported)), [], module);
  }
}, LAST);

testSources("check files have every type, field and matcher of %s", (release) => {
  const [before, after] = [schemaFields(release), schemaFields(CURRENT)];
  assert(before.includes("file_exists.path"), "the schema of the release was not understood");
  assertStillStated({ version: release.version, subject: "JSON Schema", before, after });
}, LAST);

function schemaFields({ directory }: Sources): string[] {
  const { $defs } = JSON.parse(Deno.readTextFileSync(join(directory, "docs/checks.schema.json")));
  const fieldsOf = (schema: unknown): string[] => {
    const { properties = {}, anyOf = [], oneOf = [] } = Object(schema);
    return [...Object.keys(properties), ...[...anyOf, ...oneOf].flatMap(fieldsOf)];
  };
  return Object.entries($defs).flatMap(([name, schema]) =>
    fieldsOf(schema).map((field) => `${name}.${field}`)
  );
}

// The golden files hold what a short session cannot bring about, such as a conflict of names.
testSources("the golden files have every JSON field of those of %s", (release) => {
  const [before, after] = [goldenFields(release), goldenFields(CURRENT)];
  assert(before.length > 100, "the release has no golden files");
  assertStillStated({ version: release.version, subject: "golden files", before, after });
}, LAST);

function goldenFields({ directory }: Sources): string[] {
  const folder = join(directory, "tests/data/golden");
  return Array.from(Deno.readDirSync(folder)).flatMap(({ name }) => {
    const format = name.split(".").at(-1)!;
    if (!format.startsWith("json")) return [];
    const document = parseOutput(Deno.readTextFileSync(join(folder, name)), format);
    // The names of tags are data.
    return anonymous(statementsOf(document, /./)).filter((text) => !/\.tags\./.test(text));
  });
}
