/** The placeholders that all redactions share. @module */

/** Shown in place of a private value. */
export const HIDDEN = "(hidden)";

/** Shown in place of an output that only `admin` may read. */
export const HIDDEN_OUTPUT = `${HIDDEN}; a token of the role admin shows it`;
