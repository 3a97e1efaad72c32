/**
 * Applies the items of `file_lines` to the text of a file. It does no I/O.
 * @module
 */
import { LineDraft } from "./draft.ts";
import { FormatEditor } from "./formats/editor.ts";
import type { LineFormat } from "./formats/registry.ts";
import { GuessingEditor } from "./guessing/editor.ts";
import { type EditedText, EditObstacle, type MatchedText } from "./lines.ts";
import type { LineRule } from "./rules.ts";

const PASSES_MAX = 3;

/** Applies the items in their order. */
export function edit(
  rules: readonly LineRule[],
  seen: MatchedText,
  { format, path = "" }: { readonly format?: LineFormat | undefined; readonly path?: string } = {},
): EditedText {
  const draft = new LineDraft(rules, seen);
  const obstacle = draft.findLoneMarker() ?? draft.findOtherSpelling(rules);
  if (obstacle !== undefined) return { bytes: seen.bytes, changes: [], obstacle };
  try {
    const editor = format === undefined
      ? new GuessingEditor(draft, rules, path)
      : new FormatEditor(draft, rules, format);
    // Repeat until nothing changes: an item may add or remove the line that ends the scope of an earlier item.
    for (let pass = 0, count = -1; pass < PASSES_MAX && draft.changes.length > count; pass++) {
      count = draft.changes.length;
      editor.applyItems();
    }
    const changes = draft.changes.filter(({ old }) =>
      old === undefined || old.number !== undefined
    );
    return { bytes: draft.join(), changes, ...editor.finish() };
  } catch (error) {
    if (!(error instanceof EditObstacle)) throw error;
    return { bytes: seen.bytes, changes: [], obstacle: error.message };
  }
}
