/**
 * Runs jobs side by side, after the builds that they need.
 * @module
 */
import type { Lane, TestJob } from "./job.ts";
import { BUILDS } from "./jobs.ts";

const CORES = navigator.hardwareConcurrency;

/** The number of jobs that run at once. Real processes wait for about half of their time. */
const WIDTHS: Readonly<Record<Lane, number>> = {
  computing: CORES,
  real: Number(Deno.env.get("GOSSIPCHECK_JOBS") ?? 2 * CORES + 1),
  exclusive: 1,
};

/** Runs a job, and resolves with whether it has passed. */
type RunJob = (job: TestJob) => Promise<boolean>;

/** The builds that some jobs need. Tests of the executable also use the bundle. */
export function listBuilds(jobs: readonly TestJob[]): TestJob[] {
  const needs = new Set(jobs.map((job) => job.needs));
  if (needs.has("executable")) return [...BUILDS.bundle, ...BUILDS.executable];
  return needs.has("bundle") ? [...BUILDS.bundle] : [];
}

/**
 * Runs the builds and the jobs, and resolves with whether the builds have passed. If one fails, only
 * the computing jobs run.
 */
export async function runInLanes(
  builds: readonly TestJob[],
  jobs: readonly TestJob[],
  run: RunJob,
): Promise<boolean> {
  const computing = runLane("computing", jobs, run);
  for (const build of builds) {
    if (await run(build)) continue;
    await computing;
    return false;
  }
  await Promise.all([computing, runLane("real", jobs, run)]);
  await runLane("exclusive", jobs, run);
  return true;
}

async function runLane(lane: Lane, jobs: readonly TestJob[], run: RunJob): Promise<void> {
  // The workers share one iterator, so each job is taken once.
  const queue = jobs.filter((job) => job.lane === lane).values();
  const work = async (): Promise<void> => {
    for (const job of queue) await run(job);
  };
  await Promise.all(Array.from({ length: WIDTHS[lane] }, work));
}
