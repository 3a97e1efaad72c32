/**
 * Posts the alerts of a notification log to Alertmanager. The log decides what starts and ends, and which
 * sender posts it. Alertmanager expires alerts that are not posted again, so each sender also reposts all
 * open alerts.
 * @module
 */
import { readRecord } from "../../../base/platform/records.ts";
import { alertKey, hashIncident } from "../alert.ts";
import type { ComparedAlert } from "../log/comparison.ts";
import { isOwed } from "../log/deliveries.ts";
import type { DueMessage } from "../log/due_messages.ts";
import type { LoggedAlert } from "../log/logged_alerts.ts";
import type { LogEdit } from "../log/notification_log.ts";
import type { Observation } from "../observe/observation.ts";
import type { Receiver } from "../receiver_settings.ts";
import {
  alertsEndpoint,
  decodeFiring,
  firingEndpoint,
  labelKey,
  type LabelSet,
  readSubject,
} from "../receivers/alertmanager.ts";
import {
  findSetId,
  type FiringSet,
  type FiringSets,
  listFiringSets,
  readRecordOfSet,
  withEnd,
} from "../text/label_sets.ts";
import type { IsStillDue } from "../receivers/deliver.ts";
import type { ChannelHost } from "./channel.ts";
import { findForeignAlerts, signAnnotations } from "./foreign_alerts.ts";
import type { ReceiverHealth } from "./receiver_health.ts";
import type { FailedTransmission } from "./transmitter.ts";

/** Time between two posts of an alert. The default of `resolve_timeout` is five times as long. */
const REPOST_MS = 60_000;
/** How long an end is posted again, in case Alertmanager restarts before it has passed it on. */
const ENDED_MS = 5 * 60_000;
/** The alerts in one request, and in one after a refusal. */
const BATCH = { usual: 250, small: 10 };
const FIRING_MAX_BYTES = 32 * 1024 * 1024;

/** A receiver of the kind `alertmanager`. */
export type AlertmanagerReceiver = Receiver & { readonly kind: "alertmanager" };

/** A log beside the status. */
export interface LogView {
  readonly compared: readonly ComparedAlert[];
  readonly observation: Observation;
}

/** A set of labels that has ended, at a time of this node's wall clock and monotonic clock. */
interface Ended {
  readonly set: LabelSet;
  readonly wallMs: number;
  readonly atMs: number;
}

/** Posts to one Alertmanager. */
export class AlertPoster {
  readonly #host: ChannelHost;
  readonly #health: ReceiverHealth;
  readonly #startMs: number;
  #firing: FiringSets = new Map();
  /** By their `labelKey`. */
  readonly #ended = new Map<string, Ended>();
  /** The ids of the sets that were about to end or change at the last repetition. */
  #waning = new Set<string>();
  /** The ids of the sets whose new labels have not been posted. */
  readonly #relabelled = new Set<string>();
  /** By id: when a set has left the log, or was left to another sender. That sender may post it again. */
  readonly #dropped = new Map<string, number>();
  #repostAtMs = 0;
  /** When to next query Alertmanager for its firing alerts. */
  #askAtMs = 0;
  #hasTakenOver = false;
  #hasFailed = false;
  /**
   * Alertmanager's clock minus this node's monotonic clock. An end time must not be in Alertmanager's future.
   */
  #offsetMs: number | undefined;

  constructor(host: ChannelHost, health: ReceiverHealth) {
    this.#host = host;
    this.#health = health;
    this.#startMs = host.clock.nowMs();
  }

  /** Whether a repetition has failed, and waits for its retry. */
  get isRetrying(): boolean {
    return this.#hasFailed && this.#firing.size + this.#ended.size > 0;
  }

  /** Follows a change of the log or of the status. What another sender has ended is dropped. */
  track({ compared, observation }: LogView): void {
    const before = this.#firing;
    this.#replace(listFiringSets(compared, { observation, before, cluster: this.#host.cluster }));
    // A change that is over must not count towards the next one, whose repost would then not be left out.
    for (const id of this.#waning) {
      const each = this.#firing.get(id);
      if (each === undefined || !isChanging(each)) this.#waning.delete(id);
    }
    for (const [id, { set }] of this.#firing) {
      const old = before.get(id)?.set;
      if (old !== set && this.#ended.size > 0) this.#ended.delete(labelKey(set));
      if (old === undefined || old === set || labelKey(old) === labelKey(set)) continue;
      this.#ended.set(labelKey(old), this.#end(withEnd(old, undefined)));
      this.#relabelled.add(id);
      // A change of severity is a message, so its sender has already posted it.
      if (old.labels.severity === set.labels.severity) this.#repostAtMs = 0;
    }
  }

  /** Posts some messages. Resolves with undefined if Alertmanager has accepted them. */
  async send(
    receiver: AlertmanagerReceiver,
    messages: readonly DueMessage[],
    view: LogView,
    isStillDue?: IsStillDue,
  ): Promise<FailedTransmission | undefined> {
    this.track(view);
    const before = this.#firing;
    const { cluster } = this.#host;
    const due = new Map(messages.map((each) => [each.compared.key, each]));
    const { compared, observation } = view;
    const after = listFiringSets(compared, { observation, before, cluster, due });
    const ends = [...before].flatMap(([id, { key, set, group }]) => {
      const next = after.get(id)?.set;
      if (!due.has(key)) return [];
      const keepsLabels = next && (next === set || labelKey(next) === labelKey(set));
      if (keepsLabels) return [];
      const { resolution } = next ? {} : (group ?? due.get(key)!.ended[0])?.record ?? {};
      const mayMove = resolution === "not_matched" && this.#host.sharesServer(receiver);
      return mayMove ? [] : this.#end(withEnd(set, resolution));
    });
    const news = [...after.values()].filter(({ isNews }) => isNews).map(({ set }) => set);
    const failed = await this.#post(receiver, news, ends, { level: "info", isStillDue });
    if (failed !== undefined) return failed;
    for (const set of news) this.#ended.delete(labelKey(set));
    for (const end of ends) this.#ended.set(labelKey(end.set), end);
    this.#replace(after);
    return undefined;
  }

  /** Repeats what fires and what has ended, if that is due. Never rejects. */
  async repeat(receiver: AlertmanagerReceiver, view: () => LogView | undefined): Promise<void> {
    const { clock } = this.#host;
    for (const [key, { atMs }] of this.#ended) {
      if (clock.nowMs() - atMs > ENDED_MS) this.#ended.delete(key);
    }
    if (this.#firing.size + this.#ended.size === 0) this.#repostAtMs = clock.nowMs() + REPOST_MS;
    if (clock.nowMs() < this.#repostAtMs || !this.#health.isDue) return;
    // Another sender may have newer data, for example across a partition. Do not overwrite what it has
    // posted.
    const isNew = clock.nowMs() - this.#startMs < REPOST_MS;
    const isUncertain = isNew || this.#ended.size > 0 ||
      this.#firing.values().some((it) => it.isUncertain);
    const listed = isUncertain ? await this.#ask(receiver, this.#host.cluster.id) : undefined;
    const fires = listed && new Map(listed.map((set) => [labelKey(set), set]));
    const present = view();
    if (present) this.track(present);
    const isMissing = ({ set }: FiringSet) => fires?.has(labelKey(set)) === false;
    // Right after a start, the stored log may contain alerts that other senders have since ended.
    const hasForgotten = !isNew && (this.#hasFailed ||
      this.#firing.values().some((each) => !each.isUncertain && isMissing(each)));
    const before = this.#waning;
    this.#waning = new Set();
    const sets = [...this.#firing].filter(([id, each]) => {
      const isWaning = isChanging(each);
      if (isWaning) this.#waning.add(id);
      if (isWaning) return before.has(id) && !isMissing(each);
      return hasForgotten || !isMissing(each) || this.#relabelled.has(id);
    }).map(([, { set }]) => set);
    // Repost an end to override a late repost of the alert. Do not repost it if the problem has started
    // again, or if its incident is about to return to that severity.
    const ends = [...this.#ended].filter(([key, { set, wallMs }]) =>
      !(Date.parse(fires?.get(key)?.annotations.started_at ?? "") > wallMs) &&
      !this.#waning.has(findSetId(alertKey(readSubject(set.labels)!), set)) &&
      !hasReturned(set, present)
    );
    const failed = await this.#post(receiver, sets, ends.map(([, end]) => end), { level: "debug" });
    if (failed?.isRefused) this.#health.rejected(failed.failure, { alerts: sets.length });
    this.#relabelled.clear();
    this.#hasFailed = failed?.isRefused === false;
    if (!this.#hasFailed) this.#repostAtMs = clock.nowMs() + REPOST_MS;
  }

  /**
   * Queries Alertmanager for its firing alerts, and returns a function that adds them to a log. The log then
   * ends them by the usual proof.
   *
   * The first call adopts all alerts, because older senders kept no log for Alertmanager. The oldest senders
   * set no cluster label, so their alerts are recognized by the ledger. Later calls adopt only alerts that
   * recently left the log, or that an earlier call has left to the other side of a partition.
   */
  async adopt(
    receiver: AlertmanagerReceiver,
    observation: Observation,
    hasLedger: boolean,
  ): Promise<((log: ReadonlyMap<string, LoggedAlert>) => LogEdit[]) | undefined> {
    const { clock, cluster, stored } = this.#host;
    const isShared = this.#host.sharesServer(receiver);
    for (const [id, atMs] of this.#dropped) {
      // An alert that has ended for this receiver may continue for another receiver with the same URL.
      if (clock.nowMs() - atMs > ENDED_MS || isShared) this.#dropped.delete(id);
    }
    const dropped = this.#hasTakenOver ? new Set(this.#dropped.keys()) : undefined;
    if (dropped?.size === 0) this.#askAtMs = clock.nowMs() + REPOST_MS;
    if (clock.nowMs() < this.#askAtMs) return undefined;
    this.#askAtMs = clock.nowMs() + REPOST_MS;
    const listed = await this.#ask(receiver, cluster.id);
    const foreign = await findForeignAlerts(listed ?? [], observation, this.#host);
    for (const set of foreign) {
      const id = findSetId(alertKey(readSubject(set.labels)!), set);
      if (dropped?.has(id) !== false) this.#dropped.set(id, clock.nowMs());
    }
    const own = listed?.filter((set) => !foreign.has(set));
    const unnamed = own && hasLedger && !dropped ? await this.#ask(receiver, "") : [];
    if (own && unnamed) this.#hasTakenOver = true;
    // What an older sender could not post.
    const storedKey = `${receiver.name}/unposted`;
    const unposted = decodeFiring(new TextDecoder().decode(readRecord(stored, storedKey)));
    if (unposted.length > 0) void stored.put(storedKey, undefined);
    return (log) => {
      const sets = [...own ?? [], ...unnamed ?? [], ...unposted].flatMap((set) => {
        const subject = readSubject(set.labels);
        const isOwn = subject && (set.labels.cluster_id ? true : log.has(alertKey(subject))) &&
          (set.labels.severity === "critical" || receiver.severity === "warning");
        if (!isOwn || dropped?.has(findSetId(alertKey(subject), set)) === false) return [];
        return [{ subject, set, key: alertKey(subject) }];
      });
      return [...Map.groupBy(sets, ({ key }) => key)].map(([key, all]) => {
        const logged = log.get(key);
        const put = all.flatMap(({ set }) => {
          const record = readRecordOfSet(set, unposted.includes(set) ? "attempted" : "accepted");
          if (!unposted.includes(set)) this.#firing.set(findSetId(key, set), { key, set });
          const isKnown = record.node
            ? logged?.indexes.has(hashIncident(record.node, record.atMs))
            : logged?.incidents.some(({ value }) => !value.node);
          return isKnown ? [] : record;
        });
        return { subject: all[0]!.subject, put };
      }).filter(({ put }) => put.length > 0);
    };
  }

  /**
   * Makes the next call of `adopt` like the first. Call it if this node has missed what other senders have
   * posted: when the severity of an incident changes, it can end only the labels that it knows.
   */
  adoptAgain(): void {
    this.#hasTakenOver = false;
    this.#askAtMs = 0;
  }

  #replace(firing: FiringSets): void {
    const nowMs = this.#host.clock.nowMs();
    for (const id of this.#firing.keys()) if (!firing.has(id)) this.#dropped.set(id, nowMs);
    for (const id of this.#dropped.keys()) if (firing.has(id)) this.#dropped.delete(id);
    this.#firing = firing;
  }

  /**
   * Updates the clock offset. The Date header is rounded down to seconds, so the offset is never too large.
   */
  #readClock({ dateMs }: { readonly dateMs?: number | undefined }): void {
    this.#offsetMs = dateMs && dateMs - this.#host.clock.nowMs();
  }

  /** The time of an end. This node's clock gives it, unless that is ahead of Alertmanager's. */
  #writeEnd({ wallMs, atMs }: Ended): string {
    const latestMs = this.#offsetMs === undefined ? Infinity : atMs + this.#offsetMs;
    return new Date(Math.min(wallMs, this.#host.clock.wallMs(), latestMs)).toISOString();
  }

  #end(set: LabelSet): Ended {
    const { clock } = this.#host;
    return { set, atMs: clock.nowMs(), wallMs: clock.wallMs() };
  }

  /** The firing alerts of a cluster; undefined if the query fails. */
  async #ask(receiver: AlertmanagerReceiver, clusterId: string): Promise<LabelSet[] | undefined> {
    const options = { responseMaxBytes: FIRING_MAX_BYTES };
    const result = await this.#host.client.request(firingEndpoint(receiver, clusterId), options);
    if ("reason" in result) return undefined;
    this.#readClock(result);
    return decodeFiring(result.body).filter(({ labels }) =>
      (labels.cluster_id ?? "") === clusterId
    );
  }

  /** Posts alerts in batches. A refused batch is split, so that its valid alerts are still posted. */
  async #post(
    receiver: AlertmanagerReceiver,
    sets: readonly LabelSet[],
    ends: readonly Ended[],
    { level, isStillDue }: { level: "info" | "debug"; isStillDue?: IsStillDue | undefined },
  ): Promise<FailedTransmission | undefined> {
    const { client, self } = this.#host;
    const toJson = (each: { readonly set: LabelSet } | Ended) => {
      const { labels, generatorURL } = each.set;
      const annotations = signAnnotations(each.set, self);
      const endsAt = "atMs" in each ? this.#writeEnd(each) : undefined;
      return { labels, annotations, generatorURL, endsAt };
    };
    const divide = <Item>(items: readonly Item[], size: number) =>
      Object.values(Object.groupBy(items, (_, index) => Math.floor(index / size))) as Item[][];
    const all = [...sets.map((set) => ({ set })), ...ends];
    const batches = divide(all, BATCH.usual);
    let refused: FailedTransmission | undefined;
    for (const batch of batches) {
      const body = JSON.stringify(batch.map(toJson));
      const result = await client.request(alertsEndpoint(receiver), { body }, isStillDue);
      const fields = { alerts: batch.length };
      if (!("reason" in result)) {
        this.#readClock(result);
        this.#health.accepted(fields, level);
      } else if (result.type !== "refusal") {
        this.#health.failed(result, fields);
        const isUnsent = result.isUnsent && batch === batches[0];
        return { failure: { ...result, isUnsent }, isRefused: false };
      } else if (batch.length > BATCH.small) {
        this.#health.shortened(result, fields);
        batches.push(...divide(batch, BATCH.small));
      } else refused = { failure: result, isRefused: true, isPartial: batches.length > 1 };
    }
    return refused;
  }
}

/** Whether the status shows an ended alert again. A repost of its end could then arrive after its new start. */
function hasReturned({ labels }: LabelSet, view: LogView | undefined): boolean {
  const key = alertKey(readSubject(labels)!);
  const { alert, groups = [] } = view?.compared.find((each) => each.key === key) ?? {};
  const isSent = groups.some(({ record, incidents }) =>
    !isOwed(record.delivery) && incidents.some(({ node }) => node === labels.node)
  );
  if (isSent) return false;
  return alert?.incidents.some(({ node, severity }) =>
    node === labels.node && severity === labels.severity
  ) ?? false;
}

/** Whether a message may be about to end an alert. A repost could then arrive after the end and reopen it. */
function isChanging({ group }: FiringSet): boolean {
  if (group === undefined) return false;
  const { state, severity, record } = group;
  return state === "ending" || state === "closed" || isOwed(record.delivery) ||
    severity !== record.severity;
}
