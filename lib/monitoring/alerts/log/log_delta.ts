/**
 * Sends a large notification log without the alerts that the other sender has already.
 *
 * The alerts are divided into buckets by their keys, and each bucket has a checksum of its versions. A _delta_
 * has all checksums, but only some buckets. Its receiver takes the others from its own copy, and so gets the
 * whole log. Merging therefore works as it does without deltas.
 * @module
 */
import { memoize } from "../../../base/memoize.ts";
import { count, type Decoded, list, row } from "../../../base/msgpack_codec.ts";
import { alertKey, hashIncident } from "../alert.ts";
import { NOTIFICATION_LOG } from "./log_codec.ts";
import { type AlertRecords, type NotificationLog, versionId } from "./notification_log.ts";

/** The buckets and their checksums are part of the protocol between nodes. */
const BUCKETS = 64;
const CHECKSUM_MODULUS = 2 ** 48;
/** A log with fewer alerts is cheap to send and to store whole. */
const LARGE_ALERTS = 100;

/** A log without some of its buckets. */
export type LogDelta = Decoded<typeof LOG_DELTA>;
/** A delta of a notification log. */
export const LOG_DELTA = row({
  /** Of the whole log, by bucket. An empty bucket has 0. */
  checksums: list(count(CHECKSUM_MODULUS), BUCKETS),
  part: NOTIFICATION_LOG,
});

interface AlertHashes {
  readonly bucket: number;
  readonly checksum: number;
}

/** The records of an alert stay the same object until they change. */
const HASHES = new WeakMap<AlertRecords, AlertHashes>();

/** Whether deltas are worthwhile for a log. */
export function isLarge({ alerts }: NotificationLog): boolean {
  return alerts.size >= LARGE_ALERTS;
}

/** The delta for a node whose copy has the checksums `known`. */
export function makeDelta(log: NotificationLog, known: readonly number[]): LogDelta {
  const checksums = sumBuckets(log);
  const alerts = selectBuckets(log, (bucket) => checksums[bucket] !== known[bucket]);
  return { checksums, part: { ...log, alerts: new Map(alerts) } };
}

/** The log that a delta was made of; undefined if a bucket that it omits is different in `own`. */
export function expandDelta(
  { checksums, part }: LogDelta,
  own: NotificationLog,
): NotificationLog | undefined {
  const ownSums = sumBuckets(own);
  const same = selectBuckets(own, (bucket) => checksums[bucket] === ownSums[bucket]);
  const log = { ...part, alerts: new Map([...part.alerts, ...same]) };
  return sumBuckets(log).every((sum, bucket) => sum === checksums[bucket]) ? log : undefined;
}

function selectBuckets(log: NotificationLog, isWanted: (bucket: number) => boolean) {
  return log.alerts.entries().filter(([, records]) => isWanted(hashAlert(records).bucket));
}

const sumBuckets = memoize(({ alerts }: NotificationLog): readonly number[] => {
  const sums = new Array<number>(BUCKETS).fill(0);
  for (const records of alerts.values()) {
    const { bucket, checksum } = hashAlert(records);
    sums[bucket] = (sums[bucket]! + checksum) % CHECKSUM_MODULUS;
  }
  return sums;
});

function hashAlert(records: AlertRecords): AlertHashes {
  const known = HASHES.get(records);
  if (known !== undefined) return known;
  // The suffix is a part of the checksum that senders compare.
  const incidents = records.incidents.map((each) =>
    versionId(each) + (each.value.members ? "+" : "")
  );
  const ids = [...records.messages.map(versionId), ...incidents].sort();
  const hashes = {
    bucket: hashIncident(alertKey(records.subject), undefined) % BUCKETS,
    checksum: hashIncident(ids.join(), undefined),
  };
  HASHES.set(records, hashes);
  return hashes;
}
