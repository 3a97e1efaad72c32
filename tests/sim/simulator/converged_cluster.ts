/**
 * Dissemination among thousands of nodes in virtual time. On every node run the classes that the
 * daemon runs, from the dissemination machine to the link. All nodes read one list of members, as if
 * the membership had converged, so that memory grows with the nodes and not with their square.
 * @module
 */
import { encodeBody } from "../../../lib/model/body.ts";
import { encodeReport } from "../../../lib/model/report.ts";
import { decodeGossip } from "../../../lib/gossip/batches/codec.ts";
import type { GossipMessage } from "../../../lib/gossip/batches/messages.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../../../lib/gossip/batches/settings.ts";
import type { GossipEvent, Peer } from "../../../lib/gossip/batches/types.ts";
import { newSession } from "../../../lib/gossip/transport/header.ts";
import { DisseminationHost } from "../../../lib/daemon/network/dissemination_host.ts";
import { StreamServer } from "../../../lib/daemon/network/stream_server.ts";
import { Envelope } from "../../../lib/gossip/wire/envelope.ts";
import { CHECK_A, submissionOf } from "../../support/samples/batches.ts";
import type { VirtualHost } from "./host.ts";
import { VirtualNetwork } from "./network.ts";
import { SeededRandom } from "./time.ts";

/** How long the journal takes until a record is durable. */
export const COMMIT_MS = 5;
/** How long the checks of a batch take. */
const RUN_MS = 5;
/**
 * Processor time in which a node looks for the members to push a batch to, for each member of the
 * cluster: to list it, to hash its name, and at the origin to sort it.
 */
export const CHOICE_MS = 0.0005;

/** Processor time for each message in one that a relay has passed on. */
const CARRIED_MS = 0.03;

/** Options of a `ConvergedCluster`. */
export interface ConvergedClusterOptions {
  /** Determines everything random. */
  readonly seed: number;
  readonly nodes: number;
  /** Called with each message that a node handles. */
  readonly onMessage?: (node: ConvergedNode, type: GossipMessage["type"]) => void;
  /** Called with each event of dissemination. */
  readonly onEvent?: (node: ConvergedNode, event: GossipEvent) => void;
}

/** Nodes that all know each other, and the network between them. */
export class ConvergedCluster {
  readonly network: VirtualNetwork;
  readonly nodes: readonly ConvergedNode[];
  readonly options: ConvergedClusterOptions;
  /** All members, in the order of `nodes`. */
  readonly peers: readonly Peer[];
  /** Without keys it seals the streams of all nodes alike. */
  readonly envelope: Envelope;
  readonly #byName: ReadonlyMap<string, ConvergedNode>;
  #failure: unknown;

  /** Starts all nodes. */
  constructor(options: ConvergedClusterOptions) {
    this.options = options;
    this.network = new VirtualNetwork(options);
    const random = new SeededRandom(`envelope ${options.seed}`);
    this.envelope = new Envelope({ label: "", keyring: undefined, random, compress: false });
    this.nodes = Array.from(
      { length: options.nodes },
      (_, index) => new ConvergedNode(this, index),
    );
    this.peers = this.nodes.map(({ peer }) => peer);
    this.#byName = new Map(this.nodes.map((node) => [node.peer.name, node]));
    for (const node of this.nodes) node.start();
  }

  /** Virtual milliseconds since the start. */
  get nowMs(): number {
    return this.network.schedule.nowMs;
  }

  /** The node of that name. */
  node(name: string): ConvergedNode | undefined {
    return this.#byName.get(name);
  }

  /** Lets time pass. Rejects with what a bug in a node has thrown. */
  async pass(ms: number): Promise<void> {
    await this.network.schedule.passSettled(ms);
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** For nodes: the next `pass` rejects. */
  fail(error: unknown): void {
    this.#failure ??= error;
  }
}

/** One node, which runs each batch and reports that all is well. */
export class ConvergedNode {
  readonly peer: Peer;
  readonly host: VirtualHost;
  readonly #cluster: ConvergedCluster;
  readonly #index: number;
  readonly #random: SeededRandom;
  #gossip: DisseminationHost | undefined;

  /** Made by `ConvergedCluster`. */
  constructor(cluster: ConvergedCluster, index: number) {
    this.#cluster = cluster;
    this.#index = index;
    const name = `n${index}`;
    this.#random = new SeededRandom(`${name} ${cluster.options.seed}`);
    const host = `10.${index >> 16}.${(index >> 8) & 255}.${index & 255}`;
    this.host = cluster.network.addHost({ host, port: 3505 });
    this.peer = {
      name,
      address: this.host.address,
      state: "alive",
      runsGossipcheck: true,
      tags: new Map(),
      session: newSession(this.#random),
    };
  }

  /** Starts it. */
  start(): void {
    const { envelope, options } = this.#cluster;
    const { address, clock } = this.host;
    const process = this.host.start();
    const socket = process.listenDatagrams(address);
    const keep = (_: unknown, done?: (error: undefined) => void) =>
      void (done && process.after(COMMIT_MS, () => done(undefined)));
    const common = { envelope, drops: { add() {} }, timers: process };
    const gossip = new DisseminationHost({
      ...common,
      clock,
      network: process,
      random: this.#random,
      session: this.peer.session!,
      store: { keep },
      peers: this.#view(),
      members: {
        verify() {},
        sendUserPacket: (name, payload) => {
          const to = this.#cluster.node(name);
          if (to !== undefined) socket.send(to.host.address, payload);
          return to !== undefined;
        },
        streamWorked() {},
        streamFailed() {},
      },
      settings: DEFAULT_GOSSIP_SETTINGS,
      admit: () => undefined,
      onEvent: (event) => this.#onEvent(event),
      onSession: (session) => Object.assign(this.peer, { session }),
    });
    this.#gossip = gossip;
    const machine = gossip.dissemination;
    const receive = machine.receive.bind(machine);
    machine.receive = (message, from) => {
      const decoded = decodeGossip(message);
      const { type } = decoded;
      options.onMessage?.(this, type);
      if (type === "relayed" || type === "bundle") {
        this.host.queues.handleMs(this.#cluster.nowMs, CARRIED_MS * decoded.messages.length);
      }
      if (type !== "batch") return receive(message, from);
      process.after(CHOICE_MS * options.nodes, () => receive(message, from));
    };
    // Nothing but user messages goes in packets here, so they need no envelope.
    socket.onDatagram = ({ from, bytes: payload }) => gossip.transport.receivePacket(from, payload);
    const server = new StreamServer({
      ...common,
      listener: process.listenStreams(address),
      onMessage: (from, message) =>
        message.type === "user" ? gossip.receiveStream(from, message.payload) : undefined,
    });
    server.run().catch((error) => this.#cluster.fail(error));
    machine.start();
  }

  /** Ends it at once, as `kill -9` does; the members are not told. */
  kill(): void {
    this.host.end();
    this.#gossip = undefined;
  }

  /** Issues a batch with one check for all members. */
  submit(): void {
    this.host.process?.after(
      CHOICE_MS * this.#cluster.options.nodes,
      () => this.#gossip?.dissemination.submit(submissionOf({ body: encodeBody(CHECK_A) })),
    );
  }

  #onEvent(event: GossipEvent): void {
    this.#cluster.options.onEvent?.(this, event);
    if (event.type !== "batch_accepted" || !event.targeted) return;
    const { batch } = event;
    const results = [{ check: "a", outcome: { status: "pass" }, durationMs: RUN_MS }] as const;
    const report = encodeReport({ type: "checks", results });
    this.host.process?.after(RUN_MS + COMMIT_MS, () => {
      this.#gossip?.dissemination.report(batch.id, { state: "done", passed: true, report });
    });
  }

  #view() {
    const cluster = this.#cluster;
    return {
      self: this.peer,
      peers: () => cluster.peers.toSpliced(this.#index, 1),
      peer: (name: string) => cluster.node(name)?.peer,
    };
  }
}
