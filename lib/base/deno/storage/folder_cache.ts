/**
 * Caches one string for each folder, in a private directory. The calls block.
 * @module
 */
import { createHash } from "node:crypto";
import type { FolderCache } from "../../platform/folders.ts";
import { isGranted, readUserId } from "../startup/own_process.ts";

/** Beyond this number of texts, those that were written longest ago are evicted. A folder has up to two. */
const TEXTS_MAX = 200;

/** The cache in a directory. It is used only if no other user could have written it. */
export function openFolderCache(directory: string): FolderCache {
  const pathOf = (folder: string) =>
    `${directory}/${createHash("sha256").update(folder).digest("hex")}`;
  return {
    read: (folder) =>
      attempt(() => isOwn(directory) ? Deno.readTextFileSync(pathOf(folder)) : undefined),
    write: (folder, text) =>
      attempt(() => {
        if (!isGranted({ name: "write", path: directory }) || !createOwn(directory)) return;
        // The write need not be atomic: a reader discards incomplete text.
        Deno.writeTextFileSync(pathOf(folder), text, { mode: 0o600 });
        evict(directory);
      }),
  };
}

function isOwn(directory: string): boolean {
  const { uid, mode } = Deno.statSync(directory);
  return uid === readUserId() && (mode! & 0o022) === 0;
}

/**
 * Creates a directory if necessary, and returns whether only this user can write to it. Under sudo, the home
 * directory may belong to another user, and no root-owned folders must be created there. Raises the errors of
 * Deno.
 */
export function createOwn(directory: string): boolean {
  const isThere = attempt(() => isOwn(directory));
  if (isThere !== undefined) return isThere;
  if (!createOwn(directory.replace(/\/[^/]*$/, "") || "/")) return false;
  Deno.mkdirSync(directory, { mode: 0o700, recursive: true });
  return true;
}

function evict(directory: string): void {
  const paths = Array.from(Deno.readDirSync(directory), ({ name }) => `${directory}/${name}`);
  if (paths.length <= TEXTS_MAX) return;
  const times = new Map(paths.map((path) => [path, Deno.statSync(path).mtime!.getTime()]));
  paths.sort((a, b) => times.get(b)! - times.get(a)!);
  for (const path of paths.slice(TEXTS_MAX)) Deno.removeSync(path);
}

/** The result of work on a cache; undefined if it fails. */
export function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    // A cache only saves time.
    return undefined;
  }
}
