/**
 * The short script of `gcheck`: `cli.ts` with only the commands that an operator waits for most
 * often. It has no check files, check types or host, which halves the bytes to load.
 * An import map replaces the dynamic imports of all other code with `left_out.ts`.
 * @module
 */
import configuration from "../../deno.json" with { type: "json" };
import { COMMANDS } from "../../lib/cli/command_table.ts";

const ROOT = new URL("../../", import.meta.url);

/** The commands of the short script, by their file in `lib/cli/commands/`. */
const SHORT_COMMANDS: Readonly<Record<string, readonly string[]>> = {
  "run.ts": ["run"],
  "list_members.ts": ["list-members", "facts"],
  "results.ts": ["results"],
  "cancel.ts": ["cancel"],
};

/** What `lib/cli/run_client.ts` loads only for commands that read or run checks. */
const FOR_CHECKS = [
  "lib/checks/facts.ts",
  "lib/checks/files/extend.ts",
  "lib/checks/files/load.ts",
  "lib/checks/present_state.ts",
  "lib/checks/probe.ts",
  "lib/checks/variables/node.ts",
  "lib/cli/goss_files.ts",
  "lib/deno/host/host.ts",
  "lib/deno/storage/secret_directories.ts",
  "lib/run/runner.ts",
];

/** The words that name a command of the short script, and those that need the full one. */
export function commandWords(): { readonly short: string[]; readonly full: string[] } {
  const wordsOf = (name: string) => [name, ...COMMANDS[name]!.aliases ?? []];
  const short = Object.values(SHORT_COMMANDS).flat().flatMap(wordsOf);
  const withCode = Object.keys(COMMANDS).filter((name) => COMMANDS[name]!.run !== undefined);
  const full = withCode.flatMap(wordsOf).filter((word) => !short.includes(word));
  return { short, full: [...full, "__complete"] };
}

/** The import map under which `cli.ts` becomes the short script. */
export function shortImportMap(): object {
  const url = (path: string) => new URL(path, ROOT).href;
  const leftOut = (paths: readonly string[]) =>
    Object.fromEntries(paths.map((path) => [url(path), url("scripts/build/left_out.ts")]));
  const kept = Object.keys(SHORT_COMMANDS).map((file) => `lib/cli/commands/${file}`);
  const commands = filesIn("lib/cli/commands/").filter((path) => !kept.includes(path));
  const imports = Object.entries(configuration.imports).map(([name, path]) => [name, url(path)]);
  return {
    imports: Object.fromEntries(imports),
    scopes: {
      [url("cli.ts")]: leftOut(["lib/cli/completion/complete.ts"]),
      [url("lib/cli/definitions/")]: leftOut([...commands, "lib/cli/completion/scripts.ts"]),
      [url("lib/cli/signed_submission.ts")]: leftOut(["lib/access/confinement.ts"]),
      [url("lib/cli/run_client.ts")]: leftOut(FOR_CHECKS),
      // The template engine. The configuration is read only for a hint, which a failure leaves out.
      [url("lib/config/configuration.ts")]: leftOut(["lib/notify/receivers/body.ts"]),
    },
  };
}

function filesIn(folder: string): string[] {
  return [...Deno.readDirSync(new URL(folder, ROOT))].flatMap(({ name, isDirectory }) =>
    isDirectory ? filesIn(`${folder}${name}/`) : [folder + name]
  );
}
