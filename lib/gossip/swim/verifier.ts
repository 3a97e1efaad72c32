/**
 * Verifies a member before the application sends it a message: a ping over UDP and, without an ack,
 * one over TCP. Only a node at the member's address can know their sequence numbers.
 * @module
 */
import type { LocalNode } from "./local_node.ts";
import type { TrackedMember } from "./members.ts";
import type { Streams } from "./streams.ts";

/** Wait for the ack over UDP. */
const PACKET_TIMEOUT_MS = 300;
/** Wait for the ack over TCP, which sends three SYNs in this time. */
export const STREAM_TIMEOUT_MS = 3_500;

/** Called with the protocol over which the member has answered; `undefined` if it has not. */
export type Verified = (over: "udp" | "tcp" | undefined) => void;

interface Verification {
  readonly record: TrackedMember;
  readonly waiting: Verified[];
  readonly cancelTimer: () => void;
}

/** The verifications in progress, one for each member. */
export class Verifier {
  readonly #node: LocalNode;
  readonly #streams: Streams;
  readonly #pending = new Map<string, Verification>();

  constructor(node: LocalNode, streams: Streams) {
    this.#node = node;
    this.#streams = streams;
  }

  /** Pings a member, unless that is in progress. Calls `done` once, never from inside this call. */
  verify(record: TrackedMember, done: Verified): void {
    const { name } = record.member;
    const pending = this.#pending.get(name);
    if (pending !== undefined) return void pending.waiting.push(done);
    const { effects } = this.#node.options;
    const cancelTimer = effects.setTimer(PACKET_TIMEOUT_MS, { type: "verify", name });
    const verification = { record, waiting: [done], cancelTimer };
    this.#pending.set(name, verification);
    this.#node.verify(record, () => this.#end(verification, "udp"));
  }

  /** Handles the timer of a member: no ack has come over UDP. */
  timeout(name: string): void {
    const verification = this.#pending.get(name);
    if (verification === undefined) return;
    this.#streams.ping({
      record: verification.record,
      timeoutMs: STREAM_TIMEOUT_MS,
      verified: (ok) => this.#end(verification, ok ? "tcp" : undefined),
    });
  }

  #end(verification: Verification, over: Parameters<Verified>[0]): void {
    const { name } = verification.record.member;
    if (this.#pending.get(name) !== verification) return;
    this.#pending.delete(name);
    verification.cancelTimer();
    for (const done of verification.waiting) done(over);
  }
}
