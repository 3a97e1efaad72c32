/**
 * The notifier of a node. It reads the status while the node is a sender of a receiver, and calls the
 * heartbeat. A node without receivers sets no timer.
 * @module
 */
import type { Replication } from "../cluster/replication/replication.ts";
import type { PeerCalls } from "../cluster/transport/peer_calls.ts";
import type { Timers } from "../runtime/runtime.ts";
import type { ReceiverKind, ReceiverState } from "../status/silence_model.ts";
import { TimerSet } from "../runtime/timer_set.ts";
import type { AlertNews, Observation } from "./alert.ts";
import { Dispatcher, type DispatcherHost } from "./dispatcher.ts";
import { decodeLedger } from "./ledger.ts";
import type { Receiver } from "./receiver_settings.ts";
import { openMap, Senders, type UpMembers } from "./senders.ts";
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
  /** How long a change waits for others that go into the same notification. */
  readonly notifyWaitMs: number;
}

/** What a notifier needs of its node. */
export interface NotifierOptions extends Omit<DispatcherHost, "self" | "ledgers" | "turns"> {
  readonly members: UpMembers;
  readonly replication: Pick<Replication, "map" | "synced">;
  readonly calls: PeerCalls;
  /** Reads the status; undefined if there is none now. Never rejects. */
  readonly observe: () => Promise<Observation | undefined>;
  readonly timers: Timers;
}

/** The result of a test of one receiver. */
export interface ReceiverTest {
  readonly name: string;
  readonly kind: ReceiverKind | "heartbeat";
  /** Absent if it has accepted the test. */
  readonly error?: string;
}

/** Tells the receivers of one node. */
export class Notifier {
  readonly #options: NotifierOptions;
  readonly #host: DispatcherHost;
  readonly #senders: Senders;
  readonly #timers: TimerSet;
  readonly #startMs: number;
  #settings: NotifySettings = { notifyWaitMs: 0 };
  #dispatchers = new Map<string, Dispatcher>();
  #isRunning = false;
  #nextBeatMs = 0;
  /** Why the heartbeat was last not called, or failed. */
  #beatProblem: string | undefined;

  /** Opens the replicated maps. Raises `StoreError` and `WireError`. */
  constructor(options: NotifierOptions) {
    const { replication, members, calls, clock, timers } = options;
    this.#options = options;
    const ledgers = openMap(replication, "notify_ledgers", decodeLedger);
    const turns = new Turns({ calls, ledgers, clock, first: (key) => this.#senders.first(key) });
    this.#host = { ...options, self: members.self, ledgers, turns };
    this.#senders = new Senders(replication, members, clock);
    this.#timers = new TimerSet(timers);
    this.#startMs = clock.nowMs();
  }

  /** Starts with settings, or changes them. A receiver that keeps its name keeps its queue. */
  configure(settings: NotifySettings): void {
    this.#settings = settings;
    this.#dispatchers = new Map(
      settings.receivers?.map((receiver) => {
        const known = this.#dispatchers.get(receiver.name) ?? new Dispatcher(receiver, this.#host);
        known.receiver = receiver;
        return [receiver.name, known];
      }),
    );
    if (!this.#isRunning) this.#scheduleRound();
  }

  /** The receivers of this node. */
  receivers(): ReceiverState[] {
    return Array.from(this.#dispatchers.values(), ({ state }) => state);
  }

  /** Sends a test to each receiver and calls the heartbeat, or only the one with a name. */
  test(only?: string): Promise<ReceiverTest[]> {
    const { outlet, clock, self: sender } = this.#host;
    const { receivers = [], heartbeat } = this.#settings;
    const reason = "this is a test of gossipcheck; nothing is wrong";
    const alerts: AlertNews[] = [{
      kind: "check",
      schedule: "notify",
      check: "test",
      state: "firing",
      severity: "warning",
      count: 1,
      reasons: [{ reason, count: 1, nodes: [sender] }],
    }];
    const at = new Date(clock.wallMs()).toISOString();
    const text = `[TEST] ${sender}: ${reason}`;
    const trials = [
      ...receivers.map((receiver) => {
        const { name, kind } = receiver;
        const id = `test-${crypto.randomUUID()}`;
        const notification = { id, receiver: name, sender, at, text, alerts, test: true as const };
        return { name, kind, run: () => outlet.deliver(receiver, notification) };
      }),
      ...heartbeat
        ? [{ name: "heartbeat", kind: "heartbeat" as const, run: () => outlet.beat(heartbeat) }]
        : [],
    ];
    return Promise.all(
      trials.filter(({ name }) => name === (only ?? name)).map(async ({ name, kind, run }) => {
        const error = await run();
        return { name, kind, ...(error !== undefined && { error }) };
      }),
    );
  }

  /** Starts no further round. */
  close(): void {
    this.#timers.close();
  }

  #keys(): string[] {
    return [...this.#dispatchers.keys(), ...this.#settings.heartbeat ? [HEARTBEAT] : []];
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
    const sends = [...this.#dispatchers.keys()].some((name) => ranks.get(name) !== undefined);
    const observed = sends || beats ? await this.#options.observe() : undefined;
    if (this.#timers.closed) return;
    for (const [name, dispatcher] of this.#dispatchers) {
      const rank = ranks.get(name);
      if (rank === undefined) dispatcher.standDown();
      else if (observed) dispatcher.observe(observed, rank, this.#settings.notifyWaitMs);
      void dispatcher.flush();
    }
    if (beats) void this.#beat(observed);
  }

  async #beat(observed: Observation | undefined): Promise<void> {
    const { outlet, clock, log } = this.#host;
    const { heartbeat } = this.#settings;
    if (heartbeat === undefined) return;
    const obstacle = this.#obstacle(observed);
    if (obstacle === undefined) this.#nextBeatMs = clock.nowMs() + HEARTBEAT_MS - ROUND_MS / 2;
    const problem = obstacle ?? await outlet.beat(heartbeat);
    if (problem !== undefined && problem !== this.#beatProblem) {
      log.write("warn", "heartbeat_missed", `sent no heartbeat: ${problem}`);
    }
    this.#beatProblem = problem;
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
