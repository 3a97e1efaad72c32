/**
 * Collects the requests of many checks into batches. Examining the host once costs the same for a thousand
 * checks as for one.
 * @module
 */
import type { HostCall } from "../../platform/host.ts";

export interface BatcherOptions<Request, Answer> {
  /** Answers distinct requests, in their order. If it rejects, all of them do. */
  readonly answer: (requests: readonly Request[]) => Promise<readonly Answer[]>;
  /** Maximum number of requests in one batch. */
  readonly most: number;
  /** Resolves when a batch that is not full should start. By default it starts at once. */
  readonly gather?: (() => Promise<void>) | undefined;
}

/**
 * Answers one batch at a time, and collects the next one meanwhile. It caches nothing: each answer is
 * newer than its request.
 */
export class Batcher<Request, Answer> {
  readonly #options: BatcherOptions<Request, Answer>;
  readonly #waiting = new Map<Request, PromiseWithResolvers<Answer>>();
  #isRunning = false;

  constructor(options: BatcherOptions<Request, Answer>) {
    this.#options = options;
  }

  /** Resolves with the answer. The check releases its slot, so that others can join the batch. */
  ask(request: Request, call: HostCall = {}): Promise<Answer> {
    call.stalled?.();
    const asked = this.#waiting.get(request) ?? Promise.withResolvers<Answer>();
    this.#waiting.set(request, asked);
    if (!this.#isRunning) void this.#answerAll();
    return asked.promise;
  }

  async #answerAll(): Promise<void> {
    const { most, answer, gather } = this.#options;
    this.#isRunning = true;
    // Lets the checks that are ready join the first batch.
    await Promise.resolve();
    while (this.#waiting.size > 0) {
      if (gather && this.#waiting.size < most) await gather();
      const batch = [...this.#waiting.entries().take(most)];
      for (const [request] of batch) this.#waiting.delete(request);
      try {
        const answers = await answer(batch.map(([request]) => request));
        for (const [index, [, { resolve }]] of batch.entries()) resolve(answers[index]!);
      } catch (error) {
        for (const [, { reject }] of batch) reject(error);
      }
    }
    this.#isRunning = false;
  }
}
