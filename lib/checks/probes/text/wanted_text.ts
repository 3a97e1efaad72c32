/**
 * What a file must contain: patterns of its lines, which are searched for in constant memory, or a
 * matcher of its whole text.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import { HostError } from "../../../base/errors.ts";
import { FILE_TEXT_MAX_BYTES } from "../../../base/limits.ts";
import type { ProbeContext } from "../../check_type.ts";
import { type Kind, MATCHER } from "../../fields/kinds.ts";
import { shown } from "../../matching/matcher.ts";
import { type LinePattern, linePatterns } from "./line_patterns.ts";
import type { Attribute } from "../../matching/observed.ts";
import { readText } from "./read_text.ts";
import { searchFile, type Sought } from "./text_search.ts";
import { UndecidedError } from "./undecoded.ts";

/** Makes the attribute `content` of the file at a path. */
export type WantedText = (path: string, context: ProbeContext) => Attribute;

/** A list of patterns, or a matcher of the text. */
export const WANTED_TEXT: Kind<WantedText> = {
  isSearched: true,
  name: "lines",
  syntax: "line patterns",
  schema: MATCHER.schema,
  read(value) {
    if (Array.isArray(value)) return withPatterns(linePatterns(value));
    const expected = MATCHER.read(value);
    return (path, context) => ({
      name: "content",
      isContent: true,
      expected,
      read: async () =>
        (await readText(path, { maxBytes: FILE_TEXT_MAX_BYTES, context })) ?? gone(path),
    });
  },
};

/**
 * The attribute `content` for line patterns. Its value is the list of the patterns that are not satisfied.
 */
function withPatterns(patterns: readonly LinePattern[]): WantedText {
  const expected = {
    expected: `lines with ${patterns.map(({ text }) => shown(text)).join(", ")}`,
    matches: (wrong: FieldValue) => Array.isArray(wrong) && wrong.length === 0,
  };
  return (path, context) => ({
    name: "content",
    expected,
    isHidden: false,
    read: () => wrongPatterns(path, patterns, context),
    text: (wrong) => `a mismatch for ${Array.isArray(wrong) ? wrong.map(shown).join(", ") : ""}`,
  });
}

async function wrongPatterns(
  path: string,
  patterns: readonly LinePattern[],
  context: ProbeContext,
): Promise<string[]> {
  const asked = patterns.filter(({ isEmpty }) => !isEmpty);
  const isDecided = (found: ReadonlySet<Sought>) => found.size === asked.length;
  const sought = asked.map((pattern) => pattern.sought);
  const { found, undecided } = await searchFile(path, sought, isDecided, context) ?? gone(path);
  const wrong = asked.filter(({ sought, inverse }) =>
    !undecided.has(sought) && found.has(sought) === inverse
  );
  if (wrong.length === 0 && undecided.size > 0) throw new UndecidedError(path);
  return wrong.map(({ text }) => text);
}

function gone(path: string): never {
  throw new HostError(`${path} was deleted while it was examined`);
}
