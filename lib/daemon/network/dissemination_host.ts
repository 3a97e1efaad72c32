/**
 * Joins dissemination and calls to the transport, the journal and the timers of a node.
 * @module
 */
import { concat } from "@std/bytes";
import { StreamError, WireError } from "../../base/errors.ts";
import { carriesBatch, messageVersion } from "../../gossip/batches/codec.ts";
import type { DisseminationOptions } from "../../gossip/batches/context.ts";
import { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { GossipEvent } from "../../gossip/batches/types.ts";
import type { BatchStore } from "../journal/batch_store.ts";
import { isCallMessage } from "../../gossip/transport/call_codec.ts";
import { Calls } from "../../gossip/transport/calls.ts";
import { decodeLinkHeader, type Session } from "../../gossip/transport/header.ts";
import { Transport, type TransportMembers } from "../../gossip/transport/transport.ts";
import type { LinkEffects, StreamEnd, StreamSend } from "../../gossip/transport/types.ts";
import type { Address, ByteStream, Network, Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import type { Envelope } from "../../gossip/wire/envelope.ts";
import { StreamReader } from "../../gossip/wire/stream_reader.ts";
import type { Drops } from "./drops.ts";
import { readMessage, withStream } from "./stream_io.ts";
import { Lag } from "../../base/platform/lag.ts";

export interface DisseminationHostOptions
  extends Omit<DisseminationOptions, "transport" | "effects" | "ages"> {
  /** Opens streams to other nodes. */
  readonly network: Network;
  readonly timers: Timers;
  /** Seals what is sent over TCP and opens the answers. */
  readonly envelope: Envelope;
  readonly members: TransportMembers;
  /** This node's session, as its meta publishes it. */
  readonly session: Session;
  /** Maximum peers whose link sessions are kept. Default: `LINK_SESSIONS_MAX`. */
  readonly maxSessions?: number;
  /** Whether no message may be exchanged with a member. Default: all members may. */
  readonly excludes?: ((name: string) => boolean) | undefined;
  /** Lengthens the timeouts of calls and of retransmissions. Default: a meter that watches no timer. */
  readonly lag?: Lag;
  /**
   * If set, batches and the calls that need trust are taken only from this node's own account on its host.
   * Those of anybody else are refused with this reason.
   */
  readonly strangerRefusal?: string | undefined;
  /** The journal. */
  readonly store: Pick<BatchStore, "keep">;
  /** Handles the events of dissemination. */
  readonly onEvent: (event: GossipEvent) => void;
  /** Publishes a new session of this node. */
  readonly onSession: (session: Session) => void;
  /** Counts input that is dropped. */
  readonly drops: Pick<Drops, "add">;
}

/**
 * Dissemination and its transport among the members of a `PeerView`: `Node` takes that view from the
 * membership, the simulator from the test. Sends nothing before `dissemination.start`.
 */
export class DisseminationHost {
  readonly #options: DisseminationHostOptions;
  readonly #timers: TimerSet;
  /** Its clock counts suspends too, so that the transport drops messages whose batch ages are stale. */
  readonly #lag: Lag;

  /** Takes the user messages that come in packets. */
  readonly transport: Transport;
  /** Request and response between this node and other members. */
  readonly calls: Calls;
  /** Issues, follows and cancels batches. */
  readonly dissemination: Dissemination;

  constructor({ restored, ...options }: DisseminationHostOptions) {
    const { envelope, store, drops, onEvent } = options;
    const timers = new TimerSet(options.timers);
    this.#options = options;
    this.#timers = timers;
    const drop: LinkEffects["drop"] = (reason, input) => drops.add({ reason, ...input });
    const lag = options.lag ?? new Lag(options);
    this.#lag = lag;
    this.transport = new Transport({
      ...options,
      lag,
      timers,
      clock: lag.suspendClock,
      // A user message has one byte for its type in front of the payload.
      packetRoomBytes: () => envelope.packetRoomBytes() - envelope.partOverheadBytes - 1,
      versionOf: messageVersion,
      ...(options.strangerRefusal && { needsTrust: (message) => this.#needsTrust(message) }),
      openStream: (send, ended, connected) => {
        const withdrawal = new AbortController();
        void this.#exchange(send, connected, withdrawal.signal).then((end) => {
          if (!timers.closed) ended(end);
        });
        return () => withdrawal.abort();
      },
      // In a microtask: the ack is sent first, and the membership has finished with the packet.
      deliver: (message, { from, kind }, distrust) =>
        queueMicrotask(() => {
          if (timers.closed) return;
          if (kind === "notice") this.dissemination.receiveNotice(message, from);
          else if (isCallMessage(message)) this.calls.receive(message, from, distrust);
          else this.dissemination.receive(message, from, distrust);
        }),
      drop,
      sessionChanged: options.onSession,
    });
    const stalledMs = () => lag.waitedMs();
    this.calls = new Calls({
      ...options,
      timers,
      transport: this.transport,
      drop,
      stalledMs,
      lag,
    });
    this.dissemination = new Dissemination({
      ...options,
      restored,
      ages: { nowMs: () => lag.suspendClock.nowMs(), waitedMs: stalledMs },
      transport: this.transport,
      effects: {
        setTimer: (_purpose, delayMs, callback) => timers.after(delayMs, callback),
        persist: (record, done) =>
          store.keep(record, done && ((error) => timers.closed || done(error?.message))),
        emit: (event) => {
          if (event.type === "dropped") drops.add(event);
          onEvent(event);
        },
      },
    });
  }

  /** As in `StreamServerOptions`. Raises `WireError`. */
  judgeSender(stream: ByteStream, payload: Uint8Array): Promise<string | undefined> | undefined {
    const { strangerRefusal } = this.#options;
    if (!strangerRefusal || !this.#needsTrust(decodeLinkHeader(payload).body)) return undefined;
    return Promise.resolve(stream.findPeerAccount?.())
      .then((account) => account === "own" ? undefined : strangerRefusal);
  }

  /** Handles a user message that came on a stream; returns the sealed ack if it was accepted. */
  receiveStream(from: Address, payload: Uint8Array, distrust?: string): Uint8Array | undefined {
    const ack = this.transport.receiveStream(from, payload, distrust);
    return ack && this.#seal(ack, { reply: true });
  }

  /** The payload of a user message for a packet that goes to a member anyway; see `MembershipOptions`. */
  notice(to: string, maxBytes: number): Uint8Array | undefined {
    return this.transport.notice(to, maxBytes, (bytes) => this.dissemination.notice(bytes));
  }

  /** Ends all timers; no message and no answer of the journal is handled any more. */
  close(): void {
    this.#timers.close();
    this.calls.close();
  }

  #needsTrust(message: Uint8Array): boolean {
    try {
      return isCallMessage(message) ? this.calls.needsTrust(message) : carriesBatch(message);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      // Its receiver drops and counts it.
      return false;
    }
  }

  /** Each message has its own connection and deadline: a peer that does not read delays no other. */
  async #exchange(
    send: StreamSend,
    connected: () => void,
    signal: AbortSignal,
  ): Promise<StreamEnd> {
    const { network, timers, envelope, drops } = this.#options;
    const { to: { address: to, name } } = send;
    // Other messages may carry the ages of batches, which must not become stale.
    const timeoutMs = send.timeoutMs * (isCallMessage(send.message) ? this.#lag.factor : 1);
    const connectTimeoutMs = Math.min(timeoutMs, send.connectTimeoutMs * this.#lag.factor);
    let isConnected = false;
    const sealed = this.#seal(concat([send.header, send.message]), { reply: false });
    const untilMs = this.#lag.suspendClock.nowMs() + timeoutMs;
    const unanswered = { type: "closed", answer: new Uint8Array(0) } as const;
    try {
      return await withStream(
        { network, timers, to, timeoutMs, connectTimeoutMs, signal },
        async (stream) => {
          // Timers stand still while the machine is suspended.
          if (this.#lag.suspendClock.nowMs() > untilMs) {
            throw new StreamError("connected after the deadline");
          }
          isConnected = true;
          connected();
          await stream.write(sealed);
          const reader = new StreamReader({ envelope, reply: true });
          const answer = await readMessage(stream, { reader });
          return answer?.type === "user" ? { type: "closed", answer: answer.payload } : unanswered;
        },
      );
    } catch (error) {
      if (error instanceof StreamError) {
        // TCP works, and a slow node would need ten times the CPU time to send the message in packets.
        return isConnected && this.#lag.factor > 1 ? unanswered : { type: "failed" };
      }
      if (!(error instanceof WireError)) throw error;
      drops.add({ reason: error.reason, from: name, detail: error.message });
      return unanswered;
    }
  }

  /** Never compressed: the receiver is always a gossipcheck node, and compression costs time. */
  #seal(payload: Uint8Array, options: { readonly reply: boolean }): Uint8Array {
    const { envelope } = this.#options;
    return envelope.sealStream({ type: "user", payload }, { compress: false, ...options });
  }
}
