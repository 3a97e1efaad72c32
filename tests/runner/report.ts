/**
 * What a test run prints: a line for each job, the most costly jobs, the failures, what is due, and one total.
 * @module
 */
import type { TestCounts, TestJobResult } from "./job.ts";
import type { JobGroup } from "./passes.ts";

const COSTLY_JOBS = 10;
const MAX_FAILURE_LINES = 60;
const MAX_LINE_LENGTH = 400;

/** The line of a job that has ended, and one for each test that it has skipped. */
export function describeProgress(result: TestJobResult, done: number, total: number): string {
  const position = `[${done}/${total}]`.padStart(9);
  const word = result.failed > 0 ? "FAILED" : "ok    ";
  const times = `${formatSeconds(result.seconds)} ${formatSeconds(result.cpuSeconds)} CPU`;
  const skipped = result.output.match(/^.*(?= \.\.\. ignored)/gm) ?? [];
  const notes = skipped.map((name) => `    skipped: ${name.trim()}`);
  return [`${position} ${word} ${times}  ${result.name}`, ...notes].join("\n");
}

function formatSeconds(seconds: number): string {
  return `${seconds.toFixed(1)} s`.padStart(8);
}

/** The jobs that have used the most CPU time, which is what bounds a run. */
export function describeCostly(results: readonly TestJobResult[]): string {
  const costly = results.toSorted((one, other) => other.cpuSeconds - one.cpuSeconds);
  const lines = costly.slice(0, COSTLY_JOBS)
    .map(({ name, cpuSeconds }) => `${formatSeconds(cpuSeconds)} CPU  ${name}`);
  return ["the most costly jobs:", ...lines].join("\n");
}

/** The number of jobs that are due in each part. */
export function describeDue(groups: readonly JobGroup[]): string {
  const parts = [...Map.groupBy(groups, ({ name }) => name)]
    .map(([name, its]) => `${name} (${its.flatMap(({ jobs }) => jobs).length})`);
  return parts.length === 0 ? "no job is due" : `jobs that are still due: ${parts.join(", ")}`;
}

/** The error of each failed test of a job, or else the job's output. */
export function describeFailure({ name, output }: TestJobResult): string {
  const errors = output.match(/^ ERRORS $([^]*)^ FAILURES $/m)?.[1];
  const texts = errors?.split(/^(?=.* => \.\/)/m) ?? [output];
  return [`FAILED: ${name}`, ...texts.flatMap(shorten)].join("\n  ");
}

/** Keeps the first and the last lines of a long text. */
function shorten(text: string): string[] {
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  const excess = lines.length - MAX_FAILURE_LINES;
  if (excess > 0) {
    lines.splice(MAX_FAILURE_LINES / 2, excess, `(${excess} lines are only in the log)`);
  }
  return lines.map((line) => line.slice(0, MAX_LINE_LENGTH));
}

/** The sums of the results. */
export function addCounts(results: readonly TestCounts[]): TestCounts {
  const add = (key: keyof TestCounts): number => results.reduce((sum, each) => sum + each[key], 0);
  return { passed: add("passed"), failed: add("failed"), skipped: add("skipped") };
}
