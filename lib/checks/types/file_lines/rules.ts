/**
 * The items of the field `lines` of `file_lines`: their syntax, and the usual mistakes in them.
 * @module
 */
import { UsageError, type Warning } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { tokensOf } from "../../../base/regular_expression.ts";
import type { FieldValue } from "../../../model/check.ts";
import { describe, isObject } from "../../../base/data_formats/json_values.ts";
import { type Kind, listOf } from "../../fields/kinds.ts";
import { matchLines } from "../../probes/text/line_matches.ts";
import {
  everyLineProblem,
  lineMistake,
  lineProblem,
  lineWarning,
} from "../../probes/text/line_patterns.ts";
import { findPossibleReference } from "./references.ts";

const KEYS = ["line", "replaces", "before", "absent", "section", "block", "marker"] as const;
/** The forms of an item: each main key, with the other keys that may accompany it. */
const FORMS: Readonly<Record<string, readonly string[]>> = {
  line: ["replaces", "each", "before", "section"],
  absent: ["before", "section"],
  block: ["marker", "before", "section"],
};
const EXPRESSIONS = ["replaces", "before", "absent"] as const;
const MAY_BE_EMPTY = ["section", "block"];
const SETTING = /^\s*([\w.-]+(?: [\w.-]+)*)\s*=/;
const MARK = "{mark}";
const EXPECTED = 'expected a string, or an object with "line", "absent" or "block"';

/** One item of `lines`. */
export type LineRule = { readonly [key in typeof KEYS[number]]?: string } & {
  /** Whether every match of `replaces` becomes `line`, where it stands. */
  readonly each?: boolean;
};

const RULE: Kind<LineRule> = {
  name: "line",
  isSearched: true,
  schema: {
    anyOf: [
      { type: "string" },
      {
        type: "object",
        properties: {
          ...Object.fromEntries(KEYS.map((key) => [
            key,
            { type: "string", ...!MAY_BE_EMPTY.includes(key) && { minLength: 1 } },
          ])),
          each: { type: "boolean" },
        },
        additionalProperties: false,
      },
    ],
  },
  read: (value) => readRule(typeof value === "string" ? { line: value } : value),
};

/** The lists that have been read. One run of a check reads its list several times, and each compiles its expressions. */
const READ_LISTS = new WeakMap<object, readonly LineRule[]>();

/** The field `lines`. */
export const RULES: Kind<readonly LineRule[]> = {
  ...listOf(RULE),
  read(value) {
    const known = Array.isArray(value) && READ_LISTS.get(value);
    if (known) return known;
    const rules = listOf(RULE).read(value);
    requireLastingLines(rules);
    requireOwnMarkers(rules);
    if (Array.isArray(value)) READ_LISTS.set(value, rules);
    return rules;
  },
};

/** The lines that begin and end a block. */
export function listMarkers(marker: string): readonly [begin: string, end: string] {
  return [marker.replace(MARK, "BEGIN").trim(), marker.replace(MARK, "END").trim()];
}

/** The lines between the markers of an item. */
export function listBlockLines({ block = "" }: LineRule): string[] {
  return block === "" ? [] : block.replace(/\r?\n$/, "").split(/\r?\n/);
}

/** The regular expressions of an item. */
export function listExpressions(rule: LineRule): string[] {
  return EXPRESSIONS.flatMap((key) => rule[key] ?? []);
}

/** All lines that an item may write. */
export function listWritten(rule: LineRule): string[] {
  const { line, marker, section } = rule;
  return [
    ...line === undefined ? [] : [line],
    ...marker === undefined ? [] : [...listMarkers(marker), ...listBlockLines(rule)],
    ...section ? [`[${section}]`] : [],
  ];
}

/** Warns of items that would mean something different in sed or Ansible. The warnings never quote a line. */
export function warnOfRules(value: FieldValue): Warning[] {
  const items = [value].flat().map((each) => isObject(each) ? each : { line: each });
  const toKey = (section: unknown, text: unknown) => JSON.stringify([section, text]);
  const byLine = Map.groupBy(items.keys(), (at) => toKey(items[at]!.section, items[at]!.line));
  const bySetting = Map.groupBy(
    items,
    (each) => toKey(each.section, SETTING.exec(`${each.line}`)?.[1]),
  );
  const removals = items.filter((each) => each.absent !== undefined);
  return items.flatMap((item, at) => {
    const { line, replaces, before, section } = item;
    const reference = typeof line === "string" && typeof replaces === "string" &&
      findPossibleReference(line, replaces);
    const [, key] = (section !== undefined && replaces === undefined && SETTING.exec(`${line}`)) ||
      [];
    const isList = key !== undefined && (bySetting.get(toKey(section, key))!.length > 1 ||
      removals.some((each) => each.section === section && `${each.absent}`.includes(key)));
    const first = byLine.get(toKey(section, line))![0]!;
    return [
      reference &&
      `has ${reference} in item ${at + 1}, which is written literally, and not as a group of ` +
        '"replaces"; write the whole line',
      ...EXPRESSIONS.map((field) => {
        const expression = item[field];
        if (typeof expression !== "string" || expression.includes("{{")) return undefined;
        const pasted = warnOfPlainText(expression);
        const mistake = lineMistake({ expression }) ??
          (pasted?.isCertain ? pasted.message : undefined);
        const warning = mistake ?? lineWarning({ expression }) ?? pasted?.message;
        return warning &&
          { message: `item ${at + 1}: "${field}" ${warning}`, isCertain: !!mistake };
      }),
      key !== undefined && !isList &&
      `has a setting without "replaces" in item ${at + 1}, so other values of it stay in the ` +
        'section; add one such as replaces: "^#?KEY *="',
      typeof before === "string" && /^\^?(?:\\s\*)?(?:match|host)(?: |\\[sb]|$)/.test(before) &&
      `has a "before" in lower case in item ${at + 1}, and without a match the line is added at ` +
        'the end; begin it with "(?i)"',
      before === "BOF" &&
      {
        message: `has "before: BOF" in item ${at + 1}, which is a regular expression; ` +
          "write one that matches the first line",
        isCertain: true,
      },
      line !== undefined && first < at &&
      `has the line of item ${first + 1} again in item ${at + 1}, but the file gets it only ` +
        'once; write several lines in their order as a "block"',
    ].flatMap((each) => each ? typeof each === "string" ? { message: each } : each : []);
  });
}

/** Warns of literal text that seems to have been pasted as a regular expression: `ALL=(ALL)` or `$PATH`. */
function warnOfPlainText(expression: string): Warning | undefined {
  const tokens = tokensOf(expression).map(({ token }) => token.length > 1 ? "\0" : token).join("");
  const isCertain = /\$[\w{]/.test(tokens);
  const what = isCertain
    ? "a $ that means the end of the line"
    : /[\w=] ?\([\w :]+\)(?![*+?\0])/.test(tokens) && "parentheses that only make a group";
  return what
    ? { message: `has ${what}; put plain text between \\Q and \\E`, isCertain }
    : undefined;
}

/** Raises `UsageError`. */
function readRule(value: FieldValue): LineRule {
  if (!isObject(value)) throw new UsageError(`has ${describe(value)} as an item; ${EXPECTED}`);
  const { each = false, ...texts } = value;
  if (typeof each !== "boolean") {
    throw new UsageError(`has ${describe(each)} as "each"; expected true or false`);
  }
  if (each && !("replaces" in texts)) {
    throw new UsageError(
      'has an item with "each" and without "replaces"; add that, or remove "each"',
    );
  }
  for (const [key, text] of Object.entries(texts)) {
    if (!KEYS.some((known) => known === key)) {
      throw new UsageError(`has an item with ${quote(key)}; expected ${KEYS.join(", ")}, each`);
    }
    if (typeof text !== "string" || (text === "" && !MAY_BE_EMPTY.includes(key))) {
      throw new UsageError(
        `has ${text === "" ? "an empty string" : describe(text)} as "${key}"; expected a string`,
      );
    }
    const problem = findProblem(key, text);
    if (problem !== undefined) throw new UsageError(problem);
  }
  const keys = Object.keys(value);
  const form = keys.find((key) => key in FORMS);
  if (form === undefined || keys.some((key) => key !== form && !FORMS[form]!.includes(key))) {
    throw new UsageError(`has an item with ${keys.join(" and ") || "nothing"}; ${EXPECTED}`);
  }
  if (form !== "block" || "marker" in value) return value;
  throw new UsageError(`has a block without a marker; add one such as marker: "# ${MARK} backup"`);
}

function findProblem(key: string, text: string): string | undefined {
  if (EXPRESSIONS.some((each) => each === key)) {
    if (/^\/\^.*\/$|^\/.*[^\\]\$\/$/.test(text)) {
      return `has ${quote(text)}, which never matches; leave out the slashes around it`;
    }
    return lineProblem({ expression: text }) ?? everyLineProblem(text);
  }
  if ((key === "block" ? /\0|\r(?!\n)/ : /[\0\r\n]/).test(text) || !text.isWellFormed()) {
    const remedy = key === "line" ? 'write several lines as a "block"' : "remove it";
    return `has a ${key} with a line end or NUL; ${remedy}`;
  }
  if (key === "section" && (/^\[[^[].*\]$/.test(text) || text !== text.trim())) {
    return `has the section ${quote(text)}; expected its name without brackets or blanks around it`;
  }
  return key === "marker" && !text.includes(MARK)
    ? `has the marker ${quote(text)}; expected ${MARK} in it, which becomes BEGIN and END`
    : undefined;
}

/**
 * Raises `UsageError` if one item would remove the line of another item. That line would be added and removed
 * in the same repair, and the check would pass without it.
 */
function requireLastingLines(rules: readonly LineRule[]): void {
  const byLine = Map.groupBy(rules.keys(), (at) => rules[at]!.line);
  const lines = rules.flatMap(({ line }) => line ?? []);
  const matches = matchLines(
    rules.flatMap(({ replaces, absent }) => absent ?? replaces ?? []),
    lines,
  );
  for (const [at, { line: own, replaces, absent = replaces, section }] of rules.entries()) {
    if (absent === undefined) continue;
    const isInScope = (other: number) =>
      section === undefined || (rules[other]!.section ?? section) === section;
    const lost = [...matches.get(absent)!].filter((line) => line !== own)
      .flatMap((line) => byLine.get(line)!).find(isInScope);
    if (lost === undefined) continue;
    throw new UsageError(
      `has a line in item ${lost + 1} that ${quote(absent)} of item ${at + 1} would remove; ` +
        "make that expression narrower",
    );
  }
}

function requireOwnMarkers(rules: readonly LineRule[]): void {
  const written = Map.groupBy(rules.flatMap(listWritten), (line) => line.trim());
  const isRepeated = (line: string) => written.get(line)!.length > 1;
  for (const [at, { marker }] of rules.entries()) {
    if (marker === undefined || !listMarkers(marker).some(isRepeated)) continue;
    throw new UsageError(`has the marker of item ${at + 1} twice; give each block its own`);
  }
}
