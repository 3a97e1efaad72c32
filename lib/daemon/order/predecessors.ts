/**
 * At an origin: computes the precedence of the next batch that changes hosts. It uses only what this node
 * knows already, so that sending a batch needs no round trip.
 * @module
 */
import { type Batch, lifetimeMs } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import {
  type Precedence,
  PREDECESSORS_MAX,
  RANK_MAX,
  rankOf,
  SUSPECTS_MAX,
  UNDERWAY_MAX,
} from "../../model/precedence.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import { readBatchSignature } from "../../operations/security/batch_signature.ts";
import type { OwnBatches } from "./own_batches.ts";

/** Expiry times that differ by less than this count as equal, because the ages of batches are estimates. */
const EXPIRY_TOLERANCE_MS = 1_000;

export interface PredecessorsOptions {
  /** The name of this node. */
  readonly self: string;
  readonly clock: Clock;
  readonly batches: {
    /** `undefined` if the batch has not arrived, or has expired. */
    batch(id: BatchId): Batch | undefined;
    ageMs(id: BatchId): number | undefined;
    hasSeen(id: BatchId): boolean;
    isCancelled(id: BatchId): boolean;
  };
  readonly own: Pick<OwnBatches, "endedRank" | "list">;
  /** Whether all batches of this node's earlier sessions are known to have ended. */
  readonly knowsEarlierEnds: boolean;
  /** The batches of which this node knows as a member that they are underway (`overlaps.ts`). */
  readonly listKnownUnderway: () => readonly Batch[];
  readonly listUnreachable: () => readonly string[];
}

/** A batch that the next batch names as a predecessor. */
interface Head {
  readonly rank: number;
  /** By the monotonic clock. */
  readonly expiresAtMs: number;
  /** The public key that has signed it; `undefined` if it is unsigned. */
  readonly signer: string | undefined;
}

/** Tracks the newest batches that change hosts. */
export class Predecessors {
  readonly #options: PredecessorsOptions;
  readonly #heads = new BoundedMap<BatchId, Head>({ max: PREDECESSORS_MAX });
  #highestRank = 0;
  /** The rank just below the first of this session. */
  #earlierRank: number | undefined;

  constructor(options: PredecessorsOptions) {
    this.#options = options;
  }

  /** Call this for each batch that changes hosts, whatever its target. */
  add(batch: Batch): void {
    this.#highestRank = Math.max(this.#highestRank, rankOf(batch));
    // A roll-out (`held`) is not a predecessor: it starts when its origin says so (`rollout_ends.ts`).
    if (batch.held) return;
    const head = this.#makeHead(batch);
    for (const { id } of batch.precedence?.after ?? []) {
      const earlier = this.#heads.get(id);
      if (earlier !== undefined && replaces(head, earlier)) this.#heads.delete(id);
    }
    this.#heads.set(batch.id, head);
  }

  /** The precedence of a batch that is issued now. */
  next(): Precedence {
    const { self, clock, own, knowsEarlierEnds, listKnownUnderway, listUnreachable } =
      this.#options;
    const rank = Math.min(RANK_MAX, Math.max(Math.floor(clock.wallMs()), this.#highestRank + 1));
    // A batch is added only once it is durable. One that is issued meanwhile must not get the same rank.
    this.#highestRank = rank;
    this.#earlierRank ??= rank - 1;
    const ownUnderway = own.list();
    const endedRank = Math.max(own.endedRank, this.#earlierRank);
    const underway = [
      ...ownUnderway.filter((batch) => batch.rank <= endedRank),
      ...listKnownUnderway().filter(({ origin }) => origin.name !== self),
    ];
    return {
      rank,
      after: this.listAfter(),
      endedRank,
      underway: underway.slice(0, UNDERWAY_MAX).map(({ id }) => id),
      suspects: listUnreachable().slice(0, SUSPECTS_MAX),
      ...!knowsEarlierEnds && { unknownRank: this.#earlierRank },
    };
  }

  /** The direct predecessors of a batch that is issued now. */
  listAfter(): Precedence["after"] {
    const nowMs = this.#options.clock.nowMs();
    // The loop also visits the heads that it adds.
    for (const [id, { expiresAtMs }] of this.#heads) {
      if (expiresAtMs <= nowMs) this.#heads.delete(id);
      else if (this.#options.batches.isCancelled(id)) this.#bypass(id);
    }
    return Array.from(this.#heads, ([id, { rank, expiresAtMs }]) => ({
      id,
      rank,
      expiresInMs: expiresAtMs === Infinity ? 0 : Math.ceil(expiresAtMs - nowMs),
    }));
  }

  #makeHead(batch: Batch): Head {
    const { batches, clock } = this.#options;
    const expiresAtMs = clock.nowMs() - (batches.ageMs(batch.id) ?? 0) + lifetimeMs(batch);
    const signer = readBatchSignature(batch.signature)?.publicKey.toHex();
    return { rank: rankOf(batch), expiresAtMs, signer };
  }

  /**
   * Replaces a cancelled batch by its predecessors, unless this node lacks one of them. No member then
   * waits for a copy of it.
   */
  #bypass(id: BatchId): void {
    const { batches } = this.#options;
    const cancelled = batches.batch(id);
    if (cancelled === undefined) return;
    const after = cancelled.precedence?.after ?? [];
    if (!after.every((earlier) => batches.hasSeen(earlier.id))) return;
    this.#heads.delete(id);
    for (const earlier of after.flatMap((each) => batches.batch(each.id) ?? [])) {
      // The comparison ends the loop of the caller, even if forged batches name each other.
      const isNew = rankOf(earlier) < rankOf(cancelled) && !this.#heads.has(earlier.id);
      if (isNew) this.#heads.set(earlier.id, this.#makeHead(earlier));
    }
  }
}

/**
 * Whether the later batch can replace the earlier one as a predecessor: every node that can get the earlier
 * batch must also be able to get the later one, which names it. Otherwise further batches must name both.
 * A node that accepts an unsigned batch accepts all, but one that trusts a key may refuse any other.
 */
function replaces(later: Head, earlier: Head): boolean {
  return later.expiresAtMs + EXPIRY_TOLERANCE_MS >= earlier.expiresAtMs &&
    (earlier.signer === undefined || earlier.signer === later.signer);
}
