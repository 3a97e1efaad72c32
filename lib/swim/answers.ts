/**
 * Answers to the nodes that believe this node suspect or dead: an alive message at once, and again
 * with the next rounds of gossip. Gossip alone may reach such a node too late, or never if it
 * considers this node dead.
 * @module
 */
import type { Address } from "../runtime.ts";
import type { LocalNode } from "./local_node.ts";

/** Maximum number of nodes that wait for a repeated alive message. */
const WAITING_MAX = 32;
/** Number of alive messages that such a node gets. */
const TIMES = 3;

/** The answers of one node to its accusers. */
export class Answers {
  readonly #node: LocalNode;
  /** Nodes to send further alive messages to, by name. */
  readonly #waiting = new Map<string, { readonly to: Address; times: number }>();

  /** Begins without accusers. */
  constructor(node: LocalNode) {
    this.#node = node;
  }

  /** Whether a node waits for a further message, or for its next accusation to count. */
  get waiting(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * Answers a node, unless it has just been answered. An unverified member for which the answer is too
   * long (`answer_limit.ts`) is pinged first. If that is not possible either, only gossip refutes.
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
