/**
 * Counts the changes that outcomes do not show: the planned changes of a dry run, and the `copy` of a single
 * file.
 * @module
 */
import type { BatchDescription } from "../../model/description.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { findEffect, isCopy, toEffectSource } from "../../model/views/changes.ts";
import { nodeResults } from "../../model/views/node_results.ts";

/** By report, so that each is decoded once. */
const COUNTED = new WeakMap<Uint8Array, number>();

/** The `changes` of some members, as in the counts of `BatchInfo`. */
export function countEffects(
  parts: readonly MemberProgress[],
  description: Partial<BatchDescription> = {},
): { readonly changes?: number } {
  if (!description.dryRun && !isCopy(description)) return {};
  const changes = parts.reduce((sum, part) => sum + countReport(part), 0);
  return changes === 0 ? {} : { changes };
}

function countReport(progress: MemberProgress): number {
  if (progress.state !== "done") return 0;
  const known = COUNTED.get(progress.report);
  if (known !== undefined) return known;
  const answered = nodeResults({ node: "", ...progress });
  const results = answered.state === "done" ? answered.results : [];
  const { length } = results.filter((result) => findEffect(toEffectSource(result)));
  COUNTED.set(progress.report, length);
  return length;
}
