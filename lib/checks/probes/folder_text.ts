/**
 * Describes the differences of a directory.
 * @module
 */
import { andMore, countFitting } from "../../base/lists.ts";
import { printable } from "../../base/printable.ts";
import { utf8Length } from "../../base/utf8.ts";
import type { FolderFindings, FolderStep } from "../artifact_access.ts";
import { noteOtherLinks } from "./hard_links.ts";

/** The part of an action's output that the list of paths may fill. */
const PATHS_MAX_BYTES = 48 * 1024;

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
  const texts = lines.map(({ step, path, what, otherLinks }) =>
    printable(
      `${words?.[step] ?? step} ${path}${what && ` (${what})`}${noteOtherLinks(otherLinks)}`,
    )
  );
  const fitting = countFitting(texts, PATHS_MAX_BYTES - 1, (text) => utf8Length(text) + 1);
  const shown = texts.slice(0, fitting);
  const more = counts.add + counts.change + counts.remove - shown.length;
  return [...shown, ...andMore(more)].map((line) => `${line}\n`).join("");
}
