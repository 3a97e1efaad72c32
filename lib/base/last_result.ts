/**
 * A cache of one result.
 * @module
 */

/**
 * Wraps a parser with a cache of its last result, since many callers in a row often parse the same input. An
 * input that is an object must not change.
 */
export function keepingLastResult<T, Input = string>(
  parse: (input: Input) => T,
): (input: Input) => T {
  let last: { readonly input: Input; readonly result: T } | undefined;
  return (input) => {
    if (last === undefined || last.input !== input) last = { input, result: parse(input) };
    return last.result;
  };
}
