/**
 * Replaces `using` for a resource that is used only once, since the minifier would drop such a declaration.
 * @module
 */

/** Calls back with a resource, and then disposes of it. */
export function useOnce<R extends Disposable, T>(resource: R, use: (resource: R) => T): T {
  try {
    return use(resource);
  } finally {
    resource[Symbol.dispose]();
  }
}
