/**
 * Caches what is derived from an immutable object.
 * @module
 */

/** Wraps a pure function, so that it runs once for each object. A result lives as long as its object. */
export function memoize<Key extends object, Value>(
  compute: (key: Key) => Value,
): (key: Key) => Value {
  const known = new WeakMap<Key, Value>();
  return (key) => {
    if (!known.has(key)) known.set(key, compute(key));
    return known.get(key)!;
  };
}
