/**
 * Waits for a file that the daemon is about to read in its event loop, such as a key at a reload.
 * @module
 */
import { HostFiles } from "./files.ts";

/**
 * Resolves when the file at `path` can be opened without delay, which on a hung file system is never.
 * Until then it holds one thread or helper process. Never rejects: a read says what is wrong.
 */
export async function untilAnswered(path: string): Promise<void> {
  const files = new HostFiles({ sharesHelpers: false });
  for (let hasStalled = true; hasStalled;) {
    hasStalled = false;
    try {
      return (await files.open(path, { stalled: () => hasStalled = true }))?.close();
    } catch {
      // An error without a stall is an answer.
    }
  }
}
