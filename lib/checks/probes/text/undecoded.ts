/**
 * Decides whether the result of a search depends on bytes that could not be decoded.
 *
 * Such bytes may stand for any character beyond ASCII, as in a Latin-1 file. A search for ASCII alone
 * therefore always has a result. Any other search is _undecided_ if it finds nothing, but would if
 * those bytes were the characters that it seeks.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { expressionOf, tokensOf, validityOf } from "../../../base/regular_expression.ts";
import { UNDECODED } from "../../../base/text_encoding.ts";

const NOT_ASCII = /\P{ASCII}+/gu;
/** A token of an expression that names characters beyond ASCII. */
const WIDE_TOKEN = /\P{ASCII}|\\[pP]|\\x\{0*(?:[89a-fA-F]\w|[1-9a-fA-F]\w\w)|\\x[89a-fA-F]/u;
/** Bounds the cost of a search for a long string. Fewer traces only make more searches undecided. */
const TRACES_MAX = 8;

/** What to do about an undecided search. It follows a description of the text. */
export const UNDECIDED =
  "has bytes that are not UTF-8 where it may match; convert it with iconv, " +
  "or compare only ASCII";

/** A search is undecided. The message has no part of the text. */
export class UndecidedError extends HostError {
  constructor(subject = "the text") {
    super(`${subject} ${UNDECIDED}`);
  }
}

/**
 * The strings that a text contains if it has `sought` in another encoding; none if `sought` is ASCII.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 *
 * assertEquals(listTraces("Müller"), ["M\ufffd", "\ufffdller"]);
 * ```
 */
export function listTraces(sought: string): string[] {
  const pieces = sought.replace(NOT_ASCII, `${UNDECODED}\0${UNDECODED}`).split("\0");
  return [...new Set(pieces.filter((piece) => piece.includes(UNDECODED)))].slice(0, TRACES_MAX);
}

/** Whether `text` may have `sought` in another encoding. */
export function mayContain(text: string, sought: string): boolean {
  const traces = text.includes(UNDECODED) ? listTraces(sought) : [];
  return traces.length > 0 && traces.every((trace) => text.includes(trace));
}

/** Lets each character beyond ASCII in a valid expression also match undecoded bytes. Raises `UndecidedError`. */
export function widenExpression(pattern: string): string {
  const widen = (token: string) => WIDE_TOKEN.test(token) ? `(?:${token}|${UNDECODED}+)` : token;
  const wide = tokensOf(pattern).map(({ token, literal }) =>
    literal === undefined
      ? widen(token)
      : token.replace(/\P{ASCII}/gu, (character) => `\\E${widen(character)}\\Q`)
  ).join("");
  if (wide === pattern || !("problem" in validityOf(wide))) return wide;
  throw new UndecidedError(); // The wider expression is over the limit of size.
}

/** Whether an expression that does not match `text` may match it in its true encoding. */
export function mayMatch(text: string, pattern: string): boolean {
  if (!text.includes(UNDECODED)) return false;
  const wide = widenExpression(pattern);
  return wide !== pattern && expressionOf(wide)(text);
}

/** Returns the result of a search for a string. Raises `UndecidedError` if it is undecided. */
export function decide(isFound: boolean, text: string, sought: string): boolean {
  if (!isFound && mayContain(text, sought)) throw new UndecidedError();
  return isFound;
}
