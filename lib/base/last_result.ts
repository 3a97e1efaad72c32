/**
 * A cache of one result.
 * @module
 */

/** Wraps a parser with a cache of its last result, since many checks in a row often parse the same text. */
export function keepingLastResult<T>(parse: (text: string) => T): (text: string) => T {
  let last: { readonly text: string; readonly result: T } | undefined;
  return (text) => {
    if (last?.text !== text) last = { text, result: parse(text) };
    return last.result;
  };
}
