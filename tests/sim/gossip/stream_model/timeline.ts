/**
 * What follows from the faults of a story and from the runs on the hosts: who was in contact, and when a batch
 * had ended. It is written from the manual, and imports nothing from `lib/`.
 * @module
 */
import type { HostRun, Sent } from "./play.ts";
import { type Fault, FIRST_SLOT, type Story } from "./story.ts";

/**
 * After its fault, a member needs up to this long to be back in the cluster. For ten seconds after a freeze, it
 * overestimates the ages of batches, and may drop one as expired.
 */
const RETURN_MS = { freeze: 11_000, crash: 6_000, stop: 6_000, slow: 6_000, cut: 20_000 };
/** A member that is away for this long is unreachable for every origin. */
const UNREACHABLE_MS = 8_000;
/** The time in which a batch or a report crosses a healthy network, and one that loses packets. */
const TRANSIT_MS = { healthy: 500, lossy: 2_500 };

/** A played story. */
export class Timeline {
  readonly story: Story;
  /** In the order of their issue. */
  readonly batches: readonly Sent[];
  /** Those that may change a host. */
  readonly changes: readonly Sent[];
  /** The time in which a batch or a report crosses the network. */
  readonly transitMs: number;
  /** A member that may start a batch does so within this time. */
  readonly startMs: number;

  constructor(story: Story, batches: readonly Sent[]) {
    this.story = story;
    this.batches = batches;
    this.transitMs = story.loss > 0 ? TRANSIT_MS.lossy : TRANSIT_MS.healthy;
    this.startMs = this.transitMs + 1_000;
    this.changes = batches.filter(({ kind }) => kind !== "flood" && kind !== "probe");
  }

  /** The faults of a member that affect it at some moment between two times. */
  listFaults(member: string, fromMs: number, untilMs: number): Fault[] {
    return this.story.faults.filter((fault) =>
      fault.member === member && fault.startMs <= untilMs && fromMs <= returnMs(fault)
    );
  }

  /** Whether a member was in contact with the cluster all that time. */
  isCalm(member: string, fromMs: number, untilMs: number): boolean {
    return this.listFaults(member, fromMs, untilMs).length === 0;
  }

  /** Whether a member was running, and had a good link, all that time. It may not have been back in the cluster. */
  isFaultless(member: string, fromMs: number, untilMs: number): boolean {
    return this.listFaults(member, fromMs, untilMs).every(({ endMs }) => endMs <= fromMs);
  }

  /** When a batch got its place in the order. A signed one has it before it is sent. */
  findPlacedMs({ askedMs, sentMs }: Sent): number {
    return this.story.strictMember === undefined ? sentMs : askedMs;
  }

  /** Whether `later` was sent after `earlier`, by an origin that could know of it. */
  isOrdered(earlier: Sent, later: Sent): boolean {
    if (later.askedMs <= earlier.sentMs) return false;
    // Allowance "refused by the origin": a batch that a daemon does not trust has no effect on its order.
    if (earlier.hasOtherSigner && later.origin === this.story.strictMember) return false;
    const placedMs = this.findPlacedMs(later);
    if ((earlier.arrivals.get(later.origin) ?? Infinity) <= placedMs) return true;
    // The download of a large batch has no bound, since its source may have a slow link.
    return earlier.kind !== "large" && earlier.sentMs + this.transitMs < placedMs &&
      [earlier, later].every(({ origin }) => this.isCalm(origin, earlier.sentMs, later.sentMs));
  }

  /** Whether a batch is for a member; `undefined` if that depends on changes of tags that have no order. */
  isFor(batch: Sent, member: string): boolean | undefined {
    if (!batch.targets.includes(member)) return false;
    if (!hasSlotTarget(batch)) return true;
    const changes = this.changes.filter((it) => it.kind === "tags" && it.targets.includes(member));
    const earlier = changes.filter((change) => !this.isOrdered(batch, change));
    const isCertain = earlier.every((change, index) =>
      change.retagged.has(member) && this.isOrdered(change, earlier[index + 1] ?? batch)
    );
    return isCertain ? (earlier.at(-1)?.slot ?? FIRST_SLOT) === batch.slot : undefined;
  }

  /** A time by which a batch had surely ended, as the origin `of` can know; `Infinity` if there is none. */
  findEndMs(batch: Sent, of: string): number {
    const { origin, sentMs, settledMs = Infinity, targets } = batch;
    const awayFromMs = this.story.faults.map(({ startMs }) => startMs + UNREACHABLE_MS);
    const doneMs = (member: string) => (runOn(batch, member)?.endMs ?? Infinity) + this.transitMs;
    const isAllDone = (atMs: number) =>
      targets.every((member) => doneMs(member) <= atMs || this.#isUnreachable(member, atMs));
    const moments = [sentMs, ...targets.map(doneMs), ...awayFromMs].filter((it) => it >= sentMs);
    // A roll-out may still have a stage for a member that is unreachable.
    const endMs = Math.min(settledMs, ...isRollout(batch) ? [] : moments.filter(isAllDone));
    if (this.isCalm(origin, sentMs, endMs)) return endMs;
    // Allowance "cut-off origin": it sees every batch end. Only it knows that.
    return of === origin ? settledMs : Infinity;
  }

  /**
   * Whether a member can know that `earlier` had not ended when `later` was sent: as its own experience, as
   * that of the later origin, or from the earlier origin, which it can ask from `askMs` on.
   */
  canKnowOverlap(
    member: string,
    { earlier, later, askMs }: { earlier: Sent; later: Sent; askMs: number },
  ): boolean {
    const { origin, sentMs, targets } = earlier;
    if (!this.isCalm(origin, sentMs, sentMs + this.transitMs)) return false;
    // The origin may not have awaited the members that ran it.
    if (isRollout(earlier) || hasSlotTarget(earlier)) return false;
    const faults = this.listFaults(origin, sentMs, askMs).map(({ kind }) => kind);
    // Only the origin can tell the others that it was frozen, and not cut off.
    const mayBeCut = faults.includes("freeze") && !this.isFaultless(origin, askMs, askMs);
    if (faults.includes("cut") || mayBeCut) return false;
    // Allowance "false suspicion": lost packets have made a member unreachable for the origin. That
    // matters only to this member, and to one that was away and must take the origin's word.
    const wasAway = !this.isCalm(member, sentMs, askMs);
    const isSuspectedFalsely = earlier.suspicions.entries().some(([name, atMs]) =>
      (name === member || wasAway) && atMs < later.sentMs && this.isCalm(name, atMs, atMs)
    );
    if (isSuspectedFalsely) return false;
    const knowsUnderway = (name: string, atMs: number) =>
      this.isCalm(name, sentMs, atMs) && (runOn(earlier, name)?.endMs ?? 0) > atMs;
    if (!wasAway) return true;
    const hasArrived = (earlier.arrivals.get(later.origin) ?? Infinity) < later.sentMs;
    if (hasArrived && knowsUnderway(later.origin, later.sentMs)) return true;
    const toldMs = later.arrivals.get(origin) ?? Infinity;
    return this.isCalm(origin, sentMs, askMs) && this.isCalm(member, askMs, askMs) &&
      targets.some((name) => knowsUnderway(name, toldMs));
  }

  #isUnreachable(member: string, atMs: number): boolean {
    return this.story.faults.some(({ kind, member: name, startMs, endMs }) =>
      name === member && kind !== "slow" && startMs + UNREACHABLE_MS <= atMs && atMs <= endMs
    );
  }
}

/** Whether a batch runs in stages. */
export function isRollout({ stageSize }: Sent): boolean {
  return stageSize !== undefined;
}

function hasSlotTarget({ kind, slot }: Sent): boolean {
  return slot !== undefined && kind !== "tags";
}

/** The first run of a batch on a member. */
export function runOn(batch: Sent, member: string): HostRun | undefined {
  return batch.runs.get(member)?.[0];
}

/** When the member of a fault is surely back. */
export function returnMs({ kind, endMs }: Fault): number {
  return endMs + RETURN_MS[kind];
}
