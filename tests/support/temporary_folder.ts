/**
 * A temporary folder for one test.
 * @module
 */

/** Calls `body` with an empty temporary folder and removes it afterwards, also after an error. */
export async function inTemporaryFolder<T = void>(
  body: (folder: string) => T | Promise<T>,
): Promise<T> {
  const folder = await Deno.makeTempDir();
  try {
    return await body(folder);
  } finally {
    await removeFolder(folder);
  }
}

/** Removes a folder, also if a process that is about to end still creates files in it. */
export async function removeFolder(folder: string): Promise<void> {
  for (let attempt = 1;; attempt++) {
    try {
      return await Deno.remove(folder, { recursive: true });
    } catch (error) {
      if (attempt === 20 || error instanceof Deno.errors.NotFound) throw error;
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
}
