/**
 * The programs of a release, taken from the git history, and those of the working tree.
 * @module
 */
import { join } from "@std/path";
import { type CommandLine, mustRun, runCommand } from "../support/process.ts";
import { commandOf, type Program, PROJECT } from "../support/programs.ts";
import { testCache } from "../support/test_cache.ts";
import { inMixedClusters, onlyRelease, RELEASES } from "./releases.ts";

/** The files of one version. */
export interface Sources {
  readonly version: string;
  /** The folder with its sources and documents. */
  readonly directory: string;
}

/** Both programs of one version. */
export interface Programs extends Sources {
  /** The command line of one of its programs. */
  command(program: Program, args: readonly string[]): CommandLine;
}

/** The programs of the working tree. */
export const CURRENT: Programs = { version: "current", directory: PROJECT, command: commandOf };

const SOURCES = { gossipcheckd: "main.ts", gcheck: "cli.ts" } as const;

type ReleaseTest<Given = Programs> = (
  release: Given,
  context: Deno.TestContext,
) => Promise<void> | void;

/** Registers a test that reads the files of each release, or of `releases`, and starts none. */
export function testSources(
  name: string,
  test: ReleaseTest<Sources>,
  { releases = RELEASES, ignore = false } = {},
): void {
  if (releases.length === 0) throw new Error(`the test "${name}" has no release to run with`);
  for (const release of releases) {
    const isMissing = !hasCommit(release.commit);
    const because = isMissing
      ? " (skipped: this clone lacks its commit; git fetch --unshallow)"
      : "";
    Deno.test(
      name.replace("%s", release.version) + because,
      { ignore: ignore || isMissing },
      async (context) => await test(await sourcesOf(release.version), context),
    );
  }
}

/**
 * Registers a test that starts the programs of each of `releases`; `%s` in its name is the version.
 * CI starts only the last release: select them with `inMixedClusters`, or see `records.ts`.
 */
export function testEachRelease(
  name: string,
  test: ReleaseTest,
  { releases = inMixedClusters(RELEASES), ignore = false } = {},
): void {
  testSources(
    name,
    async ({ version }, context) => await test(await programsOf(version), context),
    { releases, ignore },
  );
}

/** Registers a test for the last release, with which nodes and clients must work together. */
export function testLastRelease(name: string, test: ReleaseTest, { ignore = false } = {}): void {
  testEachRelease(name, test, { releases: RELEASES.slice(-1), ignore });
}

/** Registers a test of a release that is too old. It builds that release, so put it in a `*_full_test.ts`. */
export function testRelease(
  version: string,
  name: string,
  test: ReleaseTest,
  { ignore = false } = {},
): void {
  testEachRelease(name, test, { releases: onlyRelease(version), ignore });
}

/** The option `wrap` of a test node that runs these programs in place of the current ones. */
export function running(programs: Programs): (line: CommandLine) => CommandLine {
  return (line) => {
    const daemon = commandOf("gossipcheckd", []);
    const isDaemon = line.program === daemon.program &&
      daemon.args.every((word, index) => line.args[index] === word);
    const program = isDaemon ? "gossipcheckd" : "gcheck";
    return programs.command(program, line.args.slice(commandOf(program, []).args.length));
  };
}

/** Whether this clone has a commit. */
export function hasCommit(commit: string): boolean {
  const args = ["cat-file", "-e", `${commit}^{commit}`];
  try {
    return new Deno.Command("git", { args, cwd: PROJECT }).outputSync().success;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

/** The files of a release of `RELEASES`. */
export async function sourcesOf(version: string): Promise<Sources> {
  const { commit } = RELEASES.find((release) => release.version === version)!;
  const directory = join(testCache(), `sources-${commit.slice(0, 12)}`);
  await unpackOnce(commit, directory);
  return { version, directory };
}

/** The programs of a release of `RELEASES`. */
export async function programsOf(version: string): Promise<Programs> {
  const { commit } = RELEASES.find((release) => release.version === version)!;
  const directory = join(testCache(), `release-${commit.slice(0, 12)}-deno-${Deno.version.deno}`);
  await unpackOnce(commit, directory, bundle);
  const { tasks } = JSON.parse(Deno.readTextFileSync(join(directory, "deno.json")));
  return {
    version,
    directory,
    command: (program, args) => {
      // With the flags of its task, from its bundle if it has one.
      const words: string[] = tasks[program].command.split("deno ").at(-1).split(" ").slice(0, -1);
      const module = tasks.bundle === undefined ? SOURCES[program] : `dist/tests/${program}.js`;
      return {
        program: Deno.execPath(),
        args: [...words, module, ...args],
        directory,
        environment: { NO_COLOR: "1" },
      };
    },
  };
}

/** Unpacks a commit, and builds it. The folder is kept for later runs; test files take turns. */
async function unpackOnce(commit: string, directory: string, build?: typeof bundle): Promise<void> {
  using marker = await Deno.open(`${directory}.ready`, { create: true, write: true });
  await marker.lock(true);
  const isThere = await Deno.stat(directory).then(() => true, () => false);
  if (isThere && (await marker.stat()).size > 0) return;
  await marker.truncate(0);
  if (isThere) await Deno.remove(directory, { recursive: true });
  await Deno.mkdir(directory);
  const archive = join(directory, "release.tar");
  await mustRun({ program: "git", args: ["archive", "-o", archive, commit], directory: PROJECT });
  await mustRun({ program: "tar", args: ["-xf", archive, "--no-same-owner"], directory });
  await Deno.remove(archive);
  await build?.(directory);
  await marker.write(new TextEncoder().encode(commit));
}

async function bundle(directory: string): Promise<void> {
  const deno = (...args: string[]) => mustRun({ program: Deno.execPath(), args, directory });
  await deno("cache", "--quiet", ...Object.values(SOURCES));
  const { tasks } = JSON.parse(Deno.readTextFileSync(join(directory, "deno.json")));
  if (tasks.bundle !== undefined) await deno("task", "--quiet", "bundle");
}

/** The commands and the flags that a help text lists. */
export interface Help {
  readonly commands: readonly string[];
  /** Each flag with its dash, and whether it takes a value. */
  readonly flags: ReadonlyMap<string, boolean>;
}

/** Reads the help that a program prints for these arguments. */
export async function helpOf(
  programs: Programs,
  program: Program,
  args: readonly string[] = ["-help"],
): Promise<Help> {
  const { stdout } = await runCommand(programs.command(program, args));
  const hasCommands = program === "gcheck" && args[0] === "-help";
  // The commands come first, under one heading or in groups, and then the flags.
  const section = hasCommands
    ? stdout.match(/^[A-Z].*:\n(?: .*\n)+/gm)!.filter((list) =>
      /:\n {2}(?!gcheck )[a-z]/.test(list)
    ).join("")
    : "";
  // Up to 0.7.0, `gcheck -help` lists all flags itself.
  const all = section !== "" && stdout.includes("gcheck help flags")
    ? await mustRun(programs.command(program, ["help", "flags"]))
    : stdout;
  const flags = all.matchAll(/^ {2}(-[a-z][a-z-]*)( \S)?/gm);
  return {
    commands: Array.from(section.matchAll(/^ {2}([a-z][a-z-]*)/gm), ([, name]) => name!),
    flags: new Map(Array.from(flags, ([, name, value]) => [name!, value !== undefined])),
  };
}
