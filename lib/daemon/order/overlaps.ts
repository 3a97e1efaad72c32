/**
 * Decides whether a batch may start beside an earlier one that still runs on this member. It may if the
 * earlier batch was underway when the later one was sent (`own_batches.ts`). There are three proofs of that:
 *
 * 1. The later batch states it, as its origin knew it (`predecessors.ts`).
 * 2. This member has been in contact since the issue of the earlier batch, which therefore is still
 *    underway (`contact.ts`).
 * 3. The origin of the earlier batch says so.
 *
 * Only the origin of a batch knows its end. A member in contact infers it, and so does another origin that
 * states it. Their proofs do not count if the origin has stated the end, or has returned from an absence and can
 * be asked. Without a proof, the later batch waits.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { rankOf, SUSPECTS_MAX } from "../../model/precedence.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Contact } from "./contact.ts";

/** A batch that waits or runs on this member. */
export interface LocalBatch {
  readonly batch: Batch;
  /** When it was issued, by the clock of `contact`; `-Infinity` if that is unknown. */
  readonly issuedAtMs: number;
  /** Whether its origin has been waiting for this member from then on. */
  readonly wasAwaited: boolean;
}

/** Resolves with those of a member's own batches that were underway; with `undefined` without an answer. */
export type AskOrigin = (
  origin: string,
  question: { readonly earlier: readonly BatchId[]; readonly later: BatchId },
) => Promise<readonly BatchId[] | undefined>;

export interface OverlapsOptions {
  /** The name of this node. */
  readonly self: string;
  /** The clock of `contact`. */
  readonly clock: Pick<Clock, "nowMs">;
  readonly contact: Pick<Contact, "isKnownTo" | "isUnbroken" | "hasReturned">;
  /** Never rejects. */
  readonly askOrigin: AskOrigin;
}

/** The evidence of one node. */
export class Overlaps {
  readonly #options: OverlapsOptions;

  constructor(options: OverlapsOptions) {
    this.#options = options;
  }

  /** Notes the circumstances of a batch that is to run here. With an age of `Infinity`, contact proves nothing. */
  admit(batch: Batch, ageMs: number): LocalBatch {
    const { self, clock, contact } = this.#options;
    const issuedAtMs = clock.nowMs() - ageMs;
    const origin = batch.origin.name;
    const isKnown = origin === self || contact.isKnownTo(origin, issuedAtMs);
    return { batch, issuedAtMs, wasAwaited: isKnown && !this.#mayBeSuspect(batch) };
  }

  /** Whether this member knows by itself that a batch is underway. */
  knowsUnderway(local: LocalBatch): boolean {
    const isInContact = local.wasAwaited && this.#options.contact.isUnbroken(local.issuedAtMs);
    return isInContact && !this.#hasOriginReturned(local);
  }

  /** Whether `later` may start beside a running batch, as far as is known without a question. */
  allows(running: LocalBatch, later: Batch): boolean {
    if (rankOf(running.batch) >= rankOf(later)) return true;
    const statement = readStatement(later, running.batch);
    if (statement !== undefined) return statement === "underway";
    if (this.#hasOriginReturned(running)) return false;
    return namesAsUnderway(later, running.batch) || this.knowsUnderway(running);
  }

  /**
   * Asks the origin of some batches which of them were underway when `later` was sent. Resolves with `undefined`
   * if it does not answer.
   */
  ask(origin: string, earlier: readonly Batch[], later: BatchId): ReturnType<AskOrigin> {
    return this.#options.askOrigin(origin, { earlier: earlier.map(({ id }) => id), later });
  }

  /** A full list may have had no room for this member. */
  #mayBeSuspect({ origin, precedence }: Batch): boolean {
    const { self } = this.#options;
    const { suspects = [] } = precedence ?? {};
    return suspects.includes(self) || (suspects.length >= SUSPECTS_MAX && origin.name !== self);
  }

  /** An origin that was cut off has seen its batches end, although no member has lost contact. */
  #hasOriginReturned({ batch, issuedAtMs }: LocalBatch): boolean {
    const { contact } = this.#options;
    // To a member that was away itself, every other seems to return.
    return contact.hasReturned(batch.origin.name, issuedAtMs) && contact.isUnbroken(issuedAtMs);
  }
}

/** What a batch says about an earlier one of the same origin; `undefined` if that origin did not know. */
function readStatement(later: Batch, earlier: Batch): "underway" | "ended" | undefined {
  const { origin, precedence } = later;
  if (precedence === undefined || origin.name !== earlier.origin.name) return undefined;
  const { endedRank, unknownRank = 0 } = precedence;
  if (rankOf(earlier) > endedRank || namesAsUnderway(later, earlier)) return "underway";
  return rankOf(earlier) > unknownRank ? "ended" : undefined;
}

function namesAsUnderway({ precedence }: Batch, { id }: Batch): boolean {
  return precedence?.underway?.includes(id) === true;
}
