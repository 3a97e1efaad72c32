/**
 * The alerts of one node in one Alertmanager. As with replicas of Prometheus, every sender posts all
 * that fires, again and again, and Alertmanager merges them: there are no turns and no ledger. A new
 * sender asks Alertmanager what fires, and so keeps or ends what others have posted. What no sender
 * knows of ends by Alertmanager's `resolve_timeout`.
 * @module
 */
import type { ReceiverState } from "../status/receiver_model.ts";
import { keyOf, type Observation, UNMATCHED } from "./alert.ts";
import type { Channel, DispatcherHost } from "./dispatcher.ts";
import { labelChangesOf, type LabelSets } from "./label_changes.ts";
import { decodeLedger } from "./ledger.ts";
import { ReceiverHealth } from "./receiver_health.ts";
import type { Receiver } from "./receiver_settings.ts";
import {
  alertsEndpoint,
  decodeFiring,
  fingerprintOf,
  firingEndpoint,
  type LabelSet,
  subjectOfLabels,
} from "./receivers/alertmanager.ts";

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
  readonly #host: DispatcherHost;
  readonly #firing: LabelSets = new Map();
  readonly #ended = new Map<string, Ended>();
  #changes = new Map<string, Change>();
  /** The fingerprints to post: those that have changed, and after them those that are repeated. */
  readonly #unsent = { news: new Set<string>(), repeats: new Set<string>() };
  /** What `#changes` were computed from. */
  #inputs: readonly unknown[] = [];
  #repostAtMs = 0;
  /** When to ask what fires; undefined if this node knows it, or is no sender. */
  #askAtMs: number | undefined;
  #isSender = false;
  /** Until when a former sender ends what it has posted. */
  #leaveAtMs = 0;
  /** How far this node's clock is ahead of Alertmanager's: an end must not lie in its future. */
  #aheadMs = 0;
  #isSending = false;

  readonly health: ReceiverHealth;
  receiver: Receiver & { readonly kind: "alertmanager" };

  constructor(receiver: Receiver & { readonly kind: "alertmanager" }, host: DispatcherHost) {
    this.receiver = receiver;
    this.#host = host;
    this.health = new ReceiverHealth(receiver.name, host);
  }

  get state(): ReceiverState {
    const { name, kind } = this.receiver;
    const queued = Math.ceil(this.#unsent.news.size / BATCH.usual);
    return { name, kind, queued, ...this.health.state };
  }

  get needsStatus(): boolean {
    return this.#firing.size > 0;
  }

  round(observed: Observation | undefined, rank: number | undefined, waitMs: number): void {
    const nowMs = this.#host.clock.nowMs();
    if (this.#isSender !== (rank !== undefined)) {
      this.#isSender = !this.#isSender;
      this.#askAtMs = this.#isSender ? nowMs : undefined;
      this.#leaveAtMs = nowMs + ENDED_MS;
    }
    if (!this.#isSender && nowMs >= this.#leaveAtMs) {
      this.#firing.clear();
      this.#changes.clear();
    } else if (observed) {
      this.#compare(observed);
      this.#apply(waitMs);
    }
    this.#repeat();
    void this.#flush();
  }

  /** Finds the changes, unless nothing that they depend on has changed. */
  #compare(observed: Observation): void {
    const { clock, cluster: { id, name } } = this.#host;
    const { severity: least } = this.receiver;
    const inputs = [observed, id, name, least, this.#isSender];
    if (inputs.every((each, index) => each === this.#inputs[index])) return;
    this.#inputs = inputs;
    const { wanted, over } = labelChangesOf(observed, this.#firing, {
      cluster: { id, name },
      least,
    });
    const before = this.#changes;
    this.#changes = new Map();
    const change = (key: string, set: LabelSet, isEnd: boolean) =>
      this.#changes.set(key, { set, isEnd, sinceMs: before.get(key)?.sinceMs ?? clock.nowMs() });
    for (const [key, set] of wanted) {
      if (this.#firing.has(key)) this.#firing.set(key, set);
      else if (this.#isSender) change(key, set, false);
    }
    for (const [key, set] of over) {
      // Another receiver may post it to the same Alertmanager.
      if (set.annotations.ended === UNMATCHED) this.#firing.delete(key);
      else change(key, set, true);
    }
  }

  /** A set whose end waits is not repeated, so that wait is limited. */
  #apply(waitMs: number): void {
    const { clock } = this.#host;
    const atMs = clock.nowMs();
    for (const [key, { set, isEnd, sinceMs }] of this.#changes) {
      if (atMs - sinceMs < (isEnd ? Math.min(waitMs, REPOST_MS) : waitMs)) continue;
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
      if (!this.#changes.has(key)) this.#unsent.repeats.add(key);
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
    while (news.size + repeats.size > 0) {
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

  /** Resolves with false if Alertmanager is down. What it refuses is posted again with the repeats. */
  async #post(keys: readonly string[], isNews: boolean): Promise<boolean> {
    const { client, clock } = this.#host;
    const alerts = keys.flatMap((key) => this.#postable(key) ?? []);
    if (alerts.length === 0) return true;
    const body = JSON.stringify(alerts);
    const result = await client.request(alertsEndpoint(this.receiver), { body });
    const fields = { alerts: alerts.length };
    if (!("reason" in result)) {
      this.#askAtMs = undefined;
      // The header has whole seconds.
      this.#aheadMs = Math.max(0, clock.wallMs() - (result.dateMs ?? Infinity) - 1_000);
      this.health.accepted(fields, isNews ? "info" : "debug");
    } else if (result.type !== "refusal") {
      this.health.failed(result, fields);
      return false;
    } else if (keys.length <= BATCH.small) this.health.gaveUp(result, fields);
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
    if (ended === undefined) return this.#firing.get(key);
    const { atMs: _, wallMs, ...set } = ended;
    return { ...set, endsAt: new Date(wallMs - this.#aheadMs).toISOString() };
  }

  /** Learns what fires. The alerts of version 0.2.0 name no cluster, but are in its ledger. */
  async #adopt(): Promise<void> {
    const { client, clock, ledgers, cluster } = this.#host;
    const ledger = ledgers.get(this.receiver.name)?.value;
    const told = (ledger ? decodeLedger(ledger).told : []).filter(({ state, kind }) =>
      state !== "resolved" && kind !== "repair"
    );
    const toldKeys = new Set(told.map(keyOf));
    this.#askAtMs = clock.nowMs() + REPOST_MS;
    for (const id of told.length > 0 ? [cluster.id, ""] : [cluster.id]) {
      const endpoint = firingEndpoint(this.receiver, id);
      const result = await client.request(endpoint, { responseMaxBytes: FIRING_MAX_BYTES });
      if ("reason" in result) return;
      for (const set of decodeFiring(result.body)) {
        const { cluster_id = "", severity } = set.labels;
        const [subject, key] = [subjectOfLabels(set.labels), fingerprintOf(set)];
        const isOwn = subject && cluster_id === id && (id !== "" || toldKeys.has(keyOf(subject))) &&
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
