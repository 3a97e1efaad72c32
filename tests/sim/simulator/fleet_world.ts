/**
 * Nodes of `Fleet` in virtual time, with one membership for all and runs that the test makes up.
 * @module
 */
import type { CheckResult, Outcome } from "../../../lib/model/check.ts";
import { Fleet } from "../../../lib/fleet/fleet.ts";
import type { FleetPeer } from "../../../lib/fleet/members.ts";
import { memoryRecords } from "../../../lib/journal/records.ts";
import type { OpenRecords } from "../../../lib/runtime/records.ts";
import { rendezvous } from "../../../lib/base/rendezvous.ts";
import type { FleetStatus } from "../../../lib/status/fleet_model.ts";
import type { ScheduleInfo } from "../../../lib/status/schedule_model.ts";
import { MemoryCalls } from "../../support/fakes/memory_calls.ts";
import { VirtualTime } from "../../support/fakes/virtual_time.ts";

const BASE: ScheduleInfo = {
  name: "base",
  version: { counter: 1, hash: "ab" },
  writer: "n0",
  timing: { type: "every", everyMs: 60_000 },
  target: {},
  brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [] },
  alertAfter: 2,
  checks: ["motd", "disk"]
    .map((name) => ({ name, type: "file_exists", severity: "critical", hasAction: true })),
  paused: false,
};

/** A cluster with the schedule `base`, whose checks are `motd` and `disk`. */
export class FleetWorld {
  readonly time = new VirtualTime({
    // No chain of promises between two timers of a fleet is longer.
    settle: async () => {
      for (let turn = 0; turn < 20; turn++) await undefined;
    },
  });
  readonly calls = new MemoryCalls(this.time);
  /** The members whose release has no calls. */
  readonly old = new Set<string>();
  schedules = [BASE];
  readonly #peers = new Map<string, FleetPeer>();
  readonly #nodes = new Map<string, { fleet: Fleet; power: { on: boolean } }>();
  readonly #disks = new Map<string, OpenRecords>();
  #serial = 0;

  /** Nodes `n0`, `n1`, … that have passed one run. */
  static async running(size: number): Promise<FleetWorld> {
    const world = new FleetWorld();
    for (let index = 0; index < size; index++) world.start(`n${index}`);
    for (const name of world.names) world.run(name);
    await world.time.pass(1_000);
    return world;
  }

  get names(): string[] {
    return [...this.#peers.keys()];
  }

  get up(): string[] {
    return this.names.filter((name) => this.#peers.get(name)!.state === "alive");
  }

  get collectors(): string[] {
    return rendezvous("collectors", this.up, 3);
  }

  /** The members that are up and no collectors. */
  get others(): string[] {
    return this.up.filter((name) => !this.collectors.includes(name));
  }

  fleet(name: string): Fleet {
    return this.#nodes.get(name)!.fleet;
  }

  recordsOf(name: string): OpenRecords {
    if (!this.#disks.has(name)) this.#disks.set(name, memoryRecords());
    return this.#disks.get(name)!;
  }

  /** Adds a member that runs no node. */
  list(name: string): FleetPeer {
    const session = `session-${this.#serial++}`;
    const peer = { name, state: "alive", tags: new Map(), runsGossipcheck: true, session } as const;
    this.#peers.set(name, peer);
    return peer;
  }

  /** Starts a new session of a node, on its disk. */
  start(name: string): void {
    const self = this.list(name);
    const power = { on: true };
    const calls = this.calls.of(name);
    const fleet = new Fleet({
      peers: {
        self,
        peers: () => [...this.#peers.values()].filter((peer) => peer.name !== name),
        peer: (other) => this.#peers.get(other),
      },
      self: () => self,
      unjoinedPeers: () => [],
      schedules: { list: () => this.schedules, applies: () => true, overdueAfterMs: () => 130_000 },
      calls: { ...calls, supports: (other) => !this.old.has(other) },
      records: this.recordsOf(name),
      clock: this.time,
      timers: { after: (ms, callback) => this.time.after(ms, () => power.on && callback()) },
      random: {
        next: () => this.#serial++ * 0.618 % 1,
        bytes: (length) => new Uint8Array(length),
      },
    });
    this.#nodes.set(name, { fleet, power });
    this.#tell(name);
  }

  /** Ends a node at once; all others know it. */
  down(name: string, state: "dead" | "left"): void {
    this.#nodes.get(name)!.power.on = false;
    this.calls.of(name);
    this.#peers.set(name, { ...this.#peers.get(name)!, state });
    this.#tell(name);
  }

  /** Ends a run on a node; the checks that are not named pass. */
  run(name: string, outcomes: Readonly<Record<string, Outcome["status"]>> = {}): void {
    const fleet = this.fleet(name);
    const all: Record<string, Outcome["status"]> = { motd: "pass", disk: "pass", ...outcomes };
    const schedule = BASE.name;
    const results = Object.entries(all).map(([check, status]): CheckResult => {
      const outcome = status === "pass" ? { status } : { status, reason: "broken" };
      if (status !== "repaired") return { check, outcome, durationMs: 1 };
      const end = { type: "exited", code: 0 } as const;
      const action = { end, output: "mended\n", droppedBytes: 0, durationMs: 1 };
      const result = { check, outcome, durationMs: 1, action };
      fleet.notice({ type: "repair_ended", schedule, check, result });
      return result;
    });
    const run = { version: BASE.version, atMs: Math.floor(this.time.wallMs()), durationMs: 1 };
    fleet.notice({ type: "schedule_ran", schedule, ...run, results, held: [] });
  }

  status(at: string): Promise<FleetStatus> {
    return this.finish(this.fleet(at).status());
  }

  /** Passes time until a promise has settled. */
  async finish<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = () => isSettled = true;
    promise.then(settled, settled);
    while (!isSettled) await this.time.pass(Math.min(this.time.nextInMs ?? 0, 1_000));
    return promise;
  }

  #tell(changed: string): void {
    for (const { fleet, power } of this.#nodes.values()) if (power.on) fleet.memberChanged(changed);
  }
}
