/**
 * The alerts of one node in one Alertmanager. As with replicas of Prometheus, every sender posts all
 * that fires, again and again, and Alertmanager merges them: there are no turns and no log. A sender
 * asks Alertmanager what fires when it is new, and when members come or go. So it keeps or ends what
 * others have posted. What Alertmanager has not accepted yet is stored, and is posted even if it is
 * over by then.
 * @module
 */
import type { ReceiverState } from "../../status/receiver_model.ts";
import { alertKey, isAboutAbsence } from "../alert.ts";
import type { Channel, ChannelHost, ChannelRound } from "./channel.ts";
import { diffLabelSets, type LabelSets } from "./label_changes.ts";
import type { Observation } from "../observe/observation.ts";
import { decodeLedger } from "../log/old_ledger.ts";
import { ReceiverHealth } from "./receiver_health.ts";
import type { Receiver } from "../receiver_settings.ts";
import {
  alertsEndpoint,
  decodeFiring,
  firingEndpoint,
  labelKey,
  type LabelSet,
  readSubject,
} from "../receivers/alertmanager.ts";
import { UnpostedAlerts } from "./unposted_alerts.ts";
import { END_TEXTS } from "../text/wording.ts";

/** Time between two posts of an alert. The default of `resolve_timeout` is five times as long. */
const REPOST_MS = 60_000;
/** How long an end is posted again, in case Alertmanager restarts before it has passed it on. */
const ENDED_MS = 5 * 60_000;
/** The alerts in one request, and in one after a refusal. */
const BATCH = { usual: 250, small: 10 };
const FIRING_MAX_BYTES = 32 * 1024 * 1024;

/** A set of labels that has ended, at a time of this node's wall clock and monotonic clock. */
interface Ended extends LabelSet {
  readonly wallMs: number;
  readonly atMs: number;
}

/** A beginning or an end that waits for `notify-wait`. */
interface Change {
  readonly set: LabelSet;
  readonly isEnd: boolean;
  readonly sinceMs: number;
}

/** Posts to one Alertmanager. */
export class AlertPoster implements Channel {
  readonly #host: ChannelHost;
  readonly #firing: LabelSets = new Map();
  readonly #ended = new Map<string, Ended>();
  #changes = new Map<string, Change>();
  /** The keys of the sets to post: those that have changed, and after them those that are repeated. */
  readonly #unsent = { news: new Set<string>(), repeats: new Set<string>() };
  /** What `#changes` were computed from. */
  #inputs: readonly unknown[] = [];
  #repostAtMs = 0;
  /** When to ask what fires; undefined if this node knows it, or is no sender. */
  #askAtMs: number | undefined;
  /** The number of members that were not alive in the last observation. */
  #absent = 0;
  #isSender = false;
  /** Until when a former sender ends what it has posted. */
  #leaveAtMs = 0;
  /** How far this node's clock is ahead of Alertmanager's: an end must not lie in its future. */
  #aheadMs = 0;
  #isSending = false;
  #isIsolated = false;
  /** The sets that this node has found while it was isolated, and has not posted. */
  readonly #tentative = new Set<string>();
  readonly #unposted: UnpostedAlerts;
  #receiver: Receiver & { readonly kind: "alertmanager" };

  readonly health: ReceiverHealth;

  /** Reads the stored alerts. Raises `StoreError`. */
  constructor(receiver: Receiver & { readonly kind: "alertmanager" }, host: ChannelHost) {
    this.#receiver = receiver;
    this.#host = host;
    this.health = new ReceiverHealth(receiver.name, host);
    this.#unposted = new UnpostedAlerts(receiver.name, host);
    for (const [key, set] of this.#unposted.sets) {
      this.#firing.set(key, set);
      this.#unsent.news.add(key);
    }
    this.#leaveAtMs = host.clock.nowMs() + ENDED_MS;
  }

  get receiver(): Receiver & { readonly kind: "alertmanager" } {
    return this.#receiver;
  }

  get state(): ReceiverState {
    const { name, kind } = this.receiver;
    const queued = Math.ceil(this.#unsent.news.size / BATCH.usual);
    return { name, kind, queued, ...this.health.state };
  }

  get needsStatus(): boolean {
    return this.#firing.size > 0;
  }

  configure(receiver: Receiver): boolean {
    if (receiver.kind !== "alertmanager") return false;
    this.#receiver = receiver;
    return true;
  }

  tested(): void {
    this.health.expire({ isTested: true });
  }

  round({ observation: observed, rank, waitMs, isCurrent }: ChannelRound): void {
    const nowMs = this.#host.clock.nowMs();
    if (this.#isSender !== (rank !== undefined)) {
      this.#isSender = !this.#isSender;
      this.#askAtMs = this.#isSender ? nowMs : undefined;
      this.#leaveAtMs = nowMs + ENDED_MS;
    }
    if (!this.#isSender && nowMs >= this.#leaveAtMs) {
      this.#firing.clear();
      this.#changes.clear();
      this.#unposted.drop([...this.#unposted.sets.keys()]);
    } else if (observed) {
      this.#compare(observed);
      this.#apply(waitMs, isCurrent);
      // The network may be back before the next attempt is due.
      for (const key of this.#listDoubtful()) this.#tentative.add(key);
    }
    this.#repeat();
    void this.#flush();
  }

  /** Finds the changes, unless nothing that they depend on has changed. */
  #compare(observed: Observation): void {
    const { clock, cluster: { id, name } } = this.#host;
    const inputs = [observed, id, name, this.#isSender];
    if (inputs.every((each, index) => each === this.#inputs[index])) return;
    this.#inputs = inputs;
    // A node that was cut off, or has gone down, may have posted what no other sender knows of.
    const absent = observed.status.members.filter(({ state }) => state !== "alive").length;
    if (this.#isSender && absent !== this.#absent) this.#askAtMs = clock.nowMs();
    this.#absent = absent;
    const { wanted, over } = diffLabelSets(observed, this.#firing, { id, name });
    const before = this.#changes;
    this.#changes = new Map();
    const change = (key: string, set: LabelSet, isEnd: boolean) =>
      this.#changes.set(key, { set, isEnd, sinceMs: before.get(key)?.sinceMs ?? clock.nowMs() });
    for (const [key, set] of wanted) {
      if (this.#firing.has(key)) this.#firing.set(key, set);
      else if (this.#isSender) change(key, set, false);
    }
    // An isolated node does not report the members that it has found again.
    this.#isIsolated = observed.isIsolated;
    for (const key of this.#tentative) {
      if (wanted.has(key)) continue;
      for (const each of [this.#tentative, this.#firing, over]) each.delete(key);
      this.#unposted.drop([key]);
    }
    for (const [key, set] of over) {
      // Another receiver may post it to the same Alertmanager.
      if (set.annotations.ended === END_TEXTS.not_matched) this.#firing.delete(key);
      else change(key, set, true);
    }
  }

  /** A set whose end waits is not repeated, so that wait is limited. */
  #apply(waitMs: number, isCurrent: boolean): void {
    const { clock } = this.#host;
    const atMs = clock.nowMs();
    for (const [key, { set, isEnd, sinceMs }] of this.#changes) {
      if (atMs - sinceMs < (isEnd ? Math.min(waitMs, REPOST_MS) : waitMs)) continue;
      if (isEnd && (!isCurrent || !this.#unposted.mayEnd(key))) continue;
      this.#changes.delete(key);
      this.#unsent.news.add(key);
      if (isEnd) {
        this.#firing.delete(key);
        this.#ended.set(key, { ...set, atMs, wallMs: clock.wallMs() });
      } else {
        this.#ended.delete(key);
        this.#firing.set(key, set);
      }
    }
  }

  /** Leaves out what is about to change: another sender may have posted that change already. */
  #repeat(): void {
    const nowMs = this.#host.clock.nowMs();
    if (this.#firing.size + this.#ended.size === 0) this.#repostAtMs = nowMs + REPOST_MS;
    if (nowMs < this.#repostAtMs) return;
    this.#repostAtMs = nowMs + REPOST_MS;
    for (const [key, { atMs }] of this.#ended) {
      if (nowMs - atMs <= ENDED_MS) continue;
      for (const each of [this.#ended, this.#unsent.news, this.#unsent.repeats]) each.delete(key);
    }
    if (!this.#isSender) return;
    for (const key of [...this.#firing.keys(), ...this.#ended.keys()]) {
      if (!this.#changes.has(key) || !this.#unposted.mayEnd(key)) this.#unsent.repeats.add(key);
    }
  }

  /** Never rejects. */
  async #flush(): Promise<void> {
    if (this.#isSending || !this.health.isDue) return;
    this.#isSending = true;
    const { news, repeats } = this.#unsent;
    const askAtMs = this.#askAtMs;
    if (askAtMs !== undefined && (news.size > 0 || this.#host.clock.nowMs() >= askAtMs)) {
      await this.#adopt();
    }
    while (news.size + repeats.size > 0 && await this.#confirmAbsence()) {
      const unsent = news.size > 0 ? news : repeats;
      const keys = unsent.values().take(BATCH.usual).toArray();
      for (const key of keys) for (const each of [news, repeats]) each.delete(key);
      if (await this.#post(keys, unsent === news)) continue;
      for (const key of keys) unsent.add(key);
      break;
    }
    if (news.size + repeats.size === 0 && this.health.isRetrying) this.health.reset();
    this.#isSending = false;
  }

  /** The keys of the new sets about absent members, while this node is isolated. */
  #listDoubtful(): string[] {
    return [...this.#isIsolated ? this.#unsent.news : []].filter((key) => {
      const set = this.#firing.get(key);
      return set && isAboutAbsence(readSubject(set.labels)!);
    });
  }

  /** Whether the next request may go, if this node is isolated and reports absent members in it. */
  async #confirmAbsence(): Promise<boolean> {
    if (this.#listDoubtful().length === 0) return true;
    const result = await this.#host.isolation.confirm(this.receiver);
    if (typeof result !== "string") this.health.failed(result, {});
    return result === "isolated";
  }

  /** Resolves with false if Alertmanager is down. What it refuses is posted again with the repeats. */
  async #post(keys: readonly string[], isNews: boolean): Promise<boolean> {
    const { client, clock } = this.#host;
    const alerts = keys.flatMap((key) => this.#postable(key) ?? []);
    if (alerts.length === 0) return true;
    const body = JSON.stringify(alerts);
    const result = await client.request(alertsEndpoint(this.receiver), { body });
    const fields = { alerts: alerts.length };
    if ("reason" in result) {
      const news = isNews ? keys.filter((key) => this.#firing.has(key)) : [];
      this.#unposted.add(news.map((key) => [key, this.#firing.get(key)!]));
    }
    if (!("reason" in result)) {
      this.#unposted.posted(keys);
      for (const key of keys) this.#tentative.delete(key);
      this.#askAtMs = undefined;
      // The header has whole seconds.
      this.#aheadMs = Math.max(0, clock.wallMs() - (result.dateMs ?? Infinity) - 1_000);
      this.health.accepted(fields, isNews ? "info" : "debug");
    } else if (result.type !== "refusal") {
      this.health.failed(result, fields);
      return false;
    } else if (keys.length <= BATCH.small) this.health.rejected(result, fields);
    else {
      this.health.shortened(result, fields);
      for (let start = 0; start < keys.length; start += BATCH.small) {
        if (!await this.#post(keys.slice(start, start + BATCH.small), isNews)) return false;
      }
    }
    return true;
  }

  #postable(key: string): object | undefined {
    const ended = this.#ended.get(key);
    const set = ended ?? this.#firing.get(key);
    if (set === undefined) return undefined;
    const { labels, annotations, generatorURL } = set;
    const endsAt = ended && new Date(ended.wallMs - this.#aheadMs).toISOString();
    return { labels, annotations, generatorURL, endsAt };
  }

  /** Learns what fires. The oldest senders name no cluster in their alerts, but have them in a ledger. */
  async #adopt(): Promise<void> {
    const { client, clock, ledgers, cluster } = this.#host;
    const ledger = ledgers.get(this.receiver.name)?.value;
    const sent = (ledger ? decodeLedger(ledger).told : []).filter(({ state, kind }) =>
      state !== "resolved" && kind !== "repair"
    );
    const sentKeys = new Set(sent.map(alertKey));
    this.#askAtMs = clock.nowMs() + REPOST_MS;
    for (const id of sent.length > 0 ? [cluster.id, ""] : [cluster.id]) {
      const endpoint = firingEndpoint(this.receiver, id);
      const result = await client.request(endpoint, { responseMaxBytes: FIRING_MAX_BYTES });
      if ("reason" in result) return;
      for (const set of decodeFiring(result.body)) {
        const { cluster_id = "", severity } = set.labels;
        const [subject, key] = [readSubject(set.labels), labelKey(set)];
        const isOwn = subject && cluster_id === id &&
          (id !== "" || sentKeys.has(alertKey(subject))) &&
          (severity === "critical" || this.receiver.severity === "warning");
        if (!isOwn || this.#firing.has(key) || this.#ended.has(key)) continue;
        this.#firing.set(key, set);
        this.#changes.delete(key);
        this.#inputs = [];
      }
    }
    this.#askAtMs = undefined;
  }
}
