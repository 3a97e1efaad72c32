/**
 * The size of cluster that all bounds allow for.
 * @module
 */

/**
 * Maximum of the records that a node keeps for single members, such as failed members and drains. It
 * is twice the 10,000 members that the benchmark runs, so that all of them can also be replaced.
 */
export const MEMBER_RECORDS_MAX = 20_000;
