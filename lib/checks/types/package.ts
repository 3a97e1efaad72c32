/**
 * Check type `package`: an installed package and its version.
 * @module
 */
import { quote } from "../../base/quote.ts";
import type { FieldValue, Outcome } from "../../model/check.ts";
import { AddressError, UsageError } from "../../base/errors.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  type ProbeContext,
  required,
  withDefault,
} from "../check_type.ts";
import { compare, comparisonSteps } from "../comparison.ts";
import { BOOLEAN, type Kind, MATCHER } from "../kinds.ts";
import { judge } from "../observed.ts";
import {
  compareVersions,
  type InstalledPackage,
  installedPackages,
  VERSION_PATTERN,
} from "../probes/package_managers.ts";
import { hasWildcards, PACKAGE_NAME } from "../probes/package_names.ts";
import { MATCH_VERSIONS, versionMatcher } from "../probes/package_versions.ts";
import { sameField, shownValue, withCompared } from "../same.ts";

/** A comparison with a version. */
interface Comparison {
  readonly version: string;
  /** Whether it holds for the sign of the installed version minus this one. */
  readonly holds: (order: number) => boolean;
}

const HOLDS: Readonly<Record<string, (order: number) => boolean>> = {
  "=": (order) => order === 0,
  "!=": (order) => order !== 0,
  ">": (order) => order > 0,
  ">=": (order) => order >= 0,
  "<": (order) => order < 0,
  "<=": (order) => order <= 0,
};

/** Comparisons that the package manager decides, or a matcher of the text. */
type WantedVersion =
  & { readonly expected: string }
  & ({ readonly comparisons: readonly Comparison[] } | { readonly notation: FieldValue });

const VERSION: Kind<WantedVersion> = {
  name: "version",
  schema: MATCHER.schema,
  read(value: FieldValue) {
    if (value !== null && typeof value === "object") {
      return { expected: versionMatcher(value).expected, notation: value };
    }
    if (typeof value !== "string") {
      throw new UsageError(`must be a text such as ">=1.2", not ${JSON.stringify(value)}`);
    }
    const comparisons = value.split(",").map((part) => {
      const [, operator = "=", version] =
        part.trim().match(new RegExp(`^(>=|<=|!=|[=<>])?\\s*(${VERSION_PATTERN})$`)) ?? [];
      if (version !== undefined) return { version, holds: HOLDS[operator]! };
      throw new UsageError(`is ${quote(value)}; expected a version such as "1.2-3" or ">=1.2,<2"`);
    });
    return { expected: value, comparisons };
  },
};

/** The definition of `package`. */
export const PACKAGE: CheckType = defineCheckType({
  name: "package",
  summary: "Passes if the package is installed, and one of its installed versions is as given. " +
    "The package manager of the node answers: dpkg, rpm, apk or pacman. A package that dpkg has " +
    "not finished installing or removing fails the check, also with `absent`.",
  fields: {
    name: required(
      PACKAGE_NAME,
      "Name of the package, not one that it provides. It may have an architecture (`libc6:i386`; " +
        "with rpm also `glibc.i686`) and wildcards (`php8.*`). Each package that matches must " +
        "have the version.",
    ),
    version: optional(
      VERSION,
      'A version, ">=1.2" or ">=1.2,<2", compared by the rules of the package manager. The epoch ' +
        "and the revision count only if they are given: 1:9.2-3 equals 9.2. Or a matcher of its " +
        "text; `semver-constraint` compares the upstream version: 2.4.57 of 1:2.4.57+dfsg-2.",
    ),
    versions: optional(MATCHER, "All its installed versions, as a list."),
    same: sameField("installed version"),
    absent: withDefault(BOOLEAN, {
      summary: "If true, the check passes if the package is not installed; with `version` or " +
        "`versions`, if it is not installed in such a version.",
      default: false,
    }),
  },
  needsProcesses: true,
  addition: {
    fieldsOf(name) {
      if (!hasWildcards(name)) return { name };
      throw new AddressError("a name with wildcards has no single version; name one package");
    },
    observed: ["version"],
    missing: { absent: true },
  },
  comparedWith: {
    tools: ["dpkg-query 1.21", "rpm 4.18", "pacman 6.0"],
    notTried: ["apk, other than by recorded answers", "rpm and pacman on their own distributions"],
  },
  example: { name: "openssl", version: ">=3.0.11" },
  // With `absent`, a version says which one must not be installed.
  whyIgnored: () => undefined,
  async probe({ name, version, versions, same, absent }, context) {
    const { manager, packages } = await installedPackages(context);
    const named = packages.filter((each) => name.matches(each, manager));
    const wanted = version === undefined
      ? named
      : await withVersion(named, version, manager, context);
    const subject = `package ${quote(name.text)}`;
    const describe = (some: readonly InstalledPackage[]) => described(some, name.text);
    const fail = (reason: string): Outcome => ({ status: "fail", reason: `${subject}${reason}` });

    const unfinished = (absent ? wanted : named).find((each) => each.unfinished !== undefined);
    if (unfinished !== undefined) {
      return fail(`: ${describe([unfinished])} is ${unfinished.unfinished}; see dpkg --audit`);
    }
    const all = [...new Set(named.map((each) => each.version))];
    if (absent) {
      if (wanted.length === 0) return { status: "pass" };
      if (versions !== undefined && !await compare(versions, all)) return { status: "pass" };
      const isPlain = version === undefined && !hasWildcards(name.text);
      return fail(isPlain ? " exists" : ` exists: ${describe(wanted)}`);
    }
    const attributes = [{ name: "versions", expected: versions, read: () => all }];
    const outcome = await judge({ subject, exists: named.length > 0, attributes });
    const passed = new Set(wanted.map((each) => each.name));
    const wrong = named.filter((each) => !passed.has(each.name));
    if (outcome.status !== "pass" || wrong.length === 0) {
      const order = (each: InstalledPackage) => `${each.name} ${each.version}`;
      const sorted = named.toSorted((a, b) => order(a) < order(b) ? -1 : 1);
      return await withCompared(outcome, same, () => shownValue(describe(sorted)));
    }
    return fail(`: version is ${describe(wrong)}, expected ${version?.expected}`);
  },
});

/** Those of the packages that have the version. */
async function withVersion(
  packages: readonly InstalledPackage[],
  version: WantedVersion,
  manager: string,
  context: ProbeContext,
): Promise<readonly InstalledPackage[]> {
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

/** The versions of packages for a message; with their names if the check has wildcards. */
function described(packages: readonly InstalledPackage[], pattern: string): string {
  const withNames = hasWildcards(pattern);
  const texts = packages.map(({ name, version }) => withNames ? `${name} ${version}` : version);
  return [...new Set(texts)].join(withNames ? ", " : " and ");
}
