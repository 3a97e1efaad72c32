/**
 * The test files of the project. A file's path decides when it runs, and what it runs against.
 * @module
 */
import { join } from "@std/path";
import { PROJECT } from "../support/programs.ts";

/** `quick` runs in `deno task test`, `long` in `.ci/run`, and `full` only in `.ci/run all`. */
export type Tier = "quick" | "long" | "full";

/** The tier of a test file, by the end of its name. */
export function chooseTier(path: string): Tier {
  if (/_(full|endurance)_test\.ts$/.test(path)) return "full";
  return path.endsWith("_long_test.ts") ? "long" : "quick";
}

/** Whether a path is one of `places`, or is in one of these folders. */
export function isWithin(path: string, places: readonly string[]): boolean {
  return places.some((place) => path === place || path.startsWith(`${place}/`));
}

/** Whether a test is next to the source that it tests. Such tests run with few permissions. */
export function isUnitTest(path: string): boolean {
  return !isWithin(path, ["tests"]);
}

/** Whether a test runs in virtual time, so that a busy machine cannot disturb it. */
export function isVirtual(path: string): boolean {
  return isWithin(path, ["tests/sim", "tests/fuzz"]);
}

/**
 * Whether a test measures the memory of daemons. It needs the whole machine, because a daemon that lacks CPU
 * time collects its garbage less often.
 */
export function measuresMemory(path: string): boolean {
  return isWithin(path, ["tests/e2e/daemon/load"]) && path.endsWith("_endurance_test.ts");
}

/** Whether a test needs the executable or the packages. The others start the programs with Deno. */
export function needsExecutable(path: string): boolean {
  const folders = ["distributions", "month", "oracles", "release", "vm"];
  return path.includes("_executable_") || isWithin(path, folders.map((name) => `tests/${name}`));
}

/** The sorted paths of all files that Deno takes for tests, relative to the project. */
export function findTestFiles(folder = ""): string[] {
  const paths: string[] = [];
  for (const { name, isDirectory } of Deno.readDirSync(join(PROJECT, folder))) {
    const path = join(folder, name);
    if (name.startsWith(".") || path === "dist") continue;
    if (isDirectory) paths.push(...findTestFiles(path));
    else if (/(^|[._])test\.m?[jt]sx?$/.test(name)) paths.push(path);
  }
  return paths.sort();
}
