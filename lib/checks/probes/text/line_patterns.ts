/**
 * Line patterns, as in Goss. A pattern is a literal string, or `/EXPRESSION/` followed by any of the flags
 * `i`, `m` and `s`. A pattern that begins with `!` must not match any line.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import type { FieldValue } from "../../../model/check.ts";
import { needsLineFeed, tokensOf } from "../../../base/regular_expression.ts";
import { expressionOf, requireList, textOf } from "../../matching/matcher_values.ts";

/** A pattern with letters after its last slash. */
const WITH_LETTERS = /^(!?)\/(.+)\/([A-Za-z]{1,4})$/s;
/** Each flag at most once. */
const FLAGS = /^(?!.*(.).*\1)[ims]+$/;
/**
 * Paths that look like patterns with flags, such as `/usr/bin/ms` and `/opt/ms`. They are read literally: for
 * a plain word on a single line, only the flag `i` would make sense.
 */
const PATH = /^!?(?:(?:\/[\w.-]+){3,}|\/[\w-]+\/[^i]+)$/;

const ACROSS_LINES = "the matcher match-regexp searches a whole text, as in content of file_exists";

/** A line that matches a regular expression, or one that contains a text. */
export type SoughtLine = { readonly expression: string } | { readonly part: string };

/** One pattern: which line it finds, and whether a line must or must not be found. */
export interface LinePattern {
  /** As in the check file. */
  readonly text: string;
  readonly sought: SoughtLine;
  /** Whether it finds a line, which has no line end. Raises `HostError` if that cannot be decided. */
  readonly finds: (line: string) => boolean;
  readonly inverse: boolean;
  /** Whether the pattern is empty. An empty pattern always matches, even if there are no lines. */
  readonly isEmpty: boolean;
}

/** Reads a list of patterns. Raises `UsageError`. */
export function linePatterns(value: FieldValue): readonly LinePattern[] {
  return requireList(value, "have-patterns")
    .map((each) => patternOf(textOf(each, "have-patterns: a pattern")));
}

/** Moves the flags into a pattern: `/a/i` becomes `/(?i)a/`. */
export function withInlineFlags(text: string): string {
  const [, not, expression, flags = ""] = WITH_LETTERS.exec(text) ?? [];
  return FLAGS.test(flags) && !PATH.test(text) ? `${not}/(?${flags})${expression}/` : text;
}

/** Warns of a pattern that is read literally, but may be meant as a regular expression with flags. */
export function patternWarning(text: string): string | undefined {
  const [, not, expression = "", flags = ""] = WITH_LETTERS.exec(text) ?? [];
  const isLikeExpression = /^[gimsuxIU]+$/.test(flags) && /[\^$*+|([\\ ]/.test(expression);
  if (withInlineFlags(text) !== text || !(isLikeExpression || FLAGS.test(flags))) return undefined;
  return `has ${quote(text)}, which is searched for literally; write "${not}/(?i)…/" for an ` +
    `expression with a flag, or "${not}\\/…" for a literal string`;
}

/** Why no line can ever be found; it follows the name of a field. `undefined` if one can. */
export function lineProblem(sought: SoughtLine): string | undefined {
  const text = "part" in sought ? sought.part : sought.expression;
  if (!("part" in sought ? text.includes("\n") : needsLineFeed(text))) return undefined;
  return `has ${quote(text)}, which never matches, since no line has a line feed; ${ACROSS_LINES}`;
}

/** Describes the known mistake of an expression whose `\b` the parser of the file has made a backspace. */
export function lineMistake(sought: SoughtLine): string | undefined {
  if ("part" in sought || !sought.expression.includes("\b")) return undefined;
  return "has a backspace; for a word boundary, write \\b in single quotes, or \\\\b in double ones";
}

/** Warns of an expression that has sed's syntax, or expects a dot to match a line feed. */
export function lineWarning(sought: SoughtLine): string | undefined {
  if ("part" in sought) return undefined;
  const { expression } = sought;
  const basic = warnOfBasicSyntax(expression);
  if (basic !== undefined) return basic;
  if (!/\(\?[imU]*s[imU]*[:)].*(?<!\\)\./s.test(expression)) return undefined;
  return `has ${quote(expression)}, whose flag s has no effect on one line; ${ACROSS_LINES}`;
}

/** Finds an operator of sed's and grep's basic syntax, which is an ordinary character here. */
function warnOfBasicSyntax(expression: string): string | undefined {
  const tokens = tokensOf(expression).map(({ token }) => token);
  const operator = tokens.find((token, at) => {
    const [before = "", after = ""] = [tokens[at - 1], tokens[at + 1]];
    const followsClass = /^(?:[. ]|\[.+|\\[dsSwW)])$/.test(before);
    if (token === "\\|") return /^[\w$]$/.test(before) && /^[\w^]$/.test(after);
    if (token === "\\{") return /^\d$/.test(after);
    const isWordBoundary = /^\\[<>]$/.test(token);
    const isRepetition = /^\\[+?]$/.test(token) && (followsClass || before === "#");
    return isWordBoundary || isRepetition;
  })?.slice(1);
  return operator && `has \\${operator}, which is the character itself, unlike in sed and grep; ` +
      `write ${
        /[<>]/.test(operator) ? "\\b" : operator
      } for the operator, or [${operator}] for the character`;
}

/** Describes the problem with an expression that should select some lines, but matches every line. */
export function everyLineProblem(expression: string): string | undefined {
  const matches = expressionOf(expression);
  return matches("") && matches("a line")
    ? `has ${quote(expression)}, which matches every line; make it narrower`
    : undefined;
}

/** What a pattern searches for. */
export function soughtBy(written: string): SoughtLine {
  const expression = expressionIn(written);
  // A backslash in front of "!" or "/" makes it an ordinary character.
  return expression === undefined ? { part: written.replace(/^[\\/!]+/, "") } : { expression };
}

/** The regular expression of a pattern; `undefined` if the pattern is a text. */
export function expressionIn(written: string): string | undefined {
  return /^!?\/(.*)\/$/s.exec(withInlineFlags(written))?.[1];
}

function patternOf(written: string): LinePattern {
  const text = withInlineFlags(written);
  const sought = soughtBy(text);
  const finds = "part" in sought
    ? (line: string) => line.includes(sought.part)
    : expressionOf(sought.expression);
  return { text, sought, finds, inverse: text.startsWith("!"), isEmpty: text === "" };
}
