/**
 * The end of a maintenance for some of its members. Each such end is an entry of its own, which names the
 * maintenance in `ends`. A node subtracts all of them from the maintenance, so their order does not matter.
 * @module
 */
import { isPattern, matchesNames } from "../../model/node_patterns.ts";
import { coversMember, type ListedScope } from "../../model/views/silence_model.ts";
import type { StoredSilence } from "./entry.ts";

/** The members that have left a silence. `ends` has the stored ends by the id that they name. */
export function listEnded(
  id: string,
  { replaces = id, nodes, target }: StoredSilence,
  ends: ReadonlyMap<string | undefined, readonly StoredSilence[]>,
): string[] {
  return (ends.get(replaces) ?? [])
    // A limited key signs only targets within its limit, so it cannot end the maintenance of other members.
    .filter((end) => end.target === undefined || end.target === target)
    .flatMap((end) => end.nodes ?? [])
    .filter((name) => nodes === undefined || matchesNames(nodes, name));
}

/** The names that a silence covers: among these members, and those that it names without a pattern. */
export function listCovered(silence: ListedScope, members: readonly { name: string }[]): string[] {
  const exact = silence.nodes?.filter((name) => !isPattern(name)) ?? [];
  return [...new Set([...exact, ...members.map(({ name }) => name)])]
    .filter((name) => coversMember(silence, name));
}
