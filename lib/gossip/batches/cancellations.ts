/**
 * The ids of cancelled batches. They outlive their batches, because a command may run for longer than its
 * batch's expiry, and its member may be away when the operator cancels it.
 *
 * While a batch is stored whole, its cancellation spreads with it: by the push, in notices and digests, and
 * as a flag on each copy. Beyond that, a member learns of it in three ways:
 * - It asks for the expired batches that it still runs (`AntiEntropy`), and gets the cancelled ids.
 * - The origin notifies each member that returns without having finished the batch.
 * - The operator repeats the cancellation.
 * @module
 */
import type { NodeReference } from "../../base/address.ts";
import { CANCELLED_MAX_IDS, DIGEST_MAX_IDS } from "../../base/limits.ts";
import type { BatchId } from "../../model/id.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { encodeGossip } from "./codec.ts";
import { type GossipContext, hashSeed, isGone, selfReference } from "./context.ts";
import type { Results } from "./results.ts";
import { SeenIds } from "./seen_ids.ts";

/** The cancellations that one node knows of. */
export class Cancellations {
  readonly #context: GossipContext;
  readonly #results: Results;
  /** Includes the ids of batches that have not arrived. */
  readonly #ids: SeenIds;
  /** The cancelled batches of this origin that some member may still run. */
  readonly #unfinished = new Set<BatchId>();

  constructor(context: GossipContext, results: Results) {
    this.#context = context;
    this.#results = results;
    this.#ids = new SeenIds({ maxIds: CANCELLED_MAX_IDS, seed: hashSeed(context.random) });
  }

  /** Whether a batch was cancelled, even if it has not arrived. */
  has(batchId: BatchId): boolean {
    return this.#ids.size > 0 && this.#ids.has(batchId);
  }

  /** Remembers a cancellation. Returns false if it was known. */
  add(batchId: BatchId): boolean {
    if (!this.#ids.add(batchId)) return false;
    this.#forgetFinished();
    if (this.#results.get(batchId) !== undefined) this.#unfinished.add(batchId);
    return true;
  }

  /** Restores the cancellations of earlier sessions. Call this after the results are restored. */
  restore(ids: Iterable<BatchId>): void {
    for (const batchId of ids) {
      this.#ids.add(batchId);
      if (this.#results.get(batchId) !== undefined) this.#unfinished.add(batchId);
    }
    this.#forgetFinished();
  }

  /**
   * Sends a known cancellation to each member that may run the batch. A second push would end at the first
   * members that know of it.
   */
  repeat(batchId: BatchId): void {
    const members = this.#results.get(batchId)?.members;
    for (const peer of this.#context.peers.peers()) {
      if (isGone(peer) || !peer.runsGossipcheck) continue;
      if (members === undefined || mayRun(members.get(peer.name))) this.#notify(peer, [batchId]);
    }
  }

  /** Call this when a member has returned or restarted. */
  memberAlive(member: NodeReference): void {
    const ids = [...this.#unfinished]
      .filter((batchId) => mayRun(this.#results.get(batchId)?.members.get(member.name)));
    this.#notify(member, ids);
  }

  /**
   * Answers a request for batches of which the member gets no copy. An origin stops waiting for a member that
   * has not begun such a batch.
   */
  withhold(member: NodeReference, ids: readonly BatchId[]): void {
    const cancelled = ids.filter((batchId) => this.has(batchId));
    this.#notify(member, cancelled);
    for (const batchId of cancelled) {
      const collected = this.#results.get(batchId);
      if (collected?.members.get(member.name)?.state !== "pending") continue;
      this.#results.skip(collected, { nodes: [member.name], reason: "cancelled" });
    }
  }

  #notify(to: NodeReference, ids: readonly BatchId[]): void {
    if (ids.length === 0) return;
    const { peers, transport } = this.#context;
    const from = selfReference(peers);
    const cancelled = ids.slice(-DIGEST_MAX_IDS);
    const message = encodeGossip({ type: "digest", from, compare: 0, ids: [], cancelled });
    transport.send({ to, message, hasPriority: true });
  }

  #forgetFinished(): void {
    for (const batchId of this.#unfinished) {
      const members = this.#results.get(batchId)?.members;
      if (!members?.values().some(mayRun)) this.#unfinished.delete(batchId);
    }
  }
}

/** Whether a member with this progress may be running the batch, or may still start it. */
function mayRun(progress: MemberProgress | undefined): boolean {
  if (progress === undefined) return false;
  // A member that is skipped as expired may have begun the batch just before it was cut off.
  if (progress.state === "skipped") return progress.reason === "expired";
  return progress.state !== "done" && progress.state !== "refused";
}
