/**
 * A cache of one result.
 * @module
 */

/** Wraps a parser so that it parses a text once, if many checks in a row pass the same text. */
export function keepingLastResult<T>(parse: (text: string) => T): (text: string) => T {
  let last: { readonly text: string; readonly result: T } | undefined;
  return (text) => {
    if (last?.text !== text) last = { text, result: parse(text) };
    return last.result;
  };
}
