/**
 * Decides whether a batch may start beside an earlier one that still runs on this member. It may if the
 * earlier batch was underway when the later one was sent (`own_batches.ts`). There are three sources for that
 * fact:
 *
 * 1. The later batch states it, as its origin knew it (`predecessors.ts`).
 * 2. This member is a _witness_: it has been in contact since the issue of the earlier batch, which therefore
 *    is still underway (`contact.ts`).
 * 3. The origin of the earlier batch says so.
 *
 * No source says that a batch had ended. Without any of them, the later batch waits.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { rankOf } from "../../model/precedence.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Contact } from "./contact.ts";

/** A batch that arrives this long after its issue may have been sent while this member was down. */
const LATE_MS = 2_000;

/** A batch that waits or runs on this member. */
export interface LocalBatch {
  readonly batch: Batch;
  /** The time from which its origin has been waiting for this member; `-Infinity` if it may not have. */
  readonly awaitedSinceMs: number;
  readonly hasArrivedLate: boolean;
}

/** Resolves with those of a member's own batches that were underway; with `undefined` without an answer. */
export type AskOrigin = (
  origin: string,
  question: { readonly earlier: readonly Batch[]; readonly later: Batch },
) => Promise<readonly BatchId[] | undefined>;

export interface OverlapsOptions {
  /** The name of this node. */
  readonly self: string;
  /** The clock of `contact`. */
  readonly clock: Pick<Clock, "nowMs">;
  readonly contact: Pick<Contact, "isKnownTo" | "isUnbroken">;
  /** Never rejects. */
  readonly askOrigin: AskOrigin;
}

/** The evidence of one node. */
export class Overlaps {
  readonly #options: OverlapsOptions;

  constructor(options: OverlapsOptions) {
    this.#options = options;
  }

  /** Notes the circumstances of a batch that is to run here from now on. */
  admit(batch: Batch, ageMs: number): LocalBatch {
    const { self, clock, contact } = this.#options;
    // The origin of a held batch has only now asked this member to start.
    const delayMs = batch.held ? 0 : ageMs;
    const sinceMs = clock.nowMs() - delayMs;
    const origin = batch.origin.name;
    const isKnown = origin === self || contact.isKnownTo(origin, sinceMs);
    const wasUnreachable = batch.precedence?.suspects?.includes(self) === true;
    return {
      batch,
      awaitedSinceMs: isKnown && !wasUnreachable ? sinceMs : -Infinity,
      hasArrivedLate: delayMs > LATE_MS,
    };
  }

  /** Like `admit`, for a batch that an earlier session has started. */
  resume(batch: Batch): LocalBatch {
    return { batch, awaitedSinceMs: -Infinity, hasArrivedLate: false };
  }

  /** Whether this member knows by itself that a batch is underway. */
  isWitness({ awaitedSinceMs }: LocalBatch): boolean {
    return this.#options.contact.isUnbroken(awaitedSinceMs);
  }

  /** Whether `later` may start beside a running batch, as far as is known without a question. */
  allows(running: LocalBatch, later: Batch): boolean {
    if (rankOf(running.batch) >= rankOf(later)) return true;
    return (trustsOrigin(running) && isStatedBy(later, running.batch)) || this.isWitness(running);
  }

  /**
   * Asks the origin of some running batches, which all have the same origin, beside which of them `later` may
   * start. Resolves with `undefined` if it does not answer.
   */
  ask(running: readonly LocalBatch[], later: Batch): ReturnType<AskOrigin> {
    const earlier = running.filter(trustsOrigin).map(({ batch }) => batch);
    if (earlier[0] === undefined) return Promise.resolve([]);
    return this.#options.askOrigin(earlier[0].origin.name, { earlier, later });
  }
}

/** Whether a batch is from a release after 0.10.0, whose origins know exactly when their batches have ended. */
export function hasExactEnd({ precedence }: Batch): boolean {
  return precedence?.underway !== undefined;
}

/** An origin of 0.10.0 takes a batch for underway again if a member that was down at its issue starts it. */
function trustsOrigin({ batch, hasArrivedLate }: LocalBatch): boolean {
  return hasExactEnd(batch) || !hasArrivedLate;
}

function isStatedBy({ origin, precedence }: Batch, earlier: Batch): boolean {
  if (precedence === undefined) return false;
  const isRecent = earlier.origin.name === origin.name && rankOf(earlier) > precedence.endedRank;
  return isRecent || precedence.underway?.includes(earlier.id) === true;
}
