/**
 * Reads the numbers of `stat(2)`.
 * @module
 */
import type { FileStatus, FileType } from "../../platform/host.ts";

/** The bits of a mode that say what type of file it is (`S_IFMT`), and their values (inode(7)). */
const TYPE_BITS = 0o170_000;
const TYPES: ReadonlyMap<number, FileType> = new Map([
  [0o010_000, "pipe"],
  [0o020_000, "character-device"],
  [0o040_000, "directory"],
  [0o060_000, "block-device"],
  [0o100_000, "file"],
  [0o120_000, "symlink"],
  [0o140_000, "socket"],
]);

/** The status of a file. `linkTarget` is where it leads, if it is a symbolic link. */
export function fileStatusOf(
  { mode, uid, gid, size, mtime, atime, birthtime, dev, ino, nlink }:
    & Pick<Deno.FileInfo, "mode" | "uid" | "gid" | "size" | "mtime" | "dev" | "ino">
    & Partial<Pick<Deno.FileInfo, "atime" | "birthtime" | "nlink">>,
  linkTarget?: string,
): FileStatus {
  const bits = mode ?? 0;
  const isTouched = mtime && atime?.getTime() === mtime.getTime() &&
    birthtime?.getTime() !== mtime.getTime();
  // Avoid spread syntax here: for each file of a large folder, it would take longer than the system call.
  const status: { -readonly [K in keyof FileStatus]: FileStatus[K] } = {
    type: typeOfMode(bits),
    mode: bits & 0o7777,
    userId: uid ?? 0,
    groupId: gid ?? 0,
    sizeBytes: size,
  };
  if (mtime) status.modifiedMs = mtime.getTime();
  if (isTouched) status.isTouched = isTouched;
  if (typeof ino === "number") status.identity = `${dev}:${ino}`;
  if (status.type === "file" && nlink && nlink > 1) status.otherLinks = nlink - 1;
  if (linkTarget !== undefined) status.linkTarget = linkTarget;
  return status;
}

/** The type of a file by its whole mode. */
export function typeOfMode(mode: number): FileType {
  return TYPES.get(mode & TYPE_BITS) ?? "file";
}

/** Whether an error of Deno means that a path does not exist, or that a parent of it is not a directory. */
export function isMissingFile(error: unknown): boolean {
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  return code === "ENOENT" || code === "ENOTDIR";
}
