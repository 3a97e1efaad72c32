/**
 * The check files of a version: its examples, and those in its documents. They name servers, so they
 * run in a network namespace that reaches none.
 * @module
 */
import { dirname, join } from "@std/path";
import { pagesIn } from "../../scripts/docs/pages.ts";
import { print } from "../../scripts/print.ts";
import { type CommandLine, runCommand } from "../support/process.ts";
import type { Sources } from "./programs.ts";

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

/** Whether this user can run a program `isolated`. */
export const CAN_ISOLATE: boolean = await runCommand(isolated({ program: "true", args: [] }))
  .then(({ code }) => code === 0, () => false);
if (!CAN_ISOLATE) print("skipped: the check files of releases need unshare(1) and ip(8)");

/** Runs a program in a network namespace of its own, with nothing but loopback. */
export function isolated(line: CommandLine): CommandLine {
  const flags = Deno.uid() === 0 ? ["--net"] : ["--net", "--map-root-user"];
  const script = ["sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
  return { ...line, program: "unshare", args: [...flags, ...script, line.program, ...line.args] };
}

/** Runs a program in the namespace of the isolated process `pid`. */
export function beside(pid: number, line: CommandLine): CommandLine {
  const flags = Deno.uid() === 0 ? ["--net"] : ["--net", "--user", "--preserve-credentials"];
  const args = [`--target=${pid}`, ...flags, line.program, ...line.args];
  return { ...line, program: "nsenter", args };
}

/** Writes the check files of a version below a folder, and returns their paths from there. */
export function writeCheckFiles(sources: Sources, folder: string): string[] {
  return Array.from(checkFilesOf(sources), ([name, text]) => {
    Deno.mkdirSync(dirname(join(folder, name)), { recursive: true });
    Deno.writeTextFileSync(join(folder, name), text);
    return name;
  });
}

/** The texts of the examples and of the blocks in JSON, YAML and TOML, by a name for each. */
function checkFilesOf({ directory }: Sources): Map<string, string> {
  const read = (name: string) => Deno.readTextFileSync(join(directory, name));
  const files = new Map(namesIn(directory, "examples").map((name) => [name, read(name)]));
  for (const [name, check] of Object.entries(UNDOCUMENTED)) {
    files.set(name, JSON.stringify({ check }));
  }
  for (const page of pagesIn(directory)) {
    const text = read(page);
    const fenced = text.matchAll(/^```(json|yaml|toml)(?: (\S+))?\n(.*?)^```$/gms);
    for (const [index, [, format, name, block]] of [...fenced].entries()) {
      // The package manager takes many seconds for each; `examples/` has this type too.
      if (/type"?: "?updates/.test(block!)) continue;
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
