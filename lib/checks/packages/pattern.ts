/**
 * The syntax of a pattern of packages, which the flags of `gcheck` need without the check types.
 * @module
 */

/** A name with the wildcards `*` and `?`: what apt, dnf and zypper read alike. */
export const PACKAGE_PATTERN_SYNTAX = /^[A-Za-z0-9*?][A-Za-z0-9*?._+-]{0,127}$/;
