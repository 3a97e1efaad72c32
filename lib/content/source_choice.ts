/**
 * Decides from whom a member pulls a content. It needs no tracker, and does no I/O.
 *
 * The members that need a content form a tree, in the order of rendezvous hashing. A member asks its
 * parent, which gets what it lacks from its own parent, and passes each piece on at once. Only the top asks
 * the origin. If a parent fails or is slow, the member asks the next one above. A member is asked to relay
 * only by those after it in the order, so no request goes round, however the views of members differ.
 * @module
 */
import { rendezvous } from "../base/rendezvous.ts";
import { PIECE_BYTES } from "../model/content.ts";

/** A longer chain would have too many members that hold up all others. */
const CHAIN_MAX = 32;
/** A source that has failed is left alone for this time. */
const FAILED_MS = 5_000;
/** A change to a source further up must be this much faster, or it is undone. */
const GAIN = 1.5;

/** The members that take part in the spreading of a content. */
export interface Spread {
  readonly list: string;
  readonly sizeBytes: number;
  /** The members that are up and need the content. */
  readonly members: readonly string[];
  /** The members that are up and should have it, the origin first. */
  readonly holders: readonly string[];
}

/** A member to ask. */
export interface PieceSource {
  readonly name: string;
  /** Whether it is asked to get what it lacks. */
  readonly relays: boolean;
}

/**
 * The members that `self` asks, in order. A chain takes the time of one copy and of a piece for each
 * member, and a tree with two children that of two copies; the faster one is chosen.
 */
export function listSources(
  self: string,
  { list, sizeBytes, members, holders }: Spread,
): PieceSource[] {
  const [origin] = holders;
  const order = rendezvous(list, new Set([...members, self]).difference(new Set([origin])));
  const width = order.length <= Math.min(CHAIN_MAX, sizeBytes / PIECE_BYTES) ? 1 : 2;
  const above: string[] = [];
  for (let at = order.indexOf(self); (at = Math.floor(at / width) - 1) >= 0;) {
    above.push(order[at]!);
  }
  const others = holders.filter((name) => name !== self && !above.includes(name));
  return [
    ...above.map((name) => ({ name, relays: true })),
    ...others.map((name) => ({ name, relays: false })),
  ];
}

/** What a member has learned about its sources while it pulls one content. */
export class SourceChoice {
  /** Until when each source is left alone. */
  readonly #failed = new Map<string, number>();
  /** The sources that were left because they were slow. They are asked last. */
  readonly #slow = new Set<string>();
  /** The source that was left last, while the next one is on trial. */
  #trial: { readonly left: string; readonly rate: number } | undefined;
  #isSettled = false;

  /** The sources to ask now, in order. */
  rank(sources: readonly PieceSource[], nowMs: number): PieceSource[] {
    return sources.filter(({ name }) => !this.hasFailed(name, nowMs))
      .sort((a, b) => Number(this.#slow.has(a.name)) - Number(this.#slow.has(b.name)));
  }

  /** Whether a source is left alone now. */
  hasFailed(name: string, nowMs: number): boolean {
    return nowMs < (this.#failed.get(name) ?? 0);
  }

  /** Notes that a source has refused, broken off or sent a wrong piece. It is asked last from now on. */
  failed(name: string, nowMs: number): void {
    this.#failed.set(name, nowMs + FAILED_MS);
    this.#slow.add(name);
    this.#trial = undefined;
  }

  /** Whether another source may be tried in place of a slow one. */
  get mayLeave(): boolean {
    return !this.#isSettled;
  }

  /** Leaves a slow source for the next one, on trial. `rate` is in any unit. */
  leave(name: string, rate: number): void {
    this.#slow.add(name);
    this.#trial = { left: name, rate };
  }

  /** Notes the rate of the present source. Returns false if the member is to go back to the one before. */
  measured(rate: number): boolean {
    const trial = this.#trial;
    this.#trial = undefined;
    if (trial === undefined || rate > GAIN * trial.rate) return true;
    // This member's own link is the slow one.
    this.#slow.delete(trial.left);
    this.#isSettled = true;
    return false;
  }
}
