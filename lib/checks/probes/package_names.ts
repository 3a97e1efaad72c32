/**
 * The ways to name packages: with an architecture, with wildcards, and as rpm does.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import { type Kind, listOf, NAME } from "../fields/kinds.ts";
import type { InstalledPackage } from "./package_managers.ts";

/** A name of a check file, which may match several packages. */
export interface PackageName {
  readonly text: string;
  /** Whether it names this package of this package manager. */
  matches(installed: InstalledPackage, manager: string): boolean;
}

/** The name of a package: `openssl`, `libc6:i386`, `php8.*`; with rpm also `glibc.i686`. */
export const PACKAGE_NAME: Kind<PackageName> = {
  ...NAME,
  syntax: "wildcards",
  read(value) {
    const text = NAME.read(value);
    const [name = "", ...rest] = text.split(":");
    const isName = wildcardMatcher(name, text);
    const isArchitecture = wildcardMatcher(rest.length === 0 ? "*" : rest.join(":"), text);
    return {
      text,
      matches: (installed, manager) =>
        (isName(installed.name) &&
          (isArchitecture(installed.architecture) ||
            rest[0] === (installed.hostArchitecture ?? null))) ||
        (manager === "rpm" && isRpmLabel(text, installed)),
    };
  },
};

const SEVERAL = listOf(PACKAGE_NAME);

/** One such name, or a list without its repetitions. It may be empty, as the variable of a role often is. */
export const PACKAGE_NAMES: Kind<readonly PackageName[]> = {
  ...SEVERAL,
  schema: { anyOf: [PACKAGE_NAME.schema, { type: "array", items: PACKAGE_NAME.schema }] },
  read: (value) =>
    Array.isArray(value)
      ? [...new Set(value)].map((each) => PACKAGE_NAME.read(each))
      : SEVERAL.read(value),
};

/** Whether a name has the wildcards of a shell. */
export function hasWildcards(name: string): boolean {
  return /[*?[]/.test(name);
}

/** Whether `rpm -q` finds a package by this text: `NAME[-[EPOCH:]VERSION[-RELEASE]][.ARCH]`. */
function isRpmLabel(text: string, { name, version, architecture }: InstalledPackage): boolean {
  if (!text.startsWith(name)) return false;
  const versions = [version, version.replace(/^\d+:/, "")]
    .flatMap((each) => [`-${each}`, `-${each.replace(/-[^-]*$/, "")}`]);
  const rest = text.slice(name.length);
  return ["", ...versions].some((each) => rest === each || rest === `${each}.${architecture}`);
}

/** Matches like fnmatch(3). It takes the first match of each part between stars, so it never backtracks. */
function wildcardMatcher(pattern: string, whole: string): (text: string) => boolean {
  if (!hasWildcards(pattern)) return (text) => text === pattern;
  const segments = pattern.split("*").map((segment, index, { length }) => {
    const source = segment.replaceAll(/\[([!^]?)([\w.+-]+)\]|[^\w-]/g, (token, not, set) => {
      if (set !== undefined) return `[${not === "" ? "" : "^"}${set}]`;
      // A bracket that starts no set is left open, so that the expression is invalid.
      return token === "?" ? "." : token === "[" ? "(" : `\\${token}`;
    });
    try {
      return new RegExp(`${index === 0 ? "^" : ""}${source}${index === length - 1 ? "$" : ""}`);
    } catch {
      throw new UsageError(`is ${quote(whole)}; expected a set such as [0-9] after "["`);
    }
  });
  return (text) =>
    segments.every((segment) => {
      const found = segment.exec(text);
      if (found !== null) text = text.slice(found.index + found[0].length);
      return found !== null;
    });
}
