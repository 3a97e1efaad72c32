/**
 * The stamp of a file: its inode, size and modification time. One repair reads its file up to four times, and
 * each read starts a helper process. So it reads the file again only if the stamp has changed.
 *
 * A program can set the modification time back. So a stamp is never reused in another run, or after the
 * check's action.
 * @module
 */
import type { FileStatus } from "../base/platform/host.ts";

/** All bytes of a small file, with its stamp from before they were read. */
export interface StampedBytes {
  readonly stamp: string | undefined;
  readonly bytes: Uint8Array;
}

/** Returns the stamp of a file; undefined if the file system does not report its inode or time. */
export function stampOf({ identity, sizeBytes, modifiedMs }: FileStatus): string | undefined {
  return identity && modifiedMs ? `${identity} ${sizeBytes} ${Math.floor(modifiedMs)}` : undefined;
}

/** Whether a file still has a stamp. */
export function hasStamp(status: FileStatus, stamp: string | undefined): boolean {
  return stamp !== undefined && stamp === stampOf(status);
}
