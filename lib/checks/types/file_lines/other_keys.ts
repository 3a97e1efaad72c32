/**
 * Finds the other settings that a `replaces` of `file_lines` matches because it is too broad.
 * @module
 */
import { BLANK_OR_COMMENT, findIniKey } from "./ini.ts";
import type { TextLine } from "./lines.ts";

/**
 * Selects the replaced lines that set another key than `line`. A single other key counts only if it contains
 * the new one, since an item may rename a setting.
 */
export function selectOtherKeys<T extends TextLine>(replaced: readonly T[], line: string): T[] {
  const wanted = findKey(line);
  if (wanted === undefined) return [];
  const keys = new Set(replaced.flatMap(({ text }) => findKey(text) ?? []));
  return replaced.filter(({ text }) => {
    const key = BLANK_OR_COMMENT.test(text) ? undefined : findKey(text);
    return key !== undefined && key !== wanted && (keys.size > 1 || key.includes(wanted));
  });
}

/** The normalized key of `key = value`, `key[name] = value` or `key value`, also in a comment. */
function findKey(text: string): string | undefined {
  const setting = text.replace(/^[\s#;]+/, "");
  const key = findIniKey(setting) ?? /^[a-z_][\w.-]*(?:\[[^\]]*\])*/i.exec(setting)?.[0];
  return key?.toLowerCase().replace(/[\s_-]+/g, "_");
}
