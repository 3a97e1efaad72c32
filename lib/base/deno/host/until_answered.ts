/**
 * Waits for a file that the daemon is about to read in its event loop, such as a key at a reload.
 * @module
 */
import { HostFiles } from "./files.ts";

/**
 * Resolves when the file at `path` can be opened without delay. On a hung file system it never resolves, and
 * occupies one thread or helper process. It never rejects: the later read reports any error.
 */
export async function untilAnswered(path: string): Promise<void> {
  const files = new HostFiles({ sharesHelpers: false });
  for (let hasStalled = true; hasStalled;) {
    hasStalled = false;
    try {
      return (await files.open(path, {
        stalled: () => {
          hasStalled = true;
        },
      }))?.close();
    } catch {
      // An error without a stall also shows that the file system responds.
    }
  }
}
