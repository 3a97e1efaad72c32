/**
 * The examples of each release, and the check files in its documents, give the same outcomes and exit
 * statuses. They name servers, so they run in a network namespace that reaches none.
 */
import { assert } from "@std/assert";
import { dirname, join } from "@std/path";
import { print } from "../../scripts/print.ts";
import { type CommandLine, runCommand } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { CURRENT, type Programs, testEachRelease } from "./programs.ts";
import { assertStillStated, parseOutput, statementsOf, VARYING } from "./statements.ts";

/** What commands of checks print, such as free space, varies as well. */
const MEASURED = new RegExp(`${VARYING.source}|\\]\\.output$`);

/** Exit status of `gcheck` for a text that is no check file, or that needs variables. */
const BAD_FILE = ".exit = 2";

/** Checks that 07511d8 accepted and 0.1.0 refused, of which no document has an example. */
const UNDOCUMENTED = {
  "braces.json": {
    type: "file_contains",
    path: "/etc/passwd",
    check: "{{.Name}}",
    action: "docker inspect --format '{{.State.Running}}' web",
  },
  "relative_path.json": { type: "file_exists", path: "etc/passwd" },
  "wildcard.json": { type: "file_exists", path: "/etc/*.conf" },
};

const CAN_ISOLATE = await runCommand(isolated({ program: "true", args: [] }))
  .then(({ code }) => code === 0, () => false);
if (!CAN_ISOLATE) print("skipped: the check files of releases need unshare(1) and ip(8)");

testEachRelease("the check files of %s give the same outcomes", async (release, test) => {
  await inTemporaryFolder(async (folder) => {
    const files = checkFilesOf(release);
    assert(files.size > 3, "the documents of the release were not understood");
    for (const [name, text] of files) {
      const path = join(folder, name);
      Deno.mkdirSync(dirname(path), { recursive: true });
      Deno.writeTextFileSync(path, text);
      // Once more after a difference: the load of this host may have changed between the two runs.
      const fn = () => compare(release, name, path).catch(() => compare(release, name, path));
      await test.step({ name, fn, ignore: !CAN_ISOLATE });
    }
  });
});

async function compare(release: Programs, subject: string, path: string): Promise<void> {
  const before = await localCheck(release, path);
  if (before.includes(BAD_FILE)) return;
  const after = await localCheck(CURRENT, path);
  assertStillStated({ version: release.version, subject, before, after });
}

async function localCheck(programs: Programs, path: string): Promise<string[]> {
  const line = programs.command("gcheck", [`-file=${path}`, "-output=json", "local-check"]);
  const { code, stdout } = await runCommand(isolated(line));
  return statementsOf({ exit: code, output: parseOutput(stdout, "json") }, MEASURED);
}

function isolated(line: CommandLine): CommandLine {
  const flags = Deno.uid() === 0 ? ["--net"] : ["--net", "--map-root-user"];
  const script = ["sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
  return { ...line, program: "unshare", args: [...flags, ...script, line.program, ...line.args] };
}

/** The texts of the examples and of the blocks in JSON, YAML and TOML, by a name for each. */
function checkFilesOf({ directory }: Programs): Map<string, string> {
  const read = (name: string) => Deno.readTextFileSync(join(directory, name));
  const files = new Map(namesIn(directory, "examples").map((name) => [name, read(name)]));
  for (const [name, check] of Object.entries(UNDOCUMENTED)) {
    files.set(name, JSON.stringify({ check }));
  }
  const pages = ["README.md", ...namesIn(directory, "docs").filter((name) => name.endsWith(".md"))];
  for (const page of pages) {
    const text = read(page);
    const fenced = text.matchAll(/^```(json|yaml|toml)(?: (\S+))?\n(.*?)^```$/gms);
    for (const [index, [, format, name, block]] of [...fenced].entries()) {
      // Most blocks without a name are the examples of check types.
      const type = block!.match(/"type": "(\w+)"/)?.[1] ?? "block";
      files.set(`${page}/${index + 1}/${name ?? `${type}.${format}`}`, block!);
    }
    for (const [index, [block]] of [...text.matchAll(/^ {4}\{\n.*?^ {4}\}$/gms)].entries()) {
      files.set(`${page}/${index + 1}/indented.json`, block);
    }
  }
  return files;
}

function namesIn(directory: string, folder: string): string[] {
  try {
    const entries = Array.from(Deno.readDirSync(join(directory, folder)));
    return entries.filter(({ isFile }) => isFile).map(({ name }) => `${folder}/${name}`).sort();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return [];
    throw error;
  }
}
