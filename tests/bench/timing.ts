/**
 * Times a job beside its reference.
 * @module
 */
import { median } from "./figure.ts";

/** Does a job once. It gets the number of the round, from 0. */
export type TimedJob = (round: number) => Promise<unknown>;

/** The milliseconds that some work takes. */
export async function timeMs(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** The median time of each job. They take turns, so that whatever else the machine does affects all alike. */
export async function timeInTurn(jobs: readonly TimedJob[], rounds: number): Promise<number[]> {
  const times = jobs.map((): number[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [index, job] of jobs.entries()) times[index]!.push(await timeMs(() => job(round)));
  }
  return times.map(median);
}
