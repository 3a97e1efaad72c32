/**
 * The copy of a notification log on a node's disk. A large log is stored as a snapshot and one delta from it,
 * so that an edit costs little however many alerts are open.
 *
 * Each of the two records describes a state that the log has had, and reading merges them. So a delta that is
 * older than the snapshot has no effect, and a lost write leaves an earlier state of the log.
 * @module
 */
import { type Codec, encodeMessage, tryDecode } from "../../../base/msgpack_codec.ts";
import { readRecord, type Records } from "../../../base/platform/records.ts";
import { NOTIFICATION_LOG } from "./log_codec.ts";
import { expandDelta, isLarge, LOG_DELTA, makeDelta } from "./log_delta.ts";
import { EMPTY_LOG, mergeLogs, type NotificationLog } from "./notification_log.ts";

/** A delta with more than this share of the alerts is replaced by a new snapshot. */
const DELTA_SHARE_MAX = 0.2;

/** The stored log of one receiver. */
export class StoredLog {
  readonly #records: Records;
  readonly #keys: { readonly snapshot: string; readonly delta: string };
  /** The checksums of the snapshot, if it is large and this session has written it. */
  #checksums: readonly number[] | undefined;

  constructor(receiver: string, records: Records) {
    this.#records = records;
    this.#keys = { snapshot: receiver, delta: `${receiver}/delta` };
  }

  /** Raises `StoreError`. */
  read(): NotificationLog {
    const snapshot = this.#decode(this.#keys.snapshot, NOTIFICATION_LOG) ?? EMPTY_LOG;
    const delta = this.#decode(this.#keys.delta, LOG_DELTA);
    const later = delta && expandDelta(delta, snapshot);
    return later ? mergeLogs(later, snapshot) : snapshot;
  }

  /** Resolves when the disk has taken or refused the log. */
  async write(log: NotificationLog): Promise<void> {
    const delta = isLarge(log) ? makeDelta(log, this.#checksums ?? []) : undefined;
    if (delta && delta.part.alerts.size <= DELTA_SHARE_MAX * log.alerts.size) {
      await this.#records.put(this.#keys.delta, encodeMessage(LOG_DELTA, delta));
      return;
    }
    this.#checksums = delta?.checksums;
    const written = this.#records.put(this.#keys.snapshot, encodeMessage(NOTIFICATION_LOG, log));
    if (await written !== undefined) this.#checksums = undefined;
  }

  /** Starts to write a snapshot of a large log. */
  compact(log: NotificationLog): void {
    this.#checksums = undefined;
    if (isLarge(log)) void this.write(log);
  }

  #decode<Value>(key: string, codec: Codec<Value>): Value | undefined {
    const bytes = readRecord(this.#records, key);
    return bytes && tryDecode(codec, bytes);
  }
}
