/**
 * Matches many lines against many regular expressions.
 * @module
 */
import {
  expressionOf,
  prefilterOf,
  requiredTexts,
  tokensOf,
} from "../../../base/regular_expression.ts";

/** Returns the next offset, from `start` on, at which an expression may match; -1 if there is none. */
type FindCandidate = (text: string, start: number) => number;

/**
 * Maps each expression to the lines that match it. A fast search of the whole text rules out most lines, so
 * the expression itself runs on few. Raises `HostError`.
 */
export function matchLines(
  expressions: readonly string[],
  lines: readonly string[],
): Map<string, Set<string>> {
  const text = expressions.length === 0
    ? ""
    : [...new Set(lines)].map((line) => `${line}\n`).join("");
  return new Map([...new Set(expressions)].map((each) => [each, search(each, text)]));
}

function search(expression: string, text: string): Set<string> {
  const matches = expressionOf(expression);
  const findCandidate = makePrefilter(escapeQuoted(expression));
  const found = new Set<string>();
  for (let start = 0; start < text.length;) {
    const at = findCandidate(text, start);
    if (at === -1) break;
    if (at > start) start = text.lastIndexOf("\n", at - 1) + 1;
    const end = text.indexOf("\n", at);
    const line = text.slice(start, end);
    if (matches(line)) found.add(line);
    start = end + 1;
  }
  return found;
}

function makePrefilter(expression: string): FindCandidate {
  const prefilter = prefilterOf(expression);
  if (prefilter === undefined) return (_text, start) => start;
  const [required = "", other] = requiredTexts(expression);
  // The prefilter has only the start of a long text, which all keys of a file may share.
  const isOneLongText = other === undefined && required.length > 8 && !prefilter.ignoreCase;
  if (isOneLongText) return (text, start) => text.indexOf(required, start);
  return (text, start) => {
    prefilter.lastIndex = start;
    return prefilter.exec(text)?.index ?? -1;
  };
}

/** Writes `\Qa.b\E` as `a\.b`, since only that form has a prefilter. */
function escapeQuoted(expression: string): string {
  const tokens = tokensOf(expression);
  // After these tokens, a quoted digit would become a part of a count or of an escape.
  if (tokens.some(({ token }) => /^(?:\{$|\\\d)/.test(token))) return expression;
  return tokens.map(({ token, literal }) => literal?.replace(/[!-/:-@[-^`{-~]/g, "\\$&") ?? token)
    .join("");
}
