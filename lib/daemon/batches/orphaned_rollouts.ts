/**
 * Cancels the roll-outs of forgotten origins. If such an origin returned, its next stage would overwrite the
 * changes made since.
 *
 * The batch of a roll-out is _held_: a member runs it only after the message `start` from its origin. When a
 * member no longer lists an origin, it records that origin's held batches, and cancels each as soon as its
 * `start` arrives. Cancelling at once would also kill the actions that still run on other members.
 * @module
 */
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Log } from "../../base/platform/runtime.ts";
import type { DaemonEvents } from "../events.ts";

export interface OrphanedRolloutsOptions {
  readonly events: DaemonEvents;
  readonly dissemination: Pick<Dissemination, "batch" | "batches" | "cancel">;
  /** Whether this node lists a member, in any state. */
  readonly isMember: (name: string) => boolean;
  /** Whether an operator has forgotten a member, and it has not returned. */
  readonly isForgotten: (name: string) => boolean;
  readonly records: Records;
  readonly log: Log;
}

/** The orphaned roll-outs that one node has recorded. The records are durable. */
export class OrphanedRollouts {
  readonly #options: OrphanedRolloutsOptions;
  readonly #ids: Set<BatchId>;

  constructor(options: OrphanedRolloutsOptions) {
    const { events, dissemination, isForgotten, isMember, records } = options;
    this.#options = options;
    this.#ids = new Set(records.list().map(([id]) => id));
    for (const id of this.#ids) if (dissemination.batch(id) === undefined) this.#drop(id);
    events.on("member_changed", ({ name }) => {
      if (isMember(name)) return;
      for (const batch of dissemination.batches()) if (batch.origin.name === name) this.#add(batch);
    });
    events.on("batch_accepted", ({ batch }) => {
      const { name } = batch.origin;
      // An unlisted origin may also be a new member.
      if (!isMember(name) && isForgotten(name)) this.#add(batch);
    });
    events.on("batch_expired", ({ batchId }) => this.#drop(batchId));
  }

  /** Call this before a held batch starts here. Returns whether the batch was cancelled as an orphan. */
  cancelIfOrphaned({ id, origin }: Batch): boolean {
    if (!this.#ids.has(id)) return false;
    const { dissemination, log } = this.#options;
    const fields = { batch: id, origin: origin.name };
    log.write(
      "warn",
      "rollout_orphaned",
      "cancelled a roll-out whose origin was forgotten",
      fields,
    );
    dissemination.cancel(id);
    return true;
  }

  #add({ id, held }: Batch): void {
    if (!held || this.#ids.has(id)) return;
    this.#ids.add(id);
    // Only the key matters.
    void this.#options.records.put(id, new Uint8Array(1));
  }

  #drop(id: BatchId): void {
    if (this.#ids.delete(id)) void this.#options.records.put(id, undefined, { lazy: true });
  }
}
