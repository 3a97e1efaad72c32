/**
 * The syntax of a pattern of packages, which the flags of `gcheck` need without the check types.
 * @module
 */

/** A name with the wildcards `*` and `?`: what apt, dnf and zypper read alike. */
export const PACKAGE_PATTERN_SYNTAX = /^[A-Za-z0-9*?][A-Za-z0-9*?._+-]{0,127}$/;

/**
 * The wildcards for a pattern that looks like a regular expression, and would exclude nothing: `pg-*`
 * for `pg-.*`. Undefined for any other. After a digit the dot is that of a version: `python3.*`.
 */
export function suggestWildcards(pattern: string): string | undefined {
  const wildcards = pattern.replace(/(?<!\d)\.\*|\.\+/g, "*");
  return wildcards === pattern ? undefined : wildcards;
}
