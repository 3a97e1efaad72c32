/**
 * Finds the empty values that turn a path into that of its parent directory, as in `/srv/{{vars.app}}`.
 * @module
 */
import type { TextSegment } from "./segments.ts";

/** The fields that say where a repair writes, and what. */
export const REPAIRED_PATH_FIELDS: readonly string[] = ["path", "source"];

/** The first expression that leaves a whole name after a slash empty, unless it has `default ""`. */
export function findEmptyName(segments: readonly TextSegment[]): string | undefined {
  const isEmpty = ({ type, text }: TextSegment) => type !== "later" && text === "";
  for (const [at, segment] of segments.entries()) {
    if (segment.type !== "value" || segment.text !== "" || segment.mayBeEmpty) continue;
    const before = segments.slice(0, at).findLast((each) => !isEmpty(each));
    const after = segments.slice(at).find((each) => !isEmpty(each));
    if (before?.text.endsWith("/") && (after?.text.startsWith("/") ?? true)) return segment.label;
  }
  return undefined;
}

/** The message for a result of `findEmptyName`. It follows the name of the field. */
export function describeEmptyName(label: string): string {
  return `has ${label}, which is empty, so the path leads to the parent directory; give it a ` +
    'value, or write default "" if it may be empty';
}
