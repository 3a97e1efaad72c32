/**
 * What lets the full run be resumed: the record of when each job last passed, and the jobs that are due.
 * @module
 */
import { dirname, join } from "@std/path";
import { listUntested, parseTested, type TestedCounts } from "../sim/promise_tally.ts";
import { PROJECT } from "../support/programs.ts";
import type { TestJob, TestJobResult } from "./job.ts";

/** The last pass of a job. */
export interface Pass {
  /** Absent if the working tree had changes. */
  readonly commit?: string | undefined;
  readonly atMs: number;
  /** Empty unless the job has played the seeds of a model. */
  readonly tested?: TestedCounts;
}

/** The last passes, by `nameInRecord`. */
export type Passes = Readonly<Record<string, Pass>>;

/** Jobs of one part, or of one tier, that may run side by side. */
export interface JobGroup {
  readonly name: string;
  readonly jobs: readonly TestJob[];
}

/** What only the full run has. */
export interface FullRun {
  /** No job starts after this time. */
  readonly limitMs: number;
  /**
   * Records a result, and returns it. The job that would complete a part fails instead if no seed of the part
   * has put some promise to the test. It then stays due.
   */
  record(part: string, job: TestJob, result: TestJobResult): TestJobResult;
  /** The jobs that have not passed at this commit, nor in this run. */
  listDue(): JobGroup[];
}

/** Orders the jobs of the full run by the record of their passes. */
export function planFullRun(
  parts: readonly JobGroup[],
  { limitMs, repeats }: { readonly limitMs: number; readonly repeats: boolean },
  path: string = findRecordPath(),
): { groups: JobGroup[]; full: FullRun } {
  const commit = findCleanCommit();
  const groups = listDue(parts, readPasses(path), repeats ? undefined : commit);
  const due = new Set(groups.flatMap(({ jobs }) => jobs));
  const listUntestedIfLast = (part: string, job: TestJob, tested: TestedCounts): string[] => {
    const others = parts.find(({ name }) => name === part)!.jobs.filter((each) => each !== job);
    if (others.some((each) => due.has(each))) return [];
    const passes = readPasses(path);
    const earlier = others.map((each) => passes[nameInRecord(part, each)]?.tested ?? {});
    return listUntested([tested, ...earlier]);
  };
  const full: FullRun = {
    limitMs,
    record(part, job, result) {
      const tested = parseTested(result.output);
      const untested = result.failed > 0 ? [] : listUntestedIfLast(part, job, tested);
      const hasPassed = result.failed + result.skipped + untested.length === 0;
      if (hasPassed) due.delete(job);
      const pass = hasPassed ? { commit, atMs: Date.now(), tested } : undefined;
      recordResult(path, nameInRecord(part, job), pass);
      if (untested.length === 0) return result;
      const lines = untested.map((name) => `no seed of the part "${part}" has tested: ${name}`);
      return { ...result, passed: 0, failed: 1, output: lines.join("\n") };
    },
    listDue: () =>
      groups.map(({ name, jobs }) => ({ name, jobs: jobs.filter((job) => due.has(job)) }))
        .filter(({ jobs }) => jobs.length > 0),
  };
  return { groups, full };
}

/** The name of a job of a part in the record. It does not depend on the fresh seeds. */
export function nameInRecord(part: string, job: TestJob): string {
  return `${part}: ${job.stableName ?? job.name}`;
}

/**
 * Selects the jobs that have not passed at `commit`; without it, all jobs. Those that have never passed come
 * first, and then those whose pass is the oldest. Jobs of different parts do not share a group.
 */
export function listDue(
  parts: readonly JobGroup[],
  passes: Passes,
  commit: string | undefined,
): JobGroup[] {
  const all = parts.flatMap(({ name, jobs }) =>
    jobs.map((job) => ({ name, job, pass: passes[nameInRecord(name, job)] }))
  );
  const due = all.filter(({ pass }) => commit === undefined || pass?.commit !== commit);
  due.sort((one, other) => (one.pass?.atMs ?? 0) - (other.pass?.atMs ?? 0));
  const groups: { name: string; jobs: TestJob[] }[] = [];
  for (const { name, job } of due) {
    if (groups.at(-1)?.name !== name) groups.push({ name, jobs: [] });
    groups.at(-1)!.jobs.push(job);
  }
  return groups;
}

/** The commit that is checked out; undefined if the working tree differs from it. */
function findCleanCommit(): string | undefined {
  const git = (...args: string[]): string | undefined => {
    const { success, stdout } = new Deno.Command("git", { args, cwd: PROJECT }).outputSync();
    return success ? new TextDecoder().decode(stdout).trim() : undefined;
  };
  return git("status", "--porcelain") === "" ? git("rev-parse", "HEAD") : undefined;
}

/** The file of the record, which all clones of a user share. */
function findRecordPath(): string {
  const cache = Deno.env.get("XDG_CACHE_HOME") ?? join(Deno.env.get("HOME") ?? PROJECT, ".cache");
  return Deno.env.get("CI_PASSES") ?? join(cache, "gossipcheck-tests", "passes.json");
}

/** Reads the record. Without its file, no job has passed. */
function readPasses(path: string): Passes {
  try {
    return JSON.parse(Deno.readTextFileSync(path));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return {};
    throw error;
  }
}

/** Records a pass at once, so that it survives a run that is killed. A failure removes the job's last pass. */
function recordResult(path: string, name: string, pass: Pass | undefined): void {
  const passes = { ...readPasses(path), [name]: pass };
  const staged = `${path}.${Deno.pid}`;
  Deno.mkdirSync(dirname(path), { recursive: true });
  Deno.writeTextFileSync(staged, `${JSON.stringify(passes, undefined, 1)}\n`);
  Deno.renameSync(staged, path);
}
