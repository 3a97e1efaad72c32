/**
 * Handles the messages of a packet: pings and acks, messages about members, application messages.
 * @module
 */
import type { Address } from "../../base/platform/runtime.ts";
import type { PacketMessage, Ping } from "../wire/messages.ts";
import type { IndirectPings } from "./detection/indirect_pings.ts";
import type { LocalNode } from "./local_node.ts";
import type { NameCheck } from "./name_check.ts";
import type { OwnReachability } from "./detection/own_reachability.ts";
import type { FailureDetector } from "./detection/probe.ts";
import type { StateMessages } from "./state_messages.ts";
import { isForThisNode } from "./streams.ts";
import type { SuspicionTimers } from "./detection/suspicion_timers.ts";

export interface PacketsOptions {
  readonly node: LocalNode;
  readonly stateMessages: StateMessages;
  readonly detector: FailureDetector;
  readonly suspicions: SuspicionTimers;
  readonly indirectPings: IndirectPings;
  readonly own: OwnReachability;
  readonly names: NameCheck;
}

/** Maximum number of suspect and dead messages that one packet causes to be rebroadcast. */
const PACKET_REBROADCASTS = 255;

/** Passes each message to the part that it is for. */
export class Packets {
  readonly #node: LocalNode;
  readonly #options: PacketsOptions;

  constructor(options: PacketsOptions) {
    this.#node = options.node;
    this.#options = options;
  }

  /** Handles one message. */
  receive(message: PacketMessage, from: Address): void {
    const { stateMessages, detector, indirectPings, names } = this.#options;
    const source = {
      from,
      answerTo: from,
      suppressAlive: false,
      rebroadcasts: PACKET_REBROADCASTS,
    };
    switch (message.type) {
      case "ping":
        return this.#answerPing(message, from);
      case "indirectPing":
        return indirectPings.request(message, from);
      case "ack":
        return this.#receiveAck(message.sequence, from);
      case "nack":
        if (!detector.nack(message.sequence)) {
          this.#node.drop("unexpected", { from, detail: "nack without a probe" });
        }
        return;
      case "alive":
        if (names.contested && message.name !== this.#node.name) return;
        return stateMessages.alive(message, source);
      case "suspect":
        return stateMessages.suspect(message, source);
      case "dead":
        return stateMessages.dead(message, source);
      case "user":
        return this.#node.emit({ type: "user_message", from, payload: message.payload });
      default:
        return message satisfies never;
    }
  }

  #answerPing(ping: Ping, from: Address): void {
    if (!isForThisNode(ping, { node: this.#node, from })) return;
    if (this.#options.names.isOwn(ping)) return;
    this.#options.own.pinged();
    const ack: PacketMessage = {
      type: "ack",
      sequence: ping.sequence,
      payload: new Uint8Array(),
    };
    const source = ping.source?.name ?? "";
    const accusation = this.#options.stateMessages.accusation(source);
    this.#node.send(this.#node.replyAddress(ping, from), {
      messages: accusation === undefined ? [ack] : [ack, accusation],
      peer: this.#node.table.get(source),
      piggyback: true,
    });
  }

  #receiveAck(sequence: number, from: Address): void {
    const { detector, suspicions, indirectPings, names, own } = this.#options;
    if (detector.ack(sequence, from) || suspicions.ack(sequence, from)) return;
    if (indirectPings.ack(sequence) || names.ack(sequence) || own.isOwnAck(sequence)) return;
    if (this.#node.introductions.ack(sequence, from)) return;
    this.#node.drop("unexpected", { from, detail: "ack without a ping" });
  }
}
