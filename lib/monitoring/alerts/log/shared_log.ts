/**
 * One node's copy of a notification log. The copy survives the node's process in three ways:
 * - The node stores it on its own disk.
 * - The node exchanges it with the other senders after each edit, which works without a disk.
 * - The node publishes it in a replicated map, for nodes that become senders later. The map keeps only the
 *   last writer's copy, so a node publishes again if its records are missing there.
 * @module
 */
import {
  boolean,
  type Decoded,
  encodeMessage,
  optional,
  row,
} from "../../../base/msgpack_codec.ts";
import { ENTRY_NAME } from "../../../gossip/replication/entry.ts";
import type { ReplicatedMap } from "../../../gossip/replication/replicated_map.ts";
import type { Method, PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import { within } from "../../../base/platform/on_abort.ts";
import type { Records } from "../../../base/platform/records.ts";
import type { Runtime } from "../../../base/platform/runtime.ts";
import type { VersionAges } from "./comparison.ts";
import { decodeLog, NOTIFICATION_LOG } from "./log_codec.ts";
import {
  editLog,
  EMPTY_LOG,
  hasSameRecords,
  listDifferingIds,
  type LogEdit,
  mergeLogs,
  newWriter,
  type NotificationLog,
  type RecordVersion,
  versionId,
} from "./notification_log.ts";
import { BoundedMap } from "../../../base/bounded_map.ts";
import { expandDelta, isLarge, LOG_DELTA, type LogDelta, makeDelta } from "./log_delta.ts";
import { dropShadowed } from "./logged_alerts.ts";
import { StoredLog } from "./stored_log.ts";

/** A notification waits this long for the disk and for the other senders. */
const RECORD_TIMEOUT_MS = 2_000;
/** How long a notification waits for a slow sender, and how long that exchange may go on. */
const SLOW = { waitMs: 4_000, timeoutMs: 10_000 };
/** If the other copy keeps changing, the whole log is sent after this many deltas. */
const DELTA_ATTEMPTS = 3;

/** The caller's copy of a log. */
export type LogMessage = Decoded<typeof LOG_MESSAGE>;
const LOG_MESSAGE = row({ receiver: ENTRY_NAME, log: NOTIFICATION_LOG });

/** Merges the caller's copy into that of another sender, and answers with the result. */
export const EXCHANGE_LOG: Method<LogMessage, NotificationLog> = {
  name: "notify.log",
  hasPriority: true,
  runsLate: true,
  request: LOG_MESSAGE,
  response: NOTIFICATION_LOG,
};

/** The other sender's copy. */
export type DeltaAnswer = Decoded<typeof DELTA_ANSWER>;
const DELTA_ANSWER = row({ isMerged: boolean, delta: LOG_DELTA });

/** `EXCHANGE_LOG` by deltas. If the other sender cannot expand the caller's delta, it only answers. */
export const EXCHANGE_DELTA: Method<
  { readonly receiver: string; readonly delta: LogDelta },
  DeltaAnswer | undefined
> = {
  name: "notify.delta",
  hasPriority: true,
  runsLate: true,
  request: row({ receiver: ENTRY_NAME, delta: LOG_DELTA }),
  response: optional(DELTA_ANSWER),
};

/** What a log needs of its node. */
export interface LogHost extends Runtime {
  readonly self: string;
  /** The stored copies, by the names of receivers. */
  readonly stored: Records;
  /** The published copies, by the names of receivers. */
  readonly published: Pick<ReplicatedMap, "get" | "write">;
  readonly calls: Pick<PeerCalls, "call" | "isSlow">;
  /** The other senders of a receiver that are up; `withLost` adds those that seem to be down. */
  readonly otherSenders: (
    receiver: string,
    which: { readonly withLost?: boolean },
  ) => readonly string[];
}

/** When a session has got a version, by its monotonic clock. */
interface Arrival {
  readonly atMs: number;
  readonly isInherited: boolean;
  /** For an incident that this node has missed: when it began or ended, according to its record. */
  readonly changedAtMs?: number;
}

/** This node's copy of the log of one receiver. */
export class SharedLog implements VersionAges {
  readonly #receiver: string;
  readonly #host: LogHost;
  readonly #stored: StoredLog;
  #log = EMPTY_LOG;
  /** The id of this session, from its first edit on. */
  #writer: number | undefined;
  /** By the id of each version: since when this session has it. */
  readonly #arrivals = new Map<string, Arrival>();
  /** The copy in the replicated map, and the hash of its entry. */
  #published: { readonly hash?: string; readonly log: NotificationLog } = { log: EMPTY_LOG };
  /** By other sender: the checksums that its copy had last. */
  readonly #checksums = new BoundedMap<string, readonly number[]>({ max: 8 });
  readonly #slowExchanges = new Map<string, Promise<void>>();
  #isPublished = true;
  #isExchanged = true;
  #storing: Promise<unknown> = Promise.resolve();

  /** Reads the stored copy. Raises `StoreError`. */
  constructor(receiver: string, host: LogHost) {
    this.#receiver = receiver;
    this.#host = host;
    this.#stored = new StoredLog(receiver, host.stored);
    this.#replace(this.#stored.read(), true);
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

  lastedMs(version: RecordVersion<unknown>): number {
    const changedAtMs = this.#arrivals.get(versionId(version))?.changedAtMs;
    return changedAtMs === undefined ? this.ageMs(version) : this.#host.clock.nowMs() - changedAtMs;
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
    const whole = mergeLogs(this.#log, other);
    const merged = isLarge(whole) ? dropShadowed(whole) : whole;
    const isSame = hasSameRecords(merged, this.#log);
    if (isSame && merged.seen.entries().every(([id, last]) => this.#log.seen.get(id) === last)) {
      return;
    }
    this.#replace(merged, this.#log.seen.size === 0);
    this.#store();
  }

  /** Answers `EXCHANGE_DELTA`. */
  mergeDelta(delta: LogDelta, from: string): DeltaAnswer {
    const other = expandDelta(delta, this.#log);
    if (other !== undefined) this.merge(other);
    const own = makeDelta(this.#log, delta.checksums);
    this.#checksums.set(from, own.checksums);
    return { isMerged: other !== undefined, delta: own };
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
    this.#isExchanged = true;
    const exchanges = otherSenders(this.#receiver, which).map((sender) =>
      isLarge(this.#log) && calls.isSlow(sender)
        ? within(this.#exchangeSlowly(sender), SLOW.waitMs, timers)
        : this.#exchangeWith(sender, RECORD_TIMEOUT_MS)
    );
    await Promise.all([within(this.#storing, RECORD_TIMEOUT_MS, timers), ...exchanges]);
  }

  /**
   * Learns what the other senders have done while this node did not act as one, which is since the monotonic
   * time `absentSinceMs`. Never rejects.
   *
   * The records of that time are older than their arrival here. If they counted from it, each restart would
   * postpone reminders, updates and the end of flapping. Only they are dated by the wall clock, so a wrong
   * clock causes at most one early message for each record.
   */
  async catchUp(absentSinceMs: number): Promise<void> {
    await this.exchange();
    const { clock } = this.#host;
    const wallAheadMs = clock.wallMs() - clock.nowMs();
    const date = (
      version: RecordVersion<unknown>,
      wallMs: number | undefined,
      change: (atMs: number) => Partial<Arrival>,
    ) => {
      const arrival = this.#arrivals.get(versionId(version));
      const isMissed = arrival !== undefined && arrival.atMs > absentSinceMs &&
        !this.isOwn(version);
      // A time in the future comes from a wrong clock, and says nothing about the age.
      if (!isMissed || wallMs === undefined || wallMs > clock.wallMs()) return;
      const atMs = Math.min(arrival.atMs, wallMs - wallAheadMs);
      this.#arrivals.set(versionId(version), { ...arrival, ...change(atMs) });
    };
    for (const { messages, incidents } of this.#log.alerts.values()) {
      for (const version of messages.filter(({ value }) => value.isAccepted)) {
        date(version, version.value.acceptedAtMs, (atMs) => ({ atMs, isInherited: false }));
      }
      for (const version of incidents) {
        const { resolution, sinceMs, pendingSinceMs, untilMs } = version.value;
        date(version, resolution ? untilMs : pendingSinceMs ?? sinceMs, (changedAtMs) => ({
          changedAtMs,
        }));
      }
    }
  }

  /** Writes this copy to the replicated map. Rejects with `StoreError` and `UsageError`. */
  async publish(): Promise<void> {
    this.readPublished();
    await this.#host.published.write(this.#receiver, encodeMessage(NOTIFICATION_LOG, this.#log));
    this.readPublished();
  }

  /** To be called when the node stops. */
  close(): void {
    this.#stored.compact(this.#log);
  }

  /** A slow sender gets one large exchange at a time, and enough time to finish it. */
  #exchangeSlowly(sender: string): Promise<void> {
    if (this.#slowExchanges.has(sender)) this.#isExchanged = false;
    const exchange = this.#slowExchanges.get(sender) ??
      this.#exchangeWith(sender, SLOW.timeoutMs).finally(() => this.#slowExchanges.delete(sender));
    this.#slowExchanges.set(sender, exchange);
    return exchange;
  }

  async #exchangeWith(sender: string, timeoutMs: number): Promise<void> {
    if (isLarge(this.#log) && await this.#exchangeDeltas(sender, timeoutMs)) return;
    const request = { receiver: this.#receiver, log: this.#log };
    const asked = await this.#host.calls.call(sender, EXCHANGE_LOG, request, timeoutMs);
    if (asked.ok) this.merge(asked.response);
  }

  /** Resolves with false if the sender needs the whole log. */
  async #exchangeDeltas(sender: string, timeoutMs: number): Promise<boolean> {
    for (let attempt = 0; attempt < DELTA_ATTEMPTS; attempt++) {
      const log = this.#log;
      const request = {
        receiver: this.#receiver,
        delta: makeDelta(log, this.#checksums.get(sender) ?? []),
      };
      // A call that times out has probably arrived. If not, the answer to the next one shows that.
      this.#checksums.set(sender, request.delta.checksums);
      const asked = await this.#host.calls.call(sender, EXCHANGE_DELTA, request, timeoutMs);
      if (!asked.ok || asked.response === undefined) return true;
      const { isMerged, delta } = asked.response;
      const other = expandDelta(delta, log);
      if (other === undefined) return false;
      this.#checksums.set(sender, delta.checksums);
      this.merge(other);
      if (isMerged) return true;
    }
    return false;
  }

  #replace(log: NotificationLog, isInherited: boolean): void {
    const arrival = { atMs: this.#host.clock.nowMs(), isInherited };
    const [before, after] = listDifferingIds(this.#log, log);
    for (const id of before.difference(after)) this.#arrivals.delete(id);
    for (const id of after.difference(before)) this.#arrivals.set(id, arrival);
    this.#log = log;
    this.#isPublished = hasSameRecords(log, this.#published.log);
  }

  /** If the disk refuses the copy, this session and the other senders still have it. */
  #store(): void {
    this.#storing = this.#stored.write(this.#log);
  }
}
