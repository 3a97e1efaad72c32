/**
 * A node that no member answers cannot know who has failed: they, or its own network. It reports them
 * only if it reaches the receiver and still none of them. When it returns, it waits for the membership
 * to heal before it says who is absent.
 * @module
 */
import { CURRENCY } from "../../cluster/replication/methods.ts";
import type { PeerCalls } from "../../cluster/transport/peer_calls.ts";
import type { Clock } from "../../runtime/runtime.ts";
import type { MemberStatus } from "../../status/fleet_model.ts";
import type { Receiver } from "../receiver_settings.ts";
import type { DeliveryFailure } from "../receivers/attempt.ts";
import type { ReceiverClient } from "../receivers/deliver.ts";

/** The time that the membership gets to heal: after a member has answered, and after the first is back. */
const HEALING_MS = { answered: 60_000, back: 15_000 };
/**
 * A node declares the others failed one by one, which takes minutes in a large cluster. Its health score
 * shows sooner that it is cut off: from this score on, and for this time afterwards.
 */
const CUT_OFF = { score: 5, ms: 60_000 };
/** How many of the lost members are asked, and how long they have to answer. */
const PROBES = { count: 5, timeoutMs: 2_000 };

/** Options of `Isolation`. */
export interface IsolationOptions {
  readonly self: string;
  /** The local health score of the membership. */
  readonly healthScore: () => number;
  readonly calls: PeerCalls;
  readonly client: Pick<ReceiverClient, "reach">;
  readonly clock: Clock;
}

/** Whether one node is isolated, or returns from that. */
export class Isolation {
  readonly #options: IsolationOptions;
  /** The members that this node has lost last; empty unless it is isolated. */
  #lost: readonly string[] = [];
  /** Whether a lost member has answered in this isolation. That delays the alert only once. */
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
   * To be called before an isolated node believes that members are absent. Resolves with `isolated` if it
   * may do so, and with the failure if the receiver cannot be reached. The receiver comes first: if it
   * is reached because the network is back, the members answer too.
   */
  async confirm(receiver: Receiver): Promise<"isolated" | "returning" | DeliveryFailure> {
    const { client, calls, clock } = this.#options;
    const failure = await client.reach(receiver);
    if (failure !== undefined) return failure;
    const answers = await Promise.all(
      this.#lost.map((name) => calls.call(name, CURRENCY, true, PROBES.timeoutMs)),
    );
    if (!this.#hasAnswer && answers.some(({ ok }) => ok)) {
      this.#hasAnswer = true;
      this.#returningUntilMs = clock.nowMs() + HEALING_MS.answered;
    }
    return this.isReturning ? "returning" : "isolated";
  }
}
