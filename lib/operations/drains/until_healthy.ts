/**
 * Waits until a changed member passes its health check.
 * @module
 */
import { backoffMs } from "../../base/platform/backoff.ts";
import { LinkedAbort, onAbort, pause } from "../../base/platform/on_abort.ts";
import type { Runtime } from "../../base/platform/runtime.ts";

/**
 * Repeats `check` until it finds no problem, for up to `timeoutMs` or until `signal` aborts. Resolves
 * with the last problem; with undefined if there is none.
 */
export async function untilHealthy(
  check: () => Promise<string | undefined>,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
  { random, timers }: Pick<Runtime, "random" | "timers">,
): Promise<string | undefined> {
  const late = new AbortController();
  const cancelTimer = timers.after(timeoutMs, () => late.abort());
  using stopping = new LinkedAbort([signal, late.signal]);
  let problem: string | undefined = "no run has ended";
  const stopped = new Promise<string>((resolve) => {
    onAbort(stopping.signal, () => resolve(problem ?? ""));
  });
  for (let attempt = 0; !stopping.signal.aborted; attempt++) {
    problem = await Promise.race([check(), stopped]);
    if (problem === undefined || stopping.signal.aborted) break;
    const delayMs = backoffMs({ attempt, firstMs: 500, maxMs: 5_000, random });
    await pause(delayMs, timers, stopping.signal);
  }
  cancelTimer();
  return problem;
}
