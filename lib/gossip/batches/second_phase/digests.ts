/**
 * Digests of the batches that a node stores. A digest is either their ids, or much shorter checksums by which
 * two nodes can see whether they have the same batches. The ids are hashed into buckets, each with a 32-bit
 * sum, and only the ids of buckets that differ are sent.
 * @module
 */
import type { BatchId } from "../../../model/id.ts";
import type { Notice } from "../messages.ts";
import { textHash } from "../hashes.ts";

/** Number of buckets. More buckets mean fewer ids for each difference, but more bytes in every round. */
const BUCKETS = 16;
/** Bytes of one sum. */
const SUM_BYTES = 4;
/** Bytes of the sums of all buckets. */
export const ID_SUMS_BYTES: number = BUCKETS * SUM_BYTES;
/** All buckets, as bits. */
export const ALL_BUCKETS: number = 2 ** BUCKETS - 1;

/** What this module reads of a remembered batch. */
export interface DigestedBatch {
  readonly batch: { readonly id: BatchId };
  readonly hash: number;
  readonly cancelled: boolean;
}

/** Splits the ids of these batches into active and cancelled ones. */
export function idsOf(batches: readonly DigestedBatch[]): Notice {
  const ids = (cancelled: boolean) =>
    batches.filter((each) => each.cancelled === cancelled).map(({ batch }) => batch.id);
  return { ids: ids(false), cancelled: ids(true) };
}

/** The hash of an id, 32 bits; all nodes compute the same. */
export function idHash(id: BatchId): number {
  return textHash(id, 0);
}

/** Whether an id of this hash is in one of these buckets. */
export function isInBuckets(hash: number, buckets: number): boolean {
  return (buckets & 1 << bucketOf(hash)) !== 0;
}

/** The checksums of these batches. Cancelling a batch changes its contribution. */
export function idSums(batches: Iterable<Pick<DigestedBatch, "hash" | "cancelled">>): Uint8Array {
  const sums = new DataView(new ArrayBuffer(ID_SUMS_BYTES));
  for (const { hash, cancelled } of batches) {
    const at = bucketOf(hash) * SUM_BYTES;
    sums.setUint32(at, sums.getUint32(at) + (cancelled ? ~hash : hash));
  }
  return new Uint8Array(sums.buffer);
}

/** The buckets whose sums differ, as bits. */
export function differingBuckets(one: Uint8Array, other: Uint8Array): number {
  let buckets = 0;
  for (let at = 0; at < ID_SUMS_BYTES; at++) {
    if (one[at] !== other[at]) buckets |= 1 << Math.floor(at / SUM_BYTES);
  }
  return buckets;
}

function bucketOf(hash: number): number {
  return hash % BUCKETS;
}
