/**
 * The schedules that a member refuses for their signature, for the alert about an overdue run.
 * @module
 */
import { count, encodeMessage, tryDecode } from "../base/msgpack_codec.ts";
import { readRecord } from "../base/platform/records.ts";
import { nameProblem } from "../model/schedule_codec.ts";
import { DEFINITIONS } from "../operations/schedules/definition.ts";
import type { Core } from "./core.ts";

/** The collection with the Unix time from which on refusals alert. */
const SINCE_RECORDS = "trust.refusals_since";
const SINCE_KEY = "time";

/**
 * Returns the function that lists the names of the refused schedules. It leaves out the versions that were
 * written before this member was upgraded from a release without that alert, so that an upgrade pages nobody.
 * `onRefusal` is called when the list may have grown. Raises `StoreError`.
 */
export function trackRefusedSchedules(
  { common: { records, replication, clock }, resources: { state } }: Core,
  onRefusal: () => void,
): () => string[] {
  const collection = records(SINCE_RECORDS);
  const stored = readRecord(collection, SINCE_KEY);
  const sinceMs = (stored && tryDecode(count(), stored)) ??
    (state.wasInUse ? Math.floor(clock.wallMs()) : 0);
  if (stored === undefined) void collection.put(SINCE_KEY, encodeMessage(count(), sinceMs));
  const map = replication.find(DEFINITIONS)!;
  map.onDistrust(onRefusal);
  return () =>
    map.listDistrusted().filter(({ value, atMs }) => value !== undefined && atMs >= sinceMs)
      // A summary with an invalid name could not be decoded.
      .map(({ key }) => key).filter((name) => nameProblem(name) === undefined).sort();
}
