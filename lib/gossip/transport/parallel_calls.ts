/**
 * Calls to many members, a bounded number at once.
 * @module
 */

/** Members that are asked at once in a small cluster. */
const AT_ONCE_MIN = 32;
/** Members that are asked at once in a large cluster: half of the messages that a node sends at once. */
const AT_ONCE_MAX = 256;
/** Between these bounds, all members are asked in this many round trips. */
const ROUND_TRIPS = 8;

/** Calls `ask` for each member. The more members there are, the more are asked at once. */
export async function askEach<T>(all: readonly T[], ask: (one: T) => Promise<void>): Promise<void> {
  const length = Math.min(AT_ONCE_MAX, Math.max(AT_ONCE_MIN, Math.ceil(all.length / ROUND_TRIPS)));
  const queue = all.values();
  await Promise.all(Array.from({ length }, async () => {
    for (const one of queue) await ask(one);
  }));
}
