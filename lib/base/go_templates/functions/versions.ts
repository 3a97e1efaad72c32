/**
 * The functions of Sprig for semantic versions. Their ranges are those of Masterminds/semver v3.3,
 * which differ from those of the matcher `semver-constraint`.
 * @module
 */
import { compare } from "@std/semver";
import { UsageError } from "../../errors.ts";
import { quote } from "../../quote.ts";
import { callMethod, define, type FunctionTable } from "../define.ts";
import { Struct, typeOf, type Value } from "../values.ts";

const LABEL = String.raw`[\dA-Za-z-]+(?:\.[\dA-Za-z-]+)*`;
const VERSION = new RegExp(
  String.raw`^v?(\d+)(?:\.(\d+))?(?:\.(\d+))?(?:-(${LABEL}))?(?:\+(${LABEL}))?$`,
);
/** A version whose numbers may be wildcards. */
const BOUND = String.raw`v?([\dxX*]+(?:\.[\dxX*]+){0,2})(-${LABEL})?(?:\+${LABEL})?`;
const COMPARISON = new RegExp(
  String.raw`\s*(!=|>=|=>|<=|=<|~>|[=<>~^]?)\s*${BOUND}(?:\s*,(?=\s*\S)|\s+|$)`,
  "gy",
);

/** A semantic version, of which the minor and the patch number may be left out. */
class Version extends Struct {
  readonly goType = "*semver.Version";
  readonly numbers: readonly [major: number, minor: number, patch: number];
  readonly prerelease: string;
  readonly #metadata: string;
  readonly #original: string;

  /** Raises `UsageError`. */
  constructor(text: string) {
    super();
    const [, major, minor = 0, patch = 0, prerelease = "", metadata = ""] = VERSION.exec(text) ??
      [];
    if (major === undefined || /(^|\.)0\d+(\.|$)/.test(prerelease)) {
      throw new UsageError(`${quote(text)} is not a semantic version such as 1.2.3`);
    }
    this.numbers = [Number(major), Number(minor), Number(patch)];
    this.prerelease = prerelease;
    this.#metadata = metadata;
    this.#original = text;
  }

  /** -1 if this version precedes the other, 0 if they are equal, otherwise 1. */
  compare(other: Value): number {
    if (other instanceof Version) return compare(this.#parts(), other.#parts());
    throw new UsageError(`cannot compare a version with ${typeOf(other)}; use semver`);
  }

  #parts() {
    const [major, minor, patch] = this.numbers;
    const prerelease = this.prerelease.split(".").filter(Boolean)
      .map((part) => /^\d+$/.test(part) ? Number(part) : part);
    return { major, minor, patch, prerelease };
  }

  call(method: string, values: readonly Value[]): Value {
    const [major, minor, patch] = this.numbers;
    const methods = {
      Major: define([], () => BigInt(major)),
      Minor: define([], () => BigInt(minor)),
      Patch: define([], () => BigInt(patch)),
      Prerelease: define([], () => this.prerelease),
      Metadata: define([], () => this.#metadata),
      Original: define([], () => this.#original),
      String: define([], () => this.toString()),
      Compare: define(["any"], (other) => BigInt(this.compare(other))),
      Equal: define(["any"], (other) => this.compare(other) === 0),
      LessThan: define(["any"], (other) => this.compare(other) < 0),
      GreaterThan: define(["any"], (other) => this.compare(other) > 0),
      IncMajor: define([], () => new Version(`${major + 1}`)),
      IncMinor: define([], () => new Version(`${major}.${minor + 1}`)),
      IncPatch: define(
        [],
        () => new Version(`${major}.${minor}.${this.prerelease ? patch : patch + 1}`),
      ),
    };
    return callMethod(methods, method, values);
  }

  toString(): string {
    const prerelease = this.prerelease;
    const metadata = this.#metadata;
    return this.numbers.join(".") + (prerelease && `-${prerelease}`) + (metadata && `+${metadata}`);
  }

  toJSON(): string {
    return this.toString();
  }
}

/** One comparison of a range, such as `>=1.2.x`. */
interface Comparison {
  readonly operator: string;
  /** With 0 for each number that is left open. */
  readonly bound: Version;
  /** How many numbers of the bound are given: 0 to 3. */
  readonly given: number;
}

/** The alternatives of a range, each with its comparisons. Raises `UsageError`. */
function parseRange(range: string): Comparison[][] {
  const spelledOut = range.replaceAll(/([^\s,|]+)\s+-\s+(?=\S)/g, ">=$1, <=");
  return spelledOut.split("||").map((alternative) => {
    const matches = [...alternative.matchAll(COMPARISON)];
    if (matches.length === 0 || matches.map(([all]) => all).join("") !== alternative) {
      throw new UsageError(`${quote(range)} is not a range of versions such as ">=1.2, <2"`);
    }
    return matches.map(([, operator = "", numbers = "", prerelease = ""]) => {
      const given = numbers.replace(/(^|\.)[xX*](\..*)?$/, "").split(".").filter(Boolean);
      const bound = new Version((given.join(".") || "0") + prerelease);
      return { operator, bound, given: given.length };
    });
  });
}

function holds({ operator, bound, given }: Comparison, version: Version): boolean {
  // Only a bound with a prerelease admits prereleases.
  if (version.prerelease && !bound.prerelease && (operator !== "!=" || given < 3)) return false;
  const order = version.compare(bound);
  /** The order by the first numbers alone. */
  const orderBy = (count: number) =>
    version.numbers.slice(0, count).map((each, at) => each - bound.numbers[at]!).find(Boolean) ?? 0;
  const isZero = bound.numbers.every((each) => each === 0) && given % 3 === 0;
  const isNear = order >= 0 && (isZero || orderBy(given === 1 ? 1 : 2) === 0);
  switch (operator) {
    case "!=":
      if (given % 3 === 0) return order !== 0;
      return orderBy(given) !== 0 || (given === 2 && version.prerelease !== bound.prerelease);
    case ">":
      return (given % 3 === 0 ? order : orderBy(given)) > 0;
    case "<":
      return order < 0;
    case ">=":
    case "=>":
      return order >= 0;
    case "<=":
    case "=<":
      return (given === 3 ? order : orderBy(given || 2)) <= 0;
    case "~":
    case "~>":
      return isNear;
    case "^": {
      const [major, minor] = bound.numbers;
      const fixed = major > 0 || given === 1 ? 1 : minor > 0 || given === 2 ? 2 : 3;
      return order >= 0 && orderBy(fixed) === 0;
    }
    default:
      return given === 3 ? order === 0 : isNear;
  }
}

/** The functions by name. */
export const SEMVER_FUNCTIONS: FunctionTable = {
  semver: define(["text"], (text) => new Version(text)),
  semverCompare: define(["text", "text"], (range, text) => {
    const alternatives = parseRange(range);
    const version = new Version(text);
    return alternatives.some((all) => all.every((comparison) => holds(comparison, version)));
  }),
};
