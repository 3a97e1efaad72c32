/**
 * Keeps a secret a text in the fields that read patterns: none of its characters has a meaning there.
 * @module
 */
import { escapedPath } from "../../base/paths.ts";
import { expressionIn, soughtBy, withInlineFlags } from "../content/line_patterns.ts";
import type { Syntax } from "../kinds.ts";
import { type Piece, UnfitValue } from "./pieces.ts";

/** The syntax of the texts under the matchers that do not compare them as a whole. */
export const MATCHER_SYNTAX: ReadonlyMap<string, Syntax> = new Map([
  ["have-prefix", "part"],
  ["have-suffix", "part"],
  ["contain-substring", "part"],
  ["match-regexp", "expression"],
  ["have-patterns", "line patterns"],
]);

/** Stands for a secret while the pattern around it is read; no field may have this character. */
const MARK = "\0";

/** Joins pieces to a text of a syntax. Raises `UnfitValue` for a secret that it cannot express. */
export function withSecretsAsText(pieces: readonly Piece[], syntax: Syntax | undefined): string {
  const secrets = pieces.filter(isSecret);
  const joined = (write: (secret: string) => string) =>
    pieces.map((piece) => isSecret(piece) ? write(piece.text) : piece.text).join("");
  const refuse = (pattern: RegExp, why: string) => {
    const unfit = secrets.find(({ text }) => pattern.test(text));
    if (unfit !== undefined) throw new UnfitValue(`has ${unfit.label}, ${why}`);
  };
  if (secrets.length === 0 || syntax === undefined) return joined(String);
  refuse(/^$/, "whose file is empty; expected a text to look for");
  if (syntax === "line expression" || syntax === "line patterns") {
    refuse(
      /\n/,
      "which has several lines, and so is on no line; use the matcher contain-substring",
    );
  }
  switch (syntax) {
    case "part":
      return joined(String);
    case "path":
      return joined(escapedPath);
    case "expression":
    case "line expression":
      return joined(literalExpression);
    case "line patterns":
      return linePattern(joined);
    case "wildcards":
      refuse(/[*?[\]\\]/, "which has a character that would be a wildcard here");
      return joined(String);
    case "path in a file":
      refuse(/[^\w-]/, "which has a character that would change the path");
      return joined(String);
  }
}

function isSecret(piece: Piece): piece is Piece & { readonly type: "value" } {
  return piece.type === "value" && piece.isSecret === true;
}

/** The text around the secrets alone decides whether a pattern is negated, and is an expression. */
function linePattern(joined: (write: (secret: string) => string) => string): string {
  const form = withInlineFlags(joined(() => MARK));
  if (expressionIn(form) !== undefined) return joined(literalExpression);
  const whole = joined(String);
  // No escape keeps a "!", "/" or backslash at the start of a text, so that becomes an expression.
  const part = whole.slice(/^[\\/!]*/.exec(form)![0].length);
  const sought = soughtBy(whole);
  if ("part" in sought && sought.part === part) return whole;
  return `${form.startsWith("!") ? "!" : ""}/${literalExpression(part)}/`;
}

/** A regular expression that matches a text. */
function literalExpression(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|/-]/g, "\\$&");
}
