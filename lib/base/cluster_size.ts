/**
 * The cluster size for which all limits are designed.
 * @module
 */

/**
 * Maximum number of per-member records on a node, such as failed members and drains. It is twice the 10,000
 * members of the benchmark, so that there is room even if every member is replaced.
 */
export const MEMBER_RECORDS_MAX = 20_000;
