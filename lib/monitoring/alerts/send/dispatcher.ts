/**
 * Sends the notifications of one node to one receiver. In each round, every sender records the incidents in
 * its log. The first sender sends what is due. The other senders wait longer, and normally find that it was
 * sent.
 *
 * Invariants:
 * - Ranks and turns only make duplicates rare. No message depends on which sender survives.
 * - An attempt is recorded in the log before the message is sent, and its acceptance afterwards.
 * - A message that the receiver refuses stays due, but does not block other messages.
 * - An isolated sender reports members as absent only after it has reached the receiver and probed those
 *   members again.
 * @module
 */
import { weightOf } from "../../../base/rendezvous.ts";
import type { LogFields } from "../../../base/platform/runtime.ts";
import type { ReceiverState } from "../../../model/views/receiver_model.ts";
import type { Alert } from "../alert.ts";
import { findRules, isEvent } from "../kinds.ts";
import {
  compareAlerts,
  type ComparedAlert,
  countMembers,
  type IncidentGroup,
} from "../log/comparison.ts";
import { isOwed } from "../log/deliveries.ts";
import { recordAcceptance, recordAttempt, recordUnsent } from "../log/delivery_edits.ts";
import { defersUpdates, type DueMessage, findDueMessages, findEndMs } from "../log/due_messages.ts";
import { type EscalationRules, EscalationWaits, withoutPending } from "../log/escalation.ts";
import { findIncidentChanges, type IncidentChange } from "../log/incident_changes.ts";
import { lastSerial, type LoggedAlert, readLog } from "../log/logged_alerts.ts";
import type { LogEdit, NotificationLog } from "../log/notification_log.ts";
import { LedgerImport } from "../log/old_ledger.ts";
import { assignSlots } from "../log/alert_slots.ts";
import type { Isolation } from "../observe/isolation.ts";
import type { Observation } from "../observe/observation.ts";
import type { Receiver } from "../receiver_settings.ts";
import type { IsStillDue } from "../receivers/deliver.ts";
import { describeMessage } from "../text/news.ts";
import { composeNotification, withThreads } from "../text/notification.ts";
import { AlertPoster, type LogView } from "./alert_poster.ts";
import type { ChannelHost, ChannelRound } from "./channel.ts";
import { ReceiverHealth } from "./receiver_health.ts";
import { Refusals } from "./refusals.ts";
import { type DeltaAnswer, SharedLog } from "../log/shared_log.ts";
import { Stopwatches } from "../stopwatches.ts";
import { type FailedTransmission, Transmitter } from "./transmitter.ts";
import { RENEW_MS } from "./turns.ts";
import { SENDERS_MAX } from "./senders.ts";
import type { LogDelta } from "../log/log_delta.ts";

/**
 * How much longer each rank waits than the previous rank. A sender whose attempt takes longer keeps its turn.
 */
const TAKEOVER_MS = 20_000;
/** The same for a warning while a sender is slow. Its duplicate would only add to the load of all senders. */
const SLOW_TAKEOVER_MS = 120_000;

/** If the connection to a receiver has taken this long, the network may have been down meanwhile. */
const SLOW_CONNECT_MS = 1_000;

/**
 * During an outage of the receiver, each retry edits the log, so the log is published to all nodes only this
 * often.
 */
const OUTAGE_PUBLISH_MS = 5 * 60_000;

/** A round of a sender that has the status. */
type SenderRound = ChannelRound & { readonly observation: Observation; readonly rank: number };

/** The cached alerts and log, and the inputs that they were computed from. */
interface Assigned {
  readonly inputs: readonly unknown[];
  readonly alerts: ReadonlyMap<string, Alert>;
  readonly logged: ReadonlyMap<string, LoggedAlert>;
}

/** The result of an attempt to send some messages. */
interface Transmission {
  readonly failed: FailedTransmission | undefined;
  /** For each message: the number of members that it has named. */
  readonly counts: readonly number[];
  readonly fields: LogFields;
  /** The id of the notification, if it is a mail. */
  readonly mailId?: string | undefined;
}

/** Sends notifications to one receiver. */
export class Dispatcher {
  readonly #host: ChannelHost;
  readonly #log: SharedLog;
  readonly #ledger: LedgerImport;
  readonly #transmitter: Transmitter;
  readonly #poster: AlertPoster;
  /** How long each change and each message has been due, and how long ago each incident ended. */
  readonly #waits: Record<"changes" | "messages" | "ends", Stopwatches>;
  readonly #escalation: EscalationWaits;
  #receiver: Receiver;
  #refusals: Refusals;
  #round: SenderRound | undefined;
  #rank: number | undefined;
  /** When this node last had a round as a sender. */
  #actedMs = -Infinity;
  #assigned: Assigned | undefined;
  /** What the poster has last followed. */
  #tracked: Assigned | undefined;
  #compared: { round: SenderRound; log: NotificationLog; alerts: ComparedAlert[] } | undefined;
  /** The changes that would open incidents, and have not waited for long enough. */
  #opening: readonly IncidentChange[] = [];
  /** The messages that this node should send now. */
  #due: readonly DueMessage[] = [];
  /** The number of notifications that the receiver had accepted when this node last looked. */
  #serial = 0;
  #isSending = false;
  /** When to publish the log; absent while the replicated map has its records. */
  #publishAtMs: number | undefined;
  #publishRetryAtMs = 0;

  readonly health: ReceiverHealth;

  /** Reads the stored log. Raises `StoreError`. */
  constructor(receiver: Receiver, host: ChannelHost) {
    this.#receiver = receiver;
    this.#host = host;
    this.health = new ReceiverHealth(receiver.name, host);
    this.#log = new SharedLog(receiver.name, host);
    this.#ledger = new LedgerImport(receiver.name, host.ledgers);
    this.#transmitter = new Transmitter(receiver.name, host, this.health);
    this.#poster = new AlertPoster(host, this.health);
    this.#refusals = new Refusals(host.clock);
    const watch = () => new Stopwatches(host.clock);
    this.#waits = { changes: watch(), messages: watch(), ends: watch() };
    this.#escalation = new EscalationWaits(host.clock);
  }

  get receiver(): Receiver {
    return this.#receiver;
  }

  /** For the status. */
  get state(): ReceiverState {
    const { name, kind, split } = this.#receiver;
    const waiting = split ? this.#due.length : Math.min(1, this.#due.length);
    return { name, kind, queued: waiting + this.#transmitter.deferred.size, ...this.health.state };
  }

  /** Takes new settings of its receiver. */
  configure(receiver: Receiver): void {
    if (receiver === this.#receiver) return;
    if (JSON.stringify(receiver) !== JSON.stringify(this.#receiver)) {
      this.#refusals = new Refusals(this.#host.clock);
      this.health.retryNow();
    }
    this.#receiver = receiver;
  }

  /** To be called when the receiver has accepted a test. */
  tested(): void {
    this.health.expire({ isTested: true });
    this.#refusals.retrySoon();
  }

  /** Merges the log of another sender, and returns the result. */
  exchangeLog(other: NotificationLog): NotificationLog {
    this.#log.merge(other);
    return this.#log.log;
  }

  /** As `exchangeLog`, by deltas. */
  exchangeDelta(delta: LogDelta, from: string): DeltaAnswer {
    return this.#log.mergeDelta(delta, from);
  }

  /** Starts to ask the other senders what they have done, if this node is one. */
  catchUp(): void {
    if (this.#rank === undefined) return;
    void this.#log.catchUp(this.#actedMs);
    this.#poster.adoptAgain();
  }

  /** To be called when the node stops. */
  close(): void {
    this.#log.close();
  }

  /** Starts to send what is due. */
  round(input: ChannelRound): void {
    const { observation, rank } = input;
    const wasSender = this.#rank !== undefined;
    this.#rank = rank;
    // A former sender may have records that the other side of a partition lacks.
    if (rank !== undefined || this.#log.log.seen.size > 0) this.#log.readPublished();
    if (!wasSender) this.catchUp();
    // Hand them over now. Their ends would wait until this node publishes them, and be lost if it dies first.
    // Not for Alertmanager: there they expire, and a brief sender has adopted the other side's alerts of checks.
    const hasLostPlace = wasSender && rank === undefined;
    if (hasLostPlace && !this.#sendsEachIncident) void this.#log.exchange();
    if (rank !== undefined) this.#actedMs = this.#host.clock.nowMs();
    this.#round = observation && rank !== undefined ? { ...input, observation, rank } : undefined;
    if (this.#round) {
      this.#recordIncidents(this.#round);
      this.#log.edit(this.#escalation.review(this.#compare(this.#round), this.#rules));
    } else {
      for (const each of [this.#waits.changes, this.#waits.ends]) each.keep([]);
      this.#opening = [];
    }
    this.#findDue();
    if (rank === undefined) this.health.reset();
    void this.#flush(rank ?? SENDERS_MAX);
    void this.#transmitter.deferred.flush(this.#receiver);
  }

  /**
   * Applies the changes that have persisted for `waitMs`. If that makes a message due, the other pending
   * changes that can go with it are applied too.
   */
  #recordIncidents(round: SenderRound): void {
    const { observation, isCurrent, waitMs } = round;
    this.#log.edit(this.#ledger.read(this.#log.log, observation));
    const name = ({ key, type }: Pick<IncidentChange, "key" | "type">) => `${type} ${key}`;
    this.#waits.ends.keep(
      this.#compare(round).flatMap(({ key, groups }) =>
        groups.filter(({ state, endsWhenSettled }) => state === "ending" || endsWhenSettled).map((
          group,
        ) => nameGroup(key, group))
      ),
    );
    // In a larger cluster, members that are not senders take the places of those that they have lost.
    const mayHaveRival = observation.status.members.length > SENDERS_MAX ||
      this.#host.otherSenders(this.#receiver.name, { withLost: true }).length > 0;
    const findChanges = () =>
      findIncidentChanges(this.#compare(round), {
        observation,
        isCurrent,
        mayHaveRival,
        ages: this.#log,
        ...this.#rules,
        wallMs: Math.floor(this.#host.clock.wallMs()),
        getsWarnings: this.#receiver.severity === "warning",
        opening: this.#opening,
        endingSinceMs: (key, group) =>
          Math.floor(this.#host.clock.wallMs() - this.#waits.ends.read(nameGroup(key, group))),
      });
    const changes = findChanges();
    this.#waits.changes.keep(changes.map(name));
    const ripe = changes.filter((each) =>
      each.type === "immediate" || this.#waits.changes.read(name(each)) >= waitMs
    );
    this.#log.edit(ripe);
    this.#opening = changes.filter((each) => each.type === "opens" && !ripe.includes(each));
    this.#waits.changes.restart(ripe.map(name));
    const hadDue = this.#due.some(({ compared }) => !this.#refusals.has(compared.key));
    if (ripe.length === changes.length || hadDue) return;
    this.#findDue();
    // The end of an event sends nothing, so it does not trigger the other changes.
    const tells = ({ compared, reported }: DueMessage) =>
      reported.length > 0 || !isEvent(compared.subject);
    if (!this.#nextNotification().some(tells)) return;
    const pending = findChanges();
    const deferred = this.#listDeferred(pending, round);
    this.#log.edit(pending.filter(({ key }) => !deferred.has(key)));
    this.#opening = this.#opening.filter(({ key }) => deferred.has(key));
  }

  /**
   * The alerts whose new incidents the next notification cannot name. Those keep their own wait, since a recorded
   * incident is sent even if it ends at once.
   */
  #listDeferred(changes: readonly IncidentChange[], round: SenderRound): Set<string> {
    const context = {
      ages: this.#log,
      waitMs: round.waitMs,
      sendsEachIncident: this.#sendsEachIncident,
    };
    const paced = this.#compare(round).filter((each) => defersUpdates(each, context));
    return new Set(changes.filter(({ type }) => type === "opens").map(({ key }) => key))
      .intersection(new Set(paced.map(({ key }) => key)))
      .difference(new Set(this.#nextNotification().map(({ compared }) => compared.key)));
  }

  /** Alertmanager groups incidents itself. */
  get #sendsEachIncident(): boolean {
    return this.#receiver.kind === "alertmanager";
  }

  get #rules(): EscalationRules {
    return { afterMs: this.#receiver.afterMs ?? 0, sendsEachIncident: this.#sendsEachIncident };
  }

  #view(): LogView | undefined {
    const round = this.#round;
    return round && { compared: this.#compare(round), observation: round.observation };
  }

  /** The same array within a round, until the log changes. */
  #compare(round: SenderRound): readonly ComparedAlert[] {
    const { observation, isSlow } = round;
    const { log } = this.#log;
    if (this.#compared?.round === round && this.#compared.log === log) return this.#compared.alerts;
    const inputs = [observation, log, this.#receiver, isSlow];
    if (this.#assigned?.inputs.every((each, index) => each === inputs[index]) !== true) {
      const logged = readLog(log);
      const { perMember } = this.#receiver;
      const listsAll = this.#sendsEachIncident;
      const alerts = assignSlots(observation.alerts, logged, { perMember, listsAll, isSlow });
      this.#assigned = { inputs, alerts, logged };
    }
    const { alerts, logged } = this.#assigned!;
    this.#compared = { round, log, alerts: compareAlerts(alerts, logged, observation, this.#log) };
    return this.#compared.alerts;
  }

  /** Finds the messages that have been due for long enough for the rank of this node. */
  #findDue(): void {
    const round = this.#round;
    if (round === undefined) {
      this.#due = [];
      return;
    }
    const serial = lastSerial(this.#log.log);
    if (serial > this.#serial) {
      this.health.reset();
      this.#refusals.retrySoon();
    }
    this.#serial = serial;
    const compared = withoutPending(this.#compare(round));
    const all = findDueMessages(compared, {
      observation: round.observation,
      ages: this.#log,
      isCurrent: round.isCurrent,
      repeatMs: this.#receiver.repeatMs,
      sendsEachIncident: this.#sendsEachIncident,
      waitMs: round.waitMs,
      endId: weightOf(String(serial), this.#host.self) * 2 ** 32,
    });
    this.#waits.messages.keep(all.map(nameMessage));
    const lateMs = (due: DueMessage) => this.#waits.messages.read(nameMessage(due)) - due.delayMs;
    const ready = all.filter((due) => lateMs(due) >= 0);
    const offered = ready.filter((due) =>
      !round.isSlow || due.record.severity === "critical" ||
      lateMs(due) >= round.rank * SLOW_TAKEOVER_MS
    );
    // If this node should send one message, it sends the other ready messages with it.
    const isOwn = offered.some((due) => lateMs(due) >= round.rank * TAKEOVER_MS);
    this.#due = isOwn ? offered : [];
    this.#refusals.retain(new Set(ready.map(({ compared }) => compared.key)));
    // An incident that is about to be closed is due again then.
    const isEnding = ({ state, record, isHeld }: IncidentGroup) =>
      state === "ending" && !isHeld && isOwed(record.delivery);
    if (ready.length > 0 || compared.some(({ groups }) => groups.some(isEnding))) return;
    if (!this.#poster.isRetrying) this.health.reset();
  }

  /**
   * The alerts for the next notification. New alerts come before refused ones. With `split`, only the most
   * urgent alert is returned.
   */
  #nextNotification(): readonly DueMessage[] {
    const fresh = this.#due.filter(({ compared }) => !this.#refusals.has(compared.key));
    const byKey = new Map(this.#due.map((due) => [due.compared.key, due]));
    const all = fresh.length > 0
      ? fresh
      : this.#refusals.next().flatMap((key) => byKey.get(key) ?? []);
    if (!this.#receiver.split) return all;
    const urgent = fresh.find(({ record }) => record.severity === "critical");
    return urgent ? [urgent] : all.slice(0, 1);
  }

  /** Sends what is due, unless a retry is not due yet, and publishes the log. Never rejects. */
  async #flush(rank: number): Promise<void> {
    const { health, receiver: { name } } = this;
    const { turns } = this.#host;
    if (this.#isSending) return;
    this.#isSending = true;
    await this.#takeOver();
    if (this.#nextNotification().length > 0) {
      // The turn is kept, so that the other senders follow Retry-After too.
      if (health.isAskedToWait) await turns.take(name);
      else if (health.isDue) {
        while (await turns.take(name) && await this.#sendNext()) await this.#publish(0);
        if (!health.isAskedToWait) await turns.leave(name);
      }
    } else await this.#confirmTentative();
    await this.#keepPosted();
    // Share the log now. If only this node had a record and then crashed, the notification would be sent
    // twice.
    if (!this.#log.isExchanged) await this.#log.exchange();
    await this.#publish(health.isRetrying ? OUTAGE_PUBLISH_MS : rank * TAKEOVER_MS);
    this.#isSending = false;
  }

  /** Sends one notification. Resolves with false if none is due, or the receiver is down. */
  async #sendNext(): Promise<boolean> {
    if (this.#nextNotification().length === 0 || !await this.#confirmAbsence()) return false;
    await this.#log.exchange();
    if (this.#round) this.#log.edit(this.#ledger.read(this.#log.log, this.#round.observation));
    this.#findDue();
    const messages = this.#nextNotification();
    if (messages.length === 0) return false;
    const view = this.#view()!;
    const attempts = messages.flatMap(recordAttempt);
    this.#log.edit(attempts);
    const before = readLog(this.#log.log);
    if (attempts.length > 0) await this.#log.exchange();

    const serial = Math.max(this.#serial, this.#ledger.serial) + 1;
    const { failed, counts, fields, mailId } = await this.#transmit(messages, view, serial);
    const keys = messages.map(({ compared }) => compared.key);
    const now = readLog(this.#log.log);
    const versions = keys.map((key) => ({ before: before.get(key), now: now.get(key) }));
    if (failed === undefined) {
      const acceptedAtMs = Math.floor(this.#host.clock.wallMs());
      this.#log.edit(
        messages.map((due, index) =>
          recordAcceptance(due, {
            serial,
            acceptedAtMs,
            sender: this.#host.self,
            mailId,
            count: counts[index] ?? 0,
            ...versions[index]!,
          })
        ),
      );
      await this.#log.exchange();
    } else {
      const { failure, isRefused, isPartial } = failed;
      if ((isRefused && !isPartial) || failure.isUnsent) {
        this.#log.edit(messages.flatMap((due, index) => recordUnsent(due, versions[index]!)));
      }
      if (!isRefused) return false;
      const isRetry = this.#refusals.hasAll(keys);
      this.health.rejected(failure, fields, { isRetry });
      this.#refusals.add(keys);
    }
    this.#findDue();
    return true;
  }

  /**
   * Renders and sends some messages. It renews the turn in the meantime, because a receiver may take minutes.
   */
  async #transmit(
    messages: readonly DueMessage[],
    view: LogView,
    serial: number,
  ): Promise<Transmission> {
    const { self: sender, cluster, clock, turns, timers } = this.#host;
    const receiver = this.#receiver;
    const renew = () => {
      void turns.take(receiver.name);
      cancel = timers.after(RENEW_MS, renew);
    };
    let cancel = timers.after(RENEW_MS, renew);
    const isStillDue = this.#watchDue(messages);
    try {
      if (receiver.kind === "alertmanager") {
        const failed = await this.#poster.send(receiver, messages, view, isStillDue);
        return { failed, counts: [], fields: { alerts: messages.length } };
      }
      const alerts = messages.map((due) => describeMessage(due, view.observation));
      const envelope = { cluster, receiver, sender, wallMs: clock.wallMs() };
      const notification = composeNotification(alerts, serial - 1, envelope);
      const { id } = notification;
      const isMail = receiver.kind === "email";
      const threads = messages.map(({ record }) => record.thread);
      const whole = isMail ? withThreads(notification, threads) : notification;
      const failed = await this.#transmitter.send(receiver, whole, isStillDue);
      const counts = alerts.map(({ count }) => count);
      return { failed, counts, fields: { id }, mailId: isMail ? id : undefined };
    } finally {
      cancel();
    }
  }

  /**
   * Returns the check that runs after connecting to the receiver. After a retry or a slow connection, this
   * node may have been partitioned while the other senders sent these messages and their resolutions. The
   * network works now, so it first asks those senders, including any that it considers failed.
   */
  #watchDue(messages: readonly DueMessage[]): IsStillDue {
    const { clock } = this.#host;
    let askedMs = clock.nowMs();
    let isRetry = this.health.isRetrying;
    return async () => {
      if (!isRetry && clock.nowMs() - askedMs < SLOW_CONNECT_MS) return true;
      await this.#log.exchange({ withLost: true });
      [askedMs, isRetry] = [clock.nowMs(), false];
      this.#findDue();
      const states = new Map(this.#due.map(({ compared, state }) => [compared.key, state]));
      return messages.every(({ compared, state }) => states.get(compared.key) === state);
    };
  }

  /**
   * Adopts the alerts that are firing in Alertmanager, so that a later message can end the alerts that it
   * replaces.
   */
  async #takeOver(): Promise<void> {
    const receiver = this.#receiver;
    if (receiver.kind !== "alertmanager" || this.#rank === undefined || !this.#round) return;
    const { observation } = this.#round;
    const adopt = await this.#poster.adopt(receiver, observation, this.#ledger.serial > 0);
    if (adopt === undefined) return;
    this.#log.edit(adopt(readLog(this.#log.log)));
    this.#tracked = undefined;
  }

  /** Keeps what fires in an Alertmanager from expiring. */
  async #keepPosted(): Promise<void> {
    const receiver = this.#receiver;
    if (receiver.kind !== "alertmanager" || this.#rank === undefined) return;
    const view = this.#view();
    if (view && this.#assigned !== this.#tracked) this.#poster.track(view);
    this.#tracked = this.#assigned;
    await this.#poster.repeat(receiver, () => this.#view());
  }

  /**
   * Checks whether an isolated node is partitioned or is the last one running, before a message about absent
   * members is due. If it is the last one, members that restart before the message is sent are still
   * reported.
   */
  async #confirmTentative(): Promise<void> {
    if (this.#findTentative().length > 0) await this.#confirmIsolation();
  }

  /** The edits that confirm the absences which this node has found while it is isolated. */
  #findTentative(): LogEdit[] {
    return (this.#round?.observation.isIsolated ? this.#view()!.compared : []).map((each) => ({
      subject: each.subject,
      put: each.groups.filter(({ state, record }) => state === "shown" && record.isTentative)
        .map(({ record }) => ({ ...record, isTentative: false })),
    })).filter(({ put }) => put.length > 0);
  }

  async #confirmIsolation(): ReturnType<Isolation["confirm"]> {
    const result = await this.#host.isolation.confirm(this.#receiver);
    if (result === "isolated") this.#log.edit(this.#findTentative());
    return result;
  }

  /**
   * Whether the next notification may be sent. If it reports absent members and this node is isolated, the
   * isolation is confirmed first.
   */
  async #confirmAbsence(): Promise<boolean> {
    const reportsAbsence = this.#nextNotification()
      .some(({ compared, reported, ended }) =>
        findRules(compared.subject).isAbsence && (reported.length > 0 || ended.length === 0)
      );
    if (!this.#round?.observation.isIsolated || !reportsAbsence) return true;
    const result = await this.#confirmIsolation();
    if (typeof result !== "string") this.health.failed(result, {});
    return result === "isolated";
  }

  /** Publishes the log if the replicated map has lacked some of it for `delayMs`. Never rejects. */
  async #publish(delayMs: number): Promise<void> {
    const { calls, clock, log, self } = this.#host;
    if (this.#log.isPublished) {
      this.#publishAtMs = undefined;
      return;
    }
    // Each node would decode and store the whole log. The other senders have it already.
    if (calls.isSlow(self)) delayMs = OUTAGE_PUBLISH_MS;
    this.#publishAtMs = Math.min(this.#publishAtMs ?? Infinity, clock.nowMs() + delayMs);
    if (clock.nowMs() < Math.max(this.#publishAtMs, this.#publishRetryAtMs)) return;
    try {
      await this.#log.publish();
      if (!this.#sendsEachIncident) await this.#ledger.finish();
      this.#publishAtMs = undefined;
    } catch (error) {
      log.write("error", "store_failed", (error as Error).message, {
        receiver: this.#receiver.name,
      });
      this.#publishRetryAtMs = clock.nowMs() + TAKEOVER_MS;
    }
  }
}

/**
 * The stopwatch name of a message. That of a resolution changes with each later end in the log, because this
 * sender may have missed a whole incident while it was frozen or partitioned.
 */
function nameMessage({ compared: { key, message }, state, ended }: DueMessage): string {
  const end = state === "resolved" ? findEndMs(ended) : "open";
  return `${end} ${state === "reminder"} ${message?.serial ?? 0} ${key}`;
}

/**
 * The stopwatch name of a group. It changes when another member joins a set, so the stopwatch measures from
 * the last member.
 */
function nameGroup(key: string, { record }: IncidentGroup): string {
  return `${key} ${record.node} ${countMembers(record)}`;
}
