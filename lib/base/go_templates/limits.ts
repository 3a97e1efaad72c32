/**
 * The limits on what a template builds. A function that can multiply the size of its arguments
 * checks the size of its result before it builds it.
 * @module
 */
import { UsageError } from "../errors.ts";
import { TEMPLATE_MAX_STEPS, TEMPLATE_OUTPUT_MAX_LENGTH } from "../limits.ts";

/** Raises `UsageError` if a string of this length is too long. */
export function checkTextLength(length: number): void {
  if (length <= TEMPLATE_OUTPUT_MAX_LENGTH) return;
  throw new UsageError(
    `makes a string of at least ${length} characters; maximum ${TEMPLATE_OUTPUT_MAX_LENGTH}`,
  );
}

/** Raises `UsageError` if a list of this length is too long. */
export function checkListLength(length: number): void {
  if (length <= TEMPLATE_MAX_STEPS) return;
  throw new UsageError(`makes a list of ${length} items; maximum ${TEMPLATE_MAX_STEPS}`);
}

/** Converts items to strings and joins them. Raises `UsageError` as soon as the result becomes too long. */
export function joinTexts<T>(
  items: Iterable<T>,
  toText: (item: T) => string,
  separator = "",
): string {
  const texts: string[] = [];
  let length = -separator.length;
  for (const item of items) {
    const text = toText(item);
    length += separator.length + text.length;
    checkTextLength(length);
    texts.push(text);
  }
  return texts.join(separator);
}
