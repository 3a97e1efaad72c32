/**
 * Whether a path exists.
 * @module
 */

/** Whether there is something at `path`; a link is not followed. Raises other errors of Deno. */
export function exists(path: string): boolean {
  try {
    Deno.lstatSync(path);
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}
