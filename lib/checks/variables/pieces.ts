/**
 * A text on its way from a template to its field, in pieces: a language such as the shell's must know
 * which of them are values, to quote these.
 * @module
 */

/** Text of the template itself, a value, or the place of a value that only each node knows. */
export type Piece =
  | { readonly type: "text"; readonly text: string }
  /** `label` is the expression in messages. */
  | { readonly type: "value"; readonly text: string; readonly label: string }
  | { readonly type: "later"; readonly text: ""; readonly label: string };

/**
 * Gives the final text of each piece. Raises `UsageError`; its message and those for `warn` follow the
 * name of a field.
 */
export type Quote = (pieces: readonly Piece[], warn: (message: string) => void) => string[];
