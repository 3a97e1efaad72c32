/**
 * Paths as users write them in check files and flags. Unlike a shell or systemd, gossipcheck never expands a
 * path. A path that looks as if it needed expansion is therefore refused. Otherwise `~/x` or `$HOME/x` would
 * name a file that does not exist, and the check would run its action.
 *
 * As in a shell, a backslash escapes a special character.
 *
 * @example
 * ```ts
 * import { assertEquals } from "@std/assert";
 * import { literalPath, shownPath, unexpandedPart } from "./paths.ts";
 *
 * assertEquals(unexpandedPart("/etc/hosts"), undefined);
 * assertEquals(unexpandedPart("~/x"), "~ (a home directory)");
 * assertEquals(unexpandedPart("/srv/\\*.conf"), undefined);
 * assertEquals(literalPath("/srv/\\*.conf"), "/srv/*.conf");
 * assertEquals(shownPath("-"), "stdin");
 * ```
 * @module
 */

import { printable } from "./printable.ts";

/** Maximum characters of a part that a message shows. */
const SHOWN_MAX_LENGTH = 80;
/** Matches an escaped special character. */
const ESCAPED = /\\([~$`%*?[\]{}\\])/g;

/** Every pattern of `EXPANDED` contains one of these characters, which allows a fast test. */
const EXPANDING = /[~{$`%*?[]/;

/** What shells, systemd and templates expand, with a description for errors. */
const EXPANDED: readonly { readonly pattern: RegExp; readonly what: string }[] = [
  { pattern: /^~/, what: "a home directory" },
  { pattern: /\{\{[^{}]*\}\}/, what: "a template" },
  { pattern: /\$\([^()]*\)|`[^`]*`/, what: "a command" },
  { pattern: /\$(?:[A-Za-z_]\w*|\{[^{}]*\})|%[A-Za-z_]\w*%/, what: "a variable" },
  // Two hexadecimal digits are an encoded character, as in names of spool files.
  { pattern: /%(?![\dA-Fa-f]{2})[A-Za-z]/, what: "a specifier" },
  // The lookahead keeps the time linear.
  { pattern: /\{(?=[^{}]*\})[^{}]*?(?:,|\.\.)[^{}]*\}/, what: "alternatives" },
  { pattern: /[*?]|\[[^[\]]+\]/, what: "a pattern" },
];

/**
 * The first part of a path that a shell, systemd or a template would expand, with what it is:
 * `$HOME (a variable)`. `undefined` if there is none.
 */
export function unexpandedPart(path: string): string | undefined {
  if (!EXPANDING.test(path)) return undefined;
  // Mask escapes with NUL, which cannot be in a path. Offsets and neighboring characters stay unchanged.
  const bare = path.replace(ESCAPED, "\0\0");
  for (const { pattern, what } of EXPANDED) {
    const found = pattern.exec(bare);
    if (found !== null) {
      const part = path.slice(found.index, found.index + found[0].length);
      const shown = part.length > SHOWN_MAX_LENGTH ? `${part.slice(0, SHOWN_MAX_LENGTH)}…` : part;
      return `${printable(shown)} (${what})`;
    }
  }
  return undefined;
}

/** Removes the backslashes of escapes from a path that `unexpandedPart` has accepted. */
export function literalPath(path: string): string {
  return path.includes("\\") ? path.replace(ESCAPED, "$1") : path;
}

/** Escapes the special characters of a path. It is the reverse of `literalPath`. */
export function escapedPath(path: string): string {
  return path.replace(/[~$`%*?[\]{}\\]/g, "\\$&");
}

/** Whether a normalized absolute path is a directory, or is below it. */
export function isWithin(path: string, directory: string): boolean {
  return directory === "/" || path === directory || path.startsWith(`${directory}/`);
}

/** Whether a path has `..`, or ends with `/` or `/.`. Simplifying its text may then change its meaning. */
export function needsLookup(path: string): boolean {
  return /\/\.\.(?:\/|$)|[^/]\/+\.?$/.test(path);
}

/** Splits a path at its last `..`: `/a/../b` gives `/a` and `/b`. Returns `undefined` if it has none. */
export function splitAtLastParent(path: string): { before: string; after: string } | undefined {
  const at = `${path}/`.lastIndexOf("/../");
  return at === -1 ? undefined : { before: path.slice(0, at), after: path.slice(at + 3) };
}

/** Removes each `/` and `/.` from the end of a path. They require it to be a directory. */
export function trimDirectorySuffix(path: string): string {
  if (!path.endsWith("/") && !path.endsWith("/.")) return path;
  const names = path.split("/");
  const last = names.findLastIndex((name) => name !== "" && name !== ".");
  return last === -1 ? path : names.slice(0, last + 1).join("/");
}

/** Whether two paths differ only by repeated or trailing slashes, and by `.`. Links and `..` are not resolved. */
export function isSamePath(one: string, other: string): boolean {
  const simplify = (path: string) => `${path}/`.replace(/\/(?:\.?\/)+/g, "/");
  return one === other || (one !== "" && other !== "" && simplify(one) === simplify(other));
}

/** The name of a file in messages, if `-` stands for stdin. */
export function shownPath(path: string): string {
  return path === "-" ? "stdin" : path;
}
