/**
 * Decides whether a roll-out had ended when a later batch was sent. A member asks its origin that before it
 * starts a stage that the later batch has overtaken, because the message `start` may be old.
 *
 * Unlike other batches (`own_batches.ts`), a roll-out has not ended while it has a further stage or can be
 * resumed, and it continues after a restart of its origin.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID } from "../../model/id_codec.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { boolean, row } from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { isResumable, isSettled } from "../../gossip/batches/stages.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { isAwaited, OwnBatches } from "./own_batches.ts";

/** Asks the origin of a roll-out whether it had ended when `later` was sent. */
const HAD_ENDED: Method<{ readonly rollout: BatchId; readonly later: BatchId }, boolean> = {
  name: "batch.rollout_ended",
  request: row({ rollout: BATCH_ID, later: BATCH_ID }),
  response: boolean,
};

export interface RolloutEndsOptions {
  readonly batches: Pick<Dissemination, "awaitsStage" | "batch" | "batches" | "progress">;
  readonly peers: Pick<PeerView, "peer">;
  readonly calls: PeerCalls;
  /** Has the id of each unexpired roll-out of this node that has ended without a member. */
  readonly records: Records;
}

/** Both sides of the question. */
export class RolloutEnds {
  readonly #options: RolloutEndsOptions;
  readonly #own: OwnBatches;
  readonly #stored: Set<BatchId>;

  /** Raises `StoreError`. */
  constructor(options: RolloutEndsOptions) {
    const { batches, calls, records } = options;
    this.#options = options;
    this.#own = new OwnBatches({
      listMembers: (id) => batches.progress(id)?.keys() ?? [],
      isAwaited: (id, member) => this.#isAwaited(id, member),
      onEnd: (id) => this.#storeEnd(id),
    });
    this.#stored = new Set(records.list().map(([id]) => id));
    for (const id of this.#stored) if (batches.batch(id) === undefined) this.expired(id);
    for (const batch of batches.batches()) {
      if (!this.#stored.has(batch.id)) this.#track(batch);
    }
    calls.serve(HAD_ENDED, ({ rollout, later }) => !this.#own.wasUnderway(rollout, later));
  }

  /** Call this for each batch that changes hosts, whatever its origin and its target. */
  arrived(batch: Batch): void {
    // The start of a stage changes no progress, but ends the roll-out if its members are unreachable.
    this.#own.reviewAll();
    this.#own.arrived(batch.id);
    this.#track(batch);
  }

  /** Call this after each change of a member's progress with a batch of this node, or of its state. */
  review(id: BatchId, progress: MemberProgress): void {
    const batch = isResumable(progress) ? this.#options.batches.batch(id) : undefined;
    if (batch === undefined) return this.#own.review(id);
    // A member that returns to a stopped roll-out makes it resumable.
    this.#forgetEnd(id);
    this.#track(batch);
  }

  /** Call this when a batch has expired. */
  expired(id: BatchId): void {
    this.#own.review(id);
    this.#forgetEnd(id);
  }

  /** Whether a batch is a roll-out of this node that has not ended. */
  isOpen(id: BatchId): boolean {
    return this.#own.isUnderway(id);
  }

  /** Asks the origin of a roll-out. Resolves with `undefined` if it does not answer. */
  async hadEnded(rollout: Batch, later: BatchId): Promise<boolean | undefined> {
    const { id, origin } = rollout;
    const result = await this.#options.calls.call(origin.name, HAD_ENDED, { rollout: id, later });
    return result.ok ? result.response : undefined;
  }

  #track(batch: Batch): void {
    const isOwnRollout = batch.held && this.#options.batches.progress(batch.id) !== undefined;
    if (isOwnRollout && batch.precedence !== undefined) this.#own.issued(batch);
  }

  #isAwaited(id: BatchId, member: string): boolean {
    const { batches, peers } = this.#options;
    const progress = batches.progress(id)?.get(member);
    if (progress === undefined) return false;
    if (isResumable(progress)) return batches.batch(id) !== undefined;
    if (batches.awaitsStage(id, member)) return true;
    const peer = peers.peer(member);
    // After a restart of this node, its members count as failed until they are heard.
    return isAwaited(progress, peer) || (peer?.unheard === true && !isSettled(progress));
  }

  /** Without the record, the next session would take the roll-out for open when such a member returns. */
  #storeEnd(id: BatchId): void {
    const { batches, records } = this.#options;
    const isComplete = batches.progress(id)?.values()
      .every((progress) => isSettled(progress) && progress.state !== "unreached");
    if (isComplete !== false || batches.batch(id) === undefined) return;
    this.#stored.add(id);
    // Only the key matters.
    void records.put(id, new Uint8Array(1));
  }

  #forgetEnd(id: BatchId): void {
    if (this.#stored.delete(id)) void this.#options.records.put(id, undefined, { lazy: true });
  }
}
