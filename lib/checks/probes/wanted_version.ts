/**
 * The version that a check wants of a package, and which packages have it.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { FieldValue } from "../../model/check.ts";
import type { ProbeContext } from "../check_type.ts";
import { comparisonSteps } from "../matching/comparison.ts";
import type { Matcher } from "../matching/matcher.ts";
import { type Kind, MATCHER } from "../fields/kinds.ts";
import { compareVersions, type InstalledPackage, VERSION_PATTERN } from "./package_managers.ts";
import { MATCH_VERSIONS, versionMatcher } from "./package_versions.ts";

/** A comparison with a version. */
interface VersionComparison {
  readonly version: string;
  /** Whether the comparison is true, given the sign of the installed version minus `version`. */
  readonly holds: (order: number) => boolean;
}

const OPERATORS: Readonly<Record<string, (order: number) => boolean>> = {
  "=": (order) => order === 0,
  "!=": (order) => order !== 0,
  ">": (order) => order > 0,
  ">=": (order) => order >= 0,
  "<": (order) => order < 0,
  "<=": (order) => order <= 0,
};

/** Comparisons that the package manager decides, or a matcher of the text. */
export type WantedVersion =
  & { readonly expected: string }
  & ({ readonly comparisons: readonly VersionComparison[] } | { readonly notation: FieldValue });

/** The field `version`. */
export const VERSION: Kind<WantedVersion> = {
  name: "version",
  schema: MATCHER.schema,
  read(value: FieldValue) {
    if (value !== null && typeof value === "object") {
      return { expected: versionMatcher(value).expected, notation: value };
    }
    if (typeof value !== "string") {
      throw new UsageError(`must be a string such as ">=1.2", not ${JSON.stringify(value)}`);
    }
    const comparisons = value.split(",").map((part) => {
      const [, operator = "=", version] =
        part.trim().match(new RegExp(`^(>=|<=|!=|[=<>])?\\s*(${VERSION_PATTERN})$`)) ?? [];
      if (version !== undefined) return { version, holds: OPERATORS[operator]! };
      throw new UsageError(`is ${quote(value)}; expected a version such as "1.2-3" or ">=1.2,<2"`);
    });
    return { expected: value, comparisons };
  },
};

/** Selects the packages that have the version. `gcheck add` gives its observer as the version. */
export async function withVersion(
  packages: readonly InstalledPackage[],
  version: WantedVersion | Matcher,
  manager: string,
  context: ProbeContext,
): Promise<readonly InstalledPackage[]> {
  if ("matches" in version) return packages.filter((each) => version.matches(each.version));
  if ("notation" in version) {
    const { notation } = version;
    const versions = [...new Set(packages.map((each) => each.version))];
    const steps = comparisonSteps(notation, versions.join(" ").length);
    const input = { notation, versions };
    const matching = new Set(await context.host.compute(MATCH_VERSIONS, input, steps, context));
    return packages.filter((each) => matching.has(each.version));
  }
  return await filtered(packages, async ({ version: installed }) => {
    const results = await Promise.all(
      version.comparisons.map(async ({ version: wanted, holds }) =>
        holds(await compareVersions({ manager, installed, wanted }, context))
      ),
    );
    return !results.includes(false);
  });
}

async function filtered<T>(all: readonly T[], keep: (each: T) => Promise<boolean>): Promise<T[]> {
  const results = await Promise.all(all.map(keep));
  return all.filter((_, index) => results[index]);
}
