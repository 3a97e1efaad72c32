/**
 * What members, the verdict and clients share of the comparison of a check across members.
 * @module
 */
import type { Probed } from "./check.ts";

/** Maximum length of a compared value. A longer one is replaced by its digest. */
export const SAME_VALUE_MAX_BYTES = 40;
/** Maximum checks with `same` in a schedule: each is a part of every summary. */
export const SAME_CHECKS_MAX = 100;
/** How a compared value begins that is a digest. No client gets such a value. */
export const DIGEST_MARK = "#";

/** How a check is compared across members. */
export interface Same {
  /** Members are compared within each value of this tag. Default: all with each other. */
  readonly tag?: string;
}

/** How a check is compared; undefined if it is not. */
export function sameOf({ fields: { same } }: Probed): Same | undefined {
  return typeof same === "string" ? { tag: same } : same === true ? {} : undefined;
}

/** The group that has more than half of all items; undefined if there is none. */
export function findMajority<T extends readonly unknown[]>(groups: readonly T[]): T | undefined {
  const total = groups.reduce((sum, { length }) => sum + length, 0);
  return groups.find(({ length }) => 2 * length > total);
}
