/**
 * Handles a sender that cannot reach any member. Such a node cannot tell whether the members have failed or
 * its own network has. It reports them as down only if it can reach the receiver and still cannot reach them.
 * After reconnecting, it waits for the membership to recover before it reports anyone as absent.
 * @module
 */
import { CURRENCY } from "../../../gossip/replication/methods.ts";
import type { PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import type { Clock } from "../../../base/platform/runtime.ts";
import type { MemberStatus } from "../../../model/views/fleet_model.ts";
import type { Receiver } from "../receiver_settings.ts";
import type { DeliveryFailure } from "../receivers/attempt.ts";
import type { ReceiverClient } from "../receivers/deliver.ts";

/**
 * How long to wait for the membership to recover: after a lost member has answered a probe, and after the
 * first member is alive again.
 */
const HEALING_MS = { answered: 60_000, back: 15_000 };
/**
 * A node marks the others as failed one by one, which takes minutes in a large cluster. Its local health
 * score shows a partition sooner. The node counts as cut off from this score on, and for this time
 * afterwards.
 */
const CUT_OFF = { score: 5, ms: 60_000 };
/** How many of the lost members are asked, and how long they have to answer. */
const PROBES = { count: 5, timeoutMs: 2_000 };

export interface IsolationOptions {
  readonly self: string;
  /** The local health score of the membership. */
  readonly healthScore: () => number;
  readonly calls: PeerCalls;
  readonly client: Pick<ReceiverClient, "reach">;
  readonly clock: Clock;
}

/** Tracks whether this node is isolated, or is recovering from isolation. */
export class Isolation {
  readonly #options: IsolationOptions;
  /** The members that this node has lost last; empty unless it is isolated. */
  #lost: readonly string[] = [];
  /** Whether a lost member has answered during this isolation. An answer delays the alert only once. */
  #hasAnswer = false;
  #hasLostAll = false;
  #cutOffUntilMs = -Infinity;
  #returningUntilMs = -Infinity;

  constructor(options: IsolationOptions) {
    this.#options = options;
  }

  /** Whether some members have failed, and no other one is alive or this node seems cut off. */
  get isIsolated(): boolean {
    return this.#lost.length > 0;
  }

  /** Whether the members that this node lists as failed may be about to come back. */
  get isReturning(): boolean {
    return this.#options.clock.nowMs() < this.#returningUntilMs;
  }

  /** To be called with each status. */
  update(members: readonly MemberStatus[], downForMs: (name: string) => number): void {
    const { self, healthScore, clock } = this.#options;
    const nowMs = clock.nowMs();
    if (healthScore() >= CUT_OFF.score) this.#cutOffUntilMs = nowMs + CUT_OFF.ms;
    const hasOther = members.some(({ name, state }) => state === "alive" && name !== self);
    if (hasOther && this.#hasLostAll) this.#returningUntilMs = nowMs + HEALING_MS.back;
    const isTrusted = hasOther && nowMs >= this.#cutOffUntilMs;
    this.#lost = isTrusted ? [] : members.filter(({ state }) => state === "failed")
      .map(({ name }) => ({ name, ms: downForMs(name) })).sort((a, b) => a.ms - b.ms)
      .slice(0, PROBES.count).map(({ name }) => name);
    this.#hasLostAll = !hasOther && this.isIsolated;
    this.#hasAnswer &&= this.isIsolated;
  }

  /**
   * Call this before an isolated node reports members as absent. Resolves with `isolated` if it may report
   * them, or with the failure if the receiver is unreachable. The receiver is probed first: if it is
   * reachable because the network is back, the members will answer too.
   */
  async confirm(receiver: Receiver): Promise<"isolated" | "returning" | DeliveryFailure> {
    const { client, clock } = this.#options;
    const failure = await client.reach(receiver);
    if (failure !== undefined) return failure;
    const answers = await Promise.all(this.#lost.map((name) => this.reaches(name)));
    if (!this.#hasAnswer && answers.includes(true)) {
      this.#hasAnswer = true;
      this.#returningUntilMs = clock.nowMs() + HEALING_MS.answered;
    }
    return this.isReturning ? "returning" : "isolated";
  }

  /** Whether a member answers now. The membership takes seconds to notice a change. Never rejects. */
  async reaches(name: string): Promise<boolean> {
    const { ok } = await this.#options.calls.call(name, CURRENCY, true, PROBES.timeoutMs);
    return ok;
  }
}
