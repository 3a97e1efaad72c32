/**
 * Turns modules into minified scripts with source maps.
 *
 * `deno bundle` resolves the imports, and a newer esbuild minifies. The esbuild of `deno bundle --minify` inlines a
 * `using` variable whose only use is in the next statement, and so drops its disposal (evanw/esbuild#4482).
 * @module
 */
import { basename, fromFileUrl, join } from "@std/path";

const ROOT = fromFileUrl(new URL("../../", import.meta.url));
/** It is not in `deno.lock`, because a plain `deno compile` embeds all packages of that file. */
const MINIFIER = "npm:esbuild@0.28.2";
/**
 * Without `--minify`, the bundler wraps each module in an object with one method, which is named by the module's path.
 * The first group is the text before that name.
 */
const MODULE_PATH = /^(var \w+ = __(?:esm|commonJS)\(\{\n +(?:async )?)"[^"]+"/gm;

/** Modules of one folder, each of which becomes a script with all that it imports. */
export interface ScriptSources {
  /** Their paths, absolute or relative to the project. */
  readonly modules: readonly string[];
  readonly format: "cjs" | "esm";
  /** Patterns of the imports that stay imports. */
  readonly external?: readonly string[];
  /** The name of the script of a single module, without `.js`. By default a script is named like its module. */
  readonly name?: string;
}

/** Writes `NAME.js` and `NAME.js.map` of each module to `folder`, an absolute path. Raises `Error`. */
export async function buildScripts(sources: ScriptSources, folder: string): Promise<void> {
  const { modules, format, external = [], name } = sources;
  const names = name === undefined ? modules.map((path) => basename(path, ".ts")) : [name];
  const scripts = names.map((each) => join(folder, `${each}.js`));
  const common = [`--format=${format}`, "--sourcemap=linked"];
  await runDeno("deno bundle", [
    ...["bundle", "--quiet", ...common],
    name === undefined ? `--outdir=${folder}` : `--output=${scripts[0]}`,
    ...external.map((pattern) => `--external=${pattern}`),
    ...modules,
  ]);
  for (const script of scripts) await removeModulePaths(script);
  await runDeno("the minifier", [
    ...["run", "--quiet", "--no-config", "--allow-all", MINIFIER, ...common],
    ...["--minify", "--platform=neutral", "--log-level=error"],
    ...["--allow-overwrite", `--outdir=${folder}`, ...scripts],
  ]);
}

/**
 * Gives the methods of all modules one name, which no code reads. A path may be one of the machine that builds,
 * and a program starts slower if over a thousand objects each have a key of their own.
 */
async function removeModulePaths(script: string): Promise<void> {
  const text = await Deno.readTextFile(script);
  await Deno.writeTextFile(script, text.replaceAll(MODULE_PATH, "$1m"));
}

async function runDeno(what: string, args: readonly string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [...args],
    cwd: ROOT,
    // Deno downloads both tools once. Unlike later versions, Deno 2.6 trusts only its own
    // certificates, and not those that the system trusts, such as that of a proxy.
    env: {
      NO_COLOR: "1",
      DENO_TLS_CA_STORE: Deno.env.get("DENO_TLS_CA_STORE") ?? "mozilla,system",
    },
    stdin: "null",
    stdout: "null",
  }).output();
  if (!success) throw new Error(`${what} failed:\n${new TextDecoder().decode(stderr).trim()}`);
}
