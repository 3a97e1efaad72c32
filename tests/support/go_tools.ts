/**
 * Builds the programs under `tests/interop/go/` and Serf. The executables stay in the user's cache for later
 * runs.
 * @module
 */
import { basename, fromFileUrl, join } from "@std/path";
import { mustRun, runCommand } from "./process.ts";
import { testCache } from "./test_cache.ts";

/** The version of Serf that the tests are written for. */
export const SERF_VERSION = "v0.11.0";

/** What is missing to build the Go programs here; `undefined` if nothing is. */
export async function missingForGo(): Promise<string | undefined> {
  try {
    const { code } = await runCommand({ program: "go", args: ["version"] });
    return code === 0 ? undefined : "a working Go";
  } catch {
    return "Go";
  }
}

/** Builds `tests/interop/go/<name>` and returns the executable's path. */
export async function buildGoTool(name: "goss" | "peer" | "relay" | "vectors"): Promise<string> {
  return await build(name, { folder: name, what: "." });
}

/** Builds the program `goss` as its users have it and returns its path. */
export async function buildGoss(): Promise<string> {
  return await build("goss-program", {
    folder: "goss",
    what: "github.com/goss-org/goss/cmd/goss",
  });
}

async function build(
  name: string,
  { folder, what }: { readonly folder: string; readonly what: string },
): Promise<string> {
  await using cache = await lockedCache();
  const built = join(cache.path, name);
  await mustRun(
    {
      program: "go",
      args: ["build", "-o", built, what],
      directory: fromFileUrl(new URL(`../interop/go/${folder}`, import.meta.url)),
    },
    { timeoutMs: 300_000 },
  );
  return built;
}

/** Installs the `serf` program and returns its path. */
export function installSerf(): Promise<string> {
  return installGoProgram("github.com/hashicorp/serf/cmd/serf", SERF_VERSION);
}

/** Installs the program of a Go package and returns its path. */
export async function installGoProgram(path: string, version: string): Promise<string> {
  await using folder = await lockedCache();
  const bin = join(folder.path, `${basename(path)}-${version}`);
  await mustRun(
    {
      program: "go",
      args: ["install", `${path}@${version}`],
      environment: { GOBIN: bin },
      // Outside of any module, so that no go.mod changes the version.
      directory: folder.path,
    },
    { timeoutMs: 600_000 },
  );
  return join(bin, basename(path));
}

interface LockedCache extends AsyncDisposable {
  readonly path: string;
}

/** Test files run in parallel; the lock lets one of them build at a time. */
async function lockedCache(): Promise<LockedCache> {
  const path = testCache();
  const lock = await Deno.open(join(path, "lock"), { create: true, write: true });
  await lock.lock(true);
  return {
    path,
    [Symbol.asyncDispose]: async () => {
      await lock.unlock();
      lock.close();
    },
  };
}
