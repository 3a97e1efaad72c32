/**
 * What each test command runs: the tiers `quick` and `long`, and the parts of `.ci/run all`.
 * @module
 */
import { chooseTier, findTestFiles, isWithin, measuresMemory } from "./files.ts";
import type { TestJob } from "./job.ts";
import { makeDrillJob, makeFileJobs, makeSeedJobs, makeTaskJob } from "./jobs.ts";

/** A part of the full run. It takes at most 45 minutes on two cores. */
interface TestPart {
  /** It has the test files of all tiers in these folders, except for endurance tests. */
  readonly folders?: readonly string[];
  /** Its other jobs, for the first of the fresh seeds. */
  makeJobs?(seed: number): TestJob[];
}

/** Each version of Deno formats in its own way. */
const CHECK = makeTaskJob("check", "computing", Deno.env.get("DENO_CHECK"));

function inTests(...names: string[]): string[] {
  return names.map((name) => `tests/${name}`);
}

/** The parts of the full run, by name. */
export const PARTS: Readonly<Record<string, TestPart>> = {
  code: {
    folders: [
      "lib",
      "scripts",
      ...inTests("drill", "fuzz", "golden", "project", "runner", "support"),
    ],
    makeJobs: () => [CHECK, makeTaskJob("demo", "real"), makeTaskJob("site", "computing")],
  },
  sim: { folders: inTests("sim") },
  e2e: { folders: inTests("e2e") },
  oracles: { folders: inTests("interop", "oracles") },
  upgrade: { folders: inTests("upgrade") },
  release: { folders: inTests("release") },
  distributions: { folders: inTests("distributions") },
  pairs: { folders: inTests("repairs/compose/pairs") },
  repairs: { folders: inTests("repairs") },
  matrix: { folders: inTests("matrix") },
  roles: { folders: inTests("profiles", "recipes", "roles") },
  month: { folders: inTests("month") },
  vm: { folders: inTests("vm") },
  endurance: {},
  memory: {},
  deploys: { makeJobs: (seed) => makeSeedJobs("deploys", seed, 500) },
  changes: { makeJobs: (seed) => makeSeedJobs("changes", seed, 100) },
  alerts: { makeJobs: (seed) => makeSeedJobs("alerts", seed, 100) },
  crossed: { makeJobs: (seed) => makeSeedJobs("crossed", seed, 100) },
  churn: { makeJobs: (seed) => makeSeedJobs("churn", seed, 100) },
  schedules: { makeJobs: (seed) => makeSeedJobs("schedules", seed, 100) },
  histories: { makeJobs: (seed) => makeSeedJobs("histories", seed, 100) },
  stream: { makeJobs: (seed) => makeSeedJobs("stream", seed, 200) },
  keys: { makeJobs: (seed) => makeSeedJobs("keys", seed, 50) },
  drill: { makeJobs: (seed) => [makeDrillJob(seed, 2)] },
};

/** The percentage of their seeds and inputs that test files try. */
const PERCENT = { everyday: 10, full: 100 };

/** The name of the first part that has a test file; undefined if none does. */
export function findPart(path: string): string | undefined {
  if (measuresMemory(path)) return "memory";
  if (path.endsWith("_endurance_test.ts")) return "endurance";
  return Object.keys(PARTS).find((name) => isWithin(path, PARTS[name]!.folders ?? []));
}

/** The jobs of a part of the full run. */
export function listPartJobs(name: string, seed: number): TestJob[] {
  const files = findTestFiles().filter((path) => findPart(path) === name);
  return [...PARTS[name]!.makeJobs?.(seed) ?? [], ...makeFileJobs(files, PERCENT.full)];
}

/** The jobs of a tier. They depend only on the commit. */
export function listTierJobs(tier: "quick" | "long"): TestJob[] {
  const files = findTestFiles().filter((path) => chooseTier(path) === tier);
  const jobs = makeFileJobs(files, PERCENT.everyday);
  return tier === "quick" ? jobs : [CHECK, ...jobs];
}

/** The jobs of the test files of all tiers in a folder, or of one file. */
export function listPlaceJobs(places: readonly string[]): TestJob[] {
  return makeFileJobs(findTestFiles().filter((path) => isWithin(path, places)), PERCENT.full);
}
