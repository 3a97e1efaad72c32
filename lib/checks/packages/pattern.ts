/**
 * The syntax of package patterns. It is a separate file, so that `gcheck` can parse flags without loading the
 * check types.
 * @module
 */

/** A name with the wildcards `*` and `?`: what apt, dnf and zypper read alike. */
export const PACKAGE_PATTERN_SYNTAX = /^[A-Za-z0-9*?][A-Za-z0-9*?._+-]{0,127}$/;

/**
 * Suggests wildcards for a pattern that looks like a regular expression, and so would exclude nothing: `pg-*`
 * for `pg-.*`. Undefined for other patterns. A dot after a digit is part of a version, as in `python3.*`.
 */
export function suggestWildcards(pattern: string): string | undefined {
  const wildcards = pattern.replace(/(?<!\d)\.\*|\.\+/g, "*");
  return wildcards === pattern ? undefined : wildcards;
}
