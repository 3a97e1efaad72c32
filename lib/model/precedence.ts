/**
 * The order of batches that change hosts. Each such batch states its rank and its predecessors in its
 * content, so that they are signed with it.
 * @module
 */
import { NAME_MAX_BYTES } from "../base/limits.ts";
import { count, type Decoded, list, row, text, trailing } from "../base/msgpack_codec.ts";
import type { BatchId } from "./id.ts";
import { BATCH_ID, batchIds } from "./id_codec.ts";

/** Maximum number of predecessors that a batch names. */
export const PREDECESSORS_MAX = 32;
/** Maximum number of batches that a batch names as underway. Members ask the origins about further ones. */
export const UNDERWAY_MAX = 64;
/** Maximum number of members that a batch names as unreachable. */
export const SUSPECTS_MAX = 16;
/** The highest rank. */
export const RANK_MAX: number = 2 ** 52;

/** An earlier batch that the origin had when it issued a later one. */
const PREDECESSOR = row({
  id: BATCH_ID,
  rank: count(RANK_MAX),
  /** Time from the issue of the later batch until this predecessor expires; 0 for never. */
  expiresInMs: count(),
});

/** The position of a batch in the order of the batches that change hosts. */
export type Precedence = Decoded<typeof PRECEDENCE>;
/** A precedence as it travels in a batch and in a reply. */
export const PRECEDENCE = row({
  /**
   * A hybrid logical clock: the origin's time in Unix milliseconds, but higher than the rank of every
   * batch that the origin has. Nodes start batches in the order of their ranks.
   */
  rank: count(RANK_MAX),
  /**
   * The direct predecessors. Together with their own predecessors, they cover all unexpired batches that the
   * origin has, except held batches.
   */
  after: list(
    PREDECESSOR,
    PREDECESSORS_MAX,
  ),
  /** The origin's own batches with a higher rank than this had not ended when it issued this one. */
  endedRank: count(RANK_MAX),
  /** Further batches, of any origin, that had not ended then. Absent in older batches. */
  underway: trailing(batchIds(UNDERWAY_MAX)),
  /** The members that were suspect or down for the origin. This batch may end without them before they notice. */
  suspects: trailing(list(text({ min: 1, max: NAME_MAX_BYTES }), SUSPECTS_MAX)),
  /**
   * The origin has restarted, and does not know whether its batches up to this rank had ended. Its others up to
   * `endedRank` had, unless `underway` names them. Absent in older batches.
   */
  unknownRank: trailing(count(RANK_MAX)),
});

/** The fields of a batch that decide its position in the order. */
export interface Ranked {
  readonly id: BatchId;
  readonly issuedAtMs: number;
  readonly precedence?: Precedence;
}

/** The rank of a batch; its time of issue if it has none. */
export function rankOf({ precedence, issuedAtMs }: Ranked): number {
  return precedence?.rank ?? issuedAtMs;
}

/** Sorts batches into the order in which nodes start them. */
export function compareRanks(a: Ranked, b: Ranked): number {
  return rankOf(a) - rankOf(b) || (a.id < b.id ? -1 : Number(a.id > b.id));
}
