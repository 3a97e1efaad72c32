/**
 * Describes the differences of a directory.
 * @module
 */
import { andMore } from "../../base/lists.ts";
import { printable } from "../../base/printable.ts";
import type { FolderFindings, FolderStep } from "../artifact_access.ts";

/** The past tense of each step. */
export const DONE: Readonly<Record<FolderStep, string>> = {
  add: "added",
  change: "changed",
  remove: "removed",
};

/** Such as `add 2, remove 1`. */
export function countSteps({ counts }: FolderFindings, words?: typeof DONE): string {
  return Object.entries(counts).filter(([, count]) => count > 0)
    .map(([step, count]) => `${words?.[step as FolderStep] ?? step} ${count}`).join(", ");
}

/** A line for each path, as far as an action's output has room. */
export function listPaths({ lines, counts }: FolderFindings, words?: typeof DONE): string {
  let room = 48 * 1024;
  const shown = lines
    .map(({ step, path, what }) =>
      printable(`${words?.[step] ?? step} ${path}${what && ` (${what})`}`)
    )
    .filter((line) => (room -= new TextEncoder().encode(line).length + 1) > 0);
  const more = counts.add + counts.change + counts.remove - shown.length;
  return [...shown, ...andMore(more)].map((line) => `${line}\n`).join("");
}
