/**
 * Nodes with one name: keeps this node from joining under the name of a live member, and knows which
 * members' names another live node has as well. That a node lives is proven by its ack to a ping for
 * the name at its address.
 * @module
 */
import type { Address } from "../../base/platform/runtime.ts";
import { formatAddress, sameAddress } from "../../base/address.ts";
import type { Ping, PushPullNode } from "../wire/messages.ts";
import type { LocalNode } from "./local_node.ts";

/** Time between two checks of a conflict. */
const CHECK_INTERVAL_MS = 5_000;
/** Acks are valid for this time; without one a conflict is dropped. */
const PROOF_MS = 3 * CHECK_INTERVAL_MS;
/**
 * If no ping reaches the other node: after this time in which members list it as alive, it is. Failure
 * detection takes far less, also in a large cluster.
 */
const LISTED_ALIVE_MS = 180_000;
/** Conflicts that are checked; each causes two packets per interval. */
const CONFLICTS_MAX = 64;

/** Another node with the name of a member. */
interface Conflict {
  readonly address: Address;
  /** Sequence number of the pings to it. */
  readonly sequence: number;
  /** Sequence number of the pings to the member. */
  readonly memberSequence: number;
  readonly noticedMs: number;
  ackedMs: number;
  memberAckedMs: number;
}

/** Knows whose name is used twice. */
export class NameCheck {
  readonly #node: LocalNode;
  readonly #conflicts = new Map<string, Conflict>();
  /** Whether a member has listed this node, or no other node of this name. */
  #accepted = false;
  /** Since when members list another node as alive; undefined if none does. */
  #listedSinceMs: number | undefined;
  /** The member that lists it, and what it lists. */
  #listed: { readonly by: Address; readonly incarnation: number } | undefined;
  #taken = false;
  #generation = 0;
  #armed = false;

  constructor(options: { readonly node: LocalNode }) {
    this.#node = options.node;
  }

  /**
   * Whether this node has not joined, and another one claims its name. It must then learn of no member
   * from gossip, or it would join without a push/pull.
   */
  get contested(): boolean {
    return !this.#accepted && this.#node.clusterSize === 1 && this.#conflicts.has(this.#node.name);
  }

  /** The other address at which a node with this name lives; undefined if there is none. */
  conflict(name: string): Address | undefined {
    const conflict = this.#conflicts.get(name);
    if (conflict === undefined || !this.#isProven(name, conflict)) return undefined;
    return conflict.address;
  }

  /**
   * Why this node must not join through the member that replied with this state: it lists another
   * live node of this name. `undefined` if this node may join. Once it has joined it stays.
   */
  refusal(nodes: readonly PushPullNode[], from: Address): string | undefined {
    if (this.#accepted) return undefined;
    const { name, self } = this.#node;
    const listed = nodes.find((node) => node.name === name);
    if (listed?.state === "dead" && !sameAddress(listed.address, self.member.address)) {
      this.#listedSinceMs = undefined;
      return undefined;
    }
    if (
      listed === undefined || listed.state === "left" ||
      sameAddress(listed.address, self.member.address)
    ) {
      this.#accepted = true;
      this.#conflicts.delete(name);
      return undefined;
    }
    this.#listed = { by: from, incarnation: listed.incarnation };
    this.#listedSinceMs ??= this.#node.nowMs();
    this.notice(name, listed.address);
    if (this.#node.nowMs() - this.#listedSinceMs > LISTED_ALIVE_MS) this.#nameTaken(listed.address);
    return `the name ${JSON.stringify(name)} belongs to the member at ` +
      `${formatAddress(listed.address)}, which is ${listed.state}`;
  }

  /** Checks whether a node that claims the name of a member lives. */
  notice(name: string, address: Address): void {
    const known = this.#conflicts.get(name);
    if (known !== undefined && sameAddress(known.address, address)) return this.#check(name, known);
    if (known === undefined && this.#conflicts.size >= CONFLICTS_MAX) return;
    if (known !== undefined && this.#isProven(name, known)) return;
    const conflict: Conflict = {
      address,
      sequence: this.#node.nextSequence(),
      memberSequence: this.#node.nextSequence(),
      noticedMs: this.#node.nowMs(),
      ackedMs: -Infinity,
      memberAckedMs: -Infinity,
    };
    this.#conflicts.set(name, conflict);
    this.#check(name, conflict);
    this.#arm();
  }

  /** Handles an ack in a packet. Returns false if `sequence` is not that of a ping of a check. */
  ack(sequence: number): boolean {
    for (const [name, conflict] of this.#conflicts) {
      if (conflict.memberSequence === sequence) {
        conflict.memberAckedMs = this.#node.nowMs();
        return true;
      }
      if (conflict.sequence !== sequence) continue;
      conflict.ackedMs = this.#node.nowMs();
      if (name === this.#node.name) this.#nameTaken(conflict.address);
      return true;
    }
    return false;
  }

  /**
   * Whether this node sent the ping itself, to another address that reaches it. It then declares the
   * member left that it was at that address, so that it can join at its present one.
   */
  isOwn(ping: Ping): boolean {
    const { name, self } = this.#node;
    const conflict = this.#conflicts.get(name);
    if (conflict?.sequence !== ping.sequence || ping.source?.name !== name) return false;
    if (!sameAddress(ping.source.address, self.member.address)) return false;
    this.#conflicts.delete(name);
    if (this.#listed === undefined || this.#accepted) return true;
    const { by, incarnation } = this.#listed;
    this.#node.updateSelf({}, incarnation);
    this.#node.send(by, {
      messages: [{ type: "dead", name, incarnation, from: name }],
      piggyback: false,
    });
    return true;
  }

  /** Handles its timer: checks all conflicts, and drops those that nothing proves. */
  fire(generation: number): void {
    if (generation !== this.#generation) return;
    this.#armed = false;
    const now = this.#node.nowMs();
    for (const [name, conflict] of this.#conflicts) {
      const isNew = now - conflict.noticedMs < PROOF_MS;
      if (isNew || this.#isProven(name, conflict)) this.#check(name, conflict);
      else this.#conflicts.delete(name);
    }
    if (this.#conflicts.size > 0) this.#arm();
  }

  #isProven(name: string, { ackedMs, memberAckedMs }: Conflict): boolean {
    const sinceMs = this.#node.nowMs() - PROOF_MS;
    const memberLives = name === this.#node.name || memberAckedMs >= sinceMs;
    return memberLives && ackedMs >= sinceMs;
  }

  #check(name: string, { address, sequence, memberSequence }: Conflict): void {
    this.#ping(name, { to: address, sequence });
    if (name === this.#node.name) return;
    const member = this.#node.table.get(name)?.member;
    if (member === undefined || sameAddress(member.address, address)) {
      this.#conflicts.delete(name);
      return;
    }
    this.#ping(name, { to: member.address, sequence: memberSequence });
  }

  #ping(name: string, { to, sequence }: { to: Address; sequence: number }): void {
    const messages = [this.#node.ping(sequence, name)];
    this.#node.send(to, { messages, piggyback: false });
  }

  #nameTaken(address: Address): void {
    if (this.#accepted || this.#taken || this.#listed === undefined) return;
    this.#taken = true;
    this.#node.emit({ type: "name_taken", name: this.#node.name, address });
  }

  #arm(): void {
    if (this.#armed) return;
    this.#armed = true;
    this.#node.options.effects.setTimer(CHECK_INTERVAL_MS, {
      type: "name_check",
      generation: ++this.#generation,
    });
  }
}
