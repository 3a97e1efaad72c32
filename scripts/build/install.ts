/**
 * `deno task install`: compiles the programs and lets `scripts/install.sh` install them. If the
 * runtime for executables cannot be had, it installs the bundle, a copy of this Deno and a launcher.
 * @module
 */
import { join, resolve } from "@std/path";
import configuration from "../../deno.json" with { type: "json" };
import { SCRIPTS } from "./bundle.ts";
import { BUNDLE, compile, EXECUTABLE, NoRuntimeError } from "./compile.ts";
import { engineFlags } from "./engine_flags.ts";
import { smokeTest } from "./smoke.ts";
import { mayStart, runTask } from "./steps.ts";
import { printError } from "../print.ts";

const LAUNCHED = "dist/launched";

const HELP = `usage: deno task install

Builds gossipcheckd and gcheck, and installs them in /usr/local/bin for root, and otherwise in
~/.local/bin. To choose another directory, set GOSSIPCHECK_INSTALL_DIR.`;

/** Selects the program as the executable does, and runs it under its permission set. */
const LAUNCHER = `#!/bin/sh
# Runs the bundle in the folder of this file as gossipcheckd or gcheck.
launcher=$(readlink -f "$0") || exit
folder=\${launcher%/*}
case \${0##*/}:\${1:-} in
  gossipcheckd:* | gcheck:*) program=\${0##*/} ;;
  *:daemon) program=gossipcheckd && shift ;;
  *) program=gcheck ;;
esac
export DENO_NO_UPDATE_CHECK=1 DENO_NO_PACKAGE_JSON=1 DENO_DISABLE_NODE_SHIM=1
exec "$folder/deno" run --quiet --no-prompt --no-lock --no-code-cache \\
  ${engineFlags().join(" ")} \\
  --config="$folder/deno.json" -P="$program" "$folder/$program.js" "$@"
`;

/** Writes a folder that runs the bundle and needs nothing else, and tries it. Raises `BuildError`. */
export async function writeLaunched(folder: string): Promise<void> {
  await Deno.remove(folder, { recursive: true }).catch(() => {});
  await Deno.mkdir(folder);
  const unused = SCRIPTS.map((name) => `${name}.gz`);
  for await (const { name, isFile } of Deno.readDir(BUNDLE)) {
    if (!isFile || name.endsWith(".map") || unused.includes(name)) continue;
    await Deno.copyFile(join(BUNDLE, name), join(folder, name));
  }
  // The code caches are for this version of Deno, and npx keeps its copy only in a cache.
  await Deno.copyFile(Deno.execPath(), join(folder, "deno"));
  const { unstable, permissions: { gossipcheckd, gcheck } } = configuration;
  const settings = { unstable, permissions: { gossipcheckd, gcheck } };
  await Deno.writeTextFile(join(folder, "deno.json"), JSON.stringify(settings, null, 2));
  await Deno.writeTextFile(join(folder, "launcher"), LAUNCHER, { mode: 0o755 });
  await smokeTest(join(folder, "launcher"));
}

/** Builds the programs, and returns the path of the executable or of the folder with the launcher. */
async function build(): Promise<string> {
  try {
    await compile();
    return EXECUTABLE;
  } catch (error) {
    if (!(error instanceof NoRuntimeError)) throw error;
    printError(`install: using the bundle with a launcher, because ${error.message}`);
    await writeLaunched(LAUNCHED);
    return LAUNCHED;
  }
}

async function install(): Promise<void> {
  const { code } = await new Deno.Command("/bin/sh", {
    args: [resolve("scripts/install.sh")],
    env: { GOSSIPCHECK_BUILD: resolve(await build()) },
    cwd: Deno.env.get("INIT_CWD") ?? ".",
  }).spawn().status;
  Deno.exitCode = code;
}

if (import.meta.main && mayStart("install", HELP)) await runTask("install", install);
