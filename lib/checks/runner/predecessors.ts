/**
 * At an origin: computes the rank and the predecessors of the next batch that changes hosts.
 * @module
 */
import { type Batch, lifetimeMs } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { type Precedence, PREDECESSORS_MAX, RANK_MAX, rankOf } from "../../model/precedence.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import type { Clock } from "../../base/platform/runtime.ts";

/** Expiry times that differ by less than this count as equal, because the ages of batches are estimates. */
const EXPIRY_TOLERANCE_MS = 1_000;
/** Maximum number of this node's unfinished batches to track. An evicted batch counts as ended. */
const UNDERWAY_MAX = 2_000;

export interface PredecessorsOptions {
  readonly clock: Clock;
  /** Whether an alive member has yet to report on a batch of this node. */
  readonly awaitsAliveMember: (id: BatchId) => boolean;
  /** Whether every member is alive. In that case a batch can end only through a call of `ended`. */
  readonly allAlive: () => boolean;
}

/** A batch that the next batch names as a predecessor. */
interface Head {
  readonly rank: number;
  /** By the monotonic clock. */
  readonly expiresAtMs: number;
  readonly isSigned: boolean;
}

/** Tracks the newest batches that change hosts, and which of this node's own have not ended. */
export class Predecessors {
  readonly #options: PredecessorsOptions;
  readonly #heads = new BoundedMap<BatchId, Head>({ max: PREDECESSORS_MAX });
  /** The ranks of this session's own batches that have not ended. */
  readonly #underway = new BoundedMap<BatchId, number>({ max: UNDERWAY_MAX });
  #highestRank = 0;
  #endedRank = 0;

  constructor(options: PredecessorsOptions) {
    this.#options = options;
  }

  /** Call this for each batch that changes hosts, whatever its target. */
  add(batch: Batch, ageMs: number): void {
    const rank = rankOf(batch);
    this.#highestRank = Math.max(this.#highestRank, rank);
    // A roll-out (`held`) is not a predecessor: if a node lacks it, the origin has not started it there.
    if (batch.held) return;
    const expiresAtMs = this.#options.clock.nowMs() - ageMs + lifetimeMs(batch);
    const head = { rank, expiresAtMs, isSigned: batch.signature.length > 0 };
    for (const { id } of batch.precedence?.after ?? []) {
      const earlier = this.#heads.get(id);
      if (earlier !== undefined && replaces(head, earlier)) this.#heads.delete(id);
    }
    this.#heads.set(batch.id, head);
  }

  /** To be called when this node has issued a batch that changes hosts. */
  issued(batch: Batch): void {
    const evicted = this.#underway.setAndEvict(batch.id, rankOf(batch));
    this.#endedRank = Math.max(this.#endedRank, evicted?.[1] ?? 0);
  }

  /** Records that a batch of this node has ended. It stays ended even if a member that was down returns. */
  ended(id: BatchId): void {
    this.#endedRank = Math.max(this.#endedRank, this.#underway.get(id) ?? 0);
    this.#underway.delete(id);
  }

  /** Whether a batch of this node is still running on an alive member, and was never seen to have ended. */
  isUnderway(id: BatchId): boolean {
    if (this.#underway.has(id) && !this.#options.awaitsAliveMember(id)) this.ended(id);
    return this.#underway.has(id);
  }

  /** The precedence of a batch that is issued now. */
  next(): Precedence {
    const { clock } = this.#options;
    const nowMs = clock.nowMs();
    if (!this.#options.allAlive()) { for (const id of this.#underway.keys()) this.isUnderway(id); }
    let oldest = Infinity;
    for (const rank of this.#underway.values()) oldest = Math.min(oldest, rank);
    for (const [id, { expiresAtMs }] of this.#heads) {
      if (expiresAtMs <= nowMs) this.#heads.delete(id);
    }
    const after = Array.from(this.#heads, ([id, { rank, expiresAtMs }]) => ({
      id,
      rank,
      expiresInMs: expiresAtMs === Infinity ? 0 : Math.ceil(expiresAtMs - nowMs),
    }));
    const rank = Math.min(RANK_MAX, Math.max(Math.floor(clock.wallMs()), this.#highestRank + 1));
    // Batches of earlier sessions count as ended, and are older than those that are underway.
    const endedRank = Math.max(this.#endedRank, Math.min(oldest - 1, rank));
    return { rank, after, endedRank };
  }
}

/**
 * Whether the later batch can replace the earlier one as a predecessor: every node that can get the earlier
 * batch must also be able to get the later one, which names it. Otherwise further batches must name both.
 */
function replaces(later: Head, earlier: Head): boolean {
  return later.expiresAtMs + EXPIRY_TOLERANCE_MS >= earlier.expiresAtMs &&
    (later.isSigned || !earlier.isSigned);
}
