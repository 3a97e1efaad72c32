/**
 * Linear-time matching of untrusted regular expressions, in the syntax of Go (RE2).
 * @module
 */
import { BoundedMap } from "./bounded_map.ts";
import { HostError, UsageError } from "./errors.ts";
import { EXPRESSION_MAX_STEPS, EXPRESSION_SEARCH_MAX_STEPS } from "./limits.ts";
import { quote } from "./quote.ts";
import { RE2JS, RE2JSException } from "./npm/re2.ts";

/** The number of steps that an expression compiles to, or why it is refused. */
export type Validity = { readonly steps: number } | { readonly problem: string };

/** Caches the results of validation, which compiles the expression and can take seconds. */
const VALIDATED = new BoundedMap<string, Validity>({ max: 20_000 });

/**
 * Returns a function that searches for a regular expression in linear time. Raises `UsageError`. The function
 * raises `HostError` if its input is too long for an expression of this size.
 */
export function expressionOf(pattern: string): (text: string) => boolean {
  const validity = validityOf(pattern);
  if ("problem" in validity) throw new UsageError(validity.problem);
  const maxLength = Math.floor(EXPRESSION_SEARCH_MAX_STEPS / validity.steps);
  let expression: RE2JS | undefined;
  return (text) => {
    if (text.length <= maxLength) {
      expression ??= compile(pattern);
      return expression.test(text);
    }
    throw new HostError(
      `a string of ${text.length} characters is too long for the regular expression ` +
        `${quote(pattern)}; maximum ${maxLength}`,
    );
  };
}

/** Validates an expression, unless its validity is known. */
export function validityOf(pattern: string): Validity {
  const validity = VALIDATED.get(pattern) ?? validate(pattern);
  VALIDATED.set(pattern, validity);
  return validity;
}

/** Whether `validityOf` answers without compiling the expression. */
export function isValidated(pattern: string): boolean {
  return VALIDATED.has(pattern);
}

/** Records what `validityOf` has returned in another thread. */
export function recordValidity(pattern: string, validity: Validity): void {
  VALIDATED.set(pattern, validity);
}

/** Compiling one step of an expression costs as much as running it on this many characters. */
const COMPILE_FACTOR = 100;

/**
 * The worst-case cost of compiling an expression and searching `length` characters, in the steps of
 * `Host.compute`. Classes beyond ASCII have no useful bound: each may take milliseconds to compile.
 */
export function searchSteps(pattern: string, length: number): number {
  const isWide = /\\[pP]|-\\x\{|-[^\0-\x7f]/.test(pattern);
  return isWide ? Infinity : (estimatedSteps(pattern) + 1) * (COMPILE_FACTOR + length);
}

function validate(pattern: string): Validity {
  try {
    mustBeSmall(pattern, estimatedSteps(pattern) / 2);
    const steps = compile(pattern).programSize();
    mustBeSmall(pattern, steps);
    return { steps };
  } catch (error) {
    if (error instanceof UsageError) return { problem: error.message };
    throw error;
  }
}

function compile(pattern: string): RE2JS {
  try {
    return RE2JS.compile(pattern);
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    throw new UsageError(`the regular expression ${quote(pattern)} is not valid: ${error.message}`);
  }
}

function mustBeSmall(pattern: string, steps: number): void {
  if (steps <= EXPRESSION_MAX_STEPS) return;
  throw new UsageError(
    `the regular expression ${quote(pattern)} compiles to ${Math.ceil(steps)} steps; ` +
      `maximum ${EXPRESSION_MAX_STEPS}`,
  );
}

/** An escape, a class, the start of a group, flags, a counted repetition, or any other character. */
const TOKEN =
  /\\Q(?<literal>.*?)(?:\\E|$)|\\[pPx]\{\^?\w*\}|\\[pP].|\\x..|\\[0-7]+|\\.|\(\?(?:P?<\w+>|[\w-]*[:)])|\[\^?\]?(?:\\.|\[:\^?\w+:\]|[^\\\]])*(?:\]|$)|\{(?<least>\d+)(?:,(?<most>\d*))?\}|./gsu;

/** The tokens of an expression; `literal` is the text between `\Q` and `\E`. */
export function tokensOf(pattern: string): { token: string; literal: string | undefined }[] {
  return Array.from(
    pattern.matchAll(TOKEN),
    ({ 0: token, groups }) => ({ token, literal: groups?.literal }),
  );
}

/**
 * About how many steps an expression compiles to, without compiling it: nested repetitions such as
 * `(a{1000}){9}` take a second to compile, and a batch may hold thousands of them.
 */
function estimatedSteps(pattern: string): number {
  /** The steps of each group that is open, the outermost first. */
  const groups = [0];
  let last = 0;
  const add = (steps: number) => {
    groups[groups.length - 1]! += steps;
  };
  for (const { 0: token, groups: parts = {} } of pattern.matchAll(TOKEN)) {
    if (parts.least !== undefined) {
      const times = Math.max(Number(parts.least), Number(parts.most ?? 0), 1);
      add(last * (times - 1));
      last *= times;
    } else if (opensGroup(token)) groups.push(0);
    else {
      last = token === ")" && groups.length > 1 ? groups.pop()! + 2 : parts.literal?.length ?? 1;
      add(last);
    }
  }
  return groups.reduce((sum, steps) => sum + steps, 0);
}

function opensGroup(token: string): boolean {
  return token.startsWith("(") && !token.endsWith(")");
}

/** A token that sets flags for the rest of its group: `(?i)`. */
const FLAGS = /^\(\?[\w-]*\)$/;
/** A token that stands for one ASCII character. */
const LITERAL = /^(?:[^\\.^$|()[*+?\x80-\uffff]|\\[ -/:-@[-`{-~])$/;
const OPTIONAL = /^(?:[*?]|\{0)/;
const REPETITION = /^(?:[*+?]|\{\d.*)$/;

/**
 * Returns substrings of which every match of a valid expression contains at least one. With the flag `i`,
 * their case may differ. The list is empty if none are known. Searching for them is many times faster than
 * running the expression, and rules out most lines of a file.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 *
 * assertEquals(requiredTexts("(error|fatal).*\\d+"), ["error", "fatal"]);
 * assertEquals(requiredTexts("error|\\d+"), []);
 * ```
 */
export function requiredTexts(pattern: string): readonly string[] {
  // `TOKEN` splits these constructs differently from the real parser.
  if (pattern.includes("\\Q") || pattern.includes("-[:")) return [];
  const tokens = Array.from(pattern.matchAll(TOKEN), ([token]) => token)
    .filter((token) => !FLAGS.test(token));
  let at = 0;

  function ofAlternatives(): string[] {
    const branches = [ofSequence()];
    while (tokens[at++] === "|") branches.push(ofSequence());
    return branches.some((texts) => texts.length === 0) ? [] : branches.flat();
  }

  function ofSequence(): string[] {
    let best: string[] = [];
    let run = "";
    const consider = (texts: string[]) => {
      if (shortest(texts) > shortest(best)) best = texts;
    };
    while (at < tokens.length && tokens[at] !== "|" && tokens[at] !== ")") {
      const token = tokens[at++]!;
      const inner = opensGroup(token) ? ofAlternatives() : [];
      const repetitions: string[] = [];
      while (REPETITION.test(tokens[at] ?? "")) repetitions.push(tokens[at++]!);
      const isOptional = repetitions.some((each) => OPTIONAL.test(each));
      if (!isOptional) consider(inner);
      run = LITERAL.test(token) && !isOptional ? run + token.at(-1) : "";
      consider([run]);
      if (repetitions.length > 0) run = "";
    }
    return best;
  }

  return ofAlternatives();
}

/** A token that stands for a line feed, or for a class of line ends alone. */
const LINE_FEED = /^(?:\n|\\n|\\x0[aA]|\\x\{0*[aA]\}|\\012|\[(?:\\r)?\\n(?:\\r)?\])$/;

/**
 * Whether each match of a valid expression has a line feed, so that no single line matches.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 *
 * assertEquals(["a\\r?\\nb", "a(\\n|$)", "a[^\\n]b"].map(needsLineFeed), [true, false, false]);
 * ```
 */
export function needsLineFeed(pattern: string): boolean {
  const tokens = Array.from(pattern.matchAll(TOKEN), ([token]) => token);
  /**
   * For each open group: whether all its earlier alternatives need a line feed, and whether the current one
   * does.
   */
  const groups = [{ earlier: true, last: false }];
  for (const [at, token] of tokens.entries()) {
    const group = groups.at(-1)!;
    const needs = group.earlier && group.last;
    if (opensGroup(token)) groups.push({ earlier: true, last: false });
    else if (token === "|") Object.assign(group, { earlier: needs, last: false });
    else {
      const isEnd = token === ")" && groups.length > 1;
      if (isEnd) groups.pop();
      if (OPTIONAL.test(tokens[at + 1] ?? "")) continue;
      groups.at(-1)!.last ||= isEnd ? needs : LINE_FEED.test(token);
    }
  }
  return groups.every(({ earlier, last }) => earlier && last);
}

function shortest(texts: readonly string[]): number {
  return texts.length === 0 ? 0 : Math.min(...texts.map(({ length }) => length));
}

/** Maximum length of a substring that a prefilter searches for. It bounds the time of the search. */
const PREFILTER_TEXT_LENGTH = 16;
/** With the flag `i`, the Kelvin sign and the long s match these letters. */
const FOLDED: Readonly<Record<string, string>> = { k: "[k\u212a]", s: "[s\u017f]" };

/**
 * Builds a prefilter: a native global expression that matches wherever the valid `pattern` does, and perhaps
 * more often. It cannot backtrack far. Returns `undefined` if none is known.
 */
export function prefilterOf(pattern: string): RegExp | undefined {
  const ignoresCase = /\(\?[\w-]*i/.test(pattern);
  const escaped = (character: string) =>
    (ignoresCase ? FOLDED[character.toLowerCase()] : undefined) ??
      hexEscape(character);
  const sources = requiredTexts(pattern)
    .map((text) => Array.from(text.slice(0, PREFILTER_TEXT_LENGTH), escaped).join(""));
  const isWeak = shortest(requiredTexts(pattern)) < SELECTIVE_TEXT_LENGTH;
  const rows = isWeak && !ignoresCase ? requiredRows(pattern) : [];
  const best = rows.length > 0 ? rows : sources;
  return best.length === 0 ? undefined : new RegExp(best.join("|"), ignoresCase ? "gi" : "g");
}

/** Whether an expression consists only of short literal alternatives. Its prefilter is then exact. */
export function isPlainAlternation(pattern: string): boolean {
  return pattern.split("|").every((text) =>
    /^[\w :=/-]+$/.test(text) && text.length <= PREFILTER_TEXT_LENGTH
  );
}

/**
 * A shorter substring occurs in most lines, so a sequence of character classes around it is a better filter.
 */
const SELECTIVE_TEXT_LENGTH = 3;
/** A class of ASCII characters that means the same to both engines, or more to the native one. */
const ASCII_CLASS = /^(?:\\[dws]|\[(?!\^)(?:\\[dws]|\w-\w|[\w .,:;=@/+])+-?\])$/;

/**
 * For each alternative of a valid expression without the flag `i`, returns the longest sequence of ASCII
 * classes and characters that every match contains, as a native expression. Repetitions are written out, so
 * it cannot backtrack.
 *
 * The result is empty if an alternative has no such sequence, or if no sequence is longer than the result of
 * `requiredTexts`.
 */
function requiredRows(pattern: string): string[] {
  if (pattern.includes("\\Q") || pattern.includes("[:")) return [];
  const tokens = Array.from(pattern.matchAll(TOKEN), ([token]) => token)
    .filter((token) => !FLAGS.test(token));
  const least = (rows: readonly string[][]) =>
    rows.length === 0 ? 0 : Math.min(...rows.map(({ length }) => length));
  let at = 0;

  function ofAlternatives(): string[][] {
    const branches = [ofSequence()];
    while (tokens[at++] === "|") branches.push(ofSequence());
    return branches.some((rows) => rows.length === 0) ? [] : branches.flat();
  }

  function ofSequence(): string[][] {
    let best: string[][] = [];
    let row: string[] = [];
    const consider = (rows: string[][]) => {
      if (least(rows) > least(best)) best = rows;
    };
    while (at < tokens.length && tokens[at] !== "|" && tokens[at] !== ")") {
      const token = tokens[at++]!;
      const inner = opensGroup(token) ? ofAlternatives() : [];
      const repetitions: string[] = [];
      while (REPETITION.test(tokens[at] ?? "")) repetitions.push(tokens[at++]!);
      const isOptional = repetitions.some((each) => OPTIONAL.test(each));
      if (!isOptional) consider(inner);
      const source = LITERAL.test(token) ? hexEscape(token.at(-1)!) : token;
      if (isOptional || (!LITERAL.test(token) && !ASCII_CLASS.test(token))) {
        row = [];
        continue;
      }
      const count = Number(/^\{(\d+)/.exec(repetitions[0] ?? "")?.[1] ?? 1);
      const repeated = new Array<string>(Math.min(count, PREFILTER_TEXT_LENGTH)).fill(source);
      row = [...row, ...repeated];
      consider([row.slice(0, PREFILTER_TEXT_LENGTH)]);
      // With a variable count, the next token follows the last repetitions, not the first ones, so restart
      // the sequence.
      const isFixed = count <= PREFILTER_TEXT_LENGTH && /^(?:\{\d+\})?$/.test(repetitions.join(""));
      if (!isFixed) row = repeated;
    }
    return best;
  }

  const rows = ofAlternatives();
  return least(rows) > shortest(requiredTexts(pattern)) ? rows.map((row) => row.join("")) : [];
}

function hexEscape(character: string): string {
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`;
}
