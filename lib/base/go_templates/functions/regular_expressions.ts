/** The functions of Sprig and Goss for regular expressions. @module */
import { expressionOf } from "../../regular_expression.ts";
import { RE2JS } from "../../npm/re2.ts";
import { define, type FunctionTable, withMust } from "../define.ts";
import { checkTextLength, joinTexts } from "../limits.ts";
import type { Value } from "../values.ts";

interface Match {
  readonly start: number;
  readonly end: number;
  /** By number; 0 is the whole match. */
  readonly groups: readonly string[];
  readonly named: ReadonlyMap<string, string>;
}

/** Yields at most `count` matches. A negative `count` means no limit. Raises `UsageError`. */
function* matchesOf(pattern: string, text: string, count = -1): Generator<Match> {
  // This also checks the limits on the expression and the text.
  if (!expressionOf(pattern)(text)) return;
  const matcher = RE2JS.compile(pattern).matcher(text);
  let lastEnd = -1;
  for (let found = 0; found !== count && matcher.find();) {
    const start = matcher.start();
    const end = matcher.end();
    // Go skips an empty match right after another match.
    if (end === lastEnd) continue;
    lastEnd = end;
    found++;
    const length = matcher.groupCount() + 1;
    const named = Object.entries(matcher.getNamedGroups());
    yield {
      start,
      end,
      groups: Array.from({ length }, (_, group) => matcher.group(group) ?? ""),
      named: new Map(named.map(([name, part]) => [name, part ?? ""])),
    };
  }
}

function replaceAll(pattern: string, text: string, replacement: (match: Match) => string): string {
  let from = 0;
  const replaced = joinTexts(matchesOf(pattern, text), (match) => {
    const before = text.slice(from, match.start);
    from = match.end;
    return before + replacement(match);
  });
  return replaced + text.slice(from);
}

/** Fills in `$1`, `${1}` and `$name`; `$$` is a dollar sign. */
function expand(template: string, { groups, named }: Match): string {
  let length = 0;
  return template.replaceAll(/\$(?:\$|\{([\p{L}\d_]+)\}|([\p{L}\d_]+))/gu, (_all, braced, bare) => {
    const name: string | undefined = braced ?? bare;
    if (name === undefined) return "$";
    const part = (/^(0|[1-9]\d*)$/.test(name) ? groups[Number(name)] : named.get(name)) ?? "";
    length += part.length;
    checkTextLength(length);
    return part;
  });
}

function split(pattern: string, text: string, count: number): string[] {
  const matches = [...matchesOf(pattern, text, count)];
  if (count === 0) return [];
  if (pattern !== "" && text === "") return [""];
  const parts: string[] = [];
  let from = 0;
  let lastStart = 0;
  for (const { start, end } of matches) {
    if (parts.length === count - 1) break;
    if (end !== 0) parts.push(text.slice(from, start));
    [from, lastStart] = [end, start];
  }
  return lastStart === text.length ? parts : [...parts, text.slice(from)];
}

/** The groups of the first match, by their names if they have some, otherwise by their numbers. */
function findGroups(pattern: string, text: string): Value {
  const [match] = matchesOf(pattern, text, 1);
  if (match !== undefined && match.named.size > 0) return match.named;
  return new Map(match?.groups.map((part, group) => [String(group), part]));
}

function findAll(pattern: string, text: string, count: number): string[] {
  return Array.from(matchesOf(pattern, text, count), ({ groups }) => groups[0]!);
}

/** The functions by name. */
export const REGULAR_EXPRESSIONS: FunctionTable = {
  ...withMust({
    regexMatch: define(["text", "text"], (pattern, text) => expressionOf(pattern)(text)),
    regexFind: define(["text", "text"], (pattern, text) => findAll(pattern, text, 1)[0] ?? ""),
    regexFindAll: define(["text", "text", "count"], findAll),
    regexReplaceAll: define(
      ["text", "text", "text"],
      (pattern, text, template) => replaceAll(pattern, text, (match) => expand(template, match)),
    ),
    regexReplaceAllLiteral: define(
      ["text", "text", "text"],
      (pattern, text, replacement) => replaceAll(pattern, text, () => replacement),
    ),
    regexSplit: define(["text", "text", "count"], split),
  }),
  regexQuoteMeta: define(["text"], (text) => text.replaceAll(/[\\.+*?()|[\]{}^$]/g, "\\$&")),
  findStringSubmatch: define(["text", "text"], findGroups),
};
