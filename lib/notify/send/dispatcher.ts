/**
 * The notifications of one node to one receiver. In each round, every sender records the incidents in
 * its log. What the log then says is due, the first sender sends; the others wait, and find it done.
 * Ranks and turns only make duplicates rare: no message depends on which sender survives.
 * @module
 */
import { weightOf } from "../../base/rendezvous.ts";
import type { ReceiverState } from "../../status/receiver_model.ts";
import { type Alert, isAboutAbsence } from "../alert.ts";
import type { Channel, ChannelHost, ChannelRound } from "./channel.ts";
import { compareAlerts, type ComparedAlert, type ComparedIncident } from "../log/comparison.ts";
import { recordAcceptance, recordAttempt, recordUnsent } from "../log/delivery_edits.ts";
import { withRecoveredMembers } from "../text/recovered_members.ts";
import { describeMessage, type DueMessage, findDueMessages } from "../log/due_messages.ts";
import { findIncidentChanges, type IncidentChange } from "../log/incident_changes.ts";
import { lastSerial, type LoggedAlert, readLog } from "../log/logged_alerts.ts";
import { composeNotification } from "../text/notification.ts";
import type { NotificationLog } from "../log/notification_log.ts";
import type { Observation } from "../observe/observation.ts";
import { LedgerBridge } from "../log/old_ledger.ts";
import { placeAlerts } from "../log/places.ts";
import { ReceiverHealth } from "./receiver_health.ts";
import type { Receiver } from "../receiver_settings.ts";
import { SEND_TIMEOUT_MS } from "../receivers/attempt.ts";
import { Refusals } from "./refusals.ts";
import { SENDERS_MAX } from "./senders.ts";
import { SharedLog } from "../log/shared_log.ts";
import { Stopwatches } from "./stopwatches.ts";
import { Transmitter } from "./transmitter.ts";

/** How much longer each rank waits than the one before: more than an attempt and its record take. */
export const TAKEOVER_MS: number = 2 * SEND_TIMEOUT_MS;
/** The least time between notifications about one alert, as a multiple of the wait. */
const UPDATE_WAITS = 6;

/** Each retry edits the log, so during an outage it goes to all nodes only this often. */
const OUTAGE_PUBLISH_MS = 5 * 60_000;

/** A round of a sender that has the status. */
type SenderRound = ChannelRound & { readonly observation: Observation; readonly rank: number };

/** The alerts and the log as they were last read, and what that was made of. */
interface Placed {
  readonly inputs: readonly unknown[];
  readonly alerts: ReadonlyMap<string, Alert>;
  readonly logged: ReadonlyMap<string, LoggedAlert>;
}

/** Sends notifications to one receiver. */
export class Dispatcher implements Channel {
  readonly #host: ChannelHost;
  readonly #log: SharedLog;
  readonly #ledger: LedgerBridge;
  readonly #transmitter: Transmitter;
  /** For how long each change of an incident, and each message, has been due. */
  readonly #waits: Record<"changes" | "messages", Stopwatches>;
  #receiver: Receiver;
  #refusals: Refusals;
  #round: SenderRound | undefined;
  #placed: Placed | undefined;
  #compared: { round: SenderRound; log: NotificationLog; alerts: ComparedAlert[] } | undefined;
  /** The messages that this node should send now. */
  #due: readonly DueMessage[] = [];
  /** The number of notifications that the receiver had accepted when this node last looked. */
  #serial = 0;
  #isSending = false;
  /** When to publish the log; absent while the replicated map has its records. */
  #publishAtMs: number | undefined;
  #publishRetryAtMs = 0;

  readonly health: ReceiverHealth;
  readonly needsStatus = false;

  /** Reads the stored log. Raises `StoreError`. */
  constructor(receiver: Receiver, host: ChannelHost) {
    this.#receiver = receiver;
    this.#host = host;
    this.health = new ReceiverHealth(receiver.name, host);
    this.#log = new SharedLog(receiver.name, host);
    this.#ledger = new LedgerBridge(receiver.name, host.ledgers);
    this.#transmitter = new Transmitter(receiver.name, host, this.health);
    this.#refusals = new Refusals(host.clock);
    this.#waits = { changes: new Stopwatches(host.clock), messages: new Stopwatches(host.clock) };
  }

  get receiver(): Receiver {
    return this.#receiver;
  }

  get state(): ReceiverState {
    const { name, kind, split } = this.#receiver;
    const waiting = split ? this.#due.length : Math.min(1, this.#due.length);
    return { name, kind, queued: waiting + this.#transmitter.deferred.size, ...this.health.state };
  }

  configure(receiver: Receiver): boolean {
    if (receiver.kind === "alertmanager") return false;
    if (JSON.stringify(receiver) !== JSON.stringify(this.#receiver)) {
      this.#refusals = new Refusals(this.#host.clock);
      this.health.retryNow();
    }
    this.#receiver = receiver;
    return true;
  }

  tested(): void {
    this.health.expire({ isTested: true });
    this.#refusals.retrySoon();
  }

  /** Merges the log of another sender, and returns the result. */
  exchangeLog(other: NotificationLog): NotificationLog {
    this.#log.merge(other);
    return this.#log.log;
  }

  round(input: ChannelRound): void {
    const { observation, rank } = input;
    // A former sender may hold what the other side of a partition lacks.
    if (rank !== undefined || this.#log.log.seen.size > 0) this.#log.readPublished();
    this.#round = observation && rank !== undefined ? { ...input, observation, rank } : undefined;
    if (this.#round) this.#recordIncidents(this.#round);
    else this.#waits.changes.keep([]);
    this.#findDue();
    if (rank === undefined) this.health.reset();
    void this.#flush(rank ?? SENDERS_MAX);
    void this.#transmitter.deferred.flush(this.#receiver);
  }

  /** Makes the changes that have lasted for `waitMs`. If a message is due then, all others go with it. */
  #recordIncidents(round: SenderRound): void {
    const { observation, isCurrent, waitMs } = round;
    this.#log.edit(this.#ledger.read(this.#log.log, observation));
    const findChanges = () =>
      findIncidentChanges(this.#compare(round), { observation, isCurrent, ages: this.#log });
    const changes = findChanges();
    const name = ({ key, type }: IncidentChange) => `${type} ${key}`;
    const waitedMs = this.#waits.changes.keep(changes.map(name));
    const ripe = changes.filter((each) =>
      each.type === "immediate" || waitedMs(name(each)) >= waitMs
    );
    this.#log.edit(ripe);
    this.#waits.changes.restart(ripe.map(name));
    const hadDue = this.#due.some(({ compared }) => !this.#refusals.has(compared.key));
    if (ripe.length === changes.length || hadDue) return;
    this.#findDue();
    if (this.#nextNotification().length > 0) this.#log.edit(findChanges());
  }

  /** The same array within a round, until the log changes. */
  #compare(round: SenderRound): readonly ComparedAlert[] {
    const [{ observation }, { log }] = [round, this.#log];
    if (this.#compared?.round === round && this.#compared.log === log) return this.#compared.alerts;
    const inputs = [observation, log, this.#receiver];
    if (this.#placed?.inputs.every((each, index) => each === inputs[index]) !== true) {
      const logged = readLog(log);
      const alerts = placeAlerts(observation.alerts, logged, this.#receiver.perMember);
      this.#placed = { inputs, alerts, logged };
    }
    const { alerts, logged } = this.#placed!;
    this.#compared = { round, log, alerts: compareAlerts(alerts, logged, observation, this.#log) };
    return this.#compared.alerts;
  }

  /** Finds the messages that have been due for long enough for the rank of this node. */
  #findDue(): void {
    const round = this.#round;
    if (round === undefined) return void (this.#due = []);
    const serial = lastSerial(this.#log.log);
    if (serial > this.#serial) {
      this.health.reset();
      this.#refusals.retrySoon();
    }
    this.#serial = serial;
    const compared = this.#compare(round);
    const all = findDueMessages(compared, {
      ages: this.#log,
      isCurrent: round.isCurrent,
      repeatMs: this.#receiver.repeatMs,
      updateMs: UPDATE_WAITS * round.waitMs,
      endId: weightOf(String(serial), this.#host.self) * 2 ** 32,
    });
    const name = ({ compared: { key, message }, state }: DueMessage) =>
      `${state === "resolved"} ${message?.serial ?? 0} ${key}`;
    const waitedMs = this.#waits.messages.keep(all.map(name));
    const lateMs = (due: DueMessage) => waitedMs(name(due)) - due.delayMs;
    // If one message is this node's to send, the others go with it.
    const isOwn = all.some((due) => lateMs(due) >= round.rank * TAKEOVER_MS);
    const ready = all.filter((due) => lateMs(due) >= 0);
    this.#due = isOwn ? ready : [];
    this.#refusals.retain(new Set(ready.map(({ compared }) => compared.key)));
    // An incident that is about to be closed is due again then.
    const isEnding = ({ state, record }: ComparedIncident) =>
      state === "ending" && record.delivery !== "accepted";
    if (ready.length > 0 || compared.some(({ incidents }) => incidents.some(isEnding))) return;
    this.health.reset();
  }

  /** The alerts of the next notification: new ones before refused ones, with `split` the most urgent. */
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
    if (this.#nextNotification().length > 0) {
      // The turn is kept, so that the other senders follow Retry-After too.
      if (health.isAskedToWait) await turns.take(name);
      else if (health.isDue) {
        while (await turns.take(name) && await this.#sendNext()) await this.#publish(0);
        if (!health.isAskedToWait) await turns.leave(name);
      }
    }
    // A record that only this node had would be sent a second time if the node died and came back.
    if (!this.#log.isExchanged) await this.#log.exchange();
    await this.#publish(health.isRetrying ? OUTAGE_PUBLISH_MS : rank * TAKEOVER_MS);
    this.#isSending = false;
  }

  /** Sends one notification. Resolves with false if none is due, or the receiver is down. */
  async #sendNext(): Promise<boolean> {
    const { self: sender, cluster, clock } = this.#host;
    if (this.#nextNotification().length === 0 || !await this.#confirmAbsence()) return false;
    await this.#log.exchange();
    if (this.#round) this.#log.edit(this.#ledger.read(this.#log.log, this.#round.observation));
    this.#findDue();
    const messages = this.#nextNotification();
    if (messages.length === 0) return false;
    const attempts = messages.flatMap(recordAttempt);
    this.#log.edit(attempts);
    const before = readLog(this.#log.log);
    if (attempts.length > 0) await this.#log.exchange();

    const serial = Math.max(this.#serial, this.#ledger.serial) + 1;
    const alerts = messages.map((due) => withRecoveredMembers(describeMessage(due), due.compared));
    const envelope = { cluster, receiver: this.#receiver, sender, wallMs: clock.wallMs() };
    const notification = composeNotification(alerts, serial - 1, envelope);
    const failed = await this.#transmitter.send(this.#receiver, notification);
    const keys = messages.map(({ compared }) => compared.key);
    const now = readLog(this.#log.log);
    const versions = keys.map((key) => ({ before: before.get(key), now: now.get(key) }));
    if (failed === undefined) {
      this.#log.edit(
        messages.map((due, index) =>
          recordAcceptance(due, { serial, count: alerts[index]!.count, ...versions[index]! })
        ),
      );
      await this.#log.exchange();
    } else {
      const { failure, isRefused } = failed;
      if (isRefused || failure.isUnsent) {
        this.#log.edit(messages.flatMap((due, index) => recordUnsent(due, versions[index]!)));
      }
      if (!isRefused) return false;
      const isRetry = this.#refusals.hasAll(keys);
      this.health.rejected(failure, { id: notification.id }, { isRetry });
      this.#refusals.add(keys);
    }
    this.#findDue();
    return true;
  }

  /** Whether the next notification may go, if this node is isolated and reports absent members in it. */
  async #confirmAbsence(): Promise<boolean> {
    const reportsAbsence = this.#nextNotification()
      .some(({ compared, state }) => state !== "resolved" && isAboutAbsence(compared.subject));
    if (!this.#round?.observation.isIsolated || !reportsAbsence) return true;
    const result = await this.#host.isolation.confirm(this.#receiver);
    if (typeof result !== "string") this.health.failed(result, {});
    return result === "isolated";
  }

  /** Publishes the log if the replicated map has lacked some of it for `delayMs`. Never rejects. */
  async #publish(delayMs: number): Promise<void> {
    const { clock, log } = this.#host;
    if (this.#log.isPublished) return void (this.#publishAtMs = undefined);
    this.#publishAtMs = Math.min(this.#publishAtMs ?? Infinity, clock.nowMs() + delayMs);
    if (clock.nowMs() < Math.max(this.#publishAtMs, this.#publishRetryAtMs)) return;
    try {
      await this.#log.publish();
      await this.#ledger.write(this.#log.log);
      this.#publishAtMs = undefined;
    } catch (error) {
      log.write("error", "store_failed", (error as Error).message, {
        receiver: this.#receiver.name,
      });
      this.#publishRetryAtMs = clock.nowMs() + TAKEOVER_MS;
    }
  }
}
