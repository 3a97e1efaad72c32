/** Errors of templates, with their place. @module */
import { type SourceText } from "../../files/source.ts";
import { CheckFileError } from "../../../base/errors.ts";

/** Raises the `CheckFileError` for what stands at the offset `at` of a template. */
export function refuse(
  source: SourceText,
  { at, message }: { readonly at: number; readonly message: string },
): never {
  throw new CheckFileError("the template has an error", {
    problems: [{ ...source.position(at), message }],
  });
}
