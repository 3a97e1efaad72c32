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

/** The user and system time of a process, and then those of its children. */
function readTicks(pid: number): string[] {
  return Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ").at(-1)!.split(" ").slice(11, 15);
}

function sumCpuMs(ticks: readonly string[]): number {
  return TICK_MS * ticks.reduce((sum, each) => sum + Number(each), 0);
}
