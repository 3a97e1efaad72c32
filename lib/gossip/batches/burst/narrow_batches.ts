/**
 * Keeps the dry runs of a plan away from the members that they do not target.
 *
 * Such a batch begins _narrow_: it is pushed only among its targets, and no notice or digest names it. If the
 * push may have missed a target, the origin _widens_ the batch, and it spreads like any other. So does every
 * node that sees its id in a digest, for example from a member of an earlier release.
 * @module
 */
import type { Batch } from "../../../model/batch.ts";
import type { BatchId } from "../../../model/id.ts";
import type { Announcements } from "../second_phase/announcements.ts";
import type { GossipContext } from "../context.ts";
import type { BatchHistory } from "../history.ts";
import type { Results } from "../results.ts";

/** How long the origin waits for a sign of each target. It leaves time for gossip within `-timeout`. */
const WIDEN_AFTER_MS = 5_000;

/** Whether a batch begins narrow. One that changes hosts never does. */
export function beginsNarrow({ sender, target, held, precedence }: Batch): boolean {
  return sender?.plan === true && target.nodes !== undefined && !held && precedence === undefined;
}

/** The parts of the machine that `NarrowBatches` uses. */
export interface NarrowParts {
  readonly history: BatchHistory;
  readonly announcements: Announcements;
  readonly results: Results;
}

/** Widens the narrow batches of one node. */
export class NarrowBatches {
  readonly #context: GossipContext;
  readonly #parts: NarrowParts;

  constructor(context: GossipContext, parts: NarrowParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** To be called when this node has pushed a narrow batch of its own. */
  watch(batchId: BatchId): void {
    this.#context.effects.setTimer("stragglers", WIDEN_AFTER_MS, () => {
      const members = this.#parts.results.get(batchId)?.members.values();
      if (members?.some(({ state }) => state === "pending")) this.widen(batchId);
    });
  }

  /** To be called when a member has returned or restarted: it may have lost a batch that it had begun. */
  memberAlive(name: string): void {
    for (const { batchId, members } of this.#parts.results.unsettled()) {
      if (members.has(name)) this.widen(batchId);
    }
  }

  /** Lets a batch spread to all members, if it is narrow. */
  widen(batchId: BatchId): void {
    const entry = this.#parts.history.whole(batchId);
    if (!entry?.isNarrow) return;
    entry.isNarrow = false;
    this.#parts.announcements.add(entry);
  }
}
