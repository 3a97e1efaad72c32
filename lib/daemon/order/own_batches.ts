/**
 * At an origin: which of its batches that change hosts are _underway_, and until when the others were.
 *
 * A batch is underway until the first moment at which no reachable member has yet to report on it. It has then
 * _ended_, and stays ended if a member returns.
 *
 * A batch with a detached action outlasts restarts of the daemons, so it has a record for as long as it is underway.
 * All other batches of earlier sessions count as ended: their progress does not show whether they had ended before
 * a member returned.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { rankOf } from "../../model/precedence.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { isSettled } from "../../gossip/batches/stages.ts";
import type { Peer } from "../../gossip/batches/types.ts";
import { BoundedMap } from "../../base/bounded_map.ts";
import { count, decodeMessage, encodeMessage } from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";

/** Maximum number of batches in each table. An evicted batch counts as ended, or as having arrived last. */
const TRACKED_MAX = 2_000;

export interface OwnBatchesOptions {
  /** Whether a member is reachable, and has yet to report on a batch of this node. */
  readonly isAwaited: (id: BatchId, member: string) => boolean;
  /** The members that a batch of this node is for. */
  readonly listMembers: (id: BatchId) => Iterable<string>;
  readonly onEnd?: (id: BatchId) => void;
  /** The ranks of the batches that stay underway after a restart, by id. */
  readonly records?: Records;
}

interface UnderwayBatch {
  readonly rank: number;
  /** A member that was awaited at the last review. While it still is, no other member needs a look. */
  awaited?: string | undefined;
  hasRecord?: boolean;
}

/** The batches of this node. */
export class OwnBatches {
  readonly #options: OwnBatchesOptions;
  readonly #underway = new BoundedMap<BatchId, UnderwayBatch>({ max: TRACKED_MAX });
  /** Counts the batches of all origins that have arrived here. It orders arrivals and ends without a clock. */
  #arrivals = 0;
  /** The value of that count after the arrival of a batch, and at the end of an own batch. */
  readonly #arrivedAt = new BoundedMap<BatchId, number>({ max: TRACKED_MAX });
  readonly #endedAt = new BoundedMap<BatchId, number>({ max: TRACKED_MAX });
  #endedRank = 0;

  /** Raises `StoreError` and `WireError`. */
  constructor(options: OwnBatchesOptions) {
    this.#options = options;
    for (const [id, bytes] of options.records?.list() ?? []) {
      const rank = decodeMessage(bytes, { codec: count(), what: "the rank of a batch" });
      this.#underway.set(id, { rank, hasRecord: true });
    }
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
    const underway = this.#underway.get(batch.id) ?? { rank: rankOf(batch) };
    const evicted = this.#underway.setAndEvict(batch.id, underway);
    if (evicted !== undefined) this.#end(...evicted);
    this.review(batch.id);
  }

  /** Call this when a member has announced a detached action of a batch. */
  detached(id: BatchId): void {
    const batch = this.#underway.get(id);
    if (batch === undefined || batch.hasRecord) return;
    batch.hasRecord = true;
    void this.#options.records?.put(id, encodeMessage(count(), batch.rank), { lazy: true });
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

  #end(id: BatchId, { rank, hasRecord }: UnderwayBatch): void {
    this.#underway.delete(id);
    this.#endedAt.set(id, this.#arrivals);
    this.#endedRank = Math.max(this.#endedRank, rank);
    // If the record stayed, the next session could let a later batch start beside this one.
    if (hasRecord) void this.#options.records?.put(id, undefined, { essential: true });
    this.#options.onEnd?.(id);
  }
}

/** Whether a member has yet to report, and is alive or has announced its absence. */
export function isAwaited(
  progress: MemberProgress | undefined,
  member: Pick<Peer, "state"> | undefined,
): boolean {
  if (progress === undefined || isSettled(progress)) return false;
  return hasAnnouncedAbsence(progress) || member?.state === "alive";
}

/** Whether a member runs a detached action, during which its daemon may be down. */
export function hasAnnouncedAbsence(progress: MemberProgress): boolean {
  return progress.state === "running" && !!progress.awayMs;
}
