/**
 * One stand-in member. It has its own UDP and TCP sockets, and runs the shipped encryption, link, calls,
 * dissemination and publisher. It talks only to the daemon, probes nobody, runs no check and stores nothing.
 * @module
 */
import { encodeMessage as encodeValue } from "../../../lib/base/msgpack_codec.ts";
import { decodeGossip } from "../../../lib/gossip/batches/codec.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../../../lib/gossip/batches/settings.ts";
import type { GossipEvent, Peer } from "../../../lib/gossip/batches/types.ts";
import { encodeContent, entryOf } from "../../../lib/gossip/replication/entry.ts";
import { COMPARE, CURRENCY, PUSH, PUSH_RECEIPT } from "../../../lib/gossip/replication/methods.ts";
import { serveAsDelegate } from "../../../lib/gossip/transport/delegated_calls.ts";
import type { Method } from "../../../lib/gossip/transport/peer_calls.ts";
import { encodeMessage } from "../../../lib/gossip/wire/codec.ts";
import type { Envelope } from "../../../lib/gossip/wire/envelope.ts";
import type { PacketMessage, PushPull, StreamMessage } from "../../../lib/gossip/wire/messages.ts";
import { DenoNetwork } from "../../../lib/base/deno/net/network.ts";
import { DenoClock, DenoRandom, DenoTimers } from "../../../lib/base/deno/runtime.ts";
import { BARS } from "../../../lib/monitoring/collectors/availability.ts";
import { SUMMARY } from "../../../lib/monitoring/collectors/codec.ts";
import { checksPage } from "../../../lib/monitoring/collectors/details.ts";
import { CHECKS, EVENTS, PUBLISH, READ } from "../../../lib/monitoring/collectors/methods.ts";
import { Publisher } from "../../../lib/monitoring/collectors/publisher.ts";
import { NO_SUMMARY } from "../../../lib/monitoring/collectors/standing.ts";
import { detailsBytes, summaryOf } from "../../../lib/monitoring/collectors/summary.ts";
import { encodeReport } from "../../../lib/model/report.ts";
import { DisseminationHost } from "../../../lib/daemon/network/dissemination_host.ts";
import { StreamServer } from "../../../lib/daemon/network/stream_server.ts";
import type { Address, DatagramSocket } from "../../../lib/base/platform/runtime.ts";
import { encodeDrain } from "../../../lib/operations/drains/states.ts";
import type { HistoryEvent, RunState } from "../../../lib/model/views/fleet_model.ts";
import type { ScheduleInfo } from "../../../lib/model/views/schedule_model.ts";
import { standInPeer, type StandInPlan } from "./plan.ts";

const RUNTIME = {
  network: new DenoNetwork(),
  timers: new DenoTimers(),
  clock: new DenoClock(),
  random: new DenoRandom(),
  drops: { add() {} },
};

/** What the stand-ins of one process share. */
export interface StandInHost {
  readonly plan: StandInPlan;
  readonly envelope: Envelope;
  /** Absent until the daemon has joined. */
  daemon?: Peer;
  /** The stand-ins of this process. */
  readonly byName: Map<string, StandIn>;
  /** The sealed reply to a push/pull. */
  exchange(request: PushPull): Uint8Array;
  /** Called with a batch that the daemon has pushed. */
  pushed(message: Uint8Array): void;
}

/** A member that serves from its construction until its process ends. */
export class StandIn {
  readonly #host: StandInHost;
  readonly #self: Peer;
  readonly #socket: DatagramSocket;
  readonly #gossip: DisseminationHost;
  readonly #publisher: Publisher;
  readonly #events: HistoryEvent[] = [];
  #runs: RunState[] = [];
  #summary: Uint8Array = new Uint8Array();
  #onPublished = () => {};

  /** Handles a batch as if the push had brought it. Resolves once its report is confirmed. */
  readonly receiveBatch: (message: Uint8Array) => Promise<void>;

  constructor(index: number, host: StandInHost) {
    const { envelope, plan } = host;
    this.#host = host;
    const self = standInPeer(index, plan.port);
    this.#self = self;
    host.byName.set(self.name, this);
    const { address, session = "" } = self;
    const peers = {
      self,
      peers: () => host.daemon ? [host.daemon] : [],
      peer: (name: string) => [self, host.daemon].find((peer) => peer?.name === name),
    };
    this.#socket = RUNTIME.network.listenDatagrams(address);
    this.#gossip = new DisseminationHost({
      ...RUNTIME,
      envelope,
      session,
      peers,
      store: { keep: (_, done) => void (done && queueMicrotask(() => done(undefined))) },
      members: {
        sendUserPacket: (_, payload) => this.send([{ type: "user", payload }]),
        verify() {},
        streamWorked() {},
        streamFailed() {},
      },
      settings: DEFAULT_GOSSIP_SETTINGS,
      admit: () => undefined,
      onEvent: (event) => this.#onEvent(event),
      onSession() {},
    });
    const { calls, dissemination } = this.#gossip;
    const receive = dissemination.receive.bind(dissemination);
    const confirmed = Promise.withResolvers<void>();
    this.receiveBatch = (message) => {
      receive(message, host.daemon!.name);
      return confirmed.promise;
    };
    dissemination.receive = (message, from) => {
      const { type } = decodeGossip(message);
      if (type === "batch") host.pushed(message);
      if (type !== "confirm") return;
      receive(message, from);
      confirmed.resolve();
    };
    this.#publisher = new Publisher({
      ...RUNTIME,
      peers,
      session,
      summary: () => this.#summary,
      size: () => plan.size,
      detour: { send: () => Promise.resolve(false) },
      calls: {
        isSlow: () => false,
        ...calls,
        call: async (...request) => {
          const result = await calls.call(...request);
          if (result.ok) this.#onPublished();
          return result;
        },
      },
    });
    this.#serveCalls();
    const listener = RUNTIME.network.listenStreams(address);
    const onMessage = (from: Address, message: StreamMessage) => this.#onStream(from, message);
    void new StreamServer({ ...RUNTIME, envelope, listener, onMessage }).run();
    void this.#receivePackets();
  }

  /** Sends a packet to the daemon. */
  send(messages: readonly PacketMessage[]): void {
    const { daemon, envelope } = this.#host;
    const packet = envelope.sealPacket(messages.map((each) => encodeMessage(each)), { crc: true });
    if (daemon !== undefined) this.#socket.send(daemon.address, packet);
  }

  /** Publishes a run of a schedule, in which its first check may fail. Resolves once that has arrived. */
  run(schedule: ScheduleInfo, { fails }: { readonly fails: boolean }): Promise<void> {
    const { plan, daemon } = this.#host;
    const atMs = Date.now();
    const checks = schedule.checks.map(({ name: check }, index) => {
      const outcome = fails && index === 0
        ? { status: "fail", reason: "/etc/motd does not exist" } as const
        : { status: "pass" } as const;
      const counts = { runs: 2, recent: 0, repairs: 0, failedRepairs: 0 };
      const result = { check, outcome, durationMs: 1 };
      return { result, sinceMs: atMs, flapping: false, ...counts };
    });
    const [{ name, version }, fail] = [schedule, Number(fails)];
    const counts = {
      pass: checks.length - fail,
      fail,
      repaired: 0,
      warning: 0,
      error: 0,
      skipped: 0,
    };
    this.#publisher.setCollectors([daemon!]);
    this.#runs = [{ schedule: name, version, atMs, durationMs: 20, counts, checks }];
    const event = { atMs, node: this.#self.name, schedule: name, result: checks[0]!.result };
    if (fails) this.#events.push({ type: "change", ...event });
    const state = { ...NO_SUMMARY, runs: this.#runs };
    const summary = summaryOf(state, new Map([[name, schedule]]), detailsBytes(plan.size));
    this.#summary = encodeValue(SUMMARY, summary);
    this.#publisher.changed();
    return new Promise((resolve) => {
      this.#onPublished = resolve;
    });
  }

  /** Sends the daemon the entry that drains this member. Resolves with whether it has accepted it. */
  async drain(): Promise<boolean> {
    const { name } = this.#self;
    const value = encodeDrain({ state: "changing" });
    const content = { collection: "drains", key: name, writer: name, removals: 0, counter: 1 };
    const entry = entryOf(encodeContent({ ...content, value }));
    const pushed = await this.#gossip.calls.call(this.#host.daemon!.name, PUSH, { entry }, 60_000);
    return pushed.ok && pushed.response;
  }

  #serveCalls(): void {
    const { calls } = this.#gossip;
    calls.serve(CURRENCY, () => "current" as const);
    calls.serve(COMPARE, () => []);
    calls.serve(PUSH, () => true);
    // As a collector it holds nothing, so the status proves what the daemon has collected.
    calls.serve(PUBLISH, () => true);
    calls.serve(READ, (cursor) => ({ collected: [], cursor, more: false }));
    calls.serve(CHECKS, (request) => checksPage(this.#runs, request));
    this.#serveForAll(PUSH_RECEIPT, () => ({ state: "held" as const }));
    this.#serveForAll(EVENTS, (member, { query: { sinceMs } }) => ({
      events: member.#events.filter(({ atMs }) => atMs >= sinceMs),
    }));
    this.#serveForAll(BARS, (_, { steps, stepMs, schedules, checks }) => ({
      bars: [Array.from({ length: steps }, () => [stepMs / 1_000, 0, 0, 0])],
      rows: [...schedules, ...checks].map(() => 0),
    }));
  }

  /** Serves a method, also as a delegate: without packets, and only for the members of this process. */
  #serveForAll<Request, Response>(
    method: Method<Request, Response>,
    answer: (member: StandIn, request: Request) => Response,
  ): void {
    const { calls } = this.#gossip;
    calls.serve(method, (request) => answer(this, request));
    serveAsDelegate(calls, method, (name, request) => {
      const member = this.#host.byName.get(name);
      return Promise.resolve(member && answer(member, request));
    });
  }

  #onEvent(event: GossipEvent): void {
    if (event.type !== "batch_accepted") return;
    const results = [{ check: "root", outcome: { status: "pass" }, durationMs: 1 }] as const;
    const report = encodeReport({ type: "checks", results });
    const { dissemination } = this.#gossip;
    queueMicrotask(() =>
      dissemination.report(event.batch.id, { state: "done", passed: true, report })
    );
  }

  #onStream(from: Address, message: StreamMessage): Uint8Array | undefined {
    if (message.type === "user") return this.#gossip.receiveStream(from, message.payload);
    if (message.type === "pushPull") return this.#host.exchange(message);
    if (message.type !== "ping") return undefined;
    return this.#host.envelope.sealStream(ackOf(message), { reply: true });
  }

  async #receivePackets(): Promise<void> {
    while (true) {
      const datagram = await this.#socket.receive();
      if (datagram === undefined) break;
      for (const message of this.#host.envelope.openPacket(datagram.bytes)) {
        if (message.type === "ping") this.send([ackOf(message)]);
        if (message.type === "indirectPing") this.send([{ ...message, type: "nack" }]);
        if (message.type !== "user") continue;
        this.#gossip.transport.receivePacket(datagram.from, message.payload);
      }
    }
  }
}

function ackOf({ sequence }: { readonly sequence: number }) {
  return { type: "ack", sequence, payload: new Uint8Array() } as const;
}
