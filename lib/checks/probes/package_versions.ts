/**
 * Matchers of a package's version, in which `semver-constraint` compares the upstream version.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { FieldValue } from "../../model/check.ts";
import type { Computation } from "../../base/platform/host.ts";
import type { Matcher } from "../matching/matcher.ts";
import { compileMatcher } from "../matching/matchers/registry.ts";

/** Makes a matcher of versions from its notation. Raises `UsageError`. */
export function versionMatcher(notation: FieldValue): Matcher {
  return compileMatcher(notation, { "semver-constraint": semanticVersion });
}

/** Selects the versions that match the matcher of a notation. */
export const MATCH_VERSIONS: Computation<
  { notation: FieldValue; versions: readonly string[] },
  readonly string[]
> = {
  name: "match_versions",
  prepare: ({ notation, versions }) => () => {
    const matcher = versionMatcher(notation);
    return versions.filter((version) => matcher.matches(version));
  },
};

/**
 * Up to three numbers, a pre-release, and what packagers add to say how they changed the sources
 * (`+dfsg`, `~ds1`) or for which release they built them (`~deb12u1`, `~bpo12`).
 */
const UPSTREAM =
  /^(\d+)(?:\.(\d+))?(?:\.(\d+))?(?:[~_-]?(alpha|beta|pre|rc)[.-]?(\d*))?(?:\+.*|[.~](?:dfsg|ds|deb|bpo|ubuntu)\d*.*)?$/;

/**
 * The upstream version in a version of a package, as a semantic one: 2.4.57 of `1:2.4.57+dfsg-2`.
 * Raises `HostError` if it is none.
 */
function semanticVersion(version: FieldValue): string {
  const upstream = String(version).replace(/^\d+:/, "").replace(/-[^-]*$/, "");
  const [, major, minor = 0, patch = 0, stage, number] = UPSTREAM.exec(upstream) ?? [];
  if (major === undefined) {
    throw new HostError(
      `the version ${quote(String(version))} contains no semantic version such as 1.2.3; let the ` +
        'package manager compare it: "version": ">=1.2,<2"',
    );
  }
  const numbers = [major, minor, patch].map(Number).join(".");
  return stage === undefined ? numbers : `${numbers}-${stage}.${Number(number)}`;
}
