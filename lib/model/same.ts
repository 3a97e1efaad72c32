/**
 * The types and limits for comparing a check across members (`same`), shared by members, the verdict and
 * clients.
 * @module
 */
import type { Probed } from "./check.ts";
import { truncateUtf8 } from "../base/utf8.ts";

/** Maximum length of a compared value. A longer one is replaced by its digest. */
export const SAME_VALUE_MAX_BYTES = 40;
/** A longer path of a compared file is cut. */
export const SAME_PATH_MAX_BYTES = 256;
/** Maximum checks with `same` in a schedule: each is a part of every summary. */
export const SAME_CHECKS_MAX = 100;
/** The prefix of a compared value that is a digest. Such a value is never sent to a client. */
export const DIGEST_MARK = "#";

/** How a check is compared across members. */
export interface Same {
  /** Members are compared within each value of this tag. Default: all with each other. */
  readonly tag?: string;
  /** The file that is compared, as the check names it. */
  readonly path?: string;
}

/** How a check is compared; undefined if it is not. */
export function sameOf({ fields: { same, path } }: Probed): Same | undefined {
  if (same !== true && typeof same !== "string") return undefined;
  return {
    ...same !== true && { tag: same },
    ...typeof path === "string" && { path: truncateUtf8(path, SAME_PATH_MAX_BYTES).text },
  };
}

/** The group that has more than half of all items; undefined if there is none. */
export function findMajority<T extends readonly unknown[]>(groups: readonly T[]): T | undefined {
  const total = groups.reduce((sum, { length }) => sum + length, 0);
  return groups.find(({ length }) => 2 * length > total);
}
