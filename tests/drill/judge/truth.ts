/**
 * Looks up what was true of one member.
 * @module
 */
import { DOWN_KINDS, saysFlapping, type Subject, subjectText } from "./beliefs.ts";
import {
  type Effect,
  type Evidence,
  type Failure,
  type Hold,
  type Outage,
  overlaps,
  type Span,
} from "./evidence.ts";

/** How long a daemon may report itself as degraded after its fault has ended. */
const DEGRADED_MS = 30_000;

/** A flapping alert is resolved after 10 minutes without the problem. */
export const FLAP_WINDOW_MS = 10 * 60_000;

/** A check flaps from six changes, so it has failed at least this many times. */
const FLAPPING_FAILURES = 3;

/** A subject on one member. */
export interface Case extends Subject {
  readonly node: string;
}

/** An index of the evidence so far. */
export class Truth {
  readonly #evidence: Evidence;
  /** By `NODE SCHEDULE/CHECK`. */
  readonly #failures: Map<string, Failure[]>;
  /** The subjects that a receiver was told to be flapping. `untrue.ts` checks that they were. */
  readonly #flapping: Set<string>;

  constructor(evidence: Evidence) {
    this.#evidence = evidence;
    this.#failures = Map.groupBy(evidence.failures, ({ node, check }) => `${node} ${check}`);
    this.#flapping = new Set(evidence.notices.filter(saysFlapping).map(subjectText));
  }

  /** The members that are not forgotten. */
  members(atMs: number): string[] {
    return this.#evidence.members.filter((each) => overlaps(each, atMs)).map(({ node }) => node);
  }

  /** The outages that keep a member's results from the others. A full disk does not. */
  absences(node?: string): Outage[] {
    return this.#evidence.outages.filter((each) =>
      each.kind !== "full" && (node === undefined || each.node === node)
    );
  }

  /** Why the others may lack the present results of a member; undefined if they have them. */
  absence(node: string, atMs: number): Outage["kind"] | undefined {
    const kinds = this.absences(node).filter((each) => overlaps(each, atMs)).map((it) => it.kind);
    return kinds.includes("down") ? "down" : kinds[0];
  }

  /** The outages in which one member may not reach another; by default, in which any may not. */
  separations(node: string, other?: string): Outage[] {
    return this.#evidence.outages.filter(({ node: own, kind, side = [] }) =>
      (kind === "cut" || kind === "narrow") && node !== other &&
      (own === node
        ? other === undefined || !side.includes(other)
        : (other === undefined || own === other) && !side.includes(node))
    );
  }

  /** The holds with an effect on a case. */
  holds({ node, about }: Case, effect: Effect): Hold[] {
    return this.#evidence.holds.filter((hold) =>
      hold.node === node && hold.effects.includes(effect) &&
      (hold.scope === "" || `${about}/`.startsWith(`${hold.scope}/`))
    );
  }

  /** Whether a hold may have an effect on a case at any moment from `fromMs` to `untilMs`. */
  mayBeHeld(item: Case, effect: Effect, fromMs: number, untilMs: number = fromMs): boolean {
    return this.holds(item, effect).some((hold) => overlaps(hold, fromMs, untilMs));
  }

  /** Whether the cluster may lack the present state of a case. */
  isUnknown(item: Case, atMs: number): boolean {
    return this.absence(item.node, atMs) !== undefined || this.mayBeHeld(item, "results", atMs);
  }

  /** The last calm up to a time at which the cluster knew the state of a case. */
  lastKnownMs(item: Case, atMs: number): number {
    const { calms } = this.#evidence;
    return calms.findLast((calm) => calm.atMs <= atMs && !this.isUnknown(item, calm.atMs))?.atMs ??
      -Infinity;
  }

  /** The earliest time of which a notice may speak. */
  earliestMs(item: Case, atMs: number): number {
    const hasFlapped = this.#flapping.has(subjectText(item));
    const lagMs = this.#evidence.lagMs + (hasFlapped ? FLAP_WINDOW_MS : 0);
    return Math.min(this.lastKnownMs(item, atMs), atMs - lagMs);
  }

  /** Whether a check has failed on a member so often that it can be flapping. */
  mayFlap(item: Case, atMs: number): boolean {
    return this.failures(item).filter(({ fromMs }) => fromMs <= atMs).length >= FLAPPING_FAILURES;
  }

  /** The failures of one check on one member. */
  failures({ node, about }: Case): readonly Failure[] {
    return this.#failures.get(`${node} ${about}`) ?? [];
  }

  /** The times in which an alert is true. That of a check lasts until a run has passed. */
  causes(item: Case): readonly Span[] {
    const { kind, about, node } = item;
    const { actions, failures, outages } = this.#evidence;
    const unproven = ({ fromMs, untilMs = Infinity, passedMs = untilMs }: Failure) => ({
      fromMs,
      untilMs: passedMs,
    });
    if (DOWN_KINDS.includes(kind) || kind === "member_overdue") return this.absences(node);
    if (kind === "member_drained") return this.holds(item, "drains");
    if (kind === "daemon_degraded") {
      return outages.filter((each) =>
        each.node === node && (each.kind === "full" || each.isStarved)
      )
        .map(({ fromMs, untilMs = Infinity }) => ({ fromMs, untilMs: untilMs + DEGRADED_MS }));
    }
    // A voter without room cannot vote.
    if (kind === "no_majority") return outages.filter((each) => each.node === node);
    if (kind === "repair") {
      const ran = actions.filter((each) => each.node === node && each.name === about);
      // Allowance "unstarted repair": a daemon that is killed just before an action starts reports it too.
      const interrupted = outages.filter((each) =>
        each.node === node &&
        this.failures(item).some((it) => overlaps(it, each.fromMs, each.untilMs ?? Infinity))
      );
      return [...ran.map(({ startMs }) => startMs), ...interrupted.map(({ fromMs }) => fromMs)]
        .map((fromMs) => ({ fromMs }));
    }
    if (about.includes("/")) return this.failures(item).map(unproven);
    // A halt lasts until `schedule resume`.
    return failures.filter(({ check }) => check.startsWith(`${about}/`))
      .map(({ fromMs }) => ({ fromMs }));
  }

  /** The times in which the recovery of an alert is untrue, unless it is that of an earlier one. */
  certain(item: Case): readonly Span[] {
    if (item.kind === "check") return this.causes(item);
    const kinds = DOWN_KINDS.includes(item.kind)
      ? ["down"]
      : item.kind === "member_overdue"
      ? ["loop"]
      : [];
    return this.absences(item.node).filter(({ kind }) => kinds.includes(kind));
  }
}
