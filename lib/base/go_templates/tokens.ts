/**
 * Splits a template of Go into its text and the tokens of its actions.
 * @module
 */
import { type SourceText } from "../data_formats/source.ts";
import { refuse } from "./refuse.ts";

/** A part of a template. */
export interface Token {
  /**
   * `text` is literal text outside of actions, and `end` is the end of an action. A `mark` is one of
   * `( ) | , = :=` or a single dot.
   */
  readonly type: "text" | "end" | "word" | "field" | "variable" | "string" | "number" | "mark";
  /** As written. */
  readonly text: string;
  /** Index of its first UTF-16 unit. */
  readonly offset: number;
  /** Whether it is the first token of its action, or follows a space. */
  readonly isApart: boolean;
}

type Patterns = readonly (readonly [Token["type"] | "space", RegExp])[];

const NAME = String.raw`[\p{L}_][\p{L}\p{Nd}_]*`;
const PATTERNS: Patterns = [
  ["space", /[ \t\r\n]+/y],
  ["string", /"(?:[^"\\\n]|\\[^\n])*"|`[^`]*`/y],
  [
    "number",
    /[+-]?(?:0[xX][\da-fA-F_]+|0[bB][01_]+|0[oO][0-7_]+|(?:\d[\d_]*(?:\.[\d_]*)?|\.\d[\d_]*)(?:[eE][+-]?\d+)?)|'(?:[^'\\\n]|\\[^\n])+'/y,
  ],
  ["field", new RegExp(`\\.${NAME}`, "yu")],
  ["variable", new RegExp(`\\$(?:${NAME})?`, "yu")],
  ["word", new RegExp(NAME, "yu")],
  ["mark", /:=|[=|(),.]/y],
];

/**
 * Splits a template into tokens. Each match of the sticky expression `names` is one word. Raises
 * `CheckFileError`.
 */
export function tokensOf(source: SourceText, names?: RegExp): Token[] {
  const { text } = source;
  const tokens: Token[] = [];
  const patterns: Patterns = names === undefined ? PATTERNS : [["word", names], ...PATTERNS];
  let at = 0;
  while (at < text.length) {
    const found = text.indexOf("{{", at);
    const open = found === -1 ? text.length : found;
    const isTrimmed = /^-[ \t\r\n]/.test(text.slice(open + 2, open + 4));
    const before = text.slice(at, open);
    const kept = isTrimmed ? before.replace(/(?<![ \t\r\n])[ \t\r\n]+$/, "") : before;
    if (kept !== "") tokens.push({ type: "text", text: kept, offset: at, isApart: true });
    if (open === text.length) break;
    at = readAction(source, { open, start: open + (isTrimmed ? 4 : 2), tokens, patterns });
  }
  return tokens;
}

/** Reads the action whose braces are at `open`; returns where the text after it begins. */
function readAction(
  source: SourceText,
  { open, start, tokens, patterns }: {
    readonly open: number;
    readonly start: number;
    readonly tokens: Token[];
    readonly patterns: Patterns;
  },
): number {
  const { text } = source;
  let at = start;
  if (text.startsWith("/*", at)) {
    const end = text.indexOf("*/", at + 2);
    if (end === -1) refuse(source, { at: open, message: "the comment has no end; expected */}}" });
    const after = afterAction(text, end + 2);
    if (after !== undefined) return after;
    refuse(source, { at: end, message: "the comment is not alone in its braces; expected */}}" });
  }
  let isApart = true;
  while (at < text.length) {
    const after = afterAction(text, at);
    if (after !== undefined) {
      tokens.push({ type: "end", text: "}}", offset: at, isApart });
      return after;
    }
    const token = tokenAt(text, at, patterns);
    if (token === undefined) {
      const character = JSON.stringify(String.fromCodePoint(text.codePointAt(at)!));
      refuse(source, { at, message: `unexpected ${character} in the braces of a template` });
    }
    if (token.type !== "space") tokens.push({ ...token, type: token.type, offset: at, isApart });
    isApart = token.type === "space";
    at += token.text.length;
  }
  refuse(source, { at: open, message: "the braces {{ are not closed; expected }}" });
}

/** Where the text after the action begins, if the action ends at `at`. */
function afterAction(text: string, at: number): number | undefined {
  if (text.startsWith("}}", at)) return at + 2;
  const trimmed = /[ \t\r\n]+-\}\}[ \t\r\n]*/y;
  trimmed.lastIndex = at;
  return trimmed.test(text) ? trimmed.lastIndex : undefined;
}

function tokenAt(text: string, at: number, patterns: Patterns) {
  for (const [type, pattern] of patterns) {
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match !== null) return { type, text: match[0] };
  }
  return undefined;
}
