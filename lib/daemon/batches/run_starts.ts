/**
 * Records in the journal which batches wait and have not begun, so that the next session of the daemon queues
 * them again. So it does with a `copy` that has not begun to write (`journal/interrupted.ts`). Any other run that a
 * stop or a crash cuts short is reported as interrupted.
 *
 * Invariants:
 * - A batch does nothing that must not happen twice while the journal may say that it waits.
 * - A batch that never waits writes no record.
 * @module
 */
import type { BatchId } from "../../model/id.ts";
import type { BatchStore } from "../journal/batch_store.ts";

/** Resolves with a reason if the batch must not go on. `undefined` if there is nothing to wait for. */
export type StartRefusal = Promise<string | undefined> | undefined;

/** The start of one batch. */
export interface RunStart {
  /** Whether the batch has done something that must not happen twice, or is about to. */
  readonly hasBegun: boolean;
  /** Records that the batch waits, unless it has begun. */
  markWaiting(): void;
  /**
   * Call this when the batch leaves the queue. If one of its checks crashes the daemon, the next session then
   * does not run it again.
   */
  endWaiting(): StartRefusal;
  /** Call this before each step that must not happen twice. */
  begin(): StartRefusal;
}

/** The starts of one node. */
export class RunStarts {
  readonly #store: Pick<BatchStore, "keep">;
  /** The number of records `begun` that are being written. */
  #writing = 0;

  constructor(store: Pick<BatchStore, "keep">) {
    this.#store = store;
  }

  /** `wasQueued` means that an earlier session has recorded that the batch waits. */
  open(batchId: BatchId, { wasQueued }: { readonly wasQueued: boolean }): RunStart {
    let isWaiting = wasQueued;
    let begun: { readonly refusal: StartRefusal } | undefined;
    const endWaiting = () => {
      // The journal keeps the order of its records, so this batch cannot overtake one that waits for the disk.
      const mustRecord = isWaiting || this.#writing > 0;
      isWaiting = false;
      return mustRecord ? this.#recordBegun(batchId) : undefined;
    };
    return {
      get hasBegun() {
        return begun !== undefined;
      },
      markWaiting: () => {
        if (isWaiting || begun !== undefined) return;
        isWaiting = true;
        this.#store.keep({ type: "waiting", batchId });
      },
      endWaiting,
      begin() {
        begun ??= { refusal: endWaiting() };
        return begun.refusal;
      },
    };
  }

  #recordBegun(batchId: BatchId): StartRefusal {
    const { promise, resolve } = Promise.withResolvers<string | undefined>();
    this.#writing++;
    this.#store.keep({ type: "begun", batchId }, (error) => {
      this.#writing--;
      resolve(error && describeUnrecorded(error.message));
    });
    return promise;
  }
}

/** The reason for a change whose start the journal could not store. */
export function describeUnrecorded(why: string): string {
  return `not started: this node could not record the start: ${why}`;
}
