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
import { type FullRun, type JobGroup, planFullRun } from "./passes.ts";
import {
  addCounts,
  describeCostly,
  describeDue,
  describeFailure,
  describeProgress,
} from "./report.ts";

const USAGE = `usage: deno task test [FLAG]... [long | all [PART]... | PATH...]
  (nothing)    the quick tests
  long         the checks and the long tests
  all          the jobs that have not passed at this commit, of all parts or of these: ${
    Object.keys(PARTS).join(", ")
  }
  PATH         the test files of all tiers in a folder, or one file
  --list       print the jobs, and run nothing
  --parts      print the names of the parts as a JSON array, and run nothing
  --no-build   use the programs that are in dist/
  --seed N     the first of the fresh seeds of "all"; by default a random one. Implies --again
  --again      let "all" also run the jobs that have passed at this commit
  --minutes N  let "all" start no job after that time; the next run goes on with those that are due
Exit code: 0 nothing has failed, 1 something has, 2 bad arguments.`;

function refuse(problem: string): never {
  printError(`${problem}; see "deno task test --help"`);
  Deno.exit(2);
}

/** The jobs that the arguments select, in groups that run one after the other. */
function selectJobs(words: readonly string[], seed: number): JobGroup[] {
  const [first, ...others] = words;
  if (first === undefined) return [{ name: "quick", jobs: listTierJobs("quick") }];
  if (first === "long" && others.length === 0) {
    return [{ name: "long", jobs: listTierJobs("long") }];
  }
  if (first !== "all") return [{ name: "files", jobs: listPlaceJobs(words.map(findPlace)) }];
  const known = Object.keys(PARTS);
  const unknown = others.find((name) => !known.includes(name));
  if (unknown !== undefined) refuse(`no part is named "${unknown}": expected ${known.join(", ")}`);
  const names = others.length > 0 ? [...new Set(others)] : known;
  return names.map((name) => ({ name, jobs: listPartJobs(name, seed) }));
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

function parseLimitMs(text: string | undefined): number {
  if (text === undefined) return Infinity;
  if (!(Number(text) > 0)) refuse(`--minutes is "${text}": expected a number above 0`);
  return Number(text) * 60_000;
}

/** Runs everything, and resolves with the exit code. */
async function runAll(
  builds: readonly TestJob[],
  groups: readonly JobGroup[],
  full: FullRun | undefined,
): Promise<number> {
  const keptLogs = Deno.env.get("CI_LOGS");
  const logFolder = resolve(keptLogs ?? Deno.makeTempDirSync({ prefix: "gossipcheck-logs-" }));
  Deno.mkdirSync(logFolder, { recursive: true });
  const interrupt = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    Deno.addSignalListener(name, () => interrupt.abort());
  }

  const results: TestJobResult[] = [];
  const total = builds.length + groups.flatMap(({ jobs }) => jobs).length;
  const isLate = () => performance.now() >= (full?.limitMs ?? Infinity);
  print(`jobs: ${total}, logs: ${logFolder}`);
  const run = async (part: string, job: TestJob): Promise<boolean> => {
    if (interrupt.signal.aborted || isLate()) return false;
    let result = await runJob(job, { logFolder, signal: interrupt.signal });
    if (interrupt.signal.aborted) return false;
    if (full !== undefined && !builds.includes(job)) result = full.record(part, job, result);
    results.push(result);
    print(describeProgress(result, results.length, total));
    return result.failed === 0;
  };
  let unbuilt = builds;
  for (const { name, jobs } of groups) {
    const startMs = performance.now();
    const isBuilt = await runInLanes(unbuilt, jobs, (job) => run(name, job));
    if (!isBuilt || interrupt.signal.aborted || isLate()) break;
    unbuilt = [];
    print(`${name}: ${Math.round((performance.now() - startMs) / 1_000)} s`);
  }

  if (results.length > 1) print(describeCostly(results));
  for (const result of results.filter(({ failed }) => failed > 0)) print(describeFailure(result));
  const { passed, failed, skipped } = addCounts(results);
  const unfinished = total - results.length;
  if (unfinished > 0) print(`${unfinished} of ${total} jobs did not finish`);
  if (full !== undefined) print(describeDue(full.listDue()));
  print(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  if (failed > 0 || interrupt.signal.aborted) return 1;
  if (keptLogs === undefined) Deno.removeSync(logFolder, { recursive: true });
  return 0;
}

const flags = parseArgs(Deno.args, {
  boolean: ["again", "help", "list", "no-build", "parts"],
  string: ["minutes", "seed"],
  unknown: (word: string) => !word.startsWith("-") || refuse(`unknown flag ${word}`),
});
if (flags.help || flags.parts) {
  print(flags.help ? USAGE : JSON.stringify(Object.keys(PARTS)));
  Deno.exit(0);
}
const words = flags._.map(String);
const isFull = words[0] === "all";
if (!isFull && (flags.again || flags.minutes !== undefined)) {
  refuse('--again and --minutes apply only to "all"');
}
const selected = selectJobs(words, chooseSeed(flags.seed?.toString()));
const limitMs = parseLimitMs(flags.minutes?.toString());
const repeats = !!flags.again || flags.seed !== undefined;
const { groups, full } = isFull
  ? planFullRun(selected, { limitMs, repeats })
  : { groups: selected, full: undefined };
const jobs = groups.flatMap((group) => group.jobs);
const builds = flags["no-build"] ? [] : listBuilds(jobs);
if (flags.list) print([...builds, ...jobs].map(({ name }) => name).join("\n"));
else Deno.exit(await runAll(builds, groups, full));
