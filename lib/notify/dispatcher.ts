/**
 * The notifications of one node to one receiver: wait, compare with the ledger, send, retry, record.
 * @module
 */
import { type Entry, isConcurrent } from "../cluster/replication/entry.ts";
import type { ReplicatedMap } from "../cluster/replication/replicated_map.ts";
import type { Timers } from "../runtime/runtime.ts";
import type { ReceiverState } from "../status/receiver_model.ts";
import { keyOf, type Notification, type Observation } from "./alert.ts";
import { applied, type Change, changesOf } from "./changes.ts";
import { DeferredMail } from "./deferred_mail.ts";
import {
  decodeLedger,
  encodeLedger,
  type Ledger,
  type NotifiedAlert,
  reconciled,
} from "./ledger.ts";
import { type ClusterName, compose, formsOf } from "./notification.ts";
import { type HealthHost, ReceiverHealth } from "./receiver_health.ts";
import type { Receiver } from "./receiver_settings.ts";
import { type Failure, SEND_TIMEOUT_MS } from "./receivers/attempt.ts";
import type { ReceiverClient } from "./receivers/deliver.ts";
import { RENEW_MS, type Turns } from "./turns.ts";

/** Maximum notifications that wait for a receiver. If it is reached, later changes are merged. */
export const QUEUE_MAX = 100;
/** How much longer each rank waits than the one before: more than an attempt and its record take. */
export const TAKEOVER_MS: number = 2 * SEND_TIMEOUT_MS;
/** The least time between notifications about one alert, as a multiple of the wait. */
const UPDATE_WAITS = 6;

/** What a dispatcher needs of its node. */
export interface DispatcherHost extends HealthHost {
  readonly self: string;
  readonly cluster: ClusterName;
  /** The ledgers, by the names of receivers. */
  readonly ledgers: Pick<ReplicatedMap, "get" | "write">;
  readonly turns: Pick<Turns, "take" | "leave">;
  readonly client: ReceiverClient;
  readonly timers: Timers;
}

/** The part of one node in telling one receiver. */
export interface Channel {
  /** May be replaced by one with the same name and kind. */
  receiver: Receiver;
  readonly health: ReceiverHealth;
  /** For the status. */
  readonly state: ReceiverState;
  /** Whether it needs the status also if the node is no sender. */
  readonly needsStatus: boolean;
  /**
   * Takes the status, if there is one, and starts to send what is due. `rank` is undefined if the node
   * is no sender; a change must last for `waitMs`.
   */
  round(observed: Observation | undefined, rank: number | undefined, waitMs: number): void;
}

/** A notification, if the changes need one, and the ledger after it. */
interface Step {
  readonly notification: Notification | undefined;
  readonly ledger: Ledger;
  /** The index of its first form that the receiver has not refused. */
  form?: number;
}

/** When this node first saw a record of the ledger, and last saw its alert. */
interface Seen {
  readonly serial: number;
  readonly toldAtMs: number;
  presentAtMs: number;
}

/** Sends notifications to one receiver. */
export class Dispatcher implements Channel {
  readonly #host: DispatcherHost;
  /** The entry that `#ledger` comes from. */
  #entry: Entry | undefined;
  #ledger: Ledger = { serial: 0, told: [] };
  /** The entry that this node had at its start, until another one replaces it. */
  #restored: Entry | undefined;
  /** The serial of the last ledger that this session has not written itself. */
  #readSerial = 0;
  #queue: Step[] = [];
  /** What a sender of an earlier rank is trying to send. It is queued if that attempt fails. */
  #spare: { readonly steps: readonly Step[]; readonly untilMs: number } | undefined;
  /** Since when each change has been due. */
  #dueSinceMs = new Map<string, number>();
  #seen = new Map<string, Seen>();
  #isSending = false;
  readonly #deferred: DeferredMail;

  readonly health: ReceiverHealth;
  readonly needsStatus = false;
  receiver: Receiver;

  constructor(receiver: Receiver, host: DispatcherHost) {
    this.receiver = receiver;
    this.#host = host;
    this.health = new ReceiverHealth(receiver.name, host);
    this.#deferred = new DeferredMail(host, this.health);
    this.#restored = host.ledgers.get(receiver.name);
  }

  get state(): ReceiverState {
    const { name, kind } = this.receiver;
    const waiting = this.#queue.filter(({ notification }) => notification).length;
    return { name, kind, queued: waiting + this.#deferred.size, ...this.health.state };
  }

  round(observed: Observation | undefined, rank: number | undefined, waitMs: number): void {
    this.#recallLostLedger();
    if (rank === undefined) this.#standDown();
    else if (observed) this.#observe(observed, rank, waitMs);
    void this.#flush();
    void this.#deferred.flush(this.receiver);
  }

  /**
   * Queues the changes of which one has lasted for `waitMs`, and longer for each rank. While the
   * receiver is down no rank waits longer, so that what waits outlives a sender.
   */
  #observe(observed: Observation, rank: number, waitMs: number): void {
    if (!this.#isSending) this.#readLedger();
    const nowMs = this.#host.clock.nowMs();
    const isDown = observed.downReceivers.includes(this.receiver.name);
    if (this.#spare && (isDown || nowMs > this.#spare.untilMs)) {
      if (nowMs <= this.#spare.untilMs) this.#queue.push(...this.#spare.steps);
      this.#spare = undefined;
    }
    const ledger = this.#queue.at(-1)?.ledger ?? this.#ledger;
    const changes = this.#changes(observed, ledger, waitMs);
    const stamp = ({ key, told, news }: Change) => `${key} ${told?.state} ${news !== undefined}`;
    this.#dueSinceMs = new Map(
      changes.map(stamp).map((key) => [key, this.#dueSinceMs.get(key) ?? nowMs]),
    );
    const lateMs = (change: Change) =>
      nowMs - this.#dueSinceMs.get(stamp(change))! - (change.news ? waitMs : 0);
    const due = changes.filter((change) => lateMs(change) >= (isDown ? 0 : rank * TAKEOVER_MS));
    const isIdle = due.length + this.#queue.length === 0;
    if (isIdle && changes.some((change) => change.news && lateMs(change) >= 0)) {
      this.#spare ??= { steps: this.#steps(changes, ledger), untilMs: nowMs + TAKEOVER_MS };
    }
    if (due.length === 0 || this.#queue.length >= QUEUE_MAX) return;
    const step = due.some(({ news }) => news) ? changes : due;
    for (const change of step) this.#dueSinceMs.delete(stamp(change));
    this.#spare = undefined;
    this.#queue.push(...this.#steps(step, ledger));
  }

  /** Forgets what waits: other nodes send. */
  #standDown(): void {
    this.#dueSinceMs.clear();
    this.#spare = undefined;
    if (this.#isSending) return;
    if (this.#queue.some(({ notification }) => notification)) this.#drop();
    // A former sender may hold what the ledger of the other side of a partition lacks.
    if (this.#entry !== undefined) this.#readLedger();
  }

  /** Sends what is queued, unless a retry is not due yet. Never rejects. */
  async #flush(): Promise<void> {
    const { health, receiver: { name } } = this;
    const { turns } = this.#host;
    if (this.#isSending || this.#queue.length === 0) return;
    // The turn is kept, so that the other senders follow Retry-After too.
    if (health.isAskedToWait) await turns.take(name);
    if (this.#isSending || !health.isDue) return;
    this.#isSending = true;
    while (this.#queue.length > 0 && await turns.take(name)) {
      this.#readLedger();
      const [step] = this.#queue;
      if (step === undefined || !await this.#send(step)) break;
      await this.#record(step.ledger);
    }
    if (!health.isAskedToWait) await turns.leave(name);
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
    const seenOf = (told: NotifiedAlert) => this.#seen.get(keyOf(told))!;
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
      isOwn: ({ serial }) => serial > this.#readSerial,
      ageMs: (told) => nowMs - seenOf(told).toldAtMs,
      absentMs: (told) => nowMs - seenOf(told).presentAtMs,
    });
  }

  /** One step for all changes; for a receiver with `split`, one for each alert, the critical ones first. */
  #steps(changes: readonly Change[], ledger: Ledger): Step[] {
    const isMinor = ({ told }: Change) => Number(told?.severity !== "critical");
    const [first, ...further] = changes.filter(({ news }) => news && this.receiver.split)
      .sort((a, b) => isMinor(a) - isMinor(b));
    const groups = first
      ? [[first, ...changes.filter(({ news }) => !news)], ...further.map((change) => [change])]
      : [changes];
    return groups.map((group) => (
      { notification: this.#compose(group, ledger), ledger: ledger = applied(ledger, group) }
    ));
  }

  #compose(changes: readonly Change[], { serial }: Ledger): Notification | undefined {
    const alerts = changes.flatMap(({ news, told }) => {
      const startedAtMs = told?.startedAtMs;
      const start = startedAtMs !== undefined &&
        { started_at: new Date(startedAtMs).toISOString() };
      return news ? [{ ...news(), ...start }] : [];
    });
    if (alerts.length === 0) return undefined;
    const { self: sender, cluster, clock } = this.#host;
    return compose(alerts, serial, {
      cluster,
      receiver: this.receiver,
      sender,
      wallMs: clock.wallMs(),
    });
  }

  /** Sends the longest form that the receiver accepts, or none. Resolves with false if it is down. */
  async #send(step: Step): Promise<boolean> {
    const { notification } = step;
    if (notification === undefined) return true;
    const { health } = this;
    const fields = { id: notification.id };
    const forms = formsOf(notification, this.receiver.textBytes);
    for (let index = step.form ?? 0;; index++) {
      const form = forms[index]!;
      const failure = await this.#deliver(form);
      if (failure === undefined || failure.type === "partial") {
        health.accepted(fields);
        if (failure) health.refused(failure.reason, fields);
        this.#deferred.add(form, failure?.deferred ?? []);
        return true;
      }
      const isLast = index === forms.length - 1;
      if (failure.type === "outage" || failure.type === "forbidden" && isLast) {
        health.failed(failure, fields);
        return false;
      }
      if (isLast) {
        health.gaveUp(failure, fields);
        return true;
      }
      if (!health.isRetrying || failure.type === "refusal") health.shortened(failure, fields);
      if (failure.type === "refusal") step.form = index + 1;
    }
  }

  /** Renews the turn during an attempt: a mail server may take minutes. */
  async #deliver(notification: Notification): Promise<Failure | undefined> {
    const { client, turns, timers } = this.#host;
    const renew = () => {
      void turns.take(this.receiver.name);
      cancel = timers.after(RENEW_MS, renew);
    };
    let cancel = timers.after(RENEW_MS, renew);
    return await client.deliver(this.receiver, notification).finally(() => cancel());
  }

  /** If the disk refuses the ledger, this node remembers it, and another one sends again. */
  async #record(ledger: Ledger): Promise<void> {
    const { ledgers, log } = this.#host;
    try {
      this.#entry = await ledgers.write(this.receiver.name, encodeLedger(ledger));
    } catch (error) {
      log.write("error", "store_failed", (error as Error).message);
    }
    this.#ledger = ledger;
    this.#queue.shift();
  }

  /** A ledger from before the start may lose before it is read. Its alerts still need their recoveries. */
  #recallLostLedger(): void {
    const [restored, entry] = [this.#restored, this.#host.ledgers.get(this.receiver.name)];
    if (restored?.value === undefined || entry === undefined || entry.hash === restored.hash) {
      return;
    }
    this.#restored = undefined;
    if (this.#entry !== undefined || !isConcurrent(entry, restored)) return;
    this.#entry = restored;
    this.#ledger = decodeLedger(restored.value);
  }

  /** Takes over a ledger that another node has written; what waited here was based on the old one. */
  #readLedger(): void {
    const entry = this.#host.ledgers.get(this.receiver.name);
    if (entry?.value === undefined || entry.hash === this.#entry?.hash) return;
    const concurrent = this.#entry !== undefined && isConcurrent(entry, this.#entry);
    this.#entry = entry;
    const won = decodeLedger(entry.value);
    this.#readSerial = won.serial;
    const merged = reconciled(won, this.#ledger, { concurrent });
    // A serial is part of an id, so none that the other side of a partition has used may return.
    const { serial } = this.#ledger;
    const ledger = this.#ledger = serial > merged.serial ? { ...merged, serial } : merged;
    this.#drop();
    if (ledger !== won) this.#queue.push({ notification: undefined, ledger });
  }

  #drop(): void {
    this.#queue = [];
    this.#spare = undefined;
    this.health.reset();
  }
}
