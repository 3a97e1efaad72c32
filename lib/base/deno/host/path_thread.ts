/**
 * Examines the paths of a large run in batches, in one worker thread. A blocking call there costs a fraction of
 * an asynchronous call under the stall guard.
 *
 * Invariants:
 * - The thread reports no errors. A question that it does not answer goes to the stall guard, so a path that
 *   hangs cannot fail the others of its batch.
 * - At most one thread hangs: after a stall, it gets no question until it has answered.
 * - It opens no file, so it can neither wait for a FIFO nor release a lock (`locked_files.ts`).
 * @module
 */
import { Batcher } from "./batcher.ts";
import { settledWithin } from "./helper.ts";
import type { PathAnswer, PathQuestion, PathValues } from "./path_answers.ts";
import { WorkerQueue } from "./worker_queue.ts";

const QUESTIONS_MAX = 256;
/** Time after which a batch has stalled. */
const STALL_MS = 1_000;

type Answers = readonly (PathAnswer | undefined)[];

/** The thread of one host. It starts when it is needed, and ends when idle. */
export class PathThread {
  readonly #worker = new WorkerQueue<readonly PathQuestion[], Answers>("path_worker");
  readonly #batches = new Batcher<PathQuestion, PathAnswer | undefined>({
    most: QUESTIONS_MAX,
    answer: (questions) => this.#answer(questions),
  });
  #isBusy = false;

  /** Resolves with `undefined` if the caller must make the call itself. Never rejects. */
  ask<Call extends keyof PathValues>(
    call: Call,
    path: string,
  ): Promise<PathAnswer<PathValues[Call]> | undefined> {
    return this.#batches.ask([call, path]) as Promise<PathAnswer<PathValues[Call]> | undefined>;
  }

  async #answer(questions: readonly PathQuestion[]): Promise<Answers> {
    if (this.#isBusy) return [];
    const answers = this.#send(questions);
    return await settledWithin(answers, STALL_MS) ? answers : [];
  }

  async #send(questions: readonly PathQuestion[]): Promise<Answers> {
    this.#isBusy = true;
    // A thread cannot start without free descriptors, which the calls themselves do not need.
    const answers = await this.#worker.run(questions).catch(() => []);
    this.#isBusy = false;
    return answers;
  }
}
