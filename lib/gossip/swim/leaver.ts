/**
 * Leaving the cluster: broadcasts this node's own dead message, so that other nodes see that it left
 * and not that it failed (memberlist's `Leave`). In a Serf cluster Serf's leave intent precedes it.
 * @module
 */
import { encodeMessage } from "../wire/codec.ts";
import type { UserMessage } from "../wire/messages.ts";
import type { LocalNode } from "./local_node.ts";
import { inSerfCluster, leaveIntent } from "./serf.ts";

export interface LeaverOptions {
  readonly node: LocalNode;
  /** Runs one round of gossip now. */
  readonly gossip: () => void;
  /** Whether another node may have merged the state of this one, and its reply has not arrived. */
  readonly exchanging: () => boolean;
}

/** The name under which Serf's leave intent is queued. */
const INTENT = "serf leave";
/** Serf agents to which the intent is also sent directly. They pass it on to others. */
const DIRECT_MAX = 64;
/** How long a node without other members waits for the reply to its push/pull. */
const REPLY_WAIT_MS = 1_000;

/** Makes this node leave its cluster, once. */
export class Leaver {
  readonly #node: LocalNode;
  readonly #options: LeaverOptions;
  #state: "member" | "announcing" | "leaving" | "left" = "member";
  #untilMs = Infinity;
  #generation = 0;

  constructor(options: LeaverOptions) {
    this.#node = options.node;
    this.#options = options;
  }

  /** Whether this node has left. */
  get left(): boolean {
    return this.#state === "left";
  }

  /** Begins to leave; emits `left` once the broadcasts are sent, after `timeoutMs` at the latest. */
  leave(timeoutMs: number): void {
    if (this.#state !== "member") return;
    const node = this.#node;
    this.#untilMs = node.nowMs() + timeoutMs;
    if (node.table.activeCount > 0 && inSerfCluster(node.self.member.versions)) {
      this.#state = "announcing";
      const intent: UserMessage = {
        type: "user",
        payload: leaveIntent(node.name, node.serfTime + 1),
      };
      node.broadcasts.queueApplication(INTENT, encodeMessage(intent));
      this.#sendToAgents(intent);
      this.#arm(timeoutMs / 2);
      this.#options.gossip();
      return;
    }
    this.#broadcastLeave();
  }

  /** Continues after a round of gossip, if the broadcast was transmitted often enough. */
  gossiped(): void {
    const { broadcasts, name } = this.#node;
    if (this.#state === "announcing" && !broadcasts.hasApplication(INTENT)) this.#broadcastLeave();
    else if (this.#state === "leaving" && !broadcasts.membership.has(name)) this.#finish();
  }

  /**
   * Continues after a push/pull: a node that leaves while it joins learns only now whom to tell. They
   * would else list it as failed.
   */
  exchanged(): void {
    const { table } = this.#node;
    if (this.#state !== "leaving") return;
    if (table.activeCount > 0) this.#announce();
    else if (!this.#options.exchanging()) this.#finish();
  }

  /** Continues when the timer fires, even if the broadcast was not transmitted often enough. */
  timeUp(generation: number): void {
    if (generation !== this.#generation) return;
    if (this.#state === "announcing") this.#broadcastLeave();
    else if (this.#state === "leaving") this.#finish();
  }

  /**
   * Members that run gossipcheck do not pass the intent on, and the few transmissions of a broadcast
   * may all go to them: then an agent would hear of the dead message first.
   */
  #sendToAgents(intent: UserMessage): void {
    const node = this.#node;
    const agents = node.table.selectActive({
      count: DIRECT_MAX,
      accept: (record) => !node.runsGossipcheck(record),
    });
    for (const peer of agents) {
      node.send(peer.member.address, { messages: [intent], peer, piggyback: false });
    }
  }

  #broadcastLeave(): void {
    const node = this.#node;
    this.#state = "leaving";
    node.leaving = true;
    const { name, incarnation } = node.self.member;
    node.table.update(node.self, {
      ...node.self.member,
      state: "left",
      stateSinceMs: node.nowMs(),
    });
    const message = encodeMessage({ type: "dead", name, incarnation, from: name });
    node.broadcasts.membership.queue(name, message);
    if (node.table.activeCount > 0) return this.#announce();
    if (!this.#options.exchanging()) return this.#finish();
    this.#arm(Math.min(this.#restMs, REPLY_WAIT_MS));
  }

  #announce(): void {
    this.#arm(this.#restMs);
    this.#options.gossip();
  }

  get #restMs(): number {
    return Math.max(this.#untilMs - this.#node.nowMs(), 0);
  }

  #finish(): void {
    this.#state = "left";
    this.#node.emit({ type: "left" });
  }

  #arm(delayMs: number): void {
    this.#node.options.effects.setTimer(delayMs, {
      type: "leave",
      generation: ++this.#generation,
    });
  }
}
