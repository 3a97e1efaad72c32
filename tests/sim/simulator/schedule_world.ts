/**
 * Nodes with the shipped replication, schedules and runner, in virtual time. Calls between them are
 * lost, delayed and repeated; clocks are wrong and drift; a crash loses all that was not durable.
 * @module
 */
import type { Check } from "../../../lib/model/check.ts";
import { Replication } from "../../../lib/cluster/replication/replication.ts";
import { StoreError } from "../../../lib/base/errors.ts";
import type { ShellOptions, ShellResult } from "../../../lib/runtime/host.ts";
import { memoryRecords } from "../../../lib/journal/records.ts";
import type { CallResult, Method, PeerCalls } from "../../../lib/cluster/transport/peer_calls.ts";
import { type Codec, decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import type { OpenRecords } from "../../../lib/runtime/records.ts";
import { Runner } from "../../../lib/run/runner.ts";
import type { Timers } from "../../../lib/runtime/runtime.ts";
import {
  controlOf,
  CONTROLS,
  type ControlStep,
  controlValue,
  type Definition,
  DEFINITIONS,
  encodeDefinition,
} from "../../../lib/schedules/definition.ts";
import { Schedules } from "../../../lib/schedules/schedules.ts";
import type { Brakes, ScheduleEvent, ScheduleRan } from "../../../lib/status/schedule_model.ts";
import { FakeHost } from "../../support/fakes/fake_host.ts";
import { Schedule, SeededRandom } from "./time.ts";

/** The file that `CHECK` wants. */
export const FILE = "/etc/motd";
/** Its action `fix` creates the file; any other command does nothing. */
export const CHECK: Check = {
  name: "motd",
  type: "file_exists",
  fields: { path: FILE },
  action: "fix",
  actionTimeoutMs: 30_000,
  recheckMs: 100,
  timeoutMs: 1_000,
};
/** The wall time at the start of a world: a Wednesday, 00:00 UTC. */
export const START_MS = Date.UTC(2025, 0, 1);

/** Changes to a schedule that runs `CHECK` every ten seconds on all members. */
export type Changes = Partial<Omit<Definition, "brakes">> & { readonly brakes?: Partial<Brakes> };

/** One action on one machine. */
export interface Action {
  readonly node: string;
  readonly startMs: number;
  running: boolean;
}

/** A cluster. */
export class ScheduleWorld {
  readonly time = new Schedule();
  readonly random: SeededRandom;
  readonly nodes: ScheduleNode[] = [];
  readonly names: string[] = [];
  readonly byName = new Map<string, ScheduleNode>();
  /** All actions that were started, in their order. */
  readonly actions: Action[] = [];
  /** The most nodes on which actions ran at once. */
  mostAtOnce = 0;
  actionMs = () => 1_000;
  /** The share of messages that are lost, and of requests that arrive twice. */
  loss = 0;
  latencyMs = () => 2;
  readonly sent = { messages: 0, bytes: 0 };

  constructor(size: number, seed = 1) {
    this.random = new SeededRandom(seed);
    for (let index = 0; index < size; index++) this.join();
  }

  /** Starts another node. */
  join(): ScheduleNode {
    const node = new ScheduleNode(this, `n${this.nodes.length}`);
    this.nodes.push(node);
    this.names.push(node.name);
    this.byName.set(node.name, node);
    node.start();
    return node;
  }

  pass(ms: number): Promise<void> {
    return this.time.passSettled(ms);
  }

  /** Carries a message through its codec, unless it is lost. */
  send<T>(
    [from, to]: readonly [ScheduleNode, ScheduleNode],
    codec: Codec<T>,
    value: T,
    deliver: (value: T) => void,
  ): void {
    const bytes = encodeMessage(codec, value);
    this.sent.messages++;
    this.sent.bytes += bytes.length;
    if (from.side !== to.side || this.random.chance(this.loss)) return;
    this.time.after(
      this.latencyMs(),
      () => deliver(decodeMessage(bytes, { codec, what: "a call" })),
    );
  }
}

class Machine extends FakeHost {
  readonly #world: ScheduleWorld;
  readonly #name: string;

  constructor(world: ScheduleWorld, name: string) {
    super();
    this.#world = world;
    this.#name = name;
  }

  /** An action outlives a crash of its daemon. */
  override runShell(command: string, { timeoutMs }: ShellOptions): Promise<ShellResult> {
    const world = this.#world;
    const action = { node: this.#name, startMs: world.time.nowMs, running: true };
    world.actions.push(action);
    const nodes = new Set(world.actions.filter(({ running }) => running).map(({ node }) => node));
    world.mostAtOnce = Math.max(world.mostAtOnce, nodes.size);
    return new Promise((resolve) =>
      world.time.after(Math.min(timeoutMs, world.actionMs()), () => {
        if (!action.running) return;
        action.running = false;
        if (command === "fix") this.files.set(FILE, "");
        resolve({ end: { type: "exited", code: 0 }, output: "", droppedBytes: 0 });
      })
    );
  }
}

interface Session {
  readonly replication: Replication;
  readonly schedules: Schedules;
  readonly handlers: Map<string, (request: never, from: string) => unknown>;
  readonly life: { ended: boolean };
}

/** One node, through its restarts. */
export class ScheduleNode {
  readonly name: string;
  readonly machine: FakeHost;
  readonly tags = new Map<string, string>();
  /** What it has published. */
  readonly events: ScheduleEvent[] = [];
  /** Messages pass only between nodes on the same side. */
  side = 0;
  /** The members that it takes for failed, rightly or not. */
  readonly distrusted = new Set<string>();
  wallOffsetMs = 0;
  /** The speed of its clock and its timers. */
  rate = 1;
  isSilenced = false;
  isDiskFull = false;
  session: Session | undefined;
  readonly #world: ScheduleWorld;
  readonly #disk = memoryRecords();
  readonly #collections = new Set<string>();

  constructor(world: ScheduleWorld, name: string) {
    this.#world = world;
    this.name = name;
    this.machine = new Machine(world, name);
    this.machine.files.set(FILE, "");
  }

  get runs(): ScheduleRan[] {
    return this.events.filter((event) => event.type === "schedule_ran");
  }

  /** Why the last run held its repair. */
  get held(): string | undefined {
    return this.runs.at(-1)?.held[0]?.why;
  }

  /** The number and the bytes of its durable records. */
  get stored(): { records: number; bytes: number } {
    const all = [...this.#collections].flatMap((name) => this.#disk(name).list());
    return { records: all.length, bytes: all.reduce((sum, [, value]) => sum + value.length, 0) };
  }

  /** Makes `CHECK` fail. */
  break(): void {
    this.machine.files.delete(FILE);
  }

  crash(): void {
    if (this.session) this.session.life.ended = true;
    this.session = undefined;
  }

  /** Starts a new session; a running one crashes. */
  start(): void {
    this.crash();
    const { time, random, nodes, names, actions } = this.#world;
    const index = nodes.indexOf(this);
    const life = { ended: false };
    const startMs = time.nowMs;
    const clock = {
      nowMs: () => (time.nowMs - startMs) * this.rate,
      wallMs: () => START_MS + time.nowMs * this.rate + this.wallOffsetMs,
    };
    // A delay below the precision of the clock would not advance it.
    const timers: Timers = {
      after: (delayMs, callback) =>
        time.after(Math.max(delayMs / this.rate, 1e-6), () => life.ended || callback()),
    };
    const handlers: Session["handlers"] = new Map();
    const calls = this.#calls(handlers, timers, life);
    const records = this.#records(timers, life);
    const shared = { calls, records, timers, clock, random, log: { write() {} } };
    // Without a filter if possible: 10,000 nodes read all members in each round.
    const up = () =>
      this.distrusted.size === 0 ? nodes : nodes.filter(({ name }) => !this.distrusted.has(name));
    const alive = () => {
      const others = names.toSpliced(index, 1);
      return this.distrusted.size === 0
        ? others
        : others.filter((name) => !this.distrusted.has(name));
    };
    const replication = new Replication({ ...shared, self: this.name, alive });
    const host: FakeHost = Object.assign(Object.create(this.machine), {
      runShell: async (command: string, options: ShellOptions) => {
        const result = await this.machine.runShell(command, options);
        return life.ended ? new Promise(() => {}) : result;
      },
    });
    const schedules = new Schedules({
      ...shared,
      replication,
      members: {
        self: () => this,
        up,
        isUp: (name) => !this.distrusted.has(name),
        isAlone: () => nodes.length === 1,
      },
      runner: new Runner({ host, clock, timers, maxParallel: 4 }),
      trust: { judgeEntry: () => ({}), contextOfSchedule: () => ({}), scheduleChanged() {} },
      fill: (checks) => checks,
      holdsRepairs: () => this.isSilenced,
      endActions: () => {
        for (const action of actions) if (action.node === this.name) action.running = false;
        return new Map();
      },
      publish: (event) => life.ended || this.events.push(event),
    });
    this.session = { replication, schedules, handlers, life };
  }

  /** As `gcheck schedule add`. Resolves when the schedule is durable here. */
  add({ brakes, ...changes }: Changes = {}, name = "base"): Promise<unknown> {
    return this.session!.replication.find(DEFINITIONS)!.write(
      name,
      encodeDefinition({
        timing: { type: "every", everyMs: 10_000 },
        target: {},
        alertAfter: 2,
        checks: [CHECK],
        ...changes,
        brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [], ...brakes },
      }),
    );
  }

  remove(): void {
    void this.session!.replication.find(DEFINITIONS)!.write("base", undefined);
  }

  control(step: ControlStep): void {
    const { replication } = this.session!;
    const [definition, controls] = [
      replication.find(DEFINITIONS)!.get("base"),
      replication.find(CONTROLS)!,
    ];
    if (definition?.value === undefined) return;
    const control = controlOf(definition, controls.get("base"));
    void controls.write("base", controlValue(control, step, START_MS + this.#world.time.nowMs));
  }

  #calls(handlers: Session["handlers"], timers: Timers, life: Session["life"]): PeerCalls {
    const world = this.#world;
    const call = <Request, Response>(
      to: string,
      method: Method<Request, Response>,
      request: Request,
    ) =>
      new Promise<CallResult<Response>>((resolve) => {
        const peer = world.byName.get(to)!;
        const cancel = timers.after(5_000, () => resolve({ ok: false, failure: "unanswered" }));
        const serve = async (received: Request) => {
          const { session } = peer;
          if (session === undefined) return;
          const response = await session.handlers.get(method.name)!(received as never, this.name);
          if (session.life.ended) return;
          world.send([peer, this], method.response, response as Response, (response) => {
            cancel();
            if (!life.ended) resolve({ ok: true, response });
          });
        };
        do world.send([this, peer], method.request, request, serve); while (
          world.random.chance(world.loss)
        );
      });
    return {
      serve: ({ name }, handler) => void handlers.set(name, handler),
      call,
      supports: () => true,
    };
  }

  /** A write is durable 5 ms after one that is not lazy. */
  #records(timers: Timers, life: Session["life"]): OpenRecords {
    const pending: (() => void)[] = [];
    return (collection) => ({
      ...this.#disk(collection),
      put: (key, value, { lazy = false } = {}) => {
        if (this.isDiskFull || life.ended) {
          return Promise.resolve(new StoreError("the disk is full"));
        }
        this.#collections.add(collection);
        pending.push(() => void this.#disk(collection).put(key, value));
        if (lazy) return Promise.resolve(undefined);
        return new Promise((resolve) =>
          timers.after(5, () => {
            for (const write of pending.splice(0)) write();
            resolve(undefined);
          })
        );
      },
    });
  }
}
