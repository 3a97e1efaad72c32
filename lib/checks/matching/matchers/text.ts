/**
 * The matchers of strings, and of versions and JSON in strings.
 * @module
 */
import { compare, tryParse } from "@std/semver";
import { HostError, UsageError } from "../../../base/errors.ts";
import type { FieldValue } from "../../../model/check.ts";
import { compileJsonPath } from "../../probes/text/json_path.ts";
import { linePatterns } from "../../probes/text/line_patterns.ts";
import { decide, mayContain, mayMatch, UndecidedError } from "../../probes/text/undecoded.ts";
import { kindOf, type MatcherType, shown, toText } from "../matcher.ts";
import { expressionOf, textOf } from "../matcher_values.ts";
import { parseExactJson } from "../../../base/data_formats/numbers.ts";

const HAVE_PREFIX: MatcherType = {
  name: "have-prefix",
  summary: "a string that begins with this one",
  example: "nginx: ",
  compile(value) {
    const prefix = textOf(value, this.name);
    return {
      expected: `a string that begins with ${shown(prefix)}`,
      matches: (actual) => decide(toText(actual).startsWith(prefix), toText(actual), prefix),
    };
  },
};

const HAVE_SUFFIX: MatcherType = {
  name: "have-suffix",
  summary: "a string that ends with this one",
  example: ".service",
  compile(value) {
    const suffix = textOf(value, this.name);
    return {
      expected: `a string that ends with ${shown(suffix)}`,
      matches: (actual) => decide(toText(actual).endsWith(suffix), toText(actual), suffix),
    };
  },
};

const CONTAIN_SUBSTRING: MatcherType = {
  name: "contain-substring",
  summary: "a string that contains this one",
  example: "ready",
  compile(value) {
    const part = textOf(value, this.name);
    return {
      expected: `a string that contains ${shown(part)}`,
      matches: (actual) => decide(toText(actual).includes(part), toText(actual), part),
    };
  },
};

const MATCH_REGEXP: MatcherType = {
  name: "match-regexp",
  summary: "a string that contains a match for this regular expression, in the syntax of Go " +
    "(RE2)",
  example: "^v[0-9]+",
  compile(value) {
    const pattern = textOf(value, this.name);
    const expression = expressionOf(pattern);
    return {
      expected: `a string that matches /${pattern}/`,
      matches(actual) {
        if (expression(toText(actual))) return true;
        if (mayMatch(toText(actual), pattern)) throw new UndecidedError();
        return false;
      },
    };
  },
};

const HAVE_PATTERNS: MatcherType = {
  name: "have-patterns",
  summary: "a string in which each pattern matches some line. A pattern is a literal string, or " +
    '"/EXPRESSION/" followed by any of the flags i, m and s. A pattern with "!" in front ' +
    "must match no line",
  example: ["listen 80", "/^server_name .*;/", "!debug"],
  compile(value) {
    const patterns = linePatterns(value);
    return {
      expected: `lines with ${patterns.map(({ text }) => shown(text)).join(", ")}`,
      matches(actual) {
        const lines = linesOf(toText(actual));
        let isUndecided = false;
        for (const { finds, sought, inverse, isEmpty } of patterns) {
          if (isEmpty) continue;
          const isFound = lines.some(finds);
          const mayFind = (line: string) =>
            "part" in sought ? mayContain(line, sought.part) : mayMatch(line, sought.expression);
          if (!isFound && lines.some(mayFind)) isUndecided = true;
          else if (isFound === inverse) return false;
        }
        if (isUndecided) throw new UndecidedError();
        return true;
      },
    };
  },
};

function linesOf(text: string): string[] {
  const lines = text.split("\n").map((line) => line.replace(/\r$/, ""));
  if (lines.at(-1) === "") lines.pop();
  return lines;
}

/** In the order of the reference. */
export const TEXT_MATCHERS: readonly MatcherType[] = [
  HAVE_PREFIX,
  HAVE_SUFFIX,
  CONTAIN_SUBSTRING,
  MATCH_REGEXP,
  HAVE_PATTERNS,
];

type Version = NonNullable<ReturnType<typeof tryParse>>;

/** Whether a version is in a range. */
type Range = (version: Version) => boolean;

const COMPARATOR = /^(>=|<=|!=|==|[<>=!])?(\d+)\.(\d+|x)(?:\.(\d+|x)(-[\w.-]+)?(\+[\w.-]+)?)?$/;

/** Matches versions within a range. */
export const SEMVER_CONSTRAINT: MatcherType = {
  name: "semver-constraint",
  summary: "a semantic version, or a list of versions, within this range. A range consists of " +
    "comparisons, or wildcards such as 1.2.x, which must all be true. Separate " +
    "alternative ranges with ||",
  example: ">=1.2.0 <2.0.0",
  compile(value) {
    const text = textOf(value, this.name);
    const range = rangeOf(text);
    return {
      expected: `a version of the range ${text}`,
      matches: (actual) => versionsOf(actual).every(range),
    };
  },
};

function versionsOf(actual: FieldValue): Version[] {
  const texts = Array.isArray(actual) ? actual : [actual];
  const versions = texts.map((text) =>
    typeof text === "string" && /^\d/.test(text) ? tryParse(text) : undefined
  );
  const known = versions.filter((version) => version !== undefined);
  if (known.length > 0 && known.length === versions.length) return known;
  throw new HostError(`${shown(actual)} is not a semantic version such as 1.2.3`);
}

function rangeOf(text: string): Range {
  const alternatives = text.split("||").map((alternative) => {
    const parts = alternative.replaceAll(/([<>=!])\s+/g, "$1").trim().split(/\s+/);
    const comparators = parts.map((part) => comparatorOf(part, text));
    return (version: Version) => comparators.every((holds) => holds(version));
  });
  return (version) => alternatives.some((holds) => holds(version));
}

function comparatorOf(part: string, range: string): Range {
  const [, operator = "=", major, minor, patch, pre = "", build = ""] = part.match(COMPARATOR) ??
    [];
  const wild = minor === "x" || patch === "x" || patch === undefined;
  const one = Number(major);
  const two = Number(minor);
  const lowest = minor === "x" ? `${one}.0.0` : `${one}.${two}.${wild ? 0 : patch}${pre}${build}`;
  const low = tryParse(lowest);
  if (low === undefined) {
    throw new UsageError(
      `the version range ${JSON.stringify(range)} is not valid at ${JSON.stringify(part)}; ` +
        'expected comparisons such as ">=1.2.0 <2.0.0" or "1.2.x"',
    );
  }
  // The first version after all that the comparator names.
  const next = tryParse(minor === "x" ? `${one + 1}.0.0` : `${one}.${two + 1}.0`);
  const from = (version: Version) => compare(version, low) >= 0;
  const after = (version: Version) =>
    wild && next !== undefined ? compare(version, next) >= 0 : compare(version, low) > 0;
  const ranges: Readonly<Record<string, Range>> = {
    ">=": from,
    ">": after,
    "<": (version) => !from(version),
    "<=": (version) => !after(version),
    "!": (version) => !from(version) || after(version),
  };
  return ranges[operator === "!=" ? "!" : operator] ??
    ((version) => from(version) && !after(version));
}

/** Matches values in a JSON text. */
export const GJSON: MatcherType = {
  name: "gjson",
  summary: "a JSON string in which the value at each path satisfies its matcher. Paths have " +
    'gjson syntax, such as status, items.0.name, items.#, items.#(name=="x").id or ' +
    "@this",
  example: { "status": "ok", "replicas": { ge: 3 } },
  compile(value, compile) {
    if (value === null || typeof value !== "object" || Array.isArray(value)) {
      throw new UsageError(`gjson needs an object of paths and matchers, not ${kindOf(value)}`);
    }
    const parts = Object.entries(value).map(([path, notation]) => {
      return { path, find: compileJsonPath(path), matcher: compile(notation) };
    });
    return {
      expected: `JSON with ${
        parts.map(({ path, matcher }) => `${path} ${matcher.expected}`).join(", ")
      }`,
      matches(actual) {
        const document = parseJson(actual);
        return parts.every(({ path, find, matcher }) => {
          const found = find(document);
          if (found === undefined) throw new HostError(`the JSON has no value at the path ${path}`);
          return matcher.matches(found);
        });
      },
    };
  },
};

function parseJson(actual: FieldValue): FieldValue {
  if (typeof actual !== "string") throw new HostError(`${shown(actual)} is not a JSON string`);
  try {
    return parseExactJson(actual);
  } catch {
    throw new HostError(`${shown(actual)} is not valid JSON`);
  }
}
