/**
 * One node's copy of a notification log. The copy survives the node's process in three ways:
 * - The node stores it on its own disk.
 * - The node exchanges it with the other senders after each edit, which works without a disk.
 * - The node publishes it in a replicated map, for nodes that become senders later. The map keeps only the
 *   last writer's copy, so a node publishes again if its records are missing there.
 * @module
 */
import { encodeMessage, row, tryDecode } from "../../base/msgpack_codec.ts";
import { ENTRY_NAME } from "../../cluster/replication/entry.ts";
import type { ReplicatedMap } from "../../cluster/replication/replicated_map.ts";
import type { Method, PeerCalls } from "../../cluster/transport/peer_calls.ts";
import { within } from "../../runtime/on_abort.ts";
import { readRecord, type Records } from "../../runtime/records.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import type { VersionAges } from "./comparison.ts";
import { decodeLog, NOTIFICATION_LOG } from "./log_codec.ts";
import {
  editLog,
  EMPTY_LOG,
  hasSameRecords,
  listVersions,
  type LogEdit,
  mergeLogs,
  newWriter,
  type NotificationLog,
  type RecordVersion,
  versionId,
} from "./notification_log.ts";

/** A notification waits this long for the disk and for the other senders. */
const RECORD_TIMEOUT_MS = 2_000;

/** The caller's copy of a log. */
export interface LogMessage {
  readonly receiver: string;
  readonly log: NotificationLog;
}

/** Merges the caller's copy into that of another sender, and answers with the result. */
export const EXCHANGE_LOG: Method<LogMessage, NotificationLog> = {
  name: "notify.log",
  request: row<LogMessage>({ receiver: ENTRY_NAME, log: NOTIFICATION_LOG }),
  response: NOTIFICATION_LOG,
};

/** What a log needs of its node. */
export interface LogHost extends Runtime {
  /** The stored copies, by the names of receivers. */
  readonly stored: Records;
  /** The published copies, by the names of receivers. */
  readonly published: Pick<ReplicatedMap, "get" | "write">;
  readonly calls: Pick<PeerCalls, "call">;
  /** The other senders of a receiver that are up; `withLost` adds those that seem to be down. */
  readonly otherSenders: (
    receiver: string,
    which: { readonly withLost?: boolean },
  ) => readonly string[];
}

/** This node's copy of the log of one receiver. */
export class SharedLog implements VersionAges {
  readonly #receiver: string;
  readonly #host: LogHost;
  #log = EMPTY_LOG;
  /** The id of this session, from its first edit on. */
  #writer: number | undefined;
  /** By the id of each version: since when this session has it. */
  #arrivals = new Map<string, { readonly atMs: number; readonly isInherited: boolean }>();
  /** The copy in the replicated map, and the hash of its entry. */
  #published: { readonly hash?: string; readonly log: NotificationLog } = { log: EMPTY_LOG };
  #isPublished = true;
  #isExchanged = true;
  #storing: Promise<unknown> = Promise.resolve();

  /** Reads the stored copy. Raises `StoreError`. */
  constructor(receiver: string, host: LogHost) {
    this.#receiver = receiver;
    this.#host = host;
    const bytes = readRecord(host.stored, receiver);
    this.#replace(bytes && tryDecode(NOTIFICATION_LOG, bytes) || EMPTY_LOG, true);
  }

  /** The present copy. It stays the same object until a record changes. */
  get log(): NotificationLog {
    return this.#log;
  }

  /** Whether the replicated map has the same records. */
  get isPublished(): boolean {
    return this.#isPublished;
  }

  /** Whether the other senders were given this copy since the last edit here. */
  get isExchanged(): boolean {
    return this.#isExchanged;
  }

  ageMs(version: RecordVersion<unknown>): number {
    const nowMs = this.#host.clock.nowMs();
    return nowMs - (this.#arrivals.get(versionId(version))?.atMs ?? nowMs);
  }

  isOwn({ writer }: RecordVersion<unknown>): boolean {
    return writer === this.#writer;
  }

  isInherited(version: RecordVersion<unknown>): boolean {
    return this.#arrivals.get(versionId(version))?.isInherited ?? false;
  }

  /** Changes records, and starts to store them. */
  edit(edits: readonly LogEdit[]): void {
    if (edits.length === 0) return;
    this.#writer ??= newWriter(this.#log, this.#host.random.next());
    this.#replace(editLog(this.#log, this.#writer, edits), false);
    this.#isExchanged = false;
    this.#store();
  }

  /** Merges another node's copy, and starts to store the result. */
  merge(other: NotificationLog): void {
    const merged = mergeLogs(this.#log, other);
    const isSame = hasSameRecords(merged, this.#log);
    if (isSame && merged.seen.entries().every(([id, last]) => this.#log.seen.get(id) === last)) {
      return;
    }
    this.#replace(merged, this.#log.seen.size === 0);
    this.#store();
  }

  /** Merges the copy in the replicated map if that has changed. */
  readPublished(): void {
    const entry = this.#host.published.get(this.#receiver);
    if (entry?.value === undefined || entry.hash === this.#published.hash) return;
    this.#published = { hash: entry.hash, log: decodeLog(entry.value) };
    this.merge(this.#published.log);
    this.#isPublished = hasSameRecords(this.#log, this.#published.log);
  }

  /** Waits until the disk and the other senders have this copy, and merges theirs. Never rejects. */
  async exchange(which: { readonly withLost?: boolean } = {}): Promise<void> {
    const { calls, otherSenders, timers } = this.#host;
    const request = { receiver: this.#receiver, log: this.#log };
    this.#isExchanged = true;
    const exchanges = otherSenders(this.#receiver, which).map(async (sender) => {
      const asked = await calls.call(sender, EXCHANGE_LOG, request, RECORD_TIMEOUT_MS);
      if (asked.ok) this.merge(asked.response);
    });
    await Promise.all([within(this.#storing, RECORD_TIMEOUT_MS, timers), ...exchanges]);
  }

  /** Writes this copy to the replicated map. Rejects with `StoreError` and `UsageError`. */
  async publish(): Promise<void> {
    this.readPublished();
    await this.#host.published.write(this.#receiver, encodeMessage(NOTIFICATION_LOG, this.#log));
    this.readPublished();
  }

  #replace(log: NotificationLog, isInherited: boolean): void {
    const arrival = { atMs: this.#host.clock.nowMs(), isInherited };
    const ids = listVersions(log.alerts).map(versionId);
    this.#arrivals = new Map(ids.map((id) => [id, this.#arrivals.get(id) ?? arrival]));
    this.#log = log;
    this.#isPublished = hasSameRecords(log, this.#published.log);
  }

  /** If the disk refuses the copy, this session and the other senders still have it. */
  #store(): void {
    const bytes = encodeMessage(NOTIFICATION_LOG, this.#log);
    this.#storing = this.#host.stored.put(this.#receiver, bytes);
  }
}
