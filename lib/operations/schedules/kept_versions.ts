/**
 * The members of a stage that had a version of an unfinished deployment before it, and their return to that version.
 * The client and the members use the same rules.
 * @module
 */
import type { Definition } from "./definition.ts";
import { splitStage, type StagedVersion } from "./versions.ts";

/** The members to which the deployment of a stage has given its version. */
export function listChangedMembers(stage: StagedVersion): string[] {
  const adopted = new Set(stage.adopted);
  return splitStage(stage).at(-1)!.nodes.filter((node) => !adopted.has(node));
}

/** The members that had a version of an unfinished deployment when that of the stage began. */
export function listInheritedMembers({ kept = [], adopted = [] }: StagedVersion): string[] {
  return [...kept.flatMap(({ nodes, former = [] }) => [...nodes, ...former]), ...adopted];
}

/** The kept version that a member had before its turn; undefined if it had the current one, or still waits. */
export function findFormerVersion({ kept }: StagedVersion, node: string): Definition | undefined {
  return kept?.find(({ former }) => former?.includes(node))?.definition;
}

/** Whether a member has had its turn, and the kept version that it had before has fixed it. */
export function hasFormerFix({ kept = [] }: StagedVersion, node: string): boolean {
  return kept.some(({ former, fixed }) => former?.includes(node) && fixed?.includes(node));
}

/** A stage in which those of `nodes` that its deployment has changed have their earlier versions again. */
export function withReturned(stage: StagedVersion, nodes: readonly string[]): StagedVersion {
  const returning = new Set(listChangedMembers(stage)).intersection(new Set(nodes));
  if (returning.size === 0) return stage;
  const kept = stage.kept?.map(({ former = [], ...version }) => ({
    ...version,
    nodes: [...version.nodes, ...former.filter((node) => returning.has(node))],
    former: former.filter((node) => !returning.has(node)),
  }));
  const leaving = returning.difference(new Set(kept?.flatMap((version) => version.nodes)));
  return {
    ...stage,
    nodes: stage.nodes.filter((node) => !leaving.has(node)),
    kept,
    returned: [...stage.returned ?? [], ...returning],
  };
}

/**
 * A stage after a partial abort has taken it from `nodes`. If the unfinished deployment has left no state to return
 * to, they lose its versions too, except for a fix.
 */
export function withPartialAbort(
  stage: StagedVersion,
  nodes: readonly string[],
  { mayReturn }: { readonly mayReturn?: boolean | undefined },
): StagedVersion {
  const rest = withReturned(stage, nodes);
  const fixed = rest.kept?.flatMap(({ nodes, fixed = nodes }) => fixed) ?? [];
  const dropped = nodes.filter((node) => rest.nodes.includes(node) && !fixed.includes(node));
  if (mayReturn || dropped.length === 0) return rest;
  const without = (all: readonly string[] = []) => all.filter((node) => !dropped.includes(node));
  return {
    ...rest,
    nodes: without(rest.nodes),
    kept: rest.kept?.map((version) => ({ ...version, nodes: without(version.nodes) })),
    adopted: without(rest.adopted),
    returned: [...without(rest.returned), ...dropped],
  };
}
