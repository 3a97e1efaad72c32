/** Errors in templates, with their positions. @module */
import { type SourceText } from "../data_formats/source.ts";
import { CheckFileError, UsageError } from "../errors.ts";

/** A name or a key that has no value. In a strict template, `default` catches it. */
export class MissingValue extends UsageError {}

/** Raises a `CheckFileError` for the offset `at` of a template. */
export function refuse(
  source: SourceText,
  { at, message, cause }: { readonly at: number; readonly message: string; readonly cause?: Error },
): never {
  throw new CheckFileError("the template has an error", {
    problems: [{ ...source.position(at), message }],
    ...(cause && { cause }),
  });
}
