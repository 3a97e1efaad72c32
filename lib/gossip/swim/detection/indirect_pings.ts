/**
 * Indirect pings for other nodes (ping-req of SWIM section 3.1; Lifeguard's nacks; memberlist's
 * `handleIndirectPing`): this node pings the target and forwards the ack.
 * @module
 */
import { formatAddress } from "../../../base/address.ts";
import type { Address } from "../../../base/platform/runtime.ts";
import type { IndirectPing } from "../../wire/messages.ts";
import type { LocalNode } from "../local_node.ts";

/** An indirect ping whose target has not answered yet. */
interface Pending {
  readonly target: string;
  readonly requester: Address;
  readonly requesterName: string;
  /** Sequence number in the request. */
  readonly sequence: number;
  readonly wantsNack: boolean;
}

/** Maximum number of pending indirect pings; further ones are dropped. */
const PENDING_MAX = 1_024;
/** Maximum number of them to one target. Few nodes probe one member at the same time. */
const PENDING_TO_TARGET_MAX = 8;

/** Pings members on behalf of other nodes. */
export class IndirectPings {
  readonly #node: LocalNode;
  /** By the sequence number of this node's ping. */
  readonly #pending = new Map<number, Pending>();
  /** How many are pending, by the address of the target. */
  readonly #toTarget = new Map<string, number>();

  constructor(options: { readonly node: LocalNode }) {
    this.#node = options.node;
  }

  /** Handles an indirect ping; `from` is the source address of its packet. */
  request(message: IndirectPing, from: Address): void {
    const node = this.#node;
    const key = formatAddress(message.target);
    const target = node.table.at(message.target);
    if (target === undefined && !node.authenticates) {
      const detail = `indirect ping for ${key}, which is no member`;
      return node.drop("unexpected", { from, detail });
    }
    const full = this.#full(key);
    if (full !== undefined) return node.drop("too_many", { from, detail: full });
    const sequence = node.nextSequence();
    this.#pending.set(sequence, {
      target: key,
      requester: node.replyAddress(message, from),
      requesterName: message.source?.name ?? "",
      sequence: message.sequence,
      wantsNack: message.wantsNack,
    });
    this.#toTarget.set(key, (this.#toTarget.get(key) ?? 0) + 1);
    node.options.effects.setTimer(node.settings.probeTimeoutMs, {
      type: "indirect_ping_deadline",
      sequence,
    });
    node.send(message.target, {
      messages: [node.ping(sequence, message.targetName)],
      peer: target,
      piggyback: true,
    });
  }

  /** Why no further ping to the target may be pending; undefined if it may. */
  #full(target: string): string | undefined {
    if (this.#pending.size >= PENDING_MAX) {
      return `too many pending indirect pings; maximum ${PENDING_MAX}`;
    }
    if ((this.#toTarget.get(target) ?? 0) < PENDING_TO_TARGET_MAX) return undefined;
    return `too many pending indirect pings to ${target}; maximum ${PENDING_TO_TARGET_MAX}`;
  }

  #take(sequence: number): Pending | undefined {
    const pending = this.#pending.get(sequence);
    if (pending === undefined) return undefined;
    this.#pending.delete(sequence);
    const others = (this.#toTarget.get(pending.target) ?? 1) - 1;
    if (others === 0) this.#toTarget.delete(pending.target);
    else this.#toTarget.set(pending.target, others);
    return pending;
  }

  /** Forwards an ack to the requester. Returns false if `sequence` is not a pending ping. */
  ack(sequence: number): boolean {
    const pending = this.#take(sequence);
    if (pending === undefined) return false;
    const payload = new Uint8Array();
    this.#node.send(pending.requester, {
      messages: [{ type: "ack", sequence: pending.sequence, payload }],
      peer: this.#node.table.get(pending.requesterName),
      piggyback: true,
    });
    return true;
  }

  /** Sends a nack, if requested: the target did not answer in time. */
  deadline(sequence: number): void {
    const pending = this.#take(sequence);
    if (!pending?.wantsNack) return;
    this.#node.send(pending.requester, {
      messages: [{ type: "nack", sequence: pending.sequence }],
      peer: this.#node.table.get(pending.requesterName),
      piggyback: this.#node.authenticates,
    });
  }
}
