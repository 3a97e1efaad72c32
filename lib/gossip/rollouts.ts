/**
 * Roll-outs at the origin: delivers `start` to the members of a held batch, stage by stage, until each
 * answers with a report.
 * @module
 */
import type { BatchId } from "../batch/id.ts";
import { Delivery } from "../link/delivery.ts";
import { encodeGossip } from "./codec.ts";
import { deliveryRuntime, type GossipContext, selfReference, untilAnswered } from "./context.ts";
import type { LocalRuns } from "./local_runs.ts";
import type { Relays } from "./relays.ts";
import type { CollectedBatch, Results } from "./results.ts";
import { ALL_AT_ONCE, isFailure, isSettled, rolloutState } from "./stages.ts";

/** A roll-out that has unsettled members. */
interface ActiveRollout {
  /** By name, the `start` of each member that was started and has not settled. */
  readonly starts: Map<string, Delivery>;
  /** The members of the open stage that have not settled. */
  open: Set<string>;
  /** Whether too many members have failed. */
  stopped: boolean;
}

/** The parts of the machine that `Rollouts` uses. */
export interface RolloutsParts {
  readonly results: Results;
  readonly relays: Relays;
  readonly runs: LocalRuns;
}

/** The held batches that this node issued. */
export class Rollouts {
  readonly #context: GossipContext;
  readonly #parts: RolloutsParts;
  readonly #active = new WeakMap<CollectedBatch, ActiveRollout>();

  constructor(context: GossipContext, parts: RolloutsParts) {
    this.#context = context;
    this.#parts = parts;
    parts.results.onChange((collected, node) => this.advance(collected, node));
  }

  /**
   * Starts the members whose stage has come, if the batch is held. `changed` is the name of the member
   * if only its progress has changed since the last call.
   */
  advance(collected: CollectedBatch, changed?: string): void {
    if (!collected.held) return;
    const { batchId, members } = collected;
    const rollout: ActiveRollout = this.#active.get(collected) ??
      { starts: new Map(), open: new Set(), stopped: false };
    this.#active.set(collected, rollout);
    for (const name of changed === undefined ? rollout.starts.keys() : [changed]) {
      const progress = members.get(name)!;
      if (progress.state !== "pending") rollout.starts.get(name)?.stop();
      if (isSettled(progress)) rollout.starts.delete(name);
    }
    if (changed !== undefined && isSameStage(rollout, collected, changed)) return;
    const state = rolloutState(members, collected.rollout ?? ALL_AT_ONCE);
    rollout.open = new Set(state.open);
    if (state.stopped) {
      const { failures, waiting: nodes } = state;
      if (!rollout.stopped) {
        this.#context.effects.emit({ type: "rollout_stopped", batchId, failures });
      }
      rollout.stopped = true;
      // Calls this method again. A member that returns later is skipped here too.
      this.#parts.results.skip(collected, { nodes, reason: "rollout_stopped" });
    }
    if (collected.unsettled === 0) return void this.#active.delete(collected);
    const self = this.#context.peers.self.name;
    for (const name of state.open) {
      if (name === self || rollout.starts.has(name)) continue;
      rollout.starts.set(name, this.#start(collected, name));
    }
    // Last, because a run that is refused at once may start the next stage.
    if (state.open.includes(self)) this.#parts.runs.release(batchId);
  }

  /** Skips all members that have not started. */
  cancel(batchId: BatchId): void {
    const { results } = this.#parts;
    const collected = results.get(batchId);
    if (collected === undefined) return;
    const { waiting } = rolloutState(collected.members, collected.rollout ?? ALL_AT_ONCE);
    results.skip(collected, { nodes: waiting, reason: "cancelled" });
  }

  #start(collected: CollectedBatch, name: string): Delivery {
    const context = this.#context;
    const { results, relays } = this.#parts;
    const { batchId } = collected;
    const send = (attempt: number, failed: () => void): void => {
      // The results may have been evicted. A member that runs it is asked once, after a restart.
      const isAwaited = results.get(batchId) === collected &&
        (attempt === 0 || collected.members.get(name)?.state === "pending");
      if (!isAwaited) return delivery.stop();
      const to = context.peers.peer(name);
      if (to === undefined) return;
      const message = encodeGossip({ type: "start", from: selfReference(context.peers), batchId });
      relays.send({
        to,
        message,
        relay: relays.relayFor(to, attempt),
        key: `start ${batchId} ${name}`,
        done: (ok) => ok || failed(),
      });
    };
    const plan = untilAnswered(context, { send });
    const delivery = new Delivery(plan, deliveryRuntime(context, "start_retry"));
    delivery.send();
    return delivery;
  }
}

/** Whether a member of the open stage has passed, or begun, and others are still to answer. */
function isSameStage({ open }: ActiveRollout, collected: CollectedBatch, changed: string): boolean {
  const progress = collected.members.get(changed);
  if (!open.has(changed) || progress === undefined || isFailure(progress)) return false;
  if (isSettled(progress)) open.delete(changed);
  return open.size > 0;
}
