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
    await Deno.remove(folder, { recursive: true });
  }
}
