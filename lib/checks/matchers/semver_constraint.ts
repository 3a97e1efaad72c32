/** Matcher `semver-constraint`: versions within a range. @module */
import { compare, tryParse } from "@std/semver";
import type { FieldValue } from "../../model/check.ts";
import { HostError, UsageError } from "../../base/errors.ts";
import { type MatcherType, shown } from "../matcher.ts";
import { textOf } from "../matcher_values.ts";

type Version = NonNullable<ReturnType<typeof tryParse>>;

/** Whether a version is in a range. */
type Range = (version: Version) => boolean;

const COMPARATOR = /^(>=|<=|!=|==|[<>=!])?(\d+)\.(\d+|x)(?:\.(\d+|x)(-[\w.-]+)?(\+[\w.-]+)?)?$/;

/** The definition of `semver-constraint`. */
export const SEMVER_CONSTRAINT: MatcherType = {
  name: "semver-constraint",
  summary: "a semantic version, or a list of them, in this range: comparisons and 1.2.x, all of " +
    "which must hold, with || between alternatives",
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
  const [one, two] = [Number(major), Number(minor)];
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
