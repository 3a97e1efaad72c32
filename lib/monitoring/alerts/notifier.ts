/**
 * The notifier of a node. While the node is a sender for a receiver, it reads the status and sends
 * notifications. It also calls the heartbeat URL.
 *
 * Invariants:
 * - There is no message queue. What is due is computed in each round from the status and the notification
 *   log, so a crash loses nothing.
 * - Delivery is at least once: when in doubt, a sender prefers a duplicate to a lost notification.
 * - An incident is closed only when its end is proven (`observe/proofs.ts`), and never because data is
 *   missing.
 * - Each receiver has at most three senders, and other nodes do not read the status for it. During a
 *   partition, each side may have its own three. A node without receivers or a heartbeat sets no timer.
 * - Reasons lose their private spans, and so whatever they quote from managed files. Only a receiver with
 *   `error_line` gets a line of a failed service's output.
 * - The heartbeat is not called while the cluster cannot alert, for example because a receiver is down.
 * @module
 */
import { truncateUtf8 } from "../../base/utf8.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { StartPhase } from "../../model/start_phase.ts";
import type { TargetedMember } from "../../model/target.ts";
import type {
  ScheduleInfo,
  ScheduleView,
  UnmatchedAlerts,
} from "../../model/views/schedule_model.ts";
import {
  describeUnmatched,
  RECEIVER_TEST_MAX_MS,
  type ReceiverKind,
  receiverProblems,
  type ReceiverState,
} from "../../model/views/receiver_model.ts";
import type { Host } from "../../base/platform/host.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import type { Lag } from "../../base/platform/lag.ts";
import type { OpenRecords } from "../../base/platform/records.ts";
import type { ChannelHost } from "./send/channel.ts";
import { explainIdleMatch, findUnmatched } from "./select/coverage.ts";
import { Dispatcher } from "./send/dispatcher.ts";
import { Isolation } from "./observe/isolation.ts";
import { decodeLog } from "./log/log_codec.ts";
import { NOTIFY_LEDGERS, NOTIFY_LOGS } from "./log/collections.ts";
import { selectIncidents } from "./select/match.ts";
import { decodeVersion, ReceiverVersions } from "./select/versions.ts";
import { EMPTY_LOG } from "./log/notification_log.ts";
import type { Observation } from "./observe/observation.ts";
import { decodeLedger } from "./log/old_ledger.ts";
import { type ClusterName, composeTest } from "./text/notification.ts";
import {
  type ObservedFleet,
  Observer,
  type ObserverOptions,
  type ObserverSettings,
} from "./observe/observer.ts";
import { type Receiver, warnOfPort } from "./receiver_settings.ts";
import { ERROR_MAX_BYTES } from "./receivers/attempt.ts";
import { receiverClient } from "./receivers/deliver.ts";
import { openMap } from "../../gossip/replication/open_map.ts";
import { Senders, type UpMembers } from "./send/senders.ts";
import { EXCHANGE_DELTA, EXCHANGE_LOG } from "./log/shared_log.ts";
import { Turns } from "./send/turns.ts";

/** Time between two readings of the status. */
export const ROUND_MS = 2_000;
/** If the work of a round is slow, the next one waits this many times as long, up to `maxMs`. */
const SLOW_ROUNDS = { factor: 6, maxMs: 8_000 };
/** Time between two calls of the heartbeat. */
export const HEARTBEAT_MS = 60_000;
/** For how long a sender skips its rounds after a freeze. */
const REST_MS = 10_000;
/** Further freezes do not extend a rest, so that a sender that keeps freezing still sends. */
const REST_FREEZES_MAX = 2;
/** The heartbeat in the lists of senders; no receiver can have this name. */
const HEARTBEAT = "/heartbeat";

/** The settings of a notifier. */
export interface NotifySettings extends ObserverSettings {
  readonly receivers?: readonly Receiver[];
  /** A URL. */
  readonly heartbeat?: string;
  /** The URL of an HTTP proxy. */
  readonly heartbeatProxy?: string;
  readonly heartbeatCaFile?: string;
  /** How long a change waits, so that other changes can be sent in the same notification. */
  readonly notifyWaitMs: number;
}

/** What a notifier needs of its node. */
export interface NotifierOptions extends Runtime, ObserverOptions {
  readonly members: UpMembers & {
    readonly healthScore: () => number;
    /** This node and the other members, in any state. */
    readonly all: () => readonly TargetedMember[];
  };
  readonly schedules: Pick<ScheduleView, "list" | "applies">;
  readonly cluster: ClusterName;
  readonly replication: Pick<Replication, "map">;
  readonly startPhase: StartPhase;
  readonly calls: PeerCalls;
  readonly lag: Pick<Lag, "lastFreezeEndMs" | "suspendClock">;
  readonly host: Host;
  readonly records: OpenRecords;
  /** The names of the receivers of `gcheck notify set`, whether or not this node has them. */
  readonly listSharedNames: () => readonly string[];
  readonly fleet: ObservedFleet & { setReceivers(receivers: readonly ReceiverState[]): void };
}

/** The result of a test of one receiver. */
export interface ReceiverTest {
  readonly name: string;
  /** `unknown` if no member that has the receiver has answered. */
  readonly kind: ReceiverKind | "heartbeat" | "unknown";
  /** Absent if it has accepted the test. */
  readonly error?: string;
}

/** Sends notifications to the receivers of one node. */
export class Notifier {
  readonly #options: NotifierOptions;
  readonly #host: ChannelHost;
  readonly #senders: Senders;
  readonly #versions: ReceiverVersions;
  /** By receiver: the last observation, and the part of it that the receiver gets. */
  readonly #selected = new WeakMap<Receiver, readonly [Observation, Observation]>();
  readonly #observer: Observer;
  readonly #stopping = new AbortController();
  readonly #timers: TimerSet;
  #settings: NotifySettings = { notifyWaitMs: 0, alertLeftAfterMs: 0 };
  #channels = new Map<string, Dispatcher>();
  /** By receiver: as `differs` in its state. */
  readonly #differences = new Map<string, string | undefined>();
  /** By receiver: why its match selects nothing. */
  #idle = new Map<string, string>();
  /** The observation for which `#idle` was found. */
  #reviewed: Observation | undefined;
  #isRunning = false;
  /** For how long the last round has blocked the event loop. */
  #workMs = 0;
  /** The end of the last freeze that a round has noticed. */
  #freezeEndMs = -Infinity;
  #restUntilMs = -Infinity;
  /** The number of freezes since the last round that was not skipped. */
  #freezes = 0;
  #nextBeatMs = 0;
  /** Why the heartbeat was last not called, or failed. */
  #beatProblem: string | undefined;

  /** Opens the replicated maps. Raises `StoreError` and `WireError`. */
  constructor(options: NotifierOptions) {
    const { replication, members, calls, clock, timers, host, fleet, records } = options;
    this.#options = options;
    const ledgers = openMap(replication, NOTIFY_LEDGERS, decodeLedger);
    const turns = new Turns({ calls, clock, first: (key) => this.#senders.first(key) });
    this.#senders = new Senders(replication, members, clock);
    const stored = records("notify.logs");
    this.#versions = new ReceiverVersions({
      self: members.self,
      published: openMap(replication, "notify_matches", decodeVersion),
      stored,
      isMember: (name) => members.member(name) !== undefined,
    });
    this.#timers = new TimerSet(timers);
    const client = receiverClient(
      host,
      timers,
      this.#stopping.signal,
      () => calls.isSlow(members.self),
    );
    const isolation = new Isolation({ ...members, calls, client, clock });
    this.#observer = new Observer(options, isolation);
    this.#host = {
      ...options,
      self: members.self,
      stored,
      published: openMap(replication, NOTIFY_LOGS, decodeLog),
      otherSenders: (receiver, which) => this.#senders.others(receiver, which),
      ledgers,
      turns,
      isolation,
      timers: this.#timers,
      client,
      sharesServer: ({ name, url }) =>
        this.#settings.receivers!.some((it) => it.name !== name && "url" in it && it.url === url),
      onChange: () => fleet.setReceivers(this.#withProblems()),
    };
    calls.serve(
      EXCHANGE_LOG,
      ({ receiver, log }) => this.#channels.get(receiver)?.exchangeLog(log) ?? EMPTY_LOG,
    );
    calls.serve(
      EXCHANGE_DELTA,
      ({ receiver, delta }, from) => this.#channels.get(receiver)?.exchangeDelta(delta, from),
    );
  }

  /** Starts with settings, or changes them. A receiver that keeps its name keeps its log. */
  configure(settings: NotifySettings): void {
    this.#settings = settings;
    const hadProblem = this.#withProblems().length > 0;
    this.#reviewMatches(undefined);
    this.#channels = new Map(settings.receivers?.map((each) => [each.name, this.#channel(each)]));
    this.#differences.clear();
    if (this.#channels.size > 0) this.#observer.prepare();
    if (hadProblem) this.#host.onChange();
    if (!this.#isRunning) this.#scheduleRound();
  }

  /** By receiver of the cluster: its senders that are up, or all that are not forgotten. */
  listSenders({ withLost = false } = {}): Map<string, readonly string[]> {
    const names = this.#senders.all().filter((name) => name !== HEARTBEAT);
    return new Map(
      names.map((
        name,
      ) => [name, withLost ? this.#senders.listKnown(name) : this.#senders.listUp(name)]),
    );
  }

  /** The receivers of `gcheck notify set` that this node lacks, and that have no sender, not even a failed one. */
  listWithoutSenders(): string[] {
    return this.#options.listSharedNames().filter((name) =>
      !this.#channels.has(name) && this.#senders.listKnown(name).length === 0
    );
  }

  /** The receivers of this node. */
  receivers(): ReceiverState[] {
    return Array.from(this.#channels, ([name, { state }]) => {
      const idle = this.#idle.get(name);
      const differs = this.#differences.get(name);
      return { ...state, ...(idle && { idle }), ...(differs && { differs }) };
    });
  }

  /** The parts of a schedule that no receiver of the cluster matches. */
  findUnmatched(info: ScheduleInfo): UnmatchedAlerts {
    const names = new Set([...this.#senders.all(), ...this.#channels.keys()]);
    const matches = [...names].filter((name) => name !== HEARTBEAT).map((name) => {
      const own = this.#channels.get(name);
      return (own ? own.receiver.match : this.#versions.read(name)) ?? {};
    });
    if (matches.length === 0) return { lacksReceiver: true };
    return findUnmatched(info, matches, (name) => this.#listMembers(name));
  }

  /** Warnings about this node's mail ports and idle matches, and about checks that no receiver matches. */
  listWarnings(): string[] {
    const schedules = this.#options.schedules.list();
    return [
      ...this.#settings.receivers?.flatMap(warnOfPort) ?? [],
      ...[...this.#findIdle(schedules)].flatMap(([name, idle]) => receiverProblems({ name, idle })),
      ...schedules.flatMap((info) => describeUnmatched({ ...info, ...this.findUnmatched(info) })),
    ];
  }

  /** Sends a test to each receiver and calls the heartbeat, or only the one with a name. */
  test(only?: string): Promise<ReceiverTest[]> {
    const { client, clock, cluster, self: sender } = this.#host;
    const trials = [
      ...Array.from(this.#channels.values(), (channel) => {
        const { receiver } = channel;
        const run = async () => {
          const envelope = { cluster, receiver, sender, wallMs: clock.wallMs() };
          const notification = composeTest(envelope, this.#settings.httpUrl);
          const failure = await client.deliver(receiver, notification);
          if (failure === undefined) channel.tested();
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
        const error = await this.#limitTest(run());
        return { name, kind, ...(error !== undefined && { error }) };
      }),
    );
  }

  /** Starts no further round, and ends the attempts that are under way; another node takes over. */
  close(): void {
    this.#timers.close();
    this.#stopping.abort();
    this.#observer.close();
    for (const channel of this.#channels.values()) channel.close();
  }

  /** Resolves with the error of a test, in time for the client to report the other receivers. */
  #limitTest(test: Promise<string | undefined>): Promise<string | undefined> {
    const { promise: late, resolve } = Promise.withResolvers<string>();
    const error = `no result within ${RECEIVER_TEST_MAX_MS / 1_000} s`;
    const cancel = this.#timers.after(RECEIVER_TEST_MAX_MS, () => resolve(error));
    return Promise.race([test, late]).finally(cancel);
  }

  #withProblems(): ReceiverState[] {
    return this.receivers().filter((each) => receiverProblems(each).length > 0);
  }

  #listMembers(schedule: string): TargetedMember[] {
    const { members, schedules } = this.#options;
    return members.all().filter((member) => schedules.applies(schedule, member));
  }

  /** By each receiver of this node whose match selects nothing: why. */
  #findIdle(schedules: readonly ScheduleInfo[]): Map<string, string> {
    return new Map(
      this.#channels.values().flatMap(({ receiver: { name, match } }) => {
        const idle = match && explainIdleMatch(match, schedules, (each) => this.#listMembers(each));
        return idle ? [[name, truncateUtf8(idle, ERROR_MAX_BYTES).text]] : [];
      }),
    );
  }

  /**
   * Updates the list of idle receivers. Only senders report them, so that the warning does not appear on
   * every member.
   */
  #reviewMatches(observed: Observation | undefined): void {
    if (observed === this.#reviewed) return;
    this.#reviewed = observed;
    const before = JSON.stringify([...this.#idle]);
    this.#idle = this.#findIdle(observed?.status.schedules ?? []);
    if (JSON.stringify([...this.#idle]) !== before) this.#host.onChange();
  }

  #channel(receiver: Receiver): Dispatcher {
    const known = this.#channels.get(receiver.name);
    known?.configure(receiver);
    return known ?? new Dispatcher(receiver, this.#host);
  }

  #keys(): string[] {
    return [...this.#channels.keys(), ...this.#settings.heartbeat ? [HEARTBEAT] : []];
  }

  #scheduleRound(): void {
    this.#isRunning = this.#keys().length > 0 || this.#senders.own().length > 0;
    if (!this.#isRunning) return;
    const slowMs = Math.min(SLOW_ROUNDS.maxMs, SLOW_ROUNDS.factor * this.#workMs);
    this.#workMs = 0;
    this.#timers.after(Math.max(ROUND_MS, slowMs), async () => {
      await this.#options.startPhase.waitBriefly();
      if (this.#timers.closed) return;
      await this.#round();
      this.#scheduleRound();
    });
  }

  async #round(): Promise<void> {
    const keys = this.#keys();
    for (const key of this.#senders.own().filter((key) => !keys.includes(key))) {
      this.#senders.release(key);
      this.#versions.withdraw(key);
    }
    const ranks = new Map(keys.map((key) => [key, this.#senders.claim(key)]));
    const beats = ranks.get(HEARTBEAT) === 0 && this.#host.clock.nowMs() >= this.#nextBeatMs;
    const sends = this.#channels.keys().some((name) => ranks.get(name) !== undefined);
    const observed = sends || beats ? await this.#observer.observe(this.#settings) : undefined;
    if (this.#timers.closed) return;
    if (this.#mustRest()) return this.#channels.forEach((channel) => channel.catchUp());
    this.#reviewMatches(sends ? observed : undefined);
    const isCurrent = this.#options.startPhase.hasMajority;
    const startMs = this.#host.clock.nowMs();
    for (const own of this.#settings.receivers ?? []) {
      const channel = this.#channels.get(own.name)!;
      const rank = ranks.get(own.name);
      const receiver = this.#agree(own, rank);
      channel.configure(receiver);
      channel.health.expire();
      const observation = observed && this.#select(observed, receiver);
      const senders = [this.#host.self, ...this.#senders.others(own.name)];
      const isSlow = senders.some((name) => this.#options.calls.isSlow(name));
      channel.round({ observation, rank, waitMs: this.#settings.notifyWaitMs, isCurrent, isSlow });
    }
    this.#workMs = this.#host.clock.nowMs() - startMs;
    if (beats) void this.#beat(observed);
  }

  /**
   * Whether to skip this round. After a freeze, the status and the log are old: this node's own runs look
   * overdue, and other senders may have sent its pending messages.
   */
  #mustRest(): boolean {
    const { lag } = this.#options;
    const freezeEndMs = lag.lastFreezeEndMs();
    if (freezeEndMs > this.#freezeEndMs && this.#freezes < REST_FREEZES_MAX) {
      this.#freezes++;
      this.#restUntilMs = freezeEndMs + REST_MS;
    }
    this.#freezeEndMs = freezeEndMs;
    if (lag.suspendClock.nowMs() < this.#restUntilMs) return true;
    this.#freezes = 0;
    return false;
  }

  /** A receiver with the settings that its senders have agreed on. */
  #agree(own: Receiver, rank: number | undefined): Receiver {
    this.#versions.offer(own, rank);
    const agreed = rank === undefined ? undefined : this.#versions.agree(own);
    if (agreed?.differs !== this.#differences.get(own.name)) {
      this.#differences.set(own.name, agreed?.differs);
      this.#host.onChange();
    }
    return agreed?.receiver ?? own;
  }

  /** The part of an observation that a receiver gets. The result is cached until the observation changes. */
  #select(observed: Observation, receiver: Receiver): Observation {
    const [of, known] = this.#selected.get(receiver) ?? [];
    if (of === observed) return known!;
    const { members } = this.#options;
    const selected = selectIncidents(observed, receiver, (name) => members.member(name));
    this.#selected.set(receiver, [observed, selected]);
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
    const orphan = this.#senders.orphans().find((key) => key !== HEARTBEAT) ??
      this.listWithoutSenders()[0];
    if (orphan !== undefined) return `no member with the receiver ${orphan} is up`;
    const down = this.receivers().find(({ error }) => error)?.name ?? observed.downReceivers[0];
    return down && `the receiver ${down} is down`;
  }
}
