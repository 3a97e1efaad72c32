/**
 * Whether a path exists, and what is there.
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

/** The status of the file that a path leads to; undefined if it cannot be had. */
export function statusAt(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.statSync(path);
  } catch {
    return undefined;
  }
}
