/**
 * The order of the controls of one schedule. A control that was written without knowledge of a pause ranks below
 * that pause.
 * @module
 */
import { type Entry, isNewer, type Version } from "../../gossip/replication/entry.ts";
import { decodeControl } from "./definition.ts";

/** The limit of `pauses` and of `resumes` in an encoded rank, so that both fit in one safe integer. */
const COUNT_LIMIT = 2 ** 24;

/** The position of a control in the order. The first field that differs decides, and the higher value wins. */
export interface ControlRank {
  /** How often the schedule was removed. A schedule that is added again starts without a pause. */
  readonly scheduleRemovals: number;
  /** How many pauses have overruled the concurrent versions of the control. */
  readonly pauses: number;
  readonly resumes: number;
  readonly isPaused: boolean;
}

/** The rank of an entry of `CONTROLS` that has a value. Raises `WireError`. */
export function readRank(entry: Entry): ControlRank {
  const { removals: scheduleRemovals, resumes, paused: isPaused } = decodeControl(entry.value!);
  // A pause overrules by counting as a removal of the control's own key.
  return { scheduleRemovals, pauses: entry.removals, resumes, isPaused };
}

/**
 * Encodes a rank as the version of a replicated entry, so that a higher rank is a newer version. Versions are
 * compared by `removals` and then by `counter`, which therefore has the last three fields as its digits. Nodes
 * store and compare these numbers, so the formula must not change.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 *
 * const rank = { scheduleRemovals: 3, pauses: 1, resumes: 2, isPaused: true };
 * assertEquals(encodeRank(rank), { removals: 3, counter: 1 + 2 ** 25 + 2 * 2 + 1 });
 * ```
 */
export function encodeRank(
  { scheduleRemovals, pauses, resumes, isPaused }: ControlRank,
): Pick<Version, "removals" | "counter"> {
  const steps = Math.min(pauses, COUNT_LIMIT) * COUNT_LIMIT + Math.min(resumes, COUNT_LIMIT);
  // The first counter of an entry is 1.
  return { removals: scheduleRemovals, counter: 1 + 2 * steps + Number(isPaused) };
}

/** Whether a control has a higher rank than another. Raises `WireError`. */
export function outranks(control: Entry, other: Entry): boolean {
  // Equal hashes break no tie.
  const toVersion = (entry: Entry) => ({ key: "", hash: "", ...encodeRank(readRank(entry)) });
  return isNewer(toVersion(control), toVersion(other));
}
