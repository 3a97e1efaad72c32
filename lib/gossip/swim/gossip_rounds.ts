/**
 * Rounds of gossip: each sends queued broadcasts to a few random members (SWIM section 4.1;
 * memberlist's `gossip` in `state.go`). While there is nothing to send, or nobody to send it to, no
 * timer runs: it would wake a node at rest five times a second.
 * @module
 */
import { COMPOUND_MAX_PARTS } from "../../base/limits.ts";
import type { Address } from "../../base/platform/runtime.ts";
import type { Leaver } from "./leaver.ts";
import type { LocalNode } from "./local_node.ts";

export interface GossipRoundsOptions {
  readonly node: LocalNode;
  readonly answers: Answers;
  /** The part of the machine that leaves the cluster; a function, since it is made later. */
  readonly leaver: () => Leaver;
  /** Starts the timer of the next round. */
  readonly arm: (delayMs: number) => void;
}

/** The rounds of gossip of one node. */
export class GossipRounds {
  readonly #options: GossipRoundsOptions;
  #rests = false;

  constructor(options: GossipRoundsOptions) {
    this.#options = options;
  }

  /** Runs a round when its timer has fired, and arms the next one if there may be more to do. */
  fire(): void {
    const { node, answers, arm } = this.#options;
    const more = this.round();
    this.#rests = !more && !answers.waiting && !node.leaving;
    if (!this.#rests) arm(node.settings.gossipIntervalMs);
  }

  /** To be called when there is something to send, or a member to send it to. */
  wake(): void {
    if (!this.#rests) return;
    this.#rests = false;
    const { node, arm } = this.#options;
    arm(node.settings.gossipIntervalMs * node.options.random.next());
  }

  /** Runs a round now. Returns whether there are more broadcasts, and members to send them to. */
  round(): boolean {
    const { node, answers, leaver } = this.#options;
    const { table, settings, broadcasts } = node;
    answers.repeat();
    const sinceMs = node.nowMs() - settings.gossipToTheDeadMs;
    const receivers = broadcasts.idle ? [] : table.selectForGossip(settings.gossipNodes, sinceMs);
    for (const peer of receivers) {
      const roomBytes = node.options.envelope.packetRoomBytes();
      const parts = node.takeBroadcasts(roomBytes, COMPOUND_MAX_PARTS);
      if (parts.length === 0) break;
      node.addNotice(peer.member.address, { parts, peer });
      node.sendParts(peer.member.address, { parts, peer });
    }
    leaver().gossiped();
    return !broadcasts.idle && receivers.length > 0;
  }
}

/** Maximum number of nodes that wait for a repeated alive message. */
const WAITING_MAX = 32;
/** Number of alive messages that such a node gets. */
const TIMES = 3;

/**
 * Refutes directly to the nodes that believe this node suspect or dead: an alive message at once, and
 * again with the next rounds. Gossip alone may reach such a node too late, or never if it considers this
 * node dead.
 */
export class Answers {
  readonly #node: LocalNode;
  /** Nodes to send further alive messages to, by name. */
  readonly #waiting = new Map<string, { readonly to: Address; times: number }>();

  constructor(node: LocalNode) {
    this.#node = node;
  }

  /** Whether a node waits for a further message, or for its next accusation to count. */
  get waiting(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * Answers a node, unless it has just been answered. An unverified member for which the answer is too
   * long (`AnswerLimit`) is pinged first. If that is not possible either, only gossip refutes.
   */
  answer(accuser: string, to: Address): void {
    if (this.#waiting.has(accuser) || this.#waiting.size >= WAITING_MAX) return;
    const record = this.#node.table.at(to);
    const mayRepeat = this.#node.authenticates || record?.verified === true;
    this.#waiting.set(accuser, { to, times: mayRepeat ? TIMES - 1 : 0 });
    if (this.#node.fits(this.#node.ownAlive(), to)) this.#sendAlive(to);
    else if (record !== undefined) this.#node.verify(record, () => this.#sendAlive(to));
    this.#node.gossipSoon();
  }

  /** Repeats the answers, in each round of gossip. */
  repeat(): void {
    for (const [accuser, answer] of this.#waiting) {
      if (answer.times > 0) this.#sendAlive(answer.to);
      if (--answer.times <= 0) this.#waiting.delete(accuser);
    }
  }

  #sendAlive(to: Address): void {
    const peer = this.#node.table.at(to);
    this.#node.send(to, { messages: [this.#node.ownAlive()], peer, piggyback: false });
  }
}
