/**
 * Check type `package`: an installed package and its version.
 * @module
 */
import { quote } from "../../base/quote.ts";
import type { Outcome } from "../../model/check.ts";
import { AddressError } from "../../base/errors.ts";
import { type CheckType, defineCheckType, optional, required, withDefault } from "../check_type.ts";
import { compare } from "../comparison.ts";
import { BOOLEAN, MATCHER } from "../kinds.ts";
import { judge } from "../observed.ts";
import { type InstalledPackage, installedPackages } from "../probes/package_managers.ts";
import { hasWildcards, PACKAGE_NAME } from "../probes/package_names.ts";
import { VERSION, withVersion } from "../probes/wanted_version.ts";
import { sameField, shownValue, withCompared } from "../same.ts";
import { PACKAGE_REPAIR } from "../repairs/package.ts";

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
    repair: withDefault(BOOLEAN, {
      default: false,
      summary:
        "If true, a failure installs it, upgrades it to `version`, or removes it, with apt, " +
        "dnf or zypper. Then the `action` runs. `action_timeout` is 1h by default.",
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
  repair: PACKAGE_REPAIR,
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

/** The versions of packages for a message; with their names if the check has wildcards. */
function described(packages: readonly InstalledPackage[], pattern: string): string {
  const withNames = hasWildcards(pattern);
  const texts = packages.map(({ name, version }) => withNames ? `${name} ${version}` : version);
  return [...new Set(texts)].join(withNames ? ", " : " and ");
}
