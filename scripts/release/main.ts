/**
 * `deno task release`: compiles the programs for each target whose runtime can be had, and writes
 * `dist/release/`: a .deb, an .rpm, a tarball and the bare executable of each, `install.sh` and
 * `SHA256SUMS`. That folder is what `install.sh` expects on a web server.
 * @module
 */
import { join, resolve } from "@std/path";
import { VERSION } from "../../lib/base/version.ts";
import { compile, compileBundle, EXECUTABLE, NoRuntimeError } from "../build/compile.ts";
import { BuildError, outputOf, runTask, writeChecksums } from "../build/steps.ts";
import { print, printError } from "../print.ts";
import { writeTree } from "./contents.ts";
import { installNfpm, writePackages } from "./packages.ts";
import { type Target, TARGETS } from "./targets.ts";

const RELEASE = "dist/release";

/** Compiles for a target and returns the executable's path. Raises `NoRuntimeError`. */
async function executableOf(target: Target, work: string): Promise<string> {
  if (target.triple === Deno.build.target) return EXECUTABLE;
  // Deno would take DENORT_BIN for any target.
  if (Deno.env.has("DENORT_BIN") && !Deno.env.has(target.variable)) {
    throw new NoRuntimeError(`DENORT_BIN is for this processor; set ${target.variable} as well`);
  }
  const path = join(work, target.triple);
  await compileBundle(path, target);
  // The low byte of e_machine, see elf(5).
  if ((await Deno.readFile(path))[18] === target.elfMachine) return path;
  throw new BuildError(`the file in ${target.variable} is not a runtime for ${target.triple}`);
}

/** Writes the files of a target, and returns their paths within the release. */
async function releaseTarget(
  target: Target,
  { work, nfpm }: { readonly work: string; readonly nfpm: string },
): Promise<string[]> {
  const executable = await executableOf(target, work);
  const folder = join(RELEASE, target.triple);
  await Deno.mkdir(folder);
  await Deno.copyFile(executable, join(folder, "gossipcheck"));
  await writeChecksums(folder, ["gossipcheck"]);

  const name = `gossipcheck-${VERSION}-${target.triple}`;
  const tree = join(work, name);
  const paths = await writeTree(tree, executable);
  const tarball = `${name}.tar.gz`;
  const [packages] = await Promise.all([
    writePackages(RELEASE, { target, tree, paths, nfpm }),
    // Without entries for folders, so that unpacking into /usr/local changes none that exists.
    outputOf("tar", [
      ...["--create", "--gzip", `--file=${resolve(RELEASE, tarball)}`, "--owner=0", "--group=0"],
      ...[`--directory=${work}`, ...paths.map((path) => join(name, path))],
    ]),
  ]);
  return [...packages, tarball, `${target.triple}/gossipcheck`];
}

async function release(): Promise<void> {
  await Deno.remove(RELEASE, { recursive: true }).catch(() => {});
  await using cleanUp = new AsyncDisposableStack();
  const work = await Deno.makeTempDir({ prefix: "gossipcheck-release-" });
  cleanUp.defer(() => Deno.remove(work, { recursive: true }));
  const nfpm = await installNfpm(work);
  await compile();
  await Deno.mkdir(RELEASE);
  const files = ["install.sh"];
  await Deno.copyFile("scripts/install.sh", join(RELEASE, "install.sh"));
  for (const target of TARGETS) {
    try {
      files.push(...await releaseTarget(target, { work, nfpm }));
    } catch (error) {
      if (!(error instanceof NoRuntimeError)) throw error;
      printError(`release: ${target.triple} is left out: ${error.message}`);
    }
  }
  await writeChecksums(RELEASE, files);
  print([...files, "SHA256SUMS"].map((file) => join(RELEASE, file)).join("\n"));
}

if (import.meta.main) await runTask("release", release);
