/**
 * Chooses the members from which a member pulls an artifact. It needs no tracker, and does no I/O.
 *
 * The members that need an artifact form a tree, ordered by rendezvous hashing. A member asks its parent. The
 * parent pulls missing chunks from its own parent, and forwards each chunk immediately. Only the root of the
 * tree asks the origin. If a parent fails or is slow, the member asks the next ancestor.
 *
 * A member asks only members that come earlier in the order to relay. Requests therefore cannot form a cycle,
 * even if members have different views of the cluster.
 * @module
 */
import { rendezvous } from "../../base/rendezvous.ts";
import { CHUNK_BYTES } from "../../model/artifact.ts";

/** Maximum length of a chain. In a longer one, too many members could each delay all the others. */
const CHAIN_MAX = 32;
/** A source that has failed is not asked again for this time. */
const FAILED_MS = 5_000;
/** After a switch, the new source must be faster by this factor, or the member switches back. */
const GAIN = 1.5;

/** The members that take part in the spreading of an artifact. */
export interface Spread {
  readonly list: string;
  readonly sizeBytes: number;
  /** The members that are up and need the artifact. */
  readonly members: readonly string[];
  /** The members that are up and should have it, the origin first. */
  readonly holders: readonly string[];
}

/** A member to ask. */
export interface ChunkSource {
  readonly name: string;
  /** Whether it is asked to pull the chunks that it lacks. */
  readonly relays: boolean;
}

/**
 * Lists the members that `self` asks, in order. It chooses the faster of two shapes:
 * - A chain takes the time of one copy, plus the time of one chunk for each member.
 * - A binary tree takes the time of two copies.
 */
export function listSources(
  self: string,
  { list, sizeBytes, members, holders }: Spread,
): ChunkSource[] {
  const [origin] = holders;
  const order = rendezvous(list, new Set([...members, self]).difference(new Set([origin])));
  const width = order.length <= Math.min(CHAIN_MAX, sizeBytes / CHUNK_BYTES) ? 1 : 2;
  const above: string[] = [];
  const parentOf = (at: number) => Math.floor(at / width) - 1;
  for (let at = parentOf(order.indexOf(self)); at >= 0; at = parentOf(at)) {
    above.push(order[at]!);
  }
  const others = holders.filter((name) => name !== self && !above.includes(name));
  return [
    ...above.map((name) => ({ name, relays: true })),
    ...others.map((name) => ({ name, relays: false })),
  ];
}

/** What a member has learned about its sources while it pulls one artifact. */
export class SourceChoice {
  /** The time until which each failed source is not asked. */
  readonly #failed = new Map<string, number>();
  /** The sources that were abandoned because they were slow. They are asked last. */
  readonly #slow = new Set<string>();
  /** The previous source and its rate, while the new source is on trial. */
  #trial: { readonly left: string; readonly rate: number } | undefined;
  #isSettled = false;

  /** The sources to ask now, in order. */
  rank(sources: readonly ChunkSource[], nowMs: number): ChunkSource[] {
    return sources.filter(({ name }) => !this.hasFailed(name, nowMs))
      .sort((a, b) => Number(this.#slow.has(a.name)) - Number(this.#slow.has(b.name)));
  }

  /** Whether a source has failed recently, and must not be asked now. */
  hasFailed(name: string, nowMs: number): boolean {
    return nowMs < (this.#failed.get(name) ?? 0);
  }

  /** Notes that a source has refused, broken off or sent a wrong chunk. It is asked last from now on. */
  failed(name: string, nowMs: number): void {
    this.#failed.set(name, nowMs + FAILED_MS);
    this.#slow.add(name);
    this.#trial = undefined;
  }

  /** Whether another source may be tried in place of a slow one. */
  get mayLeave(): boolean {
    return !this.#isSettled;
  }

  /** Abandons a slow source, and puts the next one on trial. `rate` may be in any unit. */
  leave(name: string, rate: number): void {
    this.#slow.add(name);
    this.#trial = { left: name, rate };
  }

  /**
   * Records the rate of the current source. Returns false if the member should switch back to the previous
   * source.
   */
  measured(rate: number): boolean {
    const trial = this.#trial;
    this.#trial = undefined;
    if (trial === undefined || rate > GAIN * trial.rate) return true;
    // The new source is not faster, so this member's own link is the bottleneck.
    this.#slow.delete(trial.left);
    this.#isSettled = true;
    return false;
  }
}
