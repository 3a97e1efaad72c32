/**
 * At an origin: which of its batches that change hosts are _underway_, and until when the others were.
 *
 * A batch is underway until the first moment at which no reachable member has yet to report on it. It has then
 * _ended_, and stays ended if a member returns. The batches of earlier sessions count as ended.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { rankOf } from "../../model/precedence.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { isSettled } from "../../gossip/batches/stages.ts";
import type { Peer } from "../../gossip/batches/types.ts";
import { BoundedMap } from "../../base/bounded_map.ts";

/** Maximum number of batches in each table. An evicted batch counts as ended, or as having arrived last. */
const TRACKED_MAX = 2_000;

export interface OwnBatchesOptions {
  /** Whether a member is reachable, and has yet to report on a batch of this node. */
  readonly isAwaited: (id: BatchId, member: string) => boolean;
  /** The members that a batch of this node is for. */
  readonly listMembers: (id: BatchId) => Iterable<string>;
  readonly onEnd?: (id: BatchId) => void;
}

interface UnderwayBatch {
  readonly rank: number;
  /** A member that was awaited at the last review. While it still is, no other member needs a look. */
  awaited?: string | undefined;
}

/** The batches of this session. */
export class OwnBatches {
  readonly #options: OwnBatchesOptions;
  readonly #underway = new BoundedMap<BatchId, UnderwayBatch>({ max: TRACKED_MAX });
  /** Counts the batches of all origins that have arrived here. It orders arrivals and ends without a clock. */
  #arrivals = 0;
  /** The value of that count after the arrival of a batch, and at the end of an own batch. */
  readonly #arrivedAt = new BoundedMap<BatchId, number>({ max: TRACKED_MAX });
  readonly #endedAt = new BoundedMap<BatchId, number>({ max: TRACKED_MAX });
  #endedRank = 0;

  constructor(options: OwnBatchesOptions) {
    this.#options = options;
  }

  /** The highest rank of a batch that has ended. */
  get endedRank(): number {
    return this.#endedRank;
  }

  /** Call this for each batch that changes hosts, whatever its origin and its target. */
  arrived(id: BatchId): void {
    this.#arrivedAt.set(id, ++this.#arrivals);
  }

  /** Call this when this node has issued a batch that changes hosts, or resumed a roll-out. */
  issued(batch: Batch): void {
    const evicted = this.#underway.setAndEvict(batch.id, { rank: rankOf(batch) });
    if (evicted !== undefined) this.#end(...evicted);
    this.review(batch.id);
  }

  /** Call this after each change of a member's progress with a batch, or of its state. */
  review(id: BatchId): void {
    const { isAwaited, listMembers } = this.#options;
    const batch = this.#underway.get(id);
    if (batch === undefined) return;
    if (batch.awaited !== undefined && isAwaited(id, batch.awaited)) return;
    batch.awaited = Iterator.from(listMembers(id)).find((member) => isAwaited(id, member));
    if (batch.awaited === undefined) this.#end(id, batch);
  }

  reviewAll(): void {
    for (const id of this.#underway.keys()) this.review(id);
  }

  isUnderway(id: BatchId): boolean {
    this.review(id);
    return this.#underway.has(id);
  }

  /** Whether an own batch is known to have been underway when the batch `later` was sent. */
  wasUnderway(id: BatchId, later: BatchId): boolean {
    if (this.isUnderway(id)) return true;
    return (this.#arrivedAt.get(later) ?? Infinity) <= (this.#endedAt.get(id) ?? 0);
  }

  /** The ids and ranks of the batches that are underway. */
  list(): { readonly id: BatchId; readonly rank: number }[] {
    this.reviewAll();
    return Array.from(this.#underway, ([id, { rank }]) => ({ id, rank }));
  }

  #end(id: BatchId, { rank }: UnderwayBatch): void {
    this.#underway.delete(id);
    this.#endedAt.set(id, this.#arrivals);
    this.#endedRank = Math.max(this.#endedRank, rank);
    this.#options.onEnd?.(id);
  }
}

/** Whether a member has yet to report, and is alive or has announced its absence. */
export function isAwaited(
  progress: MemberProgress | undefined,
  member: Pick<Peer, "state"> | undefined,
): boolean {
  if (progress === undefined || isSettled(progress)) return false;
  const hasAnnouncedAbsence = progress.state === "running" && !!progress.awayMs;
  return hasAnnouncedAbsence || member?.state === "alive";
}
