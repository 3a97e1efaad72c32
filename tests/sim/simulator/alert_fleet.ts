/**
 * Notifiers with real replication in virtual time, over a status that the test sets.
 * @module
 */
import { Replication } from "../../../lib/cluster/replication/replication.ts";
import { memoryRecords } from "../../../lib/journal/records.ts";
import type { Notification } from "../../../lib/notify/alert.ts";
import { Notifier } from "../../../lib/notify/notifier.ts";
import { observe } from "../../../lib/notify/observation.ts";
import { parseReceivers } from "../../../lib/notify/receiver_settings.ts";
import { Silences } from "../../../lib/notify/silences.ts";
import type { Timers } from "../../../lib/runtime/runtime.ts";
import type { CheckState, FleetStatus, MemberStatus } from "../../../lib/status/fleet_model.ts";
import type { ScheduleInfo } from "../../../lib/status/schedule_model.ts";
import { TimerSet } from "../../../lib/runtime/timer_set.ts";
import { MemoryCalls } from "../../support/fakes/memory_calls.ts";
import { VirtualTime } from "../../support/fakes/virtual_time.ts";
import { SeededRandom } from "./time.ts";

const VERSION = { counter: 1, hash: "a" };

/** Virtual time in which promises settle without a turn of the event loop, which takes 1 ms. */
class QuickTime extends VirtualTime {
  #due: { atMs: number; callback: (() => void) | undefined }[] = [];
  #nowMs = 0;

  override nowMs(): number {
    return this.#nowMs;
  }

  override wallMs(): number {
    return Date.UTC(2025, 0, 1) + this.#nowMs;
  }

  override after(delayMs: number, callback: () => void): () => void {
    const due = { atMs: this.#nowMs + delayMs, callback: callback as (() => void) | undefined };
    this.#due.splice(this.#due.findLastIndex(({ atMs }) => atMs <= due.atMs) + 1, 0, due);
    return () => due.callback = undefined;
  }

  override async pass(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    while ((this.#due[0]?.atMs ?? Infinity) <= untilMs) {
      const { atMs, callback } = this.#due.shift()!;
      if (callback === undefined) continue;
      this.#nowMs = atMs;
      callback();
      for (let turn = 0; turn < 30; turn++) await undefined;
    }
    this.#nowMs = untilMs;
  }
}

/** Options of `AlertFleet`. */
export interface AlertFleetOptions {
  /** Nodes that run a notifier: `n0`, `n1`, … */
  readonly nodes?: number;
  /** Members of the status: `web-0`, `web-1`, … */
  readonly members?: number;
  readonly receiver?: object;
  readonly seed?: number;
}

/** Nodes that share the receiver `ops`, and members that run the schedule `base`. */
export class AlertFleet {
  readonly time = new QuickTime();
  readonly calls = new MemoryCalls(this.time);
  readonly random: SeededRandom;
  readonly nodes = new Map<
    string,
    { notifier: Notifier; silences: Silences; replication: Replication; stop(): void }
  >();
  readonly names: string[];
  readonly members: MemberStatus[];
  readonly #records = new Map<string, ReturnType<typeof memoryRecords>>();
  readonly #receiver: object;
  /** What the receiver has accepted. */
  readonly received: (Notification & { atMs: number })[] = [];
  /** The nodes that have called the heartbeat. */
  readonly beats: string[] = [];
  /** The nodes that have read the status. */
  readonly readers = new Set<string>();
  /** Nodes that are cut off from all others. */
  readonly apart = new Set<string>();
  loss = 0;
  receiverIsDown = false;
  hasCollector = true;
  schedule: ScheduleInfo = {
    name: "base",
    version: VERSION,
    writer: "n0",
    timing: { type: "every", everyMs: 60_000 },
    target: {},
    brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [] },
    alertAfter: 2,
    paused: false,
    checks: Array.from({ length: 600 }, (_, index) => ({
      name: `c${index}`,
      type: "file",
      severity: "critical",
      hasAction: true,
    })),
  };

  constructor({ nodes = 3, members = 5, receiver = {}, seed = 1 }: AlertFleetOptions = {}) {
    this.random = new SeededRandom(seed);
    this.#receiver = receiver;
    this.names = Array.from({ length: nodes }, (_, index) => `n${index}`);
    this.members = Array.from({ length: members }, (_, index) => ({
      name: `web-${index}`,
      state: "alive",
      tags: {},
      standing: "ok",
      stale: false,
      schedules: ["base"],
      runs: [runWith([])],
      overdue: [],
      waiting: [],
      repairing: [],
      repairs: [],
      receivers: [],
    }));
    this.calls.delivers = (from, to) => this.#reaches(from, to) && this.random.next() >= this.loss;
    for (const name of this.names) this.start(name);
  }

  /** The texts that the receiver has accepted since the last call. */
  take(): string[] {
    return this.received.splice(0).map(({ text }) => text);
  }

  /** Changes a member. */
  set(index: number, changes: Partial<MemberStatus>): void {
    this.members[index] = { ...this.members[index]!, ...changes };
  }

  /** Sets the checks that do not pass on a member. */
  fail(index: number, ...checks: CheckState[]): void {
    this.set(index, { runs: [runWith(checks)] });
  }

  /** Starts a node with the state that it had; its wall clock is off by `skewMs`. */
  start(self: string, skewMs = 0): void {
    const { time, random } = this;
    const records = this.#records.get(self) ?? memoryRecords();
    this.#records.set(self, records);
    const timers = new TimerSet(time);
    const clock = { nowMs: () => time.nowMs(), wallMs: () => time.wallMs() + skewMs };
    const up = () => this.names.filter((name) => name !== self && this.#reaches(self, name));
    const common = { timers: timers as Timers, random, log: { write() {} } };
    const calls = this.calls.of(self);
    const replication = new Replication({ ...common, self, alive: up, records, calls });
    const silences = new Silences(replication, clock, common.log);
    const notifier = new Notifier({
      ...common,
      clock,
      replication,
      calls,
      members: { self, up, isUp: (name) => name === self || this.#reaches(self, name) },
      observe: () => {
        this.readers.add(self);
        return Promise.resolve(observe(this.#status(), silences.list()));
      },
      onChange() {},
      outlet: {
        // A node that is killed in the 50 ms of the answer has sent, and records nothing.
        deliver: (_, notification) => {
          const isDown = this.receiverIsDown || timers.closed;
          if (!isDown) this.received.push({ ...notification, atMs: time.nowMs() });
          return new Promise((resolve) =>
            timers.after(50, () => resolve(isDown ? "down" : undefined))
          );
        },
        beat: () => Promise.resolve(void this.beats.push(self)),
      },
    });
    const receivers = parseReceivers(
      JSON.stringify([{ name: "ops", command: ":", ...this.#receiver }]),
    );
    notifier.configure({ receivers, heartbeat: "http://127.0.0.1/", notifyWaitMs: 10_000 });
    this.nodes.set(self, { notifier, silences, replication, stop: () => timers.close() });
  }

  /** Ends a node at once. */
  kill(name: string): void {
    this.nodes.get(name)?.stop();
    this.nodes.delete(name);
  }

  #reaches(from: string, to: string): boolean {
    return this.nodes.has(from) && this.nodes.has(to) &&
      this.apart.has(from) === this.apart.has(to);
  }

  #status(): FleetStatus {
    const collectors = this.hasCollector ? ["n0"] : [];
    return { members: this.members, schedules: [this.schedule], collectors };
  }
}

/** A check that has failed twice in a row. */
export function failing(name: string, changes: Partial<CheckState> = {}): CheckState {
  return {
    result: { check: name, outcome: { status: "fail", reason: "it is missing" }, durationMs: 1 },
    sinceMs: 0,
    runs: 2,
    recent: 3,
    flapping: false,
    repairs: 0,
    failedRepairs: 0,
    ...changes,
  };
}

function runWith(checks: readonly CheckState[]): MemberStatus["runs"][number] {
  const counts = { pass: 0, warning: 0, fail: checks.length, error: 0, skipped: 0, repaired: 0 };
  return { schedule: "base", version: VERSION, atMs: 0, durationMs: 1, counts, checks };
}
