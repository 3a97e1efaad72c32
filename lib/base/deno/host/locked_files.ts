/**
 * The files on which this program holds a lock of fcntl(2), as SQLite does on its database. Closing
 * any descriptor of such a file releases the lock, so nothing else in this process may open one.
 * @module
 */

/** What identifies a file under all its names. */
export type FileIdentity = Pick<Deno.FileInfo, "dev" | "ino">;

/** Locks belong to the whole process. */
const LOCKED = new Set<FileIdentity>();

/** Records a locked file until the returned function is called. */
export function recordLockedFile({ dev, ino }: FileIdentity): () => void {
  const file = { dev, ino };
  LOCKED.add(file);
  return () => void LOCKED.delete(file);
}

/** Whether this program holds a lock on a file, under any of its names. */
export function isLockedFile({ dev, ino }: FileIdentity): boolean {
  return LOCKED.values().some((file) => file.dev === dev && file.ino === ino);
}

/** The files on which this program holds a lock, for its other threads. */
export function listLockedFiles(): FileIdentity[] {
  return [...LOCKED];
}
