/**
 * The notifications of one node to one receiver: wait, compare with the ledger, send, retry, record.
 * @module
 */
import { createHash } from "node:crypto";
import { backoffMs } from "../runtime/backoff.ts";
import type { ReplicatedMap } from "../cluster/replication/replicated_map.ts";
import type { Clock, Log, Random } from "../runtime/runtime.ts";
import type { ReceiverState } from "../status/silence_model.ts";
import { keyOf, type Notification, type Observation } from "./alert.ts";
import { applied, type Change, changesOf } from "./changes.ts";
import { decodeLedger, encodeLedger, type Ledger, reconciled, type Told } from "./ledger.ts";
import type { Receiver } from "./receiver_settings.ts";
import { type Outlet, SEND_TIMEOUT_MS } from "./receivers/deliver.ts";
import type { Turns } from "./turns.ts";
import { textOf } from "./wording.ts";

/** Maximum notifications that wait for a receiver. If it is reached, later changes are merged. */
export const QUEUE_MAX = 100;
/** How much longer each rank waits than the one before: more than an attempt and its record take. */
export const TAKEOVER_MS: number = 2 * SEND_TIMEOUT_MS;
/** The least time between notifications about one alert, as a multiple of the wait. */
const UPDATE_WAITS = 6;
const RETRY = { firstMs: 2_000, maxMs: 60_000 };

/** What a dispatcher needs of its node. */
export interface DispatcherHost {
  readonly self: string;
  /** The ledgers, by the names of receivers. */
  readonly ledgers: Pick<ReplicatedMap, "get" | "write">;
  readonly turns: Pick<Turns, "take" | "leave">;
  readonly outlet: Outlet;
  /** Called when the receiver fails an attempt or comes back. */
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly random: Pick<Random, "next">;
  readonly log: Log;
}

/** A notification, if the changes need one, and the ledger after it. */
interface Step {
  readonly notification: Notification | undefined;
  readonly ledger: Ledger;
}

/** When this node first saw a record of the ledger, and last saw its alert. */
interface Seen {
  readonly serial: number;
  readonly toldAtMs: number;
  presentAtMs: number;
}

/** Sends to one receiver. */
export class Dispatcher {
  readonly #host: DispatcherHost;
  /** The hash of the entry that `#ledger` comes from. */
  #hash: string | undefined;
  #ledger: Ledger = { serial: 0, told: [] };
  #queue: Step[] = [];
  /** Since when each change has been due. */
  #dueSinceMs = new Map<string, number>();
  #seen = new Map<string, Seen>();
  #isSending = false;
  #retry = { attempt: 0, atMs: 0 };
  #counts = { sent: 0, failed: 0 };
  #error: string | undefined;

  /** May be replaced by one with the same name. */
  receiver: Receiver;

  constructor(receiver: Receiver, host: DispatcherHost) {
    this.receiver = receiver;
    this.#host = host;
  }

  /** For the status. */
  get state(): ReceiverState {
    const { name, kind } = this.receiver;
    const queued = this.#queue.filter(({ notification }) => notification).length;
    return { name, kind, queued, ...this.#counts, ...(this.#error && { error: this.#error }) };
  }

  /** Queues the changes of which one has lasted for `waitMs`, and longer for each rank. */
  observe(observed: Observation, rank: number, waitMs: number): void {
    if (!this.#isSending) this.#readLedger();
    const nowMs = this.#host.clock.nowMs();
    const ledger = this.#queue.at(-1)?.ledger ?? this.#ledger;
    const changes = this.#changes(observed, ledger, waitMs);
    const stamp = ({ key, told, news }: Change) => `${key} ${told?.state} ${news !== undefined}`;
    this.#dueSinceMs = new Map(
      changes.map(stamp).map((key) => [key, this.#dueSinceMs.get(key) ?? nowMs]),
    );
    const isDue = (change: Change) =>
      nowMs - this.#dueSinceMs.get(stamp(change))! >=
        (change.news ? waitMs : 0) + rank * TAKEOVER_MS;
    const due = changes.filter(isDue);
    if (due.length === 0 || this.#queue.length >= QUEUE_MAX) return;
    const step = due.some(({ news }) => news) ? changes : due;
    for (const change of step) this.#dueSinceMs.delete(stamp(change));
    this.#queue.push({ notification: this.#compose(step, ledger), ledger: applied(ledger, step) });
  }

  /** Forgets what waits: other nodes send. */
  standDown(): void {
    this.#dueSinceMs.clear();
    if (this.#isSending) return;
    if (this.#queue.some(({ notification }) => notification)) this.#drop();
    // A former sender may hold what the ledger of the other side of a partition lacks.
    if (this.#hash !== undefined) this.#readLedger();
  }

  /** Sends what is queued, unless a retry is not due yet. Never rejects. */
  async flush(): Promise<void> {
    const { clock, turns } = this.#host;
    if (this.#isSending || this.#queue.length === 0 || clock.nowMs() < this.#retry.atMs) return;
    this.#isSending = true;
    const { name } = this.receiver;
    while (this.#queue.length > 0 && await turns.take(name)) {
      this.#readLedger();
      if (this.#queue.length === 0) break;
      const { notification, ledger } = this.#queue[0]!;
      if (notification !== undefined && !await this.#send(notification)) break;
      await this.#record(ledger);
    }
    await turns.leave(name);
    this.#isSending = false;
  }

  #changes(observed: Observation, ledger: Ledger, waitMs: number): Change[] {
    const nowMs = this.#host.clock.nowMs();
    const present = new Set(observed.alerts.map(keyOf));
    this.#seen = new Map(ledger.told.map((told) => {
      const [key, { serial }] = [keyOf(told), told];
      const known = this.#seen.get(key);
      const seen = known?.serial === serial
        ? known
        : { serial, toldAtMs: nowMs, presentAtMs: nowMs };
      if (present.has(key)) seen.presentAtMs = nowMs;
      return [key, seen];
    }));
    const seenOf = (told: Told) => this.#seen.get(keyOf(told))!;
    const { severity, repeatMs } = this.receiver;
    // An alert that has dropped below the receiver's severity is resolved for it.
    const alerts = observed.alerts.filter((alert) =>
      severity === "warning" || alert.severity === severity
    );
    return changesOf({ ...observed, alerts }, ledger, {
      self: this.#host.self,
      // A receiver that is down gets no pile of reminders.
      repeatMs: this.#queue.length === 0 ? repeatMs : 0,
      updateMs: UPDATE_WAITS * waitMs,
      ageMs: (told) => nowMs - seenOf(told).toldAtMs,
      absentMs: (told) => nowMs - seenOf(told).presentAtMs,
    });
  }

  #compose(changes: readonly Change[], { serial }: Ledger): Notification | undefined {
    const alerts = changes.flatMap(({ news }) => news?.() ?? []);
    if (alerts.length === 0) return undefined;
    const { self: sender, clock } = this.#host;
    const receiver = this.receiver.name;
    const identity = alerts.map((news) => [keyOf(news), news.state, news.count]);
    const id = createHash("sha256").update(JSON.stringify([receiver, serial, identity]))
      .digest("hex").slice(0, 24);
    const at = new Date(clock.wallMs()).toISOString();
    return { id, receiver, sender, at, text: textOf(alerts), alerts };
  }

  async #send(notification: Notification): Promise<boolean> {
    const { outlet, clock, random, log } = this.#host;
    const error = await outlet.deliver(this.receiver, notification);
    const fields = { receiver: this.receiver.name, id: notification.id };
    if (error === undefined) {
      this.#counts.sent++;
      this.#retry = { attempt: 0, atMs: 0 };
      log.write("info", "notification_sent", "sent a notification", fields);
    } else {
      this.#counts.failed++;
      const { attempt } = this.#retry;
      const atMs = clock.nowMs() + backoffMs({ ...RETRY, attempt, random });
      this.#retry = { attempt: attempt + 1, atMs };
      const level = error === this.#error ? "debug" : "warn";
      log.write(level, "notification_failed", `cannot send a notification: ${error}`, fields);
    }
    this.#setError(error);
    return error === undefined;
  }

  /** If the disk refuses the ledger, this node remembers it, and another one sends again. */
  async #record(ledger: Ledger): Promise<void> {
    const { ledgers, log } = this.#host;
    try {
      this.#hash = (await ledgers.write(this.receiver.name, encodeLedger(ledger))).hash;
    } catch (error) {
      log.write("error", "store_failed", (error as Error).message);
    }
    this.#ledger = ledger;
    this.#queue.shift();
  }

  /** Takes over a ledger that another node has written; what waited here was based on the old one. */
  #readLedger(): void {
    const entry = this.#host.ledgers.get(this.receiver.name);
    if (entry?.value === undefined || entry.hash === this.#hash) return;
    this.#hash = entry.hash;
    const won = decodeLedger(entry.value);
    const ledger = this.#ledger = reconciled(won, this.#ledger);
    this.#drop();
    if (ledger !== won) this.#queue.push({ notification: undefined, ledger });
  }

  #drop(): void {
    this.#queue = [];
    this.#retry = { attempt: 0, atMs: 0 };
    this.#setError(undefined);
  }

  #setError(error: string | undefined): void {
    if (error === undefined && this.#error === undefined) return;
    this.#error = error;
    this.#host.onChange();
  }
}
