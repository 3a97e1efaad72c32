/**
 * The commands of test runs: builds, tasks, test files and the seeds of models.
 * @module
 */
import { dirname, join } from "@std/path";
import { PROJECT } from "../support/programs.ts";
import {
  chooseTier,
  isUnitTest,
  isVirtual,
  isWithin,
  measuresMemory,
  needsExecutable,
} from "./files.ts";
import type { Build, Lane, TestJob } from "./job.ts";

const DENO = Deno.execPath();
/** The runtime in `DENORT_BIN` works only with the Deno of the same version. */
const COMPILER = Deno.env.get("DENO_COMPILE") ?? DENO;
const BUNDLE = { GOSSIPCHECK_BUNDLE: "dist/tests" };
const EXECUTABLE = {
  GOSSIPCHECKD: join(PROJECT, "dist/gossipcheckd"),
  GCHECK: join(PROJECT, "dist/gcheck"),
};
/** The number of processes that share the unit tests of a tier. */
const UNIT_PROCESSES = 2;
const SEEDS_PER_JOB = 25;
/**
 * The most costly files and groups of files, as the end of `.ci/run` lists them. They start first, since one that starts last
 * would leave the other cores idle.
 */
const CPU_SECONDS: Readonly<Record<string, number>> = {
  "tests/sim/operations/deploys": 250,
  "tests/sim/monitoring/alerts": 140,
  "tests/sim/operations/deploy_model/stored_stories_long_test.ts": 120,
  "tests/sim/operations/deploy_model": 120,
  "tests/sim/monitoring/alert_model": 110,
  "tests/sim/operations/schedules": 100,
  "tests/sim/checks/change_model": 50,
  "tests/sim/operations/security": 50,
};

/** A job that runs a task of `deno.json`, such as `drill --seed 1`. */
export function makeTaskJob(words: string, lane: Lane, deno: string = DENO): TestJob {
  const command = [deno, "task", "--quiet", ...words.split(" ")];
  return { name: `deno task ${words}`, command, lane };
}

/** The steps of each build, in their order. */
export const BUILDS: Readonly<Record<Build, readonly TestJob[]>> = {
  bundle: [makeTaskJob("bundle", "real")],
  executable: [
    makeTaskJob("release", "real", COMPILER),
    {
      ...makeTaskJob("build", "real", COMPILER),
      environment: { COMPILED_IN: Deno.realPathSync(PROJECT) },
    },
  ],
};

/** A job that runs the drill, whose daemons need the whole machine. */
export function makeDrillJob(seed: number, minutes: number): TestJob {
  const job = makeTaskJob(`drill --seed ${seed} --minutes ${minutes}`, "exclusive");
  return { ...job, stableName: "drill", needs: "executable" };
}

/** Jobs that play `count` seeds of the task `sim:MODEL`. */
export function makeSeedJobs(model: string, firstSeed: number, count: number): TestJob[] {
  const jobs: TestJob[] = [];
  const end = firstSeed + count;
  for (let first = firstSeed; first < end; first += SEEDS_PER_JOB) {
    const last = Math.min(first + SEEDS_PER_JOB, end) - 1;
    const job = makeTaskJob(`sim:${model} ${first} ${last}`, "computing");
    jobs.push({ ...job, stableName: `seeds ${jobs.length + 1}` });
  }
  return jobs;
}

/** Jobs that run test files, with `percent` of their seeds and inputs. */
export function makeFileJobs(paths: readonly string[], percent: number): TestJob[] {
  const groups = [...Map.groupBy(paths, chooseProcess)];
  groups.sort(([one], [other]) => (CPU_SECONDS[other] ?? 0) - (CPU_SECONDS[one] ?? 0));
  return groups.map(([name, files]): TestJob => {
    const first = files[0]!;
    const permissions = isUnitTest(first) ? "-P=tests" : "--allow-all";
    const modules = files.length === 1 ? files : ["tests/runner/combined.ts", "--", ...files];
    // Some tests import the last release, and Deno would add its packages to our lock file.
    const lock = isWithin(first, ["tests/upgrade"]) ? ["--no-lock"] : [];
    const needs = chooseBuild(first);
    return {
      name: files.length === 1 ? first : name,
      command: [DENO, "test", "--no-check", permissions, ...lock, ...modules],
      lane: chooseLane(first),
      environment: {
        SIM_SEEDS: Deno.env.get("SIM_SEEDS") ?? String(percent),
        ...needs !== undefined && BUNDLE,
        ...needs === "executable" && EXECUTABLE,
      },
      needs,
      hasTests: true,
    };
  });
}

/** Tests that start no daemon share a few processes, unless they are costly. Any other file has its own. */
function chooseProcess(path: string, index: number): string {
  const tier = chooseTier(path);
  if (tier === "full" || path in CPU_SECONDS) return path;
  if (isUnitTest(path)) return `${tier} unit tests ${index % UNIT_PROCESSES + 1}`;
  if (isVirtual(path)) return dirname(path);
  return tier === "quick" && !isWithin(path, ["tests/e2e"]) ? "project tests" : path;
}

function chooseLane(path: string): Lane {
  if (measuresMemory(path)) return "exclusive";
  return isVirtual(path) ? "computing" : "real";
}

/** Quick tests start the programs from source, which takes less time than a build. */
function chooseBuild(path: string): Build | undefined {
  if (isUnitTest(path) || isVirtual(path) || chooseTier(path) === "quick") return undefined;
  return needsExecutable(path) ? "executable" : "bundle";
}
