/**
 * Runs the computations of checks without blocking the event loop: cheap ones in time slices, and costly ones
 * in worker threads.
 * @module
 */
import { HostError, TransientError } from "../../errors.ts";
import type { Computation, HostCall } from "../../platform/host.ts";
import { CHECK_TIMEOUT_MS } from "../../limits.ts";
import { startTimer } from "../runtime.ts";
import { WorkerQueue } from "./worker_queue.ts";
import type { WorkerReply, WorkerRequest } from "./worker_thread.ts";

/**
 * The length of a time slice, after which paced work yields to the event loop. Serving a request takes
 * several turns of the loop.
 */
const SLICE_MS = 4;
/** Maximum cost of a computation in the event loop: 15 ms in the worst case, mostly far less. */
const INLINE_MAX_STEPS = 300_000;
/**
 * A computation that takes longer is restarted in the second worker, so that it does not delay quick ones.
 */
const QUICK_MAX_MS = 1_000;
/** What may take that long. A costlier computation starts in the second worker if that is free. */
const QUICK_MAX_STEPS = 20_000_000;

/** Implements `Host.compute` and `Host.pace`. A worker starts when it is needed, and ends when idle. */
export class Computer {
  #quick = makeQueue();
  #slow = makeQueue();
  /** Paced work that waits for the next slice, in order. */
  readonly #waiting = new Set<() => void>();
  /** Absent if no work was paced since the last turn of the event loop. */
  #sliceEndMs: number | undefined;
  /** Resolves when the most recent work of `inTurn` has ended. */
  #last: Promise<unknown> = Promise.resolve();

  /** Runs a computation that costs at most `steps`. Rejects with `HostError`. */
  async compute<I, O>(
    computation: Computation<I, O>,
    input: I,
    steps: number,
    { signal, timeoutMs = CHECK_TIMEOUT_MS }: HostCall,
  ): Promise<O> {
    if (steps <= INLINE_MAX_STEPS) {
      const run = async () => {
        if (signal?.aborted) throw new HostError("the check has ended");
        return (await computation.prepare(input))();
      };
      return await this.inTurn(run);
    }
    const { name } = computation;
    const startsSlow = steps > QUICK_MAX_STEPS && this.#slow.isIdle;
    // A free thread that is running changes its role, which saves the start of a second one.
    if (startsSlow && this.#quick.isIdle && !this.#slow.hasThread) {
      [this.#quick, this.#slow] = [this.#slow, this.#quick];
    }
    const first = startsSlow
      ? undefined
      : await this.#quick.run({ name, input, limitMs: QUICK_MAX_MS }, signal);
    const reply = first === undefined || first.type === "timed_out"
      ? await this.#slow.run({ name, input, limitMs: timeoutMs }, signal)
      : first;
    switch (reply.type) {
      case "done":
        return reply.output as O;
      case "timed_out":
        throw new TransientError(`timed out after ${timeoutMs / 1_000} s`);
      case "failed":
        throw reply.isHostError ? new HostError(reply.message) : new Error(reply.message);
    }
  }

  /**
   * Like `pace`, but first waits for the earlier calls of this method. `pace` alone would let many callers
   * through at once if they spend their time after an `await`.
   */
  inTurn<T>(work: () => T | Promise<T>): Promise<T> {
    const result = this.#last.then(() => this.pace(work));
    this.#last = result.then(() => {}, () => {});
    return result;
  }

  /** Runs work at once if the slice has time left, else in a later slice. */
  pace<T>(work: () => T | Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const run = () => {
        try {
          resolve(work());
        } catch (error) {
          reject(error);
        }
      };
      if (this.#hasTime() && this.#waiting.size === 0) run();
      else this.#waiting.add(run);
    });
  }

  /** Starts a slice if none has started. */
  #hasTime(): boolean {
    if (this.#sliceEndMs !== undefined) return performance.now() < this.#sliceEndMs;
    this.#sliceEndMs = performance.now() + SLICE_MS;
    startTimer(0, () => this.#nextSlice());
    return true;
  }

  #nextSlice(): void {
    this.#sliceEndMs = undefined;
    for (const run of this.#waiting) {
      if (!this.#hasTime()) return;
      this.#waiting.delete(run);
      run();
    }
  }
}

function makeQueue(): WorkerQueue<WorkerRequest, WorkerReply> {
  // An interrupted computation may have left the caches of a library half written.
  return new WorkerQueue("worker", (reply: WorkerReply) => reply.type === "timed_out");
}
