/**
 * Detects that no member reaches this node although it reaches them, as behind NAT. Only a ping proves
 * that the published address works: an ack may take the way that this node's own packet has opened.
 *
 * Silence alone proves nothing, since members choose whom to probe at random. So this node must also
 * have been suspected, and the members that it then asks to ping it must have failed to.
 * @module
 */
import type { IndirectPing } from "../../wire/messages.ts";
import type { LocalNode } from "../local_node.ts";

/** Rounds in which members are asked to ping this node before it counts as unreachable. */
const ASKING_ROUNDS = 3;
/** The rounds without a ping in which a node that was never pinged fetches a member's view of it. */
const FIRST_PULLS = [3, 5, 7, 10];
/** The same for a node that was pinged before: such gaps are rare by chance. */
const LATER_PULLS = [8, 16];
/** A node that was never pinged is in doubt for at most this many rounds. */
const UNCERTAIN_ROUNDS = 12;
/** After this many probe intervals without a member, a node no longer counts as unreachable. */
const ALONE_INTERVALS = 60;

export interface OwnReachabilityOptions {
  readonly node: LocalNode;
  /** Opens a push/pull with a member. */
  readonly pushPull: () => void;
}

/** Whether members reach this node. A round is a probe interval in which a member has answered. */
export class OwnReachability {
  readonly #node: LocalNode;
  readonly #options: OwnReachabilityOptions;
  /** Of its indirect pings; undefined before the first. */
  #sequence: number | undefined;
  #wasPinged = false;
  #isUnreachable = false;
  /** The transport of the acks in this probe interval; UDP if both have brought one. */
  #answeredOver: "udp" | "tcp" | undefined;
  /** Rounds since the last ping. */
  #silentRounds = 0;
  /** The silent rounds in which members were asked for a ping. */
  #askedRounds = 0;
  /** Whether a member has suspected this node since the last ping. */
  #isSuspected = false;
  #aloneIntervals = 0;

  constructor(options: OwnReachabilityOptions) {
    this.#node = options.node;
    this.#options = options;
  }

  /** `unknown` while this node has just joined, and no member has pinged it yet. */
  get state(): "reachable" | "unreachable" | "unknown" {
    if (this.#isUnreachable) return "unreachable";
    const isNew = !this.#wasPinged && this.#silentRounds < UNCERTAIN_ROUNDS;
    return isNew && this.#node.table.activeCount > 0 ? "unknown" : "reachable";
  }

  /** Notes a ping for this node, over UDP or TCP. */
  pinged(): void {
    this.#wasPinged = true;
    this.#reset();
  }

  /** Notes that a member has answered a probe. */
  answered(over: "udp" | "tcp"): void {
    if (this.#answeredOver !== "udp") this.#answeredOver = over;
  }

  /** Whether an ack is the one that a member forwards for an indirect ping of this node itself. */
  isOwnAck(sequence: number): boolean {
    return sequence === this.#sequence;
  }

  /** Notes that a member considers this node suspect or failed. */
  suspected(): void {
    this.#isSuspected = true;
  }

  /** To be called once in each probe interval. */
  tick(): void {
    const over = this.#answeredOver;
    this.#answeredOver = undefined;
    this.#aloneIntervals = this.#node.table.activeCount === 0 ? this.#aloneIntervals + 1 : 0;
    if (this.#aloneIntervals >= ALONE_INTERVALS) return this.#reset();
    if (over === undefined) return;
    const round = ++this.#silentRounds;
    if (this.#isSuspected && this.#askedRounds >= ASKING_ROUNDS) this.#set(true);
    // An ack over UDP would carry the suspicion. Without one, only a push/pull brings it.
    const pulls = this.#wasPinged ? LATER_PULLS : FIRST_PULLS;
    const lacksPackets = over === "tcp" && round >= pulls[0]!;
    if (lacksPackets && !this.#isSuspected && pulls.includes(round)) this.#options.pushPull();
    // The first round gives the members time to ping this node by themselves.
    if (round === 1 || (!this.#isSuspected && !lacksPackets)) return;
    const isAsking = this.#askedRounds++ < ASKING_ROUNDS;
    this.#askForPings(isAsking ? this.#node.settings.indirectChecks : 1);
  }

  /** Sends indirect pings whose target is this node. */
  #askForPings(count: number): void {
    const node = this.#node;
    const { name, address } = node.self.member;
    this.#sequence ??= node.nextSequence();
    const request: IndirectPing = {
      type: "indirectPing",
      sequence: this.#sequence,
      target: address,
      targetName: name,
      wantsNack: false,
      source: { name, address },
    };
    for (const peer of node.table.selectActive({ count, accept: () => true })) {
      node.send(peer.member.address, { messages: [request], peer, piggyback: false });
    }
  }

  #reset(): void {
    this.#silentRounds = 0;
    this.#askedRounds = 0;
    this.#isSuspected = false;
    this.#set(false);
  }

  #set(isUnreachable: boolean): void {
    if (isUnreachable === this.#isUnreachable) return;
    this.#isUnreachable = isUnreachable;
    const { address } = this.#node.self.member;
    this.#node.emit({ type: "own_reachability", address, isUnreachable });
  }
}
