/**
 * The language of `-target` and `only_if`: conditions on the tags and facts of a node.
 *
 *     list      = choice { "," choice }                 all must hold
 *     choice    = all { "or" all }
 *     all       = term { "and" term }
 *     term      = "not" term | "(" list ")" | condition
 *     condition = NAME ( "=" | "!=" | "<" | "<=" | ">" | ">=" | "~" | "!~" ) VALUE
 *
 * @module
 */
import { UsageError } from "../base/errors.ts";
import {
  TARGET_MAX_BYTES,
  TARGET_MAX_CONDITIONS,
  TARGET_MAX_DEPTH,
  TARGET_MAX_PATTERNS,
} from "../base/limits.ts";
import { quote } from "../base/quote.ts";
import { utf8Length } from "../base/utf8.ts";
import { isComparable } from "./target_values.ts";

/** How a condition compares the value of a node with its own. */
export type Operator = "=" | "!=" | "<" | "<=" | ">" | ">=" | "~" | "!~";

/** One condition on a tag or fact. */
export interface TargetCondition {
  readonly type: "condition";
  readonly name: string;
  readonly operator: Operator;
  readonly value: string;
}

/** A condition that a node must meet to be selected. */
export type TargetExpression =
  | TargetCondition
  | { readonly type: "all" | "any"; readonly of: readonly TargetExpression[] }
  | { readonly type: "not"; readonly of: TargetExpression };

const EXAMPLE = "a condition such as role=web or memory>=4G";
/** What ends a value that is not in quotes, beside a comma and a closing parenthesis. */
const WORD = /\s(?:(?:and|or)(?=[\s(]|$)|&&|\|\|)/iy;

/**
 * Parses an expression; regular expressions in it are not compiled. Raises `UsageError` with the
 * position of the error, also if it is longer, deeper or has more conditions than `lib/base/limits.ts`
 * allows.
 */
export function parseExpression(text: string): TargetExpression {
  const bytes = utf8Length(text);
  if (bytes > TARGET_MAX_BYTES) {
    throw new UsageError(`the target is ${bytes} bytes long; maximum ${TARGET_MAX_BYTES}`);
  }
  return new Parser(text).parse();
}

/**
 * Normalizes the sizes in an invalid expression: `4 GB` becomes `4GB`, and `4Gi` becomes `4GiB`. A valid
 * expression is returned unchanged.
 */
export function withPlainSizes(text: string): string {
  try {
    parseExpression(text);
    return text;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
  }
  return text.replace(
    /([<>]=?\s*["']?\d+(?:\.\d+)?)\s*([KMGTP])(i?B|i)?\b/gi,
    (_, number, letter, rest = "") => number + letter + rest.replace(/^i$/i, "iB"),
  );
}

class Parser {
  readonly #text: string;
  #at = 0;
  #depth = 0;
  #conditions = 0;
  #patterns = 0;

  constructor(text: string) {
    this.#text = text;
  }

  parse(): TargetExpression {
    const expression = this.#list();
    if (this.#at < this.#text.length) throw this.#expected('",", and, or');
    return expression;
  }

  #list(): TargetExpression {
    return this.#joined("all", { separator: /,/y, part: () => this.#choice() });
  }

  #choice(): TargetExpression {
    const all = () =>
      this.#joined("all", { separator: /and(?=[\s(]|$)/iy, part: () => this.#term() });
    return this.#joined("any", { separator: /or(?=[\s(]|$)/iy, part: all });
  }

  #joined(
    type: "all" | "any",
    { separator, part }: { readonly separator: RegExp; readonly part: () => TargetExpression },
  ): TargetExpression {
    const parts = [part()];
    while (this.#take(separator) !== undefined) parts.push(part());
    return parts.length === 1 ? parts[0]! : { type, of: parts };
  }

  #term(): TargetExpression {
    if (++this.#depth > TARGET_MAX_DEPTH) {
      throw new UsageError(`the target is nested over ${TARGET_MAX_DEPTH} levels deep`);
    }
    const term = this.#nested() ?? this.#condition();
    this.#depth--;
    return term;
  }

  #nested(): TargetExpression | undefined {
    if (this.#take(/not(?=[\s(])/iy) !== undefined) return { type: "not", of: this.#term() };
    if (this.#take(/\(/y) === undefined) return undefined;
    const expression = this.#list();
    if (this.#take(/\)/y) === undefined) throw this.#expected('")", ",", and, or');
    return expression;
  }

  #condition(): TargetCondition {
    const name = this.#quoted() ?? this.#take(/[^\s=!<>~(),"'&|]+/y);
    if (name === undefined || name === "") throw this.#expected(EXAMPLE);
    const operator = this.#take(/!=|!~|<=|>=|=|<|>|~/y) as Operator | undefined;
    if (operator === undefined) throw this.#expected("=, !=, <, <=, >, >=, ~ or !~");
    this.#skipBlanks();
    const start = this.#at;
    const value = this.#quoted() ?? this.#unquoted();
    if (/^[<>]/.test(operator) && !isComparable(value)) {
      throw this.#error("expected a number, a version or a size, such as 8, 12.5 or 4G,", start);
    }
    this.#count(operator);
    return { type: "condition", name, operator, value };
  }

  #count(operator: Operator): void {
    if (++this.#conditions > TARGET_MAX_CONDITIONS) {
      throw new UsageError(`the target has over ${TARGET_MAX_CONDITIONS} conditions`);
    }
    if (operator.endsWith("~") && ++this.#patterns > TARGET_MAX_PATTERNS) {
      throw new UsageError(`the target has over ${TARGET_MAX_PATTERNS} regular expressions`);
    }
  }

  /** Reads a quoted string; `undefined` if none begins here. */
  #quoted(): string | undefined {
    this.#skipBlanks();
    const quote = /["']/y;
    quote.lastIndex = this.#at;
    if (!quote.test(this.#text)) return undefined;
    const end = this.#text.indexOf(this.#text[this.#at]!, this.#at + 1);
    if (end === -1) throw this.#error("an unterminated quote");
    const text = this.#text.slice(this.#at + 1, end);
    this.#at = end + 1;
    return text;
  }

  /** A value up to the next separator. Parentheses that it opens itself belong to it. */
  #unquoted(): string {
    const start = this.#at;
    let open = 0;
    for (; this.#at < this.#text.length; this.#at++) {
      const character = this.#text[this.#at];
      if (open === 0 && (character === "," || character === ")" || this.#isWord())) break;
      if (character === "(") open++;
      if (character === ")") open--;
    }
    if (open > 0) {
      throw this.#error('a value whose "(" is not closed: put the value in quotes', start);
    }
    return this.#text.slice(start, this.#at).trimEnd();
  }

  /** Whether a blank and a word such as `or` begin here. */
  #isWord(): boolean {
    if (this.#text[this.#at]! > " ") return false;
    WORD.lastIndex = this.#at;
    return WORD.test(this.#text);
  }

  /** The text that fits the pattern here, after blanks; `undefined` if none does. */
  #take(pattern: RegExp): string | undefined {
    this.#skipBlanks();
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    this.#at += found?.length ?? 0;
    return found;
  }

  #skipBlanks(): void {
    while (/\s/.test(this.#text[this.#at] ?? "")) this.#at++;
  }

  #expected(what: string): UsageError {
    return this.#error(`expected ${what}`);
  }

  #error(what: string, at = this.#at): UsageError {
    const place = at >= this.#text.length ? "at the end" : `at character ${at + 1}`;
    return new UsageError(`${what} ${place} of the target ${quote(this.#text)}`);
  }
}
