/**
 * A silence cannot be edited. To end a maintenance for some of its members, a command writes a _remainder_ for the
 * others, and removes the whole. The history tells this as one end, for the members that have left.
 * @module
 */
import { isPattern } from "../../model/node_patterns.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import { coversMember, type Silence } from "../../model/views/silence_model.ts";
import type { StoredSilence } from "./entry.ts";

/** What a node knows when a silence is added or removed. */
export interface KnownSilences {
  /** Those that it trusts, also the removed ones. */
  readonly stored: readonly StoredSilence[];
  readonly members: () => readonly TargetedMember[];
}

/** The part of a silence that an edit has really started or ended; undefined if there is none. */
export function findEditedPart<T extends Silence>(
  silence: T,
  change: "added" | "removed",
  { stored, members }: KnownSilences,
): T | undefined {
  if (change === "added") {
    return stored.some((whole) => !whole.removed && isRemainder(silence, whole))
      ? undefined
      : silence;
  }
  const staying = new Set(stored.flatMap((each) => isRemainder(each, silence) ? each.nodes! : []));
  if (staying.size === 0) return silence;
  const { nodes, target: where } = silence;
  const covered = new Set([
    ...where === undefined ? nodes?.filter((name) => !isPattern(name)) ?? [] : [],
    ...members().filter((each) => matchesTarget({ nodes, where }, each)).map(({ name }) => name),
  ]);
  const ended = [...covered.difference(staying)].sort();
  return ended.length > 0 ? { ...silence, nodes: ended, target: undefined } : silence;
}

function isRemainder(part: Silence, whole: Silence): boolean {
  if (part.kind !== "maintenance" || whole.kind !== "maintenance") return false;
  const isCopy = part.endsAtMs === whole.endsAtMs && part.createdAtMs > whole.createdAtMs &&
    part.author === whole.author && part.comment === whole.comment;
  if (!isCopy || part.nodes === undefined || (part.target ?? part.startsAtMs) !== undefined) {
    return false;
  }
  return whole.target !== undefined || part.nodes.every((name) => coversMember(whole, name));
}
