/**
 * Corrects the age of a batch that has to wait. A copy states its age when it is sent, so a link that delays it
 * makes the batch look younger. A member that was frozen adds that time, and may make it look older. The origin
 * knows the true age.
 * @module
 */
import { count, optional, record } from "../../base/msgpack_codec.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { type Batch, COPY_DELAY_MAX_MS, lifetimeMs } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID } from "../../model/id_codec.ts";

/** Asks the origin of a batch for its age. The answer has none if the batch has expired there. */
const AGE: Method<BatchId, { readonly ageMs?: number | undefined }> = {
  name: "batch.age",
  request: BATCH_ID,
  response: record<{ ageMs?: number | undefined }>({ ageMs: optional(count()) }),
};

export interface OriginAgesOptions {
  readonly batches: Pick<Dissemination, "ageMs">;
  readonly calls: PeerCalls;
  /** The clock of the ages. */
  readonly clock: Pick<Clock, "nowMs">;
}

/** Both sides of the question. */
export class OriginAges {
  readonly #options: OriginAgesOptions;

  constructor(options: OriginAgesOptions) {
    this.#options = options;
    options.calls.serve(AGE, (id) => ({ ageMs: options.batches.ageMs(id) }));
  }

  /**
   * Resolves with the time by which a batch is surely older than this node takes it to be; negative if it is
   * surely younger. Resolves with 0 if the origin does not answer.
   */
  async findErrorMs(batch: Batch): Promise<number> {
    const { batches, calls, clock } = this.#options;
    const ownAgeMs = batches.ageMs(batch.id);
    if (ownAgeMs === undefined) return 0;
    const askedMs = clock.nowMs();
    const result = await calls.call(batch.origin.name, AGE, batch.id);
    if (!result.ok) return 0;
    const { ageMs = lifetimeMs(batch) } = result.response;
    // The origin has read its clock at some time between the question and the answer.
    const mostMs = ageMs - ownAgeMs;
    const leastMs = mostMs - (clock.nowMs() - askedMs);
    // The limit matters if the origin has lost a batch that has not expired.
    return leastMs > 0 ? Math.min(leastMs, COPY_DELAY_MAX_MS) : Math.min(mostMs, 0);
  }
}
