/**
 * The CPU time of processes, with that of their children that have ended.
 * @module
 */

const TICK_MS = 10;

/** The sum for all daemons of a cluster. */
export function readCpuMs(
  { nodes }: { readonly nodes: readonly { readonly pid: number }[] },
): number {
  return sumCpuMs(nodes.flatMap(({ pid }) => readTicks(pid)));
}

/** Of the children of this process that have ended. */
export function readChildrenCpuMs(): number {
  return sumCpuMs(readTicks(Deno.pid).slice(2));
}

function readTicks(pid: number): string[] {
  return splitTicks(Deno.readTextFileSync(`/proc/${pid}/stat`));
}

/** The user and system time in the text of `/proc/PID/stat`, and then those of the process's children. */
export function splitTicks(stat: string): string[] {
  return stat.split(") ").at(-1)!.split(" ").slice(11, 15);
}

/** The sum of such times. */
export function sumCpuMs(ticks: readonly string[]): number {
  return TICK_MS * ticks.reduce((sum, each) => sum + Number(each), 0);
}

/** The mean CPU time of each job, which take turns. A median would be as coarse as the kernel's count of CPU time. */
export async function measureInTurn(
  jobs: readonly (() => Promise<number>)[],
  rounds: number,
): Promise<number[]> {
  const means = jobs.map(() => 0);
  for (let round = 0; round < rounds; round++) {
    for (const [index, job] of jobs.entries()) means[index]! += await job() / rounds;
  }
  return means;
}
