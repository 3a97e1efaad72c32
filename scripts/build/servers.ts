/**
 * `deno task build`: writes an archive for each Linux platform to `dist/servers/`, which
 * `scripts/install-ssh.sh` sends to a server. It holds `install.sh` and `build`: the executable, or
 * for this platform the folder with the launcher if the runtime cannot be had.
 * @module
 */
import { join } from "@std/path";
import { IS_LINUX } from "../../lib/base/deno/startup/system.ts";
import { print, printError } from "../print.ts";
import { type Target, TARGETS } from "../release/targets.ts";
import { compileFor, EXECUTABLE, NoRuntimeError, writeBundle } from "./compile.ts";
import { writeLaunched } from "./install.ts";
import { BuildError, mayStart, outputOf, runTask } from "./steps.ts";

const HELP = `usage: deno task build

Writes an archive for each Linux platform to dist/servers/, for scripts/install-ssh.sh.`;
const SERVERS = "dist/servers";
/** `COMPILED_IN` names this folder if `compile` or `release` has just built from the same sources. */
const IS_COMPILED = Deno.env.get("COMPILED_IN") === Deno.cwd();

/** Writes the archive of a target, and returns its path. Raises `NoRuntimeError`. */
async function writeArchive(target: Target): Promise<string> {
  await using cleanUp = new AsyncDisposableStack();
  const work = await Deno.makeTempDir({ prefix: "gossipcheck-build-" });
  cleanUp.defer(() => Deno.remove(work, { recursive: true }));
  try {
    if (IS_COMPILED && target.triple === Deno.build.target) {
      await Deno.copyFile(EXECUTABLE, join(work, "build"));
    } else await compileFor(join(work, "build"), target);
  } catch (error) {
    if (!(error instanceof NoRuntimeError) || target.triple !== Deno.build.target) throw error;
    printError(`build: using the bundle with a launcher, because ${error.message}`);
    await writeLaunched(join(work, "build"));
  }
  await Deno.copyFile("scripts/install.sh", join(work, "install.sh"));
  const archive = join(SERVERS, `${target.triple}.tar.gz`);
  // Apple's tar would add extended attributes, of which GNU tar warns, and `._` files.
  const flags = [...IS_LINUX ? [] : ["--no-xattrs"], "-czf", archive, "-C", work];
  await outputOf("tar", [...flags, "install.sh", "build"], { COPYFILE_DISABLE: "1" });
  return archive;
}

async function build(): Promise<void> {
  await Deno.remove(SERVERS, { recursive: true }).catch(() => {});
  if (!IS_COMPILED) await writeBundle();
  await Deno.mkdir(SERVERS);
  const archives: string[] = [];
  for (const target of TARGETS) {
    try {
      archives.push(await writeArchive(target));
    } catch (error) {
      if (!(error instanceof NoRuntimeError)) throw error;
      printError(`build: ${target.triple} is left out: ${error.message}`);
    }
  }
  if (archives.length === 0) throw new BuildError("no platform could be built");
  print(archives.join("\n"));
}

if (import.meta.main && mayStart("build", HELP)) await runTask("build", build);
