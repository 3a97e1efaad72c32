/**
 * Escapes secrets in the fields that take patterns, so that each character of a secret matches literally.
 * @module
 */
import { escapedPath } from "../../base/paths.ts";
import { tokensOf } from "../../base/regular_expression.ts";
import { expressionIn, soughtBy, withInlineFlags } from "../probes/text/line_patterns.ts";
import type { Syntax } from "../fields/kinds.ts";
import { type TextSegment, UnfitValue } from "./segments.ts";

/**
 * The syntax of the operands of those matchers, and those keys of `file_lines`, that are not compared as a
 * whole.
 */
export const MATCHER_SYNTAX: ReadonlyMap<string, Syntax> = new Map([
  ["have-prefix", "part"],
  ["have-suffix", "part"],
  ["contain-substring", "part"],
  ["match-regexp", "expression"],
  ["have-patterns", "line patterns"],
  ...["replaces", "before", "absent"].map((key) => [key, "line expression"] as const),
]);

/** Stands for a secret while the pattern around it is read; no field may have this character. */
const MARK = "\0";

/** A value in a text. */
type Secret = TextSegment & { readonly type: "value" };

/**
 * Joins segments, and escapes the secrets for the syntax. Raises `UnfitValue` if a secret cannot be escaped.
 */
export function withSecretsAsText(
  segments: readonly TextSegment[],
  syntax: Syntax | undefined,
): string {
  const secrets = segments.filter(isSecret);
  const joined = (write: (secret: string) => string) =>
    segments.map((segment) => isSecret(segment) ? write(segment.text) : segment.text).join("");
  const refuse = (pattern: RegExp, why: string) => {
    const unfit = secrets.find(({ text }) => pattern.test(text));
    if (unfit !== undefined) throw new UnfitValue(`has ${unfit.label}, ${why}`);
  };
  if (secrets.length === 0 || syntax === undefined) return joined(String);
  if (syntax === "header") {
    const marked = joined((secret) => secret.replace(/[ \t]/g, MARK));
    const why = "whose blanks a header would lose at its start or end; remove them from the file";
    if (marked.trimStart().startsWith(MARK)) refuse(/^[ \t]/, why);
    if (marked.trimEnd().endsWith(MARK)) refuse(/[ \t]$/, why);
    return joined(String);
  }
  refuse(/^$/, "whose file is empty; expected a string to search for");
  if (syntax === "line expression" || syntax === "line patterns") {
    refuse(
      /\n/,
      "which has several lines, so no single line can match it; use the matcher contain-substring",
    );
  }
  switch (syntax) {
    case "part":
      return joined(String);
    case "path":
      if (hasDotsOfSecret(segments)) {
        refuse(/(?:^|\/)\.\.?(?:\/|$)/, "whose value would change the path before it");
      }
      return joined(escapedPath);
    case "expression":
    case "line expression":
      return expressionWith(joined(() => MARK), secrets);
    case "line patterns":
      return linePattern(joined, secrets);
    case "wildcards":
      refuse(/[*?[\]\\]/, "which has a character that would be a wildcard here");
      return joined(String);
    case "path in a file":
      refuse(/[^\w-]/, "which has a character that would change the path");
      return joined(String);
  }
}

function isSecret(segment: TextSegment): segment is Secret {
  return segment.type === "value" && segment.isSecret === true;
}

/**
 * Whether a secret forms a path component `.` or `..`. That is allowed if the secret begins an absolute path.
 */
function hasDotsOfSecret(segments: readonly TextSegment[]): boolean {
  const marked = segments.map((segment, index) =>
    isSecret(segment) && !(index === 0 && segment.text.startsWith("/"))
      ? segment.text.replaceAll(".", MARK)
      : segment.text
  );
  return marked.join("").split("/")
    .some((name) => name.includes(MARK) && [".", ".."].includes(name.replaceAll(MARK, ".")));
}

/** A regular expression with the secrets in place of its marks, each as one group. */
function expressionWith(form: string, secrets: readonly Secret[]): string {
  // Expand \Q…\E first, because escapes and groups have no effect inside it.
  const unquoted = tokensOf(form)
    .map(({ token, literal }) => literal?.includes(MARK) ? literalExpression(literal) : token);
  const rest = secrets.values();
  return tokensOf(unquoted.join("")).map(({ token }) => {
    const secret = token.includes(MARK) ? rest.next().value : undefined;
    if (secret === undefined) return token;
    if (token === MARK) return grouped(literalExpression(secret.text));
    throw new UnfitValue(
      `has ${secret.label} in a character class or an escape sequence, where it would not be literal; ` +
        "write it outside of them",
    );
  }).join("");
}

/** Wraps an expression in a group, so that the operators next to it apply to all of it. */
export function grouped(expression: string): string {
  return `(?:${expression})`;
}

/**
 * Builds a line pattern. Only the text around the secrets decides whether it is negated or a regular
 * expression.
 */
function linePattern(
  joined: (write: (secret: string) => string) => string,
  secrets: readonly Secret[],
): string {
  const form = withInlineFlags(joined(() => MARK));
  const not = form.startsWith("!") ? "!" : "";
  const expression = expressionIn(form);
  if (expression !== undefined) return `${not}/${expressionWith(expression, secrets)}/`;
  const whole = joined(String);
  // A literal pattern cannot begin with "!", "/" or a backslash, so use a regular expression in that case.
  const part = whole.slice(/^[\\/!]*/.exec(form)![0].length);
  const sought = soughtBy(whole);
  if ("part" in sought && sought.part === part) return whole;
  return `${not}/${literalExpression(part)}/`;
}

/** A regular expression that matches a text. */
function literalExpression(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|/-]/g, "\\$&");
}
