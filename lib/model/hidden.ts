/** The placeholder that all redactions share. @module */

/** Shown in place of a private value. */
export const HIDDEN = "(hidden)";
