/**
 * `deno task test`: selects jobs, runs them, and prints their results.
 * @module
 */
import { parseArgs } from "@std/cli/parse-args";
import { resolve } from "@std/path";
import { print, printError } from "../../scripts/print.ts";
import { PROJECT } from "../support/programs.ts";
import { runJob, type TestJob, type TestJobResult } from "./job.ts";
import { listBuilds, runInLanes } from "./lanes.ts";
import { listPartJobs, listPlaceJobs, listTierJobs, PARTS } from "./parts.ts";
import { addCounts, describeFailure, describeProgress } from "./report.ts";

const USAGE = `usage: deno task test [FLAG]... [long | all [PART]... | PATH...]
  (nothing)    the quick tests
  long         the checks and the long tests
  all          every test, or these parts: ${Object.keys(PARTS).join(", ")}
  PATH         the test files of all tiers in a folder, or one file
  --list       print the jobs, and run nothing
  --no-build   use the programs that are in dist/
  --seed N     the first of the fresh seeds of "all"; by default a random one
Exit code: 0 nothing has failed, 1 something has, 2 bad arguments.`;

function refuse(problem: string): never {
  printError(`${problem}; see "deno task test --help"`);
  Deno.exit(2);
}

/** The jobs that the arguments select, in groups that run one after the other. */
function selectJobs(words: readonly string[], seed: number): Map<string, TestJob[]> {
  const [first, ...others] = words;
  if (first === undefined) return new Map([["quick", listTierJobs("quick")]]);
  if (first === "long" && others.length === 0) return new Map([["long", listTierJobs("long")]]);
  if (first !== "all") return new Map([["files", listPlaceJobs(words.map(findPlace))]]);
  const known = Object.keys(PARTS);
  const unknown = others.find((name) => !known.includes(name));
  if (unknown !== undefined) refuse(`no part is named "${unknown}": expected ${known.join(", ")}`);
  const names = others.length > 0 ? others : known;
  return new Map(names.map((name) => [name, listPartJobs(name, seed)]));
}

/** The path of an argument, relative to the project. */
function findPlace(word: string): string {
  const path = resolve(Deno.env.get("INIT_CWD") ?? ".", word);
  const place = path.replace(PROJECT, "");
  if (listPlaceJobs([place]).length > 0) return place;
  if (Object.hasOwn(PARTS, word)) refuse(`"${word}" is a part: run it with "all ${word}"`);
  const expected = 'test files or folders of tests, "all" with parts, or "long" alone';
  refuse(`found no test in "${word}": expected ${expected}`);
}

/** Fresh seeds begin above those that the tasks of the models try by default. */
function chooseSeed(text: string | undefined): number {
  if (text === undefined) return 10_000 + Math.floor(Math.random() * 1_000_000);
  if (!/^\d{1,9}$/.test(text)) refuse(`--seed is "${text}": expected a number of up to 9 digits`);
  return Number(text);
}

/** Runs everything, and resolves with the exit code. */
async function runAll(
  builds: readonly TestJob[],
  groups: ReadonlyMap<string, TestJob[]>,
): Promise<number> {
  const keptLogs = Deno.env.get("CI_LOGS");
  const logFolder = resolve(keptLogs ?? Deno.makeTempDirSync({ prefix: "gossipcheck-logs-" }));
  Deno.mkdirSync(logFolder, { recursive: true });
  const interrupt = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    Deno.addSignalListener(name, () => interrupt.abort());
  }

  const results: TestJobResult[] = [];
  const total = builds.length + [...groups.values()].flat().length;
  print(`jobs: ${total}, logs: ${logFolder}`);
  const run = async (job: TestJob): Promise<boolean> => {
    if (interrupt.signal.aborted) return false;
    const result = await runJob(job, { logFolder, signal: interrupt.signal });
    if (interrupt.signal.aborted) return false;
    results.push(result);
    print(describeProgress(result, results.length, total));
    return result.failed === 0;
  };
  let unbuilt = builds;
  for (const [name, jobs] of groups) {
    const startMs = performance.now();
    const isBuilt = await runInLanes(unbuilt, jobs, run);
    if (!isBuilt || interrupt.signal.aborted) break;
    unbuilt = [];
    print(`${name}: ${Math.round((performance.now() - startMs) / 1_000)} s`);
  }

  for (const result of results.filter(({ failed }) => failed > 0)) print(describeFailure(result));
  const { passed, failed, skipped } = addCounts(results);
  const unfinished = total - results.length;
  if (unfinished > 0) print(`${unfinished} of ${total} jobs did not finish`);
  print(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  if (failed > 0 || unfinished > 0) return 1;
  if (keptLogs === undefined) Deno.removeSync(logFolder, { recursive: true });
  return 0;
}

const flags = parseArgs(Deno.args, {
  boolean: ["help", "list", "no-build"],
  string: ["seed"],
  unknown: (word: string) => !word.startsWith("-") || refuse(`unknown flag ${word}`),
});
if (flags.help) {
  print(USAGE);
  Deno.exit(0);
}
const groups = selectJobs(flags._.map(String), chooseSeed(flags.seed?.toString()));
const jobs = [...groups.values()].flat();
const builds = flags["no-build"] ? [] : listBuilds(jobs);
if (flags.list) print([...builds, ...jobs].map(({ name }) => name).join("\n"));
else Deno.exit(await runAll(builds, groups));
