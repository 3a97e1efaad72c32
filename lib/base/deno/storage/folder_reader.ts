/**
 * Reads folders with calls that block.
 * @module
 */
import { errorText, HostError } from "../../errors.ts";
import type { EntryStatus, FolderReader } from "../../platform/folders.ts";
import { typeOfMode } from "../host/file_status.ts";
import type { FileIdentity } from "../host/locked_files.ts";

/** An error of the system in plain words, without its number and the call. */
export function systemError(what: string, cause: unknown): HostError {
  if (cause instanceof HostError) return cause;
  const reason = errorText(cause).replace(/ \(os error \d+\).*/s, "");
  return new HostError(`${what}: ${reason.replace(/^./, (first) => first.toLowerCase())}`, {
    cause,
  });
}

/** Returns a reader. It opens none of the `locked` files, since that would release their locks. */
export function makeFolderReader(locked: readonly FileIdentity[] = []): FolderReader {
  return {
    status: (path) => attempt(path, () => unlessMissing(() => readStatus(path))),
    names: (path) => attempt(path, () => Array.from(Deno.readDirSync(path), ({ name }) => name)),
    realPath: (path) => attempt(path, () => unlessMissing(() => Deno.realPathSync(path))),
    open: (path) =>
      attempt(path, () => {
        const { dev, ino, isFile } = Deno.lstatSync(path);
        if (!isFile) throw new HostError(`${path} was replaced while it was examined`);
        if (locked.some((file) => file.dev === dev && file.ino === ino)) {
          throw new HostError(`${path} is the database of this daemon`);
        }
        const file = Deno.openSync(path);
        let position = 0;
        const readAt = (offset: number, buffer: Uint8Array) => {
          if (offset !== position) file.seekSync(offset, Deno.SeekMode.Start);
          const bytes = fill(file, buffer);
          position = offset + bytes.length;
          return bytes;
        };
        return {
          readAt: (offset, buffer) => attempt(path, () => readAt(offset, buffer)),
          [Symbol.dispose]: () => file.close(),
        };
      }),
  };
}

/**
 * Builds the status as one object literal, which takes half the memory of an object that grows. A listing
 * keeps the status of every file.
 */
function readStatus(path: string): EntryStatus {
  const { mode, uid, gid, size, mtime, ctime, dev, ino, nlink, isFile, isSymlink } = Deno.lstatSync(
    path,
  );
  const status = {
    type: typeOfMode(mode!),
    mode: mode! & 0o7777,
    userId: uid!,
    groupId: gid!,
    sizeBytes: size,
    modifiedMs: mtime?.getTime() ?? 0,
    changedMs: ctime?.getTime() ?? 0,
    device: dev,
    identity: ino === null ? undefined : `${dev}:${ino}`,
  };
  if (isFile && nlink! > 1) return { ...status, otherLinks: nlink! - 1 };
  return isSymlink ? { ...status, linkTarget: Deno.readLinkSync(path) } : status;
}

function fill(file: Deno.FsFile, buffer: Uint8Array): Uint8Array {
  let filled = 0;
  while (filled < buffer.length) {
    const count = file.readSync(buffer.subarray(filled));
    if (!count) break;
    filled += count;
  }
  return buffer.subarray(0, filled);
}

function attempt<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw systemError(`${path} cannot be read`, cause);
  }
}

function unlessMissing<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    const { code } = error as { code?: string };
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    throw error;
  }
}
