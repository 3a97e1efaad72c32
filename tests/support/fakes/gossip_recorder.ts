/**
 * One dissemination machine under a test's hands: what it wants done is recorded, and the test says
 * what happens.
 * @module
 */
import type {
  BatchMessage,
  ConfirmMessage,
  GossipMessage,
  RelayedMessage,
} from "../../../lib/gossip/batches/messages.ts";
import type { NodeReference } from "../../../lib/base/address.ts";
import type { Batch } from "../../../lib/model/batch.ts";
import { assertEquals } from "@std/assert";
import { decodeGossip, encodeGossip } from "../../../lib/gossip/batches/codec.ts";
import type { DisseminationOptions } from "../../../lib/gossip/batches/context.ts";
import { Dissemination } from "../../../lib/gossip/batches/dissemination.ts";
import {
  DEFAULT_GOSSIP_SETTINGS,
  type GossipSettings,
} from "../../../lib/gossip/batches/settings.ts";
import type {
  DurableRecord,
  GossipEvent,
  Peer,
  TimerPurpose,
} from "../../../lib/gossip/batches/types.ts";
import { type OutgoingMessage, SendQueue } from "../../../lib/gossip/transport/send_queue.ts";
import { type BatchChanges, makeBatch, submissionOf } from "../samples/batches.ts";
import { SeededRandom } from "../../sim/simulator/time.ts";

/** A send as a test reads it. */
export interface RecordedSend {
  readonly id: number;
  readonly to: string;
  readonly message: GossipMessage;
  readonly request: OutgoingMessage;
}

/** A timer that the machine has set. */
export interface RecordedTimer {
  readonly type: TimerPurpose;
  readonly atMs: number;
  readonly callback: () => void;
}

/** Where the node of that name listens. */
export function referenceOf(name: string): NodeReference {
  const host = `10.0.0.${[...name].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % 256}`;
  return { name, address: { host, port: 3505 } };
}

/** The nonce of the reports that tests write themselves. */
export const NONCE: Uint8Array = new Uint8Array(16).fill(7);

/** A member. */
export function peerOf(name: string, changes: Partial<Peer> = {}): Peer {
  return {
    ...referenceOf(name),
    state: "alive",
    runsGossipcheck: true,
    tags: new Map(),
    ...changes,
  };
}

/** A batch of `origin`; the number is the end of its id. */
export function batchOf(
  origin: string,
  { number = 1, ...changes }: BatchChanges & { readonly number?: number } = {},
): Batch {
  return makeBatch({
    id: `01ARZ3NDEKTSV4RRFFQ6900${`${number}`.padStart(3, "0")}`,
    origin: referenceOf(origin),
    ...changes,
  });
}

/** A push of one batch. */
export function pushOf(batch: Batch, from: string): BatchMessage {
  const copies = [{ batch, ageMs: 0 }];
  return { type: "batch", from: referenceOf(from), asked: false, heads: [], copies };
}

/** A message that `relay` has passed on. */
export function relayedOf(relay: string, message: GossipMessage): RelayedMessage {
  const messages = [encodeGossip(message)];
  return { type: "relayed", from: referenceOf(relay), pooled: false, messages };
}

/** The machine of the node `self`, started. */
export class GossipRecorder {
  readonly machine: Dissemination;
  /** The members, but itself. */
  readonly peers = new Map<string, Peer>();
  nowMs = 0;
  /** Why the journal keeps nothing; `undefined` while it works. */
  failure: string | undefined;
  /** The types of all records, also of those that the journal could not keep. */
  readonly recordTypes: DurableRecord["type"][] = [];
  /** Whether the journal does not answer. */
  journalHangs = false;
  /** What was sent as datagrams; while it is `undefined`, none can be sent. */
  datagrams: Pick<RecordedSend, "to" | "message">[] | undefined;
  /** The ids of the sends that were withdrawn. */
  readonly withdrawn: number[] = [];
  #sends: RecordedSend[] = [];
  /** The smoothed round-trip time that the transport states. */
  roundTripMs = 0;
  readonly #queue: SendQueue;
  readonly #timers: RecordedTimer[] = [];
  /** The timers that have neither fired nor been cancelled. */
  readonly running = new Set<RecordedTimer>();
  #events: GossipEvent[] = [];
  #records: DurableRecord[] = [];
  #unanswered: ((failure: string | undefined) => void)[] = [];
  #nonce: Uint8Array = NONCE;

  constructor(
    options: {
      readonly peers: readonly string[];
      readonly settings?: Partial<GossipSettings>;
      readonly machine?: Partial<DisseminationOptions>;
      readonly seed?: number;
    },
  ) {
    for (const name of options.peers) this.peers.set(name, peerOf(name));
    const self = peerOf("self");
    const settings = { ...DEFAULT_GOSSIP_SETTINGS, ...options.settings };
    const clock = { nowMs: () => this.nowMs, wallMs: () => 1_000_000 + this.nowMs };
    const noteNonce = (message: GossipMessage) => {
      const inner = message.type === "relay" ? decodeGossip(message.carried[0]!.message) : message;
      if (inner.type === "report") this.#nonce = inner.nonce;
    };
    const queue = new SendQueue({
      limits: settings,
      clock: options.machine?.ages ?? clock,
      transmit: (id, request) => {
        const message = decodeGossip(request.message);
        noteNonce(message);
        this.#sends.push({ id, to: request.to.name, message, request });
      },
      drop: (reason, input) => this.#events.push({ type: "dropped", reason, ...input }),
    });
    this.#queue = queue;
    const roundTripMs = () => this.roundTripMs;
    this.machine = new Dissemination({
      settings,
      peers: {
        self,
        peers: () => this.peers.values(),
        peer: (name) => name === "self" ? self : this.peers.get(name),
      },
      clock,
      random: new SeededRandom(options.seed ?? 1),
      transport: {
        send: (outgoing) => queue.send(outgoing),
        withdrawAbandoned: () => queue.withdrawAbandoned((id) => this.withdrawn.push(id)),
        sendDatagram: (to, bytes) => {
          const message = decodeGossip(bytes);
          noteNonce(message);
          return this.datagrams?.push({ to, message }) !== undefined;
        },
        timeoutMs: () => 100,
        isSlow: () => false,
        get roundTripMs() {
          return roundTripMs();
        },
        get pending() {
          return queue.pending;
        },
        get busy() {
          return queue.busy;
        },
      },
      effects: {
        setTimer: (type, delayMs, callback) => {
          const timer = { type, atMs: this.nowMs + delayMs, callback };
          this.#timers.push(timer);
          this.running.add(timer);
          return () => this.running.delete(timer);
        },
        persist: (record, done) => {
          this.recordTypes.push(record.type);
          if (this.failure === undefined) this.#records.push(record);
          if (done !== undefined) this.#unanswered.push(done);
        },
        emit: (event) => this.#events.push(event),
      },
      ...options.machine,
    });
    this.machine.start();
  }

  /** Hands it a message. */
  receive(message: GossipMessage): void {
    this.machine.receive(encodeGossip(message));
    this.answerJournal();
  }

  /** Hands it a confirmation by a node that got the report that was sent last. */
  confirm(message: Omit<ConfirmMessage, "nonce">): void {
    this.receive({ ...message, nonce: this.#nonce });
  }

  /** Issues a batch, and lets the journal answer. */
  submit(changes: Parameters<typeof submissionOf>[0] = {}): Batch {
    const batch = this.machine.submit(submissionOf(changes));
    this.answerJournal();
    return batch;
  }

  /** Lets the journal answer all that it was handed, unless it hangs. */
  answerJournal(): void {
    while (!this.journalHangs) {
      const done = this.#unanswered.shift();
      if (done === undefined) return;
      done(this.failure);
    }
  }

  /** What the journal has kept since the last call. */
  takeRecords(): DurableRecord[] {
    return this.#records.splice(0);
  }

  /** The sends since the last call, of one type where it is given; they went well unless `ok` is false. */
  takeSends(options: { type?: GossipMessage["type"]; ok?: boolean } = {}): RecordedSend[] {
    this.answerJournal();
    const taken = this.#sends;
    this.#sends = [];
    for (const { id } of taken) this.sent(id, options.ok ?? true);
    return taken.filter(({ message }) =>
      options.type === undefined || message.type === options.type
    );
  }

  /** Ends a send that `holdSends` has returned. */
  sent(id: number, ok: boolean): void {
    this.#queue.sent(id, ok);
  }

  /** Fires a timer now, unless it has fired or was cancelled. */
  fire(timer: RecordedTimer): void {
    if (this.running.delete(timer)) timer.callback();
  }

  /** The sends since the last call; how they went is not said yet. */
  holdSends(): RecordedSend[] {
    this.answerJournal();
    return this.#sends.splice(0);
  }

  /** The one timer of that type that was set last, with its delay from now. */
  lastTimer(type: TimerPurpose): { delayMs: number; timer: RecordedTimer } {
    const found = this.#timers.findLast((timer) => timer.type === type);
    if (found === undefined) throw new Error(`no timer ${type} was set`);
    return { delayMs: found.atMs - this.nowMs, timer: found };
  }

  /** All timers ever set. */
  timers(): RecordedTimer[] {
    return [...this.#timers];
  }

  /** Lets the time until the last timer of that type pass, and fires it. */
  fireLast(type: TimerPurpose): void {
    const { delayMs, timer } = this.lastTimer(type);
    this.nowMs += Math.max(0, delayMs);
    this.fire(timer);
    this.answerJournal();
  }

  /** The events since the last call. */
  takeEvents(): GossipEvent[] {
    this.answerJournal();
    return this.#events.splice(0);
  }

  /** Asserts which types of event there were since the last call. */
  expectEvents(...types: GossipEvent["type"][]): GossipEvent[] {
    const events = this.takeEvents();
    assertEquals(events.map(({ type }) => type), types);
    return events;
  }
}
