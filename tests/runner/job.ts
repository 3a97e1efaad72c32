/**
 * Runs one command of a test run, and reads its result.
 * @module
 */
import { join } from "@std/path";
import { PROJECT } from "../support/programs.ts";

/** What must be built before a job starts. */
export type Build = "bundle" | "executable";

/**
 * How a job shares the machine. A `computing` job has no deadlines in real time, and runs at the
 * lowest priority while `real` jobs wait for their timers. An `exclusive` job runs by itself.
 */
export type Lane = "computing" | "real" | "exclusive";

/** A command that passes or fails. */
export interface TestJob {
  readonly name: string;
  /** Present if `name` changes with the fresh seeds. */
  readonly stableName?: string;
  readonly command: readonly string[];
  readonly lane: Lane;
  readonly environment?: Readonly<Record<string, string>>;
  readonly needs?: Build;
  /** Whether it must end with the summary of `deno test`. Otherwise it counts as one test. */
  readonly hasTests?: boolean;
}

/** Numbers of tests. */
export interface TestCounts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

/** How a job has ended. */
export interface TestJobResult extends TestCounts {
  readonly name: string;
  readonly output: string;
  readonly seconds: number;
  /** With that of all child processes that were waited for. */
  readonly cpuSeconds: number;
}

/** Where a job writes its log, and what stops it. */
export interface TestJobOptions {
  readonly logFolder: string;
  readonly signal: AbortSignal;
}

/**
 * timeout(1) leads a process group, so a signal reaches all processes of the job. The output goes to
 * a file, because a process that a test has left behind would keep a pipe open.
 */
const WRAPPER = ["--verbose", "--kill-after=30", "45m", "sh", "-c"];
const SCRIPT = 'log=$1; shift; "$@" >"$log" 2>&1; code=$?; times; exit $code';

/** Runs a job to its end. */
export async function runJob(job: TestJob, options: TestJobOptions): Promise<TestJobResult> {
  const log = join(options.logFolder, `${job.name.replaceAll(/\W+/g, "-")}.log`);
  const priority = job.lane === "computing" ? ["nice", "-n", "19"] : [];
  const startMs = performance.now();
  Deno.writeTextFileSync(log, "");
  const { success, stdout, stderr } = await new Deno.Command("timeout", {
    args: [...WRAPPER, SCRIPT, "sh", log, ...priority, ...job.command],
    env: { NO_COLOR: "1", ...job.environment },
    cwd: PROJECT,
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
    signal: options.signal,
  }).spawn().output();
  const decoder = new TextDecoder();
  const output = Deno.readTextFileSync(log) + decoder.decode(stderr);
  const counts = job.hasTests ? countTests(output, success) : countAsOne(success);
  return {
    ...counts,
    name: job.name,
    output,
    seconds: (performance.now() - startMs) / 1_000,
    cpuSeconds: sumTimes(decoder.decode(stdout)),
  };
}

function countAsOne(success: boolean): TestCounts {
  return { passed: Number(success), failed: Number(!success), skipped: 0 };
}

/** Reads the last line such as `ok | 12 passed (4 steps) | 0 failed | 0 ignored (1 step) (2s)`. */
function countTests(output: string, success: boolean): TestCounts {
  const summary = output.match(/^(ok|FAILED) \| \d+ passed.*/gm)?.at(-1);
  if (summary === undefined) return countAsOne(false);
  // A file that registers no test protects nothing.
  if (summary.includes("| 0 passed | 0 failed (")) return countAsOne(false);
  const read = (pattern: RegExp): number => Number(summary.match(pattern)?.[1] ?? 0);
  return {
    passed: read(/(\d+) passed/),
    failed: Math.max(read(/(\d+) failed/), Number(!success)),
    skipped: read(/(\d+) ignored/) + read(/ignored \((\d+) step/),
  };
}

/** Adds up the output of the shell's `times`, such as `0m1.50s 0m0.25s`. */
function sumTimes(text: string): number {
  let total = 0;
  for (const [, minutes, seconds] of text.matchAll(/(\d+)m([\d.]+)s/g)) {
    total += 60 * Number(minutes) + Number(seconds);
  }
  return total;
}
