/**
 * Makes file system calls with a stall timeout, so that a hanging file system affects only the checks that
 * use it.
 *
 * Deno runs asynchronous calls in 32 threads for the whole process, and cannot cancel a call. The guard
 * therefore uses only a few of these threads, and at most one for each path. A call that stalls, or that gets
 * no thread, is made by a helper process instead, which can be killed.
 * @module
 */
import { BoundedMap } from "../../bounded_map.ts";
import { HostError, TransientError } from "../../errors.ts";
import type { HostCall } from "../../platform/host.ts";
import type { Timers } from "../../platform/runtime.ts";
import { KeyedLimiter } from "../../platform/keyed_limiter.ts";

/** The number of threads that calls may occupy. */
const THREADS = { active: 8, total: 8 };
/** Helper processes; those that have stalled do not count as active. */
const HELPERS = { active: 8, total: 64 };
/**
 * One timer serves all calls. Time is counted in its ticks, so that a busy process does not mistake its own
 * delay for a slow file system.
 */
const TICK_MS = 50;
/** Time after which a call has stalled. */
const STALL_MS = 1_000;
/**
 * The shorter stall time that applies while other calls are stalled, since a batch may use many paths on the
 * same file system.
 */
const NEXT_STALL_MS = 100;
/** Time after which a call fails. */
const TIMEOUT_MS = 10_000;
/**
 * The shorter timeout for a path that has timed out within the last `TIMEOUT_MS`, since many checks may use
 * it.
 */
const NEXT_TIMEOUT_MS = 2_000;

/** One call of the file system. */
export interface FileCall<T> {
  readonly path: string;
  /** Makes the call in this process. Without it, only the helper is used. */
  readonly direct?: (() => Promise<T>) | undefined;
  /**
   * Names what `direct` asks about the path. Calls that wait for a thread with the same question share one
   * answer, which is newer than each of them.
   */
  readonly question?: string | undefined;
  /** Whether `direct` counts against the limit of threads. */
  readonly inThread?: boolean;
  /**
   * Makes the call in a helper process, if `direct` is missing or has stalled. If the signal aborts it
   * must kill the process, and it must not settle before the process has ended or has answered.
   */
  readonly helper?: ((signal: AbortSignal) => Promise<T>) | undefined;
  /** Whether `helper` can be used now. Default: yes. */
  readonly hasHelper?: () => boolean;
  /** Releases a result that came too late. */
  readonly discard?: ((late: T) => void) | undefined;
}

/** A call that has not ended; its first result or error ends it. */
interface Pending<T> {
  readonly call: FileCall<T>;
  /** Its signal aborts when the call ends. */
  ended(): AbortSignal;
  resolve(value: T): void;
  reject(error: unknown): void;
}

/** Makes the file system calls of one host. */
export class StallGuard {
  readonly #timers: Timers;
  readonly #threads = new KeyedLimiter(THREADS);
  readonly #helpers = new KeyedLimiter(HELPERS);
  /** Paths that have just timed out, with the functions that cancel their expiry. */
  readonly #timedOut = new BoundedMap<string, () => void>({ max: 10_000 });
  readonly #onTick = new Set<() => void>();
  /** The calls that wait for a thread, by question and path. */
  readonly #queued = new Map<string, Set<Pending<unknown>>>();
  #isTicking = false;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /**
   * Makes a call. Rejects with its error, or with `HostError` if the file system does not answer for
   * 10 s (2 s if it has just timed out), or soon after the signal aborts.
   */
  run<T>(call: FileCall<T>, { signal, stalled }: HostCall): Promise<T> {
    const { path } = call;
    const failure = (why: string, Kind = HostError) => new Kind(`${path} cannot be read: ${why}`);
    if (signal?.aborted) return Promise.reject(failure("the check has ended"));
    return new Promise((resolve, reject) => {
      const timeoutMs = this.#timedOut.has(path) ? NEXT_TIMEOUT_MS : TIMEOUT_MS;
      let ended: AbortController | undefined;
      const end = () => {
        // Passing a reason avoids the cost of creating an error with a stack trace.
        ended?.abort("the call has ended");
        return stopWatching();
      };
      const pending: Pending<T> = {
        call,
        ended: () => {
          ended ??= new AbortController();
          return ended.signal;
        },
        resolve: (value) => {
          if (!end()) return call.discard?.(value);
          this.#setTimedOut(path, false);
          resolve(value);
        },
        reject: (error) => {
          end();
          reject(error);
        },
      };
      const stopWatching = this.#watch((waitedMs) => {
        if (signal?.aborted) return pending.reject(failure("the check has ended"));
        if (waitedMs >= this.#stallMs()) stalled?.();
        if (waitedMs < timeoutMs) return;
        this.#setTimedOut(path, true);
        const why = `its file system has not answered for ${timeoutMs / 1_000} s`;
        pending.reject(failure(why, TransientError));
      });
      this.#attempt(pending).catch(pending.reject);
    });
  }

  async #attempt<T>(pending: Pending<T>): Promise<void> {
    const { call, ended, resolve, reject } = pending;
    const { path, direct, helper, hasHelper } = call;
    if (direct !== undefined) {
      const threads = call.inThread ? this.#threads : undefined;
      const asking = threads === undefined || threads.tryAcquire(path)
        ? [pending]
        : await this.#awaitThread(pending);
      const answered = asking && direct().then(
        (value) => asking.forEach((each) => each.resolve(value)),
        (error) => asking.forEach((each) => each.reject(error)),
      );
      if (answered && !await this.#stalls(answered, threads, path)) return;
    }
    if (helper === undefined || ended().aborted || hasHelper?.() === false) return;
    const evicted = new AbortController();
    if (!await this.#helpers.acquire(path, { signal: ended(), evict: () => evicted.abort() })) {
      return;
    }
    // A call whose helper was evicted fails at its timeout.
    const helped = helper(AbortSignal.any([ended(), evicted.signal]))
      .then(resolve, (error) => evicted.signal.aborted || reject(error));
    await this.#stalls(helped, this.#helpers, path);
  }

  /** Resolves with the calls that the thread is to answer; with undefined if the call gets no thread. */
  async #awaitThread<T>(pending: Pending<T>): Promise<Pending<T>[] | undefined> {
    const { call: { path, question }, ended } = pending;
    const key = `${question} ${path}`;
    const same = (this.#queued.get(key) ?? new Set()) as Set<Pending<T>>;
    if (question !== undefined) this.#queued.set(key, same.add(pending) as Set<Pending<unknown>>);
    const hasThread = await this.#threads.acquire(path, { signal: ended(), unlessStalled: true });
    same.delete(pending);
    if (same.size === 0) this.#queued.delete(key);
    return hasThread ? [pending, ...same] : undefined;
  }

  /**
   * Resolves with true if an operation stalls, and with false if it ends first. Its permit is released when
   * it ends.
   */
  #stalls(
    operation: Promise<unknown>,
    limiter: KeyedLimiter | undefined,
    path: string,
  ): Promise<boolean> {
    return new Promise((resolve) => {
      const stopWatching = this.#watch((waitedMs) => {
        if (waitedMs < this.#stallMs()) return;
        stopWatching();
        limiter?.stall(path);
        resolve(true);
      });
      void operation.then(() => {
        stopWatching();
        limiter?.release(path);
        resolve(false);
      });
    });
  }

  #stallMs(): number {
    return this.#threads.stalled + this.#helpers.stalled === 0 ? STALL_MS : NEXT_STALL_MS;
  }

  #setTimedOut(path: string, hasTimedOut: boolean): void {
    this.#timedOut.get(path)?.();
    this.#timedOut.delete(path);
    if (!hasTimedOut) return;
    this.#timedOut.set(path, this.#timers.after(TIMEOUT_MS, () => this.#timedOut.delete(path)));
  }

  /**
   * Calls back at each tick. The returned function stops the calls, and returns false if they were already
   * stopped.
   */
  #watch(callback: (waitedMs: number) => void): () => boolean {
    let waitedMs = 0;
    const onTick = () => {
      waitedMs += TICK_MS;
      callback(waitedMs);
    };
    this.#onTick.add(onTick);
    if (!this.#isTicking) this.#planTick();
    return () => this.#onTick.delete(onTick);
  }

  #planTick(): void {
    this.#isTicking = this.#onTick.size > 0;
    if (!this.#isTicking) return;
    this.#timers.after(TICK_MS, () => {
      for (const onTick of this.#onTick) onTick();
      this.#planTick();
    });
  }
}
