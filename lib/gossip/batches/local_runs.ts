/**
 * The batches that run on this node and are not reported yet, and the release of held batches.
 * @module
 */
import type { NodeReference } from "../../base/address.ts";
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import type { GossipContext } from "./context.ts";
import type { BatchHistory } from "./history.ts";

/** The batches for which the local runner has not reported yet. */
export class LocalRuns {
  readonly #context: GossipContext;
  readonly #history: BatchHistory;
  /** The origin of each running batch, by id. The history may evict a batch while it still runs. */
  readonly #origins = new Map<BatchId, NodeReference>();

  constructor(context: GossipContext, history: BatchHistory) {
    this.#context = context;
    this.#history = history;
  }

  /** Notes that a batch runs here. */
  started(batchId: BatchId, origin: NodeReference): void {
    this.#origins.set(batchId, origin);
  }

  /** Notes that the local runner has given its final report. */
  reported(batchId: BatchId): void {
    this.#origins.delete(batchId);
  }

  /** The origin of a batch that runs here or is remembered whole. */
  originOf(batchId: BatchId): NodeReference | undefined {
    return this.#origins.get(batchId) ?? this.#history.whole(batchId)?.batch.origin;
  }

  /** The batches that run or wait here, and have expired or were evicted. No digest names them. */
  listOutlived(): BatchId[] {
    return [...this.#origins.keys()].filter((id) => this.#history.whole(id) === undefined);
  }

  /** Lets a held batch run here, at most once. */
  release(batchId: BatchId): void {
    const entry = this.#history.whole(batchId);
    if (entry === undefined || entry.released) return;
    entry.released = true;
    this.run(entry.batch, entry.cancelled);
  }

  /** Lets a batch run here that has not run at its acceptance. It may have expired since. */
  run(batch: Batch, cancelled: boolean): void {
    const { effects } = this.#context;
    this.started(batch.id, batch.origin);
    effects.persist({ type: "released", batch });
    effects.emit({ type: "batch_released", batch, cancelled });
  }
}
