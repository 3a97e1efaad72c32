/**
 * The segments of a string while its variables are filled in. Literal text and values are kept apart, so that
 * the values can be quoted for a language such as the shell.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { Encoding } from "./template.ts";

/**
 * The error for a value that is not allowed in its context. The message does not quote any part of the value.
 */
export class UnfitValue extends UsageError {}

/** Text of the template itself, a value, or the place of a value that only each node knows. */
export type TextSegment =
  | { readonly type: "text"; readonly text: string }
  | {
    readonly type: "value";
    readonly text: string;
    /** The expression in messages. */
    readonly label: string;
    readonly isSecret?: boolean | undefined;
    /** Whether it is from `vars` or `item`, which the client fills in. */
    readonly isVariable?: boolean | undefined;
    /** Whether its expression has `default ""`. */
    readonly mayBeEmpty?: boolean | undefined;
    /** The encoding that `text` has already. */
    readonly encoding?: Encoding | undefined;
  }
  | { readonly type: "later"; readonly text: ""; readonly label: string };

/**
 * Gives the final text of each segment. Raises `UsageError`; its message and those for `warn` follow the
 * name of a field.
 */
export type Quote = (segments: readonly TextSegment[], warn: (message: string) => void) => string[];
