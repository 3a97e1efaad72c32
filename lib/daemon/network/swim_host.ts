/**
 * Carries out the effects of the membership machine: packets, requests over TCP, timers, events.
 * @module
 */
import { GossipcheckError } from "../../base/errors.ts";
import { DEFAULT_CLIENT_PORT, DEFAULT_NODE_PORT } from "../../base/limits.ts";
import type { Address, DatagramSocket, Network, Timers } from "../../base/platform/runtime.ts";
import type { Exchange, SwimEffects, SwimEvent, SwimTimer } from "../../gossip/swim/types.ts";
import type { Envelope } from "../../gossip/wire/envelope.ts";
import { StreamReader } from "../../gossip/wire/stream_reader.ts";
import type { StreamMessage } from "../../gossip/wire/messages.ts";
import { readMessage, withStream } from "./stream_io.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import type { Lag } from "../../base/platform/lag.ts";

/** The calls of a `SwimHost` into the membership machine. */
export interface SwimInput {
  /** Handles a timer that fired. */
  fire(timer: SwimTimer): void;
  /** Handles the reply to a request. */
  receiveReply(exchange: Exchange, message: StreamMessage): void;
  /** Handles the failure of a request. */
  exchangeFailed(exchange: Exchange, reason: string): void;
}

export interface SwimHostOptions {
  /** Sends packets. */
  readonly socket: DatagramSocket;
  /** Opens streams to other nodes. */
  readonly network: Network;
  readonly timers: Timers;
  /** Lengthens exchanges and suspicions, since a slow node reads replies and refutations late. Default: none. */
  readonly lag?: Pick<Lag, "factor" | "recentFactor">;
  /** Opens replies. */
  readonly envelope: Envelope;
  /** The membership machine; called only after it has asked for something. */
  readonly machine: SwimInput;
  /** Handles the events of the machine. */
  readonly onEvent: (event: SwimEvent) => void;
}

/** After `close` nothing is sent and the machine is not called any more. */
export class SwimHost implements SwimEffects {
  readonly #options: SwimHostOptions;
  readonly #timers: TimerSet;

  constructor(options: SwimHostOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
  }

  /** Sends one packet. */
  sendPacket(to: Address, packet: Uint8Array): void {
    this.#options.socket.send(to, packet);
  }

  /** Opens a stream, writes the request and reads one message; calls the machine with it or the failure. */
  openExchange(
    exchange: Exchange,
    request: Uint8Array,
    timeoutMs: number,
  ): void {
    void this.#exchange(exchange, request, timeoutMs * (this.#options.lag?.factor ?? 1));
  }

  /** Calls the machine with `timer` after `delayMs`, unless the returned function is called before. */
  setTimer(delayMs: number, timer: SwimTimer): () => void {
    // A probe or a final check whose timer comes late is abandoned, so with longer timers it would never end.
    const isLengthened = timer.type === "suspicion" && !timer.isFinalCheck;
    const factor = (isLengthened && this.#options.lag?.recentFactor) || 1;
    return this.#timers.after(delayMs * factor, () => this.#options.machine.fire(timer));
  }

  /** Passes an event to its handler. */
  emit(event: SwimEvent): void {
    this.#options.onEvent(event);
  }

  /** Ends all timers, and sends and calls back nothing more. */
  close(): void {
    this.#timers.close();
  }

  async #exchange(
    exchange: Exchange,
    request: Uint8Array,
    timeoutMs: number,
  ): Promise<void> {
    const outcome = await this.#ask(exchange.to, request, timeoutMs);
    if (this.#timers.closed) return;
    const machine = this.#options.machine;
    if (typeof outcome === "string") machine.exchangeFailed(exchange, outcome);
    else machine.receiveReply(exchange, outcome);
  }

  /** The reply, or the reason why there is none. */
  async #ask(
    to: Address,
    request: Uint8Array,
    timeoutMs: number,
  ): Promise<StreamMessage | string> {
    const { network, timers, envelope } = this.#options;
    try {
      return await withStream({ network, timers, to, timeoutMs }, async (stream) => {
        await stream.write(request);
        const reply = await readMessage(stream, {
          reader: new StreamReader({ envelope, reply: true }),
        });
        return reply ?? explainNoAnswer(to);
      });
    } catch (error) {
      if (error instanceof GossipcheckError) return error.message;
      throw error;
    }
  }
}

/** A daemon says nothing to a stranger on any of its ports, so only the port's number hints at the cause. */
function explainNoAnswer({ port }: Address): string {
  const head = "the other end closed the connection without an answer";
  const wrongPort = "this is its port for gcheck, and -peers needs that of its -bind";
  if (port === DEFAULT_CLIENT_PORT) return `${head}: ${wrongPort} (default ${DEFAULT_NODE_PORT})`;
  const wrongKey = `${head}: it probably has another cluster key or label`;
  return port === DEFAULT_NODE_PORT ? wrongKey : `${wrongKey}; or ${wrongPort}`;
}
