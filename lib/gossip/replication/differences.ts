/**
 * Finds the versions in which two copies of a large map differ, without listing the others. The keys
 * fall into buckets. The caller sends a sum of the versions in each, and the receiver lists its versions
 * in the buckets whose sums differ, in pages.
 * @module
 */
import { weightOf } from "../../base/rendezvous.ts";
import type { Version } from "./entry.ts";

/** Maximum versions in one response: with the longest keys they fit in a call. */
export const LISTED_VERSIONS_MAX = 3_000;
/** Maximum buckets of a map. More: fewer versions are listed for a change, but the sums take more. */
export const BUCKETS_MAX = 256;
/** The keys for which a map has a further bucket. */
const KEYS_PER_BUCKET = 16;
/** Hexadecimal digits of the hash of a version that count in a sum. */
const SUM_DIGITS = 12;
const SUM_MODULUS = 16 ** SUM_DIGITS;

/** Asks for the versions of a map that may differ from those of the caller. */
export interface DifferencesRequest {
  readonly name: string;
  /** The caller's sum for each bucket. */
  readonly sums: readonly number[];
  /** Only keys after this one. Default: all. */
  readonly after?: string | undefined;
}

/** One page of the versions that may differ. */
export interface DifferencesPage {
  /** The buckets whose sums differ. */
  readonly buckets: readonly number[];
  /** The receiver's versions in these buckets, in the order of their keys. */
  readonly versions: readonly Version[];
  readonly more: boolean;
}

/** The bucket of a key, of `count` buckets. It is part of the protocol between nodes. */
export function findBucket(key: string, count: number): number {
  return Math.floor(weightOf("bucket", key) * count);
}

/** The sum of the hashes in each of `count` buckets; by default, in as many as the map needs. */
export function sumBuckets(
  versions: readonly Version[],
  count: number = Math.min(BUCKETS_MAX, Math.floor(versions.length / KEYS_PER_BUCKET) + 1),
): number[] {
  const sums = Array<number>(count).fill(0);
  for (const { key, hash } of versions) {
    const bucket = findBucket(key, count);
    sums[bucket] = (sums[bucket]! + parseInt(hash.slice(0, SUM_DIGITS), 16)) % SUM_MODULUS;
  }
  return sums;
}

/** Answers a request with the versions that this node holds. */
export function listDifferences(
  held: readonly Version[],
  { sums, after = "" }: DifferencesRequest,
): DifferencesPage {
  const own = sumBuckets(held, sums.length);
  const buckets = new Set(sums.keys().filter((bucket) => sums[bucket] !== own[bucket]));
  const all = held.filter(({ key }) => key > after && buckets.has(findBucket(key, sums.length)))
    .sort((a, b) => a.key < b.key ? -1 : 1);
  const versions = all.slice(0, LISTED_VERSIONS_MAX);
  return { buckets: [...buckets], versions, more: versions.length < all.length };
}
