/**
 * The batches whose target is _open_ on this member: it has conditions, and an earlier batch may still change
 * the tags. The queue matches such a batch after that change. Its id is stored until it starts, so that the next
 * session does the same.
 * @module
 */
import { type Batch, hasChosenExpiry } from "../../model/batch.ts";
import { readBody } from "../../model/body.ts";
import type { BatchId } from "../../model/id.ts";
import { matchesTarget } from "../../model/target.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { PeerView } from "../../gossip/batches/types.ts";

/** Each batch with conditions is compared with all unfinished ones, so a body is decoded once. */
const CHANGES_TAGS = new WeakMap<Batch, boolean>();

export interface OpenTargetsOptions {
  readonly batches: Pick<Dissemination, "batch" | "release">;
  readonly peers: Pick<PeerView, "self">;
  readonly records: Records;
}

/** The open targets of one node. */
export class OpenTargets {
  readonly #options: OpenTargetsOptions;
  readonly #ids: Set<BatchId>;

  /** Raises `StoreError`. */
  constructor(options: OpenTargetsOptions) {
    this.#options = options;
    this.#ids = new Set(options.records.list().map(([id]) => id));
  }

  has(id: BatchId): boolean {
    return this.#ids.has(id);
  }

  add({ id }: Batch): void {
    if (this.#ids.has(id)) return;
    this.#ids.add(id);
    // Only the key matters.
    void this.#options.records.put(id, new Uint8Array(1), { lazy: true });
  }

  delete(id: BatchId): void {
    if (this.#ids.delete(id)) void this.#options.records.put(id, undefined, { lazy: true });
  }

  /** Returns the unexpired batches of the last session that have an open target, and are not `queued` again. */
  restore(queued: ReadonlySet<BatchId>): Batch[] {
    const others = [...this.#ids.difference(queued)];
    const batches = others.flatMap((id) => this.#options.batches.batch(id) ?? []);
    const candidates = batches.filter(({ held }) => !held);
    const kept = new Set(candidates.map(({ id }) => id));
    for (const id of others) if (!kept.has(id)) this.delete(id);
    return candidates;
  }

  /** Whether a batch is one of `gcheck tags`. */
  changesTags(batch: Batch): boolean {
    const changes = CHANGES_TAGS.get(batch) ?? readBody(batch.body).type === "tags";
    CHANGES_TAGS.set(batch, changes);
    return changes;
  }

  /** Whether the target of a batch matches this node now. */
  matches({ target }: Batch): boolean {
    return matchesTarget(target, this.#options.peers.self);
  }

  /** Runs a batch that did not target this node at its arrival. Returns false if it has run, or is too late. */
  release(batch: Batch): boolean {
    const { batches } = this.#options;
    const isLate = batches.batch(batch.id) === undefined && hasChosenExpiry(batch);
    return !isLate && batches.release(batch);
  }
}
