/**
 * Runs the tests of one tier. The place and the name of a test file decide its tier.
 *
 *     deno run --allow-all tests/tiers.ts TIER [FLAG OF deno test]...
 *
 * `GOSSIPCHECK_JOBS` replaces the task's number of files that run at once, and
 * `GOSSIPCHECK_LEAVE_OUT` lists files that do not run.
 *
 * @module
 */
import { join } from "@std/path";
import { printError } from "../scripts/print.ts";
import { isCombinedSimulation } from "./combined/parts.ts";
import { PROJECT } from "./support/programs.ts";

/** The folders of `tests/` that are tiers. */
const OWN_TIERS = [
  "distributions",
  "month",
  "oracles",
  "profiles",
  "recipes",
  "release",
  "repairs",
  "roles",
  "upgrade",
  "vm",
];
/** The folders whose tests run in virtual time, and start no process. */
const VIRTUAL = ["fuzz", "sim"];
/** These modules load the quick simulations. */
const SIMULATIONS = [1, 2, 3].map((part) => `combined/simulations_${part}.ts`);

/** The tier of a test file, by its path below `tests/`. */
function chooseTier(path: string): string {
  const [folder = ""] = path.split("/");
  if (OWN_TIERS.includes(folder)) return folder;
  if (path.endsWith("_executable_test.ts")) return "release";
  if (path.endsWith("_endurance_test.ts")) return "endurance";
  if (!path.endsWith("_long_test.ts")) return "e2e";
  return VIRTUAL.includes(folder) ? "long:virtual" : "long:real";
}

function findTests(folder: string): string[] {
  return Array.from(Deno.readDirSync(join(PROJECT, "tests", folder))).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory) return findTests(path);
    return path.endsWith("_test.ts") ? [path] : [];
  });
}

const [tier = "", ...flags] = Deno.args;
const leftOut = Deno.env.get("GOSSIPCHECK_LEAVE_OUT")?.match(/\S+/g) ?? [];
const isCombined = (path: string) => isCombinedSimulation(join("tests", path));
const all = [...SIMULATIONS, ...findTests(".").filter((path) => !isCombined(path))];
const tiers = Map.groupBy(all, chooseTier);
const files = tiers.get(tier)?.sort().map((path) => join("tests", path))
  .filter((path) => !leftOut.includes(path));
if (files === undefined) {
  printError(`no tier is named "${tier}": expected ${[...tiers.keys()].sort().join(", ")}`);
  Deno.exit(2);
}
const args = ["test", "--no-check", "--allow-all", ...flags, ...files];
const jobs = Deno.env.get("GOSSIPCHECK_JOBS");
const env: Record<string, string> = jobs === undefined ? {} : { DENO_JOBS: jobs };
const { code } = await new Deno.Command(Deno.execPath(), { args, env, cwd: PROJECT }).spawn()
  .status;
Deno.exit(code);
