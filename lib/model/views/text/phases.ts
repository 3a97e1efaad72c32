/**
 * Says which members of a roll-out are in which phase, and for how long.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import type { Phase } from "../../progress.ts";
import { nameOrCount } from "../fleet/headline.ts";
import { sortNames } from "../name_list.ts";
import { ageText } from "./times.ts";

const PHASE_TEXTS: Readonly<Record<Phase, string>> = {
  waiting: "waiting for its turn",
  draining: "draining",
  changing: "changing",
  rebooting: "rebooting",
  verifying: "waiting for health",
  returning: "returning to service",
};

/** A member in a phase. */
export interface MemberPhase {
  readonly node: string;
  /** In words, as `describePhase` returns it. */
  readonly phase: string;
  readonly ageMs: number;
}

/**
 * The phase of a running member in words; undefined if it has not reported one. Unknown phases from later
 * releases are returned unchanged.
 */
export function describePhase(
  { phase }: { readonly phase?: string | undefined },
): string | undefined {
  return phase !== undefined && Object.hasOwn(PHASE_TEXTS, phase)
    ? PHASE_TEXTS[phase as Phase]
    : phase;
}

/** A line for each phase, with the longest time of its members: `web-1, web-2: draining, 12s`. */
export function phaseLines(members: readonly MemberPhase[], columns = Infinity): string[] {
  return Array.from(Map.groupBy(members, ({ phase }) => phase), ([phase, same]) => {
    const ageMs = same.reduce((most, { ageMs }) => Math.max(most, ageMs), 0);
    const lineOf = (who: string) => printable(`${who}: ${phase}, ${countedAge(ageMs)}`);
    const named = lineOf(nameOrCount(sortNames(same.map(({ node }) => node))));
    return named.length <= columns ? named : lineOf(nameOrCount([], same.length));
  });
}

/** An age that includes seconds during the first hour, so that a redrawn line visibly advances. */
function countedAge(ageMs: number): string {
  const hasSeconds = ageMs >= 60_000 && ageMs < 3_600_000;
  return ageText(ageMs) + (hasSeconds ? ageText(ageMs % 60_000) : "");
}
