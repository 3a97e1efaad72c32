/**
 * The processes that this program started and that the runtime still waits for.
 * @module
 */

/** Process ids; they belong to the whole program, as processes do. */
const RUNNING = new Set<number>();

/** Records a child process until it has ended. */
export function recordChild(child: Deno.ChildProcess): void {
  RUNNING.add(child.pid);
  const forget = () => RUNNING.delete(child.pid);
  child.status.then(forget, forget);
}

/** Whether a process was started by this program and has not ended for the runtime. */
export function isOwnChild(pid: number): boolean {
  return RUNNING.has(pid);
}
