/**
 * The notifier of a node. It reads the status while the node is a sender of a receiver, and calls the
 * heartbeat. A node without receivers sets no timer.
 * @module
 */
import { encodeMessage } from "../base/msgpack_codec.ts";
import type { ReplicatedMap } from "../cluster/replication/replicated_map.ts";
import type { Replication } from "../cluster/replication/replication.ts";
import type { PeerCalls } from "../cluster/transport/peer_calls.ts";
import { matchesTarget, type TargetedMember } from "../model/target.ts";
import type { ScheduleInfo } from "../status/schedule_model.ts";
import type { ReceiverKind, ReceiverState } from "../status/receiver_model.ts";
import type { Host } from "../runtime/host.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { TimerSet } from "../runtime/timer_set.ts";
import type { Observation } from "./alert.ts";
import { AlertPoster } from "./alert_poster.ts";
import { type Channel, Dispatcher, type DispatcherHost } from "./dispatcher.ts";
import { decodeLedger } from "./ledger.ts";
import { decodeMatch, MATCH, type Match, matched, matchesSchedule } from "./match.ts";
import { type ClusterName, composeTest } from "./notification.ts";
import { type ObservedFleet, Observer, type ObserverOptions } from "./observer.ts";
import type { Receiver } from "./receiver_settings.ts";
import { receiverClient } from "./receivers/deliver.ts";
import { openMap } from "../cluster/replication/open_map.ts";
import { Senders, type UpMembers } from "./senders.ts";
import { Turns } from "./turns.ts";

/** Time between two readings of the status. */
export const ROUND_MS = 2_000;
/** Time between two calls of the heartbeat. */
export const HEARTBEAT_MS = 60_000;
/** How long a node that has started waits for a peer's ledgers before it acts by its own. */
const START_MS = 15_000;
/** The heartbeat in the lists of senders; no receiver can have this name. */
const HEARTBEAT = "/heartbeat";

/** The settings of a notifier. */
export interface NotifySettings {
  readonly receivers?: readonly Receiver[];
  /** A URL. */
  readonly heartbeat?: string;
  /** The URL of an HTTP proxy. */
  readonly heartbeatProxy?: string;
  readonly heartbeatCaFile?: string;
  /** How long a change waits for others that go into the same notification. */
  readonly notifyWaitMs: number;
  /** The time after which a member that was shut down alerts; 0 if it never does. */
  readonly alertLeftAfterMs: number;
  /** The address of the page, for links. */
  readonly httpUrl?: string;
}

/** What a notifier needs of its node. */
export interface NotifierOptions extends Runtime, ObserverOptions {
  readonly members: UpMembers & { readonly member?: (name: string) => TargetedMember | undefined };
  readonly cluster: ClusterName;
  readonly replication: Pick<Replication, "map" | "synced">;
  readonly calls: PeerCalls;
  readonly host: Host;
  /** Not called before `configure`. */
  readonly fleet: () => ObservedFleet & { setReceivers(receivers: readonly ReceiverState[]): void };
}

/** The result of a test of one receiver. */
export interface ReceiverTest {
  readonly name: string;
  readonly kind: ReceiverKind | "heartbeat";
  /** Absent if it has accepted the test. */
  readonly error?: string;
}

/** Sends notifications to the receivers of one node. */
export class Notifier {
  readonly #options: NotifierOptions;
  readonly #host: DispatcherHost;
  readonly #senders: Senders;
  /** The matches of the cluster's receivers, by their names. */
  readonly #matches: ReplicatedMap;
  /** By match: the last observation, and the part of it that the match selects. */
  readonly #selected = new WeakMap<Match, readonly [Observation, Observation]>();
  readonly #observer: Observer;
  readonly #stopping = new AbortController();
  readonly #timers: TimerSet;
  readonly #startMs: number;
  #settings: NotifySettings = { notifyWaitMs: 0, alertLeftAfterMs: 0 };
  #channels = new Map<string, Channel>();
  #isRunning = false;
  #nextBeatMs = 0;
  /** Why the heartbeat was last not called, or failed. */
  #beatProblem: string | undefined;

  /** Opens the replicated maps. Raises `StoreError` and `WireError`. */
  constructor(options: NotifierOptions) {
    const { replication, members, calls, clock, timers, host, fleet } = options;
    this.#options = options;
    const ledgers = openMap(replication, "notify_ledgers", decodeLedger);
    const turns = new Turns({ calls, ledgers, clock, first: (key) => this.#senders.first(key) });
    this.#senders = new Senders(replication, members, clock);
    this.#matches = openMap(replication, "notify_matches", decodeMatch);
    this.#timers = new TimerSet(timers);
    this.#observer = new Observer(options);
    this.#host = {
      ...options,
      self: members.self,
      ledgers,
      turns,
      timers: this.#timers,
      client: receiverClient(host, timers, this.#stopping.signal),
      onChange: () => fleet().setReceivers(this.#withProblems()),
    };
    this.#startMs = clock.nowMs();
  }

  /** Starts with settings, or changes them. A receiver that keeps its name keeps its queue. */
  configure(settings: NotifySettings): void {
    this.#settings = settings;
    this.#observer.leftAfterMs = settings.alertLeftAfterMs;
    this.#observer.pageUrl = settings.httpUrl;
    const hadProblem = this.#withProblems().length > 0;
    this.#channels = new Map(settings.receivers?.map((each) => [each.name, this.#channel(each)]));
    if (hadProblem) this.#host.onChange();
    if (!this.#isRunning) this.#scheduleRound();
  }

  /** The receivers of this node. */
  receivers(): ReceiverState[] {
    return Array.from(this.#channels.values(), ({ state }) => state);
  }

  /**
   * Whether the cluster has receivers, and none of them matches a schedule. `members` gives those that
   * the schedule applies to.
   */
  isUnmatched(info: ScheduleInfo, members: () => readonly TargetedMember[]): boolean {
    const names = this.#senders.all().filter((name) => name !== HEARTBEAT);
    return names.length > 0 && !names.some((name) => {
      const value = this.#matches.get(name)?.value;
      const match = value ? decodeMatch(value) : {};
      const { target } = match;
      return matchesSchedule(match, info) &&
        (!target || members().some((member) => matchesTarget(target, member)));
    });
  }

  /** Sends a test to each receiver and calls the heartbeat, or only the one with a name. */
  test(only?: string): Promise<ReceiverTest[]> {
    const { client, clock, cluster, self: sender } = this.#host;
    const trials = [
      ...Array.from(this.#channels.values(), ({ receiver, health }) => {
        const run = async () => {
          const envelope = { cluster, receiver, sender, wallMs: clock.wallMs() };
          const notification = composeTest(envelope, this.#settings.httpUrl);
          const failure = await client.deliver(receiver, notification);
          if (failure === undefined) health.expire({ isTested: true });
          return failure?.reason;
        };
        return { name: receiver.name, kind: receiver.kind, run };
      }),
      ...this.#settings.heartbeat
        ? [{ name: "heartbeat", kind: "heartbeat" as const, run: () => this.#callHeartbeat() }]
        : [],
    ];
    return Promise.all(
      trials.filter(({ name }) => name === (only ?? name)).map(async ({ name, kind, run }) => {
        const error = await run();
        return { name, kind, ...(error !== undefined && { error }) };
      }),
    );
  }

  /** Starts no further round, and ends the attempts that are under way; another node takes over. */
  close(): void {
    this.#timers.close();
    this.#stopping.abort();
  }

  #withProblems(): ReceiverState[] {
    return this.receivers().filter(({ error, refusal }) => error ?? refusal);
  }

  #channel(receiver: Receiver): Channel {
    const known = this.#channels.get(receiver.name);
    const isPosted = receiver.kind === "alertmanager";
    if (known && known instanceof AlertPoster === isPosted) {
      return Object.assign(known, { receiver });
    }
    return isPosted ? new AlertPoster(receiver, this.#host) : new Dispatcher(receiver, this.#host);
  }

  #keys(): string[] {
    return [...this.#channels.keys(), ...this.#settings.heartbeat ? [HEARTBEAT] : []];
  }

  #scheduleRound(): void {
    this.#isRunning = this.#keys().length > 0 || this.#senders.own().length > 0;
    if (!this.#isRunning) return;
    this.#timers.after(ROUND_MS, async () => {
      const { replication, clock } = this.#options;
      if (replication.synced || clock.nowMs() - this.#startMs >= START_MS) await this.#round();
      this.#scheduleRound();
    });
  }

  async #round(): Promise<void> {
    const keys = this.#keys();
    for (const key of this.#senders.own()) if (!keys.includes(key)) this.#senders.release(key);
    const ranks = new Map(keys.map((key) => [key, this.#senders.claim(key)]));
    const beats = ranks.get(HEARTBEAT) === 0 && this.#host.clock.nowMs() >= this.#nextBeatMs;
    const sends = [...this.#channels].some(([name, { needsStatus }]) =>
      ranks.get(name) !== undefined || needsStatus
    );
    const observed = sends || beats ? await this.#observer.observe() : undefined;
    if (this.#timers.closed) return;
    for (const [name, channel] of this.#channels) {
      channel.health.expire();
      const { match } = channel.receiver;
      if (ranks.get(name) === 0) this.#publish(name, match);
      channel.round(
        observed && match ? this.#select(observed, match) : observed,
        ranks.get(name),
        this.#settings.notifyWaitMs,
      );
    }
    if (beats) void this.#beat(observed);
  }

  /** A write that fails is repeated in the next round. */
  #publish(name: string, match: Match | undefined): void {
    const value = match && encodeMessage(MATCH, match);
    if (value?.toBase64() === this.#matches.get(name)?.value?.toBase64()) return;
    this.#matches.write(name, value).catch(() => {});
  }

  /** The same object while the observation is the same. */
  #select(observed: Observation, match: Match): Observation {
    const [of, known] = this.#selected.get(match) ?? [];
    const { member } = this.#options.members;
    const selected = of === observed ? known! : matched(observed, match, (name) => member?.(name));
    this.#selected.set(match, [observed, selected]);
    return selected;
  }

  async #beat(observed: Observation | undefined): Promise<void> {
    const { clock, log } = this.#host;
    const obstacle = this.#obstacle(observed);
    if (obstacle === undefined) this.#nextBeatMs = clock.nowMs() + HEARTBEAT_MS - ROUND_MS / 2;
    const problem = obstacle ?? await this.#callHeartbeat();
    if (problem !== undefined && problem !== this.#beatProblem) {
      log.write("warn", "heartbeat_missed", `sent no heartbeat: ${problem}`);
    }
    this.#beatProblem = problem;
  }

  /** Resolves with the reason if the call fails. */
  async #callHeartbeat(): Promise<string | undefined> {
    const { heartbeat: url, heartbeatProxy: proxy, heartbeatCaFile: caFile } = this.#settings;
    if (url === undefined) return undefined;
    const endpoint = { url, ...(proxy && { proxy }), ...(caFile && { caFile }) };
    const result = await this.#host.client.request(endpoint);
    return "reason" in result ? result.reason : undefined;
  }

  /** Why the cluster cannot alert. */
  #obstacle(observed: Observation | undefined): string | undefined {
    if (observed === undefined) return "the status of the fleet is not available";
    const orphan = this.#senders.orphans().find((key) => key !== HEARTBEAT);
    if (orphan !== undefined) return `no member with the receiver ${orphan} is up`;
    const down = this.receivers().find(({ error }) => error)?.name ?? observed.downReceivers[0];
    return down && `the receiver ${down} is down`;
  }
}
