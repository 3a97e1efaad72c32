/**
 * Helpers for abort signals on which thousands of checks may wait. The checks share one listener, because
 * `addEventListener` compares each new listener with all existing ones.
 * @module
 */
import type { Timers } from "./runtime.ts";

const WAITING = new WeakMap<AbortSignal, Set<() => void>>();

/** Calls back once when a signal that has not aborted yet aborts. Returns a function that cancels that. */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const waiting = WAITING.get(signal) ?? new Set();
  if (!WAITING.has(signal)) {
    WAITING.set(signal, waiting);
    const callAll = () => waiting.forEach((each) => each());
    signal.addEventListener("abort", callAll, { once: true });
  }
  waiting.add(callback);
  return () => void waiting.delete(callback);
}

/** Why a run was ended early, for results. */
export function abortReason({ reason }: AbortSignal): string {
  return typeof reason === "string" ? reason : "cancelled";
}

/** Waits for `delayMs`, or until the signal aborts. */
export async function pause(delayMs: number, timers: Timers, signal: AbortSignal): Promise<void> {
  const ended = Promise.withResolvers<void>();
  const cancelTimer = timers.after(delayMs, ended.resolve);
  const removeListener = onAbort(signal, ended.resolve);
  await ended.promise;
  cancelTimer();
  removeListener();
}

/** Waits until a promise resolves, or the signal aborts. */
export async function untilAborted(promise: Promise<void>, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  const aborted = Promise.withResolvers<void>();
  const removeListener = onAbort(signal, aborted.resolve);
  await Promise.race([promise, aborted.promise]);
  removeListener();
}

/**
 * Waits for a promise for at most `timeoutMs`. Resolves with whether it was in time. Rejects if the promise
 * rejects.
 */
export async function within(
  promise: PromiseLike<unknown>,
  timeoutMs: number,
  timers: Timers,
): Promise<boolean> {
  const late = Promise.withResolvers<boolean>();
  const cancel = timers.after(timeoutMs, () => late.resolve(false));
  try {
    return await Promise.race([promise.then(() => true), late.promise]);
  } finally {
    cancel();
  }
}

/**
 * A signal that aborts when one of its sources does, until it is disposed of. Unlike
 * `AbortSignal.any`, it removes its listener from a source that lives as long as the daemon.
 */
export class LinkedAbort implements Disposable {
  readonly #controller = new AbortController();
  readonly #unlink: readonly (() => void)[];

  constructor(sources: readonly (AbortSignal | undefined)[]) {
    this.#unlink = sources.filter((source) => source !== undefined).map((source) => {
      const forward = () => this.#controller.abort(source.reason);
      if (source.aborted) forward();
      return onAbort(source, forward);
    });
  }

  /** Aborts with the reason of the first source that does. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Stops listening to the sources. */
  [Symbol.dispose](): void {
    for (const unlink of this.#unlink) unlink();
  }
}

/** The reason of a command's abort signal after SIGTERM. */
export const TERMINATED: unique symbol = Symbol("SIGTERM");
