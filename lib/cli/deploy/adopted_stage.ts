/**
 * Divides the members of a stage that an earlier command has left. Those that it has fixed keep their version until
 * their turn for the new one, and return to it if that fails.
 * @module
 */
import type { Definition } from "../../operations/schedules/definition.ts";
import { diffDefinitions } from "../../operations/schedules/difference.ts";
import {
  type AssignedVersion,
  selectAssigned,
  splitStage,
  type StagedVersion,
} from "../../operations/schedules/versions.ts";

/** The members that have this very version already. */
export function listResumed(stage: StagedVersion, definition: Definition): string[] {
  return splitStage(stage).filter((each) => isSame(each, definition)).flatMap(({ nodes }) => nodes);
}

/** The other versions of the stage, each with the members that must not lose it. */
export function listKeptFixes(
  stage: StagedVersion,
  definition: Definition,
  fixed: readonly string[],
): AssignedVersion[] {
  const keepers = new Set([...fixed, ...stage.kept?.flatMap(({ nodes }) => nodes) ?? []]);
  const others = splitStage(stage).filter((each) => !isSame(each, definition));
  return selectAssigned(others, (node) => keepers.has(node));
}

/** A stage that also has the members of `fixes`. They keep those, unless they are members of `version`. */
export function withKeptFixes(
  version: AssignedVersion,
  fixes: readonly AssignedVersion[],
): StagedVersion {
  const kept = selectAssigned(fixes, (node) => !version.nodes.includes(node));
  if (kept.length === 0) return version;
  return { ...version, nodes: [...kept.flatMap(({ nodes }) => nodes), ...version.nodes], kept };
}

function isSame({ definition }: AssignedVersion, other: Definition): boolean {
  return diffDefinitions(definition, other).length === 0;
}
